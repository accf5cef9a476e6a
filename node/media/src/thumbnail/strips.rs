//! Reads RGB or grey from TIFF strips: scans, exports, and the only preview that early RAW files have.

use super::canvas::Canvas;
use super::compression::{Compression, Strip};
use crate::formats::tiff::{self, Directory};
use crate::span::Endian;

pub fn decode(image: &Directory, (width, height): (u32, u32), longer_side: u32) -> Option<Canvas> {
    let number = |tag| image.number(tag).unwrap_or(1);
    let (model, channels) = (image.number(tiff::COLOUR_MODEL)?, number(tiff::SAMPLES_PER_PIXEL) as usize);
    // Only unsigned integers, with the channels of a pixel side by side.
    if number(tiff::SAMPLE_FORMAT) != 1 || (channels > 1 && number(tiff::PLANAR_LAYOUT) != 1) {
        return None;
    }
    let compression = Compression::from_tag(number(tiff::COMPRESSION))?;
    let has_predictor = match (compression, number(tiff::PREDICTOR)) {
        (Compression::None | Compression::PackBits, _) | (_, 1) => false,
        (_, 2) => true,
        _ => return None,
    };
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
    // The canvas bounds the size, and with it the row.
    let mut canvas = Canvas::new(width as usize, height as usize, longer_side)?;
    let (height, pixel_bytes) = (height as usize, channels * sample_bytes);
    let mut row = vec![0; width as usize * pixel_bytes];
    let strip_rows =
        image.number(tiff::ROWS_PER_STRIP).filter(|rows| *rows > 0).map_or(height, |rows| rows as usize);
    for (index, top) in (0..).zip((0..height).step_by(strip_rows)) {
        let rows = strip_rows.min(height - top);
        let length = match compression {
            Compression::None => rows as u64 * row.len() as u64,
            _ => image.nth_number(tiff::STRIP_LENGTHS, index)?,
        };
        let data = image.base.skip(image.nth_number(tiff::STRIP_OFFSETS, index)?)?.head(length);
        let mut strip = Strip::new(data, compression);
        for y in top..top + rows {
            strip.read_row(&mut row)?;
            if has_predictor {
                undo_predictor(&mut row, pixel_bytes, sample_bytes, high_byte);
            }
            canvas.paint(y, row.chunks_exact(pixel_bytes).map(colour).enumerate());
        }
    }
    Some(canvas)
}

/// The horizontal predictor stores each sample as its difference from the same channel of the pixel before.
fn undo_predictor(row: &mut [u8], pixel_bytes: usize, sample_bytes: usize, high_byte: usize) {
    for at in (pixel_bytes..row.len()).step_by(sample_bytes) {
        let (high, mut carry) = (at + high_byte, false);
        if sample_bytes == 2 {
            let low = at + 1 - high_byte;
            (row[low], carry) = row[low].overflowing_add(row[low - pixel_bytes]);
        }
        row[high] = row[high].wrapping_add(row[high - pixel_bytes]).wrapping_add(carry.into());
    }
}
