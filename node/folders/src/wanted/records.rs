//! Changes of the recorded tree that write nothing on the drive.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::journal::{FileItem, Item, Presence};

use super::occupant;
use crate::disk::Found;
use crate::lineage::Author;
use crate::names::beside;
use crate::scan::Scan;
use crate::tree::{
    Edits, Path, Tree, ancestors, bare, file_at, files, is_frame, is_leaving, is_tombstone, last_name,
    looks_damaged, missing, on_disk, package, path_of, sound, tombstone,
};
use crate::view::new_work;

/// A person says that the folder is meant as it lies.
pub fn accept(tree: &Tree) -> Edits {
    let mut edits = Edits::new();
    for (path, item) in tree {
        match item {
            Item::Awaited(_) => edits.extend([(path.clone(), None)]),
            Item::File(file) if is_leaving(file) => edits.extend([(path.clone(), occupant(file))]),
            Item::File(file) if file.presence == Presence::Missing || file.doubt.is_some() => {
                edits.extend([tombstone(path, sound(file)), (path.clone(), occupant(file))]);
            }
            _ => {}
        }
    }
    edits
}

/// On a drive that has survived its computer, stops awaiting the files that the owner has moved since their last backup. Their old
/// paths may be another client's by now. `former` is the tree of that backup.
pub fn accept_moves(tree: &Tree, former: &Tree) -> Edits {
    let here = || {
        files(tree)
            .filter_map(|(path, file)| Some((path, on_disk(file)?)))
            .filter(|(_, file)| file.doubt.is_none())
    };
    let mut by_content = BTreeMap::<_, Vec<&Path>>::new();
    for (path, file) in
        here().filter(|(path, file)| file_at(former, path).is_none_or(|then| then.hash != file.hash))
    {
        by_content.entry((file.hash, file.modified_ns)).or_default().push(path);
    }
    let copies =
        |file: &FileItem| by_content.get(&(file.hash, file.modified_ns)).into_iter().flatten().copied();
    let awaited = || {
        files(tree).filter(|(path, file)| {
            file.presence == Presence::Missing && file.doubt.is_none() && package(path).is_none()
        })
    };
    let photos = awaited().filter(|(path, _)| is_frame(path));
    let new_stems = BTreeMap::from_iter(
        photos.filter_map(|(path, file)| Some((split(path).0, split(copies(file).next()?).0))),
    );
    // Many sidecars are equal, and one may have been edited since. So they go by their photos.
    let has_moved = |(path, file): &(&Path, &FileItem)| match new_stems.get(split(path).0) {
        _ if is_frame(path) => copies(file).next().is_some(),
        Some(stem) => file_at(tree, &[stem, split(path).1].concat()).and_then(on_disk).is_some(),
        None => Rank::of(path) == Rank::Other && copies(file).any(|copy| last_name(copy) == last_name(path)),
    };
    let mut moved = Tree::from_iter(
        awaited().filter(has_moved).map(|(path, file)| (path.clone(), Item::File(file.clone()))),
    );
    let mut emptied = BTreeSet::from_iter(moved.keys().flat_map(|path| ancestors(path)).map(<[u8]>::to_vec));
    for (path, _) in files(tree).filter(|(key, _)| !is_tombstone(key) && !moved.contains_key(*key)) {
        ancestors(path).for_each(|folder| _ = emptied.remove(folder));
    }
    moved.extend(emptied.into_iter().filter_map(|folder| Some((folder.clone(), tree.get(&folder)?.clone()))));
    accept(&moved)
}

/// Doubts the saves again that looked `damaged` on the computer from which this folder has inherited them, unless the owner has
/// accepted them here.
pub fn doubt_again(tree: &Tree, damaged: &Tree) -> Edits {
    let doubted = |(path, then): (&Path, &FileItem)| {
        let now = file_at(tree, path)
            .filter(|now| (now.presence, now.hash, now.doubt) == (Presence::There, then.hash, None))?;
        let is_accepted = tree.contains_key(&tombstone(path, sound(then)).0);
        let file = FileItem { doubt: then.doubt, other: then.other.clone(), ..now.clone() };
        (is_frame(path) && !is_accepted).then(|| (path.clone(), Some(Item::File(file))))
    };
    files(damaged).filter_map(doubted).collect()
}

/// A person wants removed files back. At each path that is free, the latest of them is missing.
pub fn revive(tree: &Tree, author: Author) -> Edits {
    let mut removed = Vec::from_iter(
        files(tree).filter(|(key, _)| !tree.contains_key(path_of(key)) && package(path_of(key)).is_none()),
    );
    removed.sort_by_key(|(_, file)| file.modified_ns);
    // One more save, so that it is no reject on other studios.
    let back = |(key, file): (&Path, &FileItem)| {
        (path_of(key).to_vec(), Some(Item::File(missing(&author.sign(key, file.clone(), Some(file)), None))))
    };
    removed.into_iter().map(back).collect()
}

/// A person wants the state before a save that looks damaged. It is missing, and replaces that save.
pub fn undo_damage(tree: &Tree, path: &[u8]) -> Edits {
    let damaged = file_at(tree, path).filter(|file| looks_damaged(file) && package(path).is_none());
    Edits::from_iter(damaged.map(|file| (path.to_vec(), Some(Item::File(missing(sound(file), Some(file)))))))
}

/// Another drive stands in for the folder's. What differs on it is missing, however few files that are.
pub fn on_another_drive(scan: &Scan) -> Edits {
    let mut edits = Edits::new();
    for (path, item) in scan.changed.iter().filter_map(|path| scan.recorded.get_key_value(path)) {
        let is_here = |file: &FileItem| scan.stat(path).is_some_and(|stat| stat.resembles(file));
        let item = match item {
            _ if matches!(scan.found.get(path), Some(Found::LeftOut(_))) => continue,
            Item::File(file) if is_leaving(file) => continue,
            Item::File(file) if file.presence == Presence::There && !is_here(file) => {
                Item::File(missing(sound(file), None))
            }
            Item::File(file) => {
                let Some(work) = new_work(file).filter(|work| !is_here(work)) else { continue };
                let is_free = |other: &[u8]| !scan.recorded.contains_key(other) && !edits.contains_key(other);
                edits.insert(beside(path, is_free), Some(Item::File(bare(file, file.presence))));
                Item::File(missing(work, None))
            }
            Item::Folder(_) | Item::Link(_) if !scan.found.contains_key(path) => {
                Item::Awaited(item.clone().into())
            }
            _ => continue,
        };
        edits.insert(path.clone(), Some(item));
    }
    edits
}
