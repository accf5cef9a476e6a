//! Decides what files are in the shoot that they are moved to. No file that is there changes its name or number, or loses a version.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::catalog::{Counts, Identity};

use super::Place;
use super::decide::is_frame;
use super::endings::{Rank, split};
use super::shelf::{Arrival, File, Shelf, Version};
use super::structure::InStructure;

impl Shelf {
    /// Takes the entries of `from` that are `chosen`, and gives each its identity here, with its whole name. Unless names are to
    /// be kept, `IMG_1 (2)` becomes `IMG_1` again where that is free.
    pub fn take_from(
        &mut self,
        from: &Self,
        chosen: &dyn Fn(Place) -> bool,
        keeps_names: bool,
    ) -> BTreeMap<Place, Identity> {
        self.restart_numbers();
        let is_moved = |file: &&File| {
            file.versions.iter().flat_map(|version| &version.places).any(|place| chosen(*place))
        };
        let sets = from.sets.keys().map(|stem| from.set(stem).filter(is_moved).collect::<Vec<_>>());
        let mut sets: Vec<Vec<&File>> = sets.filter(|set| !set.is_empty()).collect();
        sets.iter_mut().for_each(|set| set.sort_by_key(|file| Rank::of(&file.name)));
        sets.sort_by_key(|set| from.photos[set[0].photo].number);
        let coming = sets.iter().map(|set| split(&set[0].name).0.to_vec()).collect();
        let (roots, mut numbers, mut moved) = (self.roots_for(&sets), BTreeMap::new(), Vec::new());
        for set in &sets {
            let stem = match InStructure::of(&set[0].name) {
                Some(found) => split(&[roots[&found.home(1)].as_slice(), found.below].concat()).0.to_vec(),
                None => self.home_for(set, keeps_names, &coming),
            };
            for file in set {
                let photos = self.photos.len();
                let here = self.file_for(file, &stem, &coming);
                numbers
                    .extend((self.photos.len() > photos).then(|| (photos, from.photos[file.photo].number)));
                moved.extend(
                    self.merge_versions(here, file, chosen)
                        .into_iter()
                        .map(|(place, counts)| (place, here, counts)),
                );
            }
        }
        numbers.retain(|_, number| *number > 0);
        let keeps_numbers = !numbers.values().any(|number| self.numbers.contains(number));
        numbers
            .into_iter()
            .for_each(|(photo, number)| self.give_number(photo, if keeps_numbers { number } else { 0 }));
        moved
            .into_iter()
            .map(|(place, file, counts)| (place, self.identity(file, &[], counts, false)))
            .collect()
    }

    /// Where a video card belongs in this shoot. `has` says whether it has the film with this path below its root, length and head.
    pub fn root_for(
        &self,
        card: &InStructure<'_>,
        has: impl Fn(&[u8], u64, [u8; 16]) -> bool,
        is_taken: impl Fn(&[u8]) -> bool,
    ) -> Vec<u8> {
        let fits = |root: &Vec<u8>| {
            let start = [root, &b"/"[..]].concat();
            let below = self.by_name.range(start.clone()..).take_while(|(name, _)| name.starts_with(&start));
            let mut files = below.map(|(_, file)| &self.files[*file]).peekable();
            let is_on_card = |file: &File| {
                let first = &file.versions[0].traits;
                Rank::of(&file.name) == Rank::Video && has(&file.name[root.len()..], first.bytes, first.head)
            };
            let has_films = files.clone().any(|file| Rank::of(&file.name) == Rank::Video);
            if has_films { files.any(is_on_card) } else { !is_taken(root) }
        };
        (1..).map(|number| card.home(number)).find(fits).unwrap_or_default()
    }

    /// The new root of each video card among the moved files, by its old one.
    fn roots_for(&self, sets: &[Vec<&File>]) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let mut cards: BTreeMap<Vec<u8>, (InStructure<'_>, BTreeSet<_>)> = BTreeMap::new();
        for (file, found) in
            sets.iter().flatten().filter_map(|file| Some((file, InStructure::of(&file.name)?)))
        {
            let first = &file.versions[0].traits;
            cards.entry(found.home(1)).or_insert((found, BTreeSet::new())).1.insert((
                found.below,
                first.bytes,
                first.head,
            ));
        }
        let mut roots: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
        for (old, (found, files)) in &cards {
            let is_taken = |root: &[u8]| {
                roots.values().any(|other| other == root) || (root != old && cards.contains_key(root))
            };
            let new =
                self.root_for(found, |below, bytes, head| files.contains(&(below, bytes, head)), is_taken);
            roots.insert(old.clone(), new);
        }
        roots
    }

