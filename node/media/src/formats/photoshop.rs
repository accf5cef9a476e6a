//! Photoshop's resources, in its own files and in JPEGs, and the IPTC keywords among them.

use std::iter;

use super::findings::{Findings, text};
use super::xmp::{self, KEYWORDS_MAX};
use crate::Marks;
use crate::span::Span;

pub const IPTC: u64 = 0x404;
const XMP: u64 = 0x424;
const HEADER_BYTES: u64 = 26;
/// Of resources, and of IPTC's fields.
const ENTRIES_MAX: usize = 4096;

/// Only the marks of a PSD or PSB.
pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let behind_colours = file.skip(HEADER_BYTES + 4 + file.be::<4>(HEADER_BYTES)?)?;
    let resources = behind_colours.skip(4)?.head(behind_colours.be::<4>(0)?);
    found.iptc = resource(resources, IPTC);
    found.marks = xmp::marks(resource(resources, XMP)?).filter(|marks| *marks != Marks::default());
    Some(())
}

/// Each has an id, a name and data. The last two are padded to even lengths.
pub fn resource(mut rest: Span, id: u64) -> Option<Span> {
    for _ in 0..ENTRIES_MAX {
        let data = rest.skip(6 + (1 + rest.be::<1>(6)?).next_multiple_of(2))?;
        let length = data.be::<4>(0)?;
        if rest.be::<2>(4)? == id {
            return data.part(4, length);
        }
        rest = data.skip(4 + length.next_multiple_of(2))?;
    }
    None
}

/// Takes IPTC's keywords where the XMP has none. Programs that write both keep the XMP up to date.
pub fn add_keywords(found: &mut Findings) -> Option<()> {
    const KEYWORD: [u8; 2] = [2, 25];
    let mut rest =
        found.iptc.filter(|_| found.marks.as_ref().is_none_or(|marks| marks.keywords.is_empty()))?;
    let fields = iter::from_fn(|| {
        let [0x1c, record, number] = rest.array(0)? else { return None };
        let value = rest.part(5, rest.be::<2>(3)?)?;
        rest = rest.skip(5 + value.length)?;
        Some(([record, number], value))
    });
    let keywords =
        fields.take(ENTRIES_MAX).filter(|(kind, _)| *kind == KEYWORD).filter_map(|(_, value)| text(value));
    keywords
        .take(KEYWORDS_MAX)
        .for_each(|keyword| found.marks.get_or_insert_default().keywords.push(keyword));
    Some(())
}
