//! Editors' catalogs are taken in from a checked copy, and large ones not after every pause.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Notice, notice, wall_millis};
use safelight_folders::disk::Stat;
use safelight_folders::scan::Scan;
use safelight_folders::tree::{Edits, package};
use safelight_platform::device::Space;
use safelight_platform::fs::dir;
use safelight_platform::fs::times::Times;
use safelight_proto::journal::FileItem;
use safelight_store::db::folders::OpenCatalog;

use super::watcher::Watcher;
use crate::checkout::folder::Folder;
use crate::destination::random_name;
use crate::listing::as_of::AsOf;
use crate::sqlite::{self, SnapshotError};

/// While a catalog is open, its versions add no more than this to the library: 100 kB a second.
const OPEN_BYTES_PER_MS: u64 = 100;
/// A catalog that has been locked for longer than a working day was left open, or its program has crashed.
const MAX_WAIT_MS: u64 = 12 * 3600 * 1000;

/// Whether an open catalog was kept too recently for its size.
pub fn is_paused(file: Stat, before: Option<&FileItem>) -> bool {
    let age_ms = |before: &FileItem| wall_millis().abs_diff(before.modified_ns.max(0) as u64 / 1_000_000);
    file.has_log && before.is_some_and(|before| age_ms(before) < file.bytes / OPEN_BYTES_PER_MS)
}

impl Watcher {
    /// Returns the catalogs whose changes have waited behind a lock for too long.
    ///
    /// The time is persisted, because each start of Lightroom renews the lock. Otherwise a catalog that is open whenever Safelight
    /// runs would never count.
    pub async fn overdue_catalogs(&self, scan: &Scan) -> BTreeSet<Vec<u8>> {
        let mut seen = BTreeMap::new();
        for catalog in self.settling.0.keys().filter_map(|path| package(path)) {
            if let Some(lock_ns) = scan.locks.get(catalog) {
                let stored = scan.record(catalog).map(|file| file.hash.0);
                let since_ms = *lock_ns as u64 / 1_000_000;
                seen.insert(catalog, OpenCatalog { path: catalog.to_vec(), since_ms, stored });
            }
        }
        let before =
            self.folder.with(Folder::state).await.map(|state| state.open_catalogs).unwrap_or_default();
        let still_waiting = before.iter().filter(|open| {
            self.settling.0.keys().any(|path| package(path) == Some(&open.path))
                && scan.record(&open.path).map(|file| file.hash.0) == open.stored
        });
        // A date far ahead must not keep a lock fresh for ever.
        let age_ms = |open: &OpenCatalog| open.since_ms.abs_diff(wall_millis());
        for open in still_waiting {
            if seen.get(open.path.as_slice()).is_none_or(|now| age_ms(now) < age_ms(open)) {
                seen.insert(&open.path, open.clone());
            }
        }
        let all = Vec::from_iter(seen.into_values());
        let overdue =
            all.iter().filter(|open| age_ms(open) > MAX_WAIT_MS).map(|open| open.path.clone()).collect();
        if all != before {
            let written = self.folder.with(move |folder| {
                Ok(folder
                    .store()
                    .change_folder(folder.id, &Edits::new(), |state| state.open_catalogs.clone_from(&all))?)
            });
            if let Err(failure) = written.await {
                tracing::debug!(%failure, "a folder's open catalogs are written with its next scan");
            }
        }
        overdue
    }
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
