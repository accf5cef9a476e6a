//! Locates the image data of a RAW, HEIF or film. Zeros outside of it are padding.

use super::tiff::{self, Directory};
use super::{boxes, raf};
use crate::span::Span;

const DIRECTORIES_MAX: usize = 32;
const SUBDIRECTORIES_MAX: u64 = 8;

/// The largest piece of image data, as far as the file has it.
pub fn find<'a>(file: Span<'a>, first_bytes: &[u8]) -> Option<Span<'a>> {
    match first_bytes.get(..8)?.split_at(4) {
        (b"II*\0" | b"MM\0*" | b"IIRO" | b"IIRS" | b"MMOR", _) => largest_image(file),
        (b"IIU\0", _) => file.skip(Directory::first(file)?.number(tiff::PANASONIC_RAW_OFFSET)?),
        (b"FUJI", _) => raf::sensor_data(file),
        (b"RIFF", _) => Some(file.skip(8)?.head(file.le::<4>(4)?)),
        (_, b"ftyp" | b"moov" | b"mdat" | b"wide") => {
            boxes::all(file, b"mdat").max_by_key(|data| data.length)
        }
        _ => None,
    }
}

fn largest_image(file: Span) -> Option<Span> {
    let mut pending = vec![Directory::first(file)?];
    let mut images = Vec::new();
    for _ in 0..DIRECTORIES_MAX {
        let Some(image) = pending.pop() else { break };
        images.extend(parts(&image, tiff::STRIP_OFFSETS, tiff::STRIP_LENGTHS));
        images.extend(parts(&image, tiff::TILE_OFFSETS, tiff::TILE_LENGTHS));
        let below = (0..SUBDIRECTORIES_MAX).map_while(|index| image.nth_number(tiff::SUBDIRECTORIES, index));
        pending.extend(below.filter_map(|offset| image.at(offset)).chain(image.next()));
    }
    images.into_iter().max_by_key(|image| image.length)
}

/// From the start of the first strip or tile to the end of the last.
fn parts<'a>(image: &Directory<'a>, offsets: u16, lengths: u16) -> Option<Span<'a>> {
    let end = image.last_number(offsets)? + image.last_number(lengths)?;
    image.base.head(end).skip(image.number(offsets)?)
}

#[cfg(test)]
mod tests {
    use crate::Want;
    use crate::fuzzing::examine;

    #[test]
    fn padding_is_no_image_data() {
        let entry = |tag: u8, value: u8| [tag, 1, 4, 0, 1, 0, 0, 0, value, 0, 0, 0];
        let tiff = [&b"II*\0\x08\0\0\0\x02\0"[..], &entry(0x11, 38), &entry(0x17, 6), b"\0\0\0\0pixels\0\0"]
            .concat();
        let film = b"\0\0\0\x08ftyp\0\0\0\x0emdatframes\0\0\0\x0afree\0\0";
        assert_eq!(examine(&tiff, Want::Facts).payload, Some((38, 6)));
        assert_eq!(examine(film, Want::Facts).payload, Some((16, 6)));
    }
}
