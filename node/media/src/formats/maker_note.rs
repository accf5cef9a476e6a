//! The makers' own additions to EXIF, for serial numbers, lenses and previews that are nowhere else.

use super::exif;
use super::tiff::{self, Directory};
use crate::formats::findings::{Findings, fill};
use crate::span::Span;

pub fn read<'a>(note: Span<'a>, shot: &Directory<'a>, found: &mut Findings<'a>) -> Option<()> {
    let note_at = note.offset - shot.base.offset;
    // A preview may lie beyond the note's end.
    let onward = shot.base.skip(note_at)?;
    let endian = |at| tiff::endian(note, at).unwrap_or(shot.endian);
    let header = note.array::<10>(0)?;
    let is = |name: &str| header.starts_with(name.as_bytes());
    if is("Nikon\0\x02") {
        nikon(&Directory::first(onward.skip(10)?)?, found);
    } else if is("OLYMPUS\0") {
        olympus(&Directory::new(onward, endian(8), 12)?, found);
    } else if is("OM SYSTEM\0") {
        olympus(&Directory::new(onward, endian(12), 16)?, found);
    } else if is("OLYMP\0") {
        olympus(&shot.at(note_at + 8)?, found);
    } else if is("AOC\0") {
        pentax(&Directory::new(shot.base, endian(4), note_at + 6)?, found);
    } else if is("PENTAX \0") {
        pentax(&Directory::new(onward, endian(8), 10)?, found);
    } else if is("Panasonic\0") {
        const LENS: u16 = 0x51;
        fill(&mut found.lens, shot.at(note_at + 12)?.text(LENS));
    } else if is("SIGMA\0") {
        const SERIAL: u16 = 2;
        fill(&mut found.serial, shot.at(note_at + 10)?.text(SERIAL));
    } else if found.make.as_deref() == Some("Canon") {
        canon(&shot.at(note_at)?, found);
    }
    Some(())
}

fn canon(note: &Directory, found: &mut Findings) {
    const SERIAL: u16 = 0x0c;
    const LENS: u16 = 0x95;
    fill(
        &mut found.serial,
        note.number(SERIAL).filter(|serial| *serial > 0).map(|serial| serial.to_string()),
    );
    fill(&mut found.lens, note.text(LENS));
}

fn nikon<'a>(note: &Directory<'a>, found: &mut Findings<'a>) {
    const PREVIEW: u16 = 0x11;
    const SERIALS: [u16; 2] = [0x1d, 0xa0];
    const LENS_RANGE: u16 = 0x84;
    fill(&mut found.serial, SERIALS.into_iter().find_map(|tag| note.text(tag)));
    fill(&mut found.lens, exif::lens_from_range(note, LENS_RANGE));
    found
        .add_preview(note.child(PREVIEW).and_then(|image| image.range(tiff::JPEG_OFFSET, tiff::JPEG_LENGTH)));
}

fn olympus<'a>(note: &Directory<'a>, found: &mut Findings<'a>) {
    const THUMBNAIL: u16 = 0x100;
    const OLD_SERIALS: [u16; 2] = [0x404, 0x101a];
    const EQUIPMENT: u16 = 0x2010;
    const SERIAL: u16 = 0x101;
    const LENS: u16 = 0x203;
    const SETTINGS: u16 = 0x2020;
    const PREVIEW_OFFSET: u16 = 0x101;
    const PREVIEW_LENGTH: u16 = 0x102;
    if let Some(equipment) = note.child(EQUIPMENT) {
        fill(&mut found.serial, equipment.text(SERIAL));
        fill(&mut found.lens, equipment.text(LENS));
    }
    fill(&mut found.serial, OLD_SERIALS.into_iter().find_map(|tag| note.text(tag)));
    found.add_preview(note.span(THUMBNAIL));
    found.add_preview(
        note.child(SETTINGS).and_then(|settings| settings.range(PREVIEW_OFFSET, PREVIEW_LENGTH)),
    );
}

fn pentax<'a>(note: &Directory<'a>, found: &mut Findings<'a>) {
    const PREVIEW_LENGTH: u16 = 3;
    const PREVIEW_OFFSET: u16 = 4;
    const SERIAL: u16 = 0x229;
    fill(&mut found.serial, note.text(SERIAL));
    found.add_preview(note.range(PREVIEW_OFFSET, PREVIEW_LENGTH));
}
