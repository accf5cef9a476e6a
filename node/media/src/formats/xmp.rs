//! XMP in a sidecar or inside a file: its marks, and what the EXIF lacks. Properties are found by their usual names,
//! without an XML parser.

use crate::formats::findings::{Findings, fill, tidy};
use crate::span::Span;
use crate::{Marks, date};

/// Lightroom writes keywords after its masks, which can take megabytes.
const XMP_BYTES_MAX: u64 = 16 << 20;
pub const KEYWORDS_MAX: usize = 100;

pub fn is_sidecar(first_bytes: &[u8]) -> bool {
    let first = String::from_utf8_lossy(&first_bytes[..first_bytes.len().min(super::MAGIC_BYTES as usize)]);
    first.trim_start_matches('\u{feff}').trim_start().starts_with('<')
        && ["<?xpacket", "<x:xmpmeta", "<x:xapmeta"].iter().any(|start| first.contains(start))
}

pub fn text_of(xmp: Span) -> Option<String> {
    Some(String::from_utf8_lossy(&xmp.head(XMP_BYTES_MAX).bytes()?).into_owned())
}

pub fn marks(xml: &str) -> Marks {
    let text = |names: [&str; 2]| names.iter().find_map(|name| property(xml, name));
    let rating = text(["xmp:Rating", "xap:Rating"]).and_then(|rating| rating.parse::<f32>().ok());
    let keywords = element(xml, "dc:subject").into_iter().flat_map(texts).filter_map(unescape);
    Marks {
        stars: rating.map_or(0, |rating| rating.clamp(0.0, 5.0) as u8),
        label: text(["xmp:Label", "xap:Label"]),
        keywords: keywords.take(KEYWORDS_MAX).collect(),
    }
}

pub fn read(found: &mut Findings) -> Option<()> {
    let xml = text_of(found.xmp?)?;
    found.marks = Some(marks(&xml)).filter(|marks| *marks != Marks::default());
    let text = |names: &[&str]| names.iter().find_map(|name| property(&xml, name));
    let date = |names: &[&str]| date::parse(&text(names)?);
    if let Some(stated) = date(&["exif:DateTimeOriginal", "photoshop:DateCreated"]) {
        let taken = found.taken.get_or_insert(stated);
        // The zone belongs to this date only if both show the same clock.
        if taken.local_ms.abs_diff(stated.local_ms) < 1000 {
            fill(&mut taken.offset_minutes, stated.offset_minutes);
        }
    }
    fill(&mut found.created, date(&["xmp:CreateDate"]));
    fill(&mut found.make, text(&["tiff:Make"]));
    fill(&mut found.model, text(&["tiff:Model"]));
    fill(&mut found.serial, text(&["exifEX:BodySerialNumber", "aux:SerialNumber"]));
    fill(&mut found.lens, text(&["exifEX:LensModel", "aux:Lens"]));
    fill(&mut found.artist, text(&["dc:creator"]));
    Some(())
}

/// The value of an attribute, or the first text within an element.
pub fn property(xml: &str, name: &str) -> Option<String> {
    let value = if let Some((_, rest)) = xml.split_once(&format!("{name}=")) {
        let quote = rest.chars().next().filter(|quote| matches!(quote, '"' | '\''))?;
        rest.split(quote).nth(1)?
    } else {
        texts(element(xml, name)?).next()?
    };
    unescape(value)
}

/// The content of the first element of this name, which may have attributes.
fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let start = format!("<{name}");
    let mut rests = xml.match_indices(&start).map(|(at, _)| &xml[at + start.len()..]);
    let rest = rests.find(|rest| rest.starts_with(|c: char| c == '>' || c.is_whitespace()))?;
    Some(rest.split_once('>')?.1.split_once(&format!("</{name}>"))?.0)
}

/// The texts between tags.
fn texts(xml: &str) -> impl Iterator<Item = &str> {
    let mut parts = xml.split('<');
    let first = parts.next();
    let others = parts.filter_map(|part| Some(part.split_once('>')?.1));
    first.into_iter().chain(others).filter(|text| !text.trim().is_empty())
}

fn unescape(value: &str) -> Option<String> {
    let character = |name: &str| match name {
        "lt" => Some('<'),
        "gt" => Some('>'),
        "quot" => Some('"'),
        "apos" => Some('\''),
        "amp" => Some('&'),
        _ => char::from_u32(match name.strip_prefix("#x") {
            Some(hex) => u32::from_str_radix(hex, 16).ok()?,
            None => name.strip_prefix('#')?.parse().ok()?,
        }),
    };
    let mut parts = value.split('&');
    let mut text = parts.next()?.to_owned();
    for part in parts {
        let (first, rest) = part
            .split_once(';')
            .and_then(|(name, rest)| Some((character(name)?, rest)))
            .unwrap_or(('&', part));
        text.push(first);
        text.push_str(rest);
    }
    tidy(&text)
}
