//! Decides which file an entry is. A studio does that when it takes the file in, and records it. Readers follow the record, and
//! decide only what has none, or what two computers recorded under one name without knowing of each other.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::catalog::{Catalog, Counts, Identity};

use super::Clock;
use super::endings::{Rank, is_litter, is_raw, is_recording, split, with_mark};
use super::evidence::{Evidence, NoEvidence};
use super::sameness::is_version;
use super::shelf::{Arrival, File, Shelf, UNRECORDED};
use super::structure::InStructure;
use super::traits::Traits;

/// Files of one source that share a stem, the most original first. Each has its number among all arrivals.
type Group<'r, 'a> = Vec<(usize, &'r Arrival<'a>)>;

struct Decision {
    file: usize,
    counts: Counts,
    displaces: bool,
    is_double: bool,
}

/// The state of one ingest.
struct Deciding<'r> {
    writer: u64,
    evidence: &'r dyn Evidence,
    /// Stems that arrivals ask for. No other file gets one of them for its own.
    coming: BTreeSet<Vec<u8>>,
    decided: BTreeMap<usize, Decision>,
}

impl Shelf {
    /// Records in a new list which file each entry is, and puts the files on the shelf. `writer` stands for this computer.
    pub fn take_in(&mut self, catalog: &mut Catalog, writer: u64, evidence: &dyn Evidence, clock: Clock<'_>) {
        let ingested_ms = catalog.ingested_ms;
        let entries = (0..)
            .zip(&catalog.entries)
            .map(|(at, entry)| Arrival::of_entry(entry, (usize::MAX, at), ingested_ms, clock));
        let mut arrivals: Vec<_> = entries
            .chain(catalog.repeats.iter().map(|repeat| Arrival::of_repeat(repeat, ingested_ms)))
            .collect();
        for arrival in &mut arrivals {
            if let Some(name) = evidence.name(arrival.traits.source, arrival.path) {
                (arrival.name, arrival.is_explicit) = (name, true);
            }
        }
        let mut decided = self.decide_all(&arrivals, writer, evidence);
        let origin = |(at, arrival)| {
            decided.get(&at).map(|one| (self.files[one.file].line_for(arrival, evidence), one.is_double))
        };
        let origins: Vec<_> = arrivals.iter().enumerate().map(origin).collect();
        let identity = |(at, arrival): (usize, &Arrival<'_>)| {
            let Decision { file, counts, displaces, .. } = decided.remove(&at)?;
            Some(self.identity(file, arrival.path, counts, displaces))
        };
        let identities: Vec<Option<Identity>> = arrivals.iter().enumerate().map(identity).collect();
        for (entry, origin) in catalog.entries.iter_mut().zip(origins) {
            (entry.details.line, entry.details.is_double) = origin.unwrap_or_default();
        }
        let entries = catalog.entries.iter_mut().map(|entry| &mut entry.details.identity);
        let slots = entries.chain(catalog.repeats.iter_mut().map(|repeat| &mut repeat.identity));
        slots.zip(identities).for_each(|(slot, identity)| *slot = identity);
    }

    /// Keeps numbers for all photos of an ingest that needs several rolls, each given by its time, source and path.
    pub fn reserve_numbers(&mut self, mut files: Vec<(i64, Option<u64>, Vec<u8>)>) {
        self.restart_numbers();
        files.retain(|(.., path)| is_numbered(path));
        files.sort_by_cached_key(|(.., path)| Rank::of(path));
        let mut stems = BTreeMap::new();
        for (clock_ms, source, path) in files {
            stems.entry((split(&path).0.to_vec(), source)).or_insert(clock_ms);
        }
        let mut stems: Vec<_> = stems.into_iter().collect();
        stems.sort_by_key(|(_, clock_ms)| *clock_ms);
        // Both slots of one camera have the same photo.
        for same in stems.chunk_by(|((a, _), a_ms), ((b, _), b_ms)| (a, a_ms) == (b, b_ms)) {
            self.highest_number = self.highest_number.saturating_add(1);
            self.reserved.extend(
                same.iter().map(|((stem, source), _)| ((*source, stem.clone()), self.highest_number)),
            );
        }
    }

