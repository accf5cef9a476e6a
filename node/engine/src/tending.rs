//! Runs a vault for each bucket that this computer tends: a member with its own key, site and home.
//!
//! It listens on loopback alone and calls the others, so it needs no port. The buckets' keys lie sealed in this computer's store.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use futures::FutureExt;
use parking_lot::Mutex;
use safelight_bucket::access::Access;
use safelight_bucket::marker::Marker;
use safelight_bucket::s3::Client;
use safelight_bucket::{Bucket, BucketError};
use safelight_common::{Failure, Notice, Signal, blocking, timing};
use safelight_core::event::Event;
use safelight_proto::id::NodeId;
use safelight_proto::record::Record;
use safelight_store::catalogs::Catalogs;
use safelight_store::home::Home;
use safelight_store::{Identity, Store, StoreError};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::context::{Engine, Tended};
use crate::startup::{End, Loaded, Running, StartError};
use crate::tasks::{Job, Next, Worker};
use crate::workers::bucket;

pub const SETUPS: &str = "sealed.buckets";
/// Each has a copy of the manifest in memory.
pub const MAX_BUCKETS: usize = 8;

#[derive(Clone, Serialize, Deserialize)]
struct Setup {
    access: Access,
    marker: Marker,
}

/// Blocks.
fn setups(store: &Store) -> Result<Vec<Setup>, StoreError> {
    let key = store.studio_key()?;
    let open = |text: &str| key.open(SETUPS.as_bytes(), &BASE64.decode(text.as_bytes()).ok()?);
    Ok(store.parsed(SETUPS, |text| serde_json::from_slice(&open(text)?).ok()).unwrap_or_default())
}

pub struct Tending {
    engine: Arc<Engine>,
    homes: PathBuf,
    running: tokio::sync::Mutex<BTreeMap<NodeId, Running>>,
    /// Why the node of a bucket does not run, by the bucket's address.
    failures: Mutex<BTreeMap<String, Notice>>,
}

impl Tending {
    /// Starts the nodes of all buckets. One that fails is told of, and stops nothing else.
    pub async fn start(engine: &Arc<Engine>, home: &Home) -> Arc<Self> {
        let mut tending = Self {
            engine: Arc::clone(engine),
            homes: home.buckets(),
            running: Default::default(),
            failures: Default::default(),
        };
        let store = Arc::clone(&engine.store);
        let setups = blocking(move || setups(&store)).await;
        for Setup { access, marker } in
            setups.inspect_err(|error| tracing::error!("no bucket is tended: {error}")).unwrap_or_default()
        {
            let address = access.address.to_string();
            match async { tending.start_node(Client::new(access, Arc::clone(&engine.pace))?, marker).await }
                .await
            {
                Ok(running) => drop(tending.running.get_mut().insert(running.engine.me, running)),
                Err(failure) => drop(tending.failures.get_mut().insert(address, failure.message)),
            }
        }
        Arc::new(tending)
    }

    pub fn failures(&self) -> BTreeMap<String, Notice> {
        self.failures.lock().clone()
    }

    fn home_of(&self, node: &NodeId) -> PathBuf {
        self.homes.join(node.short())
    }

    async fn start_node(&self, client: Client, marker: Marker) -> Result<Running, Failure> {
        let home = Home::open(&self.home_of(&marker.node))?;
        let mut loaded = Loaded::load(&home).await.map_err(|error| match error {
            // The advice for a computer's own database would be wrong here.
            StartError::Store(StoreError::Corrupt(_)) => {
                Failure::new("its database for the bucket is damaged")
            }
            error => BucketError::interrupted(error).into(),
        })?;
        let store = Arc::clone(&loaded.store);
        let bucket =
            blocking(move || Bucket::load(client, marker, store, home.dir().join("uploads"))).await?;
        let tended = Arc::new(Tended::new(bucket, Arc::clone(&self.engine)));
        loaded.tended = Some(Arc::clone(&tended));
        let started =
            Running::start(loaded, vec![([127, 0, 0, 1], 0).into()], None, Box::new(Vec::new)).await;
        let mut running = started.map_err(BucketError::interrupted)?;
        let node = Arc::clone(&running.engine);
        bucket::recall_usage(&node, &tended).await?;
        bucket::spawn(&mut running.tasks, &node, &tended);
        self.engine.bucket_nodes.write().insert(node.me, Arc::clone(&node));
        // Each may be new to the other: after a crash in the middle of adding, or after `rekey`.
        for (from, to) in [(&node, &self.engine), (&self.engine, &node)] {
            let admission = from.core.ask(|node| node.manifest().members().proofs([&node.id()])).await?;
            to.core.mention(Event::Told(admission)).await?;
        }
        self.connect(&node).await;
        Ok(running)
    }

    /// The node's port is a new one at each start.
    async fn connect(&self, node: &Engine) {
        if !self.engine.net.connected().contains_key(&node.me)
            && let Err(error) = self.engine.net.dial(node.net.addresses()).await
        {
            tracing::debug!("the node of a bucket is not reached yet: {error}");
        }
    }

