//! Recognises the library's jobs on a drive by their photos, and tells whether they have files that the library lacks.
//!
//! A drive may hold years of photos, so files are compared by their length first, and camera formats then by their first megabyte.
//! That is enough to raise a gap. Nothing is cleared or erased because of it. All of this blocks.

mod catalogs;
mod listing;
mod new_jobs;

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::fs::Metadata;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use safelight_common::timing;
use safelight_folders::exclude::Exclusions;
use safelight_folders::names::caseless;
use safelight_folders::tree::last_name;
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_proto::id::Hash;
use safelight_store::db::backlog;
use safelight_store::{Store, StoreError};

pub use self::catalogs::is_catalog;
use self::listing::Listing;
use super::fingerprint::{
    Fingerprint, MIN_PHOTO_BYTES, RECENT, Reading, Readings, age, is_picture, is_picture_or_sidecar,
};
use super::sample::{Sample, Sampler};
use crate::workers::vanished::VanishedPhotos;
use crate::workers::watch::departed::MAX_SAMPLES;

const MAX_FOLDERS: usize = 4096;
/// Less than the timeout for a drive.
const MAX_TIME: Duration = Duration::from_secs(10);
/// The number of photos by which a folder is recognised.
const SAMPLE_PHOTOS: usize = 16;
/// Usual names for the part of a job that has its photos, in lower case.
const PHOTO_FOLDERS: [&str; 7] = ["capture", "dcim", "jpeg", "jpg", "originals", "raw", "raws"];

/// The files of a job that the library lacks.
#[derive(Debug, Clone, Default)]
pub struct NewWork {
    pub files: u64,
    /// Not all were written moments ago. Those may be copies in progress, or on a share that another studio watches.
    pub is_settled: bool,
    /// Changes with each further save.
    pub mark: u64,
    /// Some finished files, by which the job is recognised if it is moved into a protected folder.
    pub samples: Vec<backlog::Sample>,
    /// `None` for work that has to be moved instead: loose files in the home folder, and anything in a backup folder.
    pub folder_to_protect: Option<PathBuf>,
}

/// The names of the library's shoots, each as its words. Numbers do not count, since people add and drop dates.
pub struct ShootNames(HashSet<Vec<String>>);

impl FromIterator<String> for ShootNames {
    fn from_iter<T: IntoIterator<Item = String>>(names: T) -> Self {
        Self(names.into_iter().map(|name| words(&name)).filter(|words| !words.is_empty()).collect())
    }
}

impl ShootNames {
    fn include(&self, name: &str) -> bool {
        self.0.contains(&words(name))
    }

    /// Whether `name` has the name of a shoot in it, as `Smith (done)` has `Smith`.
    fn occur_in(&self, name: &str) -> bool {
        let words = words(name);
        (1..=words.len()).any(|count| words.windows(count).any(|run| self.0.contains(run)))
    }
}

fn words(name: &str) -> Vec<String> {
    let all = name.split(|letter: char| !letter.is_alphanumeric());
    all.filter(|word| !word.chars().all(char::is_numeric)).map(str::to_lowercase).collect()
}

pub struct Search<'a> {
    pub store: &'a Store,
    pub shoots: &'a ShootNames,
    pub vanished: VanishedPhotos,
    /// The drive has a protected folder or a backup folder of this library.
    pub is_in_use: bool,
    /// Folders that are not searched.
    pub covered: BTreeSet<PathBuf>,
    /// The jobs that had new work at the last search. They are compared in full, however old that work is by now.
    pub reported: BTreeSet<PathBuf>,
    pub exclusions: Exclusions,
    /// The home folder holds much besides photos, so it is never a job as a whole. Only its loose files can be one.
    pub is_home: bool,
    /// Another studio may be out of touch, so a folder that is no known job may still be one.
    pub takes_sample: bool,
}

