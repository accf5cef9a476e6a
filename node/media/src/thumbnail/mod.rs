//! Makes a thumbnail from the cheapest picture in a file that is large enough.

mod canvas;
mod heic;
mod jpeg;
mod png;
mod progressive;
mod strips;

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::THUMBNAIL_BYTES_MAX;
use crate::formats::findings::{Findings, Picture, PictureData};

const LONGER_SIDE_PIXELS: u32 = 320;
/// The second is for pictures that are mostly noise.
const QUALITIES: [f32; 2] = [75.0, 40.0];

pub fn make(found: &Findings) -> Option<Vec<u8>> {
    let mut pictures: Vec<_> = found.pictures.iter().collect();
    pictures.sort_by_key(|picture| {
        let side = picture.longer_side();
        (side < LONGER_SIDE_PIXELS, side.abs_diff(LONGER_SIDE_PIXELS))
    });
    // The JPEG library reports errors by unwinding.
    let attempt =
        |picture| catch_unwind(AssertUnwindSafe(|| render(picture, found.orientation.unwrap_or(1))));
    pictures.into_iter().find_map(|picture| attempt(picture).ok()?)
}

fn render(picture: &Picture, orientation: u8) -> Option<Vec<u8>> {
    let image = match &picture.data {
        PictureData::Jpeg(span) => {
            progressive::decode(*span).or_else(|| jpeg::decode(*span))?.upright(orientation)
        }
        PictureData::Png(span) => png::decode(*span)?.upright(orientation),
        PictureData::Strips(directory) => strips::decode(directory, picture.pixels)?.upright(orientation),
        PictureData::Heif { file, meta, item } => heic::decode_upright(*file, *meta, *item)?,
    };
    QUALITIES
        .into_iter()
        .filter_map(|quality| jpeg::encode(&image, quality))
        .find(|jpeg| jpeg.len() <= THUMBNAIL_BYTES_MAX)
}
