//! Keeps track of the work that waits to be stored, also across a restart, and finds out which of it has vanished.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::Failure;
use safelight_folders::disk::Stat;
use safelight_folders::scan::{Scan, is_work};
use safelight_folders::settling::Pending;
use safelight_folders::tree::{Path, ancestors, is_frame, last_name, parent};
use safelight_store::db::backlog::Sample;
use safelight_store::db::pending::PendingFile;

use super::watcher::Watcher;
use crate::checkout::drive::Drive;

/// Up to this many pending files are all persisted. Of more, one in each subfolder is.
const MAX_LISTED_FILES: usize = 256;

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
            // Files are stored in the order of their paths, so the last one of a subfolder stays pending longest. A photo goes
            // before it, because many sidecars are alike.
            work.sort_by_key(|file| is_frame(&file.sample.path));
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
        let waited_in = BTreeSet::from_iter(forgotten.iter().map(|file| parent(&file.sample.path).to_vec()));
        let is_gone = |path: &[u8]| !scan.found.contains_key(path) && !scan.is_unseen(path);
        let mut gone = self.unstored_work(drive, is_gone);
        gone.extend(forgotten.into_iter().filter(|file| is_gone(&file.sample.path)));
        if gone.is_empty() {
            return Ok(Vanished::default());
        }
        let new_paths = scan.changed.iter().filter(|path| !self.settling.0.contains_key(*path));
        let arrived = Vec::from_iter(new_paths.filter_map(|path| Some(sample(path, scan.stat(path)?))));
        let pending = self.settling.0.iter().filter(|(path, _)| is_gone(path));
        let pending = pending.filter_map(|(path, pending)| Some(sample(path, pending.stat?)));
        let recorded = scan.gone().map(|(path, file)| Sample {
            path: path.clone(),
            bytes: file.bytes,
            modified_ns: file.modified_ns,
        });
        Ok(Vanished::find(gone, pending.chain(recorded).collect(), &arrived, &waited_in))
    }
}

impl Vanished {
    /// `gone` is the unstored work that has left its paths, and `also_left` all other files that have. `arrived` are the files at paths
    /// that this run has not seen before. Those in the subfolders `waited_in` may have been there before a restart.
    ///
    /// Cameras reuse their names, and uncompressed photos and sidecars have equal lengths. So only an equal date proves a move.
    fn find(
        mut gone: Vec<PendingFile>,
        also_left: Vec<Sample>,
        arrived: &[Sample],
        waited_in: &BTreeSet<Path>,
    ) -> Self {
        let folders = BTreeMap::from_iter(arrived.iter().map(|file| (fingerprint(file), parent(&file.path))));
        let left = || gone.iter().map(|file| &file.sample).chain(&also_left);
        // Sidecars of several jobs may be saved in the same second, so photos decide where there are any.
        let had_photos =
            BTreeSet::from_iter(left().filter(|file| is_frame(&file.path)).map(|file| parent(&file.path)));
        let may_prove = |file: &Sample| is_frame(&file.path) || !had_photos.contains(parent(&file.path));
        let mut moved = BTreeSet::new();
        let mut explained = BTreeSet::new();
        for file in left().filter(|file| may_prove(file)) {
            if let Some(folder) = folders.get(&fingerprint(file)) {
                moved.extend(ancestors(&file.path).map(<[u8]>::to_vec));
                explained.insert(*folder);
            }
        }

        // A file that was still being written has another date now, and may have grown.
        let unexplained = arrived.iter().filter(|file| {
            !explained.contains(parent(&file.path)) && !waited_in.contains(parent(&file.path))
        });
        let unexplained = BTreeSet::from_iter(unexplained.map(|file| (last_name(&file.path), file.bytes)));
        gone.retain(|PendingFile { sample, is_settled }| {
            let name = last_name(&sample.path);
            let has_grown =
                !is_settled && unexplained.range((name, sample.bytes)..=(name, u64::MAX)).next().is_some();
            !has_grown && !folders.contains_key(&fingerprint(sample))
        });
        Self { files: gone.into_iter().map(|file| file.sample).collect(), moved }
    }
}

/// Name, length and date, none of which a move within one folder changes.
fn fingerprint(file: &Sample) -> (&[u8], u64, i64) {
    (last_name(&file.path), file.bytes, file.modified_ns)
}

/// An empty file counts until it has settled, because every save begins that way.
fn as_work(path: &Path, pending: &Pending) -> Option<PendingFile> {
    let stat = pending.stat.filter(|stat| is_work(path) && (stat.bytes > 0 || !pending.is_settled))?;
    Some(PendingFile { sample: sample(path, stat), is_settled: pending.is_settled })
}

fn sample(path: &Path, stat: Stat) -> Sample {
    Sample { path: path.clone(), bytes: stat.bytes, modified_ns: stat.modified_ns }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, bytes: u64, modified_ns: i64) -> Sample {
        Sample { path: path.into(), bytes, modified_ns }
    }

    /// The paths of the vanished files whose folders do not count as renamed.
    fn missed(gone: &[Sample], is_settled: bool, arrived: &[Sample]) -> Vec<String> {
        let gone = gone.iter().map(|sample| PendingFile { sample: sample.clone(), is_settled }).collect();
        let Vanished { mut files, moved } = Vanished::find(gone, Vec::new(), arrived, &BTreeSet::new());
        files.retain(|file| !moved.contains(parent(&file.path)));
        files.iter().map(|file| file.path.escape_ascii().to_string()).collect()
    }

    #[test]
    fn a_renamed_job_explains_no_other_job_with_the_same_names_and_lengths() {
        let gone =
            [file("A/1.NEF", 9, 1), file("A/1.xmp", 2, 5), file("B/1.NEF", 9, 2), file("B/1.xmp", 2, 5)];
        let arrived = [file("Smith/1.NEF", 9, 2), file("Smith/1.xmp", 2, 5)];
        for is_settled in [true, false] {
            assert_eq!(missed(&gone, is_settled, &arrived), ["A/1.NEF"]);
        }
    }

    #[test]
    fn only_a_file_that_was_being_written_may_have_grown_in_its_new_folder() {
        let gone = [file("A/1.NEF", 4, 1)];
        let arrived = [file("Smith/1.NEF", 9, 2)];
        assert!(missed(&gone, false, &arrived).is_empty());
        assert_eq!(missed(&gone, true, &arrived), ["A/1.NEF"]);
    }
}
