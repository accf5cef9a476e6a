//! What parent and child say to each other, in frames that start with their length.
//!
//! A request is one frame. It is answered by a frame of facts and then by a frame with the thumbnail, which may
//! be empty. So the facts have arrived before a decoder can crash.
//!
//! A request for a preview is followed by the bytes of the file. It is answered by a JPEG in frames, and an empty frame.
//! One for marks is followed by bytes too, and is answered by a frame of facts.

use std::io::{self, Read, Write};
use std::path::Path;

use prost::Message;
use safelight_platform::path::from_bytes;

use crate::date::{LOCAL_MS_RANGE, OFFSET_MINUTES_MAX};
use crate::formats::findings::{PREVIEW_BYTES_MAX, tidy};
use crate::formats::xmp::KEYWORDS_MAX;
use crate::{Examined, Marks, THUMBNAIL_BYTES_MAX, Taken, Want};

pub const FRAME_BYTES_MAX: usize = THUMBNAIL_BYTES_MAX;
/// First bytes of the requests that bring the file with them.
const PREVIEW: u8 = 2;
const MARKS: u8 = 3;

pub enum Request<'a> {
    Examine(&'a Path, Want),
    Preview { file_bytes: u64, orientation: Option<u8>, longer_side: u16 },
    Marks { file_bytes: u64 },
}

pub fn write_frame(to: &mut impl Write, frame: &[u8]) -> io::Result<()> {
    to.write_all(&[&(frame.len() as u32).to_be_bytes(), frame].concat())?;
    to.flush()
}

pub fn read_frame(from: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    let length = u32::from_be_bytes(length) as usize;
    if length > FRAME_BYTES_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut frame = vec![0; length];
    from.read_exact(&mut frame)?;
    Ok(frame)
}

pub fn encode_request(path: &Path, want: Want) -> Vec<u8> {
    [&[u8::from(want == Want::FactsAndThumbnail)], path.as_os_str().as_encoded_bytes()].concat()
}

pub fn encode_preview_request(file_bytes: u64, orientation: Option<u8>, longer_side: u16) -> Vec<u8> {
    [&[PREVIEW, orientation.unwrap_or(0)][..], &longer_side.to_be_bytes(), &file_bytes.to_be_bytes()].concat()
}

pub fn encode_marks_request(file_bytes: u64) -> Vec<u8> {
    [&[MARKS][..], &file_bytes.to_be_bytes()].concat()
}

pub fn decode_request(frame: &[u8]) -> Option<Request<'_>> {
    Some(match frame {
        [PREVIEW, orientation, high, low, length @ ..] => Request::Preview {
            longer_side: u16::from_be_bytes([*high, *low]),
            file_bytes: u64::from_be_bytes(length.try_into().ok()?),
            orientation: Some(*orientation).filter(|known| *known > 0),
        },
        [MARKS, length @ ..] => Request::Marks { file_bytes: u64::from_be_bytes(length.try_into().ok()?) },
        [0, path @ ..] => Request::Examine(Path::new(from_bytes(path)), Want::Facts),
        [_, path @ ..] => Request::Examine(Path::new(from_bytes(path)), Want::FactsAndThumbnail),
        [] => return None,
    })
}

/// Zero or empty means unknown, except where a field is optional.
#[derive(Message)]
struct Facts {
    #[prost(sint64, optional, tag = "1")]
    local_ms: Option<i64>,
    #[prost(sint32, optional)]
    offset_minutes: Option<i32>,
    #[prost(bool)]
    is_utc: bool,
    #[prost(string)]
    camera: String,
    #[prost(string)]
    serial: String,
    #[prost(string)]
    lens: String,
    #[prost(string)]
    artist: String,
    #[prost(uint32)]
    width: u32,
    #[prost(uint32)]
    height: u32,
    #[prost(uint32)]
    orientation: u32,
    #[prost(double)]
    latitude: f64,
    #[prost(double)]
    longitude: f64,
    #[prost(uint64)]
    embedded_offset: u64,
    #[prost(uint64)]
    embedded_length: u64,
    /// Present if the file has marks.
    #[prost(uint32, optional)]
    stars: Option<u32>,
    #[prost(string)]
    label: String,
    #[prost(string, repeated)]
    keywords: Vec<String>,
    #[prost(bool)]
    is_cut_short: bool,
    #[prost(bool)]
    is_whole_without_end: bool,
    #[prost(uint64)]
    payload_offset: u64,
    #[prost(uint64)]
    payload_length: u64,
}

