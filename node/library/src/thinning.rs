//! What the owner has chosen about old versions, and which moments of a folder that keeps.

use std::collections::BTreeSet;
use std::time::Duration;

use chrono::{Datelike, Local};
use safelight_core::files::thinning::{Policy, Thinning};
use safelight_folders::history::History;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::listing::date::clock;

/// Under which [`Chosen`] stands in the store.
pub const KEY: &str = "thinning";
const DAY_SECONDS: u64 = 86_400;

/// How long earlier versions are kept. Beyond these spans, the last version of each month stays for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Keep {
    /// Every version.
    pub all_seconds: u64,
    /// The last of each day.
    pub daily_seconds: u64,
    /// The last of each week.
    pub weekly_seconds: u64,
}

impl Default for Keep {
    fn default() -> Self {
        Self {
            all_seconds: 30 * DAY_SECONDS,
            daily_seconds: 90 * DAY_SECONDS,
            weekly_seconds: 365 * DAY_SECONDS,
        }
    }
}

impl Keep {
    pub fn at(self, now_ms: u64) -> Thinning<'static> {
        let millis = |seconds| u64::try_from(Duration::from_secs(seconds).as_millis()).unwrap_or(u64::MAX);
        let policy = Policy {
            all: millis(self.all_seconds),
            daily: millis(self.daily_seconds),
            weekly: millis(self.weekly_seconds),
        };
        Thinning { policy, now_ms, calendar: &calendar }
    }
}

/// Weeks begin on Monday, as the first day of the common era was one.
fn calendar(time_ms: u64) -> [i64; 3] {
    let date = clock(time_ms as i64).and_utc().with_timezone(&Local);
    let day = date.num_days_from_ce() - 1;
    [day, day / 7, date.year() * 12 + date.month0() as i32].map(i64::from)
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Chosen {
    /// Nothing while all versions are kept.
    pub keep: Option<Keep>,
    /// By what and when versions were last thinned out.
    pub last: Option<(Keep, u64)>,
    /// All that was thinned out has a proven edit. Release 0.4.0 went by names.
    #[serde(default)]
    pub is_proven: bool,
}

impl Chosen {
    pub fn of(store: &Store) -> Self {
        store.document(KEY)
    }

    /// A moment that was thinned out counts as a part of the next, which is whole.
    pub fn merge_thinned(self, history: &mut History) {
        let Some((keep, at_ms)) = self.last else { return };
        let kept = kept_moments(history, &keep.at(at_ms));
        history.moments.iter_mut().for_each(|mark| mark.continued |= !kept.contains(&mark.id));
    }
}

/// The ids of the moments that stay whole: those that the policy keeps, the pinned ones, and the last of each branch.
pub fn kept_moments(history: &History, thinning: &Thinning<'_>) -> BTreeSet<u64> {
    let whole: Vec<_> = history.moments.iter().filter(|mark| !mark.continued && mark.pins == 0).collect();
    let kept = whole
        .windows(2)
        .filter(|pair| pair[0].time_ms > pair[1].time_ms || thinning.keeps(pair[0].time_ms..pair[1].time_ms))
        .map(|pair| pair[0].id);
    let pins: BTreeSet<u64> = history.moments.iter().map(|mark| mark.pins).collect();
    let pinned = history
        .moments
        .iter()
        .filter(|mark| mark.pins != 0 || pins.contains(&mark.number()))
        .map(|mark| mark.id);
    let last = whole.last().copied().into_iter().chain(history.moments.last());
    kept.chain(pinned).chain(last.map(|mark| mark.id)).chain(history.tips_beside(&[])).collect()
}
