//! Finds signs of damage in a file while it is read: what a crash, a full disk or a failing one leaves of a save.
//!
//! The structure of pictures and films is followed by the child process that describes them.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use safelight_proto::catalog::Flaws;
use safelight_proto::limit::SEGMENT;

use super::damage::{CodedData, Signs, starts_with_zeros};
use crate::sqlite;

/// A run of zeros that counts touches an end of a block of this length, so other bytes need no look.
const BLOCK_BYTES: usize = Flaws::ZERO_RUN_BYTES as usize;
/// The positions of so many of the longest runs of zeros are kept.
const MAX_RUNS: usize = 256;
/// An end marker is looked for in so many of the last bytes, since some programs pad their files.
const TAIL_BYTES: usize = 4096;
/// Signature and end marker of JPEG, PNG, PDF and ZIP.
const MARKERS: [(&[u8], &[u8]); 4] = [
    (b"\xff\xd8\xff", b"\xff\xd9"),
    (b"\x89PNG", b"IEND"),
    (b"%PDF", b"%%EOF"),
    (b"PK\x03\x04", b"PK\x05\x06"),
];
/// Photoshop, BigTIFF in both byte orders, WebP and WAV, GIF, GIMP; JPEG XL in a box and bare, JPEG 2000, OpenEXR, Matroska, 7z, gzip.
const OTHER_SIGNATURES: [&[u8]; 13] = [
    b"8BPS",
    b"II+\0",
    b"MM\0+",
    b"RIFF",
    b"GIF8",
    b"gimp xcf",
    b"\0\0\0\x0cJXL ",
    b"\xff\x0a",
    b"\0\0\0\x0cjP  ",
    b"\x76\x2f\x31\x01",
    b"\x1a\x45\xdf\xa3",
    b"7z\xbc\xaf",
    b"\x1f\x8b\x08",
];

/// What the beginning of a file promises of its end.
#[derive(Clone, Copy)]
enum Shape {
    EndMarker(&'static [u8]),
    MinBytes(u64),
    Unclosed,
    Lines,
    AnyEnd,
    Malformed,
}

#[derive(Clone)]
pub struct FlawFinder {
    shape: Shape,
    bytes: u64,
    zeroed_bytes: u64,
    /// Length of the run of zeros that the bytes so far end with.
    zero_run: u64,
    /// Length and offset of the longest runs.
    longest_runs: BinaryHeap<Reverse<(u64, u64)>>,
    tail: Vec<u8>,
    signs: Signs,
}

impl FlawFinder {
    /// For a file with this `first` MiB. That goes to [`Self::update`], too.
    pub fn new(first: &[u8]) -> Self {
        let signs = Signs {
            is_known_format: safelight_media::is_media(first),
            starts_with_zeros: starts_with_zeros(first),
            coded: CodedData::of(first),
            ..Signs::default()
        };
        Self {
            shape: shape_of(first),
            bytes: 0,
            zeroed_bytes: 0,
            zero_run: 0,
            longest_runs: BinaryHeap::new(),
            tail: Vec::new(),
            signs,
        }
    }

    pub fn update(&mut self, bytes: &[u8]) {
        if let Some(coded) = &mut self.signs.coded {
            coded.search(&self.tail, self.bytes, bytes);
        }
        for block in bytes.chunks(BLOCK_BYTES) {
            if block == &[0; BLOCK_BYTES][..block.len()] {
                self.zero_run += block.len() as u64;
            } else {
                let leading = block.iter().position(|byte| *byte != 0).unwrap_or(0) as u64;
                self.zero_run += leading;
                self.end_zero_run(self.bytes + leading);
                self.zero_run = block.iter().rev().position(|byte| *byte != 0).unwrap_or(0) as u64;
            }
            self.bytes += block.len() as u64;
        }
        self.tail.extend_from_slice(&bytes[bytes.len().saturating_sub(TAIL_BYTES)..]);
        self.tail.drain(..self.tail.len().saturating_sub(TAIL_BYTES));
    }

    fn end_zero_run(&mut self, end: u64) {
        if self.zero_run >= Flaws::ZERO_RUN_BYTES {
            self.zeroed_bytes += self.zero_run;
            self.longest_runs.push(Reverse((self.zero_run, end - self.zero_run)));
            if self.longest_runs.len() > MAX_RUNS {
                self.longest_runs.pop();
            }
        }
    }

