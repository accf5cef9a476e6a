//! Editors' catalogs are taken in from a checked copy, and large ones not after every pause.

use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Notice, notice, wall_millis};
use safelight_folders::disk::Stat;
use safelight_platform::device::Space;
use safelight_platform::fs::dir;
use safelight_platform::fs::times::Times;
use safelight_proto::journal::FileItem;

use crate::destination::random_name;

use crate::listing::as_of::AsOf;

use crate::sqlite::{self, SnapshotError};

/// While a catalog is open, its versions add no more than this to the library: 100 kB a second.
const OPEN_BYTES_PER_MS: u64 = 100;

/// Whether an open catalog was kept too recently for its size.
pub fn is_paused(file: Stat, before: Option<&FileItem>) -> bool {
    let age_ms = |before: &FileItem| wall_millis().abs_diff(before.modified_ns.max(0) as u64 / 1_000_000);
    file.has_log && before.is_some_and(|before| age_ms(before) < file.bytes / OPEN_BYTES_PER_MS)
}

/// What people are told of a catalog whose changes wait.
pub fn open_note(path: &Path, is_locked: bool, before: Option<&FileItem>) -> Notice {
    let when = if is_locked { "once you close Lightroom" } else { "when its program pauses or is closed" };
    notice!(
        "catalog-open",
        "the catalog {} is open. Its changes are backed up {}. {}",
        plain(&path.display().to_string()),
        public(&when),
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
