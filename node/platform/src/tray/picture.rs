//! The icon's pictures: a white sign on a coloured disc.

use super::Mark;

/// Width and height in pixels: twice what is shown, for sharp screens.
pub const SIZE: u32 = 32;

type Point = (f32, f32);

/// Its pixels, row by row, in RGBA.
pub fn of(mark: Mark) -> Vec<u8> {
    let dot = |x: f32, y: f32| ((x, y), (x, y));
    let (colour, strokes): ([u8; 3], Vec<(Point, Point)>) = match mark {
        Mark::Good => ([0x1f, 0x9d, 0x55], vec![((9.0, 17.0), (14.0, 22.0)), ((14.0, 22.0), (23.0, 11.0))]),
        Mark::Busy => ([0x2f, 0x7b, 0xd9], vec![dot(9.0, 16.0), dot(16.0, 16.0), dot(23.0, 16.0)]),
        Mark::Warning => ([0xd9, 0x82, 0x00], vec![((16.0, 8.0), (16.0, 17.0)), dot(16.0, 24.0)]),
        Mark::Bad => ([0xd6, 0x2f, 0x2f], vec![((11.0, 11.0), (21.0, 21.0)), ((21.0, 11.0), (11.0, 21.0))]),
        Mark::Unknown => ([0x80, 0x80, 0x80], vec![((10.0, 16.0), (22.0, 16.0))]),
    };
    let pixel = |at: u32| {
        let point = ((at % SIZE) as f32 + 0.5, (at / SIZE) as f32 + 0.5);
        let cover = |stroke, radius: f32| (radius + 0.5 - distance(point, stroke)).clamp(0.0, 1.0);
        let white = strokes.iter().map(|stroke| cover(*stroke, 2.1)).fold(0.0, f32::max);
        let [red, green, blue] = colour.map(|part| part + (f32::from(255 - part) * white) as u8);
        [red, green, blue, (255.0 * cover(dot(16.0, 16.0), 15.0)) as u8]
    };
    (0..SIZE * SIZE).flat_map(pixel).collect()
}

/// From a point to a line between two others.
fn distance((x, y): Point, (from, to): (Point, Point)) -> f32 {
    let (x, y, dx, dy) = (x - from.0, y - from.1, to.0 - from.0, to.1 - from.1);
    let along = ((x * dx + y * dy) / (dx * dx + dy * dy).max(f32::EPSILON)).clamp(0.0, 1.0);
    (x - along * dx).hypot(y - along * dy)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_marks_differ_without_their_colours() {
        let sign = |mark| of(mark).chunks(4).map(|pixel| pixel == [255; 4]).collect::<Vec<_>>();
        let signs: BTreeSet<_> =
            [Mark::Good, Mark::Busy, Mark::Warning, Mark::Bad, Mark::Unknown].map(sign).into();
        assert!(signs.len() == 5 && signs.iter().all(|sign| sign.len() == 1024 && sign.contains(&true)));
    }
}
