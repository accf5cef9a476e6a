//! Makes a thumbnail or a screen-sized preview from the cheapest picture in a file that is large enough.

mod canvas;
mod compression;
mod heic;
mod jpeg;
mod png;
mod progressive;
mod strips;

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::formats::findings::{Findings, Picture, PictureData};
use crate::formats::jpeg::colour_profile;
use crate::{PREVIEW_PIXELS, THUMBNAIL_BYTES_MAX, THUMBNAIL_PIXELS};

/// The second is for pictures that are mostly noise.
const QUALITIES: [f32; 2] = [75.0, 40.0];

/// Bounds of the JPEG to make.
#[derive(Clone, Copy)]
pub struct Size {
    pub longer_side: u32,
    pub bytes_max: usize,
    /// Without its colour profile, a photo in Adobe RGB or Display P3 looks dull.
    pub keeps_profile: bool,
}

pub const THUMBNAIL: Size =
    Size { longer_side: THUMBNAIL_PIXELS, bytes_max: THUMBNAIL_BYTES_MAX, keeps_profile: false };
pub const PREVIEW: Size =
    Size { longer_side: PREVIEW_PIXELS as u32, bytes_max: 2 << 20, keeps_profile: true };

pub fn make(found: &Findings, size: Size) -> Option<Vec<u8>> {
    let mut pictures: Vec<_> = found.pictures.iter().collect();
    pictures.sort_by_key(|picture| {
        let side = picture.longer_side();
        (side < size.longer_side, side.abs_diff(size.longer_side))
    });
    // The JPEG library reports errors by unwinding.
    let attempt =
        |picture| catch_unwind(AssertUnwindSafe(|| render(picture, found.orientation.unwrap_or(1), size)));
    pictures.into_iter().find_map(|picture| attempt(picture).ok()?)
}

fn render(picture: &Picture, orientation: u8, size: Size) -> Option<Vec<u8>> {
    let side = size.longer_side;
    let image = match &picture.data {
        PictureData::Jpeg(span) => {
            progressive::decode(*span, side).or_else(|| jpeg::decode(*span, side))?.upright(orientation)
        }
        PictureData::Png(span) => png::decode(*span, side)?.upright(orientation),
        PictureData::Strips(directory) => {
            strips::decode(directory, picture.pixels, side)?.upright(orientation)
        }
        PictureData::Heif { file, meta, item } => heic::decode_upright(*file, *meta, *item, side)?,
    };
    let profile = match picture.data {
        PictureData::Jpeg(span) if size.keeps_profile => colour_profile(span),
        _ => Vec::new(),
    };
    QUALITIES
        .into_iter()
        .filter_map(|quality| jpeg::encode(&image, quality, &profile))
        .find(|jpeg| jpeg.len() <= size.bytes_max)
}
