//! Parts of a search that pages and `find` share: the marks of a photo, and dates among the words.

use std::ops::Range;

use chrono::{Datelike, Month, NaiveDateTime};
use safelight_proto::catalog::{Entry, Marks};

use crate::listing::date::{Period, millis};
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

/// A date as people and pages write it: "15 June 2024", "Jun 15, 2024", "June 2024", "15 June", "2024-06-15".
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WrittenDate {
    Named { day: Option<u32>, month: u32, year: Option<u32> },
    Numeric(Period),
}

impl WrittenDate {
    /// The longest date among the words, and which of them it takes. They may still be meant as words: June is also a name.
    pub fn among(words: &[impl AsRef<str>]) -> Option<(Self, Range<usize>)> {
        let word = |at: usize| Some(words.get(at)?.as_ref().trim_end_matches([',', '.']));
        let number = |at, range: Range<u32>| word(at)?.parse().ok().filter(|number| range.contains(number));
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
            Some((Self::Numeric(word(at).filter(|word| word.contains('-'))?.parse().ok()?), at..at + 1))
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
            Self::Numeric(period) => period.millis.contains(&millis(clock)),
        }
    }
}
