//! Decodes an item of a HEIC, one tile at a time.

use heic_rs::meta::{self, Meta};
use heic_rs::{MatrixCoefficients, Nclx, PixelLayout, Range, color, grid, hevc, props};

use super::canvas::{Canvas, Image};
use crate::formats::heif;
use crate::span::Span;

const ITEM_BYTES_MAX: u64 = 64 << 20;
const TILE_PIXELS_MAX: u64 = 64 << 20;
const CHROMA_420: u8 = 1;

/// What iPhones use without saying so in the container.
const USUAL_COLOURS: Nclx = Nclx {
    primaries: 1,
    transfer: 13,
    matrix: MatrixCoefficients::Bt601,
    matrix_code: 6,
    range: Range::Full,
};

/// Every item has an orientation of its own.
pub fn decode_upright(file: Span, meta: Span, item: u32, longer_side: u32) -> Option<Image> {
    let meta = meta.bytes()?;
    let meta = meta::parse(&meta).ok()?;
    let properties = props::gather(&meta.props, item).ok()?;
    let ((left, top), (width, height)) = heif::visible_area(&properties)?;
    let mut canvas = Canvas::new(width as usize, height as usize, longer_side)?;
    let (columns, tiles) = if meta.item(item)?.is_grid() {
        let (layout, tiles) =
            (grid::parse(&data(file, &meta, item)?).ok()?, grid::tile_ids(&meta.refs, item));
        grid::check_tiles(&layout, &tiles).ok()?;
        (layout.columns as usize, tiles)
    } else {
        (1, vec![item])
    };
    for (index, tile) in tiles.into_iter().enumerate() {
        let tile = decode_tile(file, &meta, tile, properties.nclx)?;
        let (tile_left, tile_top) =
            (index % columns * tile.width as usize, index / columns * tile.height as usize);
        for (y, row) in (tile_top..).zip(tile.data.chunks_exact(tile.row_bytes())) {
            // What is cropped away wraps round to a place outside the canvas.
            let columns = (tile_left..).map(|x| x.wrapping_sub(left as usize));
            canvas.paint(y.wrapping_sub(top as usize), columns.zip(row.as_chunks().0.iter().copied()));
        }
    }
    Some(canvas.upright(heif::orientation(&properties)))
}

fn decode_tile(file: Span, meta: &Meta, item: u32, colours: Option<Nclx>) -> Option<heic_rs::Image> {
    let properties = props::gather(&meta.props, item).ok()?;
    // The library misreads 4:2:2 and 4:4:4, and no thumbnail is better than a garbled one.
    let setup = properties.hvcc.filter(|setup| setup.chroma_format <= CHROMA_420)?;
    let parameters = setup.parameter_sets();
    hevc::probe(&parameters)
        .ok()
        .filter(|tile| u64::from(tile.width) * u64::from(tile.height) <= TILE_PIXELS_MAX)?;
    let frame = hevc::decode_still(&parameters, &setup.split_nals(&data(file, meta, item)?).ok()?).ok()?;
    let colours = colours.or(properties.nclx).unwrap_or(USUAL_COLOURS);
    color::convert(&frame, None, colours, PixelLayout::Rgb8, TILE_PIXELS_MAX, None).ok()
}

fn data(file: Span, meta: &Meta, item: u32) -> Option<Vec<u8>> {
    let mut data = Vec::new();
    for extent in heif::extents(file, meta, item)? {
        if data.len() as u64 + extent.length > ITEM_BYTES_MAX {
            return None;
        }
        data.extend(extent.bytes()?);
    }
    Some(data)
}
