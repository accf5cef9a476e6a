//! How far the reading of shards is that a volume brought along, and when it is looked for more of them.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The first look for more comes so long after the volume was opened.
const FIRST_GAP: Duration = Duration::from_secs(4);
/// Each gap is twice as long as the one before, up to this.
const LONGEST_GAP: Duration = Duration::from_secs(3600);

/// What of a volume was read, and what is still to be read before it counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct IntakeProgress {
    /// Shards that were read.
    pub shards_done: u64,
    pub shards: u64,
    /// Their bytes that were read.
    pub bytes_done: u64,
    pub bytes: u64,
}

#[derive(Debug, Default)]
pub struct Intake {
    /// Whoever reads has it, one at a time.
    pub turn: tokio::sync::Mutex<()>,
    plan: Mutex<Plan>,
}

#[derive(Debug, Default)]
struct Plan {
    next: Option<(Instant, Duration)>,
    course: IntakeProgress,
    /// People who wait for it: then it does not stand back.
    awaited: usize,
}

impl Intake {
    /// The next look is due at once: the volume was just opened, or something on it was found missing.
    pub fn look_soon(&self) {
        self.plan().next = None;
    }

    /// Whether it is time for another look. A disk of a pool that comes late is found after as long as it was late.
    pub fn is_due(&self) -> bool {
        if self.turn.try_lock().is_err() {
            return false;
        }
        let (mut plan, now) = (self.plan(), Instant::now());
        let gap = match plan.next {
            Some((at, _)) if at > now => return false,
            Some((_, gap)) => (gap * 2).min(LONGEST_GAP),
            None => FIRST_GAP,
        };
        plan.next = Some((now + gap, gap));
        true
    }

    /// So much is to be read.
    pub fn begin(&self, shards: u64, bytes: u64) {
        self.plan().course = IntakeProgress { shards, bytes, ..IntakeProgress::default() };
    }

    /// One more shard was read.
    pub fn pass(&self, bytes: u64) {
        let mut plan = self.plan();
        plan.course.shards_done += 1;
        plan.course.bytes_done += bytes;
    }

    /// Nothing is to be read any more.
    pub fn end(&self) {
        self.plan().course = IntakeProgress::default();
    }

    /// How far it is; nothing when there is nothing to read.
    pub fn course(&self) -> Option<IntakeProgress> {
        Some(self.plan().course).filter(|course| course.shards > 0)
    }

    /// Somebody waits for it, as long as the guard lives.
    pub fn awaited(&self) -> Awaited<'_> {
        self.plan().awaited += 1;
        Awaited(self)
    }

    /// Whether somebody waits for it.
    pub fn is_awaited(&self) -> bool {
        self.plan().awaited > 0
    }

    fn plan(&self) -> MutexGuard<'_, Plan> {
        self.plan.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Debug)]
pub struct Awaited<'a>(&'a Intake);

impl Drop for Awaited<'_> {
    fn drop(&mut self) {
        self.0.plan().awaited -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn looks_become_rare_and_start_over() {
        let intake = Intake::default();
        assert!(intake.is_due() && !intake.is_due());
        let gap = |intake: &Intake| intake.plan().next.map(|(_, gap)| gap);
        assert_eq!(gap(&intake), Some(FIRST_GAP));
        for _ in 0..20 {
            let now = Instant::now();
            let again = gap(&intake).map(|gap| (now, gap));
            intake.plan().next = again;
            assert!(intake.is_due());
        }
        assert_eq!(gap(&intake), Some(LONGEST_GAP));
        intake.look_soon();
        assert!(intake.is_due() && gap(&intake) == Some(FIRST_GAP));
    }
}
