//! Gives a file in a folder of jobs its shoot, and its name there.
//!
//! A folder belongs to a shoot by the files that are at home in it: Safelight put them there, took them in from there, or
//! recognised the folder as a job that was moved (see `recognition`). Photos that people bring from other shoots are guests. They count
//! for a folder only if there are several and it bears their shoot's name.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Presence};

use super::names::{is_named_after, is_year_or_month};
use super::recognition::NewJobs;
use super::shoots::Shoots;
use crate::tree::{ancestors, is_frame, is_within, last_name};

/// The shoot of files that lie in no folder with a name.
const LOOSE: &str = "Working folder";
/// So many of a folder's files are asked what its shoot is called by now.
pub const VOTERS: usize = 15;

/// A recorded file near the new ones.
#[derive(Clone)]
pub struct Neighbour {
    pub path: Vec<u8>,
    /// Only its length, head and hash.
    content: FileItem,
    pub presence: Presence,
    pub shoot: String,
    name: Vec<u8>,
    is_guest: bool,
}

impl Neighbour {
    pub fn new(path: &[u8], file: &FileItem) -> Self {
        Self {
            path: path.to_vec(),
            content: FileItem { bytes: file.bytes, head: file.head, hash: file.hash, ..FileItem::default() },
            presence: file.presence,
            shoot: file.shoot.clone(),
            name: file.name.clone(),
            is_guest: file.is_guest,
        }
    }

    pub fn hash(&self) -> Hash {
        self.content.hash
    }

    /// The folders whose new files join this file's shoot.
    fn speaks_for(&self) -> impl Iterator<Item = &[u8]> {
        let named = ancestors(&self.path).find(|folder| is_named_after(folder, &self.shoot));
        let job = self.path.strip_suffix(self.name.as_slice()).and_then(|top| top.strip_suffix(b"/"));
        let folders = if self.is_guest {
            [named.filter(|_| is_frame(&self.path)), None, None]
        } else {
            [named, job, ancestors(&self.path).next()]
        };
        BTreeSet::from_iter(folders.into_iter().flatten()).into_iter()
    }
}

/// The shoot of a file, and its name there.
#[derive(Debug, Clone)]
pub struct Label {
    pub shoot: String,
    pub name: Vec<u8>,
    pub is_guest: bool,
}

pub struct Labeller<'a, E> {
    /// The shoots that an import would give, by folder. Where there are any, they name new jobs.
    pub jobs: BTreeMap<Vec<u8>, String>,
    library: &'a dyn Shoots<E>,
    /// The most original of the known files, for each stem.
    by_stem: BTreeMap<&'a [u8], &'a Neighbour>,
    /// The same for the files of this round that the library had already.
    recognised: BTreeMap<Vec<u8>, Neighbour>,
    new_jobs: NewJobs<'a, E>,
    /// The files that speak for each folder.
    by_folder: BTreeMap<&'a [u8], Vec<&'a Neighbour>>,
    /// The shoots of the folders that were asked for.
    elected: BTreeMap<Vec<u8>, String>,
    /// Which stem in the folder has a stem of a shoot.
    owners: BTreeMap<(String, Vec<u8>), Vec<u8>>,
    /// For each shoot that was looked at: what the latest version of each content is called.
    shoots: BTreeMap<String, BTreeMap<Hash, Vec<Vec<u8>>>>,
    /// Their paths, by shoot and in lower case.
    spellings: BTreeMap<(String, Vec<u8>), Vec<u8>>,
}

impl<'a, E> Labeller<'a, E> {
    pub fn new(
        library: &'a dyn Shoots<E>,
        known: impl Iterator<Item = &'a Neighbour>,
        new_jobs: NewJobs<'a, E>,
    ) -> Self {
        let mut known: Vec<&Neighbour> =
            known.filter(|file| !file.is_guest || file.presence == Presence::There).collect();
        known.sort_by_cached_key(|file| std::cmp::Reverse((file.presence as u8, Rank::of(&file.path))));
        let mut by_folder: BTreeMap<_, Vec<&Neighbour>> = BTreeMap::new();
        for file in &known {
            file.speaks_for().for_each(|folder| by_folder.entry(folder).or_default().push(file));
        }
        by_folder.retain(|_, files| files.len() > 1 || !files[0].is_guest);
        Self {
            library,
            by_stem: known.iter().map(|file| (split(&file.path).0, *file)).collect(),
            recognised: BTreeMap::new(),
            new_jobs,
            by_folder,
            elected: BTreeMap::new(),
            jobs: BTreeMap::new(),
            owners: BTreeMap::new(),
            shoots: BTreeMap::new(),
            spellings: BTreeMap::new(),
        }
    }