    fn home_for(&self, set: &[&File], keeps_names: bool, coming: &BTreeSet<Vec<u8>>) -> Vec<u8> {
        if let Some(known) = set.iter().find_map(|file| self.by_id.get(&file.id)) {
            return split(&self.files[*known].name).0.to_vec();
        }
        let (own, card) = (split(&set[0].name).0, set[0].card_stem.as_slice());
        let telling = || set.iter().filter(|file| is_frame(&file.name) || !is_frame(&set[0].name));
        let knows = |stem: &&[u8]| {
            telling().any(|file| self.holder(stem, &file.name).is_some_and(|here| shares_content(here, file)))
        };
        // RAW files and JPEGs of two slots may have gone into two shoots.
        let is_free = |stem: &&[u8]| {
            let is_beside = || {
                self.photo_beside(&[stem, split(&set[0].name).1].concat(), set[0].versions[0].traits.taken)
                    .is_some()
            };
            set.iter().all(|file| self.holder(stem, &file.name).is_none())
                && (!self.sets.contains_key(*stem) || is_beside())
        };
        let wanted = if keeps_names { own } else { card };
        let found = self
            .candidates(card)
            .chain([own])
            .find(knows)
            .or_else(|| [wanted, own].into_iter().find(is_free));
        found.map_or_else(|| self.further_stem(card, coming), <[u8]>::to_vec)
    }

    /// The file here that a moved one is, or becomes.
    fn file_for(&mut self, file: &File, stem: &[u8], coming: &BTreeSet<Vec<u8>>) -> usize {
        let ending = split(&file.name).1;
        let name = match (self.by_id.get(&file.id), self.by_name.get(&[stem, ending].concat())) {
            (Some(here), _) => return *here,
            (_, Some(here)) if shares_content(&self.files[*here], file) || !is_frame(&file.name) => {
                return *here;
            }
            (_, Some(_)) => [&self.further_stem(stem, coming), ending].concat(),
            (_, None) => [stem, ending].concat(),
        };
        let path = [&file.card_stem, ending].concat();
        self.add_file(&arrival(&path, &file.versions[0], None), name, file.id, None)
    }

    /// Adds the versions of a moved file to one here. What both have is one version; what only the moved one has goes on from that.
    fn merge_versions(
        &mut self,
        here: usize,
        file: &File,
        chosen: &dyn Fn(Place) -> bool,
    ) -> Vec<(Place, Counts)> {
        let is_same_file = self.files[here].id == file.id;
        let branch = u64::from_le_bytes(std::array::from_fn(|at| file.id.0[at]));
        let mut versions: Vec<&Version> = file.versions.iter().collect();
        versions.sort_by_key(|version| version.counts.total());
        let (mut before, mut moved) = (Counts::default(), Vec::new());
        for version in versions {
            let counts = match self.files[here].version(&version.hash) {
                _ if is_same_file => version.counts.clone(),
                Some(same) => same.counts.clone(),
                None => before.clone().with(branch, self.files[here].counts_after(None, branch).of(branch)),
            };
            before.join(&counts);
            for place in version.places.iter().copied().filter(|place| chosen(*place)) {
                self.add_version(here, &arrival(&file.name, version, Some(place)), &counts);
                moved.push((place, counts.clone()));
            }
        }
        moved
    }
}

fn shares_content(one: &File, other: &File) -> bool {
    other.versions.iter().any(|version| one.version(&version.hash).is_some())
}

fn arrival<'a>(path: &'a [u8], version: &Version, place: Option<Place>) -> Arrival<'a> {
    let (hash, traits, ingested_ms) = (version.hash, version.traits.clone(), version.ingested_ms);
    Arrival {
        path,
        name: Vec::new(),
        is_explicit: true,
        hash,
        traits,
        place,
        is_hidden: false,
        identity: None,
        ingested_ms,
    }
}
