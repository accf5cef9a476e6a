//! The date of a file as people see it.

use std::ops::Range;
use std::str::FromStr;

use chrono::{DateTime, FixedOffset, Local, Month, Months, NaiveDate, NaiveDateTime, TimeDelta};
use safelight_proto::catalog::Entry;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Date {
    /// What a clock showed where the photo was taken. Where the file does not tell that, a clock here.
    pub clock: NaiveDateTime,
    /// Only where the file tells it.
    pub zone: Option<FixedOffset>,
    /// The file tells no date, so this is when it was last changed.
    pub is_guessed: bool,
}

impl Date {
    pub fn of(file: &Entry) -> Self {
        let here = |utc_ms| clock(utc_ms).and_utc().with_timezone(&Local).naive_local();
        let Some(taken) = file.details.taken else {
            return Self {
                clock: here(file.modified_ns.unwrap_or(0) / 1_000_000),
                zone: None,
                is_guessed: true,
            };
        };
        let ms = taken.clock_ms.saturating_add(taken.shift_seconds.saturating_mul(1000));
        let zone = taken.offset_minutes.and_then(|minutes| FixedOffset::east_opt(i32::from(minutes) * 60));
        match taken.is_utc {
            true => Self { clock: here(ms), zone: None, is_guessed: false },
            false => Self { clock: clock(ms), zone, is_guessed: false },
        }
    }
}

/// Converts a time since 1970 to a date and time.
pub fn clock(ms: i64) -> NaiveDateTime {
    DateTime::from_timestamp_millis(ms).unwrap_or_default().naive_utc()
}

/// The other way round.
pub fn millis(clock: NaiveDateTime) -> i64 {
    clock.and_utc().timestamp_millis()
}

/// As documents have it, without a zone: `2026-11-21T14:30:05`.
pub fn format_clock(clock: NaiveDateTime) -> String {
    clock.format("%Y-%m-%dT%H:%M:%S").to_string()
}

/// A year, month, day, hour or minute, or all from one to another: `2026-11`, `2026-11-21 14:00..2026-11-22`, `..2019`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(into = "String", try_from = "String")]
#[schemars(with = "String")]
pub struct Period {
    text: String,
    /// By the clocks of the cameras.
    pub millis: Range<i64>,
}

impl FromStr for Period {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (from, to) = text.split_once("..").unwrap_or((text, text));
        let millis = span(from).zip(span(to)).map(|(from, to)| from.start..to.end);
        let period = millis
            .filter(|all| !all.is_empty() && !text.trim().is_empty())
            .map(|millis| Self { text: text.to_owned(), millis });
        period.ok_or_else(|| {
            ambiguity(from).or(ambiguity(to)).unwrap_or(format!(
                "'{text}' is not a valid date. Write 2026, 2026-11, 2026-11-21 or 2026-06..2026-08"
            ))
        })
    }
}

/// All the time that a date stands for; an empty one for all there is.
pub(super) fn span(date: &str) -> Option<Range<i64>> {
    match &readings(date)[..] {
        [only] => Some(only.clone()),
        _ => date.trim().is_empty().then_some(i64::MIN..i64::MAX),
    }
}

/// Names both days that a date such as 6/7/2026 can mean.
pub(super) fn ambiguity(date: &str) -> Option<String> {
    let both: [Range<i64>; 2] = readings(date).try_into().ok()?;
    let [one, other] = both.map(|span| clock(span.start).format("%-d %B %Y"));
    Some(format!("'{date}' can mean {one} or {other}. Write the month's name"))
}

/// What a date can mean, with its year first or last, and perhaps a time behind it. With dots the day comes before the month.
pub(crate) fn readings(date: &str) -> Vec<Range<i64>> {
    let Some((mut parts, month_at)) = numbers(date) else { return Vec::new() };
    let Some(year_at @ 0..3) = parts.iter().position(|part| *part >= 1000) else { return Vec::new() };
    parts[..=year_at].reverse();
    let mut all =
        Vec::from_iter(span_of(&parts).filter(|_| month_at.is_none_or(|at| at.abs_diff(year_at) == 1)));
    let has_dots = date.trim().trim_start_matches(char::is_numeric).starts_with('.');
    if year_at == 2 && month_at.map_or(!has_dots, |at| at == 0) {
        parts.swap(1, 2);
        all.extend(span_of(&parts));
    }
    all.dedup();
    all
}