    /// Replaces the set-ups that `is_replaced` picks by `new`, durably.
    async fn save(
        &self,
        new: Option<Setup>,
        is_replaced: impl Fn(&Marker) -> bool + Send + 'static,
    ) -> Result<(), StoreError> {
        let store = Arc::clone(&self.engine.store);
        blocking(move || {
            let kept = setups(&store)?.into_iter().filter(|setup| !is_replaced(&setup.marker));
            let json =
                Zeroizing::new(serde_json::to_vec(&kept.chain(new).collect::<Vec<_>>()).expect("plain JSON"));
            store.set(SETUPS, &BASE64.encode(&store.studio_key()?.seal(SETUPS.as_bytes(), &json)))
        })
        .await
    }

    async fn save_bucket(&self, client: &Client, marker: &Marker) -> Result<(), StoreError> {
        let volume = marker.volume;
        self.save(Some(Setup { access: client.access(), marker: marker.clone() }), move |other| {
            other.volume == volume
        })
        .await
    }

    /// Makes and starts the node of a bucket, in place of any that ran it here. It begins with all that this computer knows.
    pub async fn add(
        &self,
        client: Client,
        marker: Marker,
        identity: Identity,
        admission: Vec<Record>,
    ) -> Result<(), Failure> {
        let mut running = self.running.lock().await;
        let (dir, engine) = (self.home_of(&marker.node), Arc::clone(&self.engine));
        blocking(move || {
            let home = Home::create(&dir)?;
            Catalogs::open(&home.catalogs())
                .and_then(|theirs| engine.catalogs.share_with(&theirs))
                .map_err(BucketError::interrupted)?;
            Ok::<_, Failure>(Store::create(
                &home.database(),
                &identity,
                &[engine.store.records()?, admission].concat(),
                &[],
            )?)
        })
        .await?;
        self.save_bucket(&client, &marker).await?;
        for (node, _) in
            self.engine.buckets().into_iter().filter(|(_, tended)| tended.volume == marker.volume)
        {
            self.end(running.remove(&node.me)).await;
        }
        self.failures.lock().remove(&client.access().address.to_string());
        running.insert(marker.node, self.start_node(client, marker).await?);
        Ok(())
    }

    /// Goes on with other keys or terms.
    pub async fn change(&self, tended: &Tended, client: Client, marker: Marker) -> Result<(), Failure> {
        let _running = self.running.lock().await;
        self.save_bucket(&client, &marker).await?;
        tended.bucket.client.replace(client);
        tended.bucket.set_marker(marker);
        Ok(())
    }

    async fn check_nodes(&self) {
        let mut running = self.running.lock().await;
        for (node, tended) in self.engine.buckets() {
            let (id, is_taken_over) = (node.me, tended.read_problem() == Some(BucketError::TakenOver));
            let is_over = self.engine.core.ask(move |node| {
                node.manifest().members().is_removed(&id)
                    || is_taken_over && node.replaced_bucket_nodes().contains(&id)
            });
            if is_over.await == Ok(true) && self.save(None, move |marker| marker.node == id).await.is_ok() {
                self.end(running.remove(&id)).await;
            } else if let Some(End::Failed(why) | End::GivesWay(why)) =
                running.get_mut(&id).and_then(|running| running.ends().now_or_never())
            {
                self.failures.lock().insert(tended.bucket.client.access().address.to_string(), why.into());
                self.stop_node(running.remove(&id)).await;
            } else {
                self.connect(&node).await;
            }
        }
    }

    async fn stop_node(&self, running: Option<Running>) -> Option<NodeId> {
        let (node, running) = running.map(|running| (running.engine.me, running))?;
        self.engine.bucket_nodes.write().remove(&node);
        running.stop(|| ()).await;
        Some(node)
    }

    /// Stops a node for good. A home that cannot be removed only takes room.
    async fn end(&self, running: Option<Running>) {
        if let Some(home) = self.stop_node(running).await.map(|node| self.home_of(&node)) {
            let _ = blocking(move || std::fs::remove_dir_all(home)).await;
        }
    }

    pub async fn stop(&self) {
        let mut running = self.running.lock().await;
        for (node, tended) in self.engine.buckets() {
            // So that the month's counters are kept. A survey under way has not told yet what is there.
            if let Ok(_surveying) = tended.surveying.try_lock() {
                let _ = bucket::tell(&node, &tended, true).await;
            }
            self.stop_node(running.remove(&node.me)).await;
        }
    }
}

/// Keeps the buckets' nodes connected. Ends those that were removed or replaced, and forgets their buckets' keys.
pub struct BucketNodes(pub Arc<Tending>);

impl Worker for BucketNodes {
    const JOB: Job = Job { name: "buckets", activity: "looking after buckets" };

    fn signals(&self) -> Vec<&Signal> {
        self.0.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        self.0.check_nodes().await;
        let engine = &self.0.engine;
        Ok(if engine.buckets().is_empty() {
            Next::OnChange
        } else {
            Next::Within(engine.period(timing().due_check))
        })
    }

    fn pause(_cost: Duration) -> Duration {
        timing().due_check.active
    }
}
