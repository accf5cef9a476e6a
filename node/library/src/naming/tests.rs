use proptest::prelude::*;
use safelight_proto::catalog::{Catalog, Entry, Taken};
use safelight_proto::id::{RollId, ShootId};
use std::collections::HashSet;

use super::*;
use crate::destination::names::SafePath;
use crate::listing::Listing;
use crate::restore::tests::entry;

/// 2026-11-21 14:30:05.250
const VOWS_MS: i64 = 1_795_271_405_250;

/// A file that was taken so many seconds after the vows.
fn file(path: &str, seconds: Option<i64>) -> Entry {
    let mut file = entry(path, format!("{path}{seconds:?}").as_bytes(), vec![]);
    file.details.taken = seconds.map(|later| Taken { clock_ms: VOWS_MS + later * 1000, ..Taken::default() });
    (file.details.camera, file.details.serial) = ("Canon EOS R6".into(), "0420".into());
    file
}

/// What the files of some ingests are called by the rules, by their names in the library.
fn named(rules: &Rules, shoot: &str, ingests: Vec<Vec<Entry>>) -> BTreeMap<String, String> {
    let list = |(at, entries): (u8, _)| {
        let (shoot, ingested_ms) = (ShootId([1; 16]), at.into());
        (
            RollId([at; 32]),
            Catalog {
                shoot,
                shoot_name: "w".into(),
                ingested_ms,
                entries,
                repeats: vec![],
                journal: Vec::new(),
            },
        )
    };
    let listing = Listing::bare((1..).zip(ingests).map(list).collect());
    let files: Vec<_> = listing.files(|_, _| true).collect();
    let paths = rules.paths(shoot, &files).into_iter().map(|path| String::from_utf8(path).unwrap());
    files.iter().map(|file| file.name.clone()).zip(paths).collect()
}

fn only(template: &str) -> Rules {
    Rules::only(template.parse().unwrap())
}

#[test]
fn every_token_is_filled_in() {
    let mut photo = file("DCIM/IMG_1.CR3", Some(0));
    (photo.details.client, photo.details.photographer, photo.details.card) =
        ("A/B".into(), "Lena".into(), "EOS".into());
    let name =
        |rules: Rules, shoot| named(&rules, shoot, vec![vec![photo.clone()]])["DCIM/IMG_1.CR3"].clone();
    assert_eq!(name(Rules::default(), "Smith"), "2026/2026-11-21 Smith/IMG_1.CR3");
    assert_eq!(name(Rules::default(), "2026-11-21 Smith"), "2026/2026-11-21 Smith/IMG_1.CR3");
    let all =
        "{client}/{photographer:upper} {camera} {serial} {card}/{date:%H:%M:%S}{sub}_{seq:3}.{ext:lower}";
    assert_eq!(name(only(all), "Smith"), "A_B/LENA Canon EOS R6 0420 EOS/14_30_0525_001.cr3");
    let of = |cameras: &[&str]| {
        cameras.iter().map(|it| (it.to_string(), format!("{it}{{ext}}").parse().unwrap())).collect()
    };
    assert_eq!(
        name(Rules { cameras: of(&["nikon", "eos", "eos r6"]), ..Rules::default() }, ""),
        "eos r6.CR3"
    );
    assert_eq!(name(Rules { cameras: of(&["eos r6", "0420"]), ..Rules::default() }, ""), "0420.CR3");
}

