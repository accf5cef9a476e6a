//! Decides which records and catalogs the node of a bucket writes there, and when.

use std::time::{Duration, Instant};

use safelight_bucket::{BucketError, Result, records};
use safelight_common::Reporter;
use safelight_core::event::Shard;
use safelight_core::manifest::Manifest;
use safelight_core::seal::ReadingPublic;
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::Body;

use crate::context::{Engine, Tended};
use crate::driver::Stopped;

/// A new roll's catalog is waited for so long. After that its shard goes first: it has the catalog inside, too.
const CATALOG_PATIENCE: Duration = Duration::from_secs(5);

impl From<Stopped> for BucketError {
    fn from(stopped: Stopped) -> Self {
        Self::interrupted(stopped)
    }
}

/// Whether a recovery needs the record. Others only go along with those, so an idle library writes nothing.
fn is_needed(body: &Body, bucket: VolumeId) -> bool {
    match body {
        Body::Holding(holding) => holding.volume != bucket,
        _ => !matches!(
            body,
            Body::Head(_) | Body::Volume(_) | Body::Audit(_) | Body::Scrubbed(_) | Body::Drill(_)
        ),
    }
}

pub(crate) async fn write_records(engine: &Engine, tended: &Tended) -> Result<()> {
    let _archiving = tended.archiving.lock().await;
    let (core, volume) = (engine.core.clone(), tended.volume);
    let standing = engine.core.ask(move |node| {
        let ids = |chosen: &dyn Fn(&Body) -> bool| {
            Vec::from_iter(
                node.manifest().entries().filter(|(_, entry)| chosen(&entry.body)).map(|(_, entry)| entry.id),
            )
        };
        // The bytes are read from the store, which lacks what waits for room.
        let reader = node.manifest().members().reading_public().filter(|_| !core.is_held_up())?;
        Some((ReadingPublic(*reader), ids(&|body| is_needed(body, volume)), ids(&|_| true)))
    });
    let (reader, needed, all) =
        standing.await?.ok_or_else(|| BucketError::interrupted("the records are not on disk yet"))?;
    if tended.bucket.unwritten(&needed).is_empty() {
        Ok(())
    } else {
        tended.bucket.write_records(reader, &all).await
    }
}

pub(crate) async fn write_catalogs(engine: &Engine, tended: &Tended) -> Result<()> {
    let named =
        engine.core.ask(|node| node.manifest().rolls().map(|(roll, _)| roll.catalog_hash).collect()).await?;
    tended.bucket.write_catalogs(&engine.catalogs, named).await
}

/// Writes what a recovery needs to find and open the shards of `roll`.
pub(crate) async fn write_roll(engine: &Engine, tended: &Tended, roll: RollId) -> Result<()> {
    let catalog =
        engine.core.ask(move |node| node.manifest().body(&roll).map(|roll| roll.catalog_hash)).await?;
    let catalog =
        catalog.ok_or_else(|| BucketError::interrupted("the library's record of it has not arrived yet"))?;
    write_records(engine, tended).await?;
    let begun = Instant::now();
    while !tended.bucket.write_catalog(&engine.catalogs, catalog).await? && begun.elapsed() < CATALOG_PATIENCE
    {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// Reads the records as a recovery would, with nothing from this computer but the keys. Fails if they leave out a shard that counts.
pub async fn rehearse_recovery(engine: &Engine, tended: &Tended, reporter: &Reporter) -> Result<()> {
    let (client, Some(key)) = (&tended.bucket.client, &tended.tender.reading_key) else { return Ok(()) };
    if tended.unmerged().unknown_bytes > 0 {
        return Err(BucketError::interrupted(
            "it holds work that the library does not know, and a recovery would leave that out",
        ));
    }
    let held = engine
        .core
        .ask(|node| Vec::from_iter(node.ledger().values().flat_map(|shards| shards.values().copied())))
        .await?;
    let found = records::read(client, &client.list("").await?, engine.library_id, key, reporter).await;
    let is_named = |manifest: &Manifest, shard: &Shard| {
        manifest
            .body(&shard.roll)
            .and(manifest.coding(&shard.roll, &shard.coding))
            .is_some_and(|coding| coding.shards.contains(&shard.hash))
    };
    match found {
        Ok(found) if held.iter().all(|shard| is_named(&found.manifest, shard)) => Ok(()),
        Ok(_) | Err(BucketError::NoLibrary) => {
            tended.bucket.distrust_records();
            Err(BucketError::interrupted(
                "some of its records are missing or damaged, and are being written again",
            ))
        }
        Err(error) => Err(error),
    }
}
