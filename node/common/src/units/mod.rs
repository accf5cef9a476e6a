//! Sizes, counts, times and paths as people read them.

pub mod understood;

use std::path::Path;
use std::time::Duration;

use chrono::{DateTime, Local, TimeZone};
use safelight_core::shown;
use safelight_proto::record::Hlc;

pub use safelight_core::shown::{is_unseen, plain};

/// A size in decimal units, as on the box of the drive.
pub fn bytes(count: u64) -> String {
    const UNITS: [&str; 6] = ["kB", "MB", "GB", "TB", "PB", "EB"];
    if count < 1000 {
        return format!("{count} B");
    }
    let mut size = count as f64 / 1000.0;
    let mut unit = 0;
    // What would round to 1000 is one of the next unit.
    while size >= 999.5 && unit + 1 < UNITS.len() {
        size /= 1000.0;
        unit += 1;
    }
    match size < 9.95 {
        true => format!("{size:.1} {}", UNITS[unit]),
        false => format!("{size:.0} {}", UNITS[unit]),
    }
}

/// A number with its thousands apart.
pub fn number(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// `1 file`, `2 files`.
pub fn counted(count: u64, one: &str, many: &str) -> String {
    format!("{} {}", number(count), if count == 1 { one } else { many })
}

/// `a`, `a and b`, `a, b and c`.
pub fn listed(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [one] => one.clone(),
        [most @ .., last] => format!("{} and {last}", most.join(", ")),
    }
}

/// The same for people's own names of any number: the first ten, and a count of the rest.
pub fn sample(names: &[String]) -> String {
    const MAX_NAMED: usize = 10;
    let mut named: Vec<String> =
        names.iter().take(MAX_NAMED).map(|name| format!("'{}'", plain(name))).collect();
    if names.len() > MAX_NAMED {
        named.push(format!("{} more", number((names.len() - MAX_NAMED) as u64)));
    }
    listed(&named)
}

/// A small chance as people compare them: "about 1 in 30,000".
pub fn odds(chance: f64) -> String {
    match chance {
        c if c.is_nan() || c < 1e-15 => "too small to tell".into(),
        c if c >= 0.095 => format!("about {:.0} %", c.min(1.0) * 100.0),
        c => {
            let one_in = 1.0 / c;
            let digits = 10f64.powf(one_in.log10().floor());
            format!("about 1 in {}", number(((one_in / digits).round() * digits) as u64))
        }
    }
}

/// A time to wait, no finer than anybody could use.
pub fn about(time: Duration) -> String {
    let seconds = time.as_secs();
    match seconds {
        0..=9 => "a few seconds".into(),
        10..=89 => format!("about {seconds} s"),
        90..=5_399 => format!("about {} min", (seconds + 30) / 60),
        5_400..=172_799 => format!("about {} h", (seconds + 1_800) / 3_600),
        _ => format!("about {} days", (seconds + 43_200) / 86_400),
    }
}

/// An age in days, in words.
pub fn age(days: u64) -> String {
    match days {
        0..=59 => counted(days, "day", "days"),
        60..=729 => counted(days / 30, "month", "months"),
        _ => counted(days / 365, "year", "years"),
    }
}

/// A moment in RFC 3339 as people here say it: "14:02", "Tuesday 14:02", "3 December 14:02", "3 December 2025".
pub fn moment(rfc3339: &str) -> String {
    match DateTime::parse_from_rfc3339(rfc3339) {
        Ok(at) => moment_seen_from(at.with_timezone(&Local), Local::now()),
        Err(_) => plain(rfc3339),
    }
}

fn moment_seen_from<Z: TimeZone<Offset: std::fmt::Display>>(at: DateTime<Z>, now: DateTime<Z>) -> String {
    let days = now.date_naive().signed_duration_since(at.date_naive()).num_days();
    let pattern = match days {
        0 => "%H:%M",
        1..=6 => "%A %H:%M",
        7..=180 => "%-d %B %H:%M",
        _ => "%-d %B %Y",
    };
    at.format(pattern).to_string()
}

/// The first digits of an id, enough to name it by.
pub fn short(id: &str) -> String {
    id.chars().take(8).collect()
}

