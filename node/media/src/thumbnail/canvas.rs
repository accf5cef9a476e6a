//! Shrinks a picture while it is decoded, so that it is never in memory whole.

const SOURCE_SIDE_PIXELS_MAX: usize = 1 << 17;
/// More could not be decoded in the time that a file has.
const SOURCE_PIXELS_MAX: usize = 1 << 29;

pub type Rgb = [u8; 3];

pub struct Image {
    pub width: usize,
    pub height: usize,
    pub pixels: Vec<Rgb>,
}

/// Each of its pixels becomes the mean of the area of the source that it covers. The source may come in any order.
pub struct Canvas {
    width: usize,
    height: usize,
    columns: Vec<Share>,
    rows: Vec<Share>,
    /// One column and one row more than the size, for the empty second shares at the edges.
    sums: Vec<Vec<[f32; 3]>>,
    row_sums: Vec<[f32; 3]>,
}

/// How much a column or row of the source adds to the canvas at `first` and at the one after.
struct Share {
    first: usize,
    weights: [f32; 2],
}

fn shares(source: usize, target: usize) -> Vec<Share> {
    let share = |index: usize| {
        let first = index * target / source;
        let within = ((first + 1) * source - index * target).min(target);
        Share { first, weights: [within, target - within].map(|part| part as f32 / source as f32) }
    };
    (0..source).map(share).collect()
}

fn add(sum: &mut [f32; 3], colour: [f32; 3], weight: f32) {
    *sum = std::array::from_fn(|channel| sum[channel] + colour[channel] * weight);
}

impl Canvas {
    pub fn new(source_width: usize, source_height: usize, longer_side: u32) -> Option<Self> {
        let longer = source_width.max(source_height);
        if longer > SOURCE_SIDE_PIXELS_MAX
            || !(1..=SOURCE_PIXELS_MAX).contains(&source_width.saturating_mul(source_height))
        {
            return None;
        }
        let shrink = |side: usize| ((side * longer_side as usize + longer / 2) / longer).clamp(1, side);
        let (width, height) = (shrink(source_width), shrink(source_height));
        let (columns, rows) = (shares(source_width, width), shares(source_height, height));
        let row_sums = vec![[0.0; 3]; width + 1];
        Some(Self { width, height, columns, rows, sums: vec![row_sums.clone(); height + 1], row_sums })
    }

    /// Adds pixels of the source's row `y`, each with its column. What lies outside the source is ignored.
    pub fn paint(&mut self, y: usize, pixels: impl Iterator<Item = (usize, Rgb)>) {
        let Some(row) = self.rows.get(y) else { return };
        self.row_sums.fill([0.0; 3]);
        for (x, pixel) in pixels {
            let Some(column) = self.columns.get(x) else { continue };
            let colour = pixel.map(f32::from);
            add(&mut self.row_sums[column.first], colour, column.weights[0]);
            if column.weights[1] > 0.0 {
                add(&mut self.row_sums[column.first + 1], colour, column.weights[1]);
            }
        }
        for (sums, weight) in self.sums[row.first..].iter_mut().zip(row.weights) {
            sums.iter_mut().zip(&self.row_sums).for_each(|(sum, colour)| add(sum, *colour, weight));
        }
    }

    /// Applies an EXIF orientation.
    pub fn upright(self, orientation: u8) -> Image {
        let is_sideways = orientation >= 5;
        let (width, height) = if is_sideways { (self.height, self.width) } else { (self.width, self.height) };
        let pixel = |(x, y)| {
            let (x, y) = if is_sideways { (y, x) } else { (x, y) };
            let x: usize = if matches!(orientation, 2 | 3 | 7 | 8) { self.width - 1 - x } else { x };
            let y: usize = if matches!(orientation, 3 | 4 | 6 | 7) { self.height - 1 - y } else { y };
            self.sums[y][x].map(|sum| (sum + 0.5) as u8)
        };
        let places = (0..height).flat_map(|y| (0..width).map(move |x| (x, y)));
        Image { width, height, pixels: places.map(pixel).collect() }
    }
}
