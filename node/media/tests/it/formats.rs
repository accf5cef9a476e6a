//! The facts of each format.

use safelight_media::{Examined, Marks, Taken, is_media};
use safelight_platform::fs::file::PositionedIo;

use crate::samples::{self, TAKEN_SECONDS};
use crate::support::{examine, examine_bytes, examiner, file};

const TAKEN: Taken =
    Taken { local_ms: TAKEN_SECONDS as i64 * 1000, offset_minutes: Some(-210), is_utc: false };

#[test]
fn a_jpeg_gives_every_fact() {
    let expected = Examined {
        taken: Some(Taken { local_ms: TAKEN.local_ms + 690, ..TAKEN }),
        camera: Some("Acme One".into()),
        serial: Some("0042".into()),
        lens: Some("50mm".into()),
        artist: Some("A & B".into()),
        pixels: Some((48, 32)),
        orientation: Some(6),
        position: Some((-33.5, 151.25)),
        ..Examined::default()
    };
    assert_eq!(Examined { thumbnail: None, ..examine_bytes(&samples::jpeg(48, 32, 6)) }, expected);
}

#[test]
fn every_format_is_recognised_and_dated() {
    for (name, bytes) in samples::dated() {
        assert!(is_media(&bytes[..bytes.len().min(512)]), "{name}");
        assert_eq!(
            examine_bytes(&bytes).taken.expect(name).local_ms / 1000,
            i64::from(TAKEN_SECONDS),
            "{name}"
        );
    }
    assert!(!is_media(b"") && !is_media(b"Good morning"));
}

#[test]
fn a_raw_points_to_its_preview() {
    for (name, bytes) in samples::raws() {
        let found = examine_bytes(&bytes);
        let (offset, length) = found.embedded.expect(name);
        assert!(bytes[offset as usize..][..length as usize] == samples::preview(), "{name}");
        assert!(found.thumbnail.is_some(), "{name}");
    }
}

#[test]
fn a_cut_off_or_lossless_jpeg_is_no_preview() {
    let mut jpeg = samples::preview();
    assert_eq!(examine_bytes(&samples::dng(&jpeg[..jpeg.len() - 5])).embedded, None);
    let frame_at = jpeg.windows(2).position(|marker| marker == b"\xff\xc0").unwrap();
    jpeg[frame_at + 1] = 0xc3;
    assert_eq!(examine_bytes(&samples::dng(&jpeg)).embedded, None);
}

#[test]
fn videos_keep_their_zone() {
    for bytes in [samples::mov(), samples::sony_mp4(), samples::mts()] {
        let found = examine_bytes(&bytes);
        assert_eq!((found.taken, found.pixels), (Some(TAKEN), Some((1920, 1080))));
    }
}

#[test]
fn a_plain_video_of_gigabytes_is_dated_in_utc() {
    let frames_bytes = 5_u64 << 30;
    let sparse = file(&[*b"\0\0\0\x01mdat", frames_bytes.to_be_bytes()].concat());
    sparse.as_file().write_all_at(&samples::mp4(&[]), frames_bytes).unwrap();
    let found = examine(&mut examiner(), sparse.path());
    assert_eq!(found.taken, Some(HEADER_IN_UTC));
    assert_eq!((found.orientation, found.position), (Some(6), Some((-33.5, 151.25))));
}

#[test]
fn marks_are_read_from_sidecars_and_from_inside_a_file() {
    let xmp = samples::XMP;
    let marks = Marks { stars: 4, label: Some("Grün".into()), keywords: vec!["R&B".into(), "a > b".into()] };
    for file in [xmp.as_bytes(), &samples::marked_mp4()] {
        assert_eq!(examine_bytes(file).marks.as_ref(), Some(&marks));
    }
    assert_eq!(examiner().marks(xmp.as_bytes()), Some(marks));
    assert_eq!(examiner().marks(b"as shot"), None);
    assert_eq!(examine_bytes(b"<x:xmpmeta xmp:Rating='-1'/>").marks, Some(Marks::default()));
}

#[test]
fn xmp_is_read_as_xml() {
    let xmp = "\u{feff}<?xml version='1.0'?><m:xmpmeta xmlns:m='adobe:ns:meta/' xmlns:a='http://ns.adobe.com/xap/1.0/'>\
        <!-- xmp:Rating='1' --><Pantry a:Rating='2'/><rdf:Description a:Rating = '5'>\
        <dc:subject><rdf:Bag><rdf:li><![CDATA[<Zoë>]]></rdf:li></rdf:Bag></dc:subject></rdf:Description></m:xmpmeta>";
    let marks = Some(Marks { stars: 5, label: None, keywords: vec!["<Zoë>".into()] });
    let wide = |unit: fn(u16) -> [u8; 2]| Vec::from_iter(xmp.encode_utf16().flat_map(unit));
    let latin =
        xmp.replace("?>", " encoding='iso-8859-1'?>").chars().skip(1).map(|letter| letter as u8).collect();
    let with_doctype = xmp.replace("?>", "?>\n<!DOCTYPE xmpmeta>").into();
    for file in [xmp.into(), with_doctype, latin, wide(u16::to_le_bytes), wide(u16::to_be_bytes)] {
        assert_eq!(examine_bytes(&file).marks, marks);
        assert_eq!(examine_bytes(&file[..file.len() - 20]).marks, None);
    }
}

#[test]
fn keywords_in_iptc_and_stars_in_a_psd_count() {
    let marks = |stars| Some(Marks { stars, label: None, keywords: vec!["Zoë".into(), "sœur".into()] });
    assert_eq!(samples::with_resources().map(|file| examine_bytes(&file).marks), [marks(0), marks(3)]);
}

const HEADER_IN_UTC: Taken = Taken { offset_minutes: None, is_utc: true, ..TAKEN };

fn header_in_zone(minutes: i16) -> Option<Taken> {
    let local_ms = TAKEN.local_ms + i64::from(minutes) * 60_000;
    Some(Taken { local_ms, offset_minutes: Some(minutes), is_utc: false })
}

#[test]
fn an_old_gopro_writes_its_wall_clock_and_a_new_one_utc() {
    let taken = |firmware: &str, zone| examine_bytes(&samples::gopro(firmware.as_bytes(), zone)).taken;
    for old in ["HD8.01.02.51.00", "H19.03.02.02.00", "H21.01.01.62.00"] {
        assert_eq!(taken(old, None), Some(Taken { is_utc: false, ..HEADER_IN_UTC }), "{old}");
    }
    assert_eq!(taken("H22.01.02.01.70", None), Some(HEADER_IN_UTC));
    assert_eq!(taken("H23.01.02.32.00", Some(600)), header_in_zone(600));
    assert_eq!(taken("H24.01.02.02.00", Some(-210)), header_in_zone(-210));
    assert_eq!(taken("H24.01.02.02.00", Some(i16::MIN)), Some(HEADER_IN_UTC));
}

#[test]
fn a_samsung_film_is_dated_in_the_zone_that_it_states() {
    let taken = |zone: &str| examine_bytes(&samples::samsung_mp4(zone.as_bytes())).taken;
    assert_eq!(taken("+0900"), header_in_zone(540));
    assert_eq!(taken("-0330"), header_in_zone(-210));
    assert_eq!(taken(""), Some(HEADER_IN_UTC));
    assert_eq!(taken("+9900"), Some(HEADER_IN_UTC));
}