/// Formats the time since an event, coarsely.
pub fn ago(seconds: u64) -> String {
    match seconds {
        0..=89 => "just now".into(),
        90..=5_399 => format!("{} minutes ago", (seconds + 30) / 60),
        5_400..=172_799 => format!("{} hours ago", (seconds + 1_800) / 3_600),
        _ => format!("{} days ago", (seconds + 43_200) / 86_400),
    }
}

/// A moment in milliseconds since 1970, as programs read it: RFC 3339, UTC.
pub fn rfc3339(millis: u64) -> String {
    // A clock may say anything; what no calendar has is left at its end.
    let most = Duration::from_secs(253_402_300_799);
    let at = std::time::UNIX_EPOCH + Duration::from_millis(millis).min(most);
    humantime::format_rfc3339_seconds(at).to_string()
}

/// `path` as one word of a command that a person is to copy; with a leading dash it is no option.
pub fn quoted(path: &Path) -> String {
    let bytes = path.as_os_str().as_encoded_bytes();
    match bytes.starts_with(b"-") {
        true => format!("./{}", shown::quoted(bytes)),
        false => shown::quoted(bytes),
    }
}

pub fn format_time(at: Hlc) -> String {
    rfc3339(at.millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_as_people_say_them() {
        let at = |text: &str| DateTime::parse_from_rfc3339(text).expect("a moment");
        let now = at("2026-12-18T15:00:00+01:00");
        for (then, text) in [
            ("2026-12-18T14:02:59+01:00", "14:02"),
            ("2026-12-17T23:59:00+01:00", "Thursday 23:59"),
            ("2026-12-12T09:05:00+01:00", "Saturday 09:05"),
            ("2026-12-03T14:02:00+01:00", "3 December 14:02"),
            ("2025-12-03T14:02:00+01:00", "3 December 2025"),
            // A clock that was set back.
            ("2026-12-19T14:02:00+01:00", "19 December 2026"),
        ] {
            assert_eq!(moment_seen_from(at(then), now), text);
        }
        assert_eq!(moment("soon"), "soon");
    }

    #[test]
    fn lists() {
        let names = ["30 photos", "1 film", "2 other files"].map(String::from);
        let lists = [0, 1, 2, 3].map(|count| listed(&names[..count]));
        assert_eq!(lists, ["", "30 photos", "30 photos and 1 film", "30 photos, 1 film and 2 other files"]);
    }

    #[test]
    fn sizes() {
        for (count, text) in [
            (0, "0 B"),
            (999, "999 B"),
            (1_000, "1.0 kB"),
            (9_949, "9.9 kB"),
            (9_960, "10 kB"),
            (999_499, "999 kB"),
            (999_500, "1.0 MB"),
            (25_000_000, "25 MB"),
            (4_000_000_000_000, "4.0 TB"),
            (u64::MAX, "18 EB"),
        ] {
            assert_eq!(bytes(count), text);
        }
    }

    #[test]
    fn chances() {
        for (chance, text) in [
            (0.0, "too small to tell"),
            (f64::NAN, "too small to tell"),
            (1e-20, "too small to tell"),
            (0.5, "about 50 %"),
            (2.0, "about 100 %"),
            (0.0951, "about 10 %"),
            (0.0949, "about 1 in 10"),
            (0.01, "about 1 in 100"),
            (1.0 / 34_567.0, "about 1 in 30,000"),
            (1.04e-15, "about 1 in 1,000,000,000,000,000"),
        ] {
            assert_eq!(odds(chance), text);
        }
    }

    #[test]
    fn numbers_and_times() {
        assert_eq!(number(999), "999");
        assert_eq!(number(1_234_567), "1,234,567");
        assert_eq!(counted(1, "file", "files"), "1 file");
        assert_eq!(about(Duration::from_secs(41 * 60)), "about 41 min");
        assert_eq!(about(Duration::from_secs(6 * 86_400)), "about 6 days");
        assert_eq!([1, 59, 60, 729, 1460].map(age), ["1 day", "59 days", "2 months", "24 months", "4 years"]);
        assert_eq!(ago(5), "just now");
        assert_eq!(ago(3 * 86_400), "3 days ago");
    }
}
