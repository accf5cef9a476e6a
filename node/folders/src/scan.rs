//! Compares the listings of a drive with the recorded tree, one folder at a time. Only folders that need a decision stay in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::io;
use std::sync::Arc;

use safelight_core::files::Rank;
use safelight_core::files::clutter::is_system_folder;
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use crate::disk::{Disk, Found, Stat};
use crate::exclude::{BY_THE_OWNER, Exclusions, HIDDEN};
use crate::tree::{
    Edits, Path, Tree, ancestors, file_at, files, has_ending, is_frame, is_leaving, is_tombstone, join,
    last_name, looks_damaged, on_disk, package,
};

/// Doubts about single saves add up for a day.
pub(crate) const DOUBT_MS: u64 = 24 * 3600 * 1000;

const HIDDEN_NAME: &str = "this photo is hidden. Take the dot off the beginning of its name";
const IN_HIDDEN_FOLDER: &str =
    "this file lies in a hidden folder. Take the dot off the beginning of that folder's name";

/// The records right in a folder, and the paths of the folders in it that have any.
pub type Recorded = (Tree, BTreeSet<Path>);

pub struct Scope<'a> {
    /// These folders, those above them, and whatever came or went in them; `None` for all.
    pub folders: Option<&'a BTreeSet<Path>>,
    /// Folders without a change are kept, too, as a checkout needs them.
    pub keeps_all: bool,
    pub exclusions: &'a Exclusions,
    /// Contents that the library has lost. They are stored again.
    pub lost: &'a BTreeSet<Hash>,
    /// Contents that a person deleted from the library. They are not.
    pub deleted: &'a BTreeSet<Hash>,
    pub now_ms: u64,
}

/// The files right in one folder.
#[derive(Debug, Clone, Default)]
pub struct Count {
    /// Recorded as there or missing.
    pub files: usize,
    /// The photos and films among those.
    pub frames: usize,
    /// There as they were recorded.
    pub known: u64,
    /// By rule. A folder that is left out counts as one.
    pub left_out: BTreeMap<&'static str, u64>,
    pub links: Vec<Path>,
    pub exists: bool,
    /// The folders right in it at which another drive or a share is mounted.
    pub mounts: Vec<Path>,
}

#[derive(Debug, Clone, Default)]
pub struct Scan {
    /// The folders that were kept. The next scan has to cover them.
    pub open: BTreeSet<Path>,
    /// The records in those.
    pub recorded: Tree,
    /// What lies in those.
    pub found: BTreeMap<Path, Found>,
    /// Where the two differ.
    pub changed: BTreeSet<Path>,
    /// Folders that cannot be listed, and why. Without a reason, its drive is not mounted.
    pub closed: BTreeMap<Path, Option<Arc<io::Error>>>,
    /// Files that lie there, and were deleted from the library.
    pub deleted: Vec<Path>,
    /// The catalogs that Lightroom has open.
    pub locks: BTreeSet<Path>,
    /// Caches and litter that came or went. That is no reason for a moment.
    pub litter: Edits,
    /// For every folder that was covered.
    pub counts: BTreeMap<Path, Count>,
}

