//! The laws, on drawn stories, and the scenes that led to them.

mod sections;

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use safelight_proto::catalog::{Details, Taken};
use safelight_proto::id::Hash;

use super::*;

const STUDIO: u64 = 1;
const LAPTOP: u64 = 2;

fn clock(entry: &Entry) -> i64 {
    entry.details.taken.map_or(0, |taken| taken.clock_ms)
}

/// A file whose content is a word. `a@7` was taken at second 7.
fn entry(path: &str, content: &str, source: Option<u64>) -> Entry {
    let second = content.split_once('@').map(|(_, second)| second.parse::<i64>().unwrap());
    let taken = second.map(|second| Taken { clock_ms: second * 1000, ..Taken::default() });
    let details = Details { taken, source, client: content.into(), ..Details::default() };
    let (bytes, hash) = (content.len() as u64, Hash::of(content.as_bytes()));
    Entry { details, ..Entry::new(path, bytes, hash) }
}

struct Parent(Hash);

impl Evidence for Parent {
    fn parent(&self, _: &[u8]) -> Option<Hash> {
        Some(self.0)
    }
}

/// The lists of a shoot as one computer knows them, each with its deleted entries.
#[derive(Debug, Clone, Default)]
struct Shoot(Vec<(Catalog, BTreeSet<u32>)>);

impl Shoot {
    fn shelf(&self) -> Shelf {
        Shelf::of(&self.lists(), &clock)
    }

    fn lists(&self) -> Vec<FileList<'_>> {
        let lists = (0u8..).zip(&self.0).map(|(at, (catalog, hidden))| FileList {
            roll: RollId([at; 32]),
            catalog,
            taken_in: Hlc(at.into()),
            deleted: None,
            hidden: Some(hidden),
        });
        lists.collect()
    }

    /// Without a writer nothing is recorded, as on a vault.
    fn add(&mut self, entries: Vec<Entry>, writer: Option<u64>, evidence: &dyn Evidence) {
        let mut catalog = self.catalog(entries);
        catalog.ingested_ms += writer.unwrap_or(0);
        writer.into_iter().for_each(|writer| self.shelf().take_in(&mut catalog, writer, evidence, &clock));
        self.0.push((catalog, BTreeSet::new()));
    }

    fn catalog(&self, entries: Vec<Entry>) -> Catalog {
        let ingested_ms = 10 * self.0.len() as u64;
        Catalog {
            shoot: ShootId([1; 16]),
            shoot_name: "w".into(),
            ingested_ms,
            entries,
            repeats: vec![],
            journal: vec![],
        }
    }

    fn card(&mut self, source: u64, files: &[(&str, &str)]) -> &mut Self {
        self.add(
            files.iter().map(|(path, content)| entry(path, content, Some(source))).collect(),
            Some(STUDIO),
            &NoEvidence,
        );
        self
    }

    fn edit(&mut self, writer: u64, name: &str, (before, after): (&str, &str)) -> &mut Self {
        let mut edit = entry(name, after, Some(writer));
        (edit.details.is_edit, edit.modified_ns) = (true, Some(self.0.len() as i64));
        self.add(vec![edit], Some(writer), &Parent(Hash::of(before.as_bytes())));
        self
    }

    fn merge(&mut self, from: &Self) -> &mut Self {
        let is_shown = |(list, at): Place| !from.0[list].1.contains(&at);
        let identities = self.shelf().take_from(&from.shelf(), &is_shown, false);
        for list in 0..from.0.len() {
            let moved = identities.range((list, 0)..(list + 1, 0)).map(|((_, at), identity)| {
                let mut entry = from.0[list].0.entries[*at as usize].clone();
                entry.details.identity = Some(identity.clone());
                entry
            });
            self.0.push((self.catalog(moved.collect()), BTreeSet::new()));
        }
        self
    }

    fn content(&self, (list, at): Place) -> &str {
        &self.0[list].0.entries[at as usize].details.client
    }

    fn shown(&self) -> Vec<NamedFile> {
        let mut named = self.shelf().named();
        named.retain(|file| file.places.iter().any(|(list, at)| !self.0[*list].1.contains(at)));
        named
    }

    /// `name=content#number` of each version.
    fn names(&self) -> Vec<String> {
        let line = |file: NamedFile| {
            format!(
                "{}={}#{}",
                String::from_utf8_lossy(&file.path),
                self.content(file.places[0]),
                file.number
            )
        };
        self.shown().into_iter().map(line).collect()
    }

    /// The name of its file and the number of its photo, for each entry that is shown.
    fn facts(&self) -> BTreeMap<Place, (Vec<u8>, u32)> {
        let mut facts = BTreeMap::new();
        for NamedFile { path, version_of, places, number, .. } in self.shown() {
            let name = version_of.unwrap_or(path);
            let shown = places.into_iter().filter(|(list, at)| !self.0[*list].1.contains(at));
            facts.extend(shown.map(|place| (place, (name.clone(), number))));
        }
        facts
    }
}

