use proptest::prelude::*;
use safelight_proto::catalog::{Entry, Repeat};

use safelight_proto::id::{RollId, ShootId};

use super::*;
use crate::files::{NamedFile, Shelf, endings};

fn name_files(lists: &[FileList<'_>]) -> Vec<NamedFile> {
    Shelf::of(lists, &|_| 0).named()
}

/// The files of one ingest: paths, each with a letter for its content.
fn catalog(ingested_ms: u64, files: &[(&str, char)]) -> Catalog {
    let entry = |(path, content): &(&str, char)| Entry {
        modified_ns: Some(i64::from(u32::from(*content))),
        ..Entry::new(*path, 1, Hash::of(content.to_string().as_bytes()))
    };
    let entries = files.iter().map(entry).collect();
    Catalog {
        shoot: ShootId([1; 16]),
        shoot_name: "w".into(),
        ingested_ms,
        entries,
        repeats: vec![],
        journal: Vec::new(),
    }
}

fn list(catalog: &Catalog, taken_in: u64) -> FileList<'_> {
    FileList {
        roll: RollId([taken_in as u8; 32]),
        catalog,
        taken_in: Hlc(taken_in),
        deleted: None,
        hidden: None,
    }
}

/// What an ingest lists of such files when those of `known` were in the shoot already. What comes with a RAW that was not is
/// listed all the same.
fn without(ingested_ms: u64, files: &[(&str, char)], known: &[(&str, char)]) -> Catalog {
    let all = catalog(ingested_ms, files);
    let mut listed = Catalog { entries: vec![], ..all.clone() };
    let new_raw = files.iter().any(|file| file.0 == "1.CR3" && !known.contains(file));
    for (entry, file) in all.entries.into_iter().zip(files) {
        match known.contains(file) && !(new_raw && file.0.starts_with("1.")) {
            true => listed.repeats.push(Repeat {
                after: listed.entries.len() as u32,
                path: entry.path,
                raw_path: None,
                hash: entry.hash,
                source: None,
                identity: None,
            }),
            false => listed.entries.push(entry),
        }
    }
    listed
}

