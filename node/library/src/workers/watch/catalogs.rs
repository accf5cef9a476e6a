//! Editors' catalogs are taken in from a checked copy, and large ones not after every pause.

use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Notice, notice, wall_millis};
use safelight_folders::disk::Stat;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{join, parent};
use safelight_platform::device::Space;
use safelight_platform::fs::dir;
use safelight_platform::fs::times::Times;
use safelight_proto::journal::FileItem;

use crate::destination::random_name;
use crate::listing::as_of::AsOf;
use crate::sqlite::{self, SnapshotError};

/// While a catalog is open, its versions add no more than this to the library: 100 kB a second.
const OPEN_BYTES_PER_MS: u64 = 100;
/// A large catalog waits no longer. Its versions share most of their bytes, so they add far less than their size.
const MAX_WAIT_MS: u64 = 3600 * 1000;

/// The open catalog that the file at `path` is, or belongs to. darktable and Capture One may have a lock and no log.
pub fn open_catalog<'a>(scan: &Scan, path: &'a [u8]) -> Option<&'a [u8]> {
    let has_lock = || {
        scan.found.contains_key(&[path, b".lock"].concat())
            || path.ends_with(b".cocatalogdb") && scan.found.contains_key(&join(parent(path), b"writelock"))
    };
    scan.locked_catalog(path).or_else(|| (scan.stat(path)?.has_log || has_lock()).then_some(path))
}

/// Whether the file at `path` waits, because its open catalog was stored too recently for its size.
pub fn is_paused(scan: &Scan, path: &[u8]) -> bool {
    let is_recent = |(now, before): (Stat, &FileItem)| {
        let age_ms = wall_millis().abs_diff(before.modified_ns.max(0) as u64 / 1_000_000);
        age_ms < MAX_WAIT_MS.min(now.bytes / OPEN_BYTES_PER_MS)
    };
    open_catalog(scan, path)
        .and_then(|catalog| scan.stat(catalog).zip(scan.record(catalog)))
        .is_some_and(is_recent)
}

/// The note about an open catalog whose changes wait.
pub fn open_note(path: &Path, before: Option<&FileItem>) -> Notice {
    notice!(
        "catalog-open",
        "The catalog {} is open. Its latest changes are backed up during a pause, at least once an hour, or when \
         you close it. {}",
        plain(&path.display().to_string()),
        public(&last_kept(before))
    )
}

pub fn last_kept(before: Option<&FileItem>) -> String {
    match before.map(|before| AsOf(before.modified_ns.max(0) as u64 / 1_000_000)) {
        Some(time) => format!("The library has it as it was on {}", time.local()),
        None => "The library does not have it yet".into(),
    }
}

/// Copies of the catalogs of one round. They go with it.
pub struct Snapshots {
    dir: PathBuf,
}

impl Snapshots {
    pub fn new(scratch: &Path) -> Self {
        Self { dir: scratch.join(random_name()) }
    }

    /// A checked copy of the catalog at `path`, unless it is to be read as it lies. Blocks.
    pub fn take(&self, path: &Path, stat: Stat) -> Result<Option<PathBuf>, SnapshotError> {
        match self.copy(path, stat) {
            // Without a log it is whole as it lies, and better kept unchecked than not at all.
            Err(SnapshotError::Io(_)) if !stat.has_log => Ok(None),
            copy => copy.map(Some),
        }
    }

    fn copy(
        &self,
        path: &Path,
        Stat { bytes, modified_ns, changed_ns, .. }: Stat,
    ) -> Result<PathBuf, SnapshotError> {
        dir::create_all_private(&self.dir)?;
        if Space::of(&self.dir)?.free / 4 < bytes {
            return Err(SnapshotError::Io(std::io::ErrorKind::StorageFull.into()));
        }
        let copy = self.dir.join(random_name() + ".db");
        sqlite::snapshot(path, Times { modified_ns, changed_ns }, &copy).map(|()| copy)
    }
}

impl Drop for Snapshots {
    fn drop(&mut self) {
        // Mostly there is none. What stays goes at the next start.
        let _ = fs::remove_dir_all(&self.dir);
    }
}
