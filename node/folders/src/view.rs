//! What a recorded tree says: how the folder lay, and what a restore gives.

use std::collections::BTreeSet;

use safelight_core::files::clutter::{INCOMING, SET_ASIDE};
use safelight_proto::journal::{FileItem, Item, Presence};

use crate::lineage::id;
use crate::names::beside;
use crate::tree::{Path, Tree, bare, files, is_leaving, is_tombstone, on_disk, package, path_of, tombstone};

/// A tree from the journal, without the paths that no scan can have found: they would lead out of the folder, or into what
/// Safelight keeps there. Files that an earlier version noted as removed become tombstones.
pub fn confined(mut tree: Tree) -> Tree {
    let is_name =
        |name: &[u8]| ["", ".", "..", INCOMING, SET_ASIDE].iter().all(|other| name != other.as_bytes());
    let mut removed = Vec::new();
    tree.retain(|key, item| match item.file() {
        _ if !path_of(key).split(|byte| *byte == b'/').all(is_name) => false,
        Some(file) if file.presence == Presence::Removed => {
            removed.push((tombstone(path_of(key), file).0, item.clone()));
            false
        }
        _ => !is_tombstone(key),
    });
    tree.extend(removed);
    tree
}

/// What lay in the folder, and the freed files.
pub fn as_it_lay(mut tree: Tree) -> Tree {
    tree.retain(|_, item| match item {
        Item::File(file) => {
            if file.presence != Presence::There
                && let Some(occupant) = file.other.take()
            {
                *file = *occupant;
            }
            matches!(file.presence, Presence::There | Presence::Freed)
        }
        item => !matches!(item, Item::Awaited(_)),
    });
    tree
}

/// The last good state: with the missing files, and without what damaged or outdated them. Work that was done at the path of a
/// missing or freed file stays there, and that file comes beside it.
pub fn latest(mut tree: Tree) -> Tree {
    let occupied = files(&tree).filter(|(_, file)| new_work(file).is_some());
    let reworked: BTreeSet<_> = occupied.filter_map(|(path, _)| Some(package(path)?.to_vec())).collect();
    let superseded = superseded(&tree);
    let mut displaced = Vec::new();
    tree.retain(|path, item| {
        match item {
            _ if superseded.contains(path) => return false,
            Item::Awaited(inner) => *item = (**inner).clone(),
            Item::File(file) if matches!(file.presence, Presence::Missing | Presence::Freed) => {
                let own = package(path).filter(|own| reworked.contains(*own));
                if own.is_none() && new_work(file).is_none() {
                    file.other = None;
                    return true;
                }
                displaced.push((path.clone(), bare(file, file.presence)));
                let Some(occupant) = on_disk(file) else { return false };
                *file = occupant.clone();
            }
            _ => {}
        }
        true
    });
    let is_free = |tree: &Tree, path: &[u8]| !tree.contains_key(path);
    let homes: Vec<_> =
        reworked.iter().map(|own| (own, beside(own, |path| path != own && is_free(&tree, path)))).collect();
    for (path, file) in displaced {
        let home = homes.iter().find(|(own, _)| package(&path) == Some(own));
        let path = home.map_or(path.clone(), |(own, home)| [home, &path[own.len()..]].concat());
        tree.insert(beside(&path, |path| is_free(&tree, path)), Item::File(file));
    }
    tree
}

/// The leaving files whose new paths, or whose packages' new states, are awaited. Any other counts for as long as it is there.
fn superseded(tree: &Tree) -> BTreeSet<Path> {
    let leaving = Vec::from_iter(files(tree).filter(|(_, file)| is_leaving(file)));
    if leaving.is_empty() {
        return BTreeSet::new();
    }
    let awaited = files(tree).filter(|(_, file)| file.presence == Presence::Missing);
    let ids = BTreeSet::from_iter(awaited.clone().map(|(_, file)| id(file)));
    let packages = BTreeSet::from_iter(awaited.filter_map(|(path, _)| package(path)));
    let has_successor = |path: &Path, file| {
        ids.contains(&id(file)) || package(path).is_some_and(|own| packages.contains(own))
    };
    leaving
        .into_iter()
        .filter(|(path, file)| has_successor(path, file))
        .map(|(path, _)| path.clone())
        .collect()
}

/// The occupant of the path of a missing or freed file, unless it is a damaged or outdated state of that.
pub fn new_work(file: &FileItem) -> Option<&FileItem> {
    let is_work = |other: &&FileItem| {
        file.presence == Presence::Freed || (file.presence == Presence::Missing && other.doubt.is_none())
    };
    file.other.as_deref().filter(is_work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_recorded_path_leads_out_of_its_folder() {
        let good = ["a", "a/..b", "a/b c"];
        let bad =
            [".", "..", "../a", "/etc", "a/../../b", "a//b", "a/", "./a", "a\0b", ".safelight-incoming/a"];
        let tree =
            good.iter().chain(&bad).map(|path| (path.as_bytes().to_vec(), Item::folder(0o755))).collect();
        assert!(confined(tree).into_keys().eq(good.map(|path| path.as_bytes().to_vec())));
    }
}
