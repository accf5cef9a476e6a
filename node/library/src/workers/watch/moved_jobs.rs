//! Accepts the absence of jobs that have moved. `safelight_folders::jobs::departures` decides, and this gathers the evidence.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::history::{History, Keys};
use safelight_folders::jobs::departures::{Departures, absent_near, keys_about, seen_leaving};
use safelight_folders::jobs::records::ReadFolder;
use safelight_folders::jobs::regrouping::Disturbed;
use safelight_folders::scan::Scan;
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::files;
use safelight_proto::id::HistoryId;

use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::context::Library;

/// The pause after a run is so many times as long as the run.
const PAUSE_FACTOR: u32 = 30;
/// If more files than this have left a folder, the search for them waits for the end of its restore. That search takes 2 kB for
/// each, and the restore is probably bringing them back.
const MAX_SEARCHED_IN_RESTORE: usize = 10_000;

pub fn note_leaving(folder: &Folder, scan: &Scan, next: &Snapshot) {
    let left = seen_leaving(scan, next);
    if !left.is_empty() {
        folder.shared.seen_leaving.lock().extend(left);
        folder.library.watches.recorded.raise();
    }
}

pub struct MovedJobs {
    library: Arc<Library>,
}

impl MovedJobs {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library) }
    }
}

impl Worker for MovedJobs {
    const JOB: Job = Job { name: "moved-jobs", activity: "following jobs that you moved" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.library.engine.store.journal_changed(), &self.library.watches.recorded]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut folders = Folder::all(&self.library);
        folders.retain(|folder| !folder.shared.seen_leaving.lock().is_empty());
        for folder in &folders {
            folder.with(accept_moves).await?;
        }
        // The other folder does not count while its drive is being checked, and no signal reports the end of that.
        Ok(if folders.is_empty() { Next::OnChange } else { Next::Within(timing().folder_rescan) })
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().folder_pause, cost * PAUSE_FACTOR)
    }
}

/// Blocks.
fn accept_moves(folder: &Folder) -> Result<(), Failure> {
    let is_restoring = folder.shared.restores.load(Ordering::Relaxed) > 0;
    if is_restoring && folder.shared.seen_leaving.lock().len() > MAX_SEARCHED_IN_RESTORE {
        return Ok(());
    }
    // A checkout holds the lock for long, and a drive that hangs for ever.
    let Some(_alone) = folder.shared.lock.try_lock_for(timing().file_settled) else { return Ok(()) };
    let mut seen = folder.shared.seen_leaving.lock().clone();
    let read = |within: &[u8]| folder.recorded_in(within);
    let absent = absent_near(&seen, &read)?;
    let answered = BTreeSet::from_iter(seen.extract_if(.., |path| !absent.contains_key(path)));
    folder.shared.seen_leaving.lock().retain(|path| !answered.contains(path));

    let keys = keys_about(&absent, |contents| folder.store().keys_with(contents))?;
    let neighbours = neighbours(folder)?;
    let readers = Vec::from_iter(
        neighbours.iter().map(|(history, other)| (*history, move |within: &[u8]| other.recorded_in(within))),
    );
    let departures = Departures {
        seen: &seen,
        absent: &absent,
        keys: &keys,
        read: &read,
        neighbours: readers.iter().map(|(history, read)| (*history, read as ReadFolder<'_, _>)).collect(),
        other_studios: &other_studios(folder, &keys)?,
        last_seen_ms: folder.shared.seen_before_ms.load(Ordering::Relaxed),
    };
    let edits = departures.accept()?;
    folder.record_disturbing(
        &edits,
        &Disturbed::by_leaving(files(&absent).filter(|(path, _)| edits.contains_key(*path))),
    )
}

/// This computer's other folders that are plugged in, by their histories. Blocks.
fn neighbours(folder: &Folder) -> Result<BTreeMap<HistoryId, Folder>, Failure> {
    let me = folder.library.engine.me;
    let others =
        Folder::all(&folder.library).into_iter().filter(|other| other.id != folder.id && other.is_here());
    let others = BTreeMap::from_iter(others.map(|other| (history_path(&other.path), other)));
    let histories = folder
        .store()
        .histories(|history| history.studio == me && others.contains_key(&history.folder), 0)?;
    // A folder that was added again has a new history, and only the last is current.
    let current = BTreeMap::from_iter(histories.iter().map(|history| (&history.folder, history.id)));
    Ok(current.into_iter().map(|(path, history)| (history, others[path].clone())).collect())
}

/// The histories in `keys` that other studios have written, if those can reach the folder's drive. Blocks.
fn other_studios(folder: &Folder, keys: &Keys) -> Result<Vec<History>, Failure> {
    let engine = &folder.library.engine;
    let place = folder.state()?.place;
    if place.is_none_or(|place| !place.is_share && place.drive.as_path() == engine.home.mount()) {
        return Ok(Vec::new());
    }
    let is_other = |history: &History| history.studio != engine.me && keys.contains_key(&history.id);
    Ok(folder.store().histories(is_other, usize::MAX)?)
}