/// How a folder is gone through.
#[derive(Clone, Copy, PartialEq)]
enum Visit {
    Listed,
    /// It is left out by this rule. Files that have records all the same, as from an import, are still followed.
    LeftOut(&'static str),
    Gone,
    /// The owner has left it out, so its records end.
    Dropped,
}

pub fn scan<E>(
    disk: &dyn Disk,
    mut records: impl FnMut(&[u8]) -> Result<Recorded, E>,
    scope: &Scope<'_>,
) -> Result<Scan, E> {
    let named = scope.folders.into_iter().flatten();
    let route: BTreeSet<&[u8]> = named.flat_map(|folder| ancestors(folder).chain([&folder[..]])).collect();
    let packages: BTreeSet<&[u8]> = route.iter().filter_map(|folder| package(folder)).collect();
    let is_covered = |folder: &[u8]| {
        scope.folders.is_none()
            || route.contains(folder)
            || package(folder).is_some_and(|own| packages.contains(own) || has_ending(own, ".lrcat"))
    };
    let (mut scan, mut queue) = (Scan::default(), vec![(Path::new(), Visit::Listed)]);
    while let Some((folder, visit)) = queue.pop() {
        let exists = matches!(visit, Visit::Listed | Visit::LeftOut(_));
        let listing = match if exists { disk.list(&folder) } else { Ok(Vec::new()) } {
            Ok(listing) => listing,
            Err(error) => {
                if visit == Visit::Listed {
                    scan.close(folder, Some(error.into()));
                }
                continue;
            }
        };
        let (recorded, below) = records(&folder)?;
        let mut part = Part { scope, visit, recorded, below, found: BTreeMap::new(), next: Vec::new() };
        for (name, found) in listing {
            part.add(join(&folder, &name), found, &mut scan);
        }
        part.add_absent(disk, &mut scan);
        let is_new = |path: &Path, visit| {
            visit == Visit::Listed && !matches!(part.recorded.get(path), Some(Item::Folder(_)))
        };
        let has_gone = |path: &Path, visit| {
            visit == Visit::Gone && matches!(part.recorded.get(path), Some(Item::Folder(_)))
        };
        queue.extend(
            part.next
                .iter()
                .filter(|(path, visit)| is_covered(path) || is_new(path, *visit) || has_gone(path, *visit))
                .cloned(),
        );
        part.finish(folder, &mut scan);
    }
    Ok(scan)
}

/// One folder of a scan.
struct Part<'a> {
    scope: &'a Scope<'a>,
    visit: Visit,
    recorded: Tree,
    below: BTreeSet<Path>,
    found: BTreeMap<Path, Found>,
    next: Vec<(Path, Visit)>,
}

