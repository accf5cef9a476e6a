//! Work that only a surviving drive has: its computer was lost before any other had heard of it.
//!
//! The files in a drive's [`Strays`] are in the backlog until the library has them, or the owner leaves them out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, NodeError, Reporter, Signal, Step, blocking, notice, timing};
use safelight_core::restore::salvage::Salvage;
use safelight_drive::FsVolume;
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::drives::strays::{Stray, Strays, is_known};
use safelight_proto::catalog::{Entry, Identity};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::journal::{Page, is_journal};
use safelight_store::db::backlog::{Gap, Inlet};

use super::files::{Reads, ShardFile};
use super::name_of;
use super::rework::reworked;
use super::saves::LatestSaves;
use crate::backlog::{Gaps, file_gap};
use crate::context::Library;
use crate::index::catch_up;
use crate::ingest::identify::writer_of;
use crate::journal::read_new;
use crate::store::with_store;

/// After a slow check the pause is so many times as long.
const PAUSE_FACTOR: u32 = 20;
/// A command waits so long for the check, since a drive may hang.
const MAX_WAIT: Duration = Duration::from_secs(30);
const MAX_NAMED_SHOOTS: usize = 5;

static CHECKING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

/// What the library lacks of a roll.
enum Lacking {
    Files {
        /// Nothing if its catalog cannot be rebuilt from these drives.
        shoot: Option<String>,
        /// Such a roll counts as one.
        files: u64,
    },
    /// See [`reworked`].
    Rework(BTreeMap<Vec<u8>, String>),
}

/// Keeps the backlog up to date. Drives are searched whenever one is opened: it may have been lent.
pub(crate) struct StraySearch {
    library: Arc<Library>,
    searched: Vec<Weak<FsVolume>>,
}

impl StraySearch {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), searched: Vec::new() }
    }
}

impl Worker for StraySearch {
    const JOB: Job = Job { name: "strays", activity: "looking for unknown work on drives" };

    fn signals(&self) -> Vec<&Signal> {
        let engine = &self.library.engine;
        vec![&engine.volumes.changed, engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        let open: Vec<_> = engine.volumes.open().iter().map(Arc::downgrade).collect();
        let searches = open.iter().any(|volume| !self.searched.iter().any(|known| known.ptr_eq(volume)));
        check(&self.library, searches).await?;
        self.searched = open;
        let is_waiting = settle_known(&self.library).await?;
        Ok(Next::unless(
            !is_waiting
                && engine
                    .volumes
                    .open()
                    .iter()
                    .all(|volume| !Strays::on(engine, volume.id()).may_hold_work()),
        ))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().batch, cost * PAUSE_FACTOR)
    }
}

/// Searches the drives now. Returns the gaps that it found, unless the search has failed or takes too long.
pub async fn search(library: &Library) -> Option<Gaps> {
    tokio::time::timeout(MAX_WAIT, check(library, true)).await.ok()?.ok()
}

/// Searches the drives now, and names each that has such work.
pub async fn tell(library: &Library, reporter: &Reporter) {
    if !library.engine.has_reading_key() {
        return;
    }
    match search(library).await {
        Some(gaps) => gaps
            .iter()
            .for_each(|(drive, gap)| reporter.notice(notice!("{}: {}", public(&drive), gap.reason))),
        None => reporter.notice(notice!(
            "Keep your drives: they are still being checked for unknown work. Next: {}",
            Step::Status
        )),
    }
}

