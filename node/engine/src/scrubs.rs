//! Scrub progress of each volume, and who else uses the drives meanwhile.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use safelight_common::Signal;
use safelight_common::wall_millis;
use safelight_proto::id::VolumeId;
use safelight_store::db::scrubs::Round;
use tokio::sync::MutexGuard;

/// Shortest period, whatever is set.
const PERIOD_LEAST: Duration = Duration::from_secs(1);

/// How far each volume is, and who works with the drives meanwhile.
#[derive(Debug)]
pub struct Scrubs {
    period: Mutex<Duration>,
    busy: AtomicUsize,
    /// Raised when the first begins to work with the drives, and when the last has ended.
    pub(crate) busy_changed: Signal,
    turns: Mutex<BTreeMap<VolumeId, Arc<Turn>>>,
}

impl Default for Scrubs {
    fn default() -> Self {
        let period = Mutex::new(Duration::from_secs(30 * 24 * 3600));
        Self { period, busy: AtomicUsize::new(0), busy_changed: Signal::default(), turns: Mutex::default() }
    }
}

impl Scrubs {
    /// Every shard is to be verified once in `period`, from now on.
    pub fn set_period(&self, period: Duration) {
        *self.period.lock() = period.max(PERIOD_LEAST);
    }

    pub(crate) fn period(&self) -> Duration {
        *self.period.lock()
    }

    /// Somebody works with the drives, as long as the guard lives.
    pub fn busy(&self) -> Busy<'_> {
        Busy::new(&self.busy, Some(&self.busy_changed))
    }

    /// Whether somebody works with the drives.
    pub fn is_busy(&self) -> bool {
        self.busy.load(Ordering::Relaxed) > 0
    }

    pub fn turn(&self, volume: VolumeId) -> Arc<Turn> {
        Arc::clone(self.turns.lock().entry(volume).or_default())
    }
}

/// Counts somebody as long as it lives, so who gives up waiting is counted no longer.
#[derive(Debug)]
pub struct Busy<'a> {
    count: &'a AtomicUsize,
    changed: Option<&'a Signal>,
}

impl<'a> Busy<'a> {
    fn new(count: &'a AtomicUsize, changed: Option<&'a Signal>) -> Self {
        if count.fetch_add(1, Ordering::Relaxed) == 0
            && let Some(changed) = changed
        {
            changed.raise();
        }
        Self { count, changed }
    }
}

impl Drop for Busy<'_> {
    fn drop(&mut self) {
        if self.count.fetch_sub(1, Ordering::Relaxed) == 1
            && let Some(changed) = self.changed
        {
            changed.raise();
        }
    }
}

/// The right to read a volume through, which one has at a time.
#[derive(Debug, Default)]
pub struct Turn {
    /// Commands that wait for the round's present shard to end.
    waiting: AtomicUsize,
    /// When somebody last asked for a proof, which wakes the drive, milliseconds since 1970.
    asked: AtomicU64,
    pub(crate) round: tokio::sync::Mutex<Progress>,
}

/// The round of a volume, as far as it is known.
#[derive(Debug, Default)]
pub struct Progress {
    pub round: Option<Round>,
    /// The store was asked.
    pub loaded: bool,
}

impl Turn {
    /// Takes the turn before the round does, which stops in the middle of a shard for it.
    pub async fn take(&self) -> MutexGuard<'_, Progress> {
        let _waiting = Busy::new(&self.waiting, None);
        self.round.lock().await
    }

    /// Somebody asks for a proof from the volume.
    pub fn note_asked(&self) {
        self.asked.store(wall_millis(), Ordering::Relaxed);
    }

    pub(crate) fn asked(&self) -> u64 {
        self.asked.load(Ordering::Relaxed)
    }

    pub(crate) fn is_wanted(&self) -> bool {
        self.waiting.load(Ordering::Relaxed) > 0
    }
}