/// The numbers in a date, and which of them was the name of a month.
fn numbers(date: &str) -> Option<(Vec<u32>, Option<usize>)> {
    let date = date.trim().to_lowercase();
    let half =
        [("am", 0), ("pm", 12)].into_iter().find_map(|(name, hours)| Some((date.strip_suffix(name)?, hours)));
    let (mut parts, mut month_at) = (Vec::new(), None);
    let words =
        half.map_or(&*date, |(date, _)| date).split(|c: char| c.is_whitespace() || "-:./,".contains(c));
    for word in words.filter(|word| !["", "at", "of"].contains(word)) {
        if let Ok(month) = word.parse::<Month>() {
            month_at = Some(parts.len());
            parts.push(month.number_from_month());
        } else if let Some(number) = ordinal(word) {
            parts.push(number);
        } else {
            let (day, hour) = word.split_once('t')?;
            parts.extend([ordinal(day)?, ordinal(hour)?]);
        }
    }
    if let Some((_, hours)) = half {
        let hour = parts.get_mut(3)?;
        *hour = *hour % 12 + hours;
    }
    Some((parts, month_at))
}

/// 13 for "13" and "13th".
pub(crate) fn ordinal(word: &str) -> Option<u32> {
    let digits = ["st", "nd", "rd", "th"].iter().find_map(|ending| word.strip_suffix(ending)).unwrap_or(word);
    digits.parse().ok().filter(|_| !digits.starts_with('+'))
}

/// From the year down to the second, as far as they are given.
fn span_of(parts: &[u32]) -> Option<Range<i64>> {
    let part = |at: usize, otherwise| parts.get(at).copied().unwrap_or(otherwise);
    let year = Some(part(0, 0)).filter(|year| (1000..=9999).contains(year))?;
    let start = NaiveDate::from_ymd_opt(year as i32, part(1, 1), part(2, 1))?.and_hms_opt(
        part(3, 0),
        part(4, 0),
        part(5, 0),
    )?;
    let end = match parts.len() {
        1 => start + Months::new(12),
        2 => start + Months::new(1),
        finer => start + TimeDelta::seconds(*[86_400, 3600, 60, 1].get(finer - 3)?),
    };
    Some(millis(start)..millis(end))
}

impl From<Period> for String {
    fn from(period: Period) -> Self {
        period.text
    }
}

impl TryFrom<String> for Period {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_includes_all_of_its_last_date() {
        let has = |period: &str, moment: &str| {
            period.parse::<Period>().unwrap().millis.contains(&span(moment).unwrap().start)
        };
        for period in ["2024", "2024-12", "2024-12-31", "2024-02..2024-12", "..2024", "2024-12-31 23:59"] {
            assert!(has(period, "2024-12-31T23:59:59") && !has(period, "2025"), "{period}");
        }
        assert!(has("2024..", "2999") && !has("2024..", "2023-12-31"));
        for text in ["", "24", "2024-13", "2025..2024", "today", "11.21.2026", "21.11.26", "2024-1-1-1-1-1-1"]
        {
            assert!(text.parse::<Period>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_day_is_read_as_people_write_it_or_both_meanings_are_named() {
        for text in [
            "13.06.2026",
            "13. 6. 2026",
            "6/13/2026",
            "13/6/2026",
            "2026/06/13",
            "2026:06:13",
            "13th of June 2026",
            "JUN 13, 2026",
        ] {
            assert_eq!(span(text), span("2026-06-13"), "{text}");
        }
        for (text, meant) in [
            ("June 2026", "2026-06"),
            ("6.7.2026", "2026-07-06"),
            ("June 7 2026 at 2:30 PM", "2026-06-07 14:30"),
            ("6/6/2026", "2026-06-06"),
        ] {
            assert_eq!(span(text), span(meant), "{text}");
        }
        assert!("6/7/2026..".parse::<Period>().unwrap_err().contains("6 July 2026 or 7 June 2026"));
    }
}
