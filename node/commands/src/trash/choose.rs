//! Which files people mean.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::Failure;
use safelight_library::listing::Listing;
use safelight_library::restore::filter::Patterns;
use safelight_library::shoots::ShootView;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;

use super::error::TrashError;

pub fn is_among(places: &BTreeMap<RollId, BTreeSet<u32>>, roll: &RollId, place: u32) -> bool {
    places.get(roll).is_some_and(|places| places.contains(&place))
}

/// Files that are meant: their places, by roll.
#[derive(Default)]
pub struct Chosen {
    pub places: BTreeMap<RollId, BTreeMap<u32, u64>>,
    pub files: u64,
    pub bytes: u64,
}

impl Chosen {
    pub fn add(&mut self, roll: RollId, place: u32, bytes: u64) {
        self.places.entry(roll).or_default().insert(place, bytes);
        self.files += 1;
        self.bytes += bytes;
    }

    pub fn only_places(&self) -> BTreeMap<RollId, BTreeSet<u32>> {
        self.places.iter().map(|(roll, places)| (*roll, places.keys().copied().collect())).collect()
    }

    /// Leaves out the rolls that cannot be rebuilt any more; how many files that are.
    pub fn give_up(&mut self, gone: &BTreeSet<RollId>) -> u64 {
        let mut files = 0;
        for roll in gone {
            for bytes in self.places.remove(roll).into_iter().flat_map(BTreeMap::into_values) {
                files += 1;
                self.bytes -= bytes;
            }
        }
        self.files -= files;
        files
    }
}

/// The files that `paths` mean, of the places that are `wanted`, with a sentence for each path that means none. None at all is
/// an error.
pub fn choose(
    shoot: &ShootView,
    listing: &Listing,
    paths: &[String],
    wanted: impl Fn(&RollId, u32) -> bool,
) -> Result<(Chosen, Vec<String>), Failure> {
    // Case matters where something is deleted.
    let mut patterns = Patterns::new(paths, true);
    let files: Vec<_> = listing.files(wanted).collect();
    files.iter().for_each(|file| patterns.look(&file.name));
    let mut chosen = Chosen::default();
    for file in &files {
        if patterns.mean(&file.name) {
            file.places.iter().for_each(|place| chosen.add(place.roll, place.number, place.entry.bytes));
        }
    }
    let name = shoot.name.as_deref().unwrap_or_default();
    let unmatched = patterns.unmatched();
    if chosen.files > 0 {
        return Ok((chosen, unmatched.map(|path| format!("there is no file '{path}' in {name}")).collect()));
    }
    let all: Vec<String> = unmatched.map(|path| format!("'{path}'")).collect();
    Err(TrashError::NoSuchFile { files: all.join(" or "), shoot: name.to_owned() }.into())
}

/// All that is deleted of the shoot's rolls; the sizes as far as their catalogs are here.
pub fn everything(shoot: &ShootView, lists: &[(RollId, Catalog)]) -> Chosen {
    let mut chosen = Chosen::default();
    for roll in &shoot.rolls {
        chosen.places.entry(roll.roll).or_default();
        let list = lists.iter().find(|(of, _)| *of == roll.roll).map(|(_, catalog)| catalog);
        for place in shoot.deleted.get(&roll.roll).into_iter().flatten() {
            let entry = list.and_then(|catalog| catalog.entries.get(*place as usize));
            chosen.add(roll.roll, *place, entry.map_or(0, |entry| entry.bytes));
        }
    }
    chosen
}

/// Rolls that only carry pieces of large files, and go with the last roll that refers to them once the chosen files go.
pub fn pieces_of_deleted(shoot: &ShootView, chosen: &Chosen) -> Vec<RollId> {
    let goes = |roll: &Roll| {
        let hidden = shoot.hidden.get(&roll.roll).map_or(0, BTreeSet::len);
        let places = chosen.places.get(&roll.roll).map_or(0, BTreeMap::len);
        places > 0 && (hidden + places) as u64 >= roll.files
    };
    let pieces = shoot.rolls.iter().filter(|roll| roll.files == 0);
    let go = pieces.filter(|piece| {
        let mut carried = shoot.rolls.iter().filter(|roll| roll.references.contains(&piece.roll)).peekable();
        carried.peek().is_some() && carried.all(goes)
    });
    go.map(|piece| piece.roll).collect()
}

/// Rolls that carry pieces of files of which some are taken back, or that are taken back themselves.
pub fn pieces_of_taken_back(shoot: &ShootView, chosen: &Chosen) -> BTreeSet<RollId> {
    let rolls = || shoot.rolls.iter().filter(|roll| chosen.places.contains_key(&roll.roll));
    let meant = |piece: &&Roll| {
        chosen.places.contains_key(&piece.roll) || rolls().any(|roll| roll.references.contains(&piece.roll))
    };
    shoot.rolls.iter().filter(|roll| roll.files == 0).filter(meant).map(|roll| roll.roll).collect()
}

#[cfg(test)]
mod tests {
    use safelight_proto::catalog::Entry;
    use safelight_proto::id::{Hash, ShootId};
    use safelight_proto::vocabulary::Rule;

