//! The bytes of a ZIP around its files. Always in the ZIP64 form, so that large archives differ in nothing from small ones.

use std::ops::Range;

use chrono::{Datelike, Timelike};
use safelight_library::listing::date::clock;
use safelight_proto::catalog::Entry;

/// 4.5 is the first with ZIP64.
const VERSION: u16 = 45;
const MADE_ON_UNIX: u16 = 3 << 8 | VERSION;
const NAME_IS_UTF8: u16 = 1 << 11;
const CRC_FOLLOWS: u16 = 1 << 3;
const STORED: u16 = 0;
const PLAIN_FILE: u32 = 0o100_644 << 16;
/// Stands for a number that is in the ZIP64 field.
const ELSEWHERE: u32 = u32::MAX;
const ZIP64_FIELD: u16 = 1;
const UTC_FIELD: u16 = 0x5455;
/// The earliest time that a ZIP can tell.
const YEAR_1980: i64 = 315_532_800;

/// Numbers one after the other, each as wide as its type.
macro_rules! numbers {
    ($($number:expr),*) => { [$(&$number.to_le_bytes()[..]),*].concat() };
}

pub struct Described<'a> {
    pub name: &'a str,
    pub entry: &'a Entry,
    /// Where its header stands.
    pub start: u64,
}

impl Described<'_> {
    /// The local file header.
    pub fn header(&self) -> Vec<u8> {
        let extra = self.extra(&numbers![self.entry.bytes, self.entry.bytes]);
        let crc = self.entry.details.sums.map_or(0, |sums| sums.crc32);
        [b"PK\x03\x04", &self.shared(crc, &extra)[..], self.name.as_bytes(), &extra].concat()
    }

    /// The data descriptor, for a file whose CRC is known only once it is read.
    pub fn trailer(&self, crc: u32) -> Vec<u8> {
        match self.entry.details.sums {
            Some(_) => Vec::new(),
            None => [b"PK\x07\x08", &numbers![crc, self.entry.bytes, self.entry.bytes][..]].concat(),
        }
    }

    /// Its line in the central directory.
    pub fn line(&self, crc: u32) -> Vec<u8> {
        let extra = self.extra(&numbers![self.entry.bytes, self.entry.bytes, self.start]);
        let (comment, disk, is_text) = (0u16, 0u16, 0u16);
        let rest = numbers![comment, disk, is_text, PLAIN_FILE, ELSEWHERE];
        [
            b"PK\x01\x02",
            &numbers![MADE_ON_UNIX][..],
            &self.shared(crc, &extra),
            &rest,
            self.name.as_bytes(),
            &extra,
        ]
        .concat()
    }

    /// What header and line both say. The time is UTC: no byte may change when the studio's time zone does.
    fn shared(&self, crc: u32, extra: &[u8]) -> Vec<u8> {
        let flags = NAME_IS_UTF8 | if self.entry.details.sums.is_some() { 0 } else { CRC_FOLLOWS };
        let at = clock(i64::from(self.seconds()) * 1000);
        let time = (at.hour() << 11 | at.minute() << 5 | (at.second() / 2)) as u16;
        let date = ((at.year() as u32 - 1980) << 9 | at.month() << 5 | at.day()) as u16;
        let (name, extra) = (self.name.len() as u16, extra.len() as u16);
        numbers![VERSION, flags, STORED, time, date, crc, ELSEWHERE, ELSEWHERE, name, extra]
    }

    fn extra(&self, wide: &[u8]) -> Vec<u8> {
        let modified = numbers![UTC_FIELD, 5u16, 1u8, self.seconds()];
        [&numbers![ZIP64_FIELD, wide.len() as u16][..], wide, &modified].concat()
    }

    fn seconds(&self) -> u32 {
        (self.entry.modified_ns.unwrap_or(0) / 1_000_000_000).clamp(YEAR_1980, u32::MAX.into()) as u32
    }
}

/// What follows the central directory: its ZIP64 record, where that is, and the record that every reader looks for first.
pub fn end(files: u64, directory: &Range<u64>) -> Vec<u8> {
    let (bytes, few) = (directory.end - directory.start, u16::try_from(files).unwrap_or(u16::MAX));
    [
        b"PK\x06\x06",
        &numbers![44u64, MADE_ON_UNIX, VERSION, 0u32, 0u32, files, files, bytes, directory.start][..],
        b"PK\x06\x07",
        &numbers![0u32, directory.end, 1u32],
        b"PK\x05\x06",
        &numbers![0u16, 0u16, few, few, u32::try_from(bytes).unwrap_or(ELSEWHERE), ELSEWHERE, 0u16],
    ]
    .concat()
}
