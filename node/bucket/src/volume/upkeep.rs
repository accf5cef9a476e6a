//! What is done by the clock: locks are renewed, released objects deleted, abandoned uploads ended, and samples read.

use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use safelight_common::{blocking, wall_millis};
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::inventory::{Role, Version};
use super::{Bucket, DAY_MS, REQUESTS_AT_ONCE};
use crate::error::{BucketError, Result, if_allowed};
use crate::names::Name;
use crate::tree::{BLOCK_BYTES, stored_len};

const MONTH_DAYS: u64 = 31;
/// A refused deletion waits as long again as its lock has been over, since the server's clock may be behind; at most this.
const MAX_DELETE_PAUSE_MS: u64 = 7 * DAY_MS;
/// A month's samples may take this much however small the library is. It costs less than a cent.
const MIN_SAMPLE_BYTES: u64 = 100_000_000;
/// An audit asks for four groups.
const BLOCKS_PER_PROOF: u64 = 4;
const SAMPLES: &str = "bucket samples";

/// Samples go through all objects in the order of their names.
#[derive(Default, Serialize, Deserialize)]
struct Cursor {
    key: String,
    offset: u64,
    /// When the last sample was taken, milliseconds since 1970.
    at: u64,
    month: u32,
    /// What samples have read in that month.
    bytes: u64,
}

impl Bucket {
    /// When the first lock ends; zero if something that is needed has none.
    pub fn locked_until(&self) -> u64 {
        self.inventory.lock().all_kept().map(|(_, version)| version.locked_until).min().unwrap_or(0)
    }

    pub(super) fn versions_where(&self, chosen: impl Fn(&Version) -> bool) -> Vec<(Name, String)> {
        self.inventory
            .lock()
            .all()
            .filter(|(_, version)| chosen(version))
            .map(|(name, version)| (name, version.id.clone()))
            .collect()
    }

    /// Renews the locks of which a third has run out.
    pub async fn renew_locks(&self) -> Result<()> {
        let lock_ms = self.terms().lock_ms;
        let least = self.client.now() + lock_ms / 3 * 2;
        let due = self.versions_where(|version| {
            lock_ms > 0 && version.role == Role::Kept && version.locked_until < least
        });
        let renew = |(name, id): (Name, String)| async move {
            match self.write(self.extend_lock(name, &id)).await {
                Ok(until) => self
                    .inventory
                    .lock()
                    .change(name, &id, |version| version.locked_until = until.max(version.locked_until)),
                Err(BucketError::ObjectMissing) => self.inventory.lock().forget(name, &id),
                Err(error) => return Err(error),
            }
            Ok(())
        };
        let renewed =
            stream::iter(due).map(renew).buffer_unordered(REQUESTS_AT_ONCE).try_collect::<()>().await;
        self.save().await.and(renewed)
    }

    async fn extend_lock(&self, name: Name, id: &str) -> Result<u64> {
        let (key, until) = (name.to_string(), self.lock_end()?);
        match self.client.lock(&key, id, until).await {
            // A lock that lasts longer already cannot be shortened.
            Err(error) if !error.is_transient() => {
                self.client.locked_until(&key, id).await.ok().filter(|has| *has >= until).ok_or(error)
            }
            locked => locked.map(|()| until),
        }
    }

    /// Holds a shard no longer. [`Self::sweep`] deletes it once its lock has run out.
    pub fn release(&self, hash: Hash) {
        let mut inventory = self.inventory.lock();
        inventory.release(Name::Shard(hash), 0);
        inventory.release(Name::Tree(hash), 0);
    }

    /// Deletes what was released and is not locked.
    pub async fn sweep(&self) -> Result<()> {
        let (_listing, now) = (self.listing.lock().await, self.client.now());
        let delete = |(name, id): (Name, String)| async move {
            let Ok(_lease) = self.lease_of(name).try_lock_owned() else { return Ok(()) };
            if !self
                .inventory
                .lock()
                .versions(name)
                .iter()
                .any(|version| version.id == id && version.may_be_deleted(now))
            {
                return Ok(());
            }
            match self.client.delete(&name.to_string(), &id).await {
                Ok(()) => self.inventory.lock().forget(name, &id),
                Err(error) if error.is_transient() => return Err(error),
                Err(_) => self.inventory.lock().change(name, &id, |version| {
                    let pause = now.saturating_sub(version.locked_until).min(MAX_DELETE_PAUSE_MS);
                    version.role = Role::Released(now + pause);
                    version.is_undeletable = pause > DAY_MS;
                }),
            }
            Ok(())
        };
        let due = self.versions_where(|version| version.may_be_deleted(now));
        let swept =
            stream::iter(due).map(delete).buffer_unordered(REQUESTS_AT_ONCE).try_collect::<()>().await;
        self.save().await.and(swept)
    }

