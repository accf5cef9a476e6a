//! EXIF, as a block inside another format or as a whole file: TIFF, DNG, GPR, CR2, NEF, ARW, PEF, ORF and RW2.

use std::iter;

use super::tiff::{self, Directory};
use super::{jpeg, maker_note};
use crate::formats::findings::{Findings, Picture, PictureData, fill, size};
use crate::span::Span;
use crate::{Taken, date};

/// Of a chain, which may be a circle, and of a list of subdirectories.
const DIRECTORIES_MAX: usize = 8;

const MAKE: u16 = 0x10f;
const MODEL: u16 = 0x110;
const ORIENTATION: u16 = 0x112;
const MODIFIED: u16 = 0x132;
const ARTIST: u16 = 0x13b;
const XMP: u16 = 0x2bc;
const IPTC: u16 = 0x83bb;
const SHOT_DIRECTORY: u16 = 0x8769;
const GPS_DIRECTORY: u16 = 0x8825;
const MAKER_NOTE: u16 = 0x927c;
const SHOT_WIDTH: u16 = 0xa002;
const SHOT_HEIGHT: u16 = 0xa003;
const SERIAL: u16 = 0xa431;
const LENS_RANGE: u16 = 0xa432;
const LENS: u16 = 0xa434;
const DNG_SERIAL: u16 = 0xc62f;
const RW2_PREVIEW: u16 = 0x2e;
/// Top, left, bottom and right.
const RW2_BORDERS: [u16; 4] = [4, 5, 6, 7];
/// Each is a date, its fraction of a second and its zone.
const TAKEN: [u16; 3] = [0x9003, 0x9291, 0x9011];
const CREATED: [u16; 3] = [0x9004, 0x9292, 0x9012];

/// Colour filter array and linear RAW.
const SENSOR_COLOUR_MODELS: [u64; 2] = [32803, 34892];
/// Both kinds of grey, RGB and YCbCr.
const VIEWABLE_COLOUR_MODELS: [u64; 4] = [tiff::WHITE_IS_ZERO, tiff::BLACK_IS_ZERO, tiff::RGB, 6];

pub fn read_file<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let images = read_block(file, found)?;
    let magic = file.array::<10>(0)?;
    let is_cr2 = magic.ends_with(b"CR");
    let mut models = images.iter().filter_map(|image| image.number(tiff::COLOUR_MODEL));
    found.is_raw =
        is_cr2 || !magic[2..4].contains(&b'*') || models.any(|model| SENSOR_COLOUR_MODELS.contains(&model));
    // A CR2's directories have the sizes of its previews.
    if !is_cr2 {
        let sizes = images.iter().filter_map(|image| image.size(tiff::WIDTH, tiff::HEIGHT));
        found.pixels = sizes.max().or(found.pixels);
    }
    if magic.starts_with(b"IIU") {
        read_rw2(images.first()?, found);
    }
    // A CR2's uncompressed picture is linear and has no white balance. In any RAW, a grey one is sensor data or a mask.
    let is_raw = found.is_raw;
    found.pictures.retain(|picture| match &picture.data {
        PictureData::Strips(image) if is_raw => {
            !is_cr2 && image.number(tiff::COLOUR_MODEL) == Some(tiff::RGB)
        }
        _ => true,
    });
    Some(())
}

fn read_rw2<'a>(main: &Directory<'a>, found: &mut Findings<'a>) -> Option<()> {
    if let [Some(top), Some(left), Some(bottom), Some(right)] = RW2_BORDERS.map(|tag| main.number(tag)) {
        found.pixels = size(right.checked_sub(left), bottom.checked_sub(top));
    }
    jpeg::read_embedded(main.span(RW2_PREVIEW)?, found);
    Some(())
}

