//! The names of files that versions before 0.3.0 took in. Those recorded none, so their rules stay here, and must never change.
//!
//! Every camera has an `IMG_0001`, and an edit is taken in again and again. So names are given by going through the ingests
//! in the order in which they were recorded, as if one after the other was copied into the same folder:
//!
//! - Files of a folder whose names differ in their endings only belong together: `IMG_1.CR3`, `IMG_1.JPG`, `IMG_1.xmp`,
//!   `IMG_1.CR3.xmp`. Such a *set* shares one stem, whatever becomes of its name.
//! - **Another camera's** is what comes with a RAW other than the set's, for nobody rewrites a RAW. It is a set of its own
//!   from then on: `IMG_1 (2).CR3` and `IMG_1 (2).xmp`. Without any RAW, another picture tells a camera apart as soon as
//!   the set has further files, which would otherwise stand beside the wrong picture. Where both pictures tell when they were
//!   taken, that decides: another moment is another photo, the same moment an edit.
//! - **A new version** is everything else. It has the name, and the one before it is called `IMG_1 (earlier 1).xmp`.
//! - What comes with a photo that a set has belongs to that set, even where the photo is only told of: what the shoot has is
//!   not listed again. An edit that comes alone goes to the set that had this very version, else to the
//!   first with such a file. One from a working folder names its set itself.
//! - A set of which everything was deleted before leaves its name to the next.
//!
//! All of it follows from the lists of files and from when their records were said. Deleted files take part as long as
//! their lists are kept, so that deleting one changes no other's name.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::iter;

use safelight_proto::catalog::{Catalog, Taken};
use safelight_proto::id::Hash;
use safelight_proto::record::Hlc;

use super::endings::{is_photo, is_raw, split, with_mark};
use super::{FileList, Place};

/// A version of a file under the name that those releases show.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Guessed {
    pub path: Vec<u8>,
    /// What was taken in last comes first.
    pub places: Vec<Place>,
    /// The path of its latest version, if this is an earlier one.
    pub version_of: Option<Vec<u8>>,
}

/// Names the files of some `ingests`, each given by the numbers of its lists.
pub(super) fn guess(lists: &[FileList<'_>], ingests: &[Vec<usize>]) -> Vec<Guessed> {
    let mut shelf = SetsByStem { lists, sets: BTreeMap::new() };
    ingests.iter().for_each(|ingest| shelf.take_in(ingest));
    let mut owners = BTreeMap::new();
    for (stem, set) in &shelf.sets {
        owners.extend(set.earlier.iter().map(|earlier| (earlier.clone(), stem.clone())));
    }
    let mut named = Vec::new();
    for (stem, set) in shelf.sets {
        named.extend(set.files.into_iter().map(|file| Guessed {
            path: [&*stem, file.ending].concat(),
            places: file.places,
            version_of: owners.get(&stem).map(|owner| [owner, file.ending].concat()),
        }));
    }
    named
}

/// A folder and the beginning of a name.
type Stem<'a> = Cow<'a, [u8]>;

/// A file that comes in.
#[derive(Clone, Copy)]
struct Incoming<'a> {
    ending: &'a [u8],
    hash: &'a Hash,
    /// None where it is only told of.
    place: Option<Place>,
}

/// A file that has a name.
struct File<'a> {
    ending: &'a [u8],
    hash: &'a Hash,
    places: Vec<Place>,
}

/// Files that belong together.
#[derive(Default)]
struct Set<'a> {
    /// By ending.
    files: Vec<File<'a>>,
    /// Stems that other cameras' sets got, which came in under this one.
    cameras: Vec<Stem<'a>>,
    /// Stems that versions got which had the name before.
    earlier: Vec<Stem<'a>>,
    /// Contents of all that came in under its stem, whichever camera's.
    contents: Vec<&'a Hash>,
}

impl<'a> Set<'a> {
    fn at(&self, ending: &[u8]) -> Result<usize, usize> {
        self.files.binary_search_by(|file| file.ending.cmp(ending))
    }

    /// Whether a file of that ending is there with this content; nothing where there is none.
    fn has(&self, new: &Incoming<'_>) -> Option<bool> {
        self.at(new.ending).ok().map(|at| self.files[at].hash == new.hash)
    }

    /// Whether files that came in together belong here for certain: one of them is here already, a photo if there are any.
    fn knows(&self, card: &[Incoming<'_>]) -> bool {
        let photos = card.iter().any(|new| is_photo(new.ending));
        let another_raw = card.iter().any(|new| is_raw(new.ending) && self.has(new) == Some(false));
        let telling = |new: &&Incoming<'_>| !photos || is_photo(new.ending);
        !another_raw && card.iter().filter(telling).any(|new| self.has(new) == Some(true))
    }

    /// Whether files that came in together, and are not known here, are another camera's.
    fn is_of_another_camera(&self, card: &[Incoming<'_>]) -> bool {
        let differs = |new: &Incoming<'_>| self.has(new) == Some(false);
        let has_raw = self.files.iter().any(|file| is_raw(file.ending));
        let has_photo = has_raw || self.files.iter().any(|file| is_photo(file.ending));
        match card.iter().any(|new| is_raw(new.ending)) {
            true => has_photo && card.iter().any(differs),
            false => {
                !has_raw
                    && self.files.len() > 1
                    && card.iter().any(|new| is_photo(new.ending) && differs(new))
            }
        }
    }
}

/// The sets by the stems that they have so far.
struct SetsByStem<'a> {
    lists: &'a [FileList<'a>],
    sets: BTreeMap<Stem<'a>, Set<'a>>,
}

