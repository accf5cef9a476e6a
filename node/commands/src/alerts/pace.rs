//! How long things have to last before people are told, and how often they are told again.

use std::time::Duration;

use safelight_common::timing;
use safelight_engine::settings::list::SETTINGS;
use safelight_engine::settings::{DAY_MS, parse_span};
use safelight_store::Store;

/// A message is repeated after so many times the first distance, and from then on after the last of them.
const DISTANCES: [u64; 5] = [1, 3, 7, 14, 30];
/// Events that come within this part of the first distance share a message: a minute of a day.
const GATHER_PART: u64 = 1440;
/// Something is over when it has not come back for this part of the first distance: an hour of a day.
const CALM_PART: u64 = 24;
/// The next computer steps in after this part of the first distance: five minutes of a day.
const TURN_PART: u64 = 288;
/// A node that just woke up knows little: it says nothing for this part of the first distance, two minutes of a day.
const SETTLE_PART: u64 = 720;
/// None of these is shorter than this, milliseconds, however short people set the first distance.
const LEAST_CALM: u64 = 2_000;
/// The library is looked at this many times within the shortest of the spans.
const LOOKS: u64 = 200;
/// And never more often than this, nor less often than that, milliseconds.
const OFTENEST_LOOK: u64 = 500;
const RAREST_LOOK: u64 = 120_000;

/// All spans in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pace {
    /// So long a shoot is at risk before people are told.
    pub at_risk: u64,
    /// So long a place or drive does not answer before people are told.
    pub silent: u64,
    /// The first repetition comes after this, later ones after ever longer.
    pub repeat: u64,
}

impl Pace {
    /// From one message to the next, after `times` of them.
    pub fn distance(&self, times: u32) -> u64 {
        let at = (times.max(1) as usize - 1).min(DISTANCES.len() - 1);
        self.repeat.saturating_mul(DISTANCES[at])
    }

    /// What happens within this time shares a message.
    pub fn gather(&self) -> u64 {
        self.repeat / GATHER_PART
    }

    /// After so long without it something is over.
    pub fn calm(&self) -> u64 {
        (self.repeat / CALM_PART).max(LEAST_CALM)
    }

    /// For so long each computer leaves it to the one before.
    pub fn turn(&self) -> u64 {
        (self.repeat / TURN_PART).max(timing().alert_turn.as_millis() as u64)
    }

    /// For so long a node that woke up says nothing.
    pub fn settle(&self) -> u64 {
        (self.repeat / SETTLE_PART).max(LEAST_CALM)
    }

    /// The library is looked at this often.
    pub fn look(&self) -> Duration {
        let shortest = self.at_risk.min(self.silent).min(self.repeat);
        Duration::from_millis((shortest / LOOKS).clamp(OFTENEST_LOOK, RAREST_LOOK))
    }

    /// After `failures` in a row the next attempt waits so long: a minute, then twice as long each time, up to an hour.
    pub fn retry(&self, failures: u32) -> u64 {
        let first = self.gather().max(OFTENEST_LOOK);
        first.saturating_mul(1 << failures.saturating_sub(1).min(16)).min(self.calm())
    }
}

/// Reads the delays and the repeat interval of alerts from the settings.
pub fn pace(store: &Store) -> Pace {
    let set = |key: &str| {
        let default =
            SETTINGS.iter().find(|setting| setting.key == key).map_or("24h", |setting| setting.default);
        let value =
            store.setting(key).and_then(|value| parse_span(&value).ok()).or_else(|| parse_span(default).ok());
        value.map_or(DAY_MS, |span| (span.as_millis() as u64).max(1))
    };
    Pace { at_risk: set("notify.at-risk"), silent: set("notify.silent"), repeat: set("notify.repeat") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60_000;
    const DAY_MS: u64 = 1440 * MINUTE;

    #[test]
    fn a_day_is_the_measure() {
        let pace = Pace { at_risk: DAY_MS, silent: 2 * DAY_MS, repeat: DAY_MS };
        assert_eq!([1, 2, 3, 4, 5, 99].map(|times| pace.distance(times) / DAY_MS), [1, 3, 7, 14, 30, 30]);
        assert_eq!(
            [pace.gather(), pace.settle(), pace.turn(), pace.calm()].map(|span| span / MINUTE),
            [1, 2, 5, 60]
        );
        assert_eq!([1, 2, 3, 7, 99].map(|failures| pace.retry(failures) / MINUTE), [1, 2, 4, 60, 60]);
        assert_eq!(pace.look().as_secs(), 120);
    }
}
