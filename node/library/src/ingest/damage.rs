//! Decides whether a photo or film is visibly damaged, from one reading and without an earlier version to compare it with.
//!
//! Every rule has to spare sound camera files, which have trailers, zero padding, and sometimes no end marker.
//! A format that is not known is never damaged.

use std::ops::Range;

use safelight_core::files::{Rank, is_film, is_photo, split};
use safelight_proto::catalog::Flaws;

/// Shorter runs of zeros are common in the image data of sound RAW files and films.
const MIN_RUN_BYTES: u64 = 16 << 10;
/// In a still, one run counts from this length, or from this fraction of the image data. Clipped highlights give shorter ones.
const STILL_RUN_BYTES: u64 = 1 << 20;
const STILL_RUN_DIVISOR: u64 = 8;
/// Films have long runs of silence and padding.
const FILM_RUN_DIVISOR: u64 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Damage {
    Empty,
    CutShort,
    Zeroed,
}

/// Findings of the child process, which follows a file's structure.
#[derive(Debug, Clone, Default)]
pub struct Structure {
    pub is_cut_short: bool,
    pub is_whole_without_end: bool,
    /// The image data, without headers and padding.
    pub payload: Option<Range<u64>>,
}

/// Findings of the streaming pass.
#[derive(Debug, Clone, Default)]
pub struct Signs {
    pub bytes: u64,
    pub is_known_format: bool,
    /// The file starts with a sector of zeros, or has nothing else.
    pub starts_with_zeros: bool,
    /// The longest runs of zeros.
    pub zero_runs: Vec<Range<u64>>,
    /// Set for JPEG and PNG.
    pub coded: Option<CodedData>,
}

/// The compressed part of a format that closes with an end marker.
#[derive(Debug, Clone)]
pub struct CodedData {
    marker: &'static [u8],
    pub start: u64,
    /// The offset of the first end marker after `start`.
    end: Option<u64>,
    /// A sound encoder cannot produce a sector of zeros here.
    forbids_zeros: bool,
}

impl Signs {
    /// The damage of the file that has this name, if it is a photo or film.
    pub fn damage(&self, name: &[u8], structure: &Structure) -> Option<Damage> {
        if Rank::of(name) >= Rank::Sidecar {
            None
        } else if self.bytes == 0 {
            Some(Damage::Empty)
        } else if self.starts_with_zeros {
            Some(Damage::Zeroed)
        } else if let Some(coded) = &self.coded {
            self.damage_of_coded(coded, structure)
        } else if self.is_known_format && self.has_zeroed_payload(split(name).1, structure) {
            Some(Damage::Zeroed)
        } else {
            structure.is_cut_short.then_some(Damage::CutShort)
        }
    }

    fn damage_of_coded(&self, coded: &CodedData, structure: &Structure) -> Option<Damage> {
        let mut runs = self.zero_runs.iter().filter(|run| run.end > coded.start);
        match coded.end {
            // A run that ends at the marker is padding.
            Some(end) => (coded.forbids_zeros && runs.any(|run| run.end < end)).then_some(Damage::Zeroed),
            None if runs.any(|run| coded.forbids_zeros || run.end == self.bytes) => Some(Damage::Zeroed),
            None => (!structure.is_whole_without_end).then_some(Damage::CutShort),
        }
    }

    fn has_zeroed_payload(&self, ending: &[u8], structure: &Structure) -> bool {
        let payload = structure.payload.clone().unwrap_or(0..self.bytes);
        let bytes = payload.end - payload.start;
        let limit = if is_film(ending) {
            bytes / FILM_RUN_DIVISOR
        } else {
            (bytes / STILL_RUN_DIVISOR).min(STILL_RUN_BYTES)
        };
        let overlap =
            |run: &Range<u64>| run.end.min(payload.end).saturating_sub(run.start.max(payload.start));
        // In an editor's TIFF or PSD, zeros are black or transparent pixels.
        is_photo(ending) && self.zero_runs.iter().any(|run| overlap(run) >= limit.max(MIN_RUN_BYTES))
    }
}

impl CodedData {
    /// For the file that starts with `first`, if it is a JPEG or a PNG.
    pub fn of(first: &[u8]) -> Option<Self> {
        if first.starts_with(b"\xff\xd8\xff") {
            Some(Self::of_jpeg(first))
        } else {
            let png = Self { marker: b"IEND", start: 0, end: None, forbids_zeros: false };
            first.starts_with(b"\x89PNG").then_some(png)
        }
    }

    /// Skips the headers, since the thumbnail in them has an end marker of its own.
    fn of_jpeg(first: &[u8]) -> Self {
        let mut coded = Self { marker: b"\xff\xd9", start: 2, end: None, forbids_zeros: false };
        let mut is_sequential = false;
        let mut has_dense_table = false;
        while let Some(&[0xff, kind @ 0xc0..=0xfe, high, low, ref rest @ ..]) =
            first.get(coded.start as usize..)
        {
            let length = u16::from_be_bytes([high, low]);
            coded.start += 2 + u64::from(length);
            match kind {
                0xc0 | 0xc1 => is_sequential = true,
                0xc4 => {
                    has_dense_table |= zeros_code_coefficients(
                        &rest[..rest.len().min(usize::from(length).saturating_sub(2))],
                    )
                }
                0xda => {
                    coded.forbids_zeros = is_sequential && has_dense_table;
                    break;
                }
                _ => {}
            }
        }
        coded
    }

