//! Time is an argument: the core never asks a clock.

use safelight_proto::record::Hlc;

/// The shell's clock readings at an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Now {
    /// Milliseconds since 1970, by a clock that people set and that may be years off.
    pub wall: u64,
    /// Milliseconds since some fixed moment, by a clock that only goes forward. Delays rest on this one.
    pub steady: u64,
}

/// A time ahead of ours by more than this is taken for a broken clock, in milliseconds.
pub const FAR_AHEAD_MS: u64 = 5 * 60 * 1000;

/// No clock is ahead by a hundred years, in milliseconds.
const CENTURY_MS: u64 = 100 * 365 * 86_400_000;

impl Now {
    /// Whether a time, in milliseconds since 1970, is not too far ahead to come from a working clock.
    pub(crate) fn is_credible(&self, millis: u64) -> bool {
        millis <= self.wall.saturating_add(FAR_AHEAD_MS)
    }

    /// Whether somebody can still have a later word than this one. Who dates his words a century ahead wants the last word for
    /// ever, and nobody follows him there.
    pub fn can_be_outdone(&self, said: Hlc) -> bool {
        said.millis() < self.wall.saturating_add(CENTURY_MS)
    }
}

/// Gives out hybrid logical times: later than everything seen, near the wall clock.
#[derive(Debug, Clone, Default)]
pub struct Clock {
    last: Hlc,
}

impl Clock {
    /// The next time for a record of ours.
    pub fn tick(&mut self, now: Now) -> Hlc {
        self.last = Hlc(self.last.0 + 1).max(Hlc::at(now.wall));
        self.last
    }

    /// The latest time given out or taken note of.
    pub fn last(&self) -> Hlc {
        self.last
    }

    /// Takes note of another's time, unless it is so far ahead that following it would spread a broken clock.
    pub fn observe(&mut self, hlc: Hlc, now: Now) {
        if now.is_credible(hlc.millis()) {
            self.last = self.last.max(hlc);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_only_grow() {
        let mut clock = Clock::default();
        let now = Now { wall: 1_000, steady: 0 };
        let first = clock.tick(now);
        let second = clock.tick(Now { wall: 10, steady: 1 });
        assert!(second > first);
        clock.observe(Hlc::at(2_000), now);
        assert!(clock.tick(now) > Hlc::at(2_000));
    }

    #[test]
    fn a_broken_clock_does_not_spread() {
        let mut clock = Clock::default();
        let now = Now { wall: 1_000, steady: 0 };
        clock.observe(Hlc::at(now.wall + FAR_AHEAD_MS + 1), now);
        assert_eq!(clock.tick(now), Hlc::at(1_000));
    }
}
