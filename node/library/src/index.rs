//! Fills the index of known files from catalogs as they come in, on a node that can read them. People are told from it how
//! large a shoot is: records say that rounded up.

use safelight_core::node::Node;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::journal::is_journal;
use safelight_store::Store;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use safelight_common::{Failure, Signal, blocking, catch_panic, timing};
use safelight_engine::Engine;
use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Roll;
use safelight_store::db::files::KnownFile;

use crate::store::with_store;

/// The pause after a search for new catalogs is so many times as long as the search.
const PAUSE_FACTOR: u32 = 100;

/// Erased rolls are taken out once they are this part of all, because that reads the whole index.
const ERASED_DIVISOR: usize = 16;

/// Keeps the index up to date.
pub(crate) struct Indexer {
    engine: Arc<Engine>,
    /// The catalogs in the index, once they are read from the store.
    indexed: Option<BTreeSet<Hash>>,
    /// The core's serial when nothing was left to do.
    done: Option<u64>,
}

impl Indexer {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), indexed: None, done: None }
    }
}

impl Worker for Indexer {
    const JOB: Job = Job { name: "index", activity: "indexing the photos in the library" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.engine;
        let serial = Some(engine.core.ask(|node| node.serial()).await?);
        if self.done == serial || engine.home.is_full() {
            return Ok(Next::unless(self.done == serial));
        }
        let indexed = match &mut self.indexed {
            Some(indexed) => indexed,
            unread => unread.insert(with_store(engine, Store::indexed_catalogs).await?),
        };
        let known = indexed.clone();
        let shared = Arc::clone(engine);
        let begun = Instant::now();
        let (fresh, gone) = engine.core.ask(move |node| compare(node, &shared, known)).await?;
        let pause = timing().pause(timing().batch, begun.elapsed() * PAUSE_FACTOR);
        self.done = serial.filter(|_| fresh.is_empty() && gone.is_empty());
        // One failure holds up no other catalog.
        let mut outcome = Ok(());
        if !gone.is_empty() {
            indexed.retain(|catalog| !gone.contains(catalog));
            outcome = forget(engine, gone).await;
        }
        for roll in fresh.into_iter().filter(|_| !engine.home.is_full()) {
            let shared = Arc::clone(engine);
            let hash = roll.catalog_hash;
            match catch_panic("indexing", blocking(move || index(&shared, &roll))).await.flatten() {
                Ok(is_indexed) => indexed.extend(is_indexed.then_some(hash)),
                Err(failure) => outcome = Err(failure),
            }
        }
        outcome.map(|()| Next::After(pause))
    }
}

fn is_erased(node: &Node, roll: &RollId) -> bool {
    node.time_left(roll) == Some(0) || node.manifest().body(roll).is_none()
}

/// The rolls that are to be indexed, and those of the `known` catalogs whose rolls are erased, if these are enough.
fn compare(node: &Node, engine: &Engine, mut known: BTreeSet<Hash>) -> (Vec<Roll>, BTreeSet<Hash>) {
    let (manifest, mut fresh, indexed) = (node.manifest(), Vec::new(), known.len());
    for (roll, _) in
        manifest.rolls().filter(|(roll, _)| !is_journal(roll.shoot) && !is_erased(node, &roll.roll))
    {
        let is_known = known.remove(&roll.catalog_hash) && engine.names.is_exact(roll);
        // What is taken back from the trash is met again in a later round.
        fresh.extend((!is_known && !manifest.is_trashed(roll)).then(|| roll.clone()));
    }
    if known.len() * ERASED_DIVISOR < indexed {
        known.clear();
    }
    (fresh, known)
}

async fn forget(engine: &Engine, catalogs: BTreeSet<Hash>) -> Result<(), Failure> {
    let store = Arc::clone(&engine.store);
    let rolls = blocking(move || store.indexed_rolls()).await?;
    let erased =
        engine.core.ask(move |node| rolls.into_iter().filter(|roll| is_erased(node, roll)).collect()).await?;
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || store.forget_files(&erased, &catalogs).and_then(|()| store.shrink())).await?)
}

/// Indexes all catalogs that are here, for who cannot wait for the next round.
pub async fn catch_up(engine: &Arc<Engine>) -> Result<(), Failure> {
    let store = Arc::clone(&engine.store);
    let done = blocking(move || store.indexed_catalogs()).await?;
    let fresh = engine.core.ask(move |node| {
        let rolls = node.manifest().rolls().map(|(roll, _)| roll);
        rolls
            .filter(|roll| {
                !is_journal(roll.shoot)
                    && !done.contains(&roll.catalog_hash)
                    && !node.manifest().is_trashed(roll)
            })
            .cloned()
            .collect::<Vec<_>>()
    });
    for roll in fresh.await? {
        let worker = Arc::clone(engine);
        // The worker meets the same failure, and reports it.
        let _ = blocking(move || index(&worker, &roll)).await;
    }
    Ok(())
}

/// Puts the files of one catalog into the index. Returns false if the catalog is not here yet.
fn index(engine: &Engine, roll: &Roll) -> Result<bool, Failure> {
    let Some(key) = &engine.reading_key else { return Ok(false) };
    // Mostly this node's own ingest wrote it, and has put its files in already.
    if engine.names.is_exact(roll) && engine.store.is_indexed(&roll.catalog_hash)? {
        return Ok(true);
    }
    let Ok(catalog) = engine.catalogs.catalog(engine.library_id, roll, key) else { return Ok(false) };
    engine.names.measured(roll.catalog_hash, catalog.entries.iter().map(|entry| entry.bytes).sum());
    engine.store.index_files(roll.catalog_hash, &known_files(roll.roll, &catalog.entries))?;
    Ok(true)
}

/// Puts the files of a roll into the index, by the hash of its catalog; whether that is done for good. From now on an ingest
/// finds them there. A vault has no index.
pub fn enter(engine: &Engine, roll: RollId, catalog: Hash, entries: &[Entry]) -> bool {
    if !engine.has_reading_key() {
        return false;
    }
    match engine.store.index_files(catalog, &known_files(roll, entries)) {
        Ok(()) => true,
        Err(error) => {
            tracing::error!("the index of known files cannot be written: {error}");
            false
        }
    }
}

/// The files of a catalog, as the index has them.
fn known_files(roll: RollId, entries: &[Entry]) -> Vec<KnownFile> {
    let known = |(place, entry): (u32, &Entry)| KnownFile {
        bytes: entry.bytes,
        head: entry.head,
        hash: entry.hash,
        roll,
        place,
    };
    (0..).zip(entries).map(known).collect()
}