pub struct Jobs {
    pub found: BTreeMap<PathBuf, NewWork>,
    pub is_complete: bool,
    /// Of the recently changed folders outside the `found` jobs. Empty unless the search [takes one](Search::takes_sample).
    pub sample: Sample,
}

/// The state of one search.
struct Run<'a> {
    search: &'a Search<'a>,
    top: &'a Path,
    readings: &'a mut Readings,
    /// The file names recorded for each content hash. Cached, because thousands of sidecars can have the same content.
    names: HashMap<Hash, HashSet<String>>,
    deadline: Instant,
}

impl Search<'_> {
    /// The search is breadth-first, so a job is found at its top folder.
    pub fn run(&self, top: &Path, readings: &mut Readings) -> Result<Jobs, StoreError> {
        let deadline = Instant::now() + MAX_TIME;
        let mut run = Run { search: self, top, readings, names: HashMap::new(), deadline };
        let mut sampler = Sampler::default();
        let mut found = BTreeMap::new();
        let mut catalogs = Vec::from_iter(run.hidden_catalog());
        let mut with_new_raws = Vec::new();
        let is_covered = top.ancestors().any(|above| self.covered.contains(above));
        let mut queue = VecDeque::from_iter((!is_covered).then(|| top.to_owned()));
        for _ in 0..MAX_FOLDERS {
            let Some(folder) = queue.pop_front() else { break };
            let listing = run.list(&folder);
            let is_home = folder == top && self.is_home;
            if is_home && (self.reported.contains(top) || run.has_known_photos(&listing.files, false)?) {
                let mut new_work = NewWork::default();
                run.count_new(top, &listing.files, is_picture_or_sidecar, &mut new_work)?;
                found.insert(top.to_owned(), new_work);
            }
            let is_job = !is_home && run.is_job(&folder, &listing)?;
            let new_work = if is_job { run.new_work(&folder, |_| true)? } else { NewWork::default() };
            if run.is_late() {
                found.extend((new_work.files > 0).then_some((folder, new_work)));
                let sample = sampler.finish(found.keys(), self.store, run.readings)?;
                return Ok(Jobs { found, is_complete: false, sample });
            }
            if is_job {
                found.insert(folder, new_work);
                continue;
            }
            catalogs.extend(listing.files.iter().filter(|path| is_catalog(path)).cloned());
            with_new_raws.extend(
                (!is_home && new_jobs::has_new_raws(&folder, &listing.files)).then(|| folder.clone()),
            );
            if self.takes_sample {
                sampler.add(&folder, listing.files);
            }
            if queue.len() < MAX_FOLDERS {
                queue.extend(listing.folders);
            }
        }
        // Any other drive may be a client's or a colleague's.
        let is_owners = !found.is_empty() || self.is_in_use;
        with_new_raws.retain(|_| is_owners);
        for folder in run.beside(&found).into_iter().chain(with_new_raws) {
            if !folder.ancestors().any(|above| above != top && found.contains_key(above)) {
                let new_work = run.new_work(&folder, is_picture)?;
                found.extend((new_work.files > 0).then_some((folder, new_work)));
            }
        }
        catalogs
            .retain(|catalog| !catalog.ancestors().any(|above| above != top && found.contains_key(above)));
        for catalog in catalogs {
            found.extend(run.work_in_catalog(&catalog, is_owners)?.map(|new_work| (catalog, new_work)));
        }
        let sample = sampler.finish(found.keys(), self.store, run.readings)?;
        Ok(Jobs { found, is_complete: !run.is_late(), sample })
    }
}

