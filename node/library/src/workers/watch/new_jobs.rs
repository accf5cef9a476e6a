//! Finds the shoot of a job folder that has no records yet.
//!
//! A folder joins a shoot only if both its name and its content agree. So a job that was moved from another folder or computer stays
//! one shoot, and two clients of one name become two. Content alone is not enough: a card that was not formatted brings all of last
//! week's job into the next client's folder.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Content, Failure, blocking};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_folders::tree::{Path, ancestors, is_frame, join, last_name, parent, path_of};
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;

use crate::folders::other_jobs::{is_named_like, is_year_or_month};
use crate::ingest::survey::Source;
use crate::layout::names;
use crate::listing::{Listing, shown};
use crate::lookup::locate::shoots_with;
use crate::shoots::{ShootView, shoot_called, title};
use crate::store::with_store;

/// The number of known files in each folder whose shoots are considered.
const SAMPLES: usize = 4;
/// The number of files whose first bytes are compared with a shoot of the same name.
const MAX_COMPARED: usize = 16;
/// The wait for the file lists of a shoot that another studio has just begun.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(10);

/// The length of a file, and the digest of its first megabyte.
type Fingerprint = (u64, [u8; 16]);

/// The path and content of a new file that the library has.
type Sample<'a> = (&'a [u8], Hash);

/// A file at a path that has no record.
pub struct NewFile {
    pub path: Path,
    pub source: Source,
    /// Its content, if the library has that.
    pub known: Option<Content>,
}

impl NewFile {
    fn fingerprint(&self) -> Option<Fingerprint> {
        self.known.map(|content| (content.bytes, content.head))
    }
}

/// A shoot that a folder may belong to.
struct Candidate {
    view: ShootView,
    contents: HashSet<Fingerprint>,
    photos: usize,
}

impl Candidate {
    async fn load(engine: &Arc<Engine>, name: &str) -> Result<Option<Self>, Failure> {
        let Some(view) = shoot_called(engine, name).await? else { return Ok(None) };
        let listing = Listing::of(engine, &view, Vec::new()).await?;
        let files = Vec::from_iter(listing.files(shown(&view)));
        let contents = files.iter().map(|file| (file.entry().bytes, file.entry().head)).collect();
        let photos = files.iter().filter(|file| is_frame(file.path) && !file.is_earlier).count();
        Ok(Some(Self { view, contents, photos }))
    }

    fn has(&self, file: &NewFile) -> bool {
        file.fingerprint().is_some_and(|fingerprint| self.contents.contains(&fingerprint))
    }
}

pub struct NewJobs<'a> {
    engine: &'a Arc<Engine>,
    /// Sorted by path.
    files: Vec<NewFile>,
    shoots: HashMap<Path, String>,
}

