//! Whether a file has all the bytes that its own structure announces.

use super::tiff::{self, Directory};
use super::{boxes, crw, mts, raf};
use crate::span::{Endian, Span};

/// Pages or layers of a TIFF that are followed. Their chain may be a circle.
const DIRECTORIES_MAX: usize = 256;
const SUBDIRECTORIES_MAX: u64 = 8;
const AVCHD_PACKET_BYTES: usize = 192;
const RW2_SENSOR_WIDTH: u16 = 0x02;
const RW2_SENSOR_HEIGHT: u16 = 0x03;
const RW2_BITS_PER_SAMPLE: u16 = 0x0a;
const RW2_RAW_FORMAT: u16 = 0x2d;
const RW2_PACKET_BYTES: u64 = 16;
const PHOTOSHOP_HEADER_BYTES: u64 = 26;
/// Its table of rows is read in pieces of this length.
const TABLE_PIECE_BYTES: u64 = 16 << 10;

/// Gives nothing where a part is missing.
type Check = fn(Span) -> Option<()>;

pub fn check_for(first_bytes: &[u8]) -> Option<Check> {
    Some(match first_bytes.get(..8)?.split_at(4) {
        (b"II*\0" | b"MM\0*" | b"IIRO" | b"IIRS" | b"MMOR", _) => whole_tiff,
        (b"IIU\0", _) => whole_panasonic,
        (b"FUJI", b"FILM") => |file| raf::sensor_data(file).map(drop),
        (_, [_, _, b'H', b'E']) if first_bytes[8..].starts_with(b"APCCDR") => crw::has_last_table,
        (b"8BPS", _) => whole_photoshop,
        (b"RIFF", _) => |file| file.part(8, file.le::<4>(4)?).map(drop),
        (_, b"ftyp" | b"moov" | b"mdat" | b"wide") => whole_boxes,
        _ if mts::packet_bytes(first_bytes) == Some(AVCHD_PACKET_BYTES) => {
            |file| file.length.is_multiple_of(AVCHD_PACKET_BYTES as u64).then_some(())
        }
        _ => return None,
    })
}

fn whole_panasonic(file: Span) -> Option<()> {
    let image = Directory::first(file).filter(Directory::has_all_values)?;
    image.next_offset()?;
    let start = image.number(tiff::PANASONIC_RAW_OFFSET).unwrap_or(0);
    file.part(start, panasonic_sensor_bytes(&image).unwrap_or(1)).map(drop)
}

/// The strip length in an RW2 is not reliable, but raw formats 4 to 7 pack a fixed number of pixels into each packet. The other
/// formats give no length.
fn panasonic_sensor_bytes(image: &Directory) -> Option<u64> {
    let pixels_per_packet = match (image.number(RW2_RAW_FORMAT)?, image.number(RW2_BITS_PER_SAMPLE)?) {
        (4, _) | (6, 12) => 14,
        (6, 14) => 11,
        (5 | 7, 12) => 10,
        (5 | 7, 14) => 9,
        _ => return None,
    };
    let pixels = image.number(RW2_SENSOR_WIDTH)?.checked_mul(image.number(RW2_SENSOR_HEIGHT)?)?;
    (pixels / pixels_per_packet).checked_mul(RW2_PACKET_BYTES)
}

fn whole_tiff(file: Span) -> Option<()> {
    let mut pending = vec![Directory::first(file)?];
    for _ in 0..DIRECTORIES_MAX {
        let Some(image) = pending.pop() else { break };
        image.has_all_values().then_some(())?;
        for (offsets, lengths) in
            [(tiff::STRIP_OFFSETS, tiff::STRIP_LENGTHS), (tiff::TILE_OFFSETS, tiff::TILE_LENGTHS)]
        {
            if let Some((at, length)) = image.last_number(offsets).zip(image.last_number(lengths)) {
                file.part(at, length)?;
            }
        }
        let below = (0..SUBDIRECTORIES_MAX).map_while(|index| image.nth_number(tiff::SUBDIRECTORIES, index));
        for offset in below.chain([image.next_offset()?]).filter(|offset| *offset != 0) {
            pending.push(image.at(offset)?);
        }
    }
    Some(())
}

