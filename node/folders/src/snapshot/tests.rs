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