    /// Puts the entries and repeats of one ingest on the shelf.
    pub(super) fn read(&mut self, arrivals: &[Arrival<'_>]) {
        self.decide_all(arrivals, UNRECORDED, &NoEvidence);
    }

    fn decide_all(
        &mut self,
        arrivals: &[Arrival<'_>],
        writer: u64,
        evidence: &dyn Evidence,
    ) -> BTreeMap<usize, Decision> {
        self.restart_numbers();
        let coming = arrivals.iter().map(|arrival| split(&arrival.name).0.to_vec()).collect();
        let (mut deciding, first_new) =
            (Deciding { writer, evidence, coming, decided: BTreeMap::new() }, self.photos.len());
        for mut group in groups(arrivals) {
            group.retain(|(_, arrival)| !self.add_to_known(arrival));
            let is_recorded = group.iter().all(|(_, arrival)| arrival.identity.is_some());
            if !(is_recorded && self.add_as_recorded(&group, &deciding)) {
                self.decide(&group, &mut deciding);
            }
        }
        let is_due =
            |photo: &usize| self.photos[*photo].number == 0 && is_numbered(&self.leader(*photo).name);
        let mut new: Vec<usize> = (first_new..self.photos.len()).filter(is_due).collect();
        new.sort_by_cached_key(|photo| {
            (self.leader(*photo).versions[0].traits.clock_ms, self.leader(*photo).name.clone())
        });
        for photo in new {
            let key = (self.leader(photo).versions[0].traits.source, self.leader(photo).card_stem.clone());
            let wanted = self.reserved.get(&key).copied().unwrap_or(0);
            self.give_number(photo, wanted);
        }
        deciding.decided
    }

    /// Adds a recorded version of a file that is on the shelf; whether it was one.
    fn add_to_known(&mut self, arrival: &Arrival<'_>) -> bool {
        let Some(identity) = arrival.identity else { return false };
        if !self.by_id.contains_key(&identity.file) && identity.counts.total() > 1 {
            // An earlier release has packed the versions before it, and dropped their records.
            let named = self.by_name.get(&arrival.name).copied();
            if let Some(file) =
                named.filter(|file| !self.files[*file].is_recorded && self.files[*file].name == arrival.name)
            {
                self.files[file].versions.iter_mut().for_each(|version| version.counts = Counts::default());
                self.alias(identity.file, file);
            }
        }
        let Some(file) = self.by_id.get(&identity.file).copied() else { return arrival.place.is_none() };
        (self.files[file].id, self.files[file].is_recorded) =
            (if self.files[file].is_recorded { self.files[file].id } else { identity.file }, true);
        self.add_version(file, arrival, &identity.counts);
        true
    }

    /// Adds new files under their recorded names, if these are free.
    fn add_as_recorded(&mut self, group: &Group<'_, '_>, deciding: &Deciding<'_>) -> bool {
        let recorded = || group.iter().filter_map(|(_, arrival)| Some((*arrival, arrival.identity?)));
        if let Some((arrival, _)) = recorded().find(|(_, identity)| identity.displaces) {
            self.displace(split(&arrival.name).0, deciding);
        }
        // A file stays beside its photo if that got another name.
        let name_of = |shelf: &Self, arrival: &Arrival<'_>, identity: &Identity| match shelf
            .photo_by_id
            .get(&identity.photo)
        {
            Some(photo) => [split(&shelf.leader(*photo).name).0, split(&arrival.name).1].concat(),
            None => arrival.name.clone(),
        };
        let names: Vec<_> = recorded().map(|(arrival, identity)| name_of(self, arrival, identity)).collect();
        let ids: BTreeSet<_> = recorded().map(|(_, identity)| identity.file).collect();
        if names.iter().any(|name| self.by_name.contains_key(name))
            || names.iter().collect::<BTreeSet<_>>().len() < ids.len()
        {
            return false;
        }
        for ((arrival, identity), name) in recorded().zip(names) {
            if self.add_to_known(arrival) {
                continue;
            }
            let known = self.photo_by_id.get(&identity.photo).copied();
            let photo = known.unwrap_or_else(|| self.add_photo(identity.photo));
            let file = self.add_file(arrival, name, identity.file, Some(photo));
            self.add_version(file, arrival, &identity.counts);
            if known.is_none() && identity.number > 0 {
                self.give_number(photo, identity.number);
            }
        }
        true
    }

    fn decide(&mut self, group: &Group<'_, '_>, deciding: &mut Deciding<'_>) {
        let Some((_, first)) = group.first() else { return };
        let stem = split(&first.name).0;
        let (home, displaces) = match self.home(stem, group, deciding.evidence) {
            Some(home) => (home, false),
            None if self.is_deleted(stem) && deciding.writer != UNRECORDED => {
                (stem.to_vec(), self.displace(stem, deciding))
            }
            None => (self.further_stem(stem, &deciding.coming), false),
        };
        let has_photo = self.set(&home).any(|file| is_frame(&file.name));
        let is_anchored =
            group.iter().any(|(_, arrival)| is_frame(&arrival.name) && self.has(&home, arrival));
        for (at, arrival) in group {
            let name = [&home, split(&arrival.name).1].concat();
            let is_its = |file: &File| {
                // One that comes without its photo is another recording.
                let is_recording = is_recording(split(&name).1);
                let belongs = is_anchored || (has_photo && Rank::of(&name) == Rank::Sidecar && !is_recording);
                file.version(&arrival.hash).is_some()
                    || (file.name == name && is_version(file, arrival, belongs, deciding.evidence))
            };
            let id = arrival.identity.map_or_else(|| arrival.derived_id(), |identity| identity.file);
            let file = match self.by_name.get(&name).copied() {
                Some(file) if is_its(&self.files[file]) => file,
                _ if arrival.place.is_none() => continue,
                Some(_) => self.add_file(
                    arrival,
                    [&self.further_stem(stem, &deciding.coming), split(&name).1].concat(),
                    id,
                    None,
                ),
                None => self.add_file(arrival, name, id, None),
            };
            let counts = counts_of(&self.files[file], arrival, deciding);
            let is_shown = self.files[file].version(&arrival.hash).is_some_and(|same| !same.is_hidden);
            // A double follows the deletion of its original. A card may be formatted by then, so its files must stay.
            let is_double = is_shown && !arrival.traits.is_from_card;
            self.alias(id, file);
            self.add_version(file, arrival, &counts);
            deciding.decided.insert(*at, Decision { file, counts, displaces, is_double });
        }
    }

    /// The stem of the set that a group belongs to; nothing if its own is taken by other files.
    fn home(&self, stem: &[u8], group: &Group<'_, '_>, evidence: &dyn Evidence) -> Option<Vec<u8>> {
        let all = || group.iter().map(|(_, arrival)| *arrival);
        let photos = || all().filter(|arrival| is_frame(&arrival.name));
        let holder = |stem: &[u8], arrival: &Arrival<'_>| {
            self.holder(stem, &arrival.name).filter(|file| !file.is_hidden())
        };
        let is_in_the_way = |stem: &[u8], arrival: &Arrival<'_>| {
            self.holder(stem, &arrival.name).is_some() && !self.has(stem, arrival)
        };
        let continues = |stem: &[u8], arrival: &Arrival<'_>| {
            holder(stem, arrival).is_some_and(|file| is_version(file, arrival, false, evidence))
        };
        let has_other_raw = |stem: &[u8]| {
            photos()
                .any(|one| is_raw(split(&one.name).1) && is_in_the_way(stem, one) && !continues(stem, one))
        };
        let candidates: Vec<&[u8]> = self.candidates(stem).collect();
        let find = |fits: &dyn Fn(&[u8]) -> bool| candidates.iter().copied().find(|stem| fits(stem));
        let found = if all().any(|arrival| arrival.is_explicit)
            && photos().all(|one| !is_in_the_way(stem, one) || continues(stem, one))
        {
            Some(stem)
        } else if photos().next().is_some() {
            find(&|stem| photos().any(|one| self.has(stem, one)) && !has_other_raw(stem))
                .or_else(|| find(&|stem| photos().any(|one| continues(stem, one)) && !has_other_raw(stem)))
        } else {
            let is_sidecar = all().all(|arrival| Rank::of(&arrival.name) == Rank::Sidecar);
            let has_photo =
                |stem: &[u8]| self.set(stem).any(|file| is_frame(&file.name) && !file.is_hidden());
            let source = group[0].1.traits.source.filter(|_| candidates.len() > 1);
            let is_from = |file: &File| {
                source.is_some() && file.versions.iter().any(|version| version.traits.source == source)
            };
            let same_source = candidates.iter().copied().rfind(|stem| {
                self.set(stem).any(is_from) && (has_photo(stem) || all().any(|one| continues(stem, one)))
            });
            same_source
                .or_else(|| find(&|stem| all().any(|one| self.has(stem, one))))
                .or_else(|| {
                    find(&|stem| {
                        all().any(|one| {
                            continues(stem, one)
                                || (is_sidecar && has_photo(stem) && holder(stem, one).is_some())
                        })
                    })
                })
                .or_else(|| find(&|stem| is_sidecar && has_photo(stem)))
        };
        let is_free = || !self.is_deleted(stem) && !all().any(|arrival| is_in_the_way(stem, arrival));
        found.or_else(|| is_free().then_some(stem)).map(<[u8]>::to_vec)
    }

    /// `stem`, and the other stems of sets that came in under it.
    pub(super) fn candidates<'s>(&'s self, stem: &'s [u8]) -> impl Iterator<Item = &'s [u8]> {
        [stem].into_iter().chain(self.further.get(stem).into_iter().flatten().map(Vec::as_slice))
    }

    pub(super) fn set(&self, stem: &[u8]) -> impl Iterator<Item = &File> {
        self.sets.get(stem).into_iter().flatten().map(|file| &self.files[*file])
    }

    /// The file that has `stem` with the ending of `like` for its name, or for that of an earlier version.
    pub(super) fn holder(&self, stem: &[u8], like: &[u8]) -> Option<&File> {
        self.by_name.get(&[stem, split(like).1].concat()).map(|file| &self.files[*file])
    }

    fn has(&self, stem: &[u8], arrival: &Arrival<'_>) -> bool {
        self.holder(stem, &arrival.name).is_some_and(|file| file.version(&arrival.hash).is_some())
    }

    fn is_deleted(&self, stem: &[u8]) -> bool {
        self.sets.contains_key(stem) && self.set(stem).all(File::is_hidden)
    }

    /// The next stem with a number behind it that nobody has or asks for.
    pub(super) fn further_stem(&self, stem: &[u8], coming: &BTreeSet<Vec<u8>>) -> Vec<u8> {
        let given = self.further.get(stem).map_or(0, Vec::len);
        let mut marked = (given + 2..).map(|number| with_mark(stem, &format!(" ({number})")));
        marked.find(|stem| !self.sets.contains_key(stem) && !coming.contains(stem)).unwrap_or_default()
    }

    /// Moves a set that was deleted to another stem, so that the right card gets the names after a wrong one. Whether there was one.
    fn displace(&mut self, stem: &[u8], deciding: &Deciding<'_>) -> bool {
        let (other, Some(set)) = (self.further_stem(stem, &deciding.coming), self.sets.remove(stem)) else {
            return false;
        };
        for file in &set {
            let name = [&other, split(&self.files[*file].name).1].concat();
            self.by_name.remove(&std::mem::replace(&mut self.files[*file].name, name.clone()));
            self.by_name.insert(name, *file);
        }
        self.further.entry(stem.to_vec()).or_default().push(other.clone());
        self.sets.insert(other, set);
        true
    }
}

