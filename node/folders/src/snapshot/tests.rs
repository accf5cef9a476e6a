use super::damage::has_rotted;
use super::*;
use crate::disk::Stat;
use crate::settling::Likeness;

fn photo(content: u8) -> FileItem {
    FileItem {
        bytes: 1000,
        head: [content; 16],
        hash: Hash([content; 32]),
        modified_ns: content.into(),
        rights: None,
        shoot: "Smith".into(),
        name: Vec::new(),
        presence: Presence::There,
        is_guest: false,
        lineage: Vec::new(),
        tags: Default::default(),
        doubt: None,
        other: None,
        changed_ns: None,
        saved_in: 0,
    }
}

/// Plays scans of twelve photos, each at a time and with so many scrambled. Returns how many files each stores and holds.
fn play(scans: &[(u64, u8)]) -> Vec<(usize, usize)> {
    let (sound, lost) = (&(0..12).map(|number| photo(number).hash).collect(), &BTreeSet::new());
    let mut settling = Settling::default();
    let take = |&(now_ms, scrambled): &(u64, u8)| {
        let mut scan = Scan::default();
        for number in 0..12 {
            let path = format!("{number}.JPG").into_bytes();
            scan.recorded.insert(path.clone(), Item::File(photo(number)));
            scan.found.insert(path.clone(), Found::File(Stat::default()));
            scan.changed.extend((number < scrambled).then_some(path));
        }
        settling.observe(&scan, now_ms, 1000);
        for path in settling.due(&scan) {
            settling.note(
                &path,
                Some(Reading {
                    file: photo(99),
                    is_flawed: true,
                    is_blank: false,
                    is_known: false,
                    is_stored: false,
                    likeness: None,
                }),
            );
        }
        let author = Author { run: 1, nonce: 1 };
        let next = snapshot(
            &scan,
            &settling,
            &Context { author, now_ms, files: 12, frames: 12, sound, lost, is_trusted: false },
        );
        (next.to_store.len(), next.held.len())
    };
    scans.iter().map(take).collect()
}

#[test]
fn the_first_of_many_damaged_files_is_held_with_the_others() {
    assert_eq!(play(&[(0, 1), (500, 12), (1000, 12), (1500, 12)]), [(0, 0), (0, 0), (0, 0), (0, 12)]);
    assert_eq!(play(&[(0, 1), (1000, 1)]), [(0, 0), (1, 0)], "a single one is kept");
}

/// A reading of `photo(1)` with other bytes, and its length and date.
fn altered(likeness: Option<Likeness>) -> Reading {
    let file = FileItem { modified_ns: 1, ..photo(2) };
    Reading { file, is_flawed: false, is_blank: false, is_known: false, is_stored: false, likeness }
}

#[test]
fn an_awaited_photo_with_other_image_data_has_rotted() {
    let awaited = missing(&photo(1), None);
    assert!(has_rotted(b"1.CR3", &awaited, &altered(None)));
    assert!(!has_rotted(b"1.CR3", &awaited, &altered(Some(Likeness::Image(awaited.hash)))));
    assert!(!has_rotted(b"Main.lrcat", &awaited, &altered(None)), "only photos are compared");
}

#[test]
fn a_photo_with_its_length_and_date_but_other_image_data_has_rotted_wherever_it_lies() {
    for now_at in ["1.CR3", "best/1.CR3", "best/first.CR3"] {
        let scanned = |reading: Reading| {
            let (mut scan, mut settling, none) = (Scan::default(), Settling::default(), &BTreeSet::new());
            let [old, new] = ["1.CR3", now_at].map(Path::from);
            scan.recorded.insert(old.clone(), Item::File(photo(1)));
            scan.found.insert(new.clone(), Found::File(Stat::default()));
            scan.changed.extend([old, new.clone()]);
            settling.observe(&scan, 0, 0);
            settling.note(&new, Some(reading));
            let author = Author { run: 1, nonce: 1 };
            let next = snapshot(
                &scan,
                &settling,
                &Context {
                    author,
                    now_ms: 0,
                    files: 1,
                    frames: 1,
                    sound: none,
                    lost: none,
                    is_trusted: false,
                },
            );
            (next.to_store.len(), next.edits.get(&new).cloned().flatten())
        };
        let capture = Some(Likeness::Capture(photo(1).hash));
        assert_eq!(scanned(altered(capture)), (0, Some(Item::File(rotten(&photo(1), 0)))));
        assert_eq!(
            scanned(altered(Some(Likeness::Image(photo(1).hash)))),
            (1, None),
            "an edit of its metadata"
        );
    }
}

