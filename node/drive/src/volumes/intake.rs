//! Progress and schedule of scans for shards that a volume has and the ledger lacks.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use safelight_proto::id::RollId;

/// The first look for more comes so long after the volume was opened.
const FIRST_GAP: Duration = Duration::from_secs(4);
/// Each gap is twice as long as the one before, up to this: a scan may wake the drive.
const LONGEST_GAP: Duration = Duration::from_secs(24 * 3600);

/// Progress of verifying the unrecorded shards of a volume.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct IntakeProgress {
    /// Shards that were read.
    pub shards_done: u64,
    pub shards: u64,
    /// Bytes that were read.
    pub bytes_done: u64,
    pub bytes: u64,
}

/// State of one volume's scans for unrecorded shards.
#[derive(Debug, Default)]
pub struct Intake {
    /// Held during a scan.
    pub turn: tokio::sync::Mutex<()>,
    plan: Mutex<Plan>,
    /// The rolls of its shards that no record names, once somebody has looked.
    pub unknown_rolls: Mutex<Option<Vec<RollId>>>,
}

#[derive(Debug, Default)]
struct Plan {
    next: Option<(Instant, Duration)>,
    course: IntakeProgress,
    /// People who wait for it: then it does not stand back.
    awaited: usize,
    /// Shards that were damaged, of which nobody has been told.
    damaged: u64,
}

impl Intake {
    /// Makes the next scan due now: the volume was just opened, or a shard on it is missing.
    pub fn look_soon(&self) {
        self.plan.lock().next = None;
        *self.unknown_rolls.lock() = None;
    }

    /// Whether a scan is due. The interval doubles, so a pool's late disk is found within twice its delay.
    pub fn is_due(&self) -> bool {
        if self.turn.try_lock().is_err() {
            return false;
        }
        let (mut plan, now) = (self.plan.lock(), Instant::now());
        let gap = match plan.next {
            Some((at, _)) if at > now => return false,
            Some((_, gap)) => (gap * 2).min(LONGEST_GAP),
            None => FIRST_GAP,
        };
        plan.next = Some((now + gap, gap));
        true
    }

    /// Starts counting progress towards these totals.
    pub fn begin(&self, shards: u64, bytes: u64) {
        self.plan.lock().course = IntakeProgress { shards, bytes, ..IntakeProgress::default() };
    }

    /// Counts one shard as read.
    pub fn pass(&self, bytes: u64) {
        let mut plan = self.plan.lock();
        plan.course.shards_done += 1;
        plan.course.bytes_done += bytes;
    }

    pub fn note_damaged(&self) {
        self.plan.lock().damaged += 1;
    }

    pub fn take_damaged(&self) -> u64 {
        std::mem::take(&mut self.plan.lock().damaged)
    }

    /// Clears the progress.
    pub fn end(&self) {
        self.plan.lock().course = IntakeProgress::default();
    }

    /// Returns the progress, if shards are being read.
    pub fn course(&self) -> Option<IntakeProgress> {
        Some(self.plan.lock().course).filter(|course| course.shards > 0)
    }

    /// Registers a waiting user until the guard is dropped.
    pub fn awaited(&self) -> Awaited<'_> {
        self.plan.lock().awaited += 1;
        Awaited(self)
    }

    /// Whether a user waits for the scan.
    pub fn is_awaited(&self) -> bool {
        self.plan.lock().awaited > 0
    }
}

/// Guard returned by [`Intake::awaited`].
#[derive(Debug)]
pub struct Awaited<'a>(&'a Intake);

impl Drop for Awaited<'_> {
    fn drop(&mut self) {
        self.0.plan.lock().awaited -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn looks_become_rare_and_start_over() {
        let intake = Intake::default();
        assert!(intake.is_due() && !intake.is_due());
        let gap = |intake: &Intake| intake.plan.lock().next.map(|(_, gap)| gap);
        assert_eq!(gap(&intake), Some(FIRST_GAP));
        for _ in 0..20 {
            let now = Instant::now();
            let again = gap(&intake).map(|gap| (now, gap));
            intake.plan.lock().next = again;
            assert!(intake.is_due());
        }
        assert_eq!(gap(&intake), Some(LONGEST_GAP));
        intake.look_soon();
        assert!(intake.is_due() && gap(&intake) == Some(FIRST_GAP));
    }
}
