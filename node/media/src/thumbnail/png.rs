//! Decodes PNG row by row.

use png::{Decoder, Transformations};

use super::canvas::{Canvas, Rgb};
use crate::span::Span;

/// The first column and row of each pass over the picture, and its steps across and down.
const ONE_PASS: &[[usize; 4]] = &[[0, 0, 1, 1]];
const INTERLACED_PASSES: &[[usize; 4]] =
    &[[0, 0, 8, 8], [4, 0, 8, 8], [0, 4, 4, 8], [2, 0, 4, 4], [0, 2, 2, 4], [1, 0, 2, 2], [0, 1, 1, 2]];

pub fn decode(file: Span, longer_side: u32) -> Option<Canvas> {
    let mut decoder = Decoder::new(file.reader());
    decoder.set_transformations(Transformations::normalize_to_color8());
    decoder.set_ignore_text_chunk(true);
    decoder.set_ignore_iccp_chunk(true);
    let mut decoder = decoder.read_info().ok()?;
    let (width, height) = (decoder.info().width as usize, decoder.info().height as usize);
    let mut canvas = Canvas::new(width, height, longer_side)?;
    let channels = decoder.output_color_type().0.samples();
    let passes = if decoder.info().interlaced { INTERLACED_PASSES } else { ONE_PASS };
    for &[left, top, across, down] in passes.iter().filter(|[left, ..]| *left < width) {
        for y in (top..height).step_by(down) {
            let row = decoder.next_row().ok()??;
            canvas
                .paint(y, (left..width).step_by(across).zip(row.data().chunks_exact(channels).map(on_white)));
        }
    }
    Some(canvas)
}

fn on_white(pixel: &[u8]) -> Rgb {
    let blend = |value: u8, alpha: u8| 255 - (u16::from(255 - value) * u16::from(alpha) / 255) as u8;
    match *pixel {
        [red, green, blue, alpha] => [red, green, blue].map(|value| blend(value, alpha)),
        [red, green, blue] => [red, green, blue],
        [grey, alpha] => [blend(grey, alpha); 3],
        _ => [pixel[0]; 3],
    }
}