impl Part<'_> {
    fn add(&mut self, path: Path, found: Found, scan: &mut Scan) {
        if matches!(found, Found::File(_)) && has_ending(&path, ".lrcat.lock") {
            scan.locks.insert(path[..path.len() - ".lock".len()].to_vec());
        }
        let is_folder = matches!(found, Found::Folder(_));
        let inherited = if let Visit::LeftOut(rule) = self.visit { Some(rule) } else { None };
        let rule = self.scope.exclusions.rule(&path, is_folder).or(inherited);
        let record = file_at(&self.recorded, &path);
        let has_records = self.below.contains(&path);
        let found = match (found, rule) {
            (found @ Found::LeftOut(_), _) => found,
            (_, Some(BY_THE_OWNER)) => Found::LeftOut(BY_THE_OWNER),
            (found @ Found::Folder(_), rule) if rule.is_none() || has_records => {
                self.next.push((
                    path.clone(),
                    rule.filter(|rule| *rule != HIDDEN).map_or(Visit::Listed, Visit::LeftOut),
                ));
                found
            }
            (Found::Folder(_), Some(HIDDEN)) => {
                self.next.push((path.clone(), Visit::LeftOut(HIDDEN)));
                Found::LeftOut(HIDDEN)
            }
            (_, Some(HIDDEN)) if is_work(&path) && !last_name(&path).starts_with(b".") => {
                unreadable(IN_HIDDEN_FOLDER)
            }
            (Found::File(_), Some(HIDDEN)) if record.is_none() && is_owners_hidden_photo(&path) => {
                unreadable(HIDDEN_NAME)
            }
            (_, Some(rule)) if record.is_none() => Found::LeftOut(rule),
            (Found::Evicted(stat, why), _) => {
                let is_stored = |file: &FileItem| {
                    // Some placeholders keep only the date.
                    let with_length =
                        |stat: Stat| if stat.bytes == 0 { Stat { bytes: file.bytes, ..stat } } else { stat };
                    let has_content = file.bytes > 0;
                    has_content
                        && stat.is_none_or(|stat| with_length(stat).resembles(file))
                        && !self.scope.lost.contains(&file.hash)
                };
                if record.and_then(on_disk).is_some_and(is_stored) {
                    Found::Evicted(stat, why)
                } else {
                    unreadable(why)
                }
            }
            (found, _) => found,
        };
        self.found.insert(path, found);
    }

    /// Deals with the records for which the listing has no folder or file.
    fn add_absent(&mut self, disk: &dyn Disk, scan: &mut Scan) {
        for (path, item) in self.recorded.iter().filter(|(key, _)| !is_tombstone(key)) {
            let is_unmounted = || match self.found.get(path) {
                Some(Found::Folder(now)) => {
                    !now.is_mount && disk.list(path).is_ok_and(|names| names.is_empty())
                }
                found => found.is_none(),
            };
            if self.visit == Visit::Dropped {
                self.found.insert(path.clone(), Found::LeftOut(BY_THE_OWNER));
            } else if let Item::Folder(before) = item
                && before.is_mount
                && is_unmounted()
            {
                self.next.retain(|(next, _)| next != path);
                self.found.insert(path.clone(), Found::Folder(before.clone()));
                scan.close(path.clone(), None);
            }
        }
        for path in &self.below {
            match self.found.get(path) {
                Some(Found::Folder(_) | Found::Unreadable(_)) => {}
                Some(Found::LeftOut(_)) => self.next.push((path.clone(), Visit::Dropped)),
                _ => self.next.push((path.clone(), Visit::Gone)),
            }
        }
    }

    /// The length and date of each recorded file that is gone or has changed.
    fn replaced_states(&self) -> BTreeSet<(u64, i64)> {
        let changed = files(&self.recorded).filter(|(path, _)| {
            package(path).is_none() && differs(self.recorded.get(*path), self.found.get(*path))
        });
        changed.filter_map(|(_, file)| on_disk(file)).map(|file| (file.bytes, file.modified_ns)).collect()
    }

    fn finish(self, folder: Path, scan: &mut Scan) {
        let mut count = Count { exists: self.visit == Visit::Listed, ..Count::default() };
        let mut is_open = self.scope.keeps_all;
        for (path, file) in files(&self.recorded)
            .filter(|(_, file)| matches!(file.presence, Presence::There | Presence::Missing))
        {
            count.files += 1;
            count.frames += usize::from(is_frame(path));
            is_open |= file.presence == Presence::Missing
                || is_leaving(file)
                || (is_frame(path) && looks_damaged(file))
                || file.doubt.is_some_and(|doubt| doubt.since_ms.abs_diff(self.scope.now_ms) < DOUBT_MS);
        }
        let replaced = self.replaced_states();
        let absent =
            self.recorded.keys().filter(|path| !self.found.contains_key(*path)).map(|path| (path, None));
        for (path, found) in self.found.iter().map(|(path, found)| (path, Some(found))).chain(absent) {
            if matches!(found, Some(Found::Folder(inner)) if inner.is_mount) {
                count.mounts.push(path.clone());
            }
            let record = self.recorded.get(path);
            let content = record.and_then(Item::file).and_then(on_disk).map(|file| &file.hash);
            if differs(record, found)
                || may_be_renamed_twin(found, &replaced)
                || (matches!(found, Some(Found::File(_)))
                    && content.is_some_and(|hash| self.scope.lost.contains(hash)))
            {
                is_open |= scan.changed.insert(path.clone());
                continue;
            }
            match found {
                Some(Found::LeftOut(rule)) => {
                    *count.left_out.entry(rule).or_default() += u64::from(self.visit != Visit::Dropped)
                }
                Some(Found::Unreadable(_)) => is_open = true,
                Some(Found::Link(_)) => count.links.push(path.clone()),
                _ if content.is_some_and(|hash| self.scope.deleted.contains(hash)) => {
                    scan.deleted.push(path.clone());
                    is_open = true;
                }
                _ => count.known += u64::from(content.is_some()),
            }
            match (record, found) {
                (None, Some(_)) if count.exists => _ = scan.litter.insert(path.clone(), Some(Item::LeftOut)),
                (Some(Item::LeftOut), None) => _ = scan.litter.insert(path.clone(), None),
                _ => {}
            }
        }
        if is_open {
            scan.recorded.extend(self.recorded);
            scan.found.extend(self.found);
            scan.open.insert(folder.clone());
        }
        scan.counts.insert(folder, count);
    }
}

