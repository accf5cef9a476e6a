//! Ends the question about missing files where the journal answers it: the job was moved to another protected folder of this
//! computer, or another studio that protects the same share or drive has freed, moved or removed it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_core::files::split;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::history::History;
use safelight_folders::lineage::id;
use safelight_folders::scan::Scan;
use safelight_folders::snapshot::Snapshot;
use safelight_folders::tree::{
    Path, Tree, ancestors, bare, files, is_frame, is_missing, join, last_name, parent,
};
use safelight_folders::wanted::accept;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};
use safelight_store::db::folders::FolderId;
use safelight_store::db::jobs::Keys;

use crate::checkout::folder::Folder;
use crate::checkout::origins::history_path;
use crate::context::Library;
use crate::folders::other_jobs::job_of;

/// The pause after a run is so many times as long as the run.
const PAUSE_FACTOR: u32 = 30;

/// A protected folder, and a path in it.
type Location = (FolderId, Path);
type Copies = BTreeMap<Hash, Vec<Location>>;

/// Notes the files that `next` has recorded as missing because they left. Files are also missing after a recovery or on a
/// replaced drive, and a copy elsewhere must not keep those from being restored.
pub fn note_leaving(folder: &Folder, scan: &Scan, next: &Snapshot) {
    let is_recorded = |path: &&Path| next.edits.get(*path).and_then(Option::as_ref).is_some_and(is_missing);
    let left = Vec::from_iter(scan.gone().map(|(path, _)| path).filter(is_recorded).cloned());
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
    // A checkout holds the lock for long, and a drive that hangs for ever.
    let Some(_alone) = folder.shared.lock.try_lock_for(timing().file_settled) else { return Ok(()) };
    let mut seen = folder.shared.seen_leaving.lock().clone();
    let absent = absent_near(folder, &seen)?;
    let answered = BTreeSet::from_iter(seen.extract_if(.., |path| !absent.contains_key(path)));
    folder.shared.seen_leaving.lock().retain(|path| !answered.contains(path));

    let keys = folder.store().keys_with(&files(&absent).map(|(_, file)| file.hash).collect())?;
    let copies = copies_elsewhere(folder, &keys)?;
    let removed = removed_by_others(folder, &keys, &absent)?;
    let followers = sidecars_that_followed(folder, &absent, &copies)?;
    let is_explained = |path: &Path, file: &FileItem| {
        // Many sidecars are equal, so they need their name, too.
        let is_copy = |(_, copy): &Location| is_frame(path) || last_name(copy) == last_name(path);
        let has_copy = copies.get(&file.hash).is_some_and(|copies| copies.iter().any(is_copy));
        seen.contains(path)
            && file.doubt.is_none()
            && file.other.is_none()
            && (has_copy || followers.contains(path) || removed.contains_key(path))
    };
    // A job counts only as a whole. If it was deleted by accident, a restore must also bring the photos that are in a portfolio.
    let mut jobs = BTreeSet::from_iter(files(&absent).map(|(path, _)| job_of(path)));
    for (path, _) in files(&absent).filter(|(path, file)| !is_explained(path, file)) {
        jobs.remove(job_of(path));
    }
    if jobs.is_empty() {
        return Ok(());
    }
    let mut records = records_of_jobs(folder, &absent, &jobs)?;
    let freed =
        Tree::from_iter(records.extract_if(.., |path, _| removed.get(path) == Some(&Presence::Freed)));
    let mut edits = accept(&records);
    edits.extend(
        files(&freed).map(|(path, file)| (path.clone(), Some(Item::File(bare(file, Presence::Freed))))),
    );
    folder.record(&edits)
}

/// The `absent` sidecars whose names are found beside a copy of their photo. They may have been edited before the other folder was
/// scanned, so their contents do not have to match. Blocks.
fn sidecars_that_followed(
    folder: &Folder,
    absent: &Tree,
    copies: &Copies,
) -> Result<BTreeSet<Path>, Failure> {
    let mut destinations = BTreeMap::<_, BTreeSet<_>>::new();
    for (path, file) in files(absent).filter(|(path, _)| is_frame(path)) {
        let folders = copies.get(&file.hash).into_iter().flatten().map(|(top, copy)| (*top, parent(copy)));
        destinations.entry(split(path).0).or_default().extend(folders);
    }
    let mut arrived = BTreeSet::new();
    for (top, within) in BTreeSet::from_iter(destinations.values().flatten()) {
        let (records, _) = folder.store().recorded_in(*top, within)?;
        let present = files(&records).filter(|(_, file)| file.presence == Presence::There);
        arrived.extend(present.map(|(path, _)| (*top, path.clone())));
    }
    let has_followed = |path: &&Path| {
        let mut folders = destinations.get(&split(path).0).into_iter().flatten();
        folders.any(|(top, within)| arrived.contains(&(*top, join(within, last_name(path)))))
    };
    Ok(files(absent)
        .map(|(path, _)| path)
        .filter(|path| !is_frame(path))
        .filter(has_followed)
        .cloned()
        .collect())
}

