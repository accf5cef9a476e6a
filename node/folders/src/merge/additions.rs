//! Awaits the new files and later saves of the other side, outside of packages. A file that is no descendant comes beside its namesake.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::split;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::{ById, Draft, Record, awaited, by_id, kin, live};
use crate::lineage::includes;
use crate::names::beside;
use crate::tree::{
    Edits, Path, Tree, ancestors, apply, bare, file_at, files, is_frame, is_tombstone, missing, package,
};

pub fn add(draft: &mut Draft, theirs: &Tree) {
    let own = &draft.tree;
    let own_ids = by_id(files(own));
    let stems = stems_here(own, &own_ids, theirs);
    let mut edits = Edits::new();
    for (path, file) in live(theirs).filter(|(path, _)| package(path).is_none()) {
        let (stem, ending) = split(path);
        let path = stems.get(stem).map_or(path.clone(), |here| [here, ending].concat());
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

/// The stems here of those of their photos that cannot have their own, so that no sidecar comes to lie beside a wrong photo.
fn stems_here<'a>(own: &Tree, own_ids: &ById<'_>, theirs: &'a Tree) -> BTreeMap<&'a [u8], Path> {
    let is_photo = |path: &Path| !is_tombstone(path) && is_frame(path) && package(path).is_none();
    let own_stems = BTreeSet::from_iter(own.keys().filter(|path| is_photo(path)).map(|path| split(path).0));
    let mut photos: BTreeMap<&[u8], Vec<Record<'_>>> = BTreeMap::new();
    for record in files(theirs).filter(|(path, _)| is_photo(path)) {
        photos.entry(split(record.0).0).or_default().push(record);
    }
    let mut stems = BTreeMap::new();
    for (stem, group) in &photos {
        let copies = group.iter().flat_map(|(_, photo)| kin(own_ids, photo)).map(|(path, _)| *path);
        let here = Vec::from_iter(copies.clone().filter(|path| is_photo(path)).map(|path| split(path).0));
        let is_in_place =
            |(path, photo): &Record<'_>| file_at(own, path).is_some_and(|mine| mine.hash == photo.hash);
        if here.contains(stem) || group.iter().any(is_in_place) {
            continue;
        }
        // It was culled here, or another photo has its name.
        let is_displaced = copies.count() > 0 || group.iter().any(|(path, _)| own.contains_key(*path));
        if let Some(moved) = here.first() {
            stems.insert(*stem, moved.to_vec());
        } else if is_displaced {
            let is_free =
                |other: &[u8]| !own_stems.contains(other) && (other == *stem || !photos.contains_key(other));
            let free = beside(&[stem, &b".x"[..]].concat(), |path| is_free(split(path).0));
            stems.insert(*stem, split(&free).0.to_vec());
        }
    }
    stems
}
