//! Takes the rolls into the library that only this computer's drives have: their studio was lost before any other member had heard
//! of them.
//!
//! A shard file names its roll, key and coding, and k of them give the catalog and the hashes of the others. So the lost records can
//! be written again. What cannot be rebuilt stays with the [strays](super::strays).

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use safelight_common::units::{counted, sample};
use safelight_common::{Failure, NodeError, Progress, Reporter, blocking, notice};
use safelight_core::event::{Event, Shard};
use safelight_core::ingest::CodingPlan;
use safelight_core::repair::NOWHERE;
use safelight_core::restore::Rebuilder;
use safelight_core::restore::salvage::{Salvage, ShardBytes, examine};
use safelight_core::seal::WrappedKey;
use safelight_drive::{FsVolume, Uncounted};
use safelight_engine::Engine;
use safelight_engine::workers::drives::strays::{Strays, is_known};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::{Page, is_journal};
use safelight_proto::record::{Body, Coding, Layout, Roll};
use safelight_proto::shard::{Footer, Geometry, padded, unit_offset};

use super::files::{Reads, ShardFile};
use super::{name_of, strays};
use crate::context::Library;
use crate::index;
use crate::ingest::{find_or_name, new_rng};
use crate::journal::{note_adopted, read_new};
use crate::store::with_store;

/// The shards of one roll, each with its volume.
type Found = Vec<(Arc<FsVolume>, Uncounted)>;

/// Does nothing unless a drive holds files or edits that the library lacks. Returns whether it has looked at any.
pub async fn adopt_unknown_rolls(library: &Library, reporter: &Reporter) -> Result<bool, Failure> {
    let engine = &library.engine;
    let mut wanted = BTreeSet::new();
    for volume in engine.volumes.open() {
        wanted.extend(Strays::on(engine, volume.id()).counted.iter().map(|stray| RollId(stray.roll)));
    }
    if wanted.is_empty() || *library.unadoptable.lock() == (wanted.clone(), engine.volumes.open().len()) {
        return Ok(false);
    }
    reporter.progress(Progress {
        phase: "reading the work that only your drives have".into(),
        ..Progress::default()
    });
    let found = unknown_shards(engine).await?;
    let catalogs = read_catalogs(engine, &found).await;
    let mut files = 0;
    let mut shoots = BTreeSet::new();
    for roll in in_order(engine, &catalogs, &wanted) {
        let catalog = &catalogs[&roll];
        if adopt(engine, catalog, &found[&roll]).await? && !catalog.entries.is_empty() {
            files += catalog.entries.len() as u64;
            shoots.insert(name_of(catalog));
        }
    }
    read_new(engine).await?;
    if files > 0 {
        reporter.notice(notice!(
            "Found only on your drives: {} of {}. They are in your library again.",
            counted(files, "file", "files"),
            sample(&Vec::from_iter(shoots))
        ));
    }
    strays::check(library, false).await?;
    let left = engine.volumes.open().into_iter().flat_map(|volume| Strays::on(engine, volume.id()).counted);
    *library.unadoptable.lock() =
        (left.map(|stray| RollId(stray.roll)).collect(), engine.volumes.open().len());
    Ok(true)
}

async fn unknown_shards(engine: &Engine) -> Result<BTreeMap<RollId, Found>, Failure> {
    let mut found: BTreeMap<RollId, Found> = BTreeMap::new();
    for volume in engine.volumes.open() {
        let files = volume.uncounted().await;
        for file in files.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))? {
            found.entry(file.id.roll).or_default().push((Arc::clone(&volume), file));
        }
    }
    let rolls = Vec::from_iter(found.keys().copied());
    let unknown = engine
        .core
        .ask(|node| BTreeSet::from_iter(rolls.into_iter().filter(|roll| !is_known(node, roll))))
        .await?;
    found.retain(|roll, _| unknown.contains(roll));
    Ok(found)
}

fn open((volume, file): &(Arc<FsVolume>, Uncounted), reads: &Arc<Reads>) -> ShardFile {
    ShardFile { path: volume.shard_path(file.hash), len: file.bytes, dir: 0, reads: Arc::clone(reads) }
}

