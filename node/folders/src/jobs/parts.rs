//! A shoot's part of one folder, and the parts that other studios' work has outdated.
//!
//! A file that moves to another folder gets a new id there, and so does a file on a drive for each computer that records it. So
//! lineage cannot tell that such a record is behind. This module goes by content instead, and decides only what is shown and fetched.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::split;
use safelight_proto::id::{Hash, HistoryId};
use safelight_proto::journal::{FileItem, Item, Presence, Subject};

use super::shoots::Members;
use crate::history::{History, Mark, Past};
use crate::lineage::id;
use crate::tree::{Path, Tree, bare, files, is_frame, last_name, path_of};
use crate::view::confined;
use crate::wanted::Source;

pub struct Part {
    pub history: History,
    pub tree: Tree,
    /// If the whole job has left, the files of the last removal, at their paths.
    pub put_away: Option<Tree>,
    /// For each content that the folder has ever had, the time at which it was last recorded as there and at home.
    at_home_ms: BTreeMap<Hash, u64>,
    /// The contents that it has ever had, guests included.
    seen: BTreeSet<Hash>,
    last_changed_ms: u64,
}

impl Part {
    /// The part at the moment `mark`, from the `keys` that have had a content of the shoot.
    pub fn new(history: &History, mark: Mark, keys: BTreeMap<Path, Past>, members: &Members) -> Self {
        let times = BTreeMap::from_iter(history.moments.iter().map(|mark| (mark.id, mark.time_ms)));
        let mut at_home_ms = BTreeMap::new();
        let mut seen = BTreeSet::new();
        let mut last_changed_ms = 0;
        for past in keys.values() {
            let own =
                past.iter().skip_while(|(_, item)| !item.as_ref().is_some_and(|item| members.has_item(item)));
            for (moment, item) in own {
                let time_ms = times.get(moment).copied().unwrap_or(0);
                last_changed_ms = time_ms.max(last_changed_ms);
                let file = item.as_ref().and_then(Item::file);
                let Some(file) = file.filter(|file| file.presence == Presence::There && members.has(file))
                else {
                    continue;
                };
                seen.insert(file.hash);
                if !file.is_guest {
                    let last = at_home_ms.entry(file.hash).or_default();
                    *last = time_ms.max(*last);
                }
            }
        }

        let line = history.line(mark.id);
        let now = Vec::from_iter(keys.into_iter().filter_map(|(key, past)| {
            let (moment, item) = past.into_iter().rfind(|(moment, _)| line.ids.contains(moment))?;
            Some((moment, key, item?))
        }));
        let last_removed = last_removed(history, &now, members);
        // The moment may be here before the list that has its newest contents.
        let own = now.into_iter().map(|(_, key, item)| (key, item)).filter(|(_, item)| {
            members.has_item(item) || item.file().is_some_and(|file| members.is_named_by(file))
        });
        let tree = confined(own.collect());
        let put_away = (!Source::of(tree.clone()).has_the_job()).then_some(last_removed);
        Self { history: history.clone(), tree, put_away, at_home_ms, seen, last_changed_ms }
    }

    /// Adds the past of the `lost` folder that this one has inherited. That brought all tombstones at once, so only the lost folder's
    /// history tells which files left last.
    pub fn continue_from(&mut self, mut lost: Self) {
        let is_inherited =
            |(_, file): (_, &FileItem)| !file.is_guest && !self.at_home_ms.contains_key(&file.hash);
        if lost.put_away.is_some() && self.put_away.iter().flat_map(files).any(is_inherited) {
            self.put_away = lost.put_away;
            self.last_changed_ms = lost.last_changed_ms;
        }
        lost.at_home_ms.append(&mut self.at_home_ms);
        self.at_home_ms = lost.at_home_ms;
        self.seen.append(&mut lost.seen);
    }

    fn live(&self) -> impl Iterator<Item = (&Path, &FileItem)> {
        files(&self.tree).filter(|(_, file)| file.presence != Presence::Removed)
    }

    /// Whether `later` has seen all files of this part, and has gone on from there. That is the case after a drive
    /// has gone to another computer.
    fn is_superseded_by(&self, later: &Self) -> bool {
        [self, later].iter().all(|part| part.history.subject == Subject::Watched)
            && self.history.studio != later.history.studio
            && self.last_changed_ms < later.last_changed_ms
            && self.put_away.is_none()
            && self.live().all(|(_, file)| later.seen.contains(&file.hash))
    }

    /// Removes from `tree`, a state of the `earlier` part, the sidecars that came here afterwards and were then edited or culled.
    fn remove_outdated_sidecars(&self, earlier: &Self, tree: &mut Tree) {
        let mut kept = BTreeMap::<_, BTreeSet<_>>::new();
        for (path, file) in self.put_away.iter().flat_map(files).chain(self.live()) {
            kept.entry(last_name(path)).or_default().insert(file.hash);
        }
        let removed = files(&self.tree).filter(|(_, file)| file.presence == Presence::Removed);
        let removed = BTreeSet::from_iter(removed.map(|(key, file)| (last_name(path_of(key)), file.hash)));
        let is_outdated = |path: &Path, content: Hash| {
            let name = last_name(path);
            let has_ended = match kept.get(name) {
                Some(contents) => !contents.contains(&content),
                None => removed.contains(&(name, content)),
            };
            has_ended && self.at_home_ms.get(&content) > earlier.at_home_ms.get(&content)
        };
        tree.retain(|path, item| {
            is_frame(path) || !item.file().is_some_and(|file| is_outdated(path, file.hash))
        });
    }

