//! Which changes have stood still for long enough, and what was read of them.
//!
//! It goes by what was seen here: the clock of whoever writes to a share may be wrong.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher};

use safelight_core::files::split;
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;

use crate::disk::{Found, Stat};
use crate::scan::Scan;
use crate::tree::{Path, package, parent};

/// The files of one round.
const ROUND_FILES: usize = 2000;
/// More files are read in so many rounds, since each round scans them all.
const ROUNDS: usize = 16;
/// The bytes of one round: about two minutes of a hard disk. New work waits that long.
const ROUND_BYTES: u64 = 16 << 30;
/// A round may have this many bytes for each pending file. Its scan then takes a few percent of its time.
const ROUND_BYTES_PER_PENDING_FILE: u64 = 100_000;
/// Files that change within this time of each other may have one cause.
const COMPANY_MS: u64 = 30_000;

/// A file that was read to its end, and did not change meanwhile.
#[derive(Debug, Clone)]
pub struct Reading {
    /// Content, times, rights and tags. Once it is stored, shoot and name, too.
    pub file: FileItem,
    /// It is of no known format, or lacks the end of its format.
    pub is_flawed: bool,
    /// The file is a photo or film that is empty or zeroed.
    pub is_blank: bool,
    /// The library had this content before.
    pub is_known: bool,
    pub is_stored: bool,
    pub likeness: Option<Likeness>,
}

/// A recorded photo, by its content, of which a new content is an edit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Likeness {
    /// They have the same camera, capture time and size in pixels.
    Capture(Hash),
    /// Their image data is the same, byte for byte.
    Image(Hash),
}

impl Likeness {
    pub fn content(self) -> Hash {
        let (Self::Capture(content) | Self::Image(content)) = self;
        content
    }
}

#[derive(Debug, Clone)]
pub struct Pending {
    /// Changes with every write, and when its catalog is opened or closed.
    pub mark: u64,
    /// `None` unless it is a file.
    pub stat: Option<Stat>,
    pub first_seen_ms: u64,
    pub last_changed_ms: u64,
    pub is_settled: bool,
    pub reading: Option<Box<Reading>>,
    /// It could not be read or stored, and is not due until this is taken back.
    pub has_failed: bool,
    /// This or an earlier reading since the last record was blank.
    pub was_blank: bool,
}

/// The changed paths of the last scan.
#[derive(Debug, Clone, Default)]
pub struct Settling(pub BTreeMap<Path, Pending>);

impl Settling {
    /// Notes a scan. Times are those of a clock that is never set.
    pub fn observe(&mut self, scan: &Scan, now_ms: u64, settle_ms: u64) {
        let mut before = std::mem::take(&mut self.0);
        for path in &scan.changed {
            let mark = mark(scan, path);
            let mut pending = match before.remove(path) {
                Some(same) if same.mark == mark => same,
                other => Pending {
                    mark,
                    stat: scan.stat(path),
                    was_blank: other.as_ref().is_some_and(|other| other.was_blank),
                    first_seen_ms: other.map_or(now_ms, |other| other.first_seen_ms),
                    last_changed_ms: now_ms,
                    is_settled: false,
                    reading: None,
                    has_failed: false,
                },
            };
            pending.is_settled = now_ms - pending.last_changed_ms >= settle_ms;
            self.0.insert(path.clone(), pending);
        }
    }

