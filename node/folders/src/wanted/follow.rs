//! Brings a job into a folder: from a card, or as other folders have it.
//!
//! A file is replaced only by its recorded descendant. Any other comes beside it. Outside of packages nothing is moved or removed.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::files::{Rank, split};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item, Presence};

use super::FreePaths;
use super::job::{Job, Offer, Source, is_outdated};
use crate::checkout::{Facts, Refusal, Wanted, Wish};
use crate::lineage::{id, includes};
use crate::names::{NameRules, Stems, caseless};
use crate::scan::Scan;
use crate::tree::{
    Path, ancestors, bare, files, is_frame, is_tombstone, join, last_name, package, parent, path_of,
};

/// The scan has to keep the folders of the job's records, and those that get a wish. It may omit the files that [`Job::needs`] refuses.
pub fn follow(scan: &Scan, job: &Job, rules: NameRules, facts: &dyn Facts) -> Wanted {
    let occupied = scan.found.keys().chain(scan.recorded.keys().filter(|key| !is_tombstone(key)));
    let mut placer = Placer {
        scan,
        facts,
        is_asked: job.is_asked,
        rivals: job.rivals(),
        copies: Copies::default(),
        paths: FreePaths::new(scan, rules),
        taken_stems: occupied.map(|path| caseless(split(path).0)).collect(),
        stems: Stems::default(),
        placed: Vec::new(),
        wanted: Wanted::default(),
    };
    for (key, file) in files(&job.own) {
        // The record may have changed since the job was looked up.
        let file = scan.record(key).unwrap_or(file);
        placer.copies.add(path_of(key), file.clone());
        if let Some(other) = &file.other {
            placer.copies.add(key, bare(other, Presence::Missing));
        }
    }
    job.sources.iter().for_each(|source| placer.take(source));
    placer.wanted
}

type Copy = (Path, FileItem);

/// The files of the job that this folder has, had or is about to get.
#[derive(Default)]
struct Copies {
    by_id: BTreeMap<u64, Vec<Copy>>,
    by_name: BTreeMap<Vec<u8>, Vec<Copy>>,
    /// Only a photo is known by its content alone: many sidecars are equal.
    frames: BTreeMap<Hash, Vec<Copy>>,
}

impl Copies {
    fn add(&mut self, path: &[u8], file: FileItem) {
        let copy = (path.to_vec(), file);
        // Most files have one copy, and a first push would make room for four.
        let room_for_one = || Vec::with_capacity(1);
        if is_frame(path) {
            self.frames.entry(copy.1.hash).or_insert_with(room_for_one).push(copy.clone());
        }
        self.by_name.entry(copy.1.name.clone()).or_insert_with(room_for_one).push(copy.clone());
        self.by_id.entry(id(&copy.1)).or_insert_with(room_for_one).push(copy);
    }

    /// The copies of an offered file, in any state; those that are there first. `ids` are those of all offers of its source.
    fn of(&self, offer: &Offer, ids: &BTreeSet<u64>) -> Vec<Copy> {
        let named = self.by_name.get(&offer.file.name).into_iter().flatten();
        let named =
            named.filter(|(_, copy)| copy.hash == offer.file.hash || offer.replaces.contains(&copy.hash));
        let equal = self
            .frames
            .get(&offer.file.hash)
            .into_iter()
            .flatten()
            .filter(|(_, copy)| !ids.contains(&id(copy)));
        let mut all: Vec<Copy> = self
            .by_id
            .get(&id(&offer.file))
            .into_iter()
            .flatten()
            .chain(named)
            .chain(equal)
            .cloned()
            .collect();
        all.sort_by_key(|(_, copy)| copy.presence != Presence::There);
        all
    }
}

struct Placer<'a> {
    scan: &'a Scan,
    facts: &'a dyn Facts,
    is_asked: bool,
    rivals: BTreeMap<u64, Vec<&'a FileItem>>,
    copies: Copies,
    paths: FreePaths,
    /// A stranger's sidecar takes a stem, too: editors would apply it to the new photo.
    taken_stems: BTreeSet<String>,
    stems: Stems,
    /// From the present source.
    placed: Vec<Copy>,
    wanted: Wanted,
}

/// An offer, with its copies here.
type Matched<'a> = (&'a Offer, Vec<Copy>);

