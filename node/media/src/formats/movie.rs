//! MP4 and MOV.

use super::boxes::{all, children, find};
use super::cr3::with_uuid;
use super::{orientation_of_turn, xmp};
use crate::formats::findings::{Findings, fill, size, text, tidy};
use crate::span::Span;
use crate::{Taken, date};

const SECONDS_FROM_1904_TO_1970: u64 = 2_082_844_800;
const XML_BYTES_MAX: u64 = 64 << 10;
const GOPRO_SETTINGS_BYTES_MAX: u64 = 64 << 10;
const XMP_UUID: u128 = 0xbe7acfcb_97a9_42e8_9c71_999491e3afac;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let movie = find(file, &[b"moov"])?;
    fill(&mut found.xmp, with_uuid(file, XMP_UUID).or_else(|| find(movie, &[b"udta", b"XMP_"])));
    fill(&mut found.created, created(movie).map(|header| by_gopro(movie, header)));
    for meta in [find(movie, &[b"meta"]), find(movie, &[b"udta", b"meta"])].into_iter().flatten() {
        read_items(meta, found);
    }
    for (name, body) in find(movie, &[b"udta"]).into_iter().flat_map(children) {
        read_value(&name, body.be::<2>(0).and_then(|length| body.part(4, length)), found);
    }
    read_sony_xml(file, found);
    if !found.is_raw {
        let (pixels, orientation) = all(movie, b"trak").find_map(geometry)?;
        (found.pixels, found.orientation) = (Some(pixels), Some(orientation));
    }
    Some(())
}

fn read_items(meta: Span, found: &mut Findings) -> Option<()> {
    // MP4 puts a version first, MOV does not.
    let meta = meta.after(&[0; 4]).unwrap_or(meta);
    let keys: Vec<_> =
        find(meta, &[b"keys"]).and_then(|keys| keys.skip(8)).into_iter().flat_map(children).collect();
    for (name, item) in children(find(meta, &[b"ilst"])?) {
        // An item has a name, or the number of a key.
        let key =
            keys.get((u32::from_be_bytes(name) as usize).wrapping_sub(1)).and_then(|(_, key)| text(*key));
        let value = find(item, &[b"data"]).and_then(|data| data.skip(8));
        read_value(key.as_ref().map_or(&name, |key| key.as_bytes()), value, found);
    }
    Some(())
}

fn read_value(key: &[u8], value: Option<Span>, found: &mut Findings) -> Option<()> {
    let value = text(value?)?;
    match key.strip_prefix(b"com.apple.quicktime.").unwrap_or(key) {
        b"creationdate" | b"\xa9day" => fill(&mut found.taken, date::parse(&value)),
        b"location.ISO6709" | b"\xa9xyz" => fill(&mut found.position, position(&value)),
        b"make" | b"\xa9mak" | b"com.android.manufacturer" => fill(&mut found.make, Some(value)),
        b"model" | b"\xa9mod" | b"com.android.model" => fill(&mut found.model, Some(value)),
        b"com.samsung.android.utc_offset" => {
            found.created = Some(in_zone(found.created?, date::offset_minutes(&value)?));
        }
        b"camera.lens_model" => fill(&mut found.lens, Some(value)),
        b"author" | b"artist" | b"\xa9ART" => fill(&mut found.artist, Some(value)),
        _ => {}
    }
    Some(())
}

fn read_sony_xml(file: Span, found: &mut Findings) -> Option<()> {
    let xml = xmp::text_of(find(find(file, &[b"meta"])?.skip(4)?, &[b"xml "])?.head(XML_BYTES_MAX))?;
    let xml = roxmltree::Document::parse(&xml).ok()?;
    let attribute = |element: &str, name: &str| {
        tidy(xml.descendants().find(|node| node.has_tag_name(element))?.attribute(name)?)
    };
    fill(&mut found.taken, attribute("CreationDate", "value").and_then(|text| date::parse(&text)));
    fill(&mut found.make, attribute("Device", "manufacturer"));
    fill(&mut found.model, attribute("Device", "modelName"));
    fill(&mut found.lens, attribute("Lens", "modelName"));
    Some(())
}

/// Reads `+51.4169-000.0806/`, which may have a height as its third number.
fn position(text: &str) -> Option<(f64, f64)> {
    let mut bounds = text.match_indices(['+', '-', '/']).map(|(at, _)| at).skip(1);
    let (middle, end) = (bounds.next()?, bounds.next().unwrap_or(text.len()));
    Some((text[..middle].parse().ok()?, text[middle..end].parse().ok()?))
}

fn created(movie: Span) -> Option<Taken> {
    let header = find(movie, &[b"mvhd"])?;
    let since_1904 = if header.be::<1>(0)? == 0 { header.be::<4>(4)? } else { header.be::<8>(4)? };
    // Either epoch itself means that no clock was set.
    let seconds = since_1904.checked_sub(SECONDS_FROM_1904_TO_1970).filter(|seconds| *seconds > 0)?;
    Some(Taken { is_utc: true, ..date::from_seconds(seconds.try_into().ok()?)? })
}

/// A GoPro writes its wall clock into the header. From the HERO11 (firmware H22) on it writes UTC, and may state its zone.
fn by_gopro(movie: Span, header: Taken) -> Taken {
    let Some(firmware) = find(movie, &[b"udta", b"FIRM"]).and_then(text) else { return header };
    let is_utc = firmware.get(1..3).and_then(|year| year.parse::<u8>().ok()).is_some_and(|year| year >= 22);
    let settings =
        find(movie, &[b"udta", b"GPMF"]).and_then(|all| all.head(GOPRO_SETTINGS_BYTES_MAX).bytes());
    // Key, type (a signed short), size and count, then the minutes.
    let zone = settings
        .unwrap_or_default()
        .windows(10)
        .find_map(|field| Some(i16::from_be_bytes(field.strip_prefix(b"TZONs\x02\0\x01")?.try_into().ok()?)));
    zone.map_or(Taken { is_utc, ..header }, |minutes| in_zone(header, minutes))
}

/// Turns a time in UTC into the wall clock of a zone.
fn in_zone(time: Taken, minutes: i16) -> Taken {
    if !time.is_utc || minutes.unsigned_abs() > date::OFFSET_MINUTES_MAX {
        return time;
    }
    let local_ms = time.local_ms.saturating_add(i64::from(minutes) * 60_000);
    Taken { local_ms, offset_minutes: Some(minutes), is_utc: false }
}

/// Size and orientation of a track that has pictures.
fn geometry(track: Span) -> Option<((u32, u32), u8)> {
    let header = find(track, &[b"tkhd"])?;
    let matrix = header.skip(if header.be::<1>(0)? == 0 { 40 } else { 52 })?;
    let (cosine, sine) = (matrix.be::<4>(0)? as i32, matrix.be::<4>(4)? as i32);
    let degrees = f64::from(sine).atan2(cosine.into()).to_degrees().round();
    Some((size(matrix.be::<2>(36), matrix.be::<2>(40))?, orientation_of_turn(degrees as i32)))
}