    /// Searches `bytes`, which lie at `offset` and follow `before`.
    pub fn search(&mut self, before: &[u8], offset: u64, bytes: &[u8]) {
        let overlap = self.marker.len() - 1;
        let before = &before[before.len().saturating_sub(overlap)..];
        let seam = [before, &bytes[..bytes.len().min(overlap)]].concat();
        for (offset, part) in [(offset - before.len() as u64, &seam[..]), (offset, bytes)] {
            let skipped = self.start.saturating_sub(offset).min(part.len() as u64);
            let find = || memchr::memmem::find(&part[skipped as usize..], self.marker);
            self.end = self.end.or_else(|| find().map(|at| offset + skipped + at as u64));
        }
    }
}

/// Whether the all-zero code of an AC table is anything but "end of block". Optimised tables give that code to the end of a block,
/// so a plain background becomes a run of zeros. With the standard tables of cameras it does not.
fn zeros_code_coefficients(mut tables: &[u8]) -> bool {
    while let Some(([id, counts @ ..], symbols)) = tables.split_first_chunk::<17>() {
        if id >> 4 == 1 && symbols.first().is_some_and(|symbol| *symbol != 0) {
            return true;
        }
        tables = symbols.get(counts.iter().map(|count| usize::from(*count)).sum()..).unwrap_or_default();
    }
    false
}

pub fn starts_with_zeros(first: &[u8]) -> bool {
    first.iter().take(Flaws::ZERO_RUN_BYTES as usize).all(|byte| *byte == 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ingest::flaws::FlawFinder;

    fn damage_with(name: &str, file: &[u8], structure: &Structure) -> Option<Damage> {
        let found = [1, 700, 1 << 20].map(|read_bytes| {
            let mut finder = FlawFinder::new(file);
            file.chunks(read_bytes).for_each(|bytes| finder.update(bytes));
            finder.finish().1.damage(name.as_bytes(), structure)
        });
        assert_eq!(found, [found[0]; 3], "the size of a read changes nothing");
        found[0]
    }

    fn damage(name: &str, file: &[u8]) -> Option<Damage> {
        damage_with(name, file, &Structure::default())
    }

    /// A JPEG with a thumbnail and padding in its headers. Its AC table gives the all-zero code to `first_symbol`.
    fn jpeg(first_symbol: u8, scan: &[&[u8]]) -> Vec<u8> {
        let segment =
            |kind: u8, body: &[u8]| [&[0xff, kind], &(body.len() as u16 + 2).to_be_bytes(), body].concat();
        let exif = segment(0xe1, &[&b"\xff\xd8\xff\xd9"[..], &[0; 900]].concat());
        let table = segment(0xc4, &[&[0x10, 1][..], &[0; 15], &[first_symbol]].concat());
        [b"\xff\xd8".to_vec(), exif, segment(0xc0, b"frame"), table, segment(0xda, b"scan"), scan.concat()]
            .concat()
    }

    const DATA: &[u8] = &[7; 2000];
    const ZEROS: &[u8] = &[0; 512];
    const END: &[u8] = b"\xff\xd9";

    #[test]
    fn a_jpeg_may_have_trailers_padding_and_plain_backgrounds() {
        assert_eq!(damage("a.jpg", &jpeg(1, &[DATA, END, ZEROS, DATA, DATA, DATA, ZEROS])), None);
        assert_eq!(damage("a.jpg", &jpeg(1, &[DATA, ZEROS, END])), None);
        assert_eq!(damage("a.jpg", &jpeg(0, &[DATA, ZEROS, DATA, END])), None);
        let counted = Structure { is_whole_without_end: true, ..Structure::default() };
        assert_eq!(damage_with("a.jpg", &jpeg(1, &[DATA]), &counted), None);
    }

    #[test]
    fn a_jpeg_that_is_cut_or_zeroed_is_damaged() {
        assert_eq!(damage("a.jpg", &jpeg(1, &[DATA])), Some(Damage::CutShort));
        assert_eq!(damage("a.jpg", &jpeg(1, &[DATA])[..100]), Some(Damage::CutShort));
        assert_eq!(damage("a.jpg", &jpeg(0, &[DATA, ZEROS])), Some(Damage::Zeroed));
        assert_eq!(damage("a.jpg", &jpeg(1, &[DATA, ZEROS, DATA, END])), Some(Damage::Zeroed));
    }

    #[test]
    fn zeros_count_only_in_the_image_data_of_a_camera_file() {
        let file = [&b"II*\0"[..], &[7; 30_000], &[0; 30_000]].concat();
        let padded = Structure { payload: Some(4..30_004), ..Structure::default() };
        assert_eq!(damage("a.NEF", &file), Some(Damage::Zeroed));
        assert_eq!(damage_with("a.NEF", &file, &padded), None);
        assert_eq!(damage("a.tif", &file), None);
        assert_eq!(damage("a.NEF", &file[4..]), None, "an unknown format");
    }

    #[test]
    fn only_photos_and_films_must_not_be_empty_or_blank() {
        assert_eq!(damage("a.MOV", b""), Some(Damage::Empty));
        assert_eq!(damage("a.CR3", &[0; 100]), Some(Damage::Zeroed));
        for name in ["a.xmp", "INDEX.DAT", "._a.CR3"] {
            assert_eq!([damage(name, b""), damage(name, ZEROS)], [None; 2]);
        }
    }
}
