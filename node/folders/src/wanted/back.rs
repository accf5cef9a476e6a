//! Going back to a moment: one file, one job or everything.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{FileItem, Item, Presence};

use super::{Chosen, FreePaths, occupant};
use crate::checkout::{Refusal, Wanted, Wish};
use crate::disk::Found;
use crate::lineage::{Author, id};
use crate::names::NameRules;
use crate::scan::Scan;
use crate::tree::{Path, Tree, ancestors, bare, files, is_tombstone, on_disk, package, sound, tombstone};

/// Makes the chosen paths as they are in `then`, a [`crate::view`]. A package is chosen as a whole. The scan has to keep
/// the folders of the chosen paths.
pub fn go_back(scan: &Scan, then: &Tree, chosen: Chosen<'_>, rules: NameRules, author: Author) -> Wanted {
    let mut paths: BTreeSet<&Path> = scan
        .found
        .keys()
        .chain(scan.recorded.keys())
        .chain(then.keys())
        .filter(|key| !is_tombstone(key))
        .collect();
    let is_chosen = |path: &Path| {
        [then.get(path), scan.recorded.get(path), Some(&Item::LeftOut)]
            .into_iter()
            .flatten()
            .any(|item| chosen(path, item))
    };
    let packages: BTreeSet<&[u8]> =
        paths.iter().filter(|path| is_chosen(path)).filter_map(|path| package(path)).collect();
    paths.retain(|path| is_chosen(path) || package(path).is_some_and(|own| packages.contains(own)));
    let is_left_out = |path: &[u8]| {
        matches!(scan.found.get(path), Some(Found::LeftOut(_)))
            || (then.get(path) == Some(&Item::LeftOut) && scan.stat(path).is_none())
    };
    paths.retain(|path| !ancestors(path).chain([&path[..]]).any(is_left_out));

    let by_id: BTreeMap<u64, &FileItem> = paths
        .iter()
        .filter_map(|path| scan.record(path))
        .map(|file| (id(sound(file)), sound(file)))
        .collect();
    let needed: BTreeSet<&[u8]> =
        files(then).filter(|(key, _)| !is_tombstone(key)).flat_map(|(path, _)| ancestors(path)).collect();
    let (mut wanted, mut free) = (Wanted::default(), FreePaths::new(scan, rules));
    free.taken.extend(then.keys().map(|path| rules.key(path)));
    wanted.refused.extend(
        scan.closed.keys().filter(|path| paths.contains(path)).map(|path| (path.clone(), Refusal::Unseen)),
    );
    for path in paths {
        let (record, found) = (scan.record(path), scan.found.get(path));
        let is_same =
            then.get(path).and_then(Item::file).zip(record).is_some_and(|(then, now)| then.hash == now.hash);
        let wish = match (then.get(path), found) {
            (Some(Item::File(file)), _) if file.presence == Presence::Freed => continue,
            (Some(Item::File(file)), _) => (!lies_there(scan, path, file)).then(|| {
                let now =
                    record.map(sound).filter(|now| id(now) == id(file)).or(by_id.get(&id(file)).copied());
                Wish::Put(Item::File(successor(path, file, now, author)))
            }),
            (Some(Item::Folder(folder)), Some(Found::Folder(now))) if folder == now => None,
            (Some(Item::Link(target)), Some(Found::Link(now))) if target == now => None,
            (Some(item @ (Item::Folder(_) | Item::Link(_))), _) => Some(Wish::Put(item.clone())),
            (_, Some(Found::Folder(_))) if needed.contains(&path[..]) => None,
            (_, Some(Found::Unreadable(_))) if record.is_none() => None,
            _ => {
                (found.is_some() || record.is_none_or(|file| on_disk(file).is_some())).then_some(Wish::Remove)
            }
        };
        match record.filter(|_| !is_same) {
            Some(file) if file.presence == Presence::Missing => {
                wanted.edits.extend([tombstone(path, file), (path.clone(), occupant(file))])
            }
            Some(file) if file.presence == Presence::Freed && matches!(wish, Some(Wish::Put(_))) => {
                _ = free.relocate(path, path, file, &mut wanted)
            }
            _ => {}
        }
        if let Some(wish) = wish {
            wanted.forced.insert(path.clone());
            wanted.wishes.insert(path.clone(), wish);
        }
    }
    wanted
}

fn lies_there(scan: &Scan, path: &[u8], then: &FileItem) -> bool {
    let is_evicted = matches!(scan.found.get(path), Some(Found::Evicted(..)));
    let now = if is_evicted { scan.record(path) } else { scan.unchanged(path) };
    now.is_some_and(|now| {
        (now.hash, now.modified_ns, &now.tags) == (then.hash, then.modified_ns, &then.tags)
            && then.rights.is_none_or(|_| now.rights == then.rights)
    })
}

/// Going back is one more save, so that other studios follow it and do not undo it.
fn successor(path: &[u8], then: &FileItem, now: Option<&FileItem>, author: Author) -> FileItem {
    let file = bare(then, Presence::There);
    match now {
        Some(now) if now.hash == then.hash => FileItem { lineage: now.lineage.clone(), ..file },
        // A missing state was never seen here, so nobody has undone it.
        _ => author.sign(
            path,
            file,
            Some(&bare(now.filter(|now| now.presence == Presence::There).unwrap_or(then), Presence::There)),
        ),
    }
}
