//! A bucket in use. Objects are read by version, so one that is hidden or overwritten is still there.
//!
//! `inventory` knows the versions, and `survey` compares it with the server. `upload` and `read` move shards, `archive` keeps
//! records and catalogs, `found` picks out what others wrote, and `upkeep` renews locks, deletes and samples.

mod archive;
mod found;
mod inventory;
mod note;
mod read;
mod survey;
mod upkeep;
mod upload;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use safelight_common::blocking;
use safelight_proto::id::Hash;
use safelight_proto::vocabulary::Urgency;
use safelight_store::Store;
use tokio::sync::{OwnedMutexGuard, Semaphore};

pub use self::found::Stray;
use self::inventory::{Inventory, Version};
pub use self::upload::{PART_BYTES, Upload};
use crate::error::{BucketError, Result};
use crate::marker::{Marker, Terms};
use crate::names::Name;
use crate::s3::Client;
use crate::tree::Tree;

const DAY_MS: u64 = 86_400_000;
/// Parts in memory at once, of all uploads together.
const PARTS_AT_ONCE: usize = 3;
/// Requests for small objects that are under way at once.
const REQUESTS_AT_ONCE: usize = 8;

pub struct Bucket {
    pub client: Client,
    store: Arc<Store>,
    /// The folder with a note for each unfinished upload.
    notes: PathBuf,
    marker: Mutex<Marker>,
    inventory: Mutex<Inventory>,
    state: Mutex<State>,
    /// By urgency, so that a card does not wait for the parts that yield to it.
    parts: [Semaphore; Urgency::COUNT],
    /// Held while the bucket is listed or deleted from: a listing must not bring back what was deleted meanwhile.
    listing: tokio::sync::Mutex<()>,
    /// Held while rows are written, so that the last to be written is the newest.
    saving: tokio::sync::Mutex<()>,
}

/// What need not outlive the process.
#[derive(Default)]
struct State {
    leases: BTreeMap<Name, Weak<tokio::sync::Mutex<()>>>,
    /// Room for the uploads under way.
    reserved_bytes: u64,
    /// The trees that were used last.
    trees: VecDeque<Arc<Tree>>,
    /// The newest version of the marker at the last survey.
    seen_marker: Option<String>,
    write_problem: Option<BucketError>,
    /// How often each shard was found damaged.
    damages: BTreeMap<Hash, u32>,
    /// Objects whose damaged versions were read again since the last survey.
    reread: BTreeSet<Name>,
}

impl Bucket {
    /// Loads what `store` knows of the bucket, and asks the server nothing. Blocks.
    pub fn load(client: Client, marker: Marker, store: Arc<Store>, notes: PathBuf) -> Result<Self> {
        std::fs::create_dir_all(&notes).map_err(BucketError::interrupted)?;
        Ok(Self {
            client,
            inventory: Mutex::new(Inventory::from_rows(store.objects()?)),
            store,
            notes,
            marker: Mutex::new(marker),
            state: Mutex::default(),
            parts: std::array::from_fn(|_| Semaphore::new(PARTS_AT_ONCE)),
            listing: Default::default(),
            saving: Default::default(),
        })
    }

    pub fn marker(&self) -> Marker {
        self.marker.lock().clone()
    }

    /// The next survey writes it into the bucket.
    pub fn set_marker(&self, marker: Marker) {
        *self.marker.lock() = marker;
    }

    pub fn terms(&self) -> Terms {
        self.marker.lock().terms
    }

    /// Grows with every survey and every change to an object.
    pub fn changes(&self) -> u64 {
        self.inventory.lock().changes
    }

    /// The length of a shard that is held.
    pub fn held(&self, hash: Hash) -> Option<u64> {
        self.inventory.lock().kept(Name::Shard(hash)).map(|version| version.bytes)
    }

    /// All that is paid for: also what is deleted and still locked.
    pub fn stored_bytes(&self) -> u64 {
        self.inventory.lock().all().fold(0, |sum, (_, version)| sum.saturating_add(version.bytes))
    }

    pub fn room(&self) -> u64 {
        let free = self.terms().capacity.saturating_sub(self.stored_bytes());
        free.saturating_sub(self.state.lock().reserved_bytes)
    }

    /// Why the last write failed. No other is tried before the next survey.
    pub fn write_problem(&self) -> Option<BucketError> {
        self.state.lock().write_problem.clone()
    }

    /// Runs a request that writes.
    async fn write<T>(&self, request: impl Future<Output = Result<T>>) -> Result<T> {
        self.write_problem().map_or(Ok(()), Err)?;
        request.await.inspect_err(|error| {
            if !error.is_damage() {
                self.state.lock().write_problem = Some(error.clone());
            }
        })
    }

    /// The end of a lock that begins now, in whole seconds. One wrong clock must not lock for decades, so both have to agree.
    fn lock_end(&self) -> Result<u64> {
        match self.terms().lock_ms {
            0 => Ok(0),
            lock_ms => self
                .client
                .check_clock(Duration::from_millis(DAY_MS))
                .map(|()| (self.client.now() + lock_ms) / 1000 * 1000),
        }
    }

    /// Writes an object with one request, and keeps it.
    async fn put(&self, name: Name, body: Bytes, records: Vec<u64>) -> Result<()> {
        self.put_in_turn(name, body, records, None).await
    }

    async fn put_in_turn(
        &self,
        name: Name,
        body: Bytes,
        records: Vec<u64>,
        urgency: Option<Urgency>,
    ) -> Result<()> {
        let version = self.write(async {
            let (until, bytes) = (self.lock_end()?, body.len() as u64);
            Ok(Version::kept(self.client.put(&name.to_string(), body, until, urgency).await?, bytes, until))
        });
        self.keep(name, Version { records, ..version.await? }).await
    }

    async fn keep(&self, name: Name, version: Version) -> Result<()> {
        self.inventory.lock().keep(name, version);
        self.save().await
    }

    /// Makes the changes to the inventory durable.
    pub async fn save(&self) -> Result<()> {
        let _saving = self.saving.lock().await;
        let (rows, store) = (self.inventory.lock().take_changed_rows(), Arc::clone(&self.store));
        if rows.is_empty() {
            return Ok(());
        }
        let (saved, rows) = blocking(move || (store.keep_objects(&rows), rows)).await;
        if saved.is_err() {
            self.inventory.lock().mark_changed(rows.iter().filter_map(|(key, _)| Name::parse(key)));
        }
        Ok(saved?)
    }

    /// The lock of whoever writes, adopts or deletes an object. A bucket without versions has only one object for each key.
    fn lease_of(&self, name: Name) -> Arc<tokio::sync::Mutex<()>> {
        let leases = &mut self.state.lock().leases;
        leases.retain(|_, lease| lease.strong_count() > 0);
        let lease = leases.get(&name).and_then(Weak::upgrade).unwrap_or_default();
        leases.insert(name, Arc::downgrade(&lease));
        lease
    }

    async fn lease(&self, name: Name) -> OwnedMutexGuard<()> {
        self.lease_of(name).lock_owned().await
    }
}
