//! Brings into the library what only the bucket knows: an earlier tender may have burned before it told anybody else.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_bucket::s3::Listed;
use safelight_bucket::{BucketError, Result, Stray, records};
use safelight_common::{Reporter, blocking};
use safelight_core::event::Event;
use safelight_core::members::Permission;
use safelight_core::node::Node;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::is_journal;
use safelight_proto::record::{Body, Record, Roll};

use crate::context::{Engine, Tended};

/// The core takes so many records in one step.
const RECORDS_AT_ONCE: usize = 4096;

/// Merges the records and catalogs among `listed`, and notes how much work stays unknown.
pub(super) async fn merge(engine: &Engine, tended: &Tended, listed: &[Listed]) -> Result<()> {
    let bucket = &tended.bucket;
    merge_records(engine, tended, &bucket.found_batches(listed, false)).await?;
    let named = engine.core.ask(named_shards).await?;
    let mut strays = still_unknown(tended, bucket.strays(listed, &named).await?).await?;
    if !strays.is_empty() {
        // Their author may have been let in again since, or their photos salvaged.
        let mut refused = merge_records(engine, tended, &bucket.found_batches(listed, true)).await?;
        refused.retain(|roll| strays.iter().any(|stray| stray.roll == Some(roll.roll)));
        let redundant = redundant(tended, listed, refused).await?;
        let is_redundant = |stray: &mut Stray| stray.roll.is_some_and(|roll| redundant.contains(&roll));
        strays.extract_if(.., is_redundant).for_each(|stray| bucket.settle_shard(stray.hash));
        strays = still_unknown(tended, strays).await?;
    }
    tended.unmerged.lock().unknown_bytes =
        strays.iter().fold(0, |sum, stray| stray.bytes.saturating_add(sum));
    // Each is inside its roll's shards, too.
    if let Err(error) = merge_catalogs(tended, listed).await {
        tracing::debug!("work on a bucket is put off: {error}");
    }
    Ok(())
}

/// Has the tender and the bucket's node take in the records of `batches`, durably. Returns the rolls that do not count.
/// A vault cannot open batches.
async fn merge_records(engine: &Engine, tended: &Tended, batches: &[Listed]) -> Result<Vec<Roll>> {
    let tender = &*tended.tender;
    let Some(key) = &tender.reading_key else { return Ok(Vec::new()) };
    let (reporter, _unread) = Reporter::new(Duration::ZERO);
    let read =
        records::read_batches(&tended.bucket.client, batches, engine.library_id, key, &reporter).await?;
    tended.unmerged.lock().damaged_batches = read.skipped;
    if read.opened.is_empty() {
        return Ok(Vec::new());
    }
    let mut found = read.records;
    // After a home was put back from a backup, these would look like the records of a twin.
    found.retain(|record| {
        !(matches!(record.body, Body::Node(_)) && [tender.me, engine.me].contains(&record.author))
    });
    // The tender has turned up again. It could not take that word back itself, and there may be no other studio to do it.
    found.retain(
        |record| !matches!(&record.body, Body::Lost(lost) if [tender.me, engine.me].contains(&lost.node)),
    );
    let manifest = tender.core.ask(|node| node.manifest().clone()).await?;
    let (standing, rest) = blocking(move || manifest.sift(found)).await;
    for chunk in standing.chunks(RECORDS_AT_ONCE) {
        take_in(tender, chunk.to_vec()).await?;
        take_in(engine, chunk.to_vec()).await?;
    }
    // A removed studio's admissions do not count, but may be the only trace of a vault that has work.
    let admissions: Vec<Record> =
        rest.iter().filter(|record| matches!(record.body, Body::Admit(_))).cloned().collect();
    if !admissions.is_empty() {
        let void = tender.core.ask(move |node| {
            let members = node.manifest().members();
            let is_void =
                |record: &Record| members.may(&record.id, &record.author, &record.body) == Permission::Void;
            admissions.into_iter().filter(is_void).collect()
        });
        take_in(tender, void.await?).await?;
    }
    read.opened.into_iter().for_each(|batch| tended.bucket.settle_batch(batch));
    let roll = |record: Record| if let Body::Roll(roll) = record.body { Some(*roll) } else { None };
    Ok(rest.into_iter().filter_map(roll).collect())
}