/// Gives the gaps of the open drives. Those of absent ones stay as they are.
pub(super) async fn check(library: &Library, searches: bool) -> Result<Gaps, Failure> {
    let _alone = CHECKING.lock().await;
    let mut drives = Vec::new();
    let mut shards = Vec::new();
    for volume in library.engine.volumes.open() {
        let before = Strays::on(&library.engine, volume.id());
        if searches || before.may_hold_work() {
            let found = unknown_on(&library.engine, &volume, &before, searches).await?;
            shards
                .extend(found.iter().map(|stray| (RollId(stray.roll), volume.shard_path(Hash(stray.shard)))));
            drives.push((volume.id(), volume.dir().display().to_string(), before, found));
        }
    }
    let mut lacks = BTreeMap::new();
    if !shards.is_empty() {
        catch_up(&library.engine).await?;
        read_new(&library.engine).await?;
        let engine = Arc::clone(&library.engine);
        let was_interrupted =
            library.backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Card(_) | Inlet::Import(_)));
        let is_counted = |roll: &RollId| drives.iter().any(|(_, _, before, _)| before.counts(roll));
        let leftovers = shards
            .iter()
            .map(|(roll, _)| *roll)
            .filter(|roll| was_interrupted && !is_counted(roll))
            .collect();
        lacks = blocking(move || lacking(&engine, &shards, &leftovers)).await;
    }
    let mut all = Gaps::new();
    for (id, path, before, found) in drives {
        let inlet = Inlet::Drive(id.to_string());
        let is_left_out = library.backlog.gaps(&inlet).values().any(|gap| gap.is_left_out);
        let after = sort_out(&before, found, &lacks, is_left_out);
        let gaps = Gaps::from_iter(gap(&after.counted, &mut lacks).map(|gap| (path, gap)));
        all.extend(gaps.clone());
        // New work can read just like what the owner left out, and must not inherit that choice.
        let reset = (!after.counted.is_subset(&before.counted)).then(|| (inlet.clone(), Gaps::new()));
        library.backlog.report(reset.into_iter().chain([(inlet, gaps)]).collect()).await;
        if after != before {
            with_store(&library.engine, move |store| after.keep(store, id)).await?;
        }
    }
    Ok(all)
}

/// Closes the gaps of drives, absent ones too, whose rolls the library has heard of since. Returns whether any still counts.
async fn settle_known(library: &Library) -> Result<bool, Failure> {
    let _alone = CHECKING.lock().await;
    let mut is_waiting = false;
    for inlet in library.backlog.inlets() {
        let Inlet::Drive(name) = &inlet else { continue };
        let Ok(id) = name.parse() else { continue };
        let mut strays = Strays::on(&library.engine, id);
        let counted = std::mem::take(&mut strays.counted);
        let are_known = library.engine.core.ask(move |node| {
            !counted.is_empty() && counted.iter().all(|stray| is_known(node, &RollId(stray.roll)))
        });
        if are_known.await? && !strays.is_unread {
            library.backlog.close(|other| *other == inlet).await;
            with_store(&library.engine, move |store| strays.keep(store, id)).await?;
        }
        is_waiting |= library.backlog.gaps(&inlet).values().any(|gap| !gap.is_left_out);
    }
    Ok(is_waiting)
}

/// The shards on a drive whose rolls are neither known nor settled.
async fn unknown_on(
    engine: &Engine,
    volume: &FsVolume,
    before: &Strays,
    searches: bool,
) -> Result<BTreeSet<Stray>, Failure> {
    let mut strays = before.counted.clone();
    if searches || before.is_unread {
        let files = volume.uncounted().await;
        let files = files.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
        strays.extend(files.iter().map(|file| Stray { roll: file.id.roll.0, shard: file.hash.0 }));
        strays.retain(|stray| !before.settled.contains(&stray.roll));
    }
    let unknown = engine.core.ask(move |node| {
        strays.retain(|stray| !is_known(node, &RollId(stray.roll)));
        strays
    });
    Ok(unknown.await?)
}