impl<'a> NewJobs<'a> {
    /// Finds the folders among those of `files` that are jobs of known shoots.
    pub async fn recognise(engine: &'a Arc<Engine>, mut files: Vec<NewFile>) -> Result<Self, Failure> {
        files.retain(|file| file.source.len > 0);
        files.sort_by(|one, other| one.path.cmp(&other.path));
        let mut jobs = Self { engine, files, shoots: HashMap::new() };
        let mut matches = Vec::new();
        for (name, samples) in jobs.sampled_shoots().await? {
            let Some(shoot) = Candidate::load(engine, &name).await? else { continue };
            let names = jobs.folder_names(&shoot, &samples).await?;
            let folders = jobs.folders_of(&shoot, &names, &samples);
            matches.extend(folders.into_iter().map(|(folder, shared)| (shared, folder, title(&shoot.view))));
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
    pub async fn name(&mut self, job: &[u8], proposal: String) -> Result<String, Failure> {
        let with_year = String::from_utf8_lossy(job).replace('/', " ");
        let mut plain = [proposal.clone(), with_year].into_iter();
        let mut number = 1;
        loop {
            let name = plain.next().unwrap_or_else(|| {
                number += 1;
                format!("{proposal} ({number})")
            });
            if self.may_use(job, &name).await? {
                self.shoots.insert(job.to_vec(), name.clone());
                return Ok(name);
            }
        }
    }

    /// Whether the shoot `name` is new, or has the files of `job`. Another studio may have stored those a moment ago, from a share
    /// that both protect, so this does not rely on what was known when they were read.
    async fn may_use(&self, job: &[u8], name: &str) -> Result<bool, Failure> {
        if shoot_called(self.engine, name).await?.is_none() {
            return Ok(self.shoots.values().all(|given| normal_name(given) != normal_name(name)));
        }
        self.engine.core.until(CATALOG_TIMEOUT, |node| node.missing_catalogs() == 0).await?;
        crate::index::catch_up(self.engine).await?;
        let Some(shoot) = Candidate::load(self.engine, name).await? else { return Ok(true) };
        let files = self.evidence_in(job);
        // Folders without photos, such as a catalog's, are no client's job.
        if shoot.photos == 0 && files.iter().all(|file| !is_frame(&file.path)) {
            return Ok(true);
        }
        let lengths = HashSet::<u64>::from_iter(shoot.contents.iter().map(|(bytes, _)| *bytes));
        let unsure = files.iter().filter(|file| file.known.is_none() && lengths.contains(&file.source.len));
        let unsure = Vec::from_iter(unsure.take(MAX_COMPARED).map(|file| file.source.clone()));
        let read = |source: Source| Some((source.len, Content::read_head(&source.path).ok()?));
        let heads = blocking(move || Vec::from_iter(unsure.into_iter().filter_map(read))).await;
        let shared = heads.iter().filter(|head| shoot.contents.contains(head)).count()
            + files.iter().filter(|file| shoot.has(file)).count();
        Ok(is_same_job(shared, files.len(), shoot.photos))
    }

    /// The shoots of a few known files from each folder, with those files.
    async fn sampled_shoots(&self) -> Result<BTreeMap<String, Vec<Sample<'_>>>, Failure> {
        let mut by_folder = BTreeMap::<_, Vec<_>>::new();
        for file in &self.files {
            by_folder
                .entry(parent(&file.path))
                .or_default()
                .extend(file.known.map(|known| (&file.path[..], known)));
        }
        let mut shoots = BTreeMap::<_, Vec<_>>::new();
        for mut known in by_folder.into_values().filter(|known| !known.is_empty()) {
            if known.iter().any(|(path, _)| is_frame(path)) {
                known.retain(|(path, _)| is_frame(path));
            }
            for (path, content) in known.iter().step_by(known.len().div_ceil(SAMPLES)) {
                for (shoot, _) in shoots_with(self.engine, *content).await? {
                    shoots.entry(shoot).or_default().push((*path, content.hash));
                }
            }
        }
        Ok(shoots)
    }

    /// The names of `shoot`, and those that its folder was renamed to.
    async fn folder_names(
        &self,
        shoot: &Candidate,
        samples: &[Sample<'_>],
    ) -> Result<BTreeSet<String>, Failure> {
        let contents = BTreeSet::from_iter(samples.iter().map(|(_, content)| *content));
        let histories = with_store(self.engine, move |store| store.keys_with(&contents)).await?;
        let own = names(self.engine, &shoot.view);
        let mut all = own.clone();
        for keys in histories.values() {
            let is_at_home = |file: &FileItem| !file.is_guest && own.contains(&file.shoot);
            let at_home = keys.iter().filter(|(_, past)| {
                past.iter().filter_map(|(_, item)| item.as_ref()?.file()).any(is_at_home)
            });
            all.extend(later_names(&Vec::from_iter(at_home.map(|(key, _)| path_of(key))), &own));
        }
        Ok(all)
    }

    /// The folders above `samples` that are the job of `shoot`, each with the number of files that prove it.
    fn folders_of(
        &self,
        shoot: &Candidate,
        names: &BTreeSet<String>,
        samples: &[Sample<'_>],
    ) -> Vec<(Path, usize)> {
        let is_named = |folder: &&[u8]| {
            !is_year_or_month(folder) && names.iter().any(|name| is_named_like(folder, name))
        };
        let mut found = Vec::new();
        for folder in
            BTreeSet::from_iter(samples.iter().filter_map(|(path, _)| ancestors(path).rfind(is_named)))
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