/// Returns the directories that describe images.
pub fn read_block<'a>(block: Span<'a>, found: &mut Findings<'a>) -> Option<Vec<Directory<'a>>> {
    let main = Directory::first(block.after(b"Exif\0\0").unwrap_or(block))?;
    fill(&mut found.make, main.text(MAKE));
    fill(&mut found.model, main.text(MODEL));
    fill(&mut found.artist, main.text(ARTIST));
    fill(&mut found.modified, main.text(MODIFIED).and_then(|text| date::parse(&text)));
    let orientation = main.number(ORIENTATION).filter(|value| (1..=8).contains(value));
    fill(&mut found.orientation, orientation.map(|value| value as u8));
    fill(&mut found.xmp, main.span(XMP));
    fill(&mut found.iptc, main.span(IPTC));
    fill(&mut found.position, main.child(GPS_DIRECTORY).and_then(|gps| position(&gps)));
    // Some cameras put the shot's tags into the main directory.
    for shot in main.child(SHOT_DIRECTORY).iter().chain([&main]) {
        read_shot(shot, found);
    }
    let mut images: Vec<_> =
        iter::successors(Some(main.clone()), Directory::next).take(DIRECTORIES_MAX).collect();
    images.extend(
        (0..DIRECTORIES_MAX as u64)
            .filter_map(|index| main.at(main.nth_number(tiff::SUBDIRECTORIES, index)?)),
    );
    for image in &images {
        add_pictures(image, found);
    }
    Some(images)
}

fn read_shot<'a>(shot: &Directory<'a>, found: &mut Findings<'a>) {
    fill(&mut found.taken, date(shot, TAKEN));
    fill(&mut found.created, date(shot, CREATED));
    fill(&mut found.pixels, shot.size(SHOT_WIDTH, SHOT_HEIGHT));
    fill(&mut found.serial, shot.text(SERIAL).or_else(|| shot.text(DNG_SERIAL)));
    // Sony writes dashes for a lens without contacts.
    fill(&mut found.lens, shot.text(LENS).filter(|lens| lens.contains(char::is_alphanumeric)));
    if let Some(note) = shot.span(MAKER_NOTE) {
        maker_note::read(note, shot, found);
    }
    fill(&mut found.lens, lens_from_range(shot, LENS_RANGE));
}

fn add_pictures<'a>(image: &Directory<'a>, found: &mut Findings<'a>) -> Option<()> {
    found.add_preview(image.range(tiff::JPEG_OFFSET, tiff::JPEG_LENGTH));
    if image.number(tiff::COLOUR_MODEL).is_some_and(|model| !VIEWABLE_COLOUR_MODELS.contains(&model)) {
        return None;
    }
    let is_jpeg = matches!(image.number(tiff::COMPRESSION), Some(6 | 7));
    if !is_jpeg {
        let pixels = image.size(tiff::WIDTH, tiff::HEIGHT)?;
        found.pictures.push(Picture { pixels, data: PictureData::Strips(image.clone()) });
    } else if image.nth_number(tiff::STRIP_OFFSETS, 1).is_none() {
        found.add_preview(image.range(tiff::STRIP_OFFSETS, tiff::STRIP_LENGTHS));
    }
    Some(())
}

fn date(shot: &Directory, tags: [u16; 3]) -> Option<Taken> {
    let [time, fraction, zone] = tags.map(|tag| shot.text(tag).unwrap_or_default());
    let mut taken = date::parse(&time)?;
    if taken.local_ms % 1000 == 0 {
        taken.local_ms += date::fraction_ms(&fraction);
    }
    fill(&mut taken.offset_minutes, date::offset_minutes(&zone));
    Some(taken)
}

pub fn position(gps: &Directory) -> Option<(f64, f64)> {
    // The hemisphere has the tag before the angle's.
    let degrees = |tag: u16, negative: &str| {
        let angle = gps.nth_ratio(tag, 0)? + gps.nth_ratio(tag, 1)? / 60.0 + gps.nth_ratio(tag, 2)? / 3600.0;
        Some(if gps.text(tag - 1).as_deref() == Some(negative) { -angle } else { angle })
    };
    degrees(2, "S").zip(degrees(4, "W"))
}

/// Describes a lens that has no name by its focal lengths and apertures: "18-55mm f/3.5-5.6".
pub fn lens_from_range(directory: &Directory, tag: u16) -> Option<String> {
    let value =
        |index| Some((directory.nth_ratio(tag, index)? * 10.0).round() / 10.0).filter(|value| *value > 0.0);
    let range = |index| match (value(index)?, value(index + 1)) {
        (from, Some(to)) if to > from => Some(format!("{from}-{to}")),
        (only, _) => Some(only.to_string()),
    };
    Some(format!("{}mm{}", range(0)?, range(2).map(|aperture| format!(" f/{aperture}")).unwrap_or_default()))
}
