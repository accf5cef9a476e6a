//! Ends the question about missing files where the journal answers it: the job was moved to another protected folder of this
//! computer, or another studio that protects the same share or drive has freed, moved or removed it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::split;
use safelight_proto::id::{Hash, HistoryId};
use safelight_proto::journal::{FileItem, Item, Presence, Subject};

use super::names::job_of;
use super::records::{ReadFolder, in_jobs};
use crate::history::{History, Keys};
use crate::lineage::id;
use crate::scan::Scan;
use crate::snapshot::Snapshot;
use crate::tree::{Edits, Path, Tree, ancestors, bare, files, is_frame, is_missing, join, last_name, parent};
use crate::wanted::accept;

/// The protected folders, by their histories, and the paths at which each content lies.
type Copies<'a> = BTreeMap<Hash, Vec<(HistoryId, &'a [u8])>>;

/// The files that `next` has recorded as missing because they left. Files are also missing after a recovery or on a replaced
/// drive, and a copy elsewhere must not keep those from being restored.
pub fn seen_leaving(scan: &Scan, next: &Snapshot) -> Vec<Path> {
    let is_recorded = |path: &&Path| next.edits.get(*path).and_then(Option::as_ref).is_some_and(is_missing);
    scan.gone().map(|(path, _)| path).filter(is_recorded).cloned().collect()
}

/// The missing files and folders in the folders that lead to `paths`.
pub fn absent_near<E>(paths: &BTreeSet<Path>, read: ReadFolder<'_, E>) -> Result<Tree, E> {
    let mut absent = Tree::new();
    for within in BTreeSet::from_iter(paths.iter().flat_map(|path| ancestors(path).chain([&b""[..]]))) {
        let (records, _) = read(within)?;
        absent.extend(
            records.into_iter().filter(|(_, item)| is_missing(item) || matches!(item, Item::Awaited(_))),
        );
    }
    Ok(absent)
}

/// The keys that have ever had the content of an `absent` file, or the content that was last saved at its path elsewhere. The history
/// of a recovered computer begins with only that last content.
pub fn keys_about<E>(
    absent: &Tree,
    keys_with: impl Fn(&BTreeSet<Hash>) -> Result<Keys, E>,
) -> Result<Keys, E> {
    let contents = BTreeSet::from_iter(files(absent).map(|(_, file)| file.hash));
    let keys = keys_with(&contents)?;
    let at_same_paths = keys.values().flatten().filter(|(path, _)| absent.contains_key(*path));
    let last = at_same_paths.filter_map(|(_, past)| past.last()?.1.as_ref()?.file());
    let last = BTreeSet::from_iter(last.map(|file| file.hash));
    if last.is_subset(&contents) { Ok(keys) } else { keys_with(&(&contents | &last)) }
}

/// The files that have left one folder, and the evidence about them.
pub struct Departures<'a, E> {
    /// See [`seen_leaving`].
    pub seen: &'a BTreeSet<Path>,
    /// See [`absent_near`].
    pub absent: &'a Tree,
    /// See [`keys_about`].
    pub keys: &'a Keys,
    /// This folder's records.
    pub read: ReadFolder<'a, E>,
    /// The records of this computer's other folders that are plugged in, by their histories.
    pub neighbours: BTreeMap<HistoryId, ReadFolder<'a, E>>,
    /// The histories of other studios. Empty unless this folder is on a share or an external drive.
    pub other_studios: &'a [History],
    /// The absent files were still here at about this time.
    pub last_seen_ms: u64,
}

