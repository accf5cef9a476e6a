//! Says in words how a typed time, size or rate was understood, and warns where that is probably not what was meant.

use std::time::Duration;

use super::{bytes, counted};

pub const DAY: Duration = Duration::from_secs(86_400);
/// In seconds, as `humantime` counts them.
const MONTH: u64 = 2_630_016;
const YEAR: u64 = 31_557_600;
/// At fewer bytes a second than this, one RAW file takes about an hour.
const SLOW_RATE: u64 = 10_000;
/// Fewer bytes than this hold only a few RAW files.
const SMALL_SIZE: u64 = 100_000_000;

/// The meaning of a typed value, with a warning if it looks like a mistake.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interpretation {
    /// "6 minutes"
    pub meaning: String,
    /// Why that is probably a mistake, and what to write instead.
    pub warning: Option<String>,
}

impl Interpretation {
    /// A time, typed in a place where `usual` is the default.
    pub fn span(typed: &str, span: Duration, usual: Duration) -> Self {
        let number = |unit| typed.trim().strip_suffix(unit)?.trim().parse::<f64>().ok().filter(|n| *n > 0.0);
        let warning = match (number('m'), number('M')) {
            (Some(n), _) if usual >= DAY => Some(format!(
                "m means minutes. For months, write {n}month{}.",
                if n == 1.0 { "" } else { "s" }
            )),
            (_, Some(n)) if usual < 7 * DAY => Some(format!("M means months. For minutes, write {n}min.")),
            _ => None,
        };
        Self { meaning: span_in_words(span), warning }
    }

    /// A rate, in bytes a second.
    pub fn rate(typed: &str, rate: u64) -> Self {
        let warning = if rate < SLOW_RATE {
            Some(
                "at this speed one photo can take hours. For megabytes a second, write a rate such as 5MB."
                    .into(),
            )
        } else {
            let if_bits = bytes(rate / 8).replace(' ', "");
            typed
                .contains('b')
                .then(|| format!("this counts bytes, not bits. If you meant bits, write {if_bits}."))
        };
        let bits = bytes(rate.saturating_mul(8)).replace('B', "bit/s");
        Self { meaning: format!("{} a second, or {bits}", size_in_words(rate)), warning }
    }

    /// Room for photos, in bytes.
    pub fn size(size: u64) -> Self {
        let warning = "that holds hardly any photos. Write a size such as 500GB or 2TB.";
        Self { meaning: size_in_words(size), warning: (size < SMALL_SIZE).then(|| warning.into()) }
    }

    /// A sentence that begins with `lead` and ends with the meaning, followed by the warning.
    pub fn after(&self, lead: &str) -> String {
        let warning = self.warning.as_ref().map(|warning| format!(" Warning: {warning}"));
        format!("{lead} {}.{}", self.meaning, warning.unwrap_or_default())
    }
}

fn size_in_words(size: u64) -> String {
    if size < 1000 { counted(size, "byte", "bytes") } else { bytes(size) }
}

/// A time without rounding: "1 hour 30 minutes", "90 days", "6 months".
pub fn span_in_words(span: Duration) -> String {
    let mut rest = span.as_secs();
    let units: &[(u64, &str)] = if rest.is_multiple_of(MONTH) {
        &[(MONTH, "month")]
    } else if (rest % YEAR).is_multiple_of(MONTH) {
        &[(YEAR, "year"), (MONTH, "month")]
    } else {
        &[(DAY.as_secs(), "day"), (3600, "hour"), (60, "minute"), (1, "second")]
    };
    let mut counts = Vec::new();
    for (seconds, unit) in units {
        counts.push((rest / seconds, *unit));
        rest %= seconds;
    }
    counts.push((span.subsec_millis().into(), "millisecond"));
    counts.retain(|(count, _)| *count > 0);
    let words: Vec<_> =
        counts.iter().map(|(count, unit)| counted(*count, unit, &format!("{unit}s"))).collect();
    if words.is_empty() { "0 seconds".into() } else { words.join(" ") }
}
