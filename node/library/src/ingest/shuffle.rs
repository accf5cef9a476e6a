//! The order of files in a list. A deletion names a file by its place in the list, and every node sees that. So places
//! are random, and do not tell which file came first.
//!
//! Where several cards were named, earlier releases tell files of one name apart by who came first (`core/files/released.rs`). Then those
//! whose names belong together keep their order among themselves.

use std::collections::BTreeMap;

use safelight_core::drill::order;
use safelight_core::files::split;
use safelight_proto::catalog::Catalog;

/// Puts the files of a catalog in an order by chance, where `several` cards were named as far as names allow. `draw` gives a
/// number below its argument, which is at least one.
pub fn shuffle(catalog: &mut Catalog, several: bool, draw: &mut impl FnMut(u64) -> u64) {
    let entries = std::mem::take(&mut catalog.entries);
    // The new place of each.
    let mut places = order(entries.len(), draw);
    let mut sets: BTreeMap<&[u8], Vec<usize>> = BTreeMap::new();
    for (at, entry) in entries.iter().enumerate().filter(|_| several) {
        sets.entry(stem(&entry.path, &entry.raw_path)).or_default().push(at);
    }
    for set in sets.values() {
        let mut theirs: Vec<usize> = set.iter().map(|at| places[*at]).collect();
        theirs.sort_unstable();
        set.iter().zip(theirs).for_each(|(at, place)| places[*at] = place);
    }
    for repeat in &mut catalog.repeats {
        let set = sets.get(stem(&repeat.path, &repeat.raw_path)).map(Vec::as_slice).unwrap_or_default();
        let before = set.partition_point(|at| *at < repeat.after as usize);
        repeat.after = set[..before].last().map_or(0, |at| places[*at] as u32 + 1);
    }
    // Those of one set came in this order, and go on to.
    catalog.repeats.sort_by_key(|repeat| repeat.after);
    let mut placed: Vec<_> = places.into_iter().zip(entries).collect();
    placed.sort_unstable_by_key(|(place, _)| *place);
    catalog.entries = placed.into_iter().map(|(_, entry)| entry).collect();
}

fn stem<'a>(path: &'a str, raw: &'a Option<Vec<u8>>) -> &'a [u8] {
    split(raw.as_deref().unwrap_or(path.as_bytes())).0
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use rand_chacha::ChaCha20Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};
    use safelight_core::files::{FileList, Shelf};
    use safelight_proto::catalog::Repeat;
    use safelight_proto::id::{Hash, RollId, ShootId};
    use safelight_proto::record::Hlc;

    use super::*;
    use crate::restore::tests::entry;

    /// A file as it came in: its stem, its ending, its content, and whether the shoot had it.
    type Came = (u8, u8, u8, bool);

    fn path(&(stem, ending, ..): &Came) -> String {
        format!("{stem}.{}", ["CR3", "JPG", "xmp"][usize::from(ending)])
    }

    fn catalog(ingested_ms: u64, files: &[Came]) -> Catalog {
        let (shoot, shoot_name) = (ShootId([1; 16]), "w".into());
        let mut catalog =
            Catalog { shoot, shoot_name, ingested_ms, entries: vec![], repeats: vec![], journal: Vec::new() };
        for file in files {
            let (path, content) = (path(file), [file.2]);
            let after = catalog.entries.len() as u32;
            match file.3 {
                true => catalog.repeats.push(Repeat { after, ..Repeat::new(path, None, Hash::of(&content)) }),
                false => catalog.entries.push(entry(&path, &content, vec![])),
            }
        }
        catalog
    }

    /// All files with their names, by content.
    fn named(catalogs: &[Catalog]) -> BTreeSet<(Vec<u8>, Hash, bool)> {
        let list = |(at, catalog)| FileList {
            roll: RollId([at; 32]),
            catalog,
            taken_in: Hlc(at.into()),
            deleted: None,
            hidden: None,
        };
        let lists: Vec<FileList<'_>> = (1u8..).zip(catalogs).map(list).collect();
        let named = Shelf::of(&lists, &|_| 0).named().into_iter().map(|file| {
            let (list, at) = file.places[0];
            (file.path, catalogs[list].entries[at as usize].hash, file.is_earlier)
        });
        named.collect()
    }

    fn drawing(seed: u8) -> impl FnMut(u64) -> u64 {
        let mut random = ChaCha20Rng::from_seed([seed; 32]);
        move |end| random.next_u64() % end
    }

    proptest! {
        /// By any version: those before this one read the same lists.
        #[test]
        fn names_do_not_depend_on_it(
            rolls in prop::collection::vec(prop::collection::vec((0u8..3, 0u8..3, 0u8..4, any::<bool>()), 0..12), 1..6),
            seed: u8,
            several: bool,
        ) {
            let mut seen = BTreeSet::new();
            let mut catalogs = Vec::new();
            // Each ingest makes two rolls. One card has no name twice.
            for (at, mut files) in (0u64..).zip(rolls) {
                files.retain(|file| seen.insert((at / 2, path(file))) || several);
                catalogs.push(catalog(at / 2 + 1, &files));
            }
            let before = named(&catalogs);
            catalogs.iter_mut().for_each(|catalog| shuffle(catalog, several, &mut drawing(seed)));
            prop_assert_eq!(named(&catalogs), before);
        }
    }

    #[test]
    fn a_place_does_not_tell_what_came_when() {
        let mut first = [0; 4];
        for seed in 0..=255 {
            let mut catalog =
                catalog(1, &[(0, 0, 0, false), (0, 1, 1, false), (1, 0, 2, false), (1, 1, 3, false)]);
            shuffle(&mut catalog, false, &mut drawing(seed));
            let place = catalog.entries.iter().position(|entry| entry.path == "0.CR3");
            first[place.expect("it is still there")] += 1;
        }
        assert!(first.iter().all(|times| (30..100).contains(times)), "{first:?}");
    }
}