impl<E> Departures<'_, E> {
    /// The edits that accept the absence of each job whose files are all explained.
    pub fn accept(&self) -> Result<Edits, E> {
        let copies = self.copies_on_this_computer();
        let removed = self.removed_by_others();
        let taken = self.taken_by_others();
        let followers = self.sidecars_that_followed(&copies)?;
        let is_explained = |path: &Path, file: &FileItem| {
            // Many sidecars are equal, so they need their name, too.
            let is_copy = |(_, copy): &(_, &[u8])| is_frame(path) || last_name(copy) == last_name(path);
            let mut contents = [file.hash].into_iter().chain(self.saved_over_with(path, file));
            let has_copy =
                contents.any(|content| copies.get(&content).is_some_and(|copies| copies.iter().any(is_copy)));
            self.seen.contains(path)
                && file.doubt.is_none()
                && file.other.is_none()
                && (has_copy
                    || followers.contains(path)
                    || removed.contains_key(path)
                    || taken.contains(&file.hash))
        };
        // A job counts only as a whole. If it was deleted by accident, a restore must also bring the photos that are in a portfolio.
        let mut jobs = BTreeSet::from_iter(files(self.absent).map(|(path, _)| job_of(path).to_vec()));
        for (path, _) in files(self.absent).filter(|(path, file)| !is_explained(path, file)) {
            jobs.remove(job_of(path));
        }
        let mut records = self.records_of(&jobs)?;
        let freed =
            Tree::from_iter(records.extract_if(.., |path, _| removed.get(path) == Some(&Presence::Freed)));
        let mut edits = accept(&records);
        edits.extend(
            files(&freed).map(|(path, file)| (path.clone(), Some(Item::File(bare(file, Presence::Freed))))),
        );
        Ok(edits)
    }

    /// The paths at which the neighbours have the absent contents, or edits of them.
    fn copies_on_this_computer(&self) -> Copies<'_> {
        let mut copies = Copies::new();
        for history in self.neighbours.keys() {
            for (path, past) in self.keys.get(history).into_iter().flatten() {
                let states = Vec::from_iter(past.iter().map(|(_, item)| item.as_ref().and_then(Item::file)));
                if states.last().copied().flatten().is_some_and(|file| file.presence == Presence::There) {
                    for file in states.into_iter().flatten() {
                        copies.entry(file.hash).or_default().push((*history, path));
                    }
                }
            }
        }
        copies
    }

    /// The contents that other studios have saved over the `own` file in their histories of the same folder. If the job has moved
    /// before this computer saw those edits, only they are found at its new place.
    fn saved_over_with(&self, path: &Path, own: &FileItem) -> Vec<Hash> {
        let last_content = |history: &History| {
            let past = self.keys.get(&history.id)?.get(path)?;
            let mut states = past.iter().filter_map(|(_, item)| item.as_ref()?.file());
            let has_found = states.any(|file| file.hash == own.hash && id(file) != id(own));
            Some(past.last()?.1.as_ref()?.file()?.hash).filter(|_| has_found)
        };
        self.other_studios.iter().filter_map(last_content).collect()
    }

    /// The absent sidecars whose names are found beside a copy of their photo. They may have been edited before the other folder was
    /// scanned, so their contents do not have to match.
    fn sidecars_that_followed(&self, copies: &Copies<'_>) -> Result<BTreeSet<&Path>, E> {
        let mut destinations = BTreeMap::<_, BTreeSet<_>>::new();
        for (path, file) in files(self.absent).filter(|(path, _)| is_frame(path)) {
            let folders =
                copies.get(&file.hash).into_iter().flatten().map(|(top, copy)| (*top, parent(copy)));
            destinations.entry(split(path).0).or_default().extend(folders);
        }
        let mut arrived = BTreeSet::new();
        for (top, within) in BTreeSet::from_iter(destinations.values().flatten()) {
            let (records, _) = self.neighbours[top](within)?;
            let present = files(&records).filter(|(_, file)| file.presence == Presence::There);
            arrived.extend(present.map(|(path, _)| (*top, path.clone())));
        }
        let has_followed = |path: &&Path| {
            let mut folders = destinations.get(&split(path).0).into_iter().flatten();
            folders.any(|(top, within)| arrived.contains(&(*top, join(within, last_name(path)))))
        };
        Ok(files(self.absent)
            .map(|(path, _)| path)
            .filter(|path| !is_frame(path))
            .filter(has_followed)
            .collect())
    }

    /// The absent files whose removal another studio has accepted in its history of the same folder, each as freed or removed.
    ///
    /// A history counts as the same folder if it has the same content at the same path under another file id. A fetched copy keeps
    /// its id, so it does not match. The removal must also be later than this computer's last sight of the folder, which rules out
    /// a hand-made copy that was cleared earlier.
    fn removed_by_others(&self) -> BTreeMap<&Path, Presence> {
        let mut removed = BTreeMap::new();
        for history in self.other_studios {
            let Some(keys) = self.keys.get(&history.id) else { continue };
            let recent = self.recent_moments(history);
            let of_lost_computer = history.follows.and_then(|(lost, _)| self.keys.get(&lost));
            for (path, own) in files(self.absent) {
                let Some(past) = keys.get(path) else { continue };
                let inherited = of_lost_computer.and_then(|keys| keys.get(path)).into_iter().flatten();
                let mut states = inherited.chain(past).filter_map(|(_, item)| item.as_ref()?.file());
                let has_found = states.any(|file| file.hash == own.hash && id(file) != id(own));
                let Some((_, last)) = past.last().filter(|(moment, _)| has_found && recent.contains(moment))
                else {
                    continue;
                };
                let presence =
                    last.as_ref().and_then(Item::file).map_or(Presence::Removed, |file| file.presence);
                if matches!(presence, Presence::Freed | Presence::Removed) {
                    removed.insert(path, presence);
                }
            }
        }
        removed
    }

    /// The absent contents that appeared in another studio's folder after this computer's last sight of them. That studio has
    /// moved them off the drive before it scanned the drive.
    fn taken_by_others(&self) -> BTreeSet<Hash> {
        let absent =
            BTreeMap::from_iter(files(self.absent).map(|(path, file)| (file.hash, (path, id(file)))));
        let mut taken = BTreeSet::new();
        for history in self.other_studios {
            let recent = self.recent_moments(history);
            for (key, past) in self.keys.get(&history.id).into_iter().flatten() {
                for (moment, file) in
                    past.iter().filter_map(|(moment, item)| Some((moment, item.as_ref()?.file()?)))
                {
                    let Some(&(path, own_id)) = absent.get(&file.hash) else { continue };
                    // A fetched copy keeps its id, and a watched folder with the same paths may be this very folder.
                    let may_be_this_folder =
                        history.subject == Subject::Watched && (key.ends_with(path) || path.ends_with(key));
                    let is_new =
                        recent.contains(moment) && file.presence == Presence::There && id(file) != own_id;
                    if is_new && !may_be_this_folder {
                        taken.insert(file.hash);
                    }
                }
            }
        }
        taken
    }

    fn recent_moments(&self, history: &History) -> BTreeSet<u64> {
        history.moments.iter().filter(|mark| mark.time_ms >= self.last_seen_ms).map(|mark| mark.id).collect()
    }

    /// The absent files of `jobs`, with the folders and links that left along with them.
    fn records_of(&self, jobs: &BTreeSet<Path>) -> Result<Tree, E> {
        let (own, others): (Vec<_>, Vec<_>) =
            files(self.absent).partition(|(path, _)| jobs.contains(job_of(path)));
        let emptied = BTreeSet::from_iter(own.iter().flat_map(|(path, _)| ancestors(path)));
        let still_needed = BTreeSet::from_iter(others.iter().flat_map(|(path, _)| ancestors(path)));
        let mut records = in_jobs(jobs, self.read)?;
        records.extend(self.absent.clone());
        records.retain(|path, item| {
            let has_left_along = emptied.contains(&path[..]) || jobs.contains(job_of(path));
            matches!(item, Item::Awaited(_)) && has_left_along && !still_needed.contains(&path[..])
        });
        records.extend(own.into_iter().map(|(path, file)| (path.clone(), Item::File(file.clone()))));
        Ok(records)
    }
}
