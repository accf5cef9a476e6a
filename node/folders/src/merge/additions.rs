//! Awaits the new files and later saves of the other side, outside of packages. A file that is no descendant comes beside its namesake.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::split;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::folder_moves::FolderMoves;
use super::{ById, Draft, Record, awaited, by_id, kin, live};
use crate::lineage::includes;
use crate::names::beside;
use crate::tree::{
    Edits, Path, Tree, ancestors, apply, bare, file_at, files, is_frame, is_tombstone, missing, package,
};

pub fn add(draft: &mut Draft, theirs: &Tree) {
    let own = &draft.tree;
    let own_ids = by_id(files(own));
    let folders = moved_here(own, &own_ids, theirs);
    let stems = stems_here(own, &own_ids, theirs, &folders);
    let mut edits = Edits::new();
    for (path, file) in live(theirs).filter(|(path, _)| package(path).is_none()) {
        let (stem, ending) = split(path);
        let by_photo = stems.get(stem).map(|here| [here, ending].concat());
        let path = by_photo.or_else(|| folders.follow(&file.shoot, path)).unwrap_or_else(|| path.clone());
        let kin = kin(&own_ids, file);
        if kin.iter().any(|(_, mine)| includes(mine, file))
            || file_at(own, &path).is_some_and(|here| here.hash == file.hash)
        {
            continue;
        }
        let is_behind = |(path, mine): &&Record<'_>| {
            !is_tombstone(path) && includes(file, mine) && !edits.contains_key(*path)
        };
        let (to, record) = match kin.iter().find(is_behind) {
            Some((_, mine)) if mine.hash == file.hash => continue,
            Some((path, mine)) if mine.presence == Presence::There => {
                ((*path).clone(), missing(file, Some(mine)))
            }
            Some((path, mine)) => (
                (*path).clone(),
                FileItem { doubt: mine.doubt, other: mine.other.clone(), ..bare(file, mine.presence) },
            ),
            None => {
                let is_free = |other: &[u8]| {
                    !own.contains_key(other)
                        && !edits.contains_key(other)
                        && (other == path || !theirs.contains_key(other))
                };
                (beside(&path, is_free), awaited(file))
            }
        };
        edits.insert(to, Some(Item::File(record)));
    }
    apply(&mut draft.tree, edits);
    add_other_items(&mut draft.tree, theirs);
}

/// Adds tombstones, folders and links. A folder whose files all lie elsewhere here is left out: an empty "Smith wedding" beside a
/// full "Smith" would look like a loss.
fn add_other_items(tree: &mut Tree, theirs: &Tree) {
    let mut hollow = BTreeSet::from_iter(live(theirs).flat_map(|(path, _)| ancestors(path)));
    let others = theirs.iter().filter(|(key, item)| item.file().is_none() && !hollow.contains(&key[..]));
    let filled = Vec::from_iter(others.map(|(path, _)| path));
    for folder in live(tree).map(|(path, _)| path).chain(filled).flat_map(|path| ancestors(path)) {
        hollow.remove(folder);
    }
    for (key, item) in theirs.iter().filter(|(key, _)| !hollow.contains(&key[..])) {
        if item.file().is_none() {
            tree.entry(key.clone()).or_insert_with(|| Item::Awaited(item.clone().into()));
        } else if is_tombstone(key) {
            tree.entry(key.clone()).or_insert_with(|| item.clone());
        }
    }
}

/// The folders of theirs that have other paths here. Their new files belong there.
fn moved_here<'a>(own: &'a Tree, own_ids: &ById<'a>, theirs: &'a Tree) -> FolderMoves<'a> {
    let known = live(theirs).filter_map(|(path, file)| {
        let (here, _) = kin(own_ids, file).iter().find(|(key, _)| !is_tombstone(key))?;
        Some((file.shoot.as_str(), path, *here))
    });
    FolderMoves::new(known, live(theirs).map(|(path, _)| path), live(own).map(|(path, _)| path))
}

/// The stems here of their photos, so that no sidecar comes to lie beside a wrong one.
fn stems_here<'a>(
    own: &Tree,
    own_ids: &ById<'_>,
    theirs: &'a Tree,
    folders: &FolderMoves<'a>,
) -> BTreeMap<&'a [u8], Path> {
    let is_photo = |path: &Path| !is_tombstone(path) && is_frame(path) && package(path).is_none();
    let own_stems = BTreeSet::from_iter(own.keys().filter(|path| is_photo(path)).map(|path| split(path).0));
    let mut photos: BTreeMap<&[u8], Vec<Record<'a>>> = BTreeMap::new();
    for record in files(theirs).filter(|(path, _)| is_photo(path)) {
        photos.entry(split(record.0).0).or_default().push(record);
    }
    let mut stems = BTreeMap::new();
    for (stem, group) in &photos {
        let copies = group.iter().flat_map(|(_, photo)| kin(own_ids, photo)).map(|(path, _)| *path);
        let here = Vec::from_iter(copies.clone().filter(|path| is_photo(path)).map(|path| split(path).0));
        if let Some(known) = here.iter().find(|known| *known == stem).or(here.first()) {
            stems.insert(*stem, known.to_vec());
            continue;
        }
        let usual = folders.follow(&group[0].1.shoot, stem).unwrap_or_else(|| stem.to_vec());
        let namesakes = group
            .iter()
            .filter_map(|(path, photo)| Some((own.get(&[&usual, split(path).1].concat())?, photo)));
        let is_in_place =
            namesakes.clone().any(|(mine, photo)| mine.file().is_some_and(|mine| mine.hash == photo.hash));
        // It was culled here, or another photo has its name.
        let is_displaced = !is_in_place && (copies.count() > 0 || namesakes.count() > 0);
        let is_free = |other: &[u8]| {
            !is_displaced || (!own_stems.contains(other) && (other == usual || !photos.contains_key(other)))
        };
        let free = beside(&[&usual[..], b".x"].concat(), |path| is_free(&path[..path.len() - b".x".len()]));
        stems.insert(*stem, free[..free.len() - b".x".len()].to_vec());
    }
    stems
}
