//! Chooses the few files by which a drive is judged again after it was unplugged. All of this blocks.

use std::cmp::Reverse;
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use safelight_platform::fs::times::Times;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::fingerprint::{
    Fingerprint, MIN_PHOTO_BYTES, RECENT, Readings, age, has_camera_format, is_picture, is_picture_or_sidecar,
};

/// The number of files in each half of a [`Sample`].
const SAMPLE_FILES: usize = 32;
/// A larger file that is not in a camera's format is not read for a [`Sample`]. Its length alone stands for it.
const MAX_SAMPLED_BYTES: u64 = 1 << 20;

/// Files of one drive that the library lacked at its last search.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// One picture from each of several folders. If the library gets one of them, the drive holds a job.
    pub pictures: Vec<Fingerprint>,
    /// The pictures and sidecars that were saved last.
    pub newest: Vec<Fingerprint>,
}

/// The pictures and sidecars that a sample is chosen from. Each list is of one folder, has its newest file first, and is never empty.
#[derive(Default)]
pub struct Sampler(Vec<Vec<Candidate>>);

struct Candidate {
    path: PathBuf,
    meta: Metadata,
    modified_ns: i64,
}

impl Candidate {
    fn can_show_job(&self) -> bool {
        is_picture(&self.path) && self.meta.len() >= MIN_PHOTO_BYTES
    }
}

impl Sampler {
    /// A job that this computer has not heard of was put on the drive recently, so older folders are skipped.
    pub fn add(&mut self, folder: &Path, files: Vec<PathBuf>) {
        if !folder.symlink_metadata().is_ok_and(|meta| age(Times::at(folder, &meta).modified_ns) < RECENT) {
            return;
        }
        let wanted = files.into_iter().filter(|path| is_picture_or_sidecar(path));
        let described = wanted.filter_map(|path| {
            let meta = path.symlink_metadata().ok().filter(|meta| meta.len() > 0)?;
            Some(Candidate { modified_ns: Times::at(&path, &meta).modified_ns, path, meta })
        });
        let mut files = Vec::from_iter(described);
        files.sort_by_key(|file| Reverse(file.modified_ns));
        // The oldest picture is the one most likely to have come with the job.
        let oldest = files.iter().rposition(Candidate::can_show_job).filter(|at| *at >= SAMPLE_FILES);
        let oldest = oldest.map(|at| files.swap_remove(at));
        files.truncate(SAMPLE_FILES);
        files.extend(oldest);
        self.0.extend((!files.is_empty()).then_some(files));
    }

    /// Leaves out the folders within `jobs`, which the search reports itself.
    pub fn finish<'a>(
        self,
        jobs: impl Iterator<Item = &'a PathBuf> + Clone,
        store: &Store,
        readings: &mut Readings,
    ) -> Result<Sample, StoreError> {
        let mut folders = self.0;
        folders.retain(|files| !jobs.clone().any(|job| files[0].path.starts_with(job)));
        folders.sort_by_key(|files| Reverse(files[0].modified_ns));
        let pictures = folders.iter().filter_map(|files| files.iter().rfind(|file| file.can_show_job()));
        let mut newest = Vec::from_iter(folders.iter().flatten());
        newest.sort_by_key(|file| Reverse(file.modified_ns));
        Ok(Sample {
            pictures: unknown_among(pictures, store, readings)?,
            newest: unknown_among(newest.into_iter(), store, readings)?,
        })
    }
}

fn unknown_among<'a>(
    files: impl Iterator<Item = &'a Candidate>,
    store: &Store,
    readings: &mut Readings,
) -> Result<Vec<Fingerprint>, StoreError> {
    let mut unknown = Vec::new();
    for Candidate { path, meta, .. } in files.take(SAMPLE_FILES) {
        let is_cheap = has_camera_format(path) || meta.len() <= MAX_SAMPLED_BYTES;
        let reading = if is_cheap { readings.of(path, meta) } else { None };
        let file = Fingerprint { bytes: meta.len(), reading };
        if !file.is_in_library(store)? {
            unknown.push(file);
        }
    }
    Ok(unknown)
}