#[test]
fn a_second_card_hides_nothing_of_the_first() {
    let mut shoot = Shoot::default();
    shoot.card(1, &[("a.WAV", "vows"), ("b.MXF", "church"), ("c.txt", "one")]);
    shoot.card(2, &[("a.WAV", "speech"), ("b.MXF", "party"), ("c.txt", "two")]);
    // The same folder again: only a document is rewritten.
    shoot.card(1, &[("a.WAV", "toast"), ("c.txt", "three")]);
    let all = [
        "a (2).WAV=speech#4",
        "a (3).WAV=toast#7",
        "a.WAV=vows#1",
        "b (2).MXF=party#5",
        "b.MXF=church#2",
        "c (2).txt=two#6",
        "c (earlier 1).txt=one#3",
        "c.txt=three#3",
    ];
    assert_eq!(shoot.names(), all);
}

#[test]
fn numbers_go_by_time_and_stay_through_edits_and_deletes() {
    let mut shoot = Shoot::default();
    shoot.card(1, &[("1.JPG", "b@20"), ("2.JPG", "a@10"), ("._2.JPG", "litter"), ("3.JPG", "c@30")]);
    shoot.edit(STUDIO, "2.JPG", ("a@10", "rated@10")).0[0].1.insert(0);
    // Packing erases the deleted photo.
    shoot.0[0] = (shoot.0[0].0.clone().without(&[0].into()), BTreeSet::new());
    assert_eq!(
        shoot.names(),
        ["._2.JPG=litter#0", "2 (earlier 1).JPG=a@10#1", "2.JPG=rated@10#1", "3.JPG=c@30#3"]
    );
}

#[test]
fn numbers_go_by_time_across_the_rolls_of_one_ingest() {
    let (mut shelf, cards) = (Shelf::default(), [(1, "a.JPG", "a@30"), (2, "b.JPG", "b@10")]);
    shelf.reserve_numbers(
        cards
            .map(|(source, path, content)| (clock(&entry(path, content, None)), Some(source), path.into()))
            .into(),
    );
    let numbers = cards.map(|(source, path, content)| {
        let mut catalog = Shoot::default().catalog(vec![entry(path, content, Some(source))]);
        shelf.take_in(&mut catalog, STUDIO, &NoEvidence, &clock);
        catalog.entries[0].details.identity.as_ref().unwrap().number
    });
    assert_eq!(numbers, [2, 1]);
}

#[test]
fn a_stump_gives_way_and_another_raw_does_not() {
    struct Grown;
    impl Evidence for Grown {
        fn continues(&self, _: Option<u64>, _: &[u8], (_, hash): (u64, Hash)) -> bool {
            hash == Hash::of(b"wh")
        }
    }
    let mut shoot = Shoot::default();
    for content in ["wh", "whole", "another one"] {
        shoot.add(vec![entry("1.NEF", content, Some(1))], Some(STUDIO), &Grown);
    }
    assert_eq!(shoot.names(), ["1 (2).NEF=another one#2", "1 (earlier 1).NEF=wh#1", "1.NEF=whole#1"]);
}

/// A file as a card gives it, with a fixed date.
fn reading(path: &str, content: &str, source: u64) -> Entry {
    let mut entry = entry(path, content, Some(source));
    entry.modified_ns = Some(5);
    entry.head = Entry::head_of(content.as_bytes());
    entry.details.is_from_card = true;
    entry.details.is_damaged = content.is_empty() || content.starts_with("zeros");
    entry
}

