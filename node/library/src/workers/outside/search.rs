//! Recognises the library's jobs on a drive by their photos, and tells whether they have files that the library lacks.
//!
//! A drive may hold years of photos, so files are compared by their length first, and then by their first megabyte. That is enough
//! to raise a gap. Nothing is cleared or erased because of it. All of this blocks.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::fs::Metadata;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use safelight_common::Content;
use safelight_core::files::Rank;
use safelight_drive::folder::marker::Marker;
use safelight_folders::exclude::Exclusions;
use safelight_platform::fs::file::is_mount;
use safelight_platform::path::portable;
use safelight_store::{Store, StoreError};

/// Deep enough for `Archive/2026/Weddings/Smith/RAW`.
const MAX_DEPTH: usize = 5;
const MAX_FOLDERS: usize = 4096;
/// Less than the timeout for a drive.
const MAX_TIME: Duration = Duration::from_secs(10);
const MAX_HEADS: usize = 100_000;
/// The number of photos by which a folder is recognised.
const SAMPLE_PHOTOS: usize = 16;
/// Smaller pictures are icons, which many folders share.
const MIN_PHOTO_BYTES: u64 = 256;
/// An older file is not read if the library has one of its length.
const RECENT: Duration = Duration::from_secs(30 * 86_400);

/// The heads of the files that were read, by path, length and modification time.
pub type Heads = HashMap<(PathBuf, u64, Option<SystemTime>), [u8; 16]>;

/// The names of the library's shoots, each as its words.
pub struct ShootNames(HashSet<Vec<String>>);

impl FromIterator<String> for ShootNames {
    fn from_iter<T: IntoIterator<Item = String>>(names: T) -> Self {
        Self(names.into_iter().map(|name| words(&name)).collect())
    }
}

impl ShootNames {
    /// Whether `name` has the name of a shoot in it, as `2026-06 Smith (done)` has `Smith`.
    fn occur_in(&self, name: &str) -> bool {
        let words = words(name);
        (1..=words.len()).any(|count| words.windows(count).any(|run| self.0.contains(run)))
    }
}

fn words(name: &str) -> Vec<String> {
    name.split(|letter: char| !letter.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

pub struct Search<'a> {
    pub store: &'a Store,
    pub shoots: &'a ShootNames,
    /// Folders that are not searched.
    pub covered: BTreeSet<PathBuf>,
    /// The jobs that had new work at the last search. They are compared in full, however old that work is by now.
    pub reported: BTreeSet<PathBuf>,
    pub exclusions: Exclusions,
}

pub struct Jobs {
    /// For each job, whether it has a file that the library lacks.
    pub found: BTreeMap<PathBuf, bool>,
    pub is_complete: bool,
}

#[derive(Default)]
struct Listing {
    folders: Vec<PathBuf>,
    /// Photos, films and sidecars.
    files: Vec<PathBuf>,
}

/// The state of one search.
struct Run<'a> {
    search: &'a Search<'a>,
    top: &'a Path,
    heads: &'a mut Heads,
    deadline: Instant,
}

impl Search<'_> {
    /// The search is breadth-first, so a job is found at its top folder.
    pub fn run(&self, top: &Path, heads: &mut Heads) -> Result<Jobs, StoreError> {
        let mut run = Run { search: self, top, heads, deadline: Instant::now() + MAX_TIME };
        let mut found = BTreeMap::new();
        let is_covered = top.ancestors().any(|above| self.covered.contains(above));
        let mut queue = VecDeque::from_iter((!is_covered).then(|| (top.to_owned(), 0)));
        for _ in 0..MAX_FOLDERS {
            let Some((folder, depth)) = queue.pop_front() else { break };
            let listing = run.list(&folder);
            let is_job = depth > 0 && run.is_job(&folder, &listing)?;
            let has_new_work = is_job && run.has_new_work(&folder)?;
            if run.is_late() {
                found.extend(has_new_work.then_some((folder, true)));
                return Ok(Jobs { found, is_complete: false });
            }
            if is_job {
                found.insert(folder, has_new_work);
            } else if depth < MAX_DEPTH && queue.len() < MAX_FOLDERS {
                queue.extend(listing.folders.into_iter().map(|below| (below, depth + 1)));
            }
        }
        Ok(Jobs { found, is_complete: true })
    }
}

