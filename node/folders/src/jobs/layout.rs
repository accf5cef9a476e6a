//! A shoot's part of the folders of all studios, and the files that its job has now.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, HistoryId, NodeId};
use safelight_proto::journal::Item;

use super::parts::{Outdated, Part, last_states};
use super::shoots::Members;
use crate::history::{History, Keys, Mark, folders_at};
use crate::tree::{Tree, ancestors, files, is_frame, is_tombstone, is_within, last_name};
use crate::view::latest;
use crate::wanted::Job;

/// A file of a shoot. Only a photo is known by its content alone: many sidecars are equal.
type Key = (Hash, Vec<u8>);

fn key(hash: Hash, name: &[u8]) -> Key {
    (hash, if is_frame(name) { Vec::new() } else { last_name(name).to_vec() })
}

#[derive(Default)]
pub struct Layout {
    /// The shoot's part of each folder, the largest first.
    pub trees: Vec<(History, Tree)>,
    /// The files that lie in any of them, were culled there, or were saved over.
    ever: BTreeSet<Key>,
    /// For each folder that the whole job has left, the files of the last removal there, at their paths.
    put_away: Vec<(HistoryId, Tree)>,
    outdated: Outdated,
}

impl Layout {
    /// `keys` are those that have had a content of the shoot, and `histories` theirs. Folders that send all files to one shoot do not
    /// count, because people clear those.
    pub fn new(mut keys: Keys, mut histories: Vec<History>, members: &Members) -> Self {
        histories.retain(|history| history.has_jobs && keys.contains_key(&history.id));
        // A key ends when its file moves on or becomes a tombstone, and also when the owner leaves it out.
        let past = histories.iter().flat_map(|history| keys[&history.id].values());
        let past = past
            .filter(|past| past.last().is_some_and(|(_, item)| item.as_ref().and_then(Item::file).is_some()))
            .flatten();
        let ever = past.filter_map(|(_, item)| item.as_ref()?.file()).filter(|file| members.may_have(file));
        let ever = ever.map(|file| key(file.hash, &file.name)).collect();
        let current = folders_at(&histories, u64::MAX).into_iter();
        let mut parts = Vec::from_iter(
            current.map(|(history, mark)| part_of(history, mark, &histories, &mut keys, members)),
        );
        let outdated = Outdated::find(&parts);
        let put_away = last_states(&parts);
        parts.sort_by_key(|part| std::cmp::Reverse(part.tree.len()));
        let trees = parts.into_iter().map(|part| (part.history, part.tree)).collect();
        Self { trees, ever, put_away, outdated }
    }

    /// The job's last state in each folder that it has left.
    pub fn take_put_away(&mut self) -> Vec<Tree> {
        self.put_away.drain(..).map(|(_, tree)| tree).collect()
    }

    /// The job's last state in `folder` of `studio`, if it has left that.
    pub fn put_away_in(&self, studio: NodeId, folder: &[u8]) -> Option<&Tree> {
        let (history, _) =
            self.trees.iter().find(|(history, _)| history.studio == studio && history.folder == folder)?;
        self.put_away.iter().find(|(id, _)| *id == history.id).map(|(_, tree)| tree)
    }

    /// Takes the `trees`, without the records that another studio's work has outdated.
    pub fn take_current(&mut self) -> Vec<(History, Tree)> {
        let mut trees = std::mem::take(&mut self.trees);
        trees.retain(|(history, _)| !self.outdated.folders.contains(&history.id));
        for (history, tree) in &mut trees {
            self.outdated.remove_culled(history.id, tree);
        }
        trees
    }

    /// Whether any folder has had the shoot's file with this content and name.
    pub fn has_had(&self, content: Hash, name: &[u8]) -> bool {
        self.ever.contains(&key(content, name))
    }

    /// The other folders' trees for a merge into `folder` of `studio`. A photo that left one of them for another folder of the same
    /// studio was moved, so its tombstone is left out.
    pub fn into_merge_sources(self, studio: NodeId, folder: &[u8]) -> Vec<(History, Tree)> {
        let mut others = self.trees;
        others.retain(|(history, _)| !self.outdated.folders.contains(&history.id));
        others.retain(|(history, _)| history.studio != studio || history.folder != folder);
        let mut kept = BTreeSet::new();
        for (history, tree) in &others {
            let photos = files(tree).filter(|(key, _)| !is_tombstone(key) && is_frame(key));
            kept.extend(photos.map(|(_, file)| (history.studio, file.hash)));
        }
        let without_moves = |(history, mut tree): (History, Tree)| {
            let has_moved =
                |item: &Item| item.file().is_some_and(|file| kept.contains(&(history.studio, file.hash)));
            tree.retain(|key, item| !(is_tombstone(key) && has_moved(item)));
            (history, latest(tree))
        };
        others.into_iter().map(without_moves).collect()
    }
}

