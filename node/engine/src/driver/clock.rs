//! The core's clocks. Its steady one stands still while the computer sleeps, also on Windows, where the system's runs on.

use std::time::{Duration, Instant};

use safelight_common::wall_millis;
use safelight_core::time::Now;

/// Ticks come every few seconds at least, so a longer gap than this between two events was sleep.
const SLEEP: Duration = Duration::from_secs(120);

pub(super) struct Clock {
    awake: Duration,
    last_instant: Instant,
    last_wall: u64,
}

impl Clock {
    pub(super) fn start() -> Self {
        Self { awake: Duration::ZERO, last_instant: Instant::now(), last_wall: wall_millis() }
    }

    pub(super) fn now(&mut self) -> Now {
        let before = std::mem::replace(&mut self.last_instant, Instant::now());
        let gap = self.last_instant - before;
        // A moment passes even so: the core tells by it who answered before the sleep and who after.
        self.awake += if gap > SLEEP { Duration::from_millis(1) } else { gap };
        self.last_wall = wall_millis();
        Now { wall: self.last_wall, steady: self.awake.as_millis() as u64 }
    }

    /// Whether the computer has slept since the last reading.
    pub(super) fn has_slept(&self) -> bool {
        Duration::from_millis(wall_millis().saturating_sub(self.last_wall)) > SLEEP
    }
}