    /// The files to read now, sorted. If they are too many for one round, the subfolders with the newest work come first.
    /// A photo is not parted from its sidecars, and an open catalog is read only while all of it is at rest.
    pub fn due(&self, scan: &Scan) -> Vec<Path> {
        let unsettled = self.0.iter().filter(|(_, pending)| !pending.is_settled);
        let busy_catalogs = BTreeSet::from_iter(unsettled.filter_map(|(path, _)| scan.locked_catalog(path)));
        let mut by_folder = BTreeMap::<_, Vec<_>>::new();
        for (path, pending) in &self.0 {
            let is_ready = pending.is_settled
                && pending.reading.is_none()
                && !pending.has_failed
                && scan.locked_catalog(path).is_none_or(|catalog| !busy_catalogs.contains(catalog));
            if let Some(stat) = scan.stat(path).filter(|_| is_ready) {
                by_folder.entry(parent(package(path).unwrap_or(path))).or_default().push((path, stat));
            }
        }
        let mut folders = Vec::from_iter(by_folder.into_values());
        folders.sort_by_cached_key(|files| Reverse(files.iter().map(|(_, stat)| stat.modified_ns).max()));

        let most_files = ROUND_FILES.max(self.0.len() / ROUNDS);
        let most_bytes = ROUND_BYTES.max(self.0.len() as u64 * ROUND_BYTES_PER_PENDING_FILE);
        let mut due = Vec::<Path>::new();
        let mut bytes = 0_u64;
        for (path, stat) in folders.into_iter().flatten() {
            let is_full = due.len() >= most_files || bytes >= most_bytes;
            if is_full && due.last().is_some_and(|last| split(last).0 != split(path).0) {
                break;
            }
            due.push(path.clone());
            bytes = bytes.saturating_add(stat.bytes);
        }
        due.sort_unstable();
        due
    }

    /// Whether a file that changed along with this one has yet to settle.
    pub fn has_company(&self, path: &[u8]) -> bool {
        let until_ms = self.0.get(path).map_or(0, |own| own.last_changed_ms + COMPANY_MS);
        self.0.values().any(|other| !other.is_settled && other.last_changed_ms <= until_ms)
    }

    pub fn reading(&self, path: &[u8]) -> Option<&Reading> {
        self.0.get(path)?.reading.as_deref()
    }

    /// Notes what was read or stored of a file; `None` if that failed.
    pub fn note(&mut self, path: &[u8], reading: Option<Reading>) {
        if let Some(pending) = self.0.get_mut(path) {
            pending.has_failed = reading.is_none();
            pending.was_blank |= reading.as_ref().is_some_and(|reading| reading.is_blank);
            pending.reading = reading.map(Box::new);
        }
    }

    pub fn try_again(&mut self) {
        self.0.values_mut().for_each(|pending| pending.has_failed = false);
    }
}

fn mark(scan: &Scan, path: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    if let Some(catalog) = scan.locked_catalog(path) {
        catalog.hash(&mut hasher);
    }
    match scan.found.get(path) {
        Some(Found::File(stat)) => stat.hash(&mut hasher),
        Some(Found::Folder(folder)) => folder.hash(&mut hasher),
        Some(Found::Link(target)) => target.hash(&mut hasher),
        _ => {}
    }
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first round of files that are given by path, gigabytes and date.
    fn first_round(files: &[(&str, u64, i64)]) -> Vec<String> {
        let mut scan = Scan::default();
        for &(path, gigabytes, modified_ns) in files {
            let stat = Stat { bytes: gigabytes << 30, modified_ns, ..Stat::default() };
            scan.found.insert(path.into(), Found::File(stat));
            scan.changed.insert(path.into());
        }
        let mut settling = Settling::default();
        settling.observe(&scan, 0, 0);
        settling.due(&scan).iter().map(|path| path.escape_ascii().to_string()).collect()
    }

    #[test]
    fn a_round_takes_the_newest_folders_first_and_ends_after_its_bytes_with_a_sidecar() {
        let files = [
            ("2019/Old/1.MOV", 9, 1),
            ("2020/Edited/1.MOV", 9, 2),
            ("2020/Edited/1.xmp", 0, 8),
            ("2020/Edited/2.MOV", 9, 2),
            ("2026/Smith/1.MOV", 9, 9),
        ];
        assert_eq!(first_round(&files), ["2020/Edited/1.MOV", "2020/Edited/1.xmp", "2026/Smith/1.MOV"]);
        assert_eq!(first_round(&files[..1]), ["2019/Old/1.MOV"]);
    }
}
