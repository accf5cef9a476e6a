//! Keeps track of the work that waits to be stored, also across a restart, and finds out which of it has vanished.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::Failure;
use safelight_folders::disk::Stat;
use safelight_folders::scan::{Scan, is_work};
use safelight_folders::settling::Pending;
use safelight_folders::tree::{Path, ancestors, last_name, parent};
use safelight_store::db::backlog::Sample;
use safelight_store::db::pending::PendingFile;

use super::watcher::Watcher;
use crate::checkout::drive::Drive;

/// Up to this many pending files are all persisted. Of more, one in each subfolder is.
const MAX_LISTED_FILES: usize = 256;
/// FAT rounds modification times to two seconds.
pub const TIME_TOLERANCE_NS: i64 = 2_000_000_000;

#[derive(Default)]
pub struct Vanished {
    /// The unstored files that are nowhere in the folder any more.
    pub files: Vec<Sample>,
    /// The subfolders from which other files have moved within the folder.
    pub moved: BTreeSet<Path>,
}

impl Watcher {
    /// The pending photos, sidecars and catalogs.
    pub fn pending_work(&self) -> impl Iterator<Item = PendingFile> {
        self.settling.0.iter().filter_map(|(path, pending)| as_work(path, pending))
    }

    /// The pending work at `wanted` paths that the library has no copy of.
    fn unstored_work(&self, drive: &Drive, is_wanted: impl Fn(&[u8]) -> bool) -> Vec<PendingFile> {
        let wanted = self.settling.0.iter().filter(|(path, _)| is_wanted(path));
        let mut work = Vec::from_iter(wanted.filter_map(|(path, pending)| as_work(path, pending)));
        if work.is_empty() {
            return work;
        }
        let gaps = self.folder.library.backlog.gaps(&self.folder.inlet());
        let held = self.folder.shared.held.lock().clone();
        work.retain(|PendingFile { sample: Sample { path, .. }, .. }| {
            let is_left_out =
                gaps.get(&drive.at(path).display().to_string()).is_some_and(|gap| gap.is_left_out);
            let has_copy = self.gathered.of(path).is_some()
                || self.settling.reading(path).is_some_and(|read| read.is_stored || read.is_known);
            !(is_left_out || has_copy || held.contains(path))
        });
        work
    }

    /// Persists samples of the pending work, so that a departure is also noticed if it happens while Safelight is off.
    pub async fn keep_samples(&self, drive: &Drive) {
        let mut work = self.unstored_work(drive, |_| true);
        if work.len() > MAX_LISTED_FILES {
            // Files are stored in the order of their paths, so the last one of a subfolder stays pending longest.
            let by_folder = BTreeMap::from_iter(work.iter().map(|file| (parent(&file.sample.path), file)));
            work = by_folder.into_values().cloned().collect();
        }
        let written = self.folder.with(move |folder| {
            // A file that keeps growing must not cost a write with each scan.
            let is_unchanged = |(old, new): (&PendingFile, &PendingFile)| {
                old == new || (old.sample.path == new.sample.path && !old.is_settled && !new.is_settled)
            };
            let before = folder.store().pending_work(folder.id)?;
            if before.len() != work.len() || !before.iter().zip(&work).all(is_unchanged) {
                folder.store().keep_pending_work(folder.id, &work)?;
            }
            Ok(())
        });
        if let Err(failure) = written.await {
            tracing::debug!(%failure, "samples of a folder's pending files are written with its next scan");
        }
    }