/// Groups the arrivals. The order does not depend on theirs, which is by chance, but for those of one stem.
fn groups<'r, 'a>(arrivals: &'r [Arrival<'a>]) -> impl Iterator<Item = Group<'r, 'a>> {
    let mut by_stem: BTreeMap<&[u8], Vec<Group<'r, 'a>>> = BTreeMap::new();
    for (at, arrival) in arrivals.iter().enumerate() {
        let is_double = |other: &Arrival<'_>| other.name == arrival.name && other.hash != arrival.hash;
        let fits = |group: &&mut Group<'r, 'a>| match (group[0].1.identity, arrival.identity) {
            (Some(_), Some(_)) => true,
            _ => {
                group[0].1.traits.source == arrival.traits.source
                    && !group.iter().any(|(_, other)| is_double(other))
            }
        };
        let groups = by_stem.entry(split(&arrival.name).0).or_default();
        match groups.iter_mut().find(fits) {
            Some(group) => group.push((at, arrival)),
            None => groups.push(vec![(at, arrival)]),
        }
    }
    by_stem.into_values().flatten().map(|mut group| {
        group.sort_by_key(|(_, one)| (one.traits.taken.is_none(), Rank::of(&one.name), &one.name));
        group
    })
}

fn counts_of(file: &File, arrival: &Arrival<'_>, deciding: &Deciding<'_>) -> Counts {
    if let Some(identity) = arrival.identity {
        return identity.counts.clone();
    }
    if let Some(same) = file.version(&arrival.hash) {
        // A card does not undo an edit in the working folder, and neither does a restored earlier version.
        let latest = file.latest();
        let is_undone = !arrival.is_explicit
            && (latest.traits.is_edit || same.earlier_name.as_ref() == Some(&arrival.name));
        if latest.hash == same.hash || (is_undone && !latest.is_hidden) {
            return same.counts.clone();
        }
    }
    let parent = deciding.evidence.parent(arrival.path).and_then(|hash| file.version(&hash));
    let mut counts = file.counts_after(parent, deciding.writer);
    // On one drive each save is made over the one before, even if only another computer has seen that.
    let is_earlier_there = |old: &Traits| {
        deciding.evidence.is_one_drive()
            && old.source == arrival.traits.source
            && old.modified_ns < arrival.traits.modified_ns
    };
    for version in file.versions.iter().filter(|version| is_earlier_there(&version.traits)) {
        counts.join(&version.counts);
    }
    counts
}

pub(super) fn is_frame(name: &[u8]) -> bool {
    Rank::of(name) < Rank::Sidecar
}

pub(super) fn is_numbered(name: &[u8]) -> bool {
    !is_litter(name) && InStructure::of(name).is_none()
}
