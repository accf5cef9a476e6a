//! Brings one studio's tree of a folder up to date from another's. Two studios that protect the same share or drive each record it
//! only while they have it, so either tree can lack the latest work.
//!
//! The other tree only adds and replaces files, or moves them. Whether it is really of the same folder is a guess, so its removals do not count.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use crate::lineage::id;
use crate::tree::{Edits, Path, Tree, ancestors, bare, file_at, files, last_name, package};

/// The contents that a studio has ever recorded at each path, each with the id of its file. Needed only for the [`differences`].
pub type Past = BTreeMap<(Path, Hash), u64>;

/// One studio's knowledge of the folder.
pub struct Side<'a> {
    /// See [`crate::view::latest`].
    pub tree: &'a Tree,
    pub past: &'a Past,
}

impl Side<'_> {
    fn has_had(&self, path: &Path, file: &FileItem) -> bool {
        self.past.contains_key(&(path.clone(), file.hash))
    }
}

/// The files that are in the folder, or should be.
pub fn live(tree: &Tree) -> impl Iterator<Item = (&Path, &FileItem)> + Clone {
    files(tree).filter(|(_, file)| matches!(file.presence, Presence::There | Presence::Missing))
}

/// The live files of `one` that `other` does not have at their paths.
pub fn differences<'a>(one: &'a Tree, other: &'a Tree) -> impl Iterator<Item = (&'a Path, &'a FileItem)> {
    live(one).filter(|(path, file)| file_at(other, path).is_none_or(|same| same.hash != file.hash))
}

/// The edits that give `own` the work that only `theirs` has seen.
pub fn later_saves(own: &Side<'_>, theirs: &Side<'_>) -> Edits {
    let only_own = differences(own.tree, theirs.tree);
    let (seen_by_both, unseen): (Vec<_>, Vec<_>) =
        only_own.partition(|(path, file)| theirs.has_had(path, file));
    let moved_by_own = BTreeSet::from_iter(unseen.iter().map(|(path, file)| (file.hash, last_name(path))));
    let is_later = |(path, file): &(&Path, &FileItem)| match own.tree.get(*path).map(Item::file) {
        Some(Some(mine)) if mine.presence != Presence::Freed => {
            file.modified_ns > mine.modified_ns || theirs.has_had(path, mine) && !own.has_had(path, file)
        }
        Some(_) => false,
        None => !own.has_had(path, file) && !moved_by_own.contains(&(file.hash, last_name(path))),
    };
    let mut later = BTreeMap::from_iter(differences(theirs.tree, own.tree).filter(is_later));

    // A package is taken whole from the studio that saw it last.
    let mut packages = BTreeSet::from_iter(later.keys().filter_map(|path| package(path)));
    let own_dates = last_writes(own.tree);
    let their_dates = last_writes(theirs.tree);
    packages.retain(|name| their_dates.get(name) >= own_dates.get(name));
    let is_replaced = |path: &[u8]| package(path).is_some_and(|name| packages.contains(name));
    later.retain(|path, _| package(path).is_none());
    later.extend(differences(theirs.tree, own.tree).filter(|(path, _)| is_replaced(path)));

    let ids = BTreeSet::from_iter(later.values().map(|file| id(file)));
    let moved =
        seen_by_both.iter().filter(|(path, file)| ids.contains(&theirs.past[&((*path).clone(), file.hash)]));
    let outdated = differences(own.tree, theirs.tree).filter(|(path, _)| is_replaced(path));
    let mut edits = Edits::from_iter(moved.copied().chain(outdated).map(|(path, _)| (path.clone(), None)));
    for (path, file) in later {
        edits.insert(path.clone(), Some(Item::File(bare(file, Presence::There))));
        let new_folders = ancestors(path).filter(|folder| !own.tree.contains_key(*folder));
        edits.extend(
            new_folders.filter_map(|folder| Some((folder.to_vec(), Some(theirs.tree.get(folder)?.clone())))),
        );
    }
    edits
}

/// The latest date in each package.
fn last_writes(tree: &Tree) -> BTreeMap<&[u8], i64> {
    let mut dates = BTreeMap::new();
    for (name, file) in live(tree).filter_map(|(path, file)| Some((package(path)?, file))) {
        let date = dates.entry(name).or_insert(i64::MIN);
        *date = file.modified_ns.max(*date);
    }
    dates
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::apply;

    /// Paths with contents. A content's number is its date, too.
    type Files<'a> = &'a [(&'a str, u8)];

    fn tree(files: Files<'_>) -> Tree {
        let item = |content: u8| {
            Item::File(FileItem {
                hash: Hash([content; 32]),
                modified_ns: content.into(),
                ..FileItem::default()
            })
        };
        files.iter().map(|(path, content)| (path.as_bytes().to_vec(), item(*content))).collect()
    }

    /// Both studios have seen `common`, and then each its own state.
    fn merged(common: Files<'_>, own: Files<'_>, theirs: Files<'_>) -> Tree {
        let past = |now: Files<'_>| {
            let states = [tree(common), tree(now)];
            states.iter().flat_map(files).map(|(path, file)| ((path.clone(), file.hash), id(file))).collect()
        };
        let mut result = tree(own);
        let edits = later_saves(
            &Side { tree: &result, past: &past(own) },
            &Side { tree: &tree(theirs), past: &past(theirs) },
        );
        apply(&mut result, edits);
        result
    }

    #[test]
    fn the_later_state_wins_whichever_studio_has_it() {
        let early = [("a/1.NEF", 1), ("a/1.xmp", 2), ("b/2.NEF", 3), ("M.lrcat", 4), ("M.lrcat-data/1", 5)];
        let late = [
            ("a/1.NEF", 1),
            ("a/1.xmp", 6),
            ("c/2.NEF", 3),
            ("c/3.jpg", 7),
            ("M.lrcat", 8),
            ("M.lrcat-data/2", 9),
        ];
        assert_eq!(merged(&early, &early, &late), tree(&late));
        assert_eq!(merged(&early, &late, &early), tree(&late));
    }

    #[test]
    fn the_other_studio_removes_nothing_and_brings_no_reject_back() {
        let both = [("1.NEF", 1), ("2.NEF", 2)];
        assert_eq!(merged(&both, &both, &both[..1]), tree(&both));
        assert_eq!(merged(&both, &both[..1], &both), tree(&both[..1]));
    }

    #[test]
    fn of_two_saves_that_only_one_studio_saw_each_the_newer_counts() {
        assert_eq!(merged(&[], &[("1.xmp", 1)], &[("1.xmp", 2)]), tree(&[("1.xmp", 2)]));
        assert_eq!(merged(&[], &[("1.xmp", 2)], &[("1.xmp", 1)]), tree(&[("1.xmp", 2)]));
        let newer = [("M.lrcat", 3), ("M.lrcat-data/2", 4)];
        assert_eq!(merged(&[], &newer, &[("M.lrcat", 1), ("M.lrcat-data/1", 2)]), tree(&newer));
    }
}
