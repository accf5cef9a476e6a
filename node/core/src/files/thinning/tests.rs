//! Versions of one file, with times in hours.

use std::collections::BTreeSet;

use safelight_proto::catalog::{Catalog, Counts, Details, Entry, Extent, Flaws, Identity, Taken};
use safelight_proto::id::{FileId, RollId, ShootId};
use safelight_proto::record::Hlc;

use super::*;

const LONG_KNOWN: Option<u64> = Some(u64::MAX);
const DAY_1000: Thinning<'static> = Thinning {
    policy: Policy { all: 30 * 24, daily: 90 * 24, weekly: 365 * 24 },
    now_ms: 1000 * 24,
    calendar: &|hour| [1, 7, 28].map(|days| (hour / 24 / days) as i64),
};

/// A file of 100 bytes from one folder. Two files share as many bytes as their ranges from `offset` on overlap.
fn scan(hour: u64, offset: u64) -> Entry {
    Entry {
        details: Details { source: Some(1), ingested_ms: Some(hour), ..Details::default() },
        extents: vec![Extent::plain(Some(RollId([9; 32])), offset, 100)],
        ..Entry::new("", 100, Hash::of(&hour.to_le_bytes()))
    }
}

/// A file from a working folder that shares no bytes.
fn edit(hour: u64, line: Option<u64>) -> Entry {
    let entry = scan(hour, 1000 * hour);
    Entry { details: Details { is_edit: true, line, ..entry.details }, ..entry }
}

