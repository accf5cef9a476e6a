//! Recognises a file by its content and finds its facts and pictures. Nothing here decodes pixels.
//!
//! A reader returns `None` where the file stops making sense. What it has found until then counts.

mod boxes;
mod cr3;
mod crw;
mod entropy;
mod exif;
pub mod findings;
mod h264;
pub mod heif;
pub mod jpeg;
pub mod length;
mod maker_note;
mod movie;
mod mts;
mod payload;
mod photoshop;
mod png;
mod raf;
mod riff;
pub mod tiff;
pub mod xmp;

use crate::formats::findings::Findings;
use crate::span::Span;

const MAGIC_BYTES: u64 = 512;

type Reader = for<'a> fn(Span<'a>, &mut Findings<'a>) -> Option<()>;

pub fn reader_for(first_bytes: &[u8]) -> Option<Reader> {
    const MAGIC: &[(usize, &[&[u8]], Reader)] = &[
        (0, &[b"\xff\xd8\xff"], jpeg::read),
        (0, &[b"\x89PNG\r\n\x1a\n"], png::read),
        (0, &[b"II*\0", b"MM\0*", b"IIU\0", b"IIRO", b"IIRS", b"MMOR"], exif::read_file),
        (0, &[b"FUJIFILMCCD-RAW"], raf::read),
        (4, &[b"ftyp", b"moov", b"mdat", b"wide"], boxes::read),
        (6, &[b"HEAPCCDR"], crw::read),
        (8, &[b"WEBPVP8", b"AVI LIST"], riff::read),
    ];
    let has = |at: usize, magic: &[u8]| first_bytes.get(at..).is_some_and(|rest| rest.starts_with(magic));
    let known = MAGIC.iter().find(|(at, choices, _)| choices.iter().any(|magic| has(*at, magic)));
    known.map(|(_, _, reader)| *reader).or(mts::packet_bytes(first_bytes).map(|_| mts::read as Reader))
}

pub fn read(file: Span) -> Findings {
    let mut found = Findings::default();
    let first = file.head(MAGIC_BYTES).bytes().unwrap_or_default();
    if let Some(reader) = reader_for(&first) {
        reader(file, &mut found);
        xmp::read(&mut found);
    } else if xmp::is_sidecar(&first) {
        found.marks = xmp::marks(file);
    } else if first.starts_with(b"8BPS") {
        photoshop::read(file, &mut found);
    }
    photoshop::add_keywords(&mut found);
    found.is_cut_short = length::check_for(&first).is_some_and(|check| check(file).is_none());
    found.is_whole_without_end =
        first.starts_with(b"\xff\xd8\xff") && entropy::whole_without_end_marker(file).is_some();
    found.payload = reader_for(&first).and_then(|_| payload::find(file, &first));
    found
}

/// The EXIF orientation of a picture that has to be turned clockwise by so many degrees.
fn orientation_of_turn(degrees: i32) -> u8 {
    [1, 6, 3, 8][degrees.rem_euclid(360) as usize / 90]
}