/// Three sections that begin with their lengths, then the flattened picture. PSB has wider lengths than PSD.
fn whole_photoshop(file: Span) -> Option<()> {
    let count_bytes = if file.be::<2>(4)? == 2 { 4 } else { 2 };
    let mut rest = file.skip(PHOTOSHOP_HEADER_BYTES)?;
    for length_bytes in [4, 4, 2 * count_bytes] {
        let length = Endian::Big.number(&rest.part(0, length_bytes)?.bytes()?);
        rest = rest.skip(length_bytes)?.skip(length)?;
    }
    let rows = file.be::<2>(12)? * file.be::<4>(14)?;
    let row_bytes = (file.be::<4>(18)? * file.be::<2>(22)?).div_ceil(8);
    let mut picture = rest.skip(2)?;
    match rest.be::<2>(0)? {
        // Uncompressed.
        0 => picture.skip(rows.checked_mul(row_bytes)?).map(drop),
        // Run-length coded, behind a table of the rows' lengths.
        1 => {
            let table = picture.part(0, rows * count_bytes)?;
            for at in (0..table.length).step_by(TABLE_PIECE_BYTES as usize) {
                let counts = table.skip(at)?.head(TABLE_PIECE_BYTES).bytes()?;
                picture = picture
                    .skip(counts.chunks(count_bytes as usize).map(|count| Endian::Big.number(count)).sum())?;
            }
            picture.skip(table.length).map(drop)
        }
        _ => Some(()),
    }
}

/// The media data and its index must both be there, and whole. Other boxes are not checked, since programs append data that is no box.
fn whole_boxes(file: Span) -> Option<()> {
    let mut has_index = false;
    let mut has_data = false;
    let mut at = 0;
    for (name, body) in boxes::children(file) {
        let length = match file.be::<4>(at)? {
            1 => file.be::<8>(at + 8)?,
            length => length,
        };
        let is_index = matches!(&name, b"moov" | b"meta");
        let is_data = &name == b"mdat";
        if is_index || is_data {
            file.part(at, length)?;
        }
        has_index |= is_index;
        has_data |= is_data;
        at = body.offset + body.length - file.offset;
    }
    (has_index && has_data).then_some(())
}

#[cfg(test)]
mod tests {
    use crate::Want;
    use crate::fuzzing::examine;

    #[test]
    fn a_file_is_cut_short_wherever_it_is_cut() {
        let entry = |tag: u8, value: u8| [tag, 1, 4, 0, 1, 0, 0, 0, value, 0, 0, 0];
        let tiff =
            [&b"II*\0\x08\0\0\0\x02\0"[..], &entry(0x11, 38), &entry(0x17, 6), b"\0\0\0\0pixels"].concat();
        // One channel, two rows of three bytes.
        let photoshop = |version: u8, rest: &[u8]| {
            [&b"8BPS\0"[..], &[version], &[0; 6], b"\0\x01\0\0\0\x02\0\0\0\x03\0\x08\0\x01", &[0; 8], rest]
                .concat()
        };
        let psd = photoshop(1, b"\0\0\0\x06layers\0\0pixels");
        let psb = photoshop(2, b"\0\0\0\0\0\0\0\x06layers\0\x01\0\0\0\x02\0\0\0\x04pixels");
        let film = b"\0\0\0\x08ftyp\0\0\0\x0emdatframes\0\0\0\x0dmoovindex";
        let cr3 = b"\0\0\0\x08ftyp\0\0\0\x0dmoovindex\0\0\0\x0fuuidpreview\0\0\0\x0emdatsensor";
        let heif = b"\0\0\0\x08ftyp\0\0\0\x0dmetaindex\0\0\0\x0dmdattiles";
        // Raw format 4, with two rows of 14 pixels.
        let tags = [(0x02_u16, 14), (0x03, 2), (0x0a, 12), (0x2d, 4), (0x118, 74)]
            .map(|(tag, value)| [&tag.to_le_bytes()[..], &[4, 0, 1, 0, 0, 0, value, 0, 0, 0]].concat());
        let rw2 = [&b"IIU\0\x08\0\0\0\x05\0"[..], &tags.concat(), &[0; 4], &[7; 32]].concat();
        for file in [&tiff[..], &rw2, &psd, &psb, film, cr3, heif, b"RIFF\x09\0\0\0WAVEsound"] {
            assert!(!examine(&[file, b"and a trailer"].concat(), Want::Facts).is_cut_short);
            for bytes in 8..=file.len() {
                let part = &file[..bytes];
                assert_eq!(examine(part, Want::Facts).is_cut_short, part != file, "{}", part.escape_ascii());
            }
        }
    }
}