impl Placer<'_> {
    fn take(&mut self, source: &Source) {
        let ids: BTreeSet<u64> = source.offers().map(|offer| id(&offer.file)).collect();
        let groups: Vec<(&Path, Vec<Matched<'_>>)> = source
            .groups
            .iter()
            .map(|(stem, offers)| {
                (stem, offers.iter().map(|offer| (offer, self.copies.of(offer, &ids))).collect())
            })
            .collect();
        // Which folder here is which of the source, by the files that both have.
        let mut folders: BTreeMap<&[u8], &[u8]> = BTreeMap::new();
        for (stem, group) in groups.iter().filter(|_| source.is_folder) {
            if let Some((here, copy)) = anchor(group)
                && copy.presence == Presence::There
                && !copy.is_guest
            {
                let known = folders.entry(parent(stem)).or_insert(parent(here));
                if parent(here) == parent(stem) {
                    *known = parent(here);
                }
            }
        }
        for (stem, group) in &groups {
            group.iter().for_each(|(offer, copies)| self.adopt_lineage(offer, copies));
            let news: Vec<&Matched<'_>> =
                group.iter().filter(|(offer, copies)| self.is_news(offer, copies)).collect();
            let Some((first, _)) = news.first() else { continue };
            let their_name = last_name(stem);
            let stem = match anchor(group) {
                Some((_, copy)) if copy.presence != Presence::There && !self.is_asked => continue,
                Some((here, _)) => here.to_vec(),
                None => {
                    let known = ancestors(stem)
                        .find_map(|folder| Some(join(folders.get(folder)?, &stem[folder.len() + 1..])));
                    self.claim(known.as_ref().unwrap_or(stem), first, source.is_folder)
                }
            };
            let package_of = |offer: &Offer| {
                package(&[&stem[..], &offer.ending].concat()).filter(|_| source.is_folder).map(<[u8]>::to_vec)
            };
            for own in BTreeSet::from_iter(news.iter().filter_map(|(offer, _)| package_of(offer))) {
                let members = group.iter().filter(|(offer, _)| package_of(offer).as_ref() == Some(&own));
                let offers = Vec::from_iter(members.map(|(offer, _)| *offer));
                // Renaming one of two rival catalogs makes room for the other.
                let theirs = join(parent(&stem), their_name);
                let is_placed = self.mirror(&stem, &offers, source)
                    || (self.has_room(&theirs, &offers) && self.mirror(&theirs, &offers, source));
                if !is_placed {
                    self.wanted.refused.insert(own, Refusal::Conflict);
                }
            }
            for (offer, copies) in news.into_iter().filter(|(offer, _)| package_of(offer).is_none()) {
                self.place([&stem[..], &offer.ending].concat(), offer, copies);
            }
        }
        for (path, file) in std::mem::take(&mut self.placed) {
            self.taken_stems.insert(caseless(split(&path).0));
            self.copies.add(&path, file);
        }
    }

    /// Takes over the lineage of a later save with the same content, so that the next edit here is no conflict with it.
    fn adopt_lineage(&mut self, offer: &Offer, copies: &[Copy]) {
        for (path, copy) in copies {
            let is_behind = includes(&offer.file, copy) && !includes(copy, &offer.file);
            // Not for pictures: a renamed one has a later lineage so that edits from here do not replace it.
            if is_behind
                && copy.hash == offer.file.hash
                && copy.presence == Presence::There
                && !is_frame(path)
                && self.scan.record(path) == Some(copy)
                && self.scan.unchanged(path).is_some()
            {
                let file = FileItem { lineage: offer.file.lineage.clone(), saved_in: 0, ..copy.clone() };
                self.wanted.edits.insert(path.clone(), Some(Item::File(file)));
            }
        }
    }

    fn is_news(&self, offer: &Offer, copies: &[Copy]) -> bool {
        let is_outdated = is_outdated(&self.rivals, &offer.file);
        let is_here = |copy: &FileItem| {
            includes(copy, &offer.file)
                || (copy.hash == offer.file.hash
                    && (copy.presence != Presence::Removed || offer.file.lineage.is_empty()))
        };
        offer.is_wanted && !is_outdated && !copies.iter().any(|(_, copy)| is_here(copy))
    }

    fn lies_at(&self, path: &[u8], file: &FileItem) -> bool {
        self.scan.record(path).is_none_or(|record| record.hash == file.hash)
            && self.scan.stat(path).is_some_and(|stat| self.facts.holds(path, stat, file))
    }

    /// Whether the file at `path` is the copy of `file` under another of its names. A shoot has a photo twice after one folder
    /// of its card was taken in, and then the whole card.
    fn stands_for(&self, path: &[u8], file: &FileItem) -> bool {
        let is_same = |record: &FileItem| {
            (record.hash, &record.shoot, record.presence) == (file.hash, &file.shoot, Presence::There)
        };
        file.lineage.is_empty() && self.scan.record(path).is_some_and(is_same) && self.lies_at(path, file)
    }

    fn is_taken(&self, stem: &[u8]) -> bool {
        self.taken_stems.contains(&caseless(stem)) || self.scan.omitted.has_stem(stem)
    }

    /// The stem for a group of which nothing is here.
    fn claim(&mut self, stem: &[u8], first: &Offer, is_from_folder: bool) -> Path {
        let held = self.paths.rules.held_path(&[stem, b".x"].concat());
        let stem = held.strip_suffix(b".x").unwrap_or(&held);
        let path = [stem, &first.ending].concat();
        // A file may be named like a folder beside it.
        let is_folder_name =
            self.scan.found.contains_key(stem) && !is_frame(&path) && package(&path).is_none();
        if is_from_folder && (is_folder_name || !self.is_taken(stem)) {
            return stem.to_vec();
        }
        let mut stems = std::mem::take(&mut self.stems);
        let given = stems.claim(stem, |stem| {
            !self.is_taken(stem) || self.lies_at(&[stem, &first.ending].concat(), &first.file)
        });
        self.stems = stems;
        if is_from_folder && given != stem {
            self.taken_stems.insert(caseless(&given));
            self.wanted.beside.push((path, [&given[..], &first.ending].concat()));
        }
        given
    }

    fn place(&mut self, usual: Path, offer: &Offer, copies: &[Copy]) {
        let behind = copies
            .iter()
            .find(|(path, copy)| is_saved_over(offer, path, copy) && !self.wanted.wishes.contains_key(path));
        let path = match behind {
            Some((path, copy))
                if self.scan.record(path) == Some(copy) && copy.presence == Presence::There =>
            {
                // Else it was just edited, moved or removed, and the next snapshot tells which.
                if self.scan.unchanged(path).is_none() {
                    return;
                }
                path.clone()
            }
            Some((_, copy)) if !self.is_asked || copy.presence != Presence::Removed => return,
            _ if self.stands_for(&usual, &offer.file) => return,
            _ if self.lies_at(&usual, &offer.file) && !self.wanted.wishes.contains_key(&usual) => usual,
            _ => {
                let path = self.paths.claim(&usual);
                self.wanted.beside.extend((path != usual).then(|| (usual, path.clone())));
                path
            }
        };
        self.put(path, &offer.file);
    }

    fn put(&mut self, path: Path, file: &FileItem) {
        self.placed.push((path.clone(), file.clone()));
        self.wanted.wishes.insert(path, Wish::Put(Item::File(file.clone())));
    }

    /// Whether a package can have this stem: it is free, or has a part of the package already.
    fn has_room(&self, stem: &[u8], offers: &[&Offer]) -> bool {
        let is_free = self.paths.rules.held_path(stem) == stem && !self.is_taken(stem);
        is_free || offers.iter().any(|offer| self.scan.record(&[stem, &offer.ending].concat()).is_some())
    }

    /// Makes a package as the source has it. Returns false if it has something here that the source does not know.
    fn mirror(&mut self, stem: &[u8], offers: &[&Offer], source: &Source) -> bool {
        let members =
            BTreeMap::from_iter(offers.iter().map(|offer| ([stem, &offer.ending].concat(), *offer)));
        let Some(own) = members.keys().find_map(|path| package(path)) else { return false };
        let is_member = |path: &Path| package(path) == Some(own) && !is_tombstone(path);
        if members.values().any(|offer| !offer.is_wanted)
            || self.scan.changed.iter().chain(self.wanted.wishes.keys()).any(is_member)
        {
            return true;
        }
        let here: BTreeMap<&Path, &FileItem> =
            files(&self.scan.recorded).filter(|(path, _)| is_member(path)).collect();
        let is_known = |(path, copy): (&&Path, &&FileItem)| {
            let is_behind = members
                .get(*path)
                .is_some_and(|offer| offer.file.hash == copy.hash || is_saved_over(offer, path, copy));
            copy.presence == Presence::There
                && (is_behind
                    || (**path != own && source.tombstones.iter().any(|(_, gone)| includes(gone, copy))))
        };
        let is_related = here.is_empty()
            || here.values().any(|copy| {
                members.values().any(|offer| {
                    id(&offer.file) == id(copy)
                        || offer.replaces.contains(&copy.hash)
                        || offer.file.hash == copy.hash
                })
            });
        if !is_related || !here.iter().all(is_known) {
            return false;
        }
        self.wanted.wishes.extend(
            here.keys()
                .filter(|path| !members.contains_key(**path))
                .map(|path| ((*path).clone(), Wish::Remove)),
        );
        for (path, offer) in members {
            if here.get(&path).is_none_or(|copy| copy.hash != offer.file.hash) {
                self.put(path, &offer.file);
            }
        }
        true
    }
}

fn is_saved_over(offer: &Offer, path: &[u8], copy: &FileItem) -> bool {
    if id(copy) == id(&offer.file) {
        return includes(&offer.file, copy);
    }
    offer.replaces.contains(&copy.hash)
        && (copy.lineage.is_empty() || (offer.file.lineage.is_empty() && !is_frame(path)))
}

/// The stem here of a group, however people have moved and renamed it, and the copy that tells.
fn anchor<'a>(group: &'a [Matched<'_>]) -> Option<(&'a [u8], &'a FileItem)> {
    let copies = group.iter().filter_map(|(offer, copies)| Some((offer, copies.first()?)));
    let (offer, (path, copy)) =
        copies.min_by_key(|(_, (path, copy))| (copy.presence != Presence::There, Rank::of(path)))?;
    Some((path.strip_suffix(&offer.ending[..]).unwrap_or(split(path).0), copy))
}
