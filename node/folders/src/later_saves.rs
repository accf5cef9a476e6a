//! Brings one studio's tree of a folder up to date from another's. Two studios that protect the same share or drive each record it
//! only while they have it, so either tree can lack the latest work.
//!
//! The other tree only adds and replaces files, or moves them. Whether it is really of the same folder is a guess, so its removals do not count.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use crate::lineage::id;
use crate::names::beside;
use crate::tree::{Edits, Path, Tree, ancestors, bare, file_at, files, is_frame, last_name, package};

/// Two systems may round the date of one file differently.
const DATE_TOLERANCE_NS: i64 = 2_000_000_000;

/// The contents that a studio has ever recorded at each path. Needed only for the [`differences`] of the two trees.
pub type Past = BTreeMap<(Path, Hash), Sighting>;

#[derive(Debug, Clone, Copy)]
pub struct Sighting {
    /// The file's [`id`], which stays when it is moved or edited.
    pub id: u64,
    /// When it was first recorded there.
    pub since_ms: u64,
    /// The latest date that it had there.
    pub modified_ns: i64,
}

/// One studio's knowledge of the folder.
pub struct Side<'a> {
    /// See [`crate::view::latest`].
    pub tree: &'a Tree,
    pub past: &'a Past,
}

impl Side<'_> {
    fn sighting(&self, path: &Path, file: &FileItem) -> Option<Sighting> {
        self.past.get(&(path.clone(), file.hash)).copied()
    }

    fn has_had(&self, path: &Path, file: &FileItem) -> bool {
        self.sighting(path, file).is_some()
    }

    /// When each of these files came to its path, by content and name.
    fn arrivals<'f>(
        &self,
        files: impl Iterator<Item = (&'f Path, &'f FileItem)>,
    ) -> BTreeMap<(Hash, &'f [u8]), u64> {
        let since_ms = |path, file| self.sighting(path, file).map_or(0, |sighting| sighting.since_ms);
        files.map(|(path, file)| ((file.hash, last_name(path)), since_ms(path, file))).collect()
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
    let only_own = || differences(own.tree, theirs.tree);
    let only_theirs = || differences(theirs.tree, own.tree);
    // If each has a file at a path where the other never saw it, it was moved. The studio that found it later has the new path.
    let own_arrivals = own.arrivals(only_own().filter(|(path, file)| !theirs.has_had(path, file)));
    let their_arrivals = theirs.arrivals(only_theirs().filter(|(path, file)| !own.has_had(path, file)));
    let is_found_later_by_them = |path: &Path, file: &FileItem| {
        let key = (file.hash, last_name(path));
        their_arrivals.get(&key) > own_arrivals.get(&key)
    };

    let mut later =
        BTreeMap::from_iter(only_theirs().filter(|(path, file)| match own.tree.get(*path).map(Item::file) {
            Some(Some(mine)) if mine.presence != Presence::Freed => {
                let has_left = theirs.has_had(path, mine) || is_found_later_by_them(path, mine);
                match own.sighting(path, file) {
                    // An earlier content counts only if it was saved again.
                    Some(earlier) => {
                        file.modified_ns
                            > mine.modified_ns.max(earlier.modified_ns.saturating_add(DATE_TOLERANCE_NS))
                    }
                    None => has_left || file.modified_ns > mine.modified_ns,
                }
            }
            Some(_) => false,
            None => is_found_later_by_them(path, file),
        }));

    // A package is taken whole from the studio that saw it last.
    let mut packages = BTreeSet::from_iter(later.keys().filter_map(|path| package(path)));
    let own_dates = last_writes(own.tree);
    let their_dates = last_writes(theirs.tree);
    packages.retain(|name| their_dates.get(name) >= own_dates.get(name));
    let is_replaced = |path: &[u8]| package(path).is_some_and(|name| packages.contains(name));
    later.retain(|path, _| package(path).is_none());
    later.extend(only_theirs().filter(|(path, _)| is_replaced(path)));

    let ids = BTreeSet::from_iter(later.values().map(|file| id(file)));
    let contents = BTreeSet::from_iter(later.iter().map(|(path, file)| (file.hash, last_name(path))));
    let mut edits = Edits::new();
    for (path, file) in only_own() {
        let sighting = theirs.sighting(path, file);
        let has_successor = sighting.is_some_and(|sighting| ids.contains(&sighting.id))
            || contents.contains(&(file.hash, last_name(path)));
        if has_successor || is_replaced(path) {
            edits.insert(path.clone(), None);
        } else if later.contains_key(path) && sighting.is_none() && is_frame(path) {
            // Nothing shows that their photo is an edit of this one.
            let is_free = |other: &[u8]| {
                [own.tree, theirs.tree].iter().all(|tree| !tree.contains_key(other))
                    && !edits.contains_key(other)
            };
            edits.insert(beside(path, is_free), Some(Item::File(bare(file, Presence::There))));
        }
    }
    for (path, file) in later {
        edits.insert(path.clone(), Some(Item::File(bare(file, Presence::There))));
        let new_folders = ancestors(path).filter(|folder| !own.tree.contains_key(*folder));
        edits.extend(
            new_folders.filter_map(|folder| Some((folder.to_vec(), Some(theirs.tree.get(folder)?.clone())))),
        );
    }
    remove_emptied_folders(own.tree, theirs.tree, &mut edits);
    edits
}

fn remove_emptied_folders(own: &Tree, theirs: &Tree, edits: &mut Edits) {
    let left = edits.iter().filter(|(_, item)| item.is_none()).flat_map(|(path, _)| ancestors(path));
    let mut emptied =
        BTreeSet::from_iter(left.filter(|folder| !theirs.contains_key(*folder)).map(<[u8]>::to_vec));
    for (path, _) in live(own).filter(|(path, _)| edits.get(*path).is_none_or(Option::is_some)) {
        ancestors(path).for_each(|folder| _ = emptied.remove(folder));
    }
    edits.extend(emptied.into_iter().filter(|folder| own.contains_key(folder)).map(|folder| (folder, None)));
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
        // The studio with the highest content has recorded its state last.
        let past = |now: Files<'_>| {
            let time_ms = now.iter().map(|(_, content)| u64::from(*content)).max().unwrap_or(0);
            let mut past = Past::new();
            for (state, since_ms) in [(tree(now), time_ms), (tree(common), 0)] {
                past.extend(files(&state).map(|(path, file)| {
                    (
                        (path.clone(), file.hash),
                        Sighting { id: id(file), since_ms, modified_ns: file.modified_ns },
                    )
                }));
            }
            past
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
    fn a_job_that_was_renamed_before_the_other_studio_saw_it_comes_once() {
        let early = [("new/1.NEF", 1), ("new/2.NEF", 2)];
        let late = [("Miller/1.NEF", 1), ("Miller/2.NEF", 2), ("new/1.NEF", 3)];
        assert_eq!(merged(&[], &early, &late), tree(&late));
        assert_eq!(merged(&[], &late, &early), tree(&late));
    }

    #[test]
    fn a_photo_that_the_other_studio_never_saw_is_not_replaced() {
        assert_eq!(
            merged(&[], &[("1.NEF", 1)], &[("1.NEF", 2)]),
            tree(&[("1.NEF", 2), ("1 (other 2).NEF", 1)])
        );
    }

    #[test]
    fn a_stale_tree_does_not_undo_a_swap_of_names() {
        let early = [("1.NEF", 1), ("2.NEF", 2)];
        let late = [("1.NEF", 2), ("2.NEF", 1)];
        assert_eq!(merged(&early, &late, &early), tree(&late));
        assert_eq!(merged(&early, &early, &late), tree(&late));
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
