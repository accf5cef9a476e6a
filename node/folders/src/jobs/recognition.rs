//! Finds the shoot of a job folder that has no records yet.
//!
//! A folder joins a shoot only if both its name and its content agree. So a job that was moved from another folder or computer stays
//! one shoot, and two clients of one name become two. Content alone is not enough: a card that was not formatted brings all of last
//! week's job into the next client's folder.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::FileItem;

use super::names::{is_default_name, is_named_like, is_year_or_month, job_of, names_for};
use super::shoots::{Fingerprint, Shoot, Shoots};
use crate::names::normal_name;
use crate::tree::{Path, ancestors, is_frame, join, last_name, parent, path_of};

/// The number of known files in each folder whose shoots are considered.
const SAMPLES: usize = 4;
/// The number of files whose first bytes are compared with a shoot of the same name.
const MAX_COMPARED: usize = 16;

/// A file at a path that has no record.
pub struct NewFile {
    pub path: Path,
    pub bytes: u64,
    /// Its reading, if the library has its content.
    pub known: Option<FileItem>,
}

/// A shoot that a folder may belong to.
struct Candidate {
    shoot: Shoot,
    contents: BTreeSet<Fingerprint>,
    photos: usize,
}

impl Candidate {
    fn new(shoot: Shoot) -> Self {
        let contents = shoot.files.iter().map(|file| file.fingerprint).collect();
        let photos = shoot.photos().filter(|file| !file.is_earlier).count();
        Self { shoot, contents, photos }
    }

    fn has(&self, file: &NewFile) -> bool {
        file.known.as_ref().is_some_and(|known| self.contents.contains(&(known.bytes, known.head)))
    }
}

pub struct NewJobs<'a, E> {
    library: &'a dyn Shoots<E>,
    /// Sorted by path.
    files: Vec<NewFile>,
    shoots: BTreeMap<Path, String>,
}

impl<'a, E> NewJobs<'a, E> {
    /// Finds the folders among those of `files` that are jobs of known shoots.
    pub async fn recognise(library: &'a dyn Shoots<E>, mut files: Vec<NewFile>) -> Result<Self, E> {
        files.retain(|file| file.bytes > 0);
        files.sort_by(|one, other| one.path.cmp(&other.path));
        let mut jobs = Self { library, files, shoots: BTreeMap::new() };
        let mut matches = Vec::new();
        for (name, samples) in jobs.sampled_shoots().await? {
            let Some(candidate) = library.named(&name).await?.map(Candidate::new) else { continue };
            let names = jobs.folder_names(&candidate.shoot, &samples).await?;
            for (folder, shared) in jobs.folders_of(&candidate, &names, &samples) {
                matches.push((shared, folder, candidate.shoot.title.clone()));
            }
        }
        // Of several shoots for one folder, the last one counts, which shares the most files with it.
        matches.sort();
        jobs.shoots.extend(matches.into_iter().map(|(_, folder, shoot)| (folder, shoot)));
        Ok(jobs)
    }

    /// The shoot that `folder` was recognised as, or was given by [`Self::name`].
    pub fn shoot_of(&self, folder: &[u8]) -> Option<&str> {
        self.shoots.get(folder).map(String::as_str)
    }

    /// Gives `job` the proposed shoot, unless another job has that. Then its year or a number is added.
    pub async fn name(&mut self, job: &[u8], proposal: String) -> Result<String, E> {
        let mut names = names_for(job, proposal.clone()).skip(1);
        let mut name = proposal;
        while !self.may_use(job, &name).await? {
            name = names.next().unwrap_or_default();
        }
        self.shoots.insert(job.to_vec(), name.clone());
        Ok(name)
    }

    /// Whether the shoot `name` is new, or has the files of `job`. Another studio may have stored those a moment ago, from a share
    /// that both protect, so this does not rely on what was known when they were read.
    async fn may_use(&self, job: &[u8], name: &str) -> Result<bool, E> {
        if self.library.named(name).await?.is_none() {
            return Ok(self.shoots.values().all(|given| normal_name(given) != normal_name(name)));
        }
        self.library.catch_up().await?;
        let Some(shoot) = self.library.named(name).await?.map(Candidate::new) else { return Ok(true) };
        let files = self.evidence_in(job);
        // Folders without photos, such as a catalog's, are no client's job.
        if shoot.photos == 0 && files.iter().all(|file| !is_frame(&file.path)) {
            return Ok(true);
        }
        let lengths = BTreeSet::from_iter(shoot.contents.iter().map(|(bytes, _)| *bytes));
        let unsure = files.iter().filter(|file| file.known.is_none() && lengths.contains(&file.bytes));
        let unsure = Vec::from_iter(unsure.take(MAX_COMPARED).map(|file| file.path.clone()));
        let heads = self.library.fingerprints(unsure).await?;
        let shared = heads.iter().filter(|head| shoot.contents.contains(head)).count()
            + files.iter().filter(|file| shoot.has(file)).count();
        Ok(is_same_job(shared, files.len(), shoot.photos))
    }

