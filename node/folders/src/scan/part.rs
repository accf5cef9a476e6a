//! One folder of a scan: compares its listing with its records.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::io;

use safelight_core::files::clutter::is_system_folder;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::omitted::Remainder;
use super::{Count, DOUBT_MS, Keep, Scan, Scope, Visit, is_work};
use crate::disk::{Disk, Found, Stat};
use crate::exclude::{BY_THE_OWNER, HIDDEN};
use crate::tree::{
    Path, Tree, file_at, files, has_ending, is_frame, is_leaving, is_tombstone, join, last_name,
    looks_damaged, on_disk, package,
};

const HIDDEN_NAME: &str = "this photo is hidden. Remove the dot from the beginning of its name";
const IN_HIDDEN_FOLDER: &str =
    "this file is in a hidden folder. Remove the dot from the beginning of that folder's name";

pub(super) struct Part<'a> {
    scope: &'a Scope<'a>,
    visit: Visit,
    pub recorded: Tree,
    below: BTreeSet<Path>,
    found: BTreeMap<Path, Found>,
    pub next: Vec<(Path, Visit)>,
    count: Count,
}

impl<'a> Part<'a> {
    pub fn of(
        disk: &dyn Disk,
        folder: &[u8],
        visit: Visit,
        rest: Remainder,
        scope: &'a Scope<'a>,
        scan: &mut Scan,
    ) -> Self {
        let Remainder { listing, recorded: (recorded, below), count } = rest;
        let mut part =
            Self { scope, visit, recorded, below, found: BTreeMap::new(), next: Vec::new(), count };
        for (name, found) in listing {
            part.add(join(folder, &name), found, scan);
        }
        part.add_absent(disk, scan);
        part
    }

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

    pub fn finish(self, folder: Path, scan: &mut Scan) {
        let mut count = Count { exists: self.visit == Visit::Listed, ..self.count.clone() };
        let mut is_open = self.scope.keeps_all();
        for (path, file) in files(&self.recorded)
            .filter(|(_, file)| matches!(file.presence, Presence::There | Presence::Missing))
        {
            count.files += 1;
            count.frames += usize::from(is_frame(path));
            let is_missing = file.presence == Presence::Missing;
            count.missing += usize::from(is_missing);
            let only_waits =
                matches!(self.scope.keep, Keep::Changed) && file.doubt.is_none() && file.other.is_none();
            is_open |= (is_missing && !only_waits)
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