/// Scans one photo that holds `file` now, and applies the snapshot to `tree`. Returns how many files are stored and held.
fn save(
    tree: &mut crate::tree::Tree,
    settling: &mut Settling,
    file: FileItem,
    is_blank: bool,
) -> (usize, usize) {
    let path = Path::from("1.JPG");
    let mut scan = Scan { recorded: tree.clone(), ..Scan::default() };
    scan.found.insert(path.clone(), Found::File(Stat { modified_ns: file.modified_ns, ..Stat::default() }));
    scan.changed.insert(path.clone());
    settling.observe(&scan, 0, 0);
    let reading =
        Reading { file, is_flawed: is_blank, is_blank, is_known: false, is_stored: false, likeness: None };
    let none = &BTreeSet::new();
    let author = Author { run: 1, nonce: 1 };
    let cx = Context { author, now_ms: 0, files: 60, frames: 60, sound: none, lost: none, is_trusted: false };
    settling.note(&path, Some(reading.clone()));
    let to_store = snapshot(&scan, settling, &cx).to_store.len();
    settling.note(&path, Some(Reading { is_stored: to_store > 0, ..reading }));
    let next = snapshot(&scan, settling, &cx);
    crate::tree::apply(tree, next.edits);
    (to_store, next.held.len())
}

#[test]
fn one_blank_photo_is_held_until_its_save_ends_well() {
    for blank in [photo(2), FileItem { bytes: 0, ..photo(2) }] {
        let mut tree = [(Path::from("1.JPG"), Item::File(photo(1)))].into();
        let mut settling = Settling::default();
        let states = |tree: &crate::tree::Tree| {
            Vec::from_iter(files(tree).map(|(_, file)| (file.hash, file.presence)))
        };
        assert_eq!(save(&mut tree, &mut settling, blank, true), (0, 1));
        assert_eq!(states(&tree), [(photo(1).hash, Presence::Missing)]);
        assert_eq!(save(&mut tree, &mut settling, photo(3), false), (1, 0));
        assert_eq!(states(&tree), [(photo(3).hash, Presence::There)]);
    }
}

#[test]
fn a_new_empty_photo_is_not_recorded() {
    let mut tree = crate::tree::Tree::new();
    assert_eq!(save(&mut tree, &mut Settling::default(), FileItem { bytes: 0, ..photo(1) }, true), (0, 0));
    assert!(tree.is_empty());
}

#[test]
fn a_save_that_only_looks_damaged_is_kept_beside_the_missing_file_of_its_name() {
    let restored = |file: FileItem| {
        let path = b"1.JPG".to_vec();
        let mut scan = Scan::default();
        scan.recorded.insert(path.clone(), Item::File(missing(&photo(1), None)));
        scan.found.insert(path.clone(), Found::File(Stat::default()));
        scan.changed.insert(path.clone());
        let mut settling = Settling::default();
        settling.observe(&scan, 0, 0);
        let reading = Reading {
            file,
            is_flawed: true,
            is_blank: false,
            is_known: false,
            is_stored: true,
            likeness: None,
        };
        settling.note(&path, Some(reading));
        let cx = Context {
            author: Author { run: 1, nonce: 1 },
            now_ms: 0,
            files: 12,
            frames: 12,
            sound: &[photo(1).hash].into(),
            lost: &BTreeSet::new(),
            is_trusted: false,
        };
        let mut tree = scan.recorded.clone();
        crate::tree::apply(&mut tree, snapshot(&scan, &settling, &cx).edits);
        BTreeSet::from_iter(files(&crate::view::latest(tree)).map(|(_, file)| file.hash))
    };
    assert_eq!(restored(photo(2)), [photo(1).hash, photo(2).hash].into());
    let cut_short = FileItem { bytes: 500, head: photo(1).head, ..photo(2) };
    assert_eq!(restored(cut_short), [photo(1).hash].into());
}