impl<'a> SetsByStem<'a> {
    fn take_in(&mut self, ingest: &[usize]) {
        let mut came: BTreeMap<&'a [u8], Vec<Incoming<'a>>> = BTreeMap::new();
        for number in ingest {
            for (path, hash, at) in as_they_came(self.lists[*number].catalog) {
                let (stem, ending) = split(path);
                let new = Incoming { ending, hash, place: at.map(|at| (*number, at)) };
                came.entry(stem).or_default().push(new);
            }
        }
        let Some(now) = ingest.first().map(|number| self.lists[*number].taken_in) else { return };
        let stems: BTreeSet<&'a [u8]> = came.keys().copied().collect();
        for (stem, files) in came {
            for card in cards(files) {
                let home = self.home(stem, &card, now, &stems);
                let contents: Vec<&'a Hash> = card.iter().map(|new| new.hash).collect();
                self.put(&home, card, &stems);
                if let Some(set) = self.sets.get_mut(stem) {
                    set.contents.extend(contents);
                }
            }
        }
    }

    /// The stem of the set that files belong to which came in together under `stem`. `coming` are names that are taken.
    fn home(
        &mut self,
        stem: &'a [u8],
        card: &[Incoming<'a>],
        now: Hlc,
        coming: &BTreeSet<&'a [u8]>,
    ) -> Stem<'a> {
        let Some(set) = self.sets.get(stem) else { return stem.into() };
        if self.are_edits_of(set, card) {
            return stem.into();
        }
        let find = |fits: &dyn Fn(&Set<'a>) -> bool| {
            let mut all = [stem.into()].into_iter().chain(set.cameras.iter().cloned());
            all.find(|stem: &Stem<'a>| self.sets.get(stem).is_some_and(fits))
        };
        if let Some(edited) =
            find(&|set| self.is_same_moment(set, card) == Some(true) && !self.was_deleted(set, now))
                .filter(|_| !card.iter().any(|new| is_raw(new.ending) || set.contents.contains(&new.hash)))
        {
            return edited;
        }
        let is_known = card.iter().any(|new| set.contents.contains(&new.hash));
        if let Some(known) = is_known.then(|| find(&|set| set.knows(card))).flatten() {
            return known;
        }
        // An edit that comes alone is rather a new version of one that is there than the first of another camera's photo.
        let alone = !card.iter().any(|new| is_photo(new.ending));
        let has_one =
            |set: &Set<'a>| !self.was_deleted(set, now) && card.iter().any(|new| set.has(new).is_some());
        let had_one = |set: &Set<'a>| card.iter().any(|new| self.is_earlier(set, new));
        let find_edited = || is_known.then(|| find(&had_one)).flatten().or_else(|| find(&has_one));
        if let Some(edited) = alone.then(find_edited).flatten() {
            return edited;
        }
        let gone = self.was_deleted(set, now);
        if !gone && !set.is_of_another_camera(card) && self.is_same_moment(set, card) != Some(false) {
            return stem.into();
        }
        let another = self.free(stem, coming, set.cameras.len(), |number| format!(" ({})", number + 1));
        let mut old = match gone {
            true => self.sets.remove(stem).unwrap_or_default(),
            false => Set::default(),
        };
        let standing = self.sets.entry(stem.into()).or_default();
        standing.cameras.append(&mut old.cameras);
        standing.contents.append(&mut old.contents);
        standing.cameras.push(another.clone());
        self.sets.insert(another.clone(), old);
        if gone { stem.into() } else { another }
    }

    /// Gives files their names in the set at `home`. What had such a name before gets another.
    fn put(&mut self, home: &Stem<'a>, card: Vec<Incoming<'a>>, coming: &BTreeSet<&'a [u8]>) {
        let mut set = self.sets.remove(home).unwrap_or_default();
        let mut replaced = Vec::new();
        for new in card {
            let mut places: Vec<Place> = new.place.into_iter().collect();
            let at = set.at(new.ending);
            if let Some(known) = at.ok().map(|at| &mut set.files[at]).filter(|known| known.hash == new.hash) {
                known.places.splice(0..0, places);
                continue;
            }
            // This very version may have had the name before.
            places.extend(self.take_back(&set.earlier, &new));
            if places.is_empty() {
                continue;
            }
            let file = File { ending: new.ending, hash: new.hash, places };
            match at {
                Ok(at) => replaced.push(std::mem::replace(&mut set.files[at], file)),
                Err(at) => set.files.insert(at, file),
            }
        }
        self.sets.insert(home.clone(), set);
        if !replaced.is_empty() {
            let given = self.sets.get(home).map_or(0, |set| set.earlier.len());
            let name = self.free(home, coming, given, |number| format!(" (earlier {number})"));
            if let Some(set) = self.sets.get_mut(home) {
                set.earlier.push(name.clone());
            }
            replaced.sort_by_key(|file| file.ending);
            self.sets.insert(name, Set { files: replaced, ..Set::default() });
        }
    }

    /// Whether files say themselves that they belong to this set, and none is plainly another photo.
    fn are_edits_of(&self, set: &Set<'a>, card: &[Incoming<'a>]) -> bool {
        let is_edit = |(list, at): Place| self.lists[list].catalog.entries[at as usize].details.is_edit;
        card.iter().filter_map(|new| new.place).any(is_edit)
            && !card.iter().any(|new| is_raw(new.ending) && set.has(new) == Some(false))
            && self.is_same_moment(set, card) != Some(false)
    }

