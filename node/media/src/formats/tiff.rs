//! TIFF's directories of tagged values, which EXIF, maker notes and most RAW formats are built from.

use crate::formats::findings;
use crate::span::{Endian, Span};

const ENTRY_BYTES: usize = 12;
const ENTRIES_MAX: u64 = 1024;

pub const WIDTH: u16 = 0x100;
pub const HEIGHT: u16 = 0x101;
pub const BITS_PER_SAMPLE: u16 = 0x102;
pub const COMPRESSION: u16 = 0x103;
pub const COLOUR_MODEL: u16 = 0x106;
pub const STRIP_OFFSETS: u16 = 0x111;
pub const SAMPLES_PER_PIXEL: u16 = 0x115;
pub const ROWS_PER_STRIP: u16 = 0x116;
pub const STRIP_LENGTHS: u16 = 0x117;
pub const PANASONIC_RAW_OFFSET: u16 = 0x118;
pub const PLANAR_LAYOUT: u16 = 0x11c;
pub const PREDICTOR: u16 = 0x13d;
pub const TILE_OFFSETS: u16 = 0x144;
pub const TILE_LENGTHS: u16 = 0x145;
pub const SUBDIRECTORIES: u16 = 0x14a;
pub const SAMPLE_FORMAT: u16 = 0x153;
pub const JPEG_OFFSET: u16 = 0x201;
pub const JPEG_LENGTH: u16 = 0x202;

/// Values of [`COLOUR_MODEL`].
pub const WHITE_IS_ZERO: u64 = 0;
pub const BLACK_IS_ZERO: u64 = 1;
pub const RGB: u64 = 2;

#[derive(Clone)]
pub struct Directory<'a> {
    /// What offsets count from.
    pub base: Span<'a>,
    pub endian: Endian,
    entries_at: u64,
    entries: Vec<u8>,
}

/// Reads the mark `II` or `MM`.
pub fn endian(span: Span, at: u64) -> Option<Endian> {
    match &span.array(at)? {
        b"II" => Some(Endian::Little),
        b"MM" => Some(Endian::Big),
        _ => None,
    }
}

impl<'a> Directory<'a> {
    /// The directory that the TIFF header at the start of `base` points to.
    pub fn first(base: Span<'a>) -> Option<Self> {
        let endian = endian(base, 0)?;
        Self::new(base, endian, endian.number(&base.array::<4>(4)?))
    }

    pub fn new(base: Span<'a>, endian: Endian, at: u64) -> Option<Self> {
        let count = endian.number(&base.array::<2>(at)?);
        if at == 0 || count > ENTRIES_MAX {
            return None;
        }
        let entries = base.skip(at + 2)?.head(count * ENTRY_BYTES as u64).bytes()?;
        Some(Self { base, endian, entries_at: at + 2, entries })
    }

    pub fn at(&self, offset: u64) -> Option<Self> {
        Self::new(self.base, self.endian, offset)
    }

    pub fn next(&self) -> Option<Self> {
        self.at(self.next_offset()?)
    }

    /// Zero for the last of a chain.
    pub fn next_offset(&self) -> Option<u64> {
        Some(self.endian.number(&self.base.array::<4>(self.entries_at + self.entries.len() as u64)?))
    }

    /// The directory that a tag points to or, as in old Olympus notes, holds.
    pub fn child(&self, tag: u16) -> Option<Self> {
        self.at(self.endian.number(&self.entry(tag)?.1[8..]))
    }

    fn entry(&self, tag: u16) -> Option<(usize, &[u8])> {
        let mut entries = self.entries.chunks_exact(ENTRY_BYTES).enumerate();
        entries.find(|(_, entry)| self.endian.number(&entry[..2]) == u64::from(tag))
    }

    /// A tag's values as far as the file has them, and how many bytes each takes.
    fn values(&self, tag: u16) -> Option<(Span<'a>, u64)> {
        let (at, length, each) = self.locate(self.entry(tag)?)?;
        Some((self.base.skip(at)?.head(length), each))
    }

    /// The offset and length of an entry's values, and the length of each.
    fn locate(&self, (index, entry): (usize, &[u8])) -> Option<(u64, u64, u64)> {
        const BYTES_BY_TYPE: [u64; 14] = [1, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4];
        let each = *BYTES_BY_TYPE.get(self.endian.number(&entry[2..4]) as usize)?;
        let length = each * self.endian.number(&entry[4..8]);
        let inline_at = self.entries_at + (index * ENTRY_BYTES) as u64 + 8;
        let at = if length <= 4 { inline_at } else { self.endian.number(&entry[8..]) };
        Some((at, length, each))
    }

    pub fn has_all_values(&self) -> bool {
        let entries = self.entries.chunks_exact(ENTRY_BYTES).enumerate();
        entries.filter_map(|entry| self.locate(entry)).all(|(at, length, _)| at + length <= self.base.length)
    }

    pub fn last_number(&self, tag: u16) -> Option<u64> {
        let (values, each) = self.values(tag)?;
        self.nth_number(tag, (values.length / each).checked_sub(1)?)
    }

    pub fn span(&self, tag: u16) -> Option<Span<'a>> {
        Some(self.values(tag)?.0)
    }

    pub fn text(&self, tag: u16) -> Option<String> {
        findings::text(self.span(tag)?)
    }

    pub fn number(&self, tag: u16) -> Option<u64> {
        self.nth_number(tag, 0)
    }

    pub fn nth_number(&self, tag: u16, index: u64) -> Option<u64> {
        let (values, each) = self.values(tag).filter(|(_, each)| *each <= 4)?;
        Some(self.endian.number(&values.part(index * each, each)?.bytes()?))
    }

    /// 0/0, which stands for an unused value, is read as zero.
    pub fn nth_ratio(&self, tag: u16, index: u64) -> Option<f64> {
        let ratio = self.span(tag)?.array::<8>(index * 8)?;
        match (self.endian.number(&ratio[..4]), self.endian.number(&ratio[4..])) {
            (0, _) => Some(0.0),
            (_, 0) => None,
            (above, below) => Some(above as f64 / below as f64),
        }
    }

    pub fn size(&self, width_tag: u16, height_tag: u16) -> Option<(u32, u32)> {
        findings::size(self.number(width_tag), self.number(height_tag))
    }

    pub fn range(&self, offset_tag: u16, length_tag: u16) -> Option<Span<'a>> {
        self.base.part(self.number(offset_tag)?, self.number(length_tag)?)
    }
}