#[test]
fn clips_keep_the_cameras_names_under_any_template() {
    let kept = [
        ("A001_0613XY.RDM/", "A001_C001_0613AB.RDC/A001_C001_0613AB_001.R3D"),
        ("A001_0613XY.RDM/", "A001_C001_0613AB.RDC/A001_C001_0613AB_002.R3D"),
        ("A001_0613XY.RDM/", "A001_C001_0613AB.RDC/A001_C001_0613AB.RMD"),
        ("CINEMA/", "B001_002/B001_002_20261121_000001.DNG"),
        ("CINEMA/", "B001_002/B001_002_20261121_000002.DNG"),
        ("CINEMA/", "B001_002/B001_002_20261121.WAV"),
        ("CRM/", "REEL_001/C001C001_261121AB_CANON.CRM"),
        ("CRM/", "REEL_001/C001C001_261121AB_CANON.XML"),
        ("", "D001_11211430_C001.braw"),
        ("", "D001_11211430_C001.sidecar"),
        ("", "Proxy/D001_11211430_C001.mp4"),
    ];
    let clips = kept.iter().map(|(above, path)| file(&format!("{above}{path}"), Some(0)));
    let entries = clips.chain([file("Smith/Smith_0001.dng", Some(0))]).collect();
    let names = named(&only("{shoot}/{date:%Y}{ext:lower}"), "Film", vec![entries]);
    for (above, path) in kept {
        assert_eq!(names[&format!("{above}{path}")], format!("Film/{path}"));
    }
    assert_eq!(names["Smith/Smith_0001.dng"], "Film/2026.dng", "renamed photos are no clip");
}

#[test]
fn what_is_no_template_is_refused() {
    for text in [
        "",
        "{stem}",
        "{ext}x",
        "{job}{ext}",
        "{date:%Q}{ext}",
        "{date:%z}{ext}",
        "{seq:0}{ext}",
        "{stem",
        "/{ext}",
        "../{ext}",
    ] {
        assert!(text.parse::<Template>().is_err(), "{text}");
    }
}

#[test]
fn a_group_is_renamed_as_a_whole_and_a_stem_alone_makes_none() {
    let card = [
        ("a.CR3", Some(0), "1430.CR3"),
        ("a.xmp", None, "1430.xmp"),
        ("a.WAV", None, "1430.WAV"),
        ("a.JPG", Some(600), "1440.JPG"),
        ("a.JPG.xmp", None, "1440.JPG.xmp"),
        ("b.HEIC", Some(54), "1430 (2).HEIC"),
        ("b.MOV", Some(56), "1430 (2).MOV"),
        ("b.AAE", None, "1430 (2).AAE"),
    ];
    let names = named(
        &only("{date:%H%M}{ext}"),
        "",
        vec![card.iter().map(|(path, at, _)| file(path, *at)).collect()],
    );
    card.iter().for_each(|(path, _, name)| assert_eq!(names[*path], *name));
}

#[test]
fn the_moment_tells_another_cameras_picture_from_an_edit() {
    let edit = Entry { hash: file("edit", None).hash, ..file("a.JPG", Some(-90)) };
    let ingests =
        vec![vec![file("a.JPG", Some(0))], vec![file("a.JPG", Some(-90)), file("a.xmp", None)], vec![edit]];
    let names = named(&only("{seq:1}{ext}"), "", ingests);
    let names: Vec<_> = names.iter().map(|(listed, name)| format!("{listed}: {name}")).collect();
    assert_eq!(
        names,
        ["a (2) (earlier 1).JPG: 2 (earlier 1).JPG", "a (2).JPG: 2.JPG", "a (2).xmp: 2.xmp", "a.JPG: 1.JPG"]
    );
}

proptest! {
    #[test]
    fn names_differ_and_stay_inside_the_folder(
        paths in prop::collection::btree_set("[ab]/[aA.:]{1,2}( \\(2\\))?\\.(jpg|JPG|xmp)", 1..20),
        shoot in "[./\0a ]{0,4}|é{200}",
    ) {
        let card = paths.iter().map(|path| file(path, None)).collect();
        let names = named(&only("{shoot}/{shoot}{stem}{ext:lower}"), &shoot, vec![card]);
        prop_assert_eq!(names.values().map(|name| name.to_lowercase()).collect::<HashSet<_>>().len(), paths.len());
        for name in names.values() {
            prop_assert!(!SafePath::new(name.as_bytes(), true).changed, "{}", name);
        }
    }

    #[test]
    fn any_text_is_a_template_or_refused(text in "([{}:%/é9YzfQ.]|date|sub|seq|stem){0,9}") {
        if let Ok(template) = format!("{{{text}}}{{ext}}").parse::<Template>() {
            prop_assert!(!template.stem("", 1, b"a", &file("a", Some(0))).is_empty());
        }
    }
}