#[test]
fn another_reading_of_a_card_replaces_nothing() {
    for writer in [Some(STUDIO), None] {
        for (ending, source) in [("NEF", 1), ("NEF", 2), ("JPG", 1), ("JPG", 2), ("xmp", 1)] {
            for flawed in ["wrong@1", "zeros@1", ""] {
                let mut shoot = Shoot::default();
                let path = format!("1.{ending}");
                shoot.add(vec![reading(&path, "sound@1", 1)], writer, &NoEvidence);
                shoot.add(vec![reading(&path, flawed, source)], writer, &NoEvidence);
                assert_eq!(
                    shoot.names(),
                    [format!("1 (2).{ending}={flawed}#2"), format!("{path}=sound@1#1")]
                );
            }
        }
    }
}

#[test]
fn a_sound_reading_replaces_a_damaged_one_and_a_save_is_still_a_version() {
    let mut shoot = Shoot::default();
    shoot.add(vec![reading("1.NEF", "zeros", 1)], Some(STUDIO), &NoEvidence);
    shoot.add(vec![reading("1.NEF", "sound@1", 2)], Some(STUDIO), &NoEvidence);
    assert_eq!(shoot.names(), ["1 (earlier 1).NEF=zeros#1", "1.NEF=sound@1#1"]);
    let saved = Entry { modified_ns: Some(6), ..reading("1.NEF", "rated@1", 2) };
    shoot.add(vec![saved], Some(STUDIO), &NoEvidence);
    assert!(shoot.names().contains(&"1.NEF=rated@1#1".to_owned()));
}

#[test]
fn a_mismatch_is_found_each_time_and_only_for_the_later_reading() {
    let mut shoot = Shoot::default();
    let [sound, wrong] = ["sound@1", "wrong@1"].map(|content| reading("1.NEF", content, 1));
    for entry in [&sound, &wrong] {
        shoot.add(vec![entry.clone()], Some(STUDIO), &NoEvidence);
        assert_eq!(shoot.shelf().mismatch(&sound), None);
        assert_eq!(shoot.shelf().mismatch(&wrong), Some(Mismatch::OtherReading));
    }
    assert_eq!(shoot.shelf().mismatch(&reading("1.NEF", "other@1", 2)), Some(Mismatch::OtherCopy));
    assert_eq!(
        shoot.shelf().mismatch(&reading("1.NEF", "tiny@1", 2)),
        None,
        "a smaller picture in the other slot"
    );
}

#[test]
fn a_merge_puts_no_old_edit_over_a_new_one_in_either_direction() {
    let (mut untouched, mut edited) = (Shoot::default(), Shoot::default());
    untouched.card(1, &[("1.CR3", "raw"), ("1.xmp", "as shot")]);
    edited.card(2, &[("1.CR3", "raw"), ("1.xmp", "as shot")]).edit(STUDIO, "1.xmp", ("as shot", "work"));
    let all = ["1 (earlier 1).xmp=as shot#1", "1.CR3=raw#1", "1.xmp=work#1"];
    assert_eq!(edited.clone().merge(&untouched).names(), all);
    assert_eq!(untouched.clone().merge(&edited).names(), all);
    untouched.edit(STUDIO, "1.xmp", ("as shot", "other work"));
    assert_eq!(untouched.merge(&edited).shown().iter().filter(|file| !file.is_earlier).count(), 3);
}

#[test]
fn an_old_log_never_lies_beside_a_newer_database() {
    let mut shoot = Shoot::default();
    shoot.card(1, &[("a.lrcat", "one"), ("a.lrcat-wal", "log")]);
    assert_eq!(shoot.names(), ["a.lrcat=one#1", "a.lrcat-wal=log#1"]);
    shoot.card(1, &[("a.lrcat", "two")]);
    assert_eq!(
        shoot.names(),
        ["a (earlier 1).lrcat=one#1", "a (old log 1).lrcat-wal=log#1", "a.lrcat=two#1"]
    );
}

#[test]
fn edits_go_on_from_what_a_release_took_in_or_packed() {
    let mut released = Shoot::default();
    released.add(vec![entry("1.CR3", "raw", None), entry("1.xmp", "a", None)], None, &NoEvidence);
    let mut packed = Shoot::default();
    packed.card(1, &[("1.CR3", "raw"), ("1.xmp", "a")]);
    for shoot in [&mut released, &mut packed] {
        shoot.edit(STUDIO, "1.xmp", ("a", "b"));
        shoot.0[0]
            .0
            .entries
            .iter_mut()
            .for_each(|entry| (entry.details.identity, entry.details.source) = (None, None));
        shoot.add(vec![entry("1.xmp", "c", None)], None, &NoEvidence);
        assert_eq!(
            shoot.names(),
            ["1 (earlier 1).xmp=a#1", "1 (earlier 2).xmp=b#1", "1.CR3=raw#1", "1.xmp=c#1"]
        );
    }
}

