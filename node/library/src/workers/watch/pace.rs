//! The pauses between the scans of a folder.

use std::time::{Duration, Instant};

use safelight_common::timing;

/// Between two scans when the system tells of no change: so many times as long as a scan takes.
const RESCAN_FACTOR: u32 = 100;
/// And this long for each file, without a limit: a scan takes up to 16 µs for one.
const RESCAN_PER_FILE: Duration = Duration::from_millis(2);
/// The same where the system tells of every change, so that a scan is only a precaution.
const RESCAN_PER_HEARD_FILE: Duration = Duration::from_millis(10);
/// No pause is longer. Those after failures double up to it, and a first scan that takes longer is told of.
pub const LONGEST: Duration = Duration::from_secs(600);
/// A later scan hangs when it takes this, and `RESCAN_FACTOR` times as long as the one before.
const HANGS: Duration = Duration::from_secs(30);

/// When to try again what has failed, and when to scan the whole folder.
pub struct Pace {
    pub again: Option<Instant>,
    backoff: Duration,
    pub rescan: Instant,
    /// A scan that takes longer hangs.
    pub patience: Duration,
    /// Of the last whole scan.
    pub files: u32,
    pub hears_all: bool,
    is_first_scan: bool,
    last_whole_scan: Duration,
}

impl Pace {
    pub fn new() -> Self {
        Self {
            again: None,
            backoff: timing().folder_rescan,
            rescan: Instant::now(),
            patience: LONGEST,
            files: 0,
            hears_all: false,
            is_first_scan: true,
            last_whole_scan: Duration::MAX,
        }
    }

    /// The cost that pauses are based on: that of this scan or of the last whole one, whichever is less. Otherwise a drive that hung
    /// once would not be scanned for minutes afterwards.
    pub fn usual_cost(&mut self, cost: Duration, is_whole: bool) -> Duration {
        let usual = cost.min(self.last_whole_scan);
        if is_whole {
            self.last_whole_scan = cost;
        }
        usual
    }

    /// Notes a round, with the cost of its scan if that was a whole one.
    pub fn note(&mut self, has_failures: bool, whole_scan: Option<Duration>) {
        if !has_failures {
            (self.again, self.backoff) = (None, timing().folder_rescan);
        } else if self.again.is_none() {
            (self.again, self.backoff) = (Some(Instant::now() + self.backoff), LONGEST.min(2 * self.backoff));
        }
        if let Some(cost) = whole_scan {
            let pause = (cost * RESCAN_FACTOR)
                .clamp(timing().folder_rescan, LONGEST)
                .max(RESCAN_PER_FILE * self.files);
            let rest = match (std::mem::take(&mut self.is_first_scan), self.hears_all) {
                // Nothing listened yet during the first scan.
                (true, true) => timing().folder_rescan.max(RESCAN_PER_FILE * self.files),
                (false, true) => pause.max(RESCAN_PER_HEARD_FILE * self.files),
                (_, false) => pause,
            };
            (self.rescan, self.patience) = (Instant::now() + rest, pause.max(HANGS));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_scan_that_hung_lengthens_no_pause_and_two_slow_ones_do() {
        let quick = Duration::from_millis(20);
        let slow = Duration::from_secs(90);
        let mut pace = Pace::new();
        let costs = [quick, slow, quick, slow, slow].map(|cost| pace.usual_cost(cost, true));
        assert_eq!(costs, [quick, quick, quick, quick, slow]);
    }
}
