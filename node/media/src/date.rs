//! Dates as cameras write them.

use std::ops::Range;

use chrono::NaiveDate;

use crate::Taken;

/// The years 1 to 9999.
pub const LOCAL_MS_RANGE: Range<i64> = -62_135_596_800_000..253_402_300_800_000;
pub const OFFSET_MINUTES_MAX: u16 = 14 * 60;

/// Reads `2024:07:04 21:45:43` with any separators. Seconds, their fraction and a zone are optional.
pub fn parse(text: &str) -> Option<Taken> {
    let number = |range: Range<usize>| text.get(range)?.trim_start().parse::<u32>().ok();
    let day = NaiveDate::from_ymd_opt(number(0..4)? as i32, number(5..7)?, number(8..10)?)?;
    let (second, rest) = match text.get(16..)? {
        rest if rest.starts_with([':', '.']) => (number(17..19)?, text.get(19..)?),
        rest => (0, rest),
    };
    let time = day.and_hms_opt(number(11..13)?, number(14..16)?, second)?;
    let zone = rest.trim_start_matches(|c: char| c == '.' || c.is_ascii_digit());
    Some(Taken {
        local_ms: time.and_utc().timestamp_millis() + rest.strip_prefix('.').map_or(0, fraction_ms),
        offset_minutes: offset_minutes(zone),
        is_utc: zone == "Z",
    })
}

/// Reads the digits after a second's decimal point.
pub fn fraction_ms(digits: &str) -> i64 {
    let digits = digits.chars().map_while(|c| c.to_digit(10));
    digits.zip([100, 10, 1]).map(|(digit, ms)| i64::from(digit * ms)).sum()
}

/// Reads `+02:00` or `-0800`.
pub fn offset_minutes(zone: &str) -> Option<i16> {
    let sign = match zone.get(..1)? {
        "+" => 1,
        "-" => -1,
        _ => return None,
    };
    let hours: u8 = zone.get(1..3)?.parse().ok()?;
    let minutes: u8 = zone.get(3..)?.trim_start_matches(':').parse().ok()?;
    let total = u16::from(hours) * 60 + u16::from(minutes);
    (minutes < 60 && total <= OFFSET_MINUTES_MAX).then_some(sign * total as i16)
}

/// A wall clock whose zone is not known.
pub fn from_seconds(since_1970: i64) -> Option<Taken> {
    Some(Taken { local_ms: since_1970.checked_mul(1000)?, offset_minutes: None, is_utc: false })
}