    pub fn finish(mut self) -> (Flaws, Signs) {
        self.end_zero_run(self.bytes);
        let mut flaws = Flaws { zeroed_bytes: self.zeroed_bytes, ..Flaws::default() };
        match self.shape {
            Shape::EndMarker(marker) => flaws.lacks_end = !contains(&self.tail, marker),
            Shape::MinBytes(bytes) => flaws.is_cut_short = self.bytes < bytes,
            Shape::Unclosed => flaws.is_cut_short = true,
            Shape::Lines => flaws.lacks_end = !matches!(self.tail.last(), Some(b'\n' | b'}' | b'>')),
            Shape::AnyEnd => {}
            Shape::Malformed => flaws.is_malformed = true,
        }
        let zero_runs =
            self.longest_runs.into_iter().map(|Reverse((length, start))| start..start + length).collect();
        (flaws, Signs { bytes: self.bytes, zero_runs, ..self.signs })
    }
}

fn shape_of(first: &[u8]) -> Shape {
    let unmarked = first.strip_prefix("\u{feff}".as_bytes()).unwrap_or(first).trim_ascii_start();
    if let Some((_, end)) = MARKERS.iter().find(|(signature, _)| first.starts_with(signature)) {
        Shape::EndMarker(end)
    } else if let Some(bytes) = sqlite::declared_bytes(first) {
        Shape::MinBytes(bytes)
    } else if safelight_media::is_media(first)
        // XMP in UTF-16.
|| (first.iter().take(4).any(|byte| *byte == 0) && safelight_media::is_sidecar(first))
|| OTHER_SIGNATURES.iter().any(|known| first.starts_with(known))
    {
        Shape::AnyEnd
    } else if first.iter().any(|byte| *byte < b'\t') {
        Shape::Malformed
    } else if unmarked.starts_with(b"<") && first.len() < SEGMENT {
        if closes_its_root(unmarked) { Shape::AnyEnd } else { Shape::Unclosed }
    } else if first.contains(&b'\n') {
        Shape::Lines
    } else {
        Shape::AnyEnd
    }
}

fn closes_its_root(xml: &[u8]) -> bool {
    let mut tags = xml.split(|byte| *byte == b'<');
    tags.find(|tag| tag.first().is_some_and(u8::is_ascii_alphabetic)).is_some_and(|root| {
        let name = root.split(|byte| byte.is_ascii_whitespace() || *byte == b'>').next().unwrap_or(root);
        let closing = [b"/", name, b">"].concat();
        contains(root, b"/>") || tags.rev().any(|tag| tag.starts_with(&closing))
    })
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).rev().any(|window| window == part)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flaws(file: &[u8], read_bytes: usize) -> Flaws {
        let mut finder = FlawFinder::new(file);
        file.chunks(read_bytes).for_each(|bytes| finder.update(bytes));
        finder.finish().0
    }

    #[test]
    fn zeros_count_alike_wherever_they_lie_and_however_they_are_read() {
        for offset in 0..600 {
            let file = [&vec![1; offset][..], &[0; 512], &[1], &[0; 511], &[1], &[0; 1300]].concat();
            for read_bytes in [7, 512, 700, 4096] {
                assert_eq!(flaws(&file, read_bytes).zeroed_bytes, 1812, "{offset} {read_bytes}");
            }
        }
    }

    #[test]
    fn a_sound_file_has_no_flaw_and_each_shorter_part_has_one() {
        let mut database = vec![1; 1024];
        database[..18].copy_from_slice(b"SQLite format 3\0\x02\0");
        database[28..32].copy_from_slice(&2_u32.to_be_bytes());
        let xmp = "\u{feff}<?xpacket?>\n<x:xmpmeta a='b'>\n<rdf:RDF/>\n</x:xmpmeta>".as_bytes();
        for file in [xmp, b"<a b='c'/>", b"\xff\xd8\xff\xe0 pixels \xff\xd9", b"[A]\nExposure=2\n", &database]
        {
            assert_eq!(flaws(file, 5), Flaws::default());
            // Fewer bytes pass for a line of text.
            for bytes in if file == database { 16 } else { 5 }..file.len() {
                assert_ne!(flaws(&file[..bytes], 5), Flaws::default(), "{}", file[..bytes].escape_ascii());
            }
        }
    }
}
