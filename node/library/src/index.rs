//! Fills the index of known files from catalogs as they come in, on a node that can read them. People are told from it how
//! large a shoot is: records say that rounded up.

use safelight_core::node::Node;
use safelight_proto::journal::is_journal;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use safelight_common::{Failure, blocking, catch_panic};
use safelight_engine::Engine;
use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Roll;
use safelight_store::db::files::KnownFile;

/// New catalogs are looked for this often.
const ROUND: Duration = Duration::from_secs(3);
/// And no sooner than after so many times as long as the last look took.
const ROUND_FACTOR: u32 = 100;

/// Erased rolls are taken out once they are this part of all, because that reads the whole index.
const ERASED_DIVISOR: usize = 16;

/// Keeps the index until the node stops. A vault has none.
pub async fn run(engine: Arc<Engine>) {
    if engine.reading_key.is_none() {
        return;
    }
    let store = Arc::clone(&engine.store);
    let Ok(mut done) = blocking(move || store.indexed_catalogs()).await else {
        return tracing::error!("the index of known files cannot be read; files are taken in again");
    };
    // The core's serial when nothing was left to do.
    let mut idle_at = None;
    while let Ok(serial) = engine.core.ask(|node| node.serial()).await {
        if idle_at == Some(serial) {
            tokio::time::sleep(ROUND).await;
            continue;
        }
        let (known, worker, begun) = (done.clone(), Arc::clone(&engine), Instant::now());
        let Ok((fresh, gone)) = engine.core.ask(move |node| compare(node, &worker, known)).await else {
            return;
        };
        idle_at = (fresh.is_empty() && gone.is_empty()).then_some(serial);
        let rest = ROUND.max(begun.elapsed() * ROUND_FACTOR);
        if !gone.is_empty() && !engine.home.is_full() {
            done.retain(|catalog| !gone.contains(catalog));
            if let Err(failure) = forget(&engine, gone).await {
                tracing::warn!(
                    "erased files stay in the index of known files until the next start: {failure}"
                );
            }
        }
        // It can wait until there is room for it.
        for roll in fresh.into_iter().filter(|_| !engine.home.is_full()) {
            let worker = Arc::clone(&engine);
            let hash = roll.catalog_hash;
            // A catalog that is not here yet is met again in the next round.
            if let Ok(true) = catch_panic("indexing", blocking(move || index(&worker, &roll))).await {
                done.insert(hash);
            }
        }
        tokio::time::sleep(rest).await;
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
        blocking(move || index(&worker, &roll)).await;
    }
    Ok(())
}

/// Puts the files of one catalog into the index; whether that is done for good.
fn index(engine: &Engine, roll: &Roll) -> bool {
    let Some(key) = &engine.reading_key else { return false };
    // Mostly this node's own ingest wrote it, and has put its files in already.
    if engine.names.is_exact(roll) && matches!(engine.store.is_indexed(&roll.catalog_hash), Ok(true)) {
        return true;
    }
    let Ok(catalog) = engine.catalogs.catalog(engine.library_id, roll, key) else { return false };
    engine.names.measured(roll.catalog_hash, catalog.entries.iter().map(|entry| entry.bytes).sum());
    enter(engine, roll.roll, roll.catalog_hash, &catalog.entries)
}

/// Puts the files of a roll into the index, by the hash of its catalog; whether that is done for good. From now on an ingest
/// finds them there. A vault has no index.
pub fn enter(engine: &Engine, roll: RollId, catalog: Hash, entries: &[Entry]) -> bool {
    if engine.reading_key.is_none() {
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
