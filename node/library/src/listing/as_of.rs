//! A time in the past, as people type it.

use std::fmt;
use std::str::FromStr;

use chrono::{DateTime, FixedOffset, Local, SecondsFormat, TimeDelta, TimeZone};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::date::{ambiguity, clock, span};

/// Milliseconds since 1970. What happened in that very millisecond counts. Its JSON is RFC 3339.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(into = "String", try_from = "String")]
#[schemars(with = "String")]
pub struct AsOf(pub u64);

impl AsOf {
    /// Milliseconds up to which things count.
    pub fn millis(time: Option<Self>) -> u64 {
        time.map_or(u64::MAX, |time| time.0)
    }

    /// As it is typed on this computer: `2026-11-21 14:30:05`.
    pub fn local(self) -> String {
        clock(self.0 as i64).and_utc().with_timezone(&Local).format("%Y-%m-%d %H:%M:%S").to_string()
    }

    /// A day, minute or second means its end.
    fn read<Z: TimeZone>(text: &str, now: DateTime<Z>) -> Option<i64> {
        if let Ok(exact) = DateTime::parse_from_rfc3339(text) {
            return Some(exact.timestamp_millis() + if text.contains('.') { 0 } else { 999 });
        }
        if let Ok(ago) = humantime::parse_duration(text.trim_end_matches(" ago")) {
            return now.timestamp_millis().checked_sub(ago.as_millis().try_into().ok()?);
        }
        let text = text.to_lowercase();
        match zone_of(&text) {
            Some((text, zone)) => Self::read_clock(text, now.with_timezone(&zone)),
            None => Self::read_clock(&text, now),
        }
    }

    fn read_clock<Z: TimeZone>(text: &str, now: DateTime<Z>) -> Option<i64> {
        // A time alone is today's. One that is still to come may mean yesterday, so it is refused.
        if text.find(':').is_some_and(|at| at <= 2) {
            let latest = now.timestamp_millis() + 60_000;
            return Self::read_clock(&format!("today {text}"), now).filter(|millis| *millis <= latest);
        }
        let (day, time) = text.split_once(' ').unwrap_or((text, ""));
        let day = match day.trim_end_matches(',') {
            "today" => now.date_naive().to_string(),
            "yesterday" => (now.date_naive() - TimeDelta::days(1)).to_string(),
            date => date.to_owned(),
        };
        let end = clock(span(&format!("{day} {time}")).filter(|_| !day.is_empty())?.end - 1);
        // Clocks skip an hour in spring.
        let zoned = [end, end - TimeDelta::hours(1)]
            .into_iter()
            .find_map(|end| now.timezone().from_local_datetime(&end).latest());
        Some(zoned?.timestamp_millis())
    }
}

/// Splits `z`, `utc` or `+02:00` off the end of a time.
fn zone_of(text: &str) -> Option<(&str, FixedOffset)> {
    if let Some(rest) = ["z", "utc", "gmt"].iter().find_map(|name| text.strip_suffix(name)) {
        return Some((rest, FixedOffset::east_opt(0)?));
    }
    let (rest, zone) = text.split_at(text.rfind(['+', '-']).filter(|at| text[..*at].contains(':'))?);
    Some((rest, zone.parse().or_else(|_| format!("{zone}:00").parse()).ok()?))
}

impl FromStr for AsOf {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let millis = Self::read(text.trim(), Local::now()).and_then(|millis| millis.try_into().ok());
        millis.map(Self).ok_or_else(|| {
            if text.contains(':') && Self::read(&format!("yesterday {}", text.trim()), Local::now()).is_some()
            {
                return format!("{text} is later today. Write \"yesterday {text}\", or add a date");
            }
            ambiguity(text).unwrap_or(format!(
                "'{text}' is not a valid time. Write 2026-11-21, \"2026-11-21 14:30\", yesterday or \"2h ago\""
            ))
        })
    }
}

impl fmt::Display for AsOf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&clock(self.0 as i64).and_utc().to_rfc3339_opts(SecondsFormat::Millis, true))
    }
}

impl From<AsOf> for String {
    fn from(time: AsOf) -> Self {
        time.to_string()
    }
}

impl TryFrom<String> for AsOf {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_local_and_means_the_end_of_what_was_typed() {
        let now = DateTime::parse_from_rfc3339("2026-11-21T12:00:00+02:00").unwrap();
        let read = |text| AsOf::read(text, now).map(|millis| AsOf(millis as u64).to_string());
        for (typed, meant) in [
            ("2026-11-20", "2026-11-20T21:59:59.999Z"),
            ("yesterday", "2026-11-20T21:59:59.999Z"),
            ("today 9:30", "2026-11-21T07:30:59.999Z"),
            ("2026-11-21T09:30", "2026-11-21T07:30:59.999Z"),
            ("2026-11-21T09:30:05Z", "2026-11-21T09:30:05.999Z"),
            ("2026-11-21T09:30:05.250Z", "2026-11-21T09:30:05.250Z"),
            ("Yesterday", "2026-11-20T21:59:59.999Z"),
            ("20.11.2026 14:30Z", "2026-11-20T14:30:59.999Z"),
            ("2026-11-20T14:30-05:00", "2026-11-20T19:30:59.999Z"),
            ("9:30Z", "2026-11-21T09:30:59.999Z"),
            ("2h ago", "2026-11-21T08:00:00.000Z"),
        ] {
            assert_eq!(read(typed).as_deref(), Some(meant), "{typed}");
        }
        assert_eq!(read("14:30"), None);
        for typed in ["", "soon", "6/7/2026", "2026-13", "9999999y"] {
            assert!(typed.parse::<AsOf>().is_err(), "{typed}");
        }
    }
}
