//! Reads uncompressed RGB from TIFF strips, which is the only preview that early RAW files have.

use super::canvas::Canvas;
use crate::formats::tiff::{self, Directory};
use crate::span::Endian;

const RGB: u64 = 2;

pub fn decode(image: &Directory, (width, height): (u32, u32)) -> Option<Canvas> {
    let is_plain =
        [tiff::COMPRESSION, tiff::PLANAR_LAYOUT].iter().all(|tag| image.number(*tag).unwrap_or(1) == 1);
    if !is_plain || image.number(tiff::COLOUR_MODEL)? != RGB {
        return None;
    }
    let sample_bytes =
        image.number(tiff::BITS_PER_SAMPLE).filter(|bits| matches!(bits, 8 | 16))? as usize / 8;
    let channels = image.number(tiff::SAMPLES_PER_PIXEL).filter(|count| matches!(count, 3 | 4))? as usize;
    let high_byte = if image.endian == Endian::Little { sample_bytes - 1 } else { 0 };
    let colour = |pixel: &[u8]| [0, 1, 2].map(|channel| pixel[channel * sample_bytes + high_byte]);
    let strip_rows = image.number(tiff::ROWS_PER_STRIP).filter(|rows| *rows > 0).unwrap_or(height.into());
    let row_bytes = u64::from(width) * (channels * sample_bytes) as u64;
    let mut canvas = Canvas::new(width as usize, height as usize)?;
    for y in 0..u64::from(height) {
        let strip_at = image.nth_number(tiff::STRIP_OFFSETS, y / strip_rows)?;
        let row = image.base.part(strip_at + y % strip_rows * row_bytes, row_bytes)?.bytes()?;
        canvas.paint(y as usize, row.chunks_exact(channels * sample_bytes).map(colour).enumerate());
    }
    Some(canvas)
}
