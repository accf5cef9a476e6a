//! WebP and AVI, which share one kind of chunks.

use chrono::NaiveDateTime;

use super::exif;
use crate::formats::findings::{Findings, fill, size, text};
use crate::span::Span;
use crate::{Taken, date};

const CHUNKS_MAX: usize = 256;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let mut rest = file.after(b"RIFF")?.skip(8)?;
    for _ in 0..CHUNKS_MAX {
        let mut length = rest.le::<4>(4)?;
        let body = rest.skip(8)?.head(length);
        let bits = |at, shift: u32, count: u32| Some(body.le::<4>(at)? >> shift & ((1 << count) - 1));
        let one_more = |at, shift, count| Some(bits(at, shift, count)? + 1);
        match &rest.array(0)? {
            // Steps into the list of headers instead of over it.
            b"LIST" if body.after(b"hdrl").is_some() => length = 4,
            b"avih" => fill(&mut found.pixels, size(body.le::<4>(32), body.le::<4>(36))),
            b"IDIT" => fill(&mut found.taken, text(body).and_then(|text| avi_date(&text))),
            b"VP8X" => fill(&mut found.pixels, size(one_more(4, 0, 24), one_more(6, 8, 24))),
            b"VP8L" => fill(&mut found.pixels, size(one_more(1, 0, 14), one_more(1, 14, 14))),
            b"VP8 " => fill(&mut found.pixels, size(bits(6, 0, 14), bits(6, 16, 14))),
            b"EXIF" => _ = exif::read_block(body, found),
            b"XMP " => found.xmp = Some(body),
            _ => {}
        }
        rest = rest.skip(8 + length.next_multiple_of(2))?;
    }
    Some(())
}

/// Reads `Mon Sep 10 20:52:00 2012`, or a date as in EXIF.
fn avi_date(text: &str) -> Option<Taken> {
    match NaiveDateTime::parse_from_str(text.get(4..)?, "%b %d %T %Y") {
        Ok(time) => date::from_seconds(time.and_utc().timestamp()),
        Err(_) => date::parse(text),
    }
}