/// The catalogs that can be rebuilt.
async fn read_catalogs(engine: &Engine, found: &BTreeMap<RollId, Found>) -> BTreeMap<RollId, Catalog> {
    let Some(key) = engine.reading_key.clone() else { return BTreeMap::new() };
    let reads = Arc::new(Reads::new(&[]));
    let files = Vec::from_iter(found.values().flatten().map(|shard| open(shard, &reads)));
    let mut salvage = Salvage::new(engine.library_id, key);
    blocking(move || {
        let rolls = BTreeSet::from_iter(files.into_iter().filter_map(|file| salvage.add(file).ok()));
        rolls.into_iter().filter_map(|roll| Some((roll, salvage.catalog(roll).ok()?))).collect()
    })
    .await
}

/// The `wanted` rolls and the other studios' journal pages, each after the rolls that it refers to.
fn in_order(engine: &Engine, catalogs: &BTreeMap<RollId, Catalog>, wanted: &BTreeSet<RollId>) -> Vec<RollId> {
    let is_chosen = |(roll, catalog): &(&RollId, &Catalog)| match is_journal(catalog.shoot) {
        true => Page::decode(&catalog.journal).is_ok_and(|page| page.studio != engine.me),
        false => wanted.contains(roll),
    };
    let mut open = Vec::from_iter(catalogs.iter().filter(is_chosen).map(|(roll, _)| *roll));
    let mut chosen = BTreeSet::new();
    while let Some(roll) = open.pop() {
        if let Some(catalog) = catalogs.get(&roll).filter(|_| chosen.insert(roll)) {
            open.extend(catalog.references());
        }
    }
    // A roll refers only to rolls that were written before it. The parts of a large file have no entries of their own.
    let mut ordered = Vec::new();
    while !chosen.is_empty() {
        let is_ready =
            |roll: &&RollId| catalogs[*roll].references().iter().all(|other| !chosen.contains(other));
        let ready = Vec::from_iter(chosen.iter().filter(is_ready).copied());
        if ready.is_empty() {
            break;
        }
        chosen.retain(|roll| !ready.contains(roll));
        ordered.extend(ready);
    }
    ordered
}

/// Records a roll. Returns false if its shards, or a roll that it refers to, are incomplete.
async fn adopt(engine: &Arc<Engine>, catalog: &Catalog, found: &Found) -> Result<bool, Failure> {
    let references = BTreeSet::from_iter(catalog.references());
    let asked = references.clone();
    if !engine.core.ask(move |node| asked.iter().all(|roll| node.manifest().body(roll).is_some())).await? {
        return Ok(false);
    }
    // Each is read against its hash first, so that a damaged one is left out.
    let mut whole = Found::new();
    for (volume, file) in found.iter().filter(|(_, file)| file.id.coding == found[0].1.id.coding) {
        if volume.adopt(file.hash).await.is_ok() {
            whole.push((Arc::clone(volume), file.clone()));
        }
    }
    let reads = Arc::new(Reads::new(&[]));
    let files = BTreeMap::from_iter(whole.iter().map(|shard| (shard.1.id.index, open(shard, &reads))));
    let Some(Decoded { footer, hashes, catalog_blob }) = blocking(move || decode(&files)).await else {
        return Ok(false);
    };
    if whole.iter().any(|(_, file)| hashes.get(usize::from(file.id.index)) != Some(&file.hash)) {
        return Ok(false);
    }

    let id = footer.id;
    let catalog_hash = Hash::of(&catalog_blob);
    let bytes = catalog.entries.iter().map(|entry| entry.bytes).sum();
    let roll = Roll {
        roll: id.roll,
        shoot: catalog.shoot,
        shoot_name: find_or_name(engine, &name_of(catalog), &mut new_rng()?).await?.sealed_name,
        references,
        data_bytes: footer.shape.data_bytes,
        catalog_bytes: footer.shape.catalog_bytes,
        sealed_hash: footer.sealed_hash,
        wrapped_key: id.wrapped_key,
        catalog_hash,
        files: catalog.entries.len() as u64,
        bytes: padded(bytes),
        replaces: None,
        joins: Vec::new(),
        archive_rank: 0,
    };
    let shard_bytes = Geometry { shape: footer.shape, k: id.k, unit: id.unit }.shard_len();
    let mut volumes = vec![NOWHERE; hashes.len()];
    let mut shards = Vec::new();
    for (volume, file) in &whole {
        let index = file.id.index;
        volumes[usize::from(index)] = volume.id();
        let shard = Shard {
            hash: file.hash,
            bytes: shard_bytes,
            roll: id.roll,
            coding: id.coding,
            index,
            staged: false,
        };
        shards.push((volume.id(), shard));
    }
    let bodies = vec![
        Body::from(roll),
        Body::Coding(Coding {
            roll: id.roll,
            coding: id.coding,
            k: id.k,
            unit: id.unit,
            shard_bytes,
            shards: hashes,
        }),
        Body::Layout(Layout { roll: id.roll, coding: id.coding, volumes, levels: false }),
    ];

    if is_journal(catalog.shoot) {
        with_store(engine, move |store| note_adopted(store, id.roll)).await?;
    }
    let catalogs = engine.catalogs.clone();
    let kept = blocking(move || catalogs.keep(&catalog_hash, &catalog_blob)).await;
    kept.map_err(|error| NodeError::Database { reason: error.to_string() })?;
    engine.names.measured(catalog_hash, bytes);
    engine.core.settle(Event::Stored { bodies, shards, catalog: catalog_hash }).await?;
    if !is_journal(catalog.shoot) {
        let engine = Arc::clone(engine);
        let entries = catalog.entries.clone();
        blocking(move || index::enter(&engine, id.roll, catalog_hash, &entries)).await;
    }
    Ok(true)
}

