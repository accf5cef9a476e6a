//! A job as the folders of all studios have it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Presence, Suspicion};

use crate::lineage::{id, includes};
use crate::tree::{Path, Tree, bare, files, is_frame, is_suspected, is_tombstone, package, path_of, sound};
use crate::view::latest;

/// A file of the job, and where it lies in its source.
#[derive(Debug, Clone)]
pub struct Offer {
    /// What its path has behind the stem of its group.
    pub ending: Vec<u8>,
    pub file: FileItem,
    /// Else it only tells where the others of its group belong.
    pub is_wanted: bool,
    /// The contents that its shoot has recorded it as saved over. That counts for files that have no lineage in common.
    pub replaces: Vec<Hash>,
}

#[derive(Debug, Clone, Default)]
pub struct Source {
    /// Files that belong together, each group with the stem of its paths.
    pub groups: Vec<(Path, Vec<Offer>)>,
    /// Its paths are those of a folder, and not from a template.
    pub is_folder: bool,
    pub tombstones: Vec<(Path, FileItem)>,
}

impl Source {
    /// The part of a folder's tree that belongs to the job. Of a damaged file it offers the sound state.
    pub fn of(tree: Tree) -> Self {
        let tree = latest(tree);
        let records = files(&tree).map(|(key, file)| {
            (
                path_of(key).to_vec(),
                if is_suspected(file, Suspicion::Damaged) { sound(file) } else { file }.clone(),
            )
        });
        let (tombstones, live) = records.partition(|(_, file)| file.presence == Presence::Removed);
        Self { tombstones, ..Self::grouped(live) }
    }

    fn grouped(files: Vec<(Path, FileItem)>) -> Self {
        let mut groups: BTreeMap<Path, Vec<Offer>> = BTreeMap::new();
        for (path, file) in files {
            let (stem, ending) = path.split_at(split(package(&path).unwrap_or(&path)).0.len());
            let offer = Offer {
                ending: ending.to_vec(),
                file: bare(&file, Presence::There),
                is_wanted: true,
                replaces: Vec::new(),
            };
            // Most groups have one or two files, and a first push would make room for four.
            groups.entry(stem.to_vec()).or_insert_with(|| Vec::with_capacity(1)).push(offer);
        }
        Self { groups: groups.into_iter().collect(), is_folder: true, tombstones: Vec::new() }
    }

    pub fn offers(&self) -> impl Iterator<Item = &Offer> {
        self.groups.iter().flat_map(|(_, offers)| offers)
    }

    fn has_any_of_the_job(&self) -> bool {
        self.offers().any(|offer| !offer.file.is_guest)
    }

    /// False if the job was taken out of that folder, even if a catalog or a note was left behind. Then its tombstones are no rejects.
    pub fn has_the_job(&self) -> bool {
        let has_photo = self.offers().any(|offer| !offer.file.is_guest && is_frame(&offer.ending));
        let had_photo = self.tombstones.iter().any(|(path, file)| !file.is_guest && is_frame(path));
        has_photo || (self.has_any_of_the_job() && !had_photo)
    }
}

pub struct Job {
    /// Its records in this folder.
    pub own: Tree,
    /// Where two lay a file out differently, the first counts.
    pub sources: Vec<Source>,
    /// A person has asked for it.
    pub is_asked: bool,
}

impl Job {
    /// From its records in this folder and in others. Who asks for a job that no folder has any more gets all that was removed.
    pub fn new(mut own: Tree, others: Vec<Tree>, is_asked: bool) -> Self {
        let mut sources: Vec<Source> = others.into_iter().map(Source::of).collect();
        let here = Source::of(own.clone());
        if is_asked && !here.has_the_job() {
            own.retain(|key, _| !is_tombstone(key));
            if !sources.iter().any(Source::has_the_job) {
                let removed = Vec::from_iter(
                    [&here]
                        .into_iter()
                        .chain(&sources)
                        .map(|source| Source::grouped(source.tombstones.clone())),
                );
                sources.extend(removed);
            }
        }
        Self { own, sources, is_asked }
    }

    /// Adds the work that was done in folders which the whole job has left since, such as edits on a laptop that was then cleared.
    /// `trees` are the job's last states there. Only the `latest` versions count, and none that a folder with the job has or has culled.
    pub fn add_put_away(&mut self, trees: Vec<Tree>, latest: &BTreeSet<Hash>) {
        let here = Source::of(self.own.clone());
        let mut kept = BTreeSet::new();
        let mut culled = BTreeSet::new();
        for source in self.sources.iter().chain([&here]).filter(|source| source.has_the_job()) {
            kept.extend(source.offers().map(|offer| offer.file.hash));
            culled.extend(source.tombstones.iter().map(|(_, file)| file.hash));
        }
        let culled = &culled - &kept;
        let new = &(latest - &kept) - &culled;
        let is_new = |offer: &Offer| new.contains(&offer.file.hash);
        for mut source in trees.into_iter().map(Source::of) {
            for (stem, offers) in &mut source.groups {
                let is_in_package = |offer: &Offer| package(&[&stem[..], &offer.ending].concat()).is_some();
                // A package comes as a whole.
                let has_new_package = offers.iter().any(|offer| is_in_package(offer) && is_new(offer));
                let has_culled_photo =
                    offers.iter().any(|offer| is_frame(&offer.ending) && culled.contains(&offer.file.hash));
                for offer in offers {
                    offer.is_wanted = !has_culled_photo
                        && if is_in_package(offer) { has_new_package } else { is_new(offer) };
                }
            }
            self.sources.push(source);
        }
    }