    /// No new file gets a name that one of these has: it would become a version of it.
    pub fn reserve(&mut self, present: impl Iterator<Item = &'a Neighbour>) {
        self.owners.extend(
            present.map(|file| {
                ((file.shoot.clone(), split(&file.name).0.to_vec()), split(&file.path).0.to_vec())
            }),
        );
    }

    /// Labels the file at `path` like its photo, else with the shoot of the photos around it, else with that of its folder.
    pub async fn of(&mut self, path: &[u8]) -> Result<Label, E> {
        let (stem, ending) = split(path);
        if let Some(photo) = self.photo_of(stem).await? {
            let name = self.as_spelled(&photo.shoot, [split(&photo.name).0, ending].concat());
            return Ok(Label { name, ..photo });
        }
        let (shoot, name) = self.by_its_folder(path).await?;
        let owner =
            self.owners.entry((shoot.clone(), split(&name).0.to_vec())).or_insert_with(|| stem.to_vec());
        Ok(Label { shoot, name: if owner == stem { name } else { path.to_vec() }, is_guest: false })
    }

    /// The label under which the shoot of the file at `path` already lists this content.
    pub async fn listed(&mut self, path: &[u8], content: Hash) -> Result<Option<Label>, E> {
        let label = self.of(path).await?;
        let names = self.names_in(&label.shoot, content).await?;
        // Many sidecars are equal, so only a photo is known by its content alone.
        let of_photo = || names.iter().find(|name| last_name(name) == last_name(path)).or(names.first());
        let name =
            names.iter().find(|name| **name == label.name).or_else(|| of_photo().filter(|_| is_frame(path)));
        Ok(name.map(|name| Label { name: name.clone(), ..label }))
    }

    /// Adds a file of this round that the library had already, so that its sidecars follow it.
    pub fn note_recognised(&mut self, file: Neighbour) {
        self.recognised.entry(split(&file.path).0.to_vec()).or_insert(file);
    }

    async fn photo_of(&mut self, stem: &[u8]) -> Result<Option<Label>, E> {
        let recorded = self.by_stem.get(stem).copied();
        let is_more_original = |new: &&Neighbour| {
            recorded.is_none_or(|old| {
                old.presence != Presence::There || Rank::of(&new.path) < Rank::of(&old.path)
            })
        };
        let photo = self.recognised.get(stem).filter(is_more_original).or(recorded);
        let Some(photo) = photo.cloned() else { return Ok(None) };
        let (shoot, name) = self.now(&photo).await?;
        Ok(Some(Label { shoot, name, is_guest: photo.is_guest }))
    }

    async fn by_its_folder(&mut self, path: &[u8]) -> Result<(String, Vec<u8>), E> {
        for folder in ancestors(path).filter(|folder| !is_year_or_month(folder)) {
            if self.by_folder.contains_key(folder) {
                let name = path[self.name_offset(folder)..].to_vec();
                return Ok((self.shoot_of(folder).await?, name));
            }
            if let Some(shoot) = self.new_jobs.shoot_of(folder) {
                return Ok((shoot.to_owned(), path[folder.len() + 1..].to_vec()));
            }
        }
        let (job, proposal) = self.job_of(path);
        let name = path[job.len() + usize::from(!job.is_empty())..].to_vec();
        let shoot = if is_year_or_month(job) { proposal } else { self.new_jobs.name(job, proposal).await? };
        Ok((shoot, name))
    }