/// Every name with the letter of its content, in the order of the names.
fn named(lists: &[FileList<'_>]) -> Vec<String> {
    let content = |(list, at): &Place| {
        let entry = &lists[*list].catalog.entries[*at as usize];
        char::from_u32(entry.modified_ns.unwrap() as u32).unwrap()
    };
    let one = |file: NamedFile| {
        let letters: Vec<char> = file.places.iter().map(content).collect();
        assert!(letters.windows(2).all(|pair| pair[0] == pair[1]), "one name, one content: {letters:?}");
        format!("{}={}", String::from_utf8(file.path).unwrap(), letters[0])
    };
    let mut all: Vec<String> = name_files(lists).into_iter().map(one).collect();
    all.sort();
    all
}

/// The names after these ingests, each taken in after the one before it.
fn after(ingests: &[&[(&str, char)]]) -> Vec<String> {
    let catalogs: Vec<Catalog> = (1..).zip(ingests).map(|(ms, files)| catalog(ms, files)).collect();
    let lists: Vec<FileList<'_>> = (1..).zip(&catalogs).map(|(at, catalog)| list(catalog, at)).collect();
    let names = named(&lists);
    let backwards: Vec<FileList<'_>> = lists.iter().rev().copied().collect();
    assert_eq!(names, named(&backwards), "in whatever order the lists came");
    names
}

#[test]
fn what_belongs_together_shares_a_stem() {
    for (path, stem) in [
        ("DCIM/IMG_1.CR3", "DCIM/IMG_1"),
        ("DCIM/IMG_1.CR3.xmp", "DCIM/IMG_1"),
        ("IMG_1.jpg.pp3", "IMG_1"),
        ("a.b/notes", "a.b/notes"),
        ("2026.11.21 Smith 1.CR3", "2026.11.21 Smith 1"),
        ("backup.tar.gz", "backup.tar"),
        ("scan.0001", "scan.0001"),
        (".hidden", ".hidden"),
        ("a/", "a/"),
        ("", ""),
    ] {
        assert_eq!(split(path.as_bytes()).0, stem.as_bytes(), "{path}");
    }
}

#[test]
fn another_cameras_photos_and_edits_stay_together() {
    let a: &[_] = &[("1.CR3", 'a'), ("1.XMP", 'b')];
    assert_eq!(after(&[a, &[("1.CR3", 'c')]]), ["1 (2).CR3=c", "1.CR3=a", "1.XMP=b"]);
    let b: &[_] = &[("1.CR3", 'c'), ("1.CR3.xmp", 'd'), ("1.JPG", 'e'), ("1.XMP", 'f')];
    assert_eq!(
        after(&[a, b, &[("1.CR3", 'g')]]),
        ["1 (2).CR3.xmp=d", "1 (2).CR3=c", "1 (2).JPG=e", "1 (2).XMP=f", "1 (3).CR3=g", "1.CR3=a", "1.XMP=b"]
    );
    // Cameras that write no RAW.
    let (a, b): (&[_], &[_]) = (&[("1.HEIC", 'a'), ("1.MOV", 'b')], &[("1.HEIC", 'c'), ("1.MOV", 'd')]);
    assert_eq!(after(&[a, b]), ["1 (2).HEIC=c", "1 (2).MOV=d", "1.HEIC=a", "1.MOV=b"]);
    assert_eq!(
        after(&[&[("1.JPG", 'a'), ("1.xmp", 'b')], &[("1.JPG", 'c')]]),
        ["1 (2).JPG=c", "1.JPG=a", "1.xmp=b"]
    );
}

#[test]
fn the_last_version_has_the_name() {
    let card: &[_] = &[("1.CR3", 'a'), ("1.XMP", 'b')];
    assert_eq!(
        after(&[card, &[("1.XMP", 'c')], &[("1.XMP", 'd')]]),
        ["1 (earlier 1).XMP=b", "1 (earlier 2).XMP=c", "1.CR3=a", "1.XMP=d"]
    );
    assert_eq!(
        after(&[card, &[("1.XMP", 'c')], &[("1.XMP", 'b')]]),
        ["1 (earlier 2).XMP=c", "1.CR3=a", "1.XMP=b"]
    );
    // An export that was made anew beside its RAW, with the edit.
    assert_eq!(
        after(&[&[("1.CR3", 'a'), ("1.JPG", 'e'), ("1.XMP", 'b')], &[("1.JPG", 'f'), ("1.XMP", 'c')]]),
        ["1 (earlier 1).JPG=e", "1 (earlier 1).XMP=b", "1.CR3=a", "1.JPG=f", "1.XMP=c"]
    );
    assert_eq!(
        after(&[&[("final.jpg", 'a')], &[("final.jpg", 'b')]]),
        ["final (earlier 1).jpg=a", "final.jpg=b"]
    );
}

#[test]
fn an_edit_goes_to_the_photo_that_it_came_with() {
    let (a, b): (&[_], &[_]) = (&[("1.CR3", 'a'), ("1.XMP", 'b')], &[("1.CR3", 'c'), ("1.XMP", 'd')]);
    assert_eq!(
        after(&[a, b, &[("1.CR3", 'c'), ("1.XMP", 'e')]]),
        ["1 (2) (earlier 1).XMP=d", "1 (2).CR3=c", "1 (2).XMP=e", "1.CR3=a", "1.XMP=b"]
    );
    // Only the second camera's photo had an edit so far.
    assert_eq!(
        after(&[&[("1.CR3", 'a')], b, &[("1.XMP", 'e')]]),
        ["1 (2) (earlier 1).XMP=d", "1 (2).CR3=c", "1 (2).XMP=e", "1.CR3=a"]
    );
}

#[test]
fn a_restored_folder_that_is_taken_in_again_means_the_same_files() {
    let (a, b): (&[_], &[_]) = (&[("1.CR3", 'a'), ("1.XMP", 'b')], &[("1.CR3", 'c')]);
    let edited: &[_] =
        &[("1 (2).CR3", 'c'), ("1 (2).XMP", 'd'), ("1 (earlier 1).XMP", 'b'), ("1.CR3", 'a'), ("1.XMP", 'e')];
    let before = after(&[a, &[("1.XMP", 'e')], b]);
    assert_eq!(before, ["1 (2).CR3=c", "1 (earlier 1).XMP=b", "1.CR3=a", "1.XMP=e"]);
    assert_eq!(
        after(&[a, &[("1.XMP", 'e')], b, edited]),
        ["1 (2).CR3=c", "1 (2).XMP=d", "1 (earlier 1).XMP=b", "1.CR3=a", "1.XMP=e"]
    );
    // A name that somebody else's program gave is taken into account.
    assert_eq!(
        after(&[a, &[("1 (2).CR3", 'x'), ("1.CR3", 'c')]]),
        ["1 (2).CR3=x", "1 (3).CR3=c", "1.CR3=a", "1.XMP=b"]
    );
}

#[test]
fn two_cards_in_one_go_are_told_apart_and_one_in_two_rolls_is_not() {
    let both: &[_] = &[("1.CR3", 'a'), ("1.XMP", 'b'), ("1.CR3", 'c'), ("1.XMP", 'd')];
    assert_eq!(after(&[both]), ["1 (2).CR3=c", "1 (2).XMP=d", "1.CR3=a", "1.XMP=b"]);
    let (a, b, c) = (
        catalog(1, &[("1.CR3", 'a'), ("1.XMP", 'b')]),
        catalog(2, &[("1.CR3", 'c')]),
        catalog(2, &[("1.XMP", 'd')]),
    );
    let names = named(&[list(&a, 1), list(&b, 2), list(&c, 3)]);
    assert_eq!(names, ["1 (2).CR3=c", "1 (2).XMP=d", "1.CR3=a", "1.XMP=b"]);
}

#[test]
fn the_records_decide_and_no_clock() {
    let (ahead, right) = (catalog(7_200_000, &[("1.XMP", 'a')]), catalog(60_000, &[("1.XMP", 'b')]));
    assert_eq!(named(&[list(&ahead, 1), list(&right, 2)]), ["1 (earlier 1).XMP=a", "1.XMP=b"]);
}

#[test]
fn deleting_renames_nothing_and_leaves_the_name_to_who_comes_after() {
    let (a, b) =
        (catalog(1, &[("1.CR3", 'a'), ("1.XMP", 'b')]), catalog(2, &[("1.CR3", 'c'), ("1.XMP", 'd')]));
    let deleted = |at| FileList { deleted: Some(Hlc(at)), ..list(&a, 1) };
    let later = named(&[deleted(9), list(&b, 2)]);
    assert_eq!(later, ["1 (2).CR3=c", "1 (2).XMP=d", "1.CR3=a", "1.XMP=b"]);
    assert_eq!(later, named(&[list(&a, 1), list(&b, 2)]));
    // The wrong card was taken in and deleted before the right one came.
    let before = named(&[FileList { deleted: Some(Hlc(2)), ..list(&a, 1) }, list(&b, 3)]);
    assert_eq!(before, ["1 (2).CR3=a", "1 (2).XMP=b", "1.CR3=c", "1.XMP=d"]);
}

#[test]
fn long_names_stay_names() {
    let long = format!("DCIM/{}.CR3", "é".repeat(125));
    let names = after(&[&[(&long, 'a')], &[(&long, 'b')]]);
    let marked = names.iter().find(|name| name.contains(" (2).CR3=b")).expect("the second camera's");
    assert!(marked.len() <= "DCIM/=b".len() + endings::NAME_MAX, "{marked}");
}

proptest! {
    /// Whatever comes: every file has a name, no two have the same, and further ingests of cameras take none away.
    #[test]
    fn every_file_has_a_name_of_its_own(
        ingests in prop::collection::vec(prop::collection::vec((0usize..6, 0u8..5), 1..6), 1..7),
    ) {
        const PATHS: [&str; 6] = ["1.CR3", "1.JPG", "1.XMP", "1 (2).CR3", "1 (earlier 1).XMP", "1"];
        let files = |ingest: &Vec<(usize, u8)>| -> Vec<(&str, char)> {
            ingest.iter().map(|(path, content)| (PATHS[*path], char::from(b'a' + content))).collect()
        };
        let catalogs: Vec<Catalog> =
            (1..).zip(&ingests).map(|(ms, ingest)| catalog(ms, &files(ingest))).collect();
        let lists: Vec<FileList<'_>> = (1..).zip(&catalogs).map(|(at, catalog)| list(catalog, at)).collect();
        let named = name_files(&lists);
        let paths: BTreeSet<&[u8]> = named.iter().map(|file| file.path.as_slice()).collect();
        prop_assert_eq!(paths.len(), named.len());
        let places: BTreeSet<Place> = named.iter().flat_map(|file| file.places.iter().copied()).collect();
        prop_assert_eq!(places.len(), ingests.iter().map(Vec::len).sum::<usize>());
        let listed: usize = named.iter().map(|file| file.places.len()).sum();
        prop_assert_eq!(listed, places.len());
    }
}

/// A folder as its owner takes it in again and again: one camera's RAW, one of three edits of it, or both.
fn any_folder() -> impl Strategy<Value = Vec<(&'static str, char)>> {
    (0..3usize, 0..3usize, 0..4usize).prop_map(|(camera, edit, what)| {
        let raw = ("1.CR3", ['a', 'b', 'c'][camera]);
        let edit = ("1.XMP", ['d', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l'][3 * camera + edit]);
        if what == 0 { vec![raw] } else { vec![raw, edit][usize::from(what == 1)..].to_vec() }
    })
}

proptest! {
    /// It makes no difference to any name whether a file that the shoot has is listed once more or only told of.
    #[test]
    fn what_is_only_told_of_counts_as_much(ingests in prop::collection::vec(any_folder(), 1..9)) {
        let mut known: Vec<(&str, char)> = Vec::new();
        let (mut listed, mut told): (Vec<Catalog>, Vec<Catalog>) = (Vec::new(), Vec::new());
        // Nothing tells whose an edit is that comes without its photo for the first time.
        let is_clear = |known: &[(&str, char)], files: &[(&str, char)]| files[0].0 == "1.CR3" || known.contains(&files[0]);
        for (ms, files) in (1..).zip(&ingests) {
            if is_clear(&known, files) {
                listed.push(catalog(ms, files));
                told.push(without(ms, files, &known));
                known.extend(files);
            }
        }
        let lists = |catalogs: &[Catalog]| {
            named(&(1..).zip(catalogs).map(|(at, catalog)| list(catalog, at)).collect::<Vec<_>>())
        };
        prop_assert_eq!(lists(&told), lists(&listed));
    }
}
