//! Fujifilm's RAF: a header that points to a JPEG with the EXIF, and to records about the sensor.

use super::jpeg;
use crate::formats::findings::{Findings, size};
use crate::span::Span;

const JPEG_POINTER_AT: u64 = 84;
const RECORDS_POINTER_AT: u64 = 92;
const SENSOR_POINTER_AT: u64 = 100;
const RECORDS_MAX: u64 = 256;
const CROPPED_SIZE: u64 = 0x111;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    found.is_raw = true;
    let preview = file.skip(file.be::<4>(JPEG_POINTER_AT)?)?.head(file.be::<4>(JPEG_POINTER_AT + 4)?);
    jpeg::read_embedded(preview, found);
    // The size in the EXIF is the preview's.
    found.pixels = sensor_size(file);
    Some(())
}

/// Fails unless the file has all of the sensor data.
pub fn sensor_data(file: Span) -> Option<Span> {
    file.part(file.be::<4>(SENSOR_POINTER_AT)?, file.be::<4>(SENSOR_POINTER_AT + 4)?)
}

fn sensor_size(file: Span) -> Option<(u32, u32)> {
    let records = file.skip(file.be::<4>(RECORDS_POINTER_AT)?)?;
    let mut record = records.skip(4)?;
    for _ in 0..records.be::<4>(0)?.min(RECORDS_MAX) {
        if record.be::<2>(0)? == CROPPED_SIZE {
            return size(record.be::<2>(6), record.be::<2>(4));
        }
        record = record.skip(4 + record.be::<2>(2)?)?;
    }
    None
}