/// What the records of a roll say, beyond its catalog.
struct Decoded {
    footer: Footer,
    /// The hash of every shard up to the last one that was found.
    hashes: Vec<Hash>,
    catalog_blob: Vec<u8>,
}

/// Decodes the whole roll from `shards`, by index. `None` unless that gives the roll's sealed hash. Blocks.
fn decode(shards: &BTreeMap<u8, ShardFile>) -> Option<Decoded> {
    let (last_index, last) = shards.last_key_value()?;
    let footer = examine(last).ok()?.footer?;
    let id = footer.id;
    let geometry = Geometry::checked(footer.shape, id.k, id.unit).ok()?;
    let plan = CodingPlan {
        library: id.library,
        roll: id.roll,
        wrapped_key: WrappedKey(id.wrapped_key),
        coding: id.coding,
        k: id.k,
        unit: id.unit,
        indices: (0..=*last_index).collect(),
    };
    let mut rebuilder = Rebuilder::new(geometry, footer.sealed_hash, &plan).ok()?;
    let sources = Vec::from_iter(shards.iter().take(id.k.into()));
    let mut units = vec![vec![0; id.unit as usize]; sources.len()];
    let catalog = footer.shape.catalog_range();
    let mut catalog_blob = vec![0; (catalog.end - catalog.start) as usize];
    let mut stripes_written = vec![0u64; plan.indices.len()];
    while let Some(stripe) = rebuilder.wants() {
        for ((_, file), unit) in sources.iter().zip(&mut units) {
            file.read_at(unit_offset(stripe, id.unit), unit).ok()?;
        }
        let given = Vec::from_iter(sources.iter().zip(&units).map(|((index, _), unit)| (**index, &unit[..])));
        // The units of the first k shards are the sealed stream, which ends with the catalog.
        let mut capture = |index: u8, bytes: &[u8]| {
            let written = &mut stripes_written[usize::from(index)];
            let start = *written * geometry.stripe_len() + u64::from(index) * u64::from(id.unit);
            *written += 1;
            let from = start.max(catalog.start);
            let to = (start + bytes.len() as u64).min(catalog.end);
            if index < id.k && from < to {
                let part = &bytes[(from - start) as usize..(to - start) as usize];
                catalog_blob[(from - catalog.start) as usize..][..part.len()].copy_from_slice(part);
            }
            Ok::<(), Infallible>(())
        };
        rebuilder.stripe(&given, &mut capture).ok()?;
    }
    let hashes = rebuilder.finish::<Infallible>().ok()?.iter().map(|shard| shard.tree.hash()).collect();
    Some(Decoded { footer, hashes, catalog_blob })
}