    /// The bytes of the shards that the provider has refused to delete, although they have no known lock.
    pub fn undeletable_bytes(&self) -> u64 {
        let inventory = self.inventory.lock();
        let refused = inventory.all().filter(|(name, version)| {
            version.is_undeletable && matches!((name, version.role), (Name::Shard(_), Role::Released(_)))
        });
        refused.fold(0, |sum, (_, version)| sum.saturating_add(version.bytes))
    }

    /// Aborts the uploads that this node will not go on with. Their parts are paid for, and no listing of files shows them.
    /// The upload of a probe is left alone: it has 32 bytes, and any computer may be in the middle of one.
    pub async fn end_abandoned_uploads(&self) -> Result<()> {
        for (key, id) in if_allowed(self.client.uploads().await)?.unwrap_or_default() {
            let Some(name @ Name::Shard(hash)) = Name::parse(&key) else { continue };
            let Ok(_lease) = self.lease_of(name).try_lock_owned() else { continue };
            if self.note(hash).read().await.is_none() {
                if_allowed(self.client.abort_upload(&key, &id).await)?;
            }
        }
        Ok(())
    }

    fn sample_budget(&self) -> u64 {
        match u64::from(self.terms().checks_percent) {
            0 => 0,
            percent => (self.inventory.lock().all_kept().map(|(_, version)| version.bytes).sum::<u64>()
                / 100
                * percent)
                .max(MIN_SAMPLE_BYTES),
        }
    }

    /// What checks may download in a month: the samples, and a proof of each shard on arrival and in each audit period.
    pub fn check_budget(&self, audit_period_ms: u64) -> u64 {
        let proof = |(name, version): (Name, &Version)| match name {
            Name::Shard(_) => version.bytes.min(BLOCKS_PER_PROOF * BLOCK_BYTES) + stored_len(version.bytes),
            _ => 0,
        };
        let proofs: u64 = self.inventory.lock().all_kept().map(proof).sum();
        proofs
            .saturating_mul(1 + (MONTH_DAYS * DAY_MS).div_ceil(audit_period_ms.max(1)))
            .saturating_add(self.sample_budget())
    }

    /// Reads a day's share of the month's samples if that is due. If somebody `asks`, it reads at least 100 MB while the budget lasts.
    /// Returns the bytes read. What is damaged is held no longer.
    pub async fn sample(&self, asks: bool) -> Result<u64> {
        let (mut cursor, now): (Cursor, u64) = (self.store.document(SAMPLES), wall_millis());
        if !asks && now.abs_diff(cursor.at) < DAY_MS {
            return Ok(0);
        }
        let (budget, month) = (self.sample_budget(), self.client.count(|usage| usage.month));
        let before = if cursor.month == month { cursor.bytes } else { 0 };
        let share = (budget / MONTH_DAYS).max(if asks { MIN_SAMPLE_BYTES } else { 0 });
        (cursor.at, cursor.month, cursor.bytes) = (now, month, before);
        let read = self.read_on(&mut cursor, budget.min(before + share)).await;
        let (store, bytes) = (Arc::clone(&self.store), cursor.bytes - before);
        blocking(move || store.keep_document(SAMPLES, &cursor)).await?;
        read.map(|()| bytes)
    }

    /// Reads from `cursor` on until it has counted `most` bytes, or is round once.
    async fn read_on(&self, cursor: &mut Cursor, most: u64) -> Result<()> {
        let mut names: Vec<Name> = self.inventory.lock().all_kept().map(|(name, _)| name).collect();
        let first = names.partition_point(|name| Some(*name) < Name::parse(&cursor.key));
        names.rotate_left(first);
        for name in names {
            let Some(version) = self.inventory.lock().kept(name).cloned() else { continue };
            if cursor.key != name.to_string() {
                (cursor.key, cursor.offset) = (name.to_string(), 0);
            }
            match name {
                _ if cursor.bytes >= most => break,
                Name::Shard(hash) => {
                    let bytes = cursor.offset..version.bytes.min(cursor.offset + most - cursor.bytes);
                    cursor.bytes += bytes.end - bytes.start;
                    self.is_right(hash, &version, bytes.clone()).await?;
                    cursor.offset = bytes.end % version.bytes;
                    if cursor.offset > 0 {
                        break;
                    }
                }
                Name::Records(hash) | Name::Catalog(hash) => {
                    cursor.bytes += version.bytes;
                    self.client.count(|usage| usage.checked_bytes += version.bytes);
                    if self
                        .client
                        .get_checked(&version.listed(name), |bytes| Hash::of(bytes) == hash)
                        .await?
                        .is_none()
                    {
                        self.inventory
                            .lock()
                            .change(name, &version.id, |version| version.role = Role::Damaged(None));
                    }
                }
                Name::Marker | Name::Tree(_) | Name::Probe(_) => {}
            }
        }
        Ok(())
    }
}
