//! Where the files of a folder have been, and in what order. It tells which side has moved a file, and a cull from a job that left.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::Rank;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::{live, removed};
use crate::lineage::id;
use crate::tree::{Path, Tree, files, is_leaving, package, parent, path_of};

/// A position in a history. Later moments have greater ones.
pub type Step = usize;

#[derive(Debug, Clone, Default)]
pub struct Timeline {
    /// By the id of the file.
    lives: BTreeMap<u64, Life>,
    /// When each path last got a new content.
    written: BTreeMap<Path, Step>,
}

#[derive(Debug, Clone, Default)]
struct Life {
    /// In the order in which the file came to them.
    paths: Vec<Path>,
    /// Since when it has had a path. `None` while it is removed.
    since: Option<Step>,
    /// Since when it has not been in the folder.
    absent_since: Option<Step>,
    last_save: Option<(Step, Hash)>,
    /// When it last became a tombstone.
    removed_at: Option<Step>,
}

impl Timeline {
    /// From the changes of a history, in any order. A key needs all of its changes, but keys may be left out.
    pub fn new<'a>(changes: impl IntoIterator<Item = (Step, &'a Path, Option<&'a Item>)>) -> Self {
        let mut changes = Vec::from_iter(changes);
        changes.sort_by_key(|(step, ..)| *step);
        let mut timeline = Self::default();
        let mut current: BTreeMap<&Path, &FileItem> = BTreeMap::new();
        for (step, key, item) in changes {
            match item.and_then(Item::file).filter(|file| !is_leaving(file)) {
                Some(file) => timeline.note(step, key, current.insert(key, file), file),
                None => _ = current.remove(key),
            }
        }
        timeline
    }

    fn note(&mut self, step: Step, key: &Path, before: Option<&FileItem>, file: &FileItem) {
        let life = self.lives.entry(id(file)).or_default();
        let is_there = file.presence == Presence::There;
        life.absent_since = (!is_there).then(|| life.absent_since.unwrap_or(step));
        if file.presence == Presence::Removed {
            life.since = None;
            life.removed_at = Some(step);
            return;
        }
        if life.since.is_none() || life.last_save.is_none_or(|(_, content)| content != file.hash) {
            life.last_save = Some((step, file.hash));
        }
        life.since.get_or_insert(step);
        if before.is_none_or(|before| id(before) != id(file)) {
            life.paths.push(key.clone());
        }
        if before.is_none_or(|before| before.hash != file.hash) {
            self.written.insert(key.clone(), step);
        }
    }

    fn paths(&self, file: &FileItem) -> impl Iterator<Item = &[u8]> {
        self.lives.get(&id(file)).into_iter().flat_map(|life| &life.paths).map(Vec::as_slice)
    }

    /// The values that `part` of a file's path has had, up to that of its path `now`. A file in a package goes by the package's path.
    pub(super) fn trail<'a>(
        &'a self,
        file: &FileItem,
        now: &'a [u8],
        part: fn(&[u8]) -> &[u8],
    ) -> Vec<&'a [u8]> {
        let mut trail = Vec::from_iter(self.paths(file).chain([now]).map(|path| part(whole(path))));
        trail.dedup();
        trail
    }

    /// When a removed file left the folder. One whose removal is not in the history yet has left last.
    pub(super) fn left_at(&self, file: &FileItem) -> Step {
        self.lives.get(&id(file)).and_then(|life| life.absent_since).unwrap_or(Step::MAX)
    }

    /// When its removal was recorded. That is later than [`Self::left_at`] if it was missing first.
    pub(super) fn removed_at(&self, file: &FileItem) -> Step {
        let life = self.lives.get(&id(file)).filter(|life| life.since.is_none());
        life.and_then(|life| life.removed_at).unwrap_or(Step::MAX)
    }

    /// When a file got its present content, or came back with it.
    pub(super) fn saved_at(&self, file: &FileItem) -> Option<Step> {
        let (step, content) = self.lives.get(&id(file))?.last_save?;
        (content == file.hash).then_some(step)
    }

    pub(super) fn written(&self) -> impl Iterator<Item = (&Path, Step)> {
        self.written.iter().map(|(path, step)| (path, *step))
    }

    /// The keys of the tombstones in `tree` that are rejects.
    ///
    /// Culling removes some photos of a job and keeps others. So a reject has once shared a folder with a *keeper*: a file of the
    /// most original kind there, which came before the reject left and has stayed since. Without one, the job or that card of it was
    /// put away, even if exports were left behind or more photos came later.
    pub(super) fn culls<'a>(&self, tree: &'a Tree) -> BTreeSet<&'a Path> {
        let mut most_original = BTreeMap::new();
        for (key, file) in files(tree).filter(|(_, file)| !file.is_guest) {
            let rank = Rank::of(whole(path_of(key)));
            for home in self.homes(file) {
                most_original.entry(home).and_modify(|best| *best = rank.min(*best)).or_insert(rank);
            }
        }
        let mut kept_since = BTreeMap::new();
        for (path, file) in live(tree).filter(|(_, file)| !file.is_guest) {
            let Some(since) = self.lives.get(&id(file)).and_then(|life| life.since) else { continue };
            for home in self.homes(file).filter(|home| most_original[home] == Rank::of(whole(path))) {
                kept_since.entry(home).and_modify(|first| *first = since.min(*first)).or_insert(since);
            }
        }
        let has_keeper = |file: &FileItem| {
            self.homes(file)
                .any(|home| kept_since.get(&home).is_some_and(|since| *since < self.left_at(file)))
        };
        removed(tree).filter(|(_, file)| has_keeper(file)).map(|(key, _)| key).collect()
    }

    /// The folders that a file has been in, each with its shoot: several jobs can share a folder.
    fn homes<'a>(&'a self, file: &'a FileItem) -> impl Iterator<Item = (&'a str, &'a [u8])> {
        self.paths(file).map(|path| (file.shoot.as_str(), parent(whole(path))))
    }
}

/// The path of the package that `path` is in, or else `path`.
pub(super) fn whole(path: &[u8]) -> &[u8] {
    package(path).unwrap_or(path)
}