    /// Whether a picture that would take the name of one in the set was taken at the same moment; nothing where they do not tell.
    fn is_same_moment(&self, set: &Set<'a>, card: &[Incoming<'a>]) -> Option<bool> {
        let taken = |(list, at): Place| -> Option<Taken> {
            self.lists[list].catalog.entries[at as usize].details.taken
        };
        card.iter().filter(|new| is_photo(new.ending)).find_map(|new| {
            let new_time = taken(new.place?)?;
            let old = &set.files[set.at(new.ending).ok()?];
            // Editors may drop parts of a second.
            Some(taken(*old.places.first()?)?.clock_ms.div_euclid(1000) == new_time.clock_ms.div_euclid(1000))
        })
    }

    /// Whether a file is an earlier version of one of the set.
    fn is_earlier(&self, set: &Set<'a>, new: &Incoming<'a>) -> bool {
        set.earlier.iter().any(|stem| self.sets.get(stem).is_some_and(|old| old.has(new) == Some(true)))
    }

    /// Where a version is listed that is among the `earlier` ones; there it is no more.
    fn take_back(&mut self, earlier: &[Stem<'a>], version: &Incoming<'a>) -> Vec<Place> {
        for stem in earlier {
            let Some(set) = self.sets.get_mut(stem) else { continue };
            if let Ok(at) = set.at(version.ending)
                && set.files[at].hash == version.hash
            {
                return set.files.remove(at).places;
            }
        }
        Vec::new()
    }

    /// Whether every file of a set had been deleted by then.
    fn was_deleted(&self, set: &Set<'_>, now: Hlc) -> bool {
        let deleted = |(list, _): &Place| self.lists[*list].deleted.is_some_and(|at| at < now);
        !set.files.is_empty() && set.files.iter().all(|file| file.places.iter().all(deleted))
    }

    /// The first stem with a mark of its own that nobody has, after as many as were `given`.
    fn free(
        &self,
        stem: &[u8],
        coming: &BTreeSet<&'a [u8]>,
        given: usize,
        mark: impl Fn(usize) -> String,
    ) -> Stem<'a> {
        let mut marked = (given + 1..).map(|number| with_mark(stem, &mark(number)));
        let free =
            |stem: &Vec<u8>| !self.sets.contains_key(stem.as_slice()) && !coming.contains(stem.as_slice());
        marked.find(free).unwrap_or_default().into()
    }
}

/// All files that came in: path, content, and the number of the entry where there is one. Those of one stem come in the order
/// in which they came in, where that matters: where several cards were taken in at once.
fn as_they_came(catalog: &Catalog) -> impl Iterator<Item = (&[u8], &Hash, Option<u32>)> {
    fn path<'a>(path: &'a str, raw: &'a Option<Vec<u8>>) -> &'a [u8] {
        raw.as_deref().unwrap_or(path.as_bytes())
    }
    let mut repeats = catalog.repeats.iter().peekable();
    let mut entries = (0u32..).zip(&catalog.entries).peekable();
    iter::from_fn(move || {
        let next = entries.peek().map_or(u32::MAX, |(at, _)| *at);
        if let Some(repeat) = repeats.next_if(|repeat| repeat.after <= next) {
            return Some((path(&repeat.path, &repeat.raw_path), &repeat.hash, None));
        }
        entries.next().map(|(at, entry)| (path(&entry.path, &entry.raw_path), &entry.hash, Some(at)))
    })
}

/// Files of one ingest that share a stem, by the card that they came from: where one ending is there twice, with different
/// content, several cards were taken in at once. Each was read in the order of the names.
fn cards(files: Vec<Incoming<'_>>) -> Vec<Vec<Incoming<'_>>> {
    let mut known: BTreeMap<&[u8], &Hash> = BTreeMap::new();
    if !files.iter().any(|file| *known.entry(file.ending).or_insert(file.hash) != file.hash) {
        return vec![files];
    }
    let mut cards: Vec<Vec<Incoming<'_>>> = Vec::new();
    for file in files {
        let same = |card: &&mut Vec<Incoming<'_>>| card.last().is_some_and(|last| last.ending < file.ending);
        match cards.last_mut().filter(same) {
            Some(card) => card.push(file),
            None => cards.push(vec![file]),
        }
    }
    cards
}

#[cfg(test)]
mod tests;
