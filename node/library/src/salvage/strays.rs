//! Work that only a surviving drive has: its computer was lost before any other had heard of it.
//!
//! The files in a drive's [`Strays`] are in the backlog until the library has them, or the owner leaves them out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::units::plain;
use safelight_common::{Failure, NodeError, Reporter, Step, blocking};
use safelight_core::restore::salvage::Salvage;
use safelight_drive::FsVolume;
use safelight_engine::Engine;
use safelight_engine::workers::drives::strays::{Stray, Strays};
use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::is_journal;
use safelight_store::db::backlog::{Gap, Inlet};

use super::files::{Reads, ShardFile};
use super::name_of;
use crate::backlog::{Gaps, file_gap};
use crate::context::Library;
use crate::index::catch_up;
use crate::store::with_store;

const CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// After a slow check the pause is so many times as long, up to [`MAX_CHECK_INTERVAL`].
const PAUSE_FACTOR: u32 = 20;
const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(60);
const MAX_NAMED_SHOOTS: usize = 5;

static CHECKING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

/// What the library lacks of a roll.
struct Lacking {
    /// Nothing if its catalog cannot be rebuilt from these drives.
    shoot: Option<String>,
    /// Such a roll counts as one.
    files: u64,
}

/// Keeps the backlog up to date until the node stops.
pub(crate) async fn run(library: Arc<Library>) {
    while library.reading_key.is_some() {
        let begun = Instant::now();
        if let Err(failure) = check(&library).await {
            tracing::warn!(%failure, "drives cannot be checked for unknown work");
        }
        tokio::time::sleep((begun.elapsed() * PAUSE_FACTOR).clamp(CHECK_INTERVAL, MAX_CHECK_INTERVAL)).await;
    }
}

/// Checks now, and names each drive that has such work.
pub async fn tell(library: &Library, reporter: &Reporter) {
    match check(library).await {
        Ok(gaps) => gaps.iter().for_each(|(drive, gap)| reporter.notice(format!("{drive}: {}", gap.reason))),
        Err(failure) => reporter
            .notice(format!("Keep your drives: they could not be checked for unknown work. {failure}")),
    }
}

/// Gives the gaps of the open drives. Those of absent ones stay as they are.
async fn check(library: &Library) -> Result<Gaps, Failure> {
    let _alone = CHECKING.lock().await;
    let mut drives = Vec::new();
    for volume in library.volumes.open() {
        drives.extend(strays_on(library, &volume).await?.map(|strays| (volume, strays)));
    }
    let mut all = Gaps::new();
    if drives.is_empty() {
        return Ok(all);
    }
    catch_up(&library.engine).await?;
    let shards = drives.iter().flat_map(|(volume, strays)| {
        strays.iter().map(|stray| (RollId(stray.roll), volume.shard_path(Hash(stray.shard))))
    });
    let shards: Vec<_> = shards.collect();
    let engine = Arc::clone(&library.engine);
    let mut lacking = blocking(move || lacking(&engine, &shards)).await;
    for (volume, mut strays) in drives {
        let id = volume.id();
        let inlet = Inlet::Drive(id.to_string());
        let is_left_out = library.backlog.gaps(&inlet).values().any(|gap| gap.is_left_out);
        strays.retain(|stray| !is_left_out && lacking.contains_key(&RollId(stray.roll)));
        let gaps =
            Gaps::from_iter(gap(&strays, &mut lacking).map(|gap| (volume.dir().display().to_string(), gap)));
        all.extend(gaps.clone());
        library.backlog.report(vec![(inlet, gaps)]).await;
        let left = if strays.is_empty() { Strays::None } else { Strays::Listed(strays) };
        if left != Strays::on(library, id) {
            with_store(library, move |store| left.keep(store, id)).await?;
        }
    }
    Ok(all)
}

/// The strays whose rolls are still unknown. Nothing for a drive that needs no check.
async fn strays_on(engine: &Engine, volume: &FsVolume) -> Result<Option<Vec<Stray>>, Failure> {
    let mut strays = match Strays::on(engine, volume.id()) {
        Strays::None => return Ok(None),
        Strays::Listed(strays) => strays,
        Strays::Unlisted => {
            let found = volume.uncounted().await;
            let found =
                found.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
            found.iter().map(|file| Stray { roll: file.id.roll.0, shard: file.hash.0 }).collect()
        }
    };
    let unknown = engine.core.ask(move |node| {
        let is_known = |roll| node.manifest().body(&roll).is_some() || node.manifest().is_entombed(&roll);
        strays.retain(|stray| !is_known(RollId(stray.roll)));
        strays
    });
    Ok(Some(unknown.await?))
}

/// The rolls of these shards that may list a file which the library lacks. Blocks.
fn lacking(engine: &Engine, shards: &[(RollId, PathBuf)]) -> BTreeMap<RollId, Lacking> {
    let Some(key) = engine.reading_key.clone() else { return BTreeMap::new() };
    let mut salvage = Salvage::new(engine.library_id, key);
    let reads = Arc::new(Reads::new(&[]));
    for (_, path) in shards {
        let len = path.metadata().map_or(0, |meta| meta.len());
        // Without an unreadable shard the catalog may not open, and then its roll counts.
        let _ = salvage.add(ShardFile { path: path.clone(), len, dir: 0, reads: Arc::clone(&reads) });
    }
    let is_lacking = |entry: &&Entry| {
        !engine.store.rolls_listing(entry.bytes, entry.hash).is_ok_and(|rolls| !rolls.is_empty())
    };
    let rolls: BTreeSet<RollId> = shards.iter().map(|(roll, _)| *roll).collect();
    let examine = |roll| match salvage.catalog(roll) {
        Ok(catalog) if is_journal(catalog.shoot) => None,
        Ok(catalog) => {
            let files = catalog.entries.iter().filter(is_lacking).count() as u64;
            (files > 0).then(|| (roll, Lacking { shoot: Some(name_of(&catalog)), files }))
        }
        Err(_) => Some((roll, Lacking { shoot: None, files: 1 })),
    };
    rolls.into_iter().filter_map(examine).collect()
}

/// The gap of one drive. It takes the files out of `lacking`, so that those on several drives count once.
fn gap(strays: &[Stray], lacking: &mut BTreeMap<RollId, Lacking>) -> Option<Gap> {
    let mut files = 0;
    let mut shoots = BTreeSet::new();
    for stray in strays {
        let roll = lacking.get_mut(&RollId(stray.roll))?;
        files += std::mem::take(&mut roll.files);
        shoots.extend(roll.shoot.clone());
    }
    let names: Vec<String> =
        shoots.iter().take(MAX_NAMED_SHOOTS).map(|shoot| format!("'{}'", plain(shoot))).collect();
    let what =
        if names.is_empty() { "a part of some work".into() } else { format!("work on {}", names.join(", ")) };
    let reason = format!(
        "this drive holds {what} that your library does not know, and may be its only copy. Keep the drive. Take in the cards again, \
         or what this gets out of the old computer's drives: {}",
        Step::SalvageDrives
    );
    (!strays.is_empty()).then(|| Gap { files, ..file_gap(reason, shoots.first().map(String::as_str)) })
}