    /// Tells the unchanged files whose records [`follow`](super::follow) depends on. Of the others it needs only the names.
    pub fn needs(&self) -> impl Fn(&[u8], &FileItem) -> bool + use<> {
        let paths = BTreeSet::from_iter(self.own.keys().map(|key| path_of(key).to_vec()));
        let contents =
            BTreeSet::from_iter(self.sources.iter().flat_map(Source::offers).map(|offer| offer.file.hash));
        move |path, file| contents.contains(&file.hash) || paths.contains(path)
    }

    /// Its files as they are now, with their paths: without the rejects, and without copies that are behind. Empty where no
    /// folder has the job.
    pub fn today(&self) -> Vec<(Path, &FileItem)> {
        let rivals = self.rivals();
        let all = self.groups().flat_map(|(stem, offers)| {
            offers.iter().map(|offer| ([&stem[..], &offer.ending].concat(), &offer.file))
        });
        all.filter(|(_, file)| !is_outdated(&rivals, file)).collect()
    }

    /// The same for a computer whose own folders have the job as `here`. Their names and rejects go first, and what other
    /// studios have saved follows its photo.
    pub fn seen_from<'a>(&'a self, here: &'a Self) -> Vec<(Path, &'a FileItem)> {
        let (mut files, rivals) = (here.today(), self.rivals());
        let known = BTreeSet::from_iter(files.iter().map(|&(_, file)| (file.hash, &file.name)));
        let stems = BTreeMap::from_iter(
            here.groups()
                .rev()
                .flat_map(|(stem, offers)| offers.iter().map(move |offer| (id(&offer.file), stem))),
        );
        let removed =
            here.sources.iter().filter(|source| source.has_the_job()).flat_map(|source| &source.tombstones);
        let culled =
            BTreeSet::from_iter(removed.map(|(_, file)| id(file)).filter(|id| !stems.contains_key(id)));
        for (stem, offers) in self.groups() {
            let (rejects, mut kept): (Vec<_>, Vec<_>) =
                offers.iter().partition(|offer| culled.contains(&id(&offer.file)));
            let has_frame = |offers: &[&Offer]| offers.iter().any(|offer| is_frame(&offer.ending));
            if has_frame(&rejects) && !has_frame(&kept) {
                continue;
            }
            kept.sort_by_key(|offer| Rank::of(&offer.ending));
            let stem = kept.iter().find_map(|offer| stems.get(&id(&offer.file)).copied()).unwrap_or(stem);
            kept.retain(|Offer { file, .. }| {
                !known.contains(&(file.hash, &file.name)) && !is_outdated(&rivals, file)
            });
            files.extend(kept.into_iter().map(|offer| ([&stem[..], &offer.ending].concat(), &offer.file)));
        }
        files
    }

    fn groups(&self) -> impl DoubleEndedIterator<Item = &(Path, Vec<Offer>)> {
        self.sources.iter().filter(|source| source.has_any_of_the_job()).flat_map(|source| &source.groups)
    }

    /// The states that make an offer out of date, by id: later ones, and those that were culled.
    pub(super) fn rivals(&self) -> BTreeMap<u64, Vec<&FileItem>> {
        let mut rivals: BTreeMap<u64, Vec<&FileItem>> = BTreeMap::new();
        for source in self.sources.iter().filter(|source| source.has_any_of_the_job()) {
            let mut live: BTreeMap<u64, Vec<&FileItem>> = BTreeMap::new();
            source.offers().for_each(|offer| live.entry(id(&offer.file)).or_default().push(&offer.file));
            // A folder that keeps an earlier state of a file, too, means to have it.
            let is_alone = |file: &&FileItem| {
                live.get(&id(file)).into_iter().flatten().all(|kept| kept == file || !includes(file, kept))
            };
            let offered = source.offers().filter(|offer| offer.is_wanted).map(|offer| &offer.file);
            let rejects = if source.has_the_job() { &source.tombstones[..] } else { &[] };
            for file in offered.chain(rejects.iter().map(|(_, file)| file)).filter(is_alone) {
                rivals.entry(id(file)).or_default().push(file);
            }
        }
        rivals
    }
}

pub(super) fn is_outdated(rivals: &BTreeMap<u64, Vec<&FileItem>>, file: &FileItem) -> bool {
    let mut rivals = rivals.get(&id(file)).into_iter().flatten();
    rivals
        .any(|rival| includes(rival, file) && (rival.presence == Presence::Removed || !includes(file, rival)))
}
