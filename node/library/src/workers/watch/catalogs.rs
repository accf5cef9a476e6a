//! Editors' catalogs are taken in from a checked copy, and large ones not after every pause.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Notice, notice, wall_millis};
use safelight_platform::device::Space;
use safelight_platform::fs::dir;
use safelight_store::db::working::WorkingFile;

use crate::destination::random_name;
use crate::folders::look::Seen;
use crate::listing::as_of::AsOf;
use crate::listing::kind::Kind;
use crate::sqlite::{self, SnapshotError};

/// While a catalog is open, its versions add no more than this to the library: 100 kB a second.
const OPEN_BYTES_PER_MS: u64 = 100;

/// Whether an open catalog was kept too recently for its size.
pub fn is_paused(file: &Seen, before: Option<&WorkingFile>) -> bool {
    let age_ms =
        |before: &WorkingFile| wall_millis().abs_diff(before.times.modified_ns.max(0) as u64 / 1_000_000);
    file.has_log && before.is_some_and(|before| age_ms(before) < file.source.len / OPEN_BYTES_PER_MS)
}

/// What people are told of a catalog whose changes wait.
pub fn open_note(file: &Seen, before: Option<&WorkingFile>) -> Notice {
    let when =
        if file.lock.is_some() { "once you close Lightroom" } else { "when its program pauses or is closed" };
    notice!(
        "catalog-open",
        "the catalog {} is open. Its changes are backed up {}. {}",
        plain(&file.source.path.display().to_string()),
        public(&when),
        public(&last_kept(before))
    )
}

pub fn last_kept(before: Option<&WorkingFile>) -> String {
    match before.map(|before| AsOf(before.times.modified_ns.max(0) as u64 / 1_000_000)) {
        Some(time) => format!("The library has it as it was on {}", time.local()),
        None => "The library does not have it yet".into(),
    }
}

/// Copies of the catalogs of one round. They go with it.
pub struct Snapshots {
    dir: PathBuf,
    /// The path of each original, by that of its copy.
    originals: HashMap<PathBuf, PathBuf>,
}

impl Snapshots {
    /// Also gives the files to read, with catalogs pointing to their copies, and the catalogs without one. Blocks.
    pub fn take(scratch: &Path, files: Vec<Seen>) -> (Self, Vec<Seen>, Vec<(Seen, SnapshotError)>) {
        let mut snapshots = Self { dir: scratch.join(random_name()), originals: HashMap::new() };
        let (mut ready, mut failed) = (Vec::new(), Vec::new());
        for (number, mut file) in files.into_iter().enumerate() {
            let is_catalog =
                !Kind::of(file.source.name_bytes()).is_frame() && sqlite::is_database(&file.source.path);
            match is_catalog.then(|| snapshots.add(number, &mut file)) {
                // Without a log it is whole as it lies, and better kept unchecked than not at all.
                Some(Err(SnapshotError::Io(_))) if !file.has_log => ready.push(file),
                Some(Err(error)) => failed.push((file, error)),
                _ => ready.push(file),
            }
        }
        (snapshots, ready, failed)
    }

    fn add(&mut self, number: usize, file: &mut Seen) -> Result<(), SnapshotError> {
        dir::create_all_private(&self.dir)?;
        if Space::of(&self.dir)?.free / 4 < file.source.len {
            return Err(SnapshotError::Io(std::io::ErrorKind::StorageFull.into()));
        }
        let copy = self.dir.join(format!("{number}.db"));
        sqlite::snapshot(&file.source.path, file.times, &copy)?;
        file.source.len = copy.metadata()?.len();
        self.originals.insert(copy.clone(), std::mem::replace(&mut file.source.path, copy));
        Ok(())
    }

    pub fn original(&self, path: PathBuf) -> PathBuf {
        self.originals.get(&path).cloned().unwrap_or(path)
    }
}

impl Drop for Snapshots {
    fn drop(&mut self) {
        // Mostly there is none. What stays goes at the next start.
        let _ = fs::remove_dir_all(&self.dir);
    }
}