/// The missing files and folders in the folders that lead to `paths`. Blocks.
fn absent_near(folder: &Folder, paths: &BTreeSet<Path>) -> Result<Tree, Failure> {
    let mut absent = Tree::new();
    for within in BTreeSet::from_iter(paths.iter().flat_map(|path| ancestors(path).chain([&b""[..]]))) {
        let (records, _) = folder.store().recorded_in(folder.id, within)?;
        absent.extend(
            records.into_iter().filter(|(_, item)| is_missing(item) || matches!(item, Item::Awaited(_))),
        );
    }
    Ok(absent)
}

/// The `absent` files of `jobs`, with the folders and links that left along with them. Blocks.
fn records_of_jobs(folder: &Folder, absent: &Tree, jobs: &BTreeSet<&[u8]>) -> Result<Tree, Failure> {
    let (own, others): (Vec<_>, Vec<_>) = files(absent).partition(|(path, _)| jobs.contains(job_of(path)));
    let emptied = BTreeSet::from_iter(own.iter().flat_map(|(path, _)| ancestors(path)));
    let still_needed = BTreeSet::from_iter(others.iter().flat_map(|(path, _)| ancestors(path)));
    let mut records = folder.recorded(|path, item| {
        let has_left_along = emptied.contains(path) || jobs.contains(job_of(path));
        matches!(item, Item::Awaited(_)) && has_left_along && !still_needed.contains(path)
    })?;
    records.extend(own.into_iter().map(|(path, file)| (path.clone(), Item::File(file.clone()))));
    Ok(records)
}

/// The `absent` files whose removal another studio has accepted in its history of the same folder, each as freed or removed.
///
/// A history counts as the same folder if it has the same content at the same path under another file id. A fetched copy keeps
/// its id, so it does not match. The removal must also be later than this computer's last sight of the folder, which rules out
/// a hand-made copy that was cleared earlier. Blocks.
fn removed_by_others(
    folder: &Folder,
    keys: &Keys,
    absent: &Tree,
) -> Result<BTreeMap<Path, Presence>, Failure> {
    let engine = &folder.library.engine;
    let mut removed = BTreeMap::new();
    if folder
        .state()?
        .place
        .is_none_or(|place| !place.is_share && place.drive.as_path() == engine.home.mount())
    {
        return Ok(removed);
    }
    let since_ms = folder.shared.seen_before_ms.load(Ordering::Relaxed);
    let is_other = |history: &History| history.studio != engine.me && keys.contains_key(&history.id);
    for history in folder.store().histories(is_other, usize::MAX)? {
        let recent = history.moments.iter().filter(|mark| mark.time_ms >= since_ms);
        let recent = BTreeSet::from_iter(recent.map(|mark| mark.id));
        for (path, own) in files(absent) {
            let Some(past) = keys[&history.id].get(path) else { continue };
            let mut states = past.iter().filter_map(|(_, item)| item.as_ref()?.file());
            let has_found = states.any(|file| file.hash == own.hash && id(file) != id(own));
            let Some((_, last)) = past.last().filter(|(moment, _)| has_found && recent.contains(moment))
            else {
                continue;
            };
            let presence = last.as_ref().and_then(Item::file).map_or(Presence::Removed, |file| file.presence);
            if matches!(presence, Presence::Freed | Presence::Removed) {
                removed.insert(path.clone(), presence);
            }
        }
    }
    Ok(removed)
}

/// The paths at which this computer's other protected folders have the contents in `keys`, or edits of them. Blocks.
fn copies_elsewhere(folder: &Folder, keys: &Keys) -> Result<Copies, Failure> {
    let me = folder.library.engine.me;
    let others =
        Folder::all(&folder.library).into_iter().filter(|other| other.id != folder.id && other.is_here());
    let others = BTreeMap::from_iter(others.map(|other| (history_path(&other.path), other.id)));
    let histories = folder
        .store()
        .histories(|history| history.studio == me && others.contains_key(&history.folder), 0)?;
    // A folder that was added again has a new history, and only the last is current.
    let current = BTreeMap::from_iter(histories.iter().map(|history| (others[&history.folder], history.id)));
    let mut copies = Copies::new();
    for (top, history) in current {
        for (path, past) in keys.get(&history).into_iter().flatten() {
            let states = Vec::from_iter(past.iter().map(|(_, item)| item.as_ref().and_then(Item::file)));
            if states.last().copied().flatten().is_some_and(|file| file.presence == Presence::There) {
                for file in states.into_iter().flatten() {
                    copies.entry(file.hash).or_default().push((top, path.clone()));
                }
            }
        }
    }
    Ok(copies)
}