fn unreadable(why: &'static str) -> Found {
    Found::Unreadable(io::Error::other(why).into())
}

/// Whether its name shows a photo, a film, a sidecar or a part of a catalog.
pub fn is_work(path: &[u8]) -> bool {
    Rank::of(path) <= Rank::Sidecar || package(path).is_some()
}

/// Programs name their hidden files as they name their folders, such as `.trashed-1.jpg`.
fn is_owners_hidden_photo(path: &[u8]) -> bool {
    is_frame(path) && !is_system_folder(OsStr::new(&*String::from_utf8_lossy(last_name(path))))
}

/// The uncompressed frames of a burst can have one length and date. If they are renumbered on a drive without times of change,
/// only the last name looks different, so the others have to be read, too.
fn may_be_renamed_twin(found: Option<&Found>, replaced: &BTreeSet<(u64, i64)>) -> bool {
    matches!(found, Some(Found::File(stat))
        if [0, stat.modified_ns].contains(&stat.changed_ns) && replaced.contains(&(stat.bytes, stat.modified_ns)))
}

fn differs(record: Option<&Item>, found: Option<&Found>) -> bool {
    match (record, found) {
        (_, Some(Found::Unreadable(_) | Found::Evicted(..))) => false,
        (Some(Item::File(file)), Some(Found::File(stat))) => {
            on_disk(file).is_none_or(|file| !stat.matches(file))
        }
        (Some(Item::File(file)), None | Some(Found::LeftOut(_))) => on_disk(file).is_some(),
        (Some(Item::Folder(before)), Some(Found::Folder(now))) => before != now,
        (Some(Item::Link(before)), Some(Found::Link(now))) => before != now,
        (None | Some(Item::LeftOut | Item::Awaited(_)), None | Some(Found::LeftOut(_))) => false,
        _ => true,
    }
}

impl Scan {
    fn close(&mut self, folder: Path, why: Option<Arc<io::Error>>) {
        self.open.insert(folder.clone());
        self.closed.insert(folder, why);
    }

    pub fn stat(&self, path: &[u8]) -> Option<Stat> {
        if let Found::File(stat) = self.found.get(path)? { Some(*stat) } else { None }
    }

    pub fn record(&self, path: &[u8]) -> Option<&FileItem> {
        file_at(&self.recorded, path)
    }

    /// The open Lightroom catalog that `path` is, or belongs to.
    pub fn locked_catalog<'a>(&self, path: &'a [u8]) -> Option<&'a [u8]> {
        package(path).filter(|catalog| self.locks.contains(*catalog))
    }

    /// The record of what lies at `path`, if that has not changed.
    pub fn unchanged(&self, path: &[u8]) -> Option<&FileItem> {
        on_disk(self.record(path)?).filter(|file| self.stat(path).is_some_and(|stat| stat.matches(file)))
    }

    /// The recorded files whose paths have no file now.
    pub fn gone(&self) -> impl Iterator<Item = (&Path, &FileItem)> {
        let is_gone =
            |path: &&Path| matches!(self.found.get(*path), None | Some(Found::Folder(_) | Found::Link(_)));
        self.changed.iter().filter(is_gone).filter_map(|path| Some((path, on_disk(self.record(path)?)?)))
    }

    /// Whether nothing can be said of `path`, since it or a folder above it cannot be read.
    pub fn is_unseen(&self, path: &[u8]) -> bool {
        ancestors(path).chain([path, b""]).any(|part| {
            self.closed.contains_key(part) || matches!(self.found.get(part), Some(Found::Unreadable(_)))
        })
    }
}
