//! Reads uncompressed RGB or grey from TIFF strips: scans, and the only preview that early RAW files have.

use super::canvas::Canvas;
use crate::formats::tiff::{self, Directory};
use crate::span::Endian;

pub fn decode(image: &Directory, (width, height): (u32, u32), longer_side: u32) -> Option<Canvas> {
    let number = |tag| image.number(tag).unwrap_or(1);
    let (model, channels) = (image.number(tiff::COLOUR_MODEL)?, number(tiff::SAMPLES_PER_PIXEL) as usize);
    if number(tiff::COMPRESSION) != 1 || (channels > 1 && number(tiff::PLANAR_LAYOUT) != 1) {
        return None;
    }
    // A further channel is transparency, or a film scanner's infrared.
    let (sources, inversion) = match (model, channels) {
        (tiff::RGB, 3 | 4) => ([0, 1, 2], 0),
        (tiff::BLACK_IS_ZERO, 1 | 2) => ([0; 3], 0),
        (tiff::WHITE_IS_ZERO, 1 | 2) => ([0; 3], 0xff),
        _ => return None,
    };
    let sample_bytes =
        image.number(tiff::BITS_PER_SAMPLE).filter(|bits| matches!(bits, 8 | 16))? as usize / 8;
    let high_byte = if image.endian == Endian::Little { sample_bytes - 1 } else { 0 };
    let colour =
        |pixel: &[u8]| sources.map(|channel: usize| pixel[channel * sample_bytes + high_byte] ^ inversion);
    let strip_rows = image.number(tiff::ROWS_PER_STRIP).filter(|rows| *rows > 0).unwrap_or(height.into());
    let row_bytes = u64::from(width) * (channels * sample_bytes) as u64;
    let mut canvas = Canvas::new(width as usize, height as usize, longer_side)?;
    for y in 0..u64::from(height) {
        let strip_at = image.nth_number(tiff::STRIP_OFFSETS, y / strip_rows)?;
        let row = image.base.part(strip_at + y % strip_rows * row_bytes, row_bytes)?.bytes()?;
        canvas.paint(y as usize, row.chunks_exact(channels * sample_bytes).map(colour).enumerate());
    }
    Some(canvas)
}