fn on_shelf<T>(
    name: &str,
    versions: &[Entry],
    deleted: &[usize],
    ask: impl Fn(&Shelf, &[FileList<'_>]) -> T,
) -> T {
    let catalog = |entry: &Entry| Catalog {
        shoot: ShootId([1; 16]),
        shoot_name: String::new(),
        ingested_ms: entry.details.ingested_ms.unwrap(),
        entries: vec![Entry { path: name.into(), ..entry.clone() }],
        repeats: Vec::new(),
        journal: Vec::new(),
    };
    let catalogs: Vec<Catalog> = versions.iter().map(catalog).collect();
    let first = BTreeSet::from([0]);
    let list = |(at, catalog)| FileList {
        roll: RollId([0; 32]),
        catalog,
        taken_in: Hlc::at(catalog.ingested_ms),
        deleted: None,
        hidden: deleted.contains(&at).then_some(&first),
    };
    let lists: Vec<_> = catalogs.iter().enumerate().map(list).collect();
    ask(&Shelf::of(&lists, &|_| 0), &lists)
}

fn outdated(name: &str, versions: &[Entry], known_for: impl Fn(Place) -> Option<u64>) -> Vec<usize> {
    let going = on_shelf(name, versions, &[], |shelf, lists| shelf.outdated(lists, &DAY_1000, &known_for));
    going.iter().map(|version| version.places[0].0).collect()
}

#[test]
fn the_last_version_of_each_month_week_and_day_stays_and_all_of_late() {
    let days = [0, 8, 29, 700, 701, 708, 950, 950, 951, 990, 990];
    let versions: Vec<_> = (0..).zip(days).map(|(hour, day)| edit(day * 24 + hour, None)).collect();
    assert_eq!(outdated("a.xmp", &versions, |_| LONG_KNOWN), [0, 3, 6]);
}

#[test]
fn neither_a_stranger_nor_a_wrong_clock_outdates_anything() {
    let versions = [scan(0, 0), edit(1, None), edit(2, None)];
    assert_eq!(outdated("a.xmp", &versions, |_| LONG_KNOWN), [1]);
    assert!(outdated("a.xmp", &versions, |(list, _)| LONG_KNOWN.filter(|_| list < 2)).is_empty());
    assert!(outdated("a.xmp", &versions, |_| Some(29 * 24)).is_empty());
}

#[test]
fn a_picture_goes_only_if_it_is_an_edit_and_a_later_one_has_its_bytes() {
    let versions = [scan(0, 0), scan(1, 500), scan(2, 505), scan(3, 510), scan(4, 550), scan(5, 900)];
    assert_eq!(outdated("a.tif", &versions, |_| LONG_KNOWN), [2]);
    assert_eq!(outdated("a.afphoto", &versions, |_| LONG_KNOWN), [2]);
    let rescued = |deleted_at| {
        let ask = |shelf: &Shelf, lists: &[FileList<'_>]| {
            shelf.thinned_without_proof(lists, &DAY_1000, |_| Some(deleted_at))
        };
        on_shelf("a.tif", &versions, &[1, 2, 4], ask)
    };
    assert_eq!(rescued(999 * 24), [(1, 0), (4, 0)]);
    assert_eq!(rescued(24), [(1, 0), (4, 0)], "the policy may have been another");
    assert_eq!(rescued(1), [], "nothing had followed them yet, so a person deleted them");
}

#[test]
fn each_proof_takes_its_evidence() {
    let proof = |name, versions: [Entry; 2], deleted: &[usize]| {
        on_shelf(name, &versions, deleted, |shelf, lists| shelf.successions(lists)[&(0, 0)].proof)
    };
    let dated =
        |entry: Entry| Entry { details: Details { taken: Some(Taken::default()), ..entry.details }, ..entry };
    let saved = || [edit(1, Some(7)), edit(2, Some(7))];
    let made_anew = || [edit(1, Some(7)), edit(2, Some(8))];
    let cut_short = [edit(1, Some(7)), Entry { bytes: 60, ..edit(2, Some(7)) }];
    assert_eq!(proof("a.jpg", made_anew().map(dated), &[]), None);
    assert_eq!(proof("a.xmp", made_anew(), &[]), None);
    assert_eq!(proof("a.lrcat", [scan(0, 0), scan(1, 500)], &[]), None);
    assert_eq!(proof("a.lrcat", [scan(0, 0), scan(1, 40)], &[]), Some(Proof::Certain));
    assert_eq!(proof("a.pdf", [scan(0, 0), scan(1, 500)], &[]), None);
    assert_eq!(proof("a.jpg", [edit(1, None), edit(2, None)].map(dated), &[]), Some(Proof::Followed));
    assert_eq!(proof("a.jpg", cut_short.map(dated), &[]), Some(Proof::Followed));
    assert_eq!(proof("a.jpg", saved(), &[]), Some(Proof::SavedOver));
    assert_eq!(proof("a.jpg", saved().map(dated), &[]), Some(Proof::Edited));
    assert_eq!(proof("a.xmp", saved(), &[]), Some(Proof::Certain));
    assert_eq!(proof("a.xmp", saved(), &[1]), None, "the edit was deleted");
}

#[test]
fn a_cut_file_a_plain_background_and_an_unknown_format_prove_little() {
    let proof = |name, versions: [Entry; 2]| {
        on_shelf(name, &versions, &[], |shelf, lists| shelf.successions(lists)[&(0, 0)].proof)
    };
    let saved = |hour, runs: &[(u64, u64)]| Entry {
        bytes: runs.iter().map(|(_, bytes)| bytes).sum(),
        extents: runs.iter().map(|(at, bytes)| Extent::plain(Some(RollId([9; 32])), *at, *bytes)).collect(),
        ..edit(hour, Some(7))
    };
    let whole = || saved(1, &[(0, 100)]);
    let on_white = |hour| saved(hour, &[&[(0, 5); 19][..], &[(100 * hour, 5)]].concat());
    assert_eq!(proof("a.tif", [whole(), saved(2, &[(0, 96)])]), Some(Proof::Followed));
    assert_eq!(proof("a.tif", [whole(), saved(2, &[(0, 96), (500, 4)])]), Some(Proof::Certain));
    assert_eq!(proof("a.xmp", [whole(), saved(2, &[(500, 40)])]), Some(Proof::Edited));
    assert_eq!(proof("a.tif", [on_white(1), on_white(2)]), Some(Proof::SavedOver));
    assert_eq!(proof("a.afphoto", [whole(), saved(2, &[(500, 100)])]), Some(Proof::SavedOver));
    assert_eq!(proof("a.txt", [whole(), saved(2, &[(500, 100)])]), Some(Proof::Edited));
}

#[test]
fn the_version_before_a_new_flaw_stays() {
    for flaws in [
        Flaws { zeroed_bytes: 512, ..Flaws::default() },
        Flaws { is_malformed: true, ..Flaws::default() },
        Flaws { is_cut_short: true, ..Flaws::default() },
        Flaws { lacks_end: true, ..Flaws::default() },
    ] {
        let mut versions = [0, 1, 2, 3].map(|hour| Entry { bytes: 100 - hour, ..edit(hour, Some(7)) });
        versions[2..].iter_mut().for_each(|version| version.details.flaws = flaws);
        assert_eq!(outdated("a.xmp", &versions, |_| LONG_KNOWN), [0, 2], "{flaws:?}");
    }
}

#[test]
fn a_copy_that_was_edited_elsewhere_and_another_catalog_are_no_edits() {
    let edited_here = Entry { details: edit(1, None).details, ..scan(1, 2) };
    let forked = [scan(0, 0), edited_here, scan(2, 4)];
    assert_eq!(on_shelf("a.tif", &forked, &[], |shelf, lists| shelf.successions(lists)[&(1, 0)].proof), None);

    let catalog = |hour, offset: u64, mebibytes: u64| Entry {
        bytes: mebibytes << 20,
        extents: vec![Extent::plain(Some(RollId([9; 32])), offset << 20, mebibytes << 20)],
        ..edit(hour, Some(7))
    };
    // It grows, an older state is put back, and another job's takes its name.
    let states = [catalog(0, 0, 9), catalog(1, 0, 10), catalog(2, 0, 8), catalog(3, 50, 8)];
    assert_eq!(outdated("a.lrcat", &states, |_| LONG_KNOWN), [0]);
}

#[test]
fn what_an_older_copy_displaced_stays() {
    let dated = |entry, ns| Entry { modified_ns: Some(ns), ..entry };
    let imported = [(0, 1), (1, 5), (2, 3), (3, 9)].map(|(hour, ns)| dated(scan(hour, 0), ns));
    assert_eq!(
        on_shelf("a.xmp", &imported, &[], |shelf, lists| shelf.successions(lists)[&(1, 0)].proof),
        None
    );
    let saved = [(0, 1), (1, 5), (2, 3), (3, 9)].map(|(hour, ns)| dated(edit(hour, Some(7)), ns));
    assert_eq!(outdated("a.xmp", &saved, |_| LONG_KNOWN), [0, 2]);
    let mut undone = [0, 1, 2].map(|hour| edit(hour, Some(7)));
    undone[2].hash = undone[0].hash;
    assert!(outdated("a.xmp", &undone, |_| LONG_KNOWN).is_empty());
    for versions in [&saved[..], &undone] {
        let proof = on_shelf("a.xmp", versions, &[], |shelf, lists| shelf.successions(lists)[&(1, 0)].proof);
        assert_eq!(proof, Some(Proof::SavedOver), "no restore leaves it out");
    }
}

#[test]
fn both_sides_of_a_conflict_outlast_the_next_save() {
    let versions = [(0, 1, 0), (1, 2, 0), (2, 1, 1), (3, 3, 1)].map(|(hour, desk, road)| {
        let file = FileId([1; 16]);
        let counts = Counts::default().with(1, desk).with(2, road);
        let mut entry = edit(hour, Some(7));
        entry.details.identity =
            Some(Identity { file, photo: file, name: Vec::new(), number: 0, counts, displaces: false });
        entry
    });
    assert_eq!(outdated("a.xmp", &versions, |_| LONG_KNOWN), [0]);
}