    /// The photos that were removed while the job stayed here. One that came to another folder of this studio later was moved.
    fn rejects(&self, all: &[Self]) -> Vec<&FileItem> {
        let kept = self.put_away.iter().flat_map(files).chain(self.live());
        let kept = BTreeSet::from_iter(kept.map(|(_, file)| file.hash));
        let neighbours =
            Vec::from_iter(all.iter().filter(|other| other.history.studio == self.history.studio));
        let has_moved = |content| {
            neighbours.iter().any(|other| other.at_home_ms.get(content) > self.at_home_ms.get(content))
        };
        let removed = files(&self.tree)
            .filter(|(key, file)| file.presence == Presence::Removed && is_frame(path_of(key)));
        let removed = removed.map(|(_, file)| file).filter(|file| !file.is_guest);
        removed.filter(|file| !kept.contains(&file.hash) && !has_moved(&file.hash)).collect()
    }
}

/// The last state of the job in each folder that it has left, without the photos that were culled in another, and without the
/// sidecars that were saved over or culled there. The latest state comes first.
pub fn last_states(parts: &[Part]) -> Vec<(HistoryId, Tree)> {
    let rejects =
        BTreeSet::from_iter(parts.iter().flat_map(|part| part.rejects(parts)).map(|file| file.hash));
    let last_state = |part: &Part| {
        let mut tree = part.put_away.clone()?;
        remove_photos(&mut tree, |content| rejects.contains(&content));
        for other in parts.iter().filter(|other| other.history.id != part.history.id) {
            other.remove_outdated_sidecars(part, &mut tree);
        }
        Some((part.history.id, tree))
    };
    let mut latest_first = Vec::from_iter(parts);
    latest_first.sort_by_key(|part| std::cmp::Reverse(part.last_changed_ms));
    latest_first.into_iter().filter_map(last_state).collect()
}

/// The files that left with the last photos among `records` or after them, as they lay.
/// Each record comes with the id of its moment.
fn last_removed(history: &History, records: &[(u64, Path, Item)], members: &Members) -> Tree {
    let removed = records.iter().filter_map(|(moment, key, item)| {
        let file = item.file().filter(|file| file.presence == Presence::Removed && members.has(file))?;
        Some((*moment, key, file))
    });
    let last =
        removed.clone().max_by_key(|(moment, key, file)| (!file.is_guest, is_frame(path_of(key)), *moment));
    let Some((last, ..)) = last else { return Tree::new() };
    // A large removal is written as several moments, each but the last of which is marked as continued.
    let mut wholes = history.moments.split_inclusive(|mark| !mark.continued);
    let whole = wholes.find(|parts| parts.iter().any(|mark| mark.id == last)).unwrap_or_default();
    let parts = BTreeSet::from_iter(whole.iter().map(|mark| mark.id).chain([last]));
    let of_last =
        removed.filter(|(moment, _, file)| parts.contains(moment) || (*moment > last && !file.is_guest));
    of_last.map(|(_, key, file)| (path_of(key).to_vec(), Item::File(bare(file, Presence::There)))).collect()
}

#[derive(Default)]
pub struct Outdated {
    /// The folders whose parts are superseded as a whole.
    pub folders: BTreeSet<HistoryId>,
    /// The photos of each folder that another studio has culled.
    culled: BTreeSet<(HistoryId, Hash)>,
}

impl Outdated {
    pub fn find(parts: &[Part]) -> Self {
        let superseded = parts.iter().filter(|part| parts.iter().any(|later| part.is_superseded_by(later)));
        let folders = BTreeSet::from_iter(superseded.map(|part| part.history.id));
        let mut culled = BTreeSet::new();
        for culler in parts {
            let (own, others): (Vec<_>, Vec<_>) =
                parts.iter().partition(|part| part.history.studio == culler.history.studio);
            // A studio that no longer has the job has cleared it away.
            if own.iter().all(|part| part.put_away.is_some()) {
                continue;
            }
            let current = own.iter().filter(|part| !folders.contains(&part.history.id));
            let kept = BTreeSet::from_iter(current.flat_map(|part| part.live()).map(|(_, file)| file.hash));
            let rejects = culler.rejects(parts).into_iter().filter(|file| !kept.contains(&file.hash));
            let rejects = BTreeMap::from_iter(rejects.map(|file| (file.hash, id(file))));
            for other in others {
                // Lineage decides for copies of one file, as long as the job is in the culler's folder.
                let is_culled = |(_, file): &(_, &FileItem)| {
                    rejects
                        .get(&file.hash)
                        .is_some_and(|reject| culler.put_away.is_some() || *reject != id(file))
                };
                culled.extend(other.live().filter(is_culled).map(|(_, file)| (other.history.id, file.hash)));
            }
        }
        Self { folders, culled }
    }

    pub fn remove_culled(&self, folder: HistoryId, tree: &mut Tree) {
        remove_photos(tree, |content| self.culled.contains(&(folder, content)));
    }
}

/// Takes photos out of a tree, with the sidecars that belong to no other photo.
fn remove_photos(tree: &mut Tree, is_culled: impl Fn(Hash) -> bool) {
    let photos = files(tree).filter(|(path, file)| is_frame(path) && file.presence != Presence::Removed);
    let (culled, kept): (Vec<_>, Vec<_>) = photos.partition(|(_, file)| is_culled(file.hash));
    let stems =
        |photos: &[(&Path, _)]| BTreeSet::from_iter(photos.iter().map(|(path, _)| split(path).0.to_vec()));
    let orphaned = &stems(&culled) - &stems(&kept);
    let culled = BTreeSet::from_iter(culled.into_iter().map(|(path, _)| path.clone()));
    tree.retain(|path, _| !culled.contains(path) && !orphaned.contains(split(path).0));
}