async fn take_in(engine: &Engine, records: Vec<Record>) -> Result<()> {
    let news = engine.core.ask(move |node| {
        let news = records.iter().filter(|record| !node.manifest().has(record));
        news.map(|record| record.bytes.to_vec()).collect()
    });
    engine.core.settle(Event::Told(news.await?)).await.map_err(BucketError::interrupted)
}

/// Downloads the catalogs that the tender lacks. The other members fetch them from there.
async fn merge_catalogs(tended: &Tended, listed: &[Listed]) -> Result<()> {
    let tender = &tended.tender;
    let named = tender.core.ask(|node| {
        let rolls = node.manifest().rolls().filter(|(roll, _)| node.time_left(&roll.roll) != Some(0));
        rolls.map(|(roll, _)| roll.catalog_hash).collect::<BTreeSet<Hash>>()
    });
    download_catalogs(tended, listed, named.await?).await
}

async fn download_catalogs(tended: &Tended, listed: &[Listed], named: BTreeSet<Hash>) -> Result<()> {
    let tender = &tended.tender;
    let missing = &named - &kept_catalogs(tender).await?;
    let (reporter, _unread) = Reporter::new(Duration::ZERO);
    records::read_catalogs(&tended.bucket.client, listed, &missing, &tender.catalogs, &reporter).await?;
    for hash in &missing & &kept_catalogs(tender).await? {
        tender.core.tell(Event::Catalog { hash, kept: true }).await;
    }
    Ok(())
}

async fn kept_catalogs(engine: &Engine) -> Result<BTreeSet<Hash>> {
    let catalogs = engine.catalogs.clone();
    blocking(move || catalogs.all()).await.map_err(BucketError::interrupted)
}

fn named_shards(node: &Node) -> BTreeSet<Hash> {
    let manifest = node.manifest();
    let codings = manifest.rolls().flat_map(|(roll, _)| manifest.codings(&roll.roll).into_values());
    codings.flat_map(|coding| &coding.shards).copied().collect()
}

/// Leaves out the strays of erased rolls, and those of known ones, which have a verdict of their own.
async fn still_unknown(tended: &Tended, mut strays: Vec<Stray>) -> Result<Vec<Stray>> {
    let sorted = tended.tender.core.ask(move |node| {
        strays.retain(|stray| stray.roll.is_none_or(|roll| node.manifest().body(&roll).is_none()));
        strays
            .into_iter()
            .partition(|stray| stray.roll.is_some_and(|roll| node.manifest().is_entombed(&roll)))
    });
    let (erased, unknown): (Vec<Stray>, Vec<Stray>) = sorted.await?;
    erased.iter().for_each(|stray| tended.bucket.settle_shard(stray.hash));
    Ok(unknown)
}

/// Those of the `refused` rolls that list no file which the library lacks.
async fn redundant(tended: &Tended, listed: &[Listed], refused: Vec<Roll>) -> Result<BTreeSet<RollId>> {
    if refused.is_empty() {
        return Ok(BTreeSet::new());
    }
    let tender = Arc::clone(&tended.tender);
    let named = refused.iter().filter(|roll| !is_journal(roll.shoot)).map(|roll| roll.catalog_hash).collect();
    download_catalogs(tended, listed, named).await?;
    let known = tender.core.ask(|node| {
        let rolls = node.manifest().rolls().map(|(roll, _)| roll);
        rolls.filter(|roll| node.is_readable_now(&roll.roll)).cloned().collect::<Vec<Roll>>()
    });
    let known = known.await?;
    let compare = move || {
        let mut lacking: BTreeMap<RollId, BTreeSet<Hash>> =
            refused.iter().filter_map(|roll| Some((roll.roll, contents(&tender, roll)?))).collect();
        for hash in known.iter().filter_map(|roll| contents(&tender, roll)).flatten() {
            lacking.values_mut().for_each(|files| _ = files.remove(&hash));
        }
        lacking.into_iter().filter(|(_, files)| files.is_empty()).map(|(roll, _)| roll).collect()
    };
    Ok(blocking(compare).await)
}

/// The hashes of the files that `roll` lists, if its catalog opens. Blocks.
fn contents(studio: &Engine, roll: &Roll) -> Option<BTreeSet<Hash>> {
    if is_journal(roll.shoot) {
        return Some(BTreeSet::new());
    }
    let catalog = studio.catalogs.catalog(studio.library_id, roll, studio.reading_key.as_ref()?).ok()?;
    Some(catalog.entries.iter().map(|entry| entry.hash).collect())
}