/// The rolls of these shards that may hold work which the library lacks. `leftovers` may be those of an interrupted ingest. Blocks.
fn lacking(
    engine: &Arc<Engine>,
    shards: &[(RollId, PathBuf)],
    leftovers: &BTreeSet<RollId>,
) -> BTreeMap<RollId, Lacking> {
    let Some(key) = engine.reading_key.clone() else { return BTreeMap::new() };
    let mut salvage = Salvage::new(engine.library_id, key);
    let reads = Arc::new(Reads::new(&[]));
    for (_, path) in shards {
        let len = path.metadata().map_or(0, |meta| meta.len());
        // A shard that is refused shows below, if the catalog needs it.
        let _ = salvage.add(ShardFile { path: path.clone(), len, dir: 0, reads: Arc::clone(&reads) });
    }
    let is_own = |identity: &Identity| identity.counts.is_only_by(writer_of(&engine.me));
    let mut saves = BTreeMap::new();
    let mut is_superseded = |shoot: &str, entry: &Entry| {
        saves.entry(shoot.to_owned()).or_insert_with(|| LatestSaves::of(engine, shoot)).supersede(entry)
    };
    let mut is_lacking = |roll: &RollId, shoot: &str, entry: &Entry| {
        // A crash can leave this computer's own files as strays. They are skipped if the interrupted ingest is already reported, or if the
        // library has a later save. Any other own file was forgotten when the data folder was restored.
        let mut is_leftover = || {
            entry.details.identity.as_ref().is_some_and(is_own)
                && (leftovers.contains(roll) || entry.details.is_edit && is_superseded(shoot, entry))
        };
        !engine.store.rolls_listing(entry.bytes, entry.hash).is_ok_and(|rolls| !rolls.is_empty())
            && !is_leftover()
    };
    let rolls: BTreeSet<RollId> = shards.iter().map(|(roll, _)| *roll).collect();
    let examine = |roll| match salvage.catalog(roll) {
        Ok(catalog) if is_journal(catalog.shoot) => {
            // This computer's own folders answer for its pages.
            let page = Page::decode(&catalog.journal).ok().filter(|page| page.studio != engine.me)?;
            match reworked(&engine.store, &page) {
                Ok(files) => (!files.is_empty()).then_some((roll, Lacking::Rework(files))),
                Err(_) => Some((roll, Lacking::Files { shoot: None, files: 1 })),
            }
        }
        Ok(catalog) => {
            let files =
                catalog.entries.iter().filter(|entry| is_lacking(&roll, &catalog.shoot_name, entry)).count()
                    as u64;
            (files > 0).then(|| (roll, Lacking::Files { shoot: Some(name_of(&catalog)), files }))
        }
        Err(_) => Some((roll, Lacking::Files { shoot: None, files: 1 })),
    };
    rolls.into_iter().filter_map(examine).collect()
}

/// Decides which of the strays that were `found` count.
fn sort_out(
    before: &Strays,
    found: BTreeSet<Stray>,
    lacking: &BTreeMap<RollId, Lacking>,
    is_left_out: bool,
) -> Strays {
    let mut after = Strays { settled: before.settled.clone(), ..Strays::default() };
    for stray in found {
        let was_counted = before.counted.contains(&stray);
        match lacking.get(&RollId(stray.roll)).filter(|_| !(is_left_out && was_counted)) {
            None => _ = after.settled.insert(stray.roll),
            // On this computer's own drive, a part of a roll is what an interrupted ingest left.
            Some(Lacking::Files { shoot: None, .. }) if !(was_counted || before.is_unread) => {}
            Some(_) => _ = after.counted.insert(stray),
        }
    }
    after
}

/// The gap of one drive. It takes the files out of `lacking`, so that those on several drives count once.
fn gap(strays: &BTreeSet<Stray>, lacking: &mut BTreeMap<RollId, Lacking>) -> Option<Gap> {
    let mut files = 0;
    let mut shoots = BTreeSet::new();
    let mut rework = BTreeMap::new();
    let mut is_only_rework = true;
    for stray in strays {
        match lacking.get_mut(&RollId(stray.roll))? {
            Lacking::Files { shoot, files: uncounted } => {
                files += std::mem::take(uncounted);
                shoots.extend(shoot.clone());
                is_only_rework = false;
            }
            Lacking::Rework(paths) => rework.append(paths),
        }
    }
    // Rework ends by leaving the drive out, so it is told only once no file depends on that drive.
    if is_only_rework {
        files = rework.len() as u64;
        shoots.extend(rework.into_values());
    }
    let names: Vec<String> =
        shoots.iter().take(MAX_NAMED_SHOOTS).map(|shoot| format!("'{}'", plain(shoot))).collect();
    let reason = if is_only_rework {
        notice!(
            "this drive holds newer edits, sorting or culling than your library has. Extract your folders from \
             it: {}. Copy what you need into your current folders, then exclude this entry",
            Step::SalvageFolders
        )
    } else if names.is_empty() {
        "this drive holds part of some work that your library does not know, but too little to rebuild it. Add \
         the old computer's other drives. If they are gone, import its latest cards again, then exclude this \
         entry"
            .into()
    } else {
        notice!(
            "this drive holds work on {} that your library does not know, and may be its only copy. Keep it \
             plugged in. If it is from a computer that you lost, take over that computer to get the work back: \
             {}. Otherwise import the cards again, or extract the work from this drive and the old computer's \
             drives together: {}",
            names.join(", "),
            Step::Takeover,
            Step::SalvageDrives
        )
    };
    (!strays.is_empty()).then(|| Gap { files, ..file_gap(reason, shoots.first().map(String::as_str)) })
}
