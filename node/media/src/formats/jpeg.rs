//! The segments of a JPEG that come before its pixels.

use std::iter;

use super::tiff::Directory;
use super::{exif, photoshop};
use crate::formats::findings::{Findings, PREVIEW_BYTES_MAX, Picture, PictureData, fill, size};
use crate::span::Span;

/// Segments, and stray bytes between them.
const STEPS_MAX: usize = 8192;
/// Cameras pad previews after their end mark.
const PADDING_BYTES_MAX: u64 = 64 << 10;
const PROFILE_SEGMENTS_MAX: usize = 16;
const APPENDED_PICTURES_MAX: u64 = 8;
/// By how much the proportions of a preview may differ from the photo's.
const SHAPE_TOLERANCE: f64 = 0.02;

pub const START_OF_SCAN: u8 = 0xda;
const APP1: u8 = 0xe1;
const APP2: u8 = 0xe2;
const APP13: u8 = 0xed;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    found.pixels = viewable_size(file);
    let pixels = found.pixels;
    read_metadata(file, found);
    let pixels = pixels?;
    // Editors copy the previews inside EXIF unchanged, so those may show the photo as it once was.
    found.pictures = vec![Picture { pixels, data: PictureData::Jpeg(file) }];
    let shape = |(width, height): (u32, u32)| f64::from(width) / f64::from(height);
    let matches = |preview: &Picture| (shape(preview.pixels) / shape(pixels) - 1.0).abs() < SHAPE_TOLERANCE;
    found.pictures.extend(appended_previews(file)?.filter(matches));
    Some(())
}

/// Reads a preview that also carries the EXIF of the file around it.
pub fn read_embedded<'a>(jpeg: Span<'a>, found: &mut Findings<'a>) {
    read_metadata(jpeg, found);
    found.add_preview(Some(jpeg));
}

fn read_metadata<'a>(jpeg: Span<'a>, found: &mut Findings<'a>) {
    let find =
        |name: &[u8]| segments(jpeg).filter(|(kind, _)| *kind == APP1).find_map(|(_, body)| body.after(name));
    fill(&mut found.xmp, find(b"http://ns.adobe.com/xap/1.0/\0"));
    let resources = segments(jpeg)
        .filter(|(kind, _)| *kind == APP13)
        .find_map(|(_, body)| body.after(b"Photoshop 3.0\0"));
    fill(&mut found.iptc, resources.and_then(|all| photoshop::resource(all, photoshop::IPTC)));
    if let Some(block) = find(b"Exif\0").and_then(|rest| rest.skip(1)) {
        exif::read_block(block, found);
    }
}

/// The segments that hold the colour profile of a JPEG with three channels. No other profile fits an RGB copy.
pub fn colour_profile(jpeg: Span) -> Vec<Vec<u8>> {
    let has_three_channels =
        segments(jpeg).any(|(kind, frame)| matches!(kind, 0xc0..=0xc2) && frame.be::<1>(5) == Some(3));
    let parts = segments(jpeg)
        .filter(|(kind, body)| has_three_channels && *kind == APP2 && body.after(b"ICC_PROFILE\0").is_some());
    parts.take(PROFILE_SEGMENTS_MAX).filter_map(|(_, body)| body.bytes()).collect()
}

/// The picture in `span`, if that is a whole JPEG that a browser can show.
pub fn preview(span: Span) -> Option<Picture> {
    let pixels = viewable_size(span).filter(|_| span.length <= PREVIEW_BYTES_MAX)?;
    // From the scan on, so that the end of a thumbnail in the headers does not count.
    let scan_at = segments(span).find(|(kind, _)| *kind == START_OF_SCAN)?.1.offset - span.offset;
    let tail = span.skip(span.length.saturating_sub(PADDING_BYTES_MAX).max(scan_at))?.bytes()?;
    let is_whole = tail.windows(2).rev().any(|pair| pair == b"\xff\xd9");
    is_whole.then_some(Picture { pixels, data: PictureData::Jpeg(span) })
}

/// Only baseline, extended and progressive frames of 8 bits count: sensor data comes as lossless JPEG.
fn viewable_size(jpeg: Span) -> Option<(u32, u32)> {
    let (_, frame) = segments(jpeg).find(|(kind, _)| matches!(kind, 0xc0..=0xc2))?;
    size(frame.be::<2>(3), frame.be::<2>(1)).filter(|_| frame.be::<1>(0) == Some(8))
}

/// The previews that many cameras put after the photo, in the Multi-Picture Format.
fn appended_previews<'a>(file: Span<'a>) -> Option<impl Iterator<Item = Picture<'a>>> {
    const LIST: u16 = 0xb002;
    // Other classes are gain maps, depth maps and second views.
    const PREVIEW_CLASS: u8 = 1;
    let block =
        segments(file).filter(|(kind, _)| *kind == APP2).find_map(|(_, body)| body.after(b"MPF\0"))?;
    let index = Directory::first(file.skip(block.offset - file.offset)?)?;
    let list = index.span(LIST)?;
    Some((0..APPENDED_PICTURES_MAX).filter_map(move |number| {
        let entry = list.array::<16>(number * 16)?;
        let [kind, length, offset] = [0, 4, 8].map(|at| index.endian.number(&entry[at..at + 4]));
        preview(index.base.part(offset, length).filter(|_| (kind >> 16) as u8 == PREVIEW_CLASS)?)
    }))
}

/// Markers and bodies, up to the first scan's header.
pub fn segments<'a>(jpeg: Span<'a>) -> impl Iterator<Item = (u8, Span<'a>)> {
    let mut rest = jpeg.after(b"\xff\xd8");
    let step = move || {
        let here = rest?;
        let [0xff, kind @ 0xc0..=0xfe, high, low] = here.array(0)? else {
            rest = here.skip(1);
            return Some(None);
        };
        let length = u64::from(u16::from_be_bytes([high, low]));
        rest = here.skip(2 + length).filter(|_| kind != START_OF_SCAN);
        Some(Some((kind, here.skip(4)?.head(length.saturating_sub(2)))))
    };
    iter::from_fn(step).take(STEPS_MAX).flatten()
}
