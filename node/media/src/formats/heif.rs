//! HEIC and AVIF. The library parses the table of items; their data is read here, so that no file is read whole.

use heic_rs::meta::iloc::Construction;
use heic_rs::meta::iref::{RefKind, sources};
use heic_rs::meta::{self, Meta};
use heic_rs::props::{self, ItemProps};
use heic_rs::{Mirror, Transform, transform};

use super::{boxes, exif};
use crate::formats::findings::{Findings, Picture, PictureData, fill};
use crate::span::Span;

const META_BYTES_MAX: u64 = 4 << 20;
/// Thumbnails, or blocks of metadata, of one photo.
const RELATED_ITEMS_MAX: usize = 8;

/// `None` if the file has no still picture, and so may be a video.
pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let body = boxes::find(file, &[b"meta"])?;
    let with_header = file.part(body.offset - 8, body.length + 8)?.head(META_BYTES_MAX);
    let bytes = with_header.bytes()?;
    let meta = meta::parse(&bytes).ok()?;
    let data = |item| extents(file, &meta, item)?.first().copied();
    let related = |kind| sources(&meta.refs, meta.primary, kind).into_iter().take(RELATED_ITEMS_MAX);
    for item in related(RefKind::Thmb).chain([meta.primary]) {
        if meta.item(item).is_some_and(|item| &item.item_type == b"jpeg") {
            found.add_preview(data(item));
        }
        let Ok(properties) = props::gather(&meta.props, item) else { continue };
        let Some((_, pixels)) = visible_area(&properties) else { continue };
        found.pictures.push(Picture { pixels, data: PictureData::Heif { file, meta: with_header, item } });
        if item == meta.primary {
            // Viewers follow these, whatever the EXIF says.
            (found.pixels, found.orientation) = (Some(pixels), Some(orientation(&properties)));
        }
    }
    // Not every writer links the EXIF to the photo.
    let any_exif = meta.items.iter().find(|item| &item.item_type == b"Exif").map(|item| item.id);
    let mut exif = None;
    for item in related(RefKind::Cdsc).chain(any_exif).filter_map(|id| meta.item(id)) {
        let data = data(item.id);
        match &item.item_type {
            b"Exif" => fill(&mut exif, data.and_then(|data| data.skip(4 + data.be::<4>(0)?))),
            b"mime" => fill(&mut found.xmp, data),
            _ => {}
        }
    }
    if let Some(block) = exif {
        exif::read_block(block, found);
    }
    Some(())
}

/// The pieces of an item's data.
pub fn extents<'a>(file: Span<'a>, meta: &Meta, item: u32) -> Option<Vec<Span<'a>>> {
    let location = meta.location(item)?;
    let base = match location.construction {
        Construction::File => file,
        Construction::Idat => boxes::find(boxes::find(file, &[b"meta"])?.skip(4)?, &[b"idat"])?,
        Construction::Item => return None,
    };
    let base = base.skip(location.base_offset)?;
    let pieces = location.extents.iter().map(|extent| match extent.length {
        0 => base.skip(extent.offset),
        length => base.part(extent.offset, length),
    });
    pieces.collect()
}

/// The top left corner and the size of an item without its padding.
pub fn visible_area(properties: &ItemProps) -> Option<((u32, u32), (u32, u32))> {
    let coded = properties.ispe?;
    let crop = properties.clap().and_then(|crop| transform::crop_rect(coded.width, coded.height, crop).ok());
    let (left, top, width, height) = crop.unwrap_or((0, 0, coded.width, coded.height));
    Some(((left, top), (width, height)))
}

/// All turns and flips of an item as one EXIF orientation.
pub fn orientation(properties: &ItemProps) -> u8 {
    // The result so far: flip left and right or not, then turn anticlockwise by quarters.
    let (mut flipped, mut quarters) = (false, 0);
    for step in &properties.transforms {
        (flipped, quarters) = match step {
            Transform::Crop(_) => (flipped, quarters),
            Transform::Rotate(turn) => (flipped, (quarters + usize::from(turn.degrees() / 90)) % 4),
            // The library names the two flips the other way round from how libheif writes and shows them.
            Transform::Mirror(Mirror::TopBottom) => (!flipped, (4 - quarters) % 4),
            Transform::Mirror(Mirror::LeftRight) => (!flipped, (6 - quarters) % 4),
        };
    }
    [[1, 8, 3, 6], [2, 5, 4, 7]][usize::from(flipped)][quarters]
}
