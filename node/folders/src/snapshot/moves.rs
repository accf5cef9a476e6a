//! Finds the recorded files that lie at other paths now.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::journal::FileItem;

use super::change::{Change, classify};
use crate::scan::Scan;
use crate::settling::Settling;
use crate::tree::{Path, files, is_frame, is_tombstone, last_name, on_disk, package, parent};

#[derive(Default)]
pub struct Moves<'a> {
    /// Old path and record, by the new path.
    pub from: BTreeMap<&'a [u8], (&'a [u8], &'a FileItem)>,
    /// The old paths.
    pub left: BTreeSet<&'a [u8]>,
    /// Paths whose files may have moved to one that is not read yet.
    pub unsure: BTreeSet<&'a [u8]>,
}

impl<'a> Moves<'a> {
    pub fn find(scan: &'a Scan, settling: &Settling) -> Self {
        let has_left = |path: &'a Path| {
            let file = on_disk(scan.record(path)?)?;
            let is_same = match settling.reading(path) {
                Some(now) => now.file.hash == file.hash,
                None => scan
                    .stat(path)
                    .is_some_and(|stat| (stat.bytes, stat.modified_ns) == (file.bytes, file.modified_ns)),
            };
            (!is_same).then_some((&path[..], file))
        };
        let sources: BTreeMap<&[u8], &FileItem> = scan.changed.iter().filter_map(has_left).collect();
        let mut moves = Self::default();
        if sources.is_empty() {
            return moves;
        }
        let key = |path: &'a [u8], file: &FileItem| ((file.hash, file.modified_ns), last_name(path), path);
        let mut free: BTreeSet<_> = sources.iter().map(|(path, file)| key(path, file)).collect();
        let mut read: Vec<_> =
            scan.changed.iter().filter_map(|path| Some((&path[..], &settling.reading(path)?.file))).collect();
        read.retain(|(path, now)| {
            scan.record(path).and_then(on_disk).is_none_or(|before| before.hash != now.hash)
        });
        let contents: BTreeSet<_> = sources.values().map(|file| file.hash).collect();
        read.sort_by_cached_key(|(path, now)| (Rank::of(path), !contents.contains(&now.hash)));
        let mut stems: BTreeMap<&[u8], &[u8]> = BTreeMap::new();
        for (path, now) in read {
            let (stem, ending) = split(path);
            // Sidecars go by their photos: many are equal, and one may be edited on the way.
            let with_photo = stems.get(stem).filter(|_| Rank::of(path) == Rank::Sidecar).and_then(|old| {
                let (old, file) = sources.get_key_value(&[old, ending].concat()[..])?;
                free.get(&key(old, file)).copied().filter(|_| {
                    file.hash == now.hash || scan.stat(old).is_none() || stems.contains_key(split(old).0)
                })
            });
            let state = (now.hash, now.modified_ns);
            let equal = |name: &'a [u8]| {
                free.range((state, name, &[][..])..).next().copied().filter(|found| found.0 == state)
            };
            let found = with_photo
                .filter(|found| found.0.0 == now.hash)
                .or_else(|| equal(last_name(path)))
                .or_else(|| equal(b""))
                .or(with_photo)
                .or_else(|| {
                    let reading = settling.reading(path).filter(|_| scan.record(path).is_none())?;
                    let content = reading.likeness?.content();
                    let found = free.range(((content, i64::MIN), &[][..], &[][..])..).next().copied()?;
                    let is_edit = found.0.0 == content
                        && classify(path, sources[found.2], reading, false) == Change::Edit;
                    is_edit.then_some(found)
                });
            // What leaves a package is a change of that package, which has its own time.
            let is_whole = |old: &[u8]| package(old).is_none_or(|own| !scan.found.contains_key(own));
            if let Some(found @ (_, _, old)) = found.filter(|found| is_whole(found.2)) {
                free.remove(&found);
                stems.entry(stem).or_insert(split(old).0);
                moves.from.insert(path, (old, sources[old]));
                moves.left.insert(old);
            }
        }
        let moved_packages = moved_packages(scan, &sources);
        for path in scan.changed.iter().filter(|path| settling.reading(path).is_some()) {
            let old =
                package(path).and_then(|top| Some([moved_packages.get(top)?, &path[top.len()..]].concat()));
            if let Some((old, file)) = old.and_then(|old| sources.get_key_value(&old[..]))
                && !moves.from.contains_key(&path[..])
                && free.remove(&key(old, file))
            {
                moves.from.insert(path, (old, file));
                moves.left.insert(old);
            }
        }
        let unread =
            settling.0.iter().filter(|(_, pending)| pending.reading.is_none() && !pending.has_failed);
        // A batch that renames and captions photos is read in several rounds.
        let due = unread
            .clone()
            .filter(|(path, pending)| pending.is_settled && pending.stat.is_some() && is_frame(path));
        let busy_folders = BTreeSet::from_iter(due.map(|(path, _)| parent(path)));
        let busy_packages = BTreeSet::from_iter(
            unread.clone().filter_map(|(path, _)| moved_packages.get(package(path)?).copied()),
        );
        let unread: BTreeSet<_> = unread
            .filter_map(|(path, _)| scan.stat(path))
            .map(|stat| (stat.bytes, stat.modified_ns))
            .collect();
        let rest = free.into_iter().map(|(.., path)| path);
        moves.unsure = rest
            .filter(|path| {
                unread.contains(&(sources[path].bytes, sources[path].modified_ns))
                    || (is_frame(path)
                        && !scan.found.contains_key(*path)
                        && busy_folders.contains(parent(path)))
                    || package(path).is_some_and(|top| busy_packages.contains(top))
            })
            .collect();
        moves
    }
}

/// The old paths of new packages, by their new ones. A catalog is often saved while its job is renamed, so its contents cannot tell.
/// A package counts as moved if its old folder is gone and no other package of that name has disappeared or appeared.
fn moved_packages<'a>(
    scan: &'a Scan,
    sources: &BTreeMap<&'a [u8], &FileItem>,
) -> BTreeMap<&'a [u8], &'a [u8]> {
    let by_name = |tops: BTreeSet<&'a [u8]>| {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        tops.into_iter().for_each(|top| all.entry(last_name(top)).or_default().push(top));
        all
    };
    let has_left = |top: &&[u8]| {
        !parent(top).is_empty() && !scan.found.contains_key(parent(top)) && scan.stat(top).is_none()
    };
    let gone = by_name(sources.keys().filter_map(|path| package(path)).filter(has_left).collect());
    if gone.is_empty() {
        return BTreeMap::new();
    }
    let recorded = BTreeSet::from_iter(
        files(&scan.recorded).filter(|(key, _)| !is_tombstone(key)).filter_map(|(path, _)| package(path)),
    );
    let found = scan.changed.iter().filter(|path| scan.stat(path).is_some()).filter_map(|path| package(path));
    let new = by_name(found.filter(|top| !recorded.contains(top)).collect());
    let pair = |(name, new): (_, Vec<&'a [u8]>)| match (&new[..], &gone.get(name)?[..]) {
        ([new], [old]) => Some((*new, *old)),
        _ => None,
    };
    new.into_iter().filter_map(pair).collect()
}
