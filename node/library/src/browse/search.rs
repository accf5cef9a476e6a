//! Parts of a search that pages and `find` share: the marks of a photo, and dates among the words.

use std::ops::Range;

use chrono::{Datelike, Month, NaiveDateTime};
use safelight_proto::catalog::{Entry, Marks};

use crate::listing::date::{Period, millis, ordinal, readings};
use crate::listing::kind::Kind;

/// The marks of a photo, given the current version of each of its files with its time of ingest. The latest sidecar
/// wins even where it has none, so that stars can be taken away.
pub fn marks_of<'a>(files: impl Iterator<Item = (&'a Entry, u64)>) -> Option<&'a Marks> {
    let marked = files.filter(|(entry, _)| entry.details.marks.is_some());
    let (entry, _) = marked.max_by_key(|(entry, ingested_ms)| {
        (Kind::of(entry.path.as_bytes()) == Kind::Sidecar, *ingested_ms, entry.modified_ns)
    })?;
    entry.details.marks.as_deref()
}

/// A word without the quotes that people put around a phrase.
pub fn unquoted(word: &str) -> &str {
    Some(word.trim_matches(['"', '“', '”', '„', '«', '»'])).filter(|inner| !inner.is_empty()).unwrap_or(word)
}

/// A date as people and pages write it: "15 June 2024", "Jun 15, 2024", "June 2024", "15 June", "2024-06-15".
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WrittenDate {
    Named {
        day: Option<u32>,
        month: u32,
        year: Option<u32>,
    },
    /// Both days, if it can mean two.
    Numeric(Vec<Range<i64>>),
}

impl WrittenDate {
    /// The longest date among the words, and which of them it takes. They may still be meant as words: June is also a name.
    pub fn among(words: &[impl AsRef<str>]) -> Option<(Self, Range<usize>)> {
        let word = |at: usize| Some(words.get(at)?.as_ref().trim_end_matches([',', '.']));
        let number = |at, range: Range<u32>| ordinal(word(at)?).filter(|number| range.contains(number));
        let named = |at: usize| {
            let month = word(at)?.parse::<Month>().ok()?.number_from_month();
            let before = at.checked_sub(1).and_then(|at| number(at, 1..32));
            let after = number(at + 1, 1..32).filter(|_| before.is_none());
            let year_at = at + 1 + usize::from(after.is_some());
            let year = number(year_at, 1000..10_000);
            let taken = at - usize::from(before.is_some())..year_at + usize::from(year.is_some());
            Some((Self::Named { day: before.or(after), month, year }, taken))
        };
        let numeric = |at: usize| {
            let word = word(at).filter(|word| word.contains(['-', '.', '/']))?;
            let spans = word.parse::<Period>().map_or_else(|_| readings(word), |period| vec![period.millis]);
            (!spans.is_empty()).then_some((Self::Numeric(spans), at..at + 1))
        };
        (0..words.len())
            .rev()
            .filter_map(|at| named(at).or_else(|| numeric(at)))
            .max_by_key(|(_, taken)| taken.len())
    }

    pub fn has(&self, clock: NaiveDateTime) -> bool {
        match self {
            Self::Named { day, month, year } => {
                clock.month() == *month
                    && day.is_none_or(|day| clock.day() == day)
                    && year.is_none_or(|year| clock.year() == year as i32)
            }
            Self::Numeric(spans) => spans.iter().any(|span| span.contains(&millis(clock))),
        }
    }
}