    /// Compares the pending work with `scan`. Call it before `settling` has seen that scan.
    pub async fn vanished_work(&self, drive: &Drive, scan: &Scan) -> Result<Vanished, Failure> {
        let mut forgotten = self.folder.with(|folder| Ok(folder.store().pending_work(folder.id)?)).await?;
        forgotten.retain(|file| !self.settling.0.contains_key(&file.sample.path));
        let is_gone = |path: &[u8]| !scan.found.contains_key(path) && !scan.is_unseen(path);
        let mut gone = self.unstored_work(drive, is_gone);
        gone.extend(forgotten.iter().filter(|file| is_gone(&file.sample.path)).cloned());
        if gone.is_empty() {
            return Ok(Vanished::default());
        }

        let new_paths = scan.changed.iter().filter(|path| !self.settling.0.contains_key(*path));
        let arrivals =
            Arrivals::new(new_paths.filter_map(|path| Some((&path[..], scan.stat(path)?))), &forgotten);
        let pending = self.settling.0.iter().filter(|(path, _)| !scan.found.contains_key(*path));
        let pending = pending.filter_map(|(path, pending)| Some(sample(path, pending.stat?)));
        let recorded = scan.gone().map(|(path, file)| Sample {
            path: path.clone(),
            bytes: file.bytes,
            modified_ns: file.modified_ns,
        });
        let left = pending.chain(recorded).chain(gone.iter().map(|file| file.sample.clone()));
        let mut moved = BTreeSet::new();
        for file in left.filter(|file| arrivals.include(file)) {
            moved.extend(ancestors(&file.path).map(<[u8]>::to_vec));
        }
        gone.retain(|file| !arrivals.include_pending(file));
        Ok(Vanished { files: gone.into_iter().map(|file| file.sample).collect(), moved })
    }
}

/// An empty file counts until it has settled, because every save begins that way.
fn as_work(path: &Path, pending: &Pending) -> Option<PendingFile> {
    let stat = pending.stat.filter(|stat| is_work(path) && (stat.bytes > 0 || !pending.is_settled))?;
    Some(PendingFile { sample: sample(path, stat), is_settled: pending.is_settled })
}

fn sample(path: &Path, stat: Stat) -> Sample {
    Sample { path: path.clone(), bytes: stat.bytes, modified_ns: stat.modified_ns }
}

/// Whether a file with the name of `sample` is a copy of it.
pub fn is_same(sample: &Sample, bytes: u64, modified_ns: i64) -> bool {
    sample.bytes == bytes && sample.modified_ns.abs_diff(modified_ns) <= TIME_TOLERANCE_NS as u64
}

/// The files that a scan has found at new paths. Cameras reuse their names, so a name alone never proves a move.
#[derive(Default)]
struct Arrivals<'a> {
    /// Name and length of the files that are certainly new at their paths.
    certain: BTreeSet<(&'a [u8], u64)>,
    /// Name, length and modification time of the files that may have been waiting at their paths before the restart.
    uncertain: BTreeSet<(&'a [u8], u64, i64)>,
}

impl<'a> Arrivals<'a> {
    /// `forgotten` are the samples from before a restart.
    fn new(files: impl Iterator<Item = (&'a [u8], Stat)>, forgotten: &[PendingFile]) -> Self {
        let waited_in = BTreeSet::from_iter(forgotten.iter().map(|file| parent(&file.sample.path)));
        let mut arrivals = Self::default();
        for (path, stat) in files {
            if waited_in.contains(parent(path)) {
                arrivals.uncertain.insert((last_name(path), stat.bytes, stat.modified_ns));
            } else {
                arrivals.certain.insert((last_name(path), stat.bytes));
            }
        }
        arrivals
    }

    fn include(&self, file: &Sample) -> bool {
        let name = last_name(&file.path);
        let earliest = (name, file.bytes, file.modified_ns.saturating_sub(TIME_TOLERANCE_NS));
        let latest = (name, file.bytes, file.modified_ns.saturating_add(TIME_TOLERANCE_NS));
        self.certain.contains(&(name, file.bytes)) || self.uncertain.range(earliest..=latest).next().is_some()
    }

    /// A file that was still being written may have grown since.
    fn include_pending(&self, file: &PendingFile) -> bool {
        let name = last_name(&file.sample.path);
        let has_grown = || self.certain.range((name, file.sample.bytes)..=(name, u64::MAX)).next().is_some();
        self.include(&file.sample) || (!file.is_settled && has_grown())
    }
}