#[test]
fn two_studios_that_give_one_name_keep_their_edits_apart() {
    let (mut studio, mut laptop) = (Shoot::default(), Shoot::default());
    studio.card(1, &[("1.CR3", "a")]);
    laptop.card(2, &[("1.CR3", "b")]).edit(LAPTOP, "1.xmp", ("", "edit of b"));
    laptop.0[0].0.ingested_ms += 5;
    studio.0.extend(laptop.0);
    assert_eq!(studio.names(), ["1 (2).CR3=b#2", "1 (2).xmp=edit of b#2", "1.CR3=a#1"]);
}

#[derive(Debug, Clone)]
enum Act {
    /// Source, whether a vault takes it in, and the files.
    Card(u64, bool, Vec<(usize, u8)>),
    Edit(prop::sample::Index, u8),
    Delete(prop::sample::Index),
    Merge(Vec<(usize, u8)>),
}

const PATHS: [&str; 8] =
    ["1.CR3", "1.JPG", "1.xmp", "1.WAV", "2.CR3", "2.xmp", "1 (2).CR3", "1 (earlier 1).xmp"];

fn acts() -> impl Strategy<Value = Vec<Act>> {
    let files = || prop::collection::btree_map(0..PATHS.len(), 0u8..4, 1..5).prop_map(Vec::from_iter);
    let act = prop_oneof![
        3 => (1u64..4, any::<bool>(), files()).prop_map(|(source, on_vault, files)| Act::Card(source, on_vault, files)),
        2 => (any::<prop::sample::Index>(), 0u8..4).prop_map(|(file, content)| Act::Edit(file, content)),
        1 => any::<prop::sample::Index>().prop_map(Act::Delete),
        1 => files().prop_map(Act::Merge),
    ];
    prop::collection::vec(act, 1..9)
}

fn play(shoot: &mut Shoot, act: &Act) {
    play_in("", shoot, act);
}

