//! AVCHD's MTS: a transport stream whose H.264 video carries the camera's records.

use std::collections::BTreeMap;

use super::h264;
use crate::formats::findings::{Findings, fill, tidy};
use crate::span::Span;
use crate::{Taken, date};

/// The first frame starts well within this.
const SEARCH_BYTES: u64 = 512 << 10;
const PACKET_BYTES: usize = 188;
const SYNC: u8 = 0x47;

const ZONE_AND_MONTH: u8 = 0x18;
const DAY_AND_TIME: u8 = 0x19;
/// Each is the hemisphere; degrees, minutes and seconds follow.
const LATITUDE: u8 = 0xb1;
const LONGITUDE: u8 = 0xb5;
const MAKE: u8 = 0xe0;
const SONY_MODEL: [u8; 3] = [0xe4, 0xe5, 0xe6];

type Records = BTreeMap<u8, [u8; 4]>;

/// The distance between packets, if this is a transport stream. Cameras put a time of 4 bytes before each.
pub fn packet_bytes(first_bytes: &[u8]) -> Option<usize> {
    let in_step =
        |step: &usize| (1..=3).all(|count| first_bytes.get(count * step - PACKET_BYTES) == Some(&SYNC));
    [PACKET_BYTES + 4, PACKET_BYTES].into_iter().find(in_step)
}

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    let video = video(&file.head(SEARCH_BYTES).bytes()?)?;
    found.pixels = h264::units(&video, h264::SEQUENCE_PARAMETERS).find_map(|unit| h264::picture_size(&unit));
    let records = h264::units(&video, h264::SUPPLEMENT).find_map(|unit| records(&unit))?;
    found.taken = taken(&records);
    found.position = degrees(&records, LATITUDE).zip(degrees(&records, LONGITUDE));
    let make = match records.get(&MAKE)? {
        [0x01, 0x03, ..] => "Panasonic",
        [0x01, 0x08, ..] => "Sony",
        [0x10, 0x11, ..] => "Canon",
        [0x11, 0x04, ..] => "JVC",
        _ => return None,
    };
    found.make = Some(make.into());
    let model = SONY_MODEL.iter().filter_map(|tag| records.get(tag)).flatten().copied().map(char::from);
    found.model = tidy(&model.collect::<String>()).filter(|_| make == "Sony");
    Some(())
}

/// Joins the payloads of the first video stream.
fn video(stream: &[u8]) -> Option<Vec<u8>> {
    let step = packet_bytes(stream)?;
    let (mut video, mut video_id) = (Vec::new(), None);
    for packet in stream.chunks_exact(step).map(|packet| &packet[step - PACKET_BYTES..]) {
        let id = Some([packet[1] & 0x1f, packet[2]]);
        let (is_start, has_adaptation) = (packet[1] & 0x40 != 0, packet[3] & 0x20 != 0);
        let payload_at = if has_adaptation { 5 + usize::from(packet[4]) } else { 4 };
        let payload = packet.get(payload_at..).unwrap_or_default();
        if is_start && matches!(payload, [0, 0, 1, 0xe0..=0xef, ..]) {
            fill(&mut video_id, id);
        }
        if id == video_id {
            video.extend(payload);
        }
    }
    Some(video)
}

fn records(unit: &[u8]) -> Option<Records> {
    let at = unit.windows(4).position(|name| name == b"MDPM")?;
    let (count, rest) = unit[at + 4..].split_first()?;
    let records = rest.as_chunks::<5>().0.iter().take(usize::from(*count));
    Some(records.map(|[tag, value @ ..]| (*tag, *value)).collect())
}

fn taken(records: &Records) -> Option<Taken> {
    let [zone, century, year, month] = *records.get(&ZONE_AND_MONTH)?;
    let [day, hour, minute, second] = *records.get(&DAY_AND_TIME)?;
    // Each byte is two decimal digits.
    let text = format!("{century:02x}{year:02x}:{month:02x}:{day:02x} {hour:02x}:{minute:02x}:{second:02x}");
    let (is_known, is_west, half_hours) = (zone & 0x80 == 0, zone & 0x20 != 0, i16::from(zone & 0x1f));
    let offset_minutes = is_known.then_some(half_hours * if is_west { -30 } else { 30 });
    Some(Taken { offset_minutes, ..date::parse(&text)? })
}

fn degrees(records: &Records, tag: u8) -> Option<f64> {
    let part = |index: u8| {
        let ratio = u32::from_be_bytes(*records.get(&(tag + index))?);
        Some(f64::from(ratio >> 16) / f64::from(ratio & 0xffff))
    };
    let angle = part(1)? + part(2)? / 60.0 + part(3)? / 3600.0;
    Some(if matches!(records.get(&tag)?[0], b'S' | b'W') { -angle } else { angle })
}
