//! Canon's boxes, in CR3 and in its videos.

use super::boxes::{all, find};
use super::tiff::Directory;
use super::{exif, jpeg};
use crate::formats::findings::{Findings, fill};
use crate::span::Span;

const METADATA_UUID: u128 = 0x85c0b687_820f_11e0_8111_f4ce462b6a48;
const PREVIEW_UUID: u128 = 0xeaf42b5e_1c98_4b88_b9fb_b7dc406e4d16;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let movie = find(file, &[b"moov"])?;
    if let Some(thumbnail) = find(movie, &[b"udta", b"CNTH", b"CNDA"]) {
        jpeg::read_embedded(thumbnail, found);
    }
    let metadata = with_uuid(movie, METADATA_UUID)?;
    found.is_raw = file.array(8) == Some(*b"crx ");
    for block in [b"CMT1", b"CMT2"].into_iter().filter_map(|name| find(metadata, &[name])) {
        exif::read_block(block, found);
    }
    let gps = find(metadata, &[b"CMT4"]).and_then(Directory::first);
    fill(&mut found.position, gps.and_then(|gps| exif::position(&gps)));
    found.add_preview(find(metadata, &[b"THMB"]).and_then(|small| small.part(16, small.be::<4>(8)?)));
    let medium = with_uuid(file, PREVIEW_UUID).and_then(|body| find(body.skip(8)?, &[b"PRVW"]));
    found.add_preview(medium.and_then(|medium| medium.part(16, medium.be::<4>(12)?)));
    found.add_preview(first_sample(file, movie));
    Some(())
}

pub fn with_uuid(parent: Span, uuid: u128) -> Option<Span> {
    all(parent, b"uuid").find_map(|body| body.after(&uuid.to_be_bytes()))
}

/// The first track of a CR3 holds a JPEG of full size.
fn first_sample<'a>(file: Span<'a>, movie: Span<'a>) -> Option<Span<'a>> {
    let tables = find(movie, &[b"trak", b"mdia", b"minf", b"stbl"])?;
    let lengths = find(tables, &[b"stsz"])?;
    let length = lengths.be::<4>(4).filter(|common| *common > 0).or_else(|| lengths.be::<4>(12))?;
    file.part(find(tables, &[b"co64"])?.be::<8>(8)?, length)
}