    use super::*;
    use safelight_library::listing::shown;

    fn roll(n: u8, files: u64, references: &[u8]) -> Roll {
        Roll {
            roll: RollId([n; 32]),
            shoot: ShootId([1; 16]),
            shoot_name: vec![],
            references: references.iter().map(|n| RollId([*n; 32])).collect(),
            data_bytes: 1,
            catalog_bytes: 1,
            sealed_hash: Hash([0; 32]),
            wrapped_key: [0; 80],
            catalog_hash: Hash([n; 32]),
            files,
            bytes: files,
            replaces: None,
            joins: Vec::new(),
            archive_rank: 0,
        }
    }

    fn catalog(paths: &[&str]) -> Catalog {
        let entry = |path: &&str| Entry::new(*path, 10, Hash([0; 32]));
        let entries = paths.iter().map(entry).collect();
        Catalog {
            shoot: ShootId([1; 16]),
            shoot_name: "Smith".into(),
            ingested_ms: 1,
            entries,
            repeats: vec![],
            journal: Vec::new(),
        }
    }

    fn shoot(rolls: Vec<Roll>, hidden: &[(u8, &[u32])]) -> ShootView {
        ShootView {
            name: Some("Smith".into()),
            ids: [ShootId([1; 16])].into(),
            rolls,
            rule: Rule::default(),
            hidden: places(hidden),
            deleted: places(hidden),
            hidden_bytes: 0,
        }
    }

    fn places(of: &[(u8, &[u32])]) -> BTreeMap<RollId, BTreeSet<u32>> {
        of.iter().map(|(n, places)| (RollId([*n; 32]), places.iter().copied().collect())).collect()
    }

    fn words(paths: &[&str]) -> Vec<String> {
        paths.iter().map(|path| (*path).to_owned()).collect()
    }

    fn listing(rolls: &[Roll], paths: &[&[&str]]) -> Listing {
        Listing::bare(rolls.iter().zip(paths).map(|(roll, paths)| (roll.roll, catalog(paths))).collect())
    }

    #[test]
    fn paths_are_taken_as_they_are_listed_and_else_as_patterns() {
        let shoot = shoot(vec![roll(1, 5, &[])], &[(1, &[3])]);
        let listing = listing(&shoot.rolls, &[&["a/[x].jpg", "a/x.jpg", "a/X.jpg", "a/gone.jpg", "b"]]);
        let chosen = |paths: &[&str]| choose(&shoot, &listing, &words(paths), shown(&shoot));
        let places = |paths: &[&str]| {
            chosen(paths).map(|(c, _)| c.places[&RollId([1; 32])].keys().copied().collect::<Vec<_>>())
        };
        assert_eq!(places(&["a/[x].jpg"]).ok(), Some(vec![0]), "a name before a pattern");
        assert_eq!(places(&["a/[xX].jpg"]).ok(), Some(vec![1, 2]));
        assert_eq!(places(&["*.jpg", "a/x.jpg"]).ok(), Some(vec![0, 1, 2]), "each once, and none twice");
        let (some, missing) = chosen(&["a/x.jpg", "a/gone.jpg"]).expect("one is there");
        assert_eq!((some.files, missing), (1, vec!["there is no file 'a/gone.jpg' in Smith".to_owned()]));
        let refused = chosen(&["a/gone.jpg", "none"]).err().expect("neither is there");
        assert!(
            refused.message.contains("'a/gone.jpg' or 'none' in Smith; nothing was changed"),
            "{refused}"
        );
        assert!(chosen(&["A/x.jpg"]).is_err(), "case matters where something is deleted");
    }

    #[test]
    fn a_roll_goes_with_its_last_file_and_takes_its_pieces_along() {
        let rolls = vec![roll(1, 0, &[]), roll(2, 2, &[1])];
        let listing = listing(&rolls, &[&[], &["large.mov", "b"]]);
        let gone = |shoot: &ShootView, paths: &[&str]| {
            let (chosen, _) = choose(shoot, &listing, &words(paths), shown(shoot)).expect("there");
            pieces_of_deleted(shoot, &chosen).into_iter().map(|r| r.0[0]).collect::<Vec<_>>()
        };
        let before = shoot(rolls.clone(), &[]);
        assert_eq!(gone(&before, &["large.mov"]), [] as [u8; 0]);
        assert_eq!(gone(&before, &["*"]), [1]);
        assert_eq!(gone(&shoot(rolls.clone(), &[(2, &[0])]), &["b"]), [1]);
        // And back: one file, and the piece it lies in.
        let after = shoot(rolls, &[(2, &[0, 1])]);
        let deleted = |roll: &RollId, place: u32| is_among(&after.deleted, roll, place);
        let (chosen, _) = choose(&after, &listing, &words(&["large.mov"]), deleted).expect("there");
        assert_eq!(chosen.only_places(), places(&[(2, &[0])]));
        assert_eq!(pieces_of_taken_back(&after, &chosen), [RollId([1; 32])].into());
    }
}
