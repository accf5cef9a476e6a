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
    assert_eq!(found.taken, Some(Taken { offset_minutes: None, is_utc: true, ..TAKEN }));
    assert_eq!((found.orientation, found.position), (Some(6), Some((-33.5, 151.25))));
}

#[test]
fn marks_are_read_from_sidecars_and_from_inside_a_file() {
    let xmp = "<?xpacket begin=''?><x:xmpmeta><xmp:RatingPercent>75</xmp:RatingPercent><xmp:Rating>4</xmp:Rating>\
        <a xmp:Label=\"Gr&#252;n\"/><dc:subject xmlns:dc='x'><rdf:Bag>\n<rdf:li>R&amp;B</rdf:li><rdf:li>a > b</rdf:li>\
        </rdf:Bag></dc:subject></x:xmpmeta>";
    let marks = Marks { stars: 4, label: Some("Grün".into()), keywords: vec!["R&B".into(), "a > b".into()] };
    let uuid = 0xbe7acfcb_97a9_42e8_9c71_999491e3afac_u128.to_be_bytes();
    let film = [samples::mp4(&[]), samples::boxed(&[b"uuid"], &[&uuid, xmp.as_bytes()].concat())].concat();
    for file in [xmp.as_bytes(), &film] {
        assert_eq!(examine_bytes(file).marks.as_ref(), Some(&marks));
    }
    assert_eq!(examiner().marks(format!("<rdf:RDF>{xmp}").as_bytes()), Some(marks));
    assert_eq!(examiner().marks(b"as shot"), None);
    assert_eq!(examine_bytes(b"<x:xmpmeta xmp:Rating='-1'/>").marks, Some(Marks::default()));
}

#[test]
fn an_old_gopro_writes_its_wall_clock_and_a_new_one_utc() {
    let header_ms = i64::from(TAKEN_SECONDS) * 1000;
    let wall = Taken { local_ms: header_ms, offset_minutes: None, is_utc: false };
    assert_eq!(examine_bytes(&samples::gopro(b"HD8.01", b"")).taken, Some(wall));
    assert_eq!(examine_bytes(&samples::gopro(b"H22.01", b"")).taken, Some(Taken { is_utc: true, ..wall }));
    let sydney = Taken { local_ms: header_ms + 36_000_000, offset_minutes: Some(600), is_utc: false };
    assert_eq!(examine_bytes(&samples::gopro(b"H23.01", b"TZONs\x02\0\x01\x02\x58\0\0")).taken, Some(sydney));
}
