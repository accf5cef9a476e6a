//! Labels the files that a round has to store with their shoots and names.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Presence};

pub use super::labels::Label;
use super::labels::{Labeller, Neighbour, VOTERS};
use super::names::{is_year_or_month, job_of};
use super::recognition::{NewFile, NewJobs};
use super::shoots::Shoots;
use crate::scan::Scan;
use crate::settling::{Reading, Settling};
use crate::snapshot::Snapshot;
use crate::tree::{Path, Tree, apply, files, has_vanished_here, is_frame, on_disk, package, parent, path_of};

/// One round in a folder of jobs.
pub struct Arrivals<'a> {
    pub scan: &'a Scan,
    pub settling: &'a Settling,
    pub next: &'a Snapshot,
    /// In the working folder, a copy of another shoot's photo is a guest. In a watched folder it joins its job's shoot.
    pub is_working_folder: bool,
    /// The owner has accepted the present changes.
    pub is_accepted: bool,
}

/// The records that tell where a round's files belong.
pub struct Surroundings {
    neighbours: Vec<Neighbour>,
    /// The new photos whose content lies elsewhere in this folder. Each is a file of its own, with edits of its own.
    copies: BTreeSet<Path>,
    /// The folders in which that content is recorded.
    pub copied_from: BTreeSet<Path>,
}

impl Surroundings {
    /// The contents that these records have.
    pub fn contents(&self) -> BTreeSet<Hash> {
        self.present().map(Neighbour::hash).collect()
    }

    fn present(&self) -> impl Iterator<Item = &Neighbour> {
        self.neighbours.iter().filter(|file| file.presence != Presence::Removed)
    }
}

#[derive(Default)]
pub struct Labels {
    /// The files that need no storing, because their shoot lists them. Each has its reading, marked as stored.
    pub listed: BTreeMap<Path, Reading>,
    /// All others that are not stored yet.
    pub to_store: BTreeMap<Path, Label>,
}