impl Run<'_> {
    fn is_late(&self) -> bool {
        Instant::now() > self.deadline
    }

    /// Leaves out what a watcher would leave out, and follows no link.
    fn list(&self, folder: &Path) -> Listing {
        let mut listing = Listing::default();
        let is_volume = folder != self.top && matches!(Marker::read(folder), Ok(Some(_)));
        if is_volume || folder != self.top && is_mount(folder) {
            return listing;
        }
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            let Ok(kind) = entry.file_type() else { continue };
            let path = entry.path();
            let name = portable(path.strip_prefix(self.top).unwrap_or(&path)).to_vec();
            let is_wanted = kind.is_dir() || kind.is_file() && Rank::of(&name) < Rank::Other;
            if is_wanted
                && self.search.exclusions.rule(&name, kind.is_dir()).is_none()
                && !self.search.covered.contains(&path)
            {
                if kind.is_dir() { listing.folders.push(path) } else { listing.files.push(path) }
            }
        }
        listing
    }

    /// A folder with the name of a shoot needs one of the library's photos, in it or a level below. Any other needs a majority, so
    /// that a folder of downloads is no job.
    fn is_job(&mut self, folder: &Path, listing: &Listing) -> Result<bool, StoreError> {
        if self.search.reported.contains(folder) {
            return Ok(true);
        }
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let is_named = self.search.shoots.occur_in(&name);
        if self.has_known_photos(&listing.files, is_named)? {
            return Ok(true);
        }
        for below in listing.folders.iter().filter(|_| is_named).take(SAMPLE_PHOTOS) {
            if self.has_known_photos(&self.list(below).files, true)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn has_known_photos(&mut self, files: &[PathBuf], is_one_enough: bool) -> Result<bool, StoreError> {
        let photos = Vec::from_iter(
            files.iter().filter(|path| Rank::of(path.as_os_str().as_encoded_bytes()) < Rank::Sidecar),
        );
        // Spread out, since new exports are often listed together.
        let spread = photos.iter().step_by(photos.len().div_ceil(SAMPLE_PHOTOS).max(1));
        let sample = spread.filter_map(|path| Some((path, path.symlink_metadata().ok()?)));
        let sample = Vec::from_iter(sample.filter(|(_, meta)| meta.len() >= MIN_PHOTO_BYTES));
        let mut alike = Vec::new();
        for (path, meta) in &sample {
            if self.search.store.has_file_of_length(meta.len())? {
                alike.push((path, meta));
            }
        }
        if !is_one_enough && 2 * alike.len() < sample.len() {
            return Ok(false);
        }
        for (path, meta) in alike {
            if self.is_known(path, meta)? == Some(true) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn has_new_work(&mut self, job: &Path) -> Result<bool, StoreError> {
        let is_reported = self.search.reported.contains(job);
        let mut folders = vec![job.to_owned()];
        while let Some(folder) = folders.pop() {
            let listing = self.list(&folder);
            folders.extend(listing.folders);
            for path in listing.files {
                if self.is_late() {
                    return Ok(false);
                }
                let Ok(meta) = path.symlink_metadata() else { continue };
                let age = meta.modified().ok().and_then(|time| time.elapsed().ok());
                let is_read = is_reported || age.is_none_or(|age| age < RECENT);
                if !self.search.store.has_file_of_length(meta.len())?
                    || is_read && self.is_known(&path, &meta)? == Some(false)
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// `None` if the file is not read, such as one that is only in a cloud.
    fn is_known(&mut self, path: &Path, meta: &Metadata) -> Result<Option<bool>, StoreError> {
        let key = (path.to_owned(), meta.len(), meta.modified().ok());
        let Some(head) = self.heads.get(&key).copied().or_else(|| Content::read_head(path).ok()) else {
            return Ok(None);
        };
        if self.heads.len() < MAX_HEADS {
            self.heads.insert(key, head);
        }
        self.search.store.has_file_like(meta.len(), head).map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_named_after_a_shoot_by_whole_words() {
        let shoots = ShootNames::from_iter(["Smith Wedding".to_owned(), "Ng".to_owned()]);
        assert!(shoots.occur_in("2026-06_smith-wedding (done)"));
        assert!(shoots.occur_in("NG"));
        assert!(!shoots.occur_in("Smith"));
        assert!(!shoots.occur_in("Longing"));
    }
}