/// The part of one folder, which continues those of the lost folders before it.
fn part_of(history: &History, mark: Mark, all: &[History], keys: &mut Keys, members: &Members) -> Part {
    let mut part = Part::new(history, mark, keys.remove(&history.id).unwrap_or_default(), members);
    if let Some((lost, _)) = history.follows.filter(|(lost, _)| keys.contains_key(lost))
        && let Some(lost) = all.iter().find(|other| other.id == lost)
        && let Some(mark) = lost.at(u64::MAX)
    {
        part.continue_from(part_of(lost, mark, all, keys, members));
    }
    part
}

/// Keeps each file only in the first of the `trees` that has it. A job that was moved has left the same photos in two folders, where
/// they may have different names.
fn without_repeats(mut trees: Vec<Tree>) -> Vec<Tree> {
    let mut seen = BTreeSet::new();
    for tree in &mut trees {
        tree.retain(|_, item| item.file().is_none_or(|file| !seen.contains(&key(file.hash, &file.name))));
        // A tree with only guests is not shown, so a guest must not hide the job's own copy.
        let at_home = files(tree).filter(|(_, file)| !file.is_guest);
        seen.extend(at_home.map(|(_, file)| key(file.hash, &file.name)));
    }
    trees
}

/// The files that a job has now, as pages and client links show them.
#[derive(Default)]
pub struct CurrentFiles {
    /// The files that any folder has had.
    ever: BTreeSet<Key>,
    /// The name in the shoot, and the path in the job's folder.
    paths: BTreeMap<Key, Vec<(Vec<u8>, String)>>,
    /// See [`Self::leave_out_doubles`].
    doubles: BTreeSet<(Hash, Vec<u8>)>,
}

impl CurrentFiles {
    /// Where folders disagree, those of `studio` count. A job that has left all folders is shown in its last state.
    pub fn new(mut layout: Layout, studio: NodeId) -> Self {
        let job_of = |trees| Job::new(Tree::new(), trees, false);
        let own = layout.trees.iter().filter(|(history, _)| {
            history.studio == studio && !layout.outdated.folders.contains(&history.id)
        });
        let here = job_of(own.map(|(_, tree)| tree.clone()).collect());
        let anywhere = job_of(layout.take_current().into_iter().map(|(_, tree)| tree).collect());
        let put_away = job_of(without_repeats(layout.take_put_away()));
        let mut files = anywhere.seen_from(&here);
        if files.is_empty() {
            files = put_away.today();
        }
        files.sort_by_key(|(_, file)| file.is_guest);
        let holds_all =
            |folder: &&[u8]| files.iter().all(|(path, file)| file.is_guest || is_within(path, folder));
        let top = files.first().and_then(|(path, _)| ancestors(path).find(holds_all)).unwrap_or_default();
        let prefix = [top, b"/"].concat();
        let mut paths = BTreeMap::<_, Vec<_>>::new();
        for (path, file) in &files {
            // The folder of a guest may bear another client's name.
            let outside = if file.is_guest { last_name(path) } else { path };
            let below = String::from_utf8_lossy(path.strip_prefix(&prefix[..]).unwrap_or(outside));
            paths
                .entry(key(file.hash, &file.name))
                .or_default()
                .push((file.name.clone(), below.into_owned()));
        }
        Self { ever: layout.ever, paths, doubles: BTreeSet::new() }
    }

    /// After two shoots of one job were merged, the shoot lists its files under two names. This keeps the names that the folders
    /// have recorded. `listed` are the contents and names of the shoot's latest versions, and `moved` those that a merge has brought.
    pub fn leave_out_doubles(&mut self, listed: &BTreeSet<(Hash, Vec<u8>)>, moved: &BTreeSet<Hash>) {
        for (content, name) in listed.iter().filter(|(content, _)| moved.contains(content)) {
            let copies = || self.paths.get(&key(*content, name)).into_iter().flatten().map(|(own, _)| own);
            let is_double = copies().all(|own| own != name)
                && copies().any(|own| listed.contains(&(*content, own.clone())));
            if is_double {
                self.doubles.insert((*content, name.clone()));
            }
        }
    }

    /// The path in the job's folder of the shoot's file with this content and name.
    pub fn path(&self, content: Hash, name: &[u8]) -> Option<&str> {
        let copies = self
            .paths
            .get(&key(content, name))
            .filter(|_| !self.doubles.contains(&(content, name.to_vec())))?;
        copies.iter().find(|(own, _)| own == name).or(copies.first()).map(|(_, path)| path.as_str())
    }

    /// Whether the file was removed from the job, or something else was saved in its place.
    pub fn is_culled(&self, content: Hash, name: &[u8]) -> bool {
        !self.paths.is_empty()
            && self.ever.contains(&key(content, name))
            && self.path(content, name).is_none()
    }
}
