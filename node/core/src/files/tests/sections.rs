//! A shoot that counts as divisible has the same files in sections as it has whole.

use super::super::sections::{Divisibility, Outline, folder_of, narrow};
use super::*;

fn is_divisible(shoot: &Shoot) -> bool {
    let mut divisibility = Divisibility::default();
    shoot.0.iter().for_each(|(list, hidden)| divisibility.add(list, hidden.len()));
    divisibility.is_divisible()
}

fn named_in_sections(shoot: &Shoot) -> Vec<NamedFile> {
    let mut outline = Outline::default();
    shoot.0.iter().enumerate().for_each(|(at, (list, _))| outline.add(at, list));
    let mut all = Vec::new();
    for section in outline.sections(1) {
        let mut part = shoot.clone();
        let mut places = Vec::new();
        for (list, hidden) in &mut part.0 {
            let kept = narrow(list, &section);
            *hidden =
                (0..).zip(&kept).filter(|(_, place)| hidden.contains(place)).map(|(at, _)| at).collect();
            places.push(kept);
        }
        let mut shelf = Shelf::default();
        shelf.add_section(&part.lists(), &clock);
        for mut file in shelf.named() {
            file.places.iter_mut().for_each(|(list, at)| *at = places[*list][*at as usize]);
            all.push(file);
        }
    }
    all.sort_by(|one, other| one.path.cmp(&other.path));
    all
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn sections_have_the_files_of_the_whole_shoot(acts in acts(), folders in any::<[u8; 8]>()) {
        let mut shoot = Shoot::default();
        for (act, folder) in acts.into_iter().zip(folders) {
            let act = match act {
                // Most shoots would have a card from a vault, and could not be divided.
                Act::Card(source, on_vault, files) => Act::Card(source, on_vault && folder < 32, files),
                other => other,
            };
            play_in(["", "a/", "b/"][usize::from(folder % 3)], &mut shoot, &act);
        }
        if is_divisible(&shoot) {
            prop_assert_eq!(named_in_sections(&shoot), shoot.shelf().named());
        }
    }
}

#[test]
fn cards_and_edits_can_be_divided_unless_two_computers_gave_out_one_number() {
    let mut shoot = Shoot::default();
    shoot.card(1, &[("100/1.CR3", "raw@1"), ("100/1.xmp", "plain"), ("101/1.CR3", "raw@2")]);
    shoot.card(2, &[("100/1.CR3", "raw@3")]).edit(LAPTOP, "100/1.xmp", ("plain", "warm"));
    assert!(is_divisible(&shoot));

    let mut laptop = shoot.clone();
    laptop.add(vec![entry("102/9.CR3", "raw@4", Some(3))], Some(LAPTOP), &NoEvidence);
    shoot.card(4, &[("103/9.CR3", "raw@5")]).0.extend(laptop.0.pop());
    assert!(!is_divisible(&shoot));
}

#[test]
fn the_parts_of_a_clip_are_in_one_section() {
    for pair in [
        ["A/A001.braw", "A/Proxy/A001.mp4"],
        ["A001.RDC/A001_001.R3D", "A001.RDC/sound/A001.wav"],
        ["PRIVATE/M4ROOT/CLIP/C0001.MP4", "Card 2/PRIVATE/M4ROOT/THMBNL/C0001T01.JPG"],
    ] {
        assert_eq!(folder_of(pair[0].as_bytes()), folder_of(pair[1].as_bytes()), "{pair:?}");
    }
    assert_ne!(folder_of(b"100/1.CR3"), folder_of(b"101/1.CR3"));
}
