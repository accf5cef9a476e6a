//! Changes of the recorded tree that write nothing on the drive.

use safelight_proto::journal::{FileItem, Item, Presence};

use super::occupant;
use crate::disk::Found;
use crate::lineage::Author;
use crate::names::beside;
use crate::scan::Scan;
use crate::tree::{
    Edits, Path, Tree, bare, file_at, files, is_leaving, looks_damaged, missing, package, path_of, sound,
    tombstone,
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
