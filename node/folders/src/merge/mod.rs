//! The three-way merge of another tree into a folder's records: at a takeover, when a job is fetched, and when a data folder
//! from a backup learns of its later self.
//!
//! The common ancestor is found file by file: lineage says which content is later, and the two [`Timeline`]s say which path is.
//! A merge changes only records. What is to come is *missing*, what is to go is *leaving*, and a restore then does both.

mod additions;
mod folder_moves;
mod packages;
mod put_away;
mod sorting;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

pub use self::timeline::Timeline;
use crate::history::changes;
use crate::lineage::id;
use crate::tree::{Edits, Path, Tree, files, is_leaving, is_tombstone, leaving};

/// A folder's tree, and how it came about. The other side's tree is a [`crate::view::latest`].
#[derive(Clone, Copy)]
pub struct Side<'a> {
    pub tree: &'a Tree,
    pub timeline: &'a Timeline,
}

/// Follows the other side's renames and culls, and awaits all that it has besides.
pub fn inherit(own: Side<'_>, theirs: Side<'_>) -> Edits {
    Draft::new(own.tree).inherit(own, theirs)
}

/// Like [`inherit`], but first awaits the shared jobs that were freed or cleared away here. A laptop that takes over from the desk
/// needs them again.
pub fn take_over(own: Side<'_>, theirs: Side<'_>) -> Edits {
    let mut draft = Draft::new(own.tree);
    put_away::bring_back(&mut draft.tree, own, theirs.tree);
    draft.inherit(own, theirs)
}

/// Only follows the renames and culls of `others`. For a fetch, which gets new contents from [`crate::wanted::follow`].
///
/// The `others` show only one job. Records that are not `of_job` stay where they are.
pub fn sort_like(own: Side<'_>, others: &[Side<'_>], of_job: &dyn Fn(&FileItem) -> bool) -> Edits {
    let mut draft = Draft::new(own.tree);
    for theirs in others {
        sorting::follow(&mut draft, own.timeline, *theirs, of_job);
    }
    draft.into_edits(own.tree)
}

/// The contents that the timelines have to cover: those of the jobs in which a file was moved or removed on one side.
pub fn contents_to_trace(own: &Tree, theirs: &Tree) -> BTreeSet<Hash> {
    let own_ids = by_id(files(own));
    let mut shoots = BTreeSet::new();
    for (key, file) in files(theirs) {
        let kin = own_ids.get(&id(file)).into_iter().flatten();
        for (_, mine) in kin.filter(|(own_key, _)| *own_key != key) {
            shoots.extend([&mine.shoot, &file.shoot]);
        }
    }
    let all = files(own).chain(files(theirs));
    all.filter(|(_, file)| shoots.contains(&file.shoot)).map(|(_, file)| file.hash).collect()
}

/// The merged tree in the making. Files that are to go are kept apart, so that their paths are free for others.
struct Draft {
    tree: Tree,
    leaving: BTreeMap<Path, FileItem>,
}

impl Draft {
    fn new(own: &Tree) -> Self {
        let mut tree = own.clone();
        let mut leaving = BTreeMap::new();
        tree.retain(|path, item| {
            let Item::File(file) = item else { return true };
            if is_leaving(file) {
                leaving.insert(path.clone(), file.clone());
                return false;
            }
            if let Some(outdated) = file.other.take_if(|other| is_leaving(other)) {
                leaving.insert(path.clone(), *outdated);
            }
            true
        });
        Self { tree, leaving }
    }

    fn inherit(mut self, own: Side<'_>, theirs: Side<'_>) -> Edits {
        sorting::follow(&mut self, own.timeline, theirs, &|_| true);
        packages::add(&mut self, theirs.tree);
        additions::add(&mut self, theirs.tree);
        self.into_edits(own.tree)
    }

    /// Takes a record out of the tree. If its file is in the folder, that is leaving.
    fn take(&mut self, path: &[u8]) -> Option<FileItem> {
        let Item::File(file) = self.tree.remove(path)? else { return None };
        if file.presence == Presence::There {
            self.leaving.insert(path.to_vec(), leaving(&file));
        }
        Some(file)
    }

    fn into_edits(mut self, own: &Tree) -> Edits {
        for (path, file) in self.leaving {
            match self.tree.get_mut(&path) {
                Some(Item::File(awaited)) => awaited.other = Some(file.into()),
                _ => _ = self.tree.insert(path, Item::File(file)),
            }
        }
        changes(own.clone(), self.tree).into_iter().collect()
    }
}

type Record<'a> = (&'a Path, &'a FileItem);
type ById<'a> = BTreeMap<u64, Vec<Record<'a>>>;

fn by_id<'a>(records: impl Iterator<Item = Record<'a>>) -> ById<'a> {
    let mut all = ById::new();
    for record in records {
        all.entry(id(record.1)).or_default().push(record);
    }
    all
}

/// The records with the id of `file`.
fn kin<'a, 'b>(all: &'b ById<'a>, file: &FileItem) -> &'b [Record<'a>] {
    all.get(&id(file)).map_or(&[], Vec::as_slice)
}

/// The files that have a path: all but the tombstones.
fn live(tree: &Tree) -> impl Iterator<Item = Record<'_>> + Clone {
    files(tree).filter(|(key, _)| !is_tombstone(key))
}

fn removed(tree: &Tree) -> impl Iterator<Item = Record<'_>> {
    files(tree).filter(|(key, _)| is_tombstone(key))
}

/// The record of a file that is to come. A freed one stays freed.
fn awaited(file: &FileItem) -> FileItem {
    if file.presence == Presence::There { crate::tree::missing(file, None) } else { file.clone() }
}
