//! The recorded tree of a folder, and its paths.
//!
//! | a file that is | has in `other` |
//! |---|---|
//! | there | its last sound state, while it is in doubt |
//! | *leaving*: there, but culled or moved in a merge | nothing |
//! | missing or freed | the *occupant*: what lies at its path meanwhile |
//! | removed | nothing. It is a *tombstone*, under a key that no path can have |

use std::collections::BTreeMap;

use safelight_core::files::{Rank, split};
use safelight_proto::journal::{Change, Doubt, FileItem, Item, Presence, Suspicion};
use safelight_proto::limit::PATH_MAX;

use crate::lineage::id;

/// Below a folder, with `/` between names. The folder itself has the empty one.
pub type Path = Vec<u8>;

/// All that a history has at one moment, by key.
pub type Tree = BTreeMap<Path, Item>;

/// Changes of a tree, one for each key.
pub type Edits = BTreeMap<Path, Option<Item>>;

pub fn apply(tree: &mut Tree, changes: impl IntoIterator<Item = Change>) {
    for (key, item) in changes {
        match item {
            Some(item) => tree.insert(key, item),
            None => tree.remove(&key),
        };
    }
}

/// All files of a tree, also those that are not there.
pub fn files(tree: &Tree) -> impl Iterator<Item = (&Path, &FileItem)> + Clone {
    tree.iter().filter_map(|(path, item)| Some((path, item.file()?)))
}

pub fn file_at<'a>(tree: &'a Tree, path: &[u8]) -> Option<&'a FileItem> {
    tree.get(path)?.file()
}

/// What lies at the path of a record.
pub fn on_disk(file: &FileItem) -> Option<&FileItem> {
    if file.presence == Presence::There { Some(file) } else { file.other.as_deref() }
}

/// The state of a record that is not in doubt.
pub fn sound(file: &FileItem) -> &FileItem {
    file.other.as_deref().filter(|_| file.presence == Presence::There).unwrap_or(file)
}

pub fn is_missing(item: &Item) -> bool {
    item.file().is_some_and(|file| file.presence == Presence::Missing)
}

/// Whether a file is missing because it was removed from this computer's folder. Only those keep a time of change.
pub fn has_vanished_here(item: &Item) -> bool {
    item.file().is_some_and(|file| file.presence == Presence::Missing && file.changed_ns.is_some())
}

pub fn is_suspected(file: &FileItem, kind: Suspicion) -> bool {
    file.doubt.is_some_and(|doubt| doubt.kind == kind)
}

/// Whether its last save looks damaged, and counts as the latest all the same.
pub fn looks_damaged(file: &FileItem) -> bool {
    file.presence == Presence::There && is_suspected(file, Suspicion::Damaged)
}

/// The file alone, without what was noted of its path.
pub fn bare(file: &FileItem, presence: Presence) -> FileItem {
    FileItem { presence, doubt: None, other: None, changed_ns: None, saved_in: 0, ..file.clone() }
}

/// Marks a file that a restore removes or replaces. No scan has made this doubt, so it has no time.
const OUTDATED: Doubt = Doubt { kind: Suspicion::Older, since_ms: 0 };

/// The record of a file that is there, and that the next restore removes.
pub fn leaving(file: &FileItem) -> FileItem {
    FileItem { doubt: Some(OUTDATED), other: None, ..file.clone() }
}

pub fn is_leaving(file: &FileItem) -> bool {
    file.presence == Presence::There && file.doubt == Some(OUTDATED)
}

/// The record of a missing file. A restore replaces the `outdated` one at its path.
pub fn missing(file: &FileItem, outdated: Option<&FileItem>) -> FileItem {
    let other = outdated
        .map(|old| FileItem { doubt: old.doubt.or(Some(OUTDATED)), other: None, ..old.clone() }.into());
    FileItem { other, ..bare(file, Presence::Missing) }
}

/// An item as pages have it.
pub fn published(mut item: Item) -> Item {
    let mut next = if let Item::File(file) = &mut item { Some(file) } else { None };
    while let Some(file) = next {
        (file.changed_ns, file.saved_in) = (None, 0);
        next = file.other.as_deref_mut();
    }
    item
}

/// The change that records the removal of a file.
pub fn tombstone(path: &[u8], file: &FileItem) -> Change {
    let end = format!("\0{:016x}", id(file));
    let key = [&path[..path.len().min(PATH_MAX - end.len())], end.as_bytes()].concat();
    (key, Some(Item::File(bare(file, Presence::Removed))))
}

pub fn is_tombstone(key: &[u8]) -> bool {
    key.contains(&0)
}

/// The path that a key stands for.
pub fn path_of(key: &[u8]) -> &[u8] {
    key.split(|byte| *byte == 0).next().unwrap_or_default()
}

/// The folders that a path lies in, the innermost first, without the top.
pub fn ancestors(path: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> + Clone {
    (0..path.len()).rev().filter(|at| path[*at] == b'/').map(|at| &path[..at])
}

pub fn parent(path: &[u8]) -> &[u8] {
    ancestors(path).next().unwrap_or_default()
}

pub fn last_name(path: &[u8]) -> &[u8] {
    path.rsplit(|byte| *byte == b'/').next().unwrap_or_default()
}

pub fn join(folder: &[u8], name: &[u8]) -> Path {
    if folder.is_empty() { name.to_vec() } else { [folder, b"/", name].concat() }
}

/// Whether `path` is `folder`, or lies anywhere in it.
pub fn is_within(path: &[u8], folder: &[u8]) -> bool {
    folder.is_empty()
        || path.strip_prefix(folder).is_some_and(|rest| rest.first().is_none_or(|byte| *byte == b'/'))
}

/// Whether it is a photo or a film, by its name.
pub fn is_frame(path: &[u8]) -> bool {
    Rank::of(path) < Rank::Sidecar
}

pub(crate) fn has_ending(path: &[u8], ending: &str) -> bool {
    path[path.len().saturating_sub(ending.len())..].eq_ignore_ascii_case(ending.as_bytes())
}

/// The catalog that `path` locks, if it is the file that Capture One keeps in a catalog while that is open.
pub fn locked_by_capture_one(path: &[u8]) -> Option<&[u8]> {
    path.strip_suffix(b"/writelock").filter(|catalog| has_ending(catalog, ".cocatalog"))
}

/// The package that a path belongs to: files that open only together. Lightroom's goes by the path of its catalog.
pub fn package(path: &[u8]) -> Option<&[u8]> {
    ancestors(path).rev().chain([path]).find_map(|part| {
        if has_ending(part, ".lrcat-data") {
            return Some(&part[..part.len() - "-data".len()]);
        }
        [".lrcat", ".cocatalog", ".photoslibrary"]
            .iter()
            .any(|ending| has_ending(part, ending))
            .then_some(part)
    })
}

/// The key that groups files which stay together: the path of their package, or else their stem.
pub fn group(path: &[u8]) -> &[u8] {
    package(path).unwrap_or_else(|| split(path).0)
}
