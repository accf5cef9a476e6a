use super::*;
use crate::disk::Stat;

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
                Some(Reading { file: photo(99), is_flawed: true, is_known: false, is_stored: false }),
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

#[test]
fn an_awaited_photo_that_differs_only_behind_its_head_has_rotted() {
    let (awaited, rotted) = (missing(&photo(1), None), FileItem { hash: photo(2).hash, ..photo(1) });
    assert!(has_rotted(b"1.CR3", &awaited, &rotted));
    assert!(
        !has_rotted(b"1.CR3", &awaited, &FileItem { modified_ns: 1, ..photo(2) }),
        "an edit of its metadata"
    );
    assert!(!has_rotted(b"Main.lrcat", &awaited, &rotted), "only photos are compared");
}

#[test]
fn a_sorted_photo_with_its_length_date_and_head_but_other_bytes_has_rotted() {
    let sorted = |file: FileItem| {
        let (mut scan, mut settling, none) = (Scan::default(), Settling::default(), &BTreeSet::new());
        let [old, new] = ["1.CR3", "best/first.CR3"].map(Path::from);
        scan.recorded.insert(old.clone(), Item::File(photo(1)));
        scan.found.insert(new.clone(), Found::File(Stat::default()));
        scan.changed.extend([old, new.clone()]);
        settling.observe(&scan, 0, 0);
        settling.note(&new, Some(Reading { file, is_flawed: false, is_known: false, is_stored: false }));
        let author = Author { run: 1, nonce: 1 };
        let next = snapshot(
            &scan,
            &settling,
            &Context { author, now_ms: 0, files: 1, frames: 1, sound: none, lost: none, is_trusted: false },
        );
        (next.to_store.len(), next.edits.get(&new).cloned().flatten())
    };
    assert_eq!(
        sorted(FileItem { hash: photo(2).hash, ..photo(1) }),
        (0, Some(Item::File(rotten(&photo(1), 0))))
    );
    assert_eq!(sorted(FileItem { modified_ns: 1, ..photo(2) }), (1, None), "an edit of its metadata");
}
