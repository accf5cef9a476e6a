//! Gives the files of earlier releases an id and versions, under the names that [`super::released`] guesses.

use std::collections::BTreeMap;

use safelight_proto::catalog::Counts;

use super::Place;
use super::endings::{Rank, split};
use super::released::Guessed;
use super::shelf::{Arrival, Photo, Shelf, UNRECORDED, Version};

impl Shelf {
    /// Puts the files of earlier releases onto the empty shelf, each version under the name that those gave it.
    pub(super) fn put_guessed<'a>(&mut self, guessed: Vec<Guessed>, arrival: &dyn Fn(Place) -> Arrival<'a>) {
        let mut by_file: BTreeMap<Vec<u8>, Vec<(Guessed, Arrival<'a>)>> = BTreeMap::new();
        // Somebody may have taken in an earlier version under the name that it was listed by, which then has earlier versions itself.
        let owners: BTreeMap<_, _> = guessed
            .iter()
            .filter_map(|version| Some((version.path.clone(), version.version_of.clone()?)))
            .collect();
        let file_of = |path: &Vec<u8>| {
            std::iter::successors(Some(path), |path| owners.get(*path)).take(owners.len() + 1).last().cloned()
        };
        for version in guessed {
            let (name, latest) = (file_of(&version.path).unwrap_or_default(), arrival(version.places[0]));
            by_file.entry(name).or_default().push((version, latest));
        }
        let mut by_file: Vec<_> = by_file.into_iter().collect();
        by_file.sort_by_cached_key(|(name, versions)| {
            (split(name).0.to_vec(), versions[0].1.traits.taken.is_none(), Rank::of(name))
        });
        for (name, mut versions) in by_file {
            versions.sort_by_key(|(version, latest)| (version.version_of.is_none(), latest.ingested_ms));
            let file = self.add_file(&versions[0].1, name, versions[0].1.derived_id(), None);
            for (count, (guessed, latest)) in (1..).zip(versions) {
                let all: Vec<_> = guessed.places.iter().map(|place| arrival(*place)).collect();
                all.iter().for_each(|one| self.alias(one.derived_id(), file));
                self.by_name.insert(guessed.path.clone(), file);
                self.files[file].versions.push(Version {
                    has_returned: false,
                    hash: latest.hash,
                    counts: Counts::default().with(UNRECORDED, count),
                    parallel: Vec::new(),
                    traits: latest.traits,
                    is_hidden: all.iter().all(|one| one.is_hidden),
                    earlier_name: guessed.version_of.map(|_| guessed.path),
                    ingested_ms: latest.ingested_ms,
                    places: guessed.places,
                });
            }
        }
        let first_ingest = |photo: &Photo| {
            let places =
                self.files[photo.files[0]].versions.iter().filter_map(|version| version.places.last());
            places.map(|place| arrival(*place).ingested_ms).min()
        };
        let mut photos: Vec<usize> = (0..self.photos.len()).collect();
        photos.sort_by_cached_key(|at| {
            (first_ingest(&self.photos[*at]), self.leader(*at).latest().traits.clock_ms)
        });
        photos.into_iter().for_each(|photo| self.give_number(photo, 0));
    }
}