    /// The shoots of a few known files from each folder, with those files.
    async fn sampled_shoots(&self) -> Result<BTreeMap<String, Vec<&NewFile>>, E> {
        let mut shoots = BTreeMap::<_, Vec<_>>::new();
        for file in self.samples() {
            let Some(known) = &file.known else { continue };
            for holder in self.library.holding(known).await? {
                shoots.entry(holder.shoot).or_default().push(file);
            }
        }
        Ok(shoots)
    }

    fn samples(&self) -> Vec<&NewFile> {
        let mut by_folder = BTreeMap::<_, Vec<_>>::new();
        for file in self.files.iter().filter(|file| file.known.is_some()) {
            by_folder.entry(parent(&file.path)).or_default().push(file);
        }
        let mut samples = Vec::new();
        for mut known in by_folder.into_values() {
            if known.iter().any(|file| is_frame(&file.path)) {
                known.retain(|file| is_frame(&file.path));
            }
            samples.extend(known.iter().step_by(known.len().div_ceil(SAMPLES)));
        }
        samples
    }

    /// The names of `shoot`, and those that its folder was renamed to.
    async fn folder_names(&self, shoot: &Shoot, samples: &[&NewFile]) -> Result<BTreeSet<String>, E> {
        let contents = BTreeSet::from_iter(samples.iter().filter_map(|file| Some(file.known.as_ref()?.hash)));
        let histories = self.library.keys_with(contents).await?;
        let own = &shoot.names;
        let mut all = own.clone();
        for keys in histories.values() {
            let is_at_home = |file: &FileItem| !file.is_guest && own.contains(&file.shoot);
            let records = keys.iter().flat_map(|(key, past)| {
                past.iter().filter_map(move |(_, item)| Some((path_of(key), item.as_ref()?.file()?)))
            });
            let at_home = Vec::from_iter(records.filter(|(_, file)| is_at_home(file)));
            all.extend(at_home.iter().filter_map(|(path, file)| name_of_job(path, file)));
            all.extend(later_names(&Vec::from_iter(at_home.iter().map(|(path, _)| *path)), own));
        }
        // Every job may have been "untitled folder" once.
        all.retain(|name| !is_default_name(name));
        Ok(all)
    }

    /// The folders above `samples` that are the job of `shoot`, each with the number of files that prove it.
    fn folders_of(
        &self,
        shoot: &Candidate,
        names: &BTreeSet<String>,
        samples: &[&NewFile],
    ) -> Vec<(Path, usize)> {
        let is_named = |folder: &&[u8]| {
            !is_year_or_month(folder) && names.iter().any(|name| is_named_like(folder, name))
        };
        let mut found = Vec::new();
        for folder in
            BTreeSet::from_iter(samples.iter().filter_map(|file| ancestors(&file.path).rfind(is_named)))
        {
            let files = self.evidence_in(folder);
            let shared = files.iter().filter(|file| shoot.has(file)).count();
            found.extend(is_same_job(shared, files.len(), shoot.photos).then(|| (folder.to_vec(), shared)));
        }
        found
    }

    /// The new photos in `folder`, or all its new files if there are none.
    fn evidence_in(&self, folder: &[u8]) -> Vec<&NewFile> {
        let start = join(folder, b"");
        let first = self.files.partition_point(|file| file.path < start);
        let mut files =
            Vec::from_iter(self.files[first..].iter().take_while(|file| file.path.starts_with(&start)));
        if files.iter().any(|file| is_frame(&file.path)) {
            files.retain(|file| is_frame(&file.path));
        }
        files
    }
}

/// The name of the job that a file lies in, if its name in the shoot starts there. That rules out a folder that holds several clients.
fn name_of_job(path: &[u8], file: &FileItem) -> Option<String> {
    let job = job_of(path);
    (join(job, &file.name) == path).then(|| String::from_utf8_lossy(last_name(job)).into_owned())
}

/// The other names of a shoot's folder, from the paths that its files have had: `Smith/RAW/1.CR3` and `Miller/RAW/1.CR3` give "Miller".
fn later_names(paths: &[&[u8]], shoot_names: &BTreeSet<String>) -> Vec<String> {
    let is_named = |folder: &&[u8]| shoot_names.iter().any(|name| is_named_like(folder, name));
    let mut found = Vec::new();
    for path in paths {
        let Some(job) = ancestors(path).rfind(is_named) else { continue };
        let folders = paths.iter().filter_map(|other| other.strip_suffix(&path[job.len()..]));
        // A subfolder that the files were sorted into is no new name.
        let renamed = folders.filter(|folder| parent(folder) == parent(job) && !is_year_or_month(folder));
        found.extend(renamed.map(|folder| String::from_utf8_lossy(last_name(folder)).into_owned()));
    }
    found
}

/// Decides for a folder that has a shoot's name. A single shared file may be a logo, unless little else is there yet.
fn is_same_job(shared: usize, in_folder: usize, in_shoot: usize) -> bool {
    shared > 1 || shared == 1 && (in_folder <= 2 || in_shoot == 1)
}
