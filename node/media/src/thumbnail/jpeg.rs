//! Decodes JPEG at a fraction of its size, and encodes thumbnails.

use mozjpeg::{ColorSpace, Compress, Decompress, Marker};

use super::canvas::{Canvas, Image};
use crate::span::Span;

/// Each block of 8 by 8 pixels takes a bit or more.
const PIXELS_PER_BYTE_MAX: u64 = 512;

pub fn decode(jpeg: Span, longer_side: u32) -> Option<Canvas> {
    let mut decoder = Decompress::new_reader(jpeg.reader()).ok()?;
    // The library believes a damaged header, and takes gigabytes for it.
    if (decoder.width() * decoder.height()) as u64 / PIXELS_PER_BYTE_MAX > jpeg.length {
        return None;
    }
    let longer = decoder.width().max(decoder.height());
    let eighths = (8 * longer_side as usize).div_ceil(longer).min(8);
    decoder.scale(eighths as u8);
    decoder.do_fancy_upsampling(false);
    decoder.do_block_smoothing(false);
    let is_for_print = matches!(decoder.color_space(), ColorSpace::JCS_CMYK | ColorSpace::JCS_YCCK);
    let colours = if is_for_print { ColorSpace::JCS_CMYK } else { ColorSpace::JCS_EXT_RGBA };
    let mut decoder = decoder.to_colorspace(colours).ok()?;
    let mut canvas = Canvas::new(decoder.width(), decoder.height(), longer_side)?;
    let mut row = vec![[0u8; 4]; decoder.width()];
    for y in 0..decoder.height() {
        decoder.read_scanlines_into(&mut row).ok()?;
        // Inks are stored inverted, so the first three are RGB and the fourth darkens them.
        let pixels = row.iter().map(|&[colour @ .., light]| match is_for_print {
            true => colour.map(|value| (u16::from(value) * u16::from(light) / 255) as u8),
            false => colour,
        });
        canvas.paint(y, pixels.enumerate());
    }
    Some(canvas)
}

pub fn encode(image: &Image, quality: f32, profile: &[Vec<u8>]) -> Option<Vec<u8>> {
    let mut encoder = Compress::new(ColorSpace::JCS_RGB);
    encoder.set_fastest_defaults();
    encoder.set_size(image.width, image.height);
    encoder.set_quality(quality);
    let mut encoder = encoder.start_compress(Vec::new()).ok()?;
    profile.iter().for_each(|segment| encoder.write_marker(Marker::APP(2), segment));
    encoder.write_scanlines(image.pixels.as_flattened()).ok()?;
    encoder.finish().ok()
}
