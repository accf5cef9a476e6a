//! Changes of the recorded tree that write nothing on the drive.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::split;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::occupant;
use crate::disk::Found;
use crate::lineage::{Author, id, includes};
use crate::names::beside;
use crate::scan::Scan;
use crate::tree::{
    Edits, Path, Tree, ancestors, bare, file_at, files, is_frame, is_tombstone, looks_damaged, missing,
    on_disk, package, path_of, sound, tombstone,
};
use crate::view::new_work;

/// A person says that the folder is meant as it lies.
pub fn accept(tree: &Tree) -> Edits {
    let mut edits = Edits::new();
    for (path, item) in tree {
        match item {
            Item::Awaited(_) => edits.extend([(path.clone(), None)]),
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

type ById<'a> = BTreeMap<u64, Vec<(&'a Path, &'a FileItem)>>;

/// Adds what another tree of the same folder has, as missing: that of a lost computer, or a branch that this one did not know.
/// `theirs` is a [`crate::view::latest`].
pub fn inherit(own: &Tree, theirs: &Tree) -> Edits {
    let mut by_id = ById::new();
    for (path, file) in files(own) {
        by_id.entry(id(file)).or_default().push((path, file));
    }
    let (mut edits, stems) = (Edits::new(), moved_stems(own, &by_id, theirs));
    let rivals = rival_packages(own, &by_id, theirs);
    for (path, item) in theirs {
        let Some(file) = item.file().filter(|file| file.presence != Presence::Removed) else {
            let item = if item.file().is_some() { item.clone() } else { Item::Awaited(item.clone().into()) };
            edits.extend((!own.contains_key(path)).then(|| (path.clone(), Some(item))));
            continue;
        };
        if package(path).is_some_and(|top| rivals.contains(top)) {
            // All of it is awaited, also the files that both states share: the owner makes room by renaming hers.
            let mine = file_at(own, path).and_then(on_disk).map(|mine| FileItem {
                doubt: None,
                other: None,
                ..mine.clone()
            });
            edits.insert(
                path.clone(),
                Some(Item::File(FileItem { other: mine.map(Box::new), ..missing(file, None) })),
            );
            continue;
        }
        let (stem, ending) = split(path);
        let path = &stems.get(stem).map_or(path.clone(), |here| [here, ending].concat());
        let (kin, here) =
            (by_id.get(&id(file)).map_or(&[][..], Vec::as_slice), own.get(path).and_then(Item::file));
        if kin.iter().any(|(_, mine)| includes(mine, file)) || here.is_some_and(|here| here.hash == file.hash)
        {
            continue;
        }
        let absent = if file.presence == Presence::There { missing(file, None) } else { file.clone() };
        let is_behind = |(path, mine): &&(&Path, &FileItem)| {
            mine.presence != Presence::Removed && includes(file, mine) && !edits.contains_key(*path)
        };
        let (to, record) = match (kin.iter().find(is_behind), here) {
            (Some((_, mine)), _) if mine.hash == file.hash => continue,
            (Some((path, mine)), _) if mine.presence != Presence::There => (
                (*path).clone(),
                FileItem { doubt: mine.doubt, other: mine.other.clone(), ..bare(file, mine.presence) },
            ),
            (Some((path, mine)), _) => ((*path).clone(), missing(file, Some(mine))),
            // Its package is not mixed with another state of it.
            (_, Some(mine))
                if package(path).is_some()
                    && mine.presence == Presence::There
                    && !edits.contains_key(path) =>
            {
                (
                    path.clone(),
                    FileItem {
                        other: Some(FileItem { doubt: None, other: None, ..mine.clone() }.into()),
                        ..absent
                    },
                )
            }
            _ => {
                let is_free = |other: &[u8]| {
                    !own.contains_key(other)
                        && !edits.contains_key(other)
                        && (other == path || !theirs.contains_key(other))
                };
                (beside(path, is_free), absent)
            }
        };
        edits.insert(to, Some(Item::File(record)));
    }
    drop_hollow_folders(&mut edits, theirs);
    edits
}

/// The packages that both trees have at one path, in states of which neither descends from the other.
fn rival_packages<'a>(own: &Tree, by_id: &ById<'_>, theirs: &'a Tree) -> BTreeSet<&'a [u8]> {
    let is_rival = |(path, file): &(&Path, &FileItem)| {
        let mut kin = by_id.get(&id(file)).into_iter().flatten();
        let differs = |mine: &FileItem| {
            mine.presence == Presence::There && mine.hash != file.hash && !includes(file, mine)
        };
        file_at(own, path).is_some_and(differs) && !kin.any(|(_, mine)| includes(mine, file))
    };
    let members = files(theirs).filter(|(key, _)| !is_tombstone(key) && package(key).is_some());
    members.filter(is_rival).filter_map(|(path, _)| package(path)).collect()
}

/// Takes back the awaited folders whose files all lie under other paths here. An empty "Smith wedding" beside a full "Smith" would
/// look like a loss.
fn drop_hollow_folders(edits: &mut Edits, theirs: &Tree) {
    let filled = files(theirs).filter(|(key, _)| !is_tombstone(key)).flat_map(|(path, _)| ancestors(path));
    let mut hollow = BTreeSet::from_iter(filled);
    let coming = edits.keys().filter(|key| !is_tombstone(key) && !hollow.contains(&key[..]));
    for folder in Vec::from_iter(coming.flat_map(|path| ancestors(path))) {
        hollow.remove(folder);
    }
    edits.retain(|path, item| !(hollow.contains(&path[..]) && matches!(item, Some(Item::Awaited(_)))));
}

/// The stems here of those of their photos that have other names here, so that no sidecar comes to lie beside a wrong photo. A photo
/// that was culled here gets a stem of its own, if another has taken its place.
fn moved_stems<'a>(own: &Tree, by_id: &ById<'_>, theirs: &'a Tree) -> BTreeMap<&'a [u8], Path> {
    let is_photo = |path: &Path| !is_tombstone(path) && is_frame(path) && package(path).is_none();
    let taken = BTreeSet::from_iter(own.keys().filter(|path| is_photo(path)).map(|path| split(path).0));
    let mut kin: BTreeMap<&[u8], Vec<&Path>> = BTreeMap::new();
    for (path, photo) in files(theirs).filter(|(path, _)| is_photo(path)) {
        for (here, _) in by_id.get(&id(photo)).into_iter().flatten() {
            kin.entry(split(path).0).or_default().push(here);
        }
    }
    let moved = |(stem, paths): (&'a [u8], Vec<&Path>)| {
        let kept = Vec::from_iter(paths.iter().filter(|path| is_photo(path)).map(|path| split(path).0));
        let here = match kept.first() {
            Some(_) if kept.contains(&stem) => return None,
            Some(here) => here.to_vec(),
            None => {
                let free = beside(&[stem, b".x"].concat(), |path| !taken.contains(split(path).0));
                split(&free).0.to_vec()
            }
        };
        Some((stem, here))
    };
    kin.into_iter().filter_map(moved).collect()
}
