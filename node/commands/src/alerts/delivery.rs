//! How sending goes in each way: what arrived last, what went wrong, and when the next attempt is due.

use safelight_common::Notice;
use serde::{Deserialize, Serialize};

use super::pace::Pace;

/// Longest reason that is kept, in characters.
const MAX_REASON: usize = 300;

/// All times in milliseconds since 1970.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Delivery {
    /// When something last arrived.
    pub arrived: Option<u64>,
    /// Attempts in a row that failed.
    pub failures: u32,
    /// Since when.
    pub failing_since: Option<u64>,
    /// Why the last one did.
    pub reason: Option<Notice>,
    /// No attempt before this.
    pub next_attempt: u64,
}

impl Delivery {
    /// Takes note of how an attempt ended.
    pub fn note(&mut self, result: Result<(), Notice>, now: u64, pace: &Pace) {
        match result {
            Ok(()) => *self = Self { arrived: Some(now), ..Self::default() },
            Err(reason) => {
                self.failures = self.failures.saturating_add(1);
                self.failing_since = self.failing_since.or(Some(now));
                let cut = reason.char_indices().nth(MAX_REASON).map(|(end, _)| reason[..end].into());
                self.reason = cut.or(Some(reason));
                self.next_attempt = now.saturating_add(pace.retry(self.failures));
            }
        }
    }

    /// Whether an attempt may be made. A clock that was set back keeps nobody waiting for long.
    pub fn may_try(&self, now: u64, pace: &Pace) -> bool {
        now >= self.next_attempt || self.next_attempt - now > pace.retry(self.failures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_get_rarer_until_one_arrives() {
        const MINUTE: u64 = 60_000;
        let pace = Pace { at_risk: 1440 * MINUTE, silent: 2880 * MINUTE, repeat: 1440 * MINUTE };
        let (mut delivery, mut now, mut waits) = (Delivery::default(), 1_000 * MINUTE, Vec::new());
        for _ in 0..8 {
            assert!(delivery.may_try(now, &pace));
            delivery.note(Err("x".repeat(1_000).into()), now, &pace);
            assert!(!delivery.may_try(now, &pace));
            waits.push((delivery.next_attempt - now) / MINUTE);
            now = delivery.next_attempt;
        }
        assert_eq!(waits, [1, 2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(delivery.reason.as_deref().map(str::len), Some(MAX_REASON));
        assert_eq!(delivery.failing_since, Some(1_000 * MINUTE));
        assert!(delivery.may_try(0, &pace), "the clock was set back");
        delivery.note(Ok(()), now, &pace);
        assert_eq!(delivery, Delivery { arrived: Some(now), ..Delivery::default() });
    }
}