fn play_in(folder: &str, shoot: &mut Shoot, act: &Act) {
    let entries = |source, files: &[(usize, u8)]| -> Vec<Entry> {
        files
            .iter()
            .map(|(path, content)| {
                entry(&format!("{folder}{}", PATHS[*path]), &format!("{path} {content}"), Some(source))
            })
            .collect()
    };
    let shown = shoot.shown();
    match act {
        Act::Card(source, on_vault, files) => {
            shoot.add(entries(*source, files), (!on_vault).then_some(STUDIO), &NoEvidence)
        }
        Act::Merge(files) => {
            let mut other = Shoot::default();
            other.add(entries(100 + shoot.0.len() as u64, files), Some(STUDIO), &NoEvidence);
            shoot.merge(&other);
        }
        Act::Edit(..) | Act::Delete(_) if shown.is_empty() => {}
        Act::Edit(file, content) => {
            let file = file.get(&shown);
            let (name, before) =
                (file.version_of.as_ref().unwrap_or(&file.path), shoot.content(file.places[0]).to_owned());
            shoot.edit(STUDIO, str::from_utf8(name).unwrap(), (&before, &format!("edit {content}")));
        }
        Act::Delete(file) => {
            for (list, at) in &file.get(&shown).places {
                shoot.0[*list].1.insert(*at);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn the_past_does_not_change_and_every_entry_has_one_name(acts in acts()) {
        let mut shoot = Shoot::default();
        for act in &acts {
            let before = shoot.facts();
            play(&mut shoot, act);
            let (after, named) = (shoot.facts(), shoot.shelf().named());
            // What a vault took in is decided again at each reading, and a delete is part of what that goes by.
            let is_open = matches!(act, Act::Delete(_)) && acts.iter().any(|act| matches!(act, Act::Card(_, true, _)));
            for (place, fact) in before.iter().filter(|_| !is_open) {
                prop_assert!(after.get(place).is_none_or(|now| now == fact), "{:?} after {:?}", shoot.names(), act);
            }
            prop_assert_eq!(named.iter().map(|file| &file.path).collect::<BTreeSet<_>>().len(), named.len());
            let entries: usize = shoot.0.iter().map(|(list, _)| list.entries.len()).sum();
            prop_assert_eq!(named.iter().map(|file| file.places.len()).sum::<usize>(), entries);
        }
    }

    #[test]
    fn cards_of_their_own_hide_nothing_but_sidecars(cards in prop::collection::vec(prop::collection::btree_set(0usize..7, 1..5), 1..6)) {
        let mut shoot = Shoot::default();
        for (source, card) in (1..).zip(&cards) {
            shoot.add(card.iter().map(|path| entry(PATHS[*path], &format!("{source} {path}"), Some(source))).collect(), Some(STUDIO), &NoEvidence);
        }
        let earlier = shoot.shown().into_iter().filter(|file| file.is_earlier);
        prop_assert!(earlier.into_iter().all(|file| file.path.ends_with(b".xmp")), "{:?}", shoot.names());
    }

    #[test]
    fn a_merge_loses_no_version(here in acts(), there in acts()) {
        let [mut into, from] = [here, there].map(|acts| {
            let mut shoot = Shoot::default();
            acts.iter().for_each(|act| play(&mut shoot, act));
            shoot
        });
        let contents = |shoot: &Shoot| -> BTreeSet<String> { shoot.shown().iter().map(|file| shoot.content(file.places[0]).to_owned()).collect() };
        let (all, before) = (&contents(&into) | &contents(&from), into.facts());
        into.merge(&from);
        prop_assert_eq!(contents(&into), all);
        let after = into.facts();
        prop_assert!(before.iter().all(|(place, fact)| after[place] == *fact));
    }

    #[test]
    fn two_edits_of_one_version_are_both_kept_in_any_order(counts in [1usize..4, 1usize..4], laptop_first: bool) {
        let mut common = Shoot::default();
        common.card(1, &[("1.CR3", "raw"), ("1.xmp", "0")]);
        let mut lines = [(STUDIO, counts[0]), (LAPTOP, counts[1])].map(|(writer, count)| {
            let (mut shoot, mut before) = (common.clone(), "0".to_owned());
            for after in (1..=count).map(|edit| format!("{writer}.{edit}")) {
                shoot.edit(writer, "1.xmp", (&before, &after));
                before = after;
            }
            (shoot.0.split_off(1), before)
        });
        lines.rotate_left(laptop_first.into());
        lines.iter().for_each(|(lists, _)| common.0.extend(lists.clone()));
        let latest = common.shown().into_iter().filter(|file| !file.is_earlier && file.path.ends_with(b".xmp"));
        let latest: BTreeSet<_> = latest.map(|file| common.content(file.places[0]).to_owned()).collect();
        prop_assert_eq!(latest, lines.map(|(_, last)| last).into());
    }
}

proptest! {
    #[test]
    fn edits_in_turns_on_one_drive_are_no_conflict_however_little_the_studios_hear(
        turns in prop::collection::vec((1usize..4, any::<bool>()), 1..7),
    ) {
        let mut all = Shoot::default();
        all.card(1, &[("1.CR3", "raw"), ("1.xmp", "0")]);
        let mut studios = [STUDIO, LAPTOP].map(|writer| (writer, all.clone(), 0));
        let mut on_drive = 0;
        for (turn, (saves, is_online)) in turns.into_iter().enumerate() {
            let (writer, known, recorded) = &mut studios[turn % 2];
            if is_online {
                known.clone_from(&all);
            }
            // It reads what it finds on the drive, and then its own saves.
            for save in on_drive.max(*recorded + 1)..=on_drive + saves {
                known.edit(*writer, "1.xmp", (&recorded.to_string(), &save.to_string()));
                let mut list = known.0[known.0.len() - 1].clone();
                list.0.ingested_ms = 10 * all.0.len() as u64;
                all.0.push(list);
                *recorded = save;
            }
            on_drive += saves;
        }
        let latest = all.shown().into_iter().filter(|file| !file.is_earlier && file.path.ends_with(b".xmp"));
        let latest = Vec::from_iter(latest.map(|file| all.content(file.places[0]).to_owned()));
        prop_assert_eq!(latest, [on_drive.to_string()]);
    }
}