impl Arrivals<'_> {
    /// The jobs with files that belong to no recorded photo.
    pub fn jobs_with_new_stems(&self) -> BTreeSet<Path> {
        let live = files(&self.scan.recorded).filter(|(_, file)| file.presence != Presence::Removed);
        let stems = BTreeSet::from_iter(live.map(|(path, _)| split(path).0));
        let with_new_stems = self.next.to_store.iter().filter(|(path, _)| !stems.contains(split(path).0));
        with_new_stems.map(|(path, _)| job_of(path).to_vec()).collect()
    }

    /// The contents of the new photos that the library has.
    pub fn known_contents(&self) -> BTreeSet<Hash> {
        self.known_photos().map(|(_, content)| content).collect()
    }

    /// `records` are those in [`Self::jobs_with_new_stems`], and those of [`Self::known_contents`] anywhere in the folder.
    pub fn surroundings(&self, records: Tree) -> Surroundings {
        let mut tree = self.scan.recorded.clone();
        tree.extend(records);
        apply(&mut tree, self.next.edits.clone());

        // Once a whole job has left, new photos at its path may be another client's. Accepting damage removes a job's records, too,
        // but then the photos are its own.
        // Files that have vanished may have been moved, and count only if a new photo replaces one, as a DNG does its RAW.
        let new_stems = BTreeSet::from_iter(self.added().map(|path| split(path).0));
        let live = tree.iter().filter(|(path, item)| {
            item.file().is_some_and(|file| file.presence != Presence::Removed)
                && (!has_vanished_here(item) || new_stems.contains(split(path).0))
        });
        let live_jobs = BTreeSet::from_iter(live.map(|(path, _)| job_of(path)));
        let mut ended_jobs =
            BTreeSet::from_iter(self.added().filter(|path| is_frame(path)).map(|path| job_of(path)));
        ended_jobs.retain(|job| !self.is_accepted && !live_jobs.contains(job) && !is_year_or_month(job));
        let neighbours = files(&tree)
            .filter(|(key, _)| !ended_jobs.contains(job_of(path_of(key))))
            .map(|(key, file)| Neighbour::new(path_of(key), on_disk(file).unwrap_or(file)));

        let known = self.known_contents();
        let originals =
            files(&tree).filter(|(_, file)| file.presence == Presence::There && known.contains(&file.hash));
        let mut here = BTreeSet::from_iter(files(&tree).filter_map(|(_, file)| Some(on_disk(file)?.hash)));
        let copies = self.known_photos().filter(|(_, content)| !here.insert(*content));
        Surroundings {
            neighbours: neighbours.collect(),
            copies: copies.map(|(path, _)| path.clone()).collect(),
            copied_from: originals.map(|(path, _)| parent(path).to_vec()).collect(),
        }
    }

    /// `imported` are the shoots that an import would give, by folder. Where there are any, they name new jobs.
    pub async fn label<E>(
        &self,
        around: &Surroundings,
        imported: BTreeMap<Path, String>,
        library: &dyn Shoots<E>,
    ) -> Result<Labels, E> {
        let new_jobs = NewJobs::recognise(library, self.new_files()).await?;
        let mut labeller = Labeller::new(library, around.neighbours.iter(), new_jobs);
        labeller.reserve(around.present());
        labeller.jobs = imported;

        let mut labels = Labels::default();
        let mut votes = BTreeMap::new();
        for (path, read) in self.maybe_listed(around) {
            let mut label = labeller.listed(path, read.file.hash).await?;
            if label.is_none() && self.is_working_folder && is_frame(path) {
                let mut holders = library.holding(&read.file).await?;
                holders.retain(|holder| holder.is_readable);
                // A photo of an unformatted card is in two shoots. Its sidecars must go to the one that its neighbours came from.
                let job = job_of(path);
                if holders.len() > 1 && !votes.contains_key(job) {
                    votes.insert(job, self.shoots_of_photos_in(job, around, library).await?);
                }
                let votes_for = |shoot: &String| votes.get(job).and_then(|votes| votes.get(shoot)).copied();
                let shoots = holders.into_iter().map(|holder| holder.shoot);
                let shoot = shoots.min_by_key(|shoot| (Reverse(votes_for(shoot)), shoot.clone()));
                label = shoot.map(|shoot| Label { shoot, name: path.clone(), is_guest: true });
            }
            let Some(Label { shoot, name, is_guest }) = label else { continue };
            let file = FileItem { shoot, name, is_guest, ..read.file.clone() };
            labeller.note_recognised(Neighbour::new(path, &file));
            labels.listed.insert(path.clone(), Reading { file, is_stored: true, ..*read });
        }
        for file in self.edited_on_the_way() {
            labeller.note_recognised(file);
        }
        for (path, _) in &self.next.to_store {
            let is_stored = self.settling.reading(path).is_some_and(|read| read.is_stored);
            if !is_stored && !labels.listed.contains_key(path) {
                labels.to_store.insert(path.clone(), labeller.of(path).await?);
            }
        }
        Ok(labels)
    }

    /// Counts the photos in `job` by their shoots: the recorded ones, and a sample of the new ones that the library has.
    async fn shoots_of_photos_in<E>(
        &self,
        job: &[u8],
        around: &Surroundings,
        library: &dyn Shoots<E>,
    ) -> Result<BTreeMap<String, usize>, E> {
        let mut counts = BTreeMap::<_, usize>::new();
        for file in around.present().filter(|file| is_frame(&file.path) && job_of(&file.path) == job) {
            *counts.entry(file.shoot.clone()).or_default() += 1;
        }
        let new = self.added().filter(|path| is_frame(path) && job_of(path) == job);
        let new = Vec::from_iter(new.filter_map(|path| self.known(path)));
        for read in new.iter().step_by(new.len().div_ceil(VOTERS).max(1)) {
            for holder in library.holding(&read.file).await? {
                *counts.entry(holder.shoot).or_default() += 1;
            }
        }
        Ok(counts)
    }

    /// The content of a file that is or was recorded at `path`.
    pub fn earlier_at(&self, path: &Path) -> Option<Hash> {
        let mut records =
            self.scan.recorded.range(path.clone()..).take_while(|(key, _)| path_of(key) == &path[..]);
        records.find_map(|(_, item)| Some(item.file()?.hash))
    }

    /// The reading of a file whose content the library has.
    pub fn known(&self, path: &[u8]) -> Option<&Reading> {
        self.settling.reading(path).filter(|read| read.is_known && read.file.bytes > 0)
    }

    /// The files to store that are no edits.
    fn added(&self) -> impl Iterator<Item = &Path> {
        let to_store = self.next.to_store.iter();
        to_store
            .filter(|(path, before)| before.is_none() && self.scan.record(path).is_none())
            .map(|(path, _)| path)
    }

    fn known_photos(&self) -> impl Iterator<Item = (&Path, Hash)> {
        self.added()
            .filter(|path| is_frame(path))
            .filter_map(|path| Some((path, self.known(path)?.file.hash)))
    }

    fn new_files(&self) -> Vec<NewFile> {
        let new_file = |path: &Path| NewFile {
            path: path.clone(),
            bytes: self.scan.stat(path).unwrap_or_default().bytes,
            known: self.known(path).map(|read| read.file.clone()),
        };
        self.added().map(new_file).collect()
    }

    /// The new files that their shoot may list already, photos before their sidecars.
    fn maybe_listed(&self, around: &Surroundings) -> Vec<(&Path, &Reading)> {
        // A sidecar that is put back by hand is stored, so that it becomes the latest version again.
        let is_put_back = |path: &Path| !is_frame(path) && self.earlier_at(path).is_some();
        let added = self.added().filter(|path| !around.copies.contains(*path) && !is_put_back(path));
        let mut known = Vec::from_iter(added.filter_map(|path| Some((path, self.known(path)?))));
        known.sort_by_key(|(path, _)| Rank::of(path));
        known
    }

    /// The photos and catalogs that were moved and edited at once, with their old labels. Each is a version of what it was.
    fn edited_on_the_way(&self) -> Vec<Neighbour> {
        let gone = BTreeMap::from_iter(self.scan.gone().map(|(_, file)| (file.hash, file)));
        let edited = self.next.to_store.iter().filter(|(path, _)| is_frame(path) || package(path).is_some());
        edited.filter_map(|(path, before)| Some(Neighbour::new(path, gone.get(before.as_ref()?)?))).collect()
    }
}