impl Run<'_> {
    fn is_late(&self) -> bool {
        Instant::now() > self.deadline
    }

    /// A folder with the name of a shoot needs any photo, in it or a level below: keywords may have changed them all. One that only
    /// mentions a shoot needs one of the library's photos. Any other needs a majority, so that a folder of downloads is no job.
    fn is_job(&mut self, folder: &Path, listing: &Listing) -> Result<bool, StoreError> {
        if self.search.reported.contains(folder) || self.has_vanished_photos(&listing.files) {
            return Ok(true);
        }
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        if !self.search.shoots.occur_in(&name) {
            return self.has_known_photos(&listing.files, false);
        }
        let is_namesake = self.search.shoots.include(&name);
        let below = Vec::from_iter(listing.folders.iter().take(SAMPLE_PHOTOS).map(|below| self.list(below)));
        for Listing { files, .. } in [listing].into_iter().chain(&below) {
            if is_namesake && files.iter().any(|path| is_picture(path))
                || self.has_known_photos(files, true)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Once the library has such a photo after all, it says nothing about its folder.
    fn has_vanished_photos(&mut self, files: &[PathBuf]) -> bool {
        let search = self.search;
        files.iter().filter(|path| search.vanished.include(path)).any(|path| {
            path.symlink_metadata().is_ok_and(|meta| matches!(self.is_known(path, &meta), Ok(Some(false))))
        })
    }

    fn has_known_photos(&mut self, files: &[PathBuf], is_one_enough: bool) -> Result<bool, StoreError> {
        let photos = Vec::from_iter(files.iter().filter(|path| is_picture(path)));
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

    /// The other folders in a folder that holds mostly `jobs`, at any depth. They are new jobs, or more parts of one, such as
    /// `Exports` beside `RAW/Camera A`. The top of a drive holds all kinds of things, so only jobs that lie right there count for it.
    fn beside(&self, jobs: &BTreeMap<PathBuf, NewWork>) -> Vec<PathBuf> {
        let mut all = Vec::new();
        let below_top = jobs.keys().filter(|job| *job != self.top);
        let parents = below_top.filter_map(|job| job.parent());
        let above_jobs = parents.flat_map(|parent| {
            parent.ancestors().take_while(move |above| *above == parent || self.is_below_top(above))
        });
        for above in BTreeSet::from_iter(above_jobs) {
            let holds_job = |folder: &PathBuf| {
                jobs.range(folder.clone()..).next().is_some_and(|(job, _)| job.starts_with(folder))
            };
            let (with_jobs, mut others): (Vec<_>, Vec<_>) =
                self.list(above).folders.into_iter().partition(holds_job);
            others.retain(|folder| !self.is_in_volume(folder) && self.list(folder) != Listing::default());
            if with_jobs.len() >= others.len() {
                all.extend(others);
            }
        }
        all
    }

    fn is_below_top(&self, folder: &Path) -> bool {
        folder != self.top && folder.starts_with(self.top)
    }

    /// The folder to protect for `job`. That may be only the part of a job that has its photos, so the folders that merely wrap it
    /// are included: later exports may land in any of them.
    fn folder_to_protect(&self, job: &Path) -> PathBuf {
        let is_wrapper = |folder: &Path| {
            let name = folder.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
            PHOTO_FOLDERS.contains(&name.as_str()) || self.list(folder).folders.len() == 1
        };
        let mut folder = job.parent().filter(|_| job != self.top).unwrap_or(job);
        // The home folder is never protected as a whole.
        let may_include =
            |above: &&Path| self.is_below_top(above) || *above == self.top && !self.search.is_home;
        while let Some(above) = folder.parent().filter(may_include).filter(|_| is_wrapper(folder)) {
            folder = above;
        }
        folder.to_owned()
    }

    fn new_work(&mut self, job: &Path, counts: fn(&Path) -> bool) -> Result<NewWork, StoreError> {
        let mut new_work = NewWork::default();
        let mut folders = vec![job.to_owned()];
        while let Some(folder) = folders.pop().filter(|_| !self.is_late()) {
            let listing = self.list(&folder);
            folders.extend(listing.folders);
            self.count_new(job, &listing.files, counts, &mut new_work)?;
        }
        new_work.folder_to_protect =
            (new_work.files > 0 && !self.is_in_volume(job)).then(|| self.folder_to_protect(job));
        Ok(new_work)
    }

    fn count_new(
        &mut self,
        job: &Path,
        files: &[PathBuf],
        counts: fn(&Path) -> bool,
        new_work: &mut NewWork,
    ) -> Result<(), StoreError> {
        let is_reported = self.search.reported.contains(job);
        for path in files.iter().filter(|path| counts(path)) {
            let Some(meta) = path.symlink_metadata().ok().filter(|meta| meta.len() > 0 && !self.is_late())
            else {
                continue;
            };
            let times = Times::at(path, &meta);
            let is_read = is_reported || age(times.modified_ns) < RECENT;
            let is_new = !self.search.store.has_file_of_length(meta.len())?
                || is_read && self.is_known(path, &meta)? == Some(false);
            if is_new {
                new_work.files += 1;
                new_work.mark = new_work.mark.wrapping_add(times.modified_ns as u64);
                let untouched = age(times.changed_ns).min(age(times.modified_ns));
                new_work.is_settled |= untouched >= timing().file_overdue;
                // A copy in progress only looks new.
                if untouched >= timing().file_settled && new_work.samples.len() < MAX_SAMPLES {
                    let from_job = path.strip_prefix(job.parent().unwrap_or(job)).unwrap_or(path);
                    let path = portable(from_job).into_owned();
                    new_work.samples.push(backlog::Sample {
                        path,
                        bytes: meta.len(),
                        modified_ns: times.modified_ns,
                    });
                }
            }
        }
        Ok(())
    }

    /// `None` if the file is not read.
    fn is_known(&mut self, path: &Path, meta: &Metadata) -> Result<Option<bool>, StoreError> {
        let Some(reading) = self.readings.of(path, meta) else { return Ok(None) };
        let is_stored =
            Fingerprint { bytes: meta.len(), reading: Some(reading) }.is_in_library(self.search.store)?;
        Ok(Some(match reading {
            Reading::Whole(hash) if is_stored && !is_picture(path) => {
                !self.has_only_other_names(path, Hash(hash))?
            }
            _ => is_stored,
        }))
    }

    /// Whether this content was recorded only under other file names. A sidecar's name links it to its photo, so it is new work
    /// even if another photo has an identical sidecar.
    fn has_only_other_names(&mut self, path: &Path, content: Hash) -> Result<bool, StoreError> {
        let names = match self.names.entry(content) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let paths = self.search.store.paths_with(&content)?;
                new.insert(paths.iter().map(|path| caseless(last_name(path))).collect())
            }
        };
        let name = caseless(last_name(&portable(path)));
        Ok(!names.is_empty() && !names.contains(&name) && !names.contains(&without_version_mark(&name)))
    }
}

/// A restore puts further versions beside a file, under names such as `IMG_1 (other edit 2).xmp`.
fn without_version_mark(name: &str) -> String {
    let unmarked =
        name.rsplit_once(" (").and_then(|(stem, rest)| Some([stem, rest.split_once(')')?.1].concat()));
    unmarked.unwrap_or_else(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_named_after_a_shoot_by_whole_words() {
        let shoots = ShootNames::from_iter(["Smith Wedding".to_owned(), "Ng".to_owned()]);
        assert!(shoots.occur_in("2026-06_smith-wedding (done)"));
        assert!(shoots.occur_in("NG"));
        assert!(shoots.include("2026-06 smith wedding") && !shoots.include("Smith Wedding (done)"));
        assert!(!shoots.occur_in("Smith"));
        assert!(!shoots.occur_in("Longing"));
    }

    #[test]
    fn a_restored_version_has_the_name_of_its_file() {
        assert_eq!(without_version_mark("img_1 (other edit 2).xmp"), "img_1.xmp");
        assert_eq!(without_version_mark("smith (done) (earlier 1).cr3.xmp"), "smith (done).cr3.xmp");
        assert_eq!(without_version_mark("img_1.xmp"), "img_1.xmp");
    }
}