pub fn encode_facts(facts: Examined) -> Vec<u8> {
    let (width, height) = facts.pixels.unwrap_or_default();
    let (latitude, longitude) = facts.position.unwrap_or_default();
    let (embedded_offset, embedded_length) = facts.embedded.unwrap_or_default();
    let (payload_offset, payload_length) = facts.payload.unwrap_or_default();
    let stars = facts.marks.as_ref().map(|marks| marks.stars.into());
    let Marks { label, keywords, .. } = facts.marks.unwrap_or_default();
    let facts = Facts {
        local_ms: facts.taken.map(|taken| taken.local_ms),
        offset_minutes: facts.taken.and_then(|taken| taken.offset_minutes).map(i32::from),
        is_utc: facts.taken.is_some_and(|taken| taken.is_utc),
        camera: facts.camera.unwrap_or_default(),
        serial: facts.serial.unwrap_or_default(),
        lens: facts.lens.unwrap_or_default(),
        artist: facts.artist.unwrap_or_default(),
        width,
        height,
        orientation: facts.orientation.unwrap_or_default().into(),
        latitude,
        longitude,
        embedded_offset,
        embedded_length,
        stars,
        label: label.unwrap_or_default(),
        keywords,
        is_cut_short: facts.is_cut_short,
        is_whole_without_end: facts.is_whole_without_end,
        payload_offset,
        payload_length,
    };
    facts.encode_to_vec()
}

/// Drops every value that is out of bounds: a file may have taken over the child.
pub fn decode_facts(frame: &[u8], file_bytes: u64) -> Option<Examined> {
    let facts = Facts::decode(frame).ok()?;
    let offset_minutes = facts.offset_minutes.and_then(|minutes| i16::try_from(minutes).ok());
    let offset_minutes =
        offset_minutes.filter(|minutes| minutes.unsigned_abs() <= OFFSET_MINUTES_MAX && !facts.is_utc);
    let local_ms = facts.local_ms.filter(|ms| LOCAL_MS_RANGE.contains(ms));
    let position = (facts.latitude, facts.longitude);
    // Receivers without a fix write zeros too.
    let is_place = position != (0.0, 0.0) && position.0.abs() <= 90.0 && position.1.abs() <= 180.0;
    let embedded_max = file_bytes.saturating_sub(facts.embedded_offset).min(PREVIEW_BYTES_MAX);
    let is_inside = (1..=embedded_max).contains(&facts.embedded_length);
    let has_payload = (1..=file_bytes.saturating_sub(facts.payload_offset)).contains(&facts.payload_length);
    Some(Examined {
        taken: local_ms.map(|local_ms| Taken { local_ms, offset_minutes, is_utc: facts.is_utc }),
        camera: tidy(&facts.camera),
        serial: tidy(&facts.serial),
        lens: tidy(&facts.lens),
        artist: tidy(&facts.artist),
        pixels: (facts.width > 0 && facts.height > 0).then_some((facts.width, facts.height)),
        orientation: (1..=8).contains(&facts.orientation).then_some(facts.orientation as u8),
        position: is_place.then_some(position),
        embedded: is_inside.then_some((facts.embedded_offset, facts.embedded_length)),
        thumbnail: None,
        is_cut_short: facts.is_cut_short,
        is_whole_without_end: facts.is_whole_without_end,
        payload: has_payload.then_some((facts.payload_offset, facts.payload_length)),
        marks: facts.stars.map(|stars| Marks {
            stars: stars.min(5) as u8,
            label: tidy(&facts.label),
            keywords: facts.keywords.iter().filter_map(|keyword| tidy(keyword)).take(KEYWORDS_MAX).collect(),
        }),
    })
}

/// Checks only the first and last bytes, because the parent parses no picture.
pub fn decode_thumbnail(frame: Vec<u8>) -> Option<Vec<u8>> {
    (frame.starts_with(b"\xff\xd8\xff") && frame.ends_with(b"\xff\xd9")).then_some(frame)
}
