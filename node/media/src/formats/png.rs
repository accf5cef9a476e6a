//! The chunks of a PNG.

use super::exif;
use crate::formats::findings::{Findings, Picture, PictureData, fill, size};
use crate::span::Span;

/// Metadata may follow the pixels, which often come in chunks of 8 KiB.
const CHUNKS_MAX: usize = 65_536;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let pixels = size(file.be::<4>(16), file.be::<4>(20))?;
    found.pixels = Some(pixels);
    let mut exif = None;
    let mut at = 8;
    for _ in 0..CHUNKS_MAX {
        let Some(body) = file.be::<4>(at).and_then(|length| file.part(at + 8, length)) else { break };
        match &file.array(at + 4)? {
            b"eXIf" => fill(&mut exif, Some(body)),
            b"iTXt" => fill(&mut found.xmp, body.after(b"XML:com.adobe.xmp\0\0")),
            _ => {}
        }
        at += body.length + 12;
    }
    if let Some(block) = exif {
        exif::read_block(block, found);
    }
    // A thumbnail in the EXIF was made for the photo that this file was exported from.
    found.pictures = vec![Picture { pixels, data: PictureData::Png(file) }];
    Some(())
}