    /// The folder of the job that `path` is in, and the shoot that its name proposes.
    fn job_of<'p>(&self, path: &'p [u8]) -> (&'p [u8], String) {
        let mut folders = ancestors(path).chain([&b""[..]]);
        if let Some(imported) = folders.find_map(|folder| Some((folder, self.jobs.get(folder)?.clone()))) {
            return imported;
        }
        let Some(job) = ancestors(path).rfind(|folder| !is_year_or_month(folder)) else {
            return (b"", LOOSE.to_owned());
        };
        // There is a "Wedding" in every year.
        let dated = Some(last_name(job)).filter(|name| name.first().is_some_and(u8::is_ascii_digit));
        (job, String::from_utf8_lossy(dated.unwrap_or(job)).replace('/', " "))
    }

    /// Where the name begins in the path of a new file in `folder`. Beside `Web/a.jpg` it is `Web/b.jpg`, however much later it comes.
    fn name_offset(&self, folder: &[u8]) -> usize {
        let neighbour = self.by_folder[folder].last().filter(|file| !file.is_guest);
        let top = neighbour.and_then(|file| file.path.strip_suffix(file.name.as_slice()));
        // A neighbour that was sorted into a subfolder has kept its name, so its top is not one of the new file.
        let is_above = |top: &&[u8]| top.strip_suffix(b"/").is_some_and(|top| is_within(folder, top));
        top.filter(is_above).map_or(folder.len() + 1, <[u8]>::len)
    }

    /// The shoot that most of a folder's files are in now. One of them may have been split off, or be a logo that many shoots have.
    async fn shoot_of(&mut self, folder: &[u8]) -> Result<String, E> {
        if let Some(shoot) = self.elected.get(folder) {
            return Ok(shoot.clone());
        }
        let mut files = self.by_folder[folder].clone();
        let best = files[files.len() - 1];
        files.retain(|file| file.presence == best.presence && is_frame(&file.path) == is_frame(&best.path));
        let mut votes = BTreeMap::<String, usize>::new();
        let mut voters = 0;
        for file in files.iter().step_by(files.len().div_ceil(VOTERS)) {
            *votes.entry(self.now(file).await?.0).or_default() += 1;
            voters += 1;
        }
        let majority = votes.into_iter().find(|(_, votes)| 2 * votes > voters);
        let shoot = majority.map_or_else(|| best.shoot.clone(), |(shoot, _)| shoot);
        self.elected.insert(folder.to_vec(), shoot.clone());
        Ok(shoot)
    }

    /// Where the library has a known file now: shoots are renamed, merged and split, on any studio.
    async fn now(&mut self, file: &Neighbour) -> Result<(String, Vec<u8>), E> {
        if let Some(name) = self.name_in(&file.shoot, file).await? {
            return Ok((file.shoot.clone(), name));
        }
        for holder in self.library.holding(&file.content).await? {
            if let Some(name) = self.name_in(&holder.shoot, file).await? {
                return Ok((holder.shoot, name));
            }
        }
        Ok((file.shoot.clone(), file.name.clone()))
    }

    async fn name_in(&mut self, shoot: &str, file: &Neighbour) -> Result<Option<Vec<u8>>, E> {
        let names = self.names_in(shoot, file.content.hash).await?;
        Ok(names.iter().find(|name| **name == file.name).or(names.first()).cloned())
    }

    async fn names_in(&mut self, shoot: &str, content: Hash) -> Result<&[Vec<u8>], E> {
        if let Entry::Vacant(slot) = self.shoots.entry(shoot.to_owned()) {
            let names = slot.insert(BTreeMap::new());
            let Some(found) = self.library.named(shoot).await? else { return Ok(&[]) };
            for file in found.files {
                names.entry(file.hash).or_default().push(file.name);
                self.spellings.insert((shoot.to_owned(), file.path.to_ascii_lowercase()), file.path);
            }
        }
        Ok(self.shoots[shoot].get(&content).map_or(&[], Vec::as_slice))
    }

    /// A template may have changed the case of an ending.
    fn as_spelled(&self, shoot: &str, name: Vec<u8>) -> Vec<u8> {
        let known = self.spellings.get(&(shoot.to_owned(), name.to_ascii_lowercase()));
        known.filter(|known| split(known).0 == split(&name).0).cloned().unwrap_or(name)
    }
}
