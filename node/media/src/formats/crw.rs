//! Canon's CRW: heaps within heaps, each with a table of records at its end.

use super::orientation_of_turn;
use crate::date;
use crate::formats::findings::{Findings, size, text};
use crate::span::Span;

const HEAPS_MAX: usize = 32;
const RECORDS_MAX: u64 = 128;
const RECORD_BYTES: u64 = 10;
/// Set in a record's tag when the value is in the record itself.
const INLINE: u64 = 0x4000;

const MAKE_AND_MODEL: u64 = 0x080a;
const SERIAL: u64 = 0x180b;
const TAKEN: u64 = 0x180e;
const GEOMETRY: u64 = 0x1810;
const PREVIEW: u64 = 0x2007;
const THUMBNAIL: u64 = 0x2008;
const FIRST_HEAP: u64 = 0x2800;
const LAST_HEAP: u64 = 0x37ff;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    found.is_raw = true;
    let mut heaps = vec![file.skip(file.le::<4>(2)?)?];
    for _ in 0..HEAPS_MAX {
        for (tag, value) in records(heaps.pop()?).into_iter().flatten() {
            if (FIRST_HEAP..=LAST_HEAP).contains(&tag) {
                heaps.push(value);
            } else {
                read_record(tag, value, found);
            }
        }
    }
    Some(())
}

/// The outermost table ends the file, so any cut takes it.
pub fn has_last_table(file: Span) -> Option<()> {
    records(file.skip(file.le::<4>(2)?)?).map(drop)
}

fn records<'a>(heap: Span<'a>) -> Option<impl Iterator<Item = (u64, Span<'a>)>> {
    let table = heap.skip(heap.le::<4>(heap.length.checked_sub(4)?)?)?;
    Some((0..table.le::<2>(0)?.min(RECORDS_MAX)).filter_map(move |index| {
        let record = table.part(2 + index * RECORD_BYTES, RECORD_BYTES)?;
        let tag = record.le::<2>(0)?;
        let value = if tag & INLINE != 0 {
            record.skip(2)
        } else {
            heap.part(record.le::<4>(6)?, record.le::<4>(2)?)
        };
        Some((tag & !INLINE, value?))
    }))
}

fn read_record<'a>(tag: u64, value: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    match tag {
        MAKE_AND_MODEL => {
            found.make = text(value);
            found.model = text(value.skip(found.make.as_ref()?.len() as u64 + 1)?);
        }
        SERIAL => found.serial = Some(value.le::<4>(0).filter(|serial| *serial > 0)?.to_string()),
        TAKEN => found.taken = date::from_seconds(value.le::<4>(0).filter(|seconds| *seconds > 0)? as i64),
        GEOMETRY => {
            found.pixels = size(value.le::<4>(0), value.le::<4>(4));
            found.orientation = Some(orientation_of_turn(value.le::<4>(12)? as i32));
        }
        PREVIEW | THUMBNAIL => found.add_preview(Some(value)),
        _ => {}
    }
    Some(())
}
