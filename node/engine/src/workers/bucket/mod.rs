//! What the node of a bucket does by the clock. Every request is paid for, so all of it has a period, and retries slow down.

mod fresh;
mod merge;
mod parts;
mod survey;
mod tell;
mod watch;

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_bucket::BucketError;
use safelight_common::{Failure, Signal, timing};
use safelight_core::node::Node;

pub(crate) use self::fresh::confirm;
pub(crate) use self::parts::Parts;
pub use self::survey::{survey, unmended};
pub use self::tell::describe;
pub(crate) use self::tell::{recall_usage, tell};
use crate::archive;
use crate::context::{Engine, Tended};
use crate::tasks::{Job, Next, Tasks, Worker};

/// The marker is read this often.
pub const MARKER_INTERVAL: Duration = Duration::from_secs(60);
/// Everything is listed so many times in a `scrub.period`: daily, as it comes.
pub const SURVEYS_PER_PERIOD: u32 = 30;
const UPKEEPS_PER_LOCK: u64 = 6;

pub(crate) fn spawn(tasks: &mut Tasks, engine: &Arc<Engine>, tended: &Arc<Tended>) {
    tasks.start(watch::BucketWatch::new(Arc::clone(engine), Arc::clone(tended)));
    tasks.start(Archiver { engine: Arc::clone(engine), tended: Arc::clone(tended), written: None });
    tasks.start(Upkeep { engine: Arc::clone(engine), tended: Arc::clone(tended), last: None, tidied: None });
}

fn survey_period(engine: &Engine) -> Duration {
    engine.scrubs.period() / SURVEYS_PER_PERIOD
}

/// Whether the bucket is open, and has not been retired and emptied. After that its locks are left to run out.
async fn is_in_use(engine: &Engine, tended: &Tended) -> bool {
    // A survey under way may open it.
    drop(tended.surveying.lock().await);
    let volume = tended.volume;
    let is_in_use = move |node: &Node| {
        // Or each unplugged drive would lock a retired bucket anew.
        let is_needed = || node.is_missed(&volume) && !node.is_kept_for_absent(&volume);
        node.ledger().contains_key(&volume) && (!node.is_leaving(&volume) || is_needed())
    };
    engine.core.ask(is_in_use).await == Ok(true)
}

/// Keeps the records and catalogs in the bucket.
struct Archiver {
    engine: Arc<Engine>,
    tended: Arc<Tended>,
    /// The manifest's version, the missing catalogs and the bucket's changes when all was written.
    written: Option<(u64, usize, u64)>,
}

impl Worker for Archiver {
    const JOB: Job = Job { name: "bucket-records", activity: "writing records into a bucket" };

    fn signals(&self) -> Vec<&Signal> {
        self.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let Self { engine, tended, written } = self;
        let changes = tended.bucket.changes();
        let now = Some(
            engine
                .core
                .ask(move |node| (node.manifest().version(), node.missing_catalogs(), changes))
                .await?,
        );
        if *written != now && tended.problem().is_none() {
            if is_in_use(engine, tended).await {
                archive::write_records(engine, tended).await?;
                archive::write_catalogs(engine, tended).await?;
            }
            *written = now;
        }
        Ok(Next::Within(engine.period(timing().bucket_check)))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().bucket_check.active
    }
}

/// Renews locks, deletes what is free to go, and reads samples.
struct Upkeep {
    engine: Arc<Engine>,
    tended: Arc<Tended>,
    /// When the last upkeep that went well began, and the bucket's changes until then.
    last: Option<(Instant, u64)>,
    /// When abandoned uploads were last ended.
    tidied: Option<Instant>,
}

impl Worker for Upkeep {
    const JOB: Job =
        Job { name: "bucket-upkeep", activity: "renewing a bucket's locks and removing unused files" };

    fn signals(&self) -> Vec<&Signal> {
        self.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let bucket = &self.tended.bucket;
        let interval = match bucket.terms().lock_ms / UPKEEPS_PER_LOCK {
            0 => MARKER_INTERVAL,
            millis => Duration::from_millis(millis).min(MARKER_INTERVAL),
        };
        if self.last.is_none_or(|(at, changes)| at.elapsed() >= interval || changes != bucket.changes()) {
            let begun = (Instant::now(), bucket.changes());
            // A problem of the whole bucket is reported in its record.
            if let Err(error) = self.keep_up().await
                && self.tended.problem().is_none()
            {
                return Err(error.into());
            }
            self.last = Some(begun);
        }
        Ok(Next::Within(self.engine.period(timing().bucket_check).min(interval)))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().bucket_check.active
    }
}

impl Upkeep {
    /// Tries every step, and returns the first failure.
    async fn keep_up(&mut self) -> Result<(), BucketError> {
        let Self { engine, tended, tidied, .. } = self;
        if !is_in_use(engine, tended).await {
            return Ok(());
        }
        let mut outcome = tended.bucket.renew_locks().await.and(tended.bucket.sweep().await);
        if tidied.is_none_or(|at| at.elapsed() >= survey_period(engine)) {
            *tidied = Some(Instant::now());
            outcome = outcome.and(tended.bucket.end_abandoned_uploads().await);
        }
        if engine.gate.is_open()
            && let Err(error) = sample(engine, tended, false).await
        {
            tended.suspicion.raise();
            return outcome.and(Err(error));
        }
        outcome
    }
}

/// Reads a sample, and withdraws what it finds damaged. Returns the bytes read and the shards withdrawn.
pub async fn sample(engine: &Engine, tended: &Tended, asks: bool) -> Result<(u64, usize), BucketError> {
    match tended.bucket.sample(asks).await? {
        0 => Ok((0, 0)),
        bytes => Ok((bytes, survey::withdraw_lost(engine, tended).await?)),
    }
}

/// Writes what is due and renews the locks, for somebody who waits.
pub async fn catch_up(engine: &Engine, tended: &Tended) -> Result<(), BucketError> {
    archive::write_records(engine, tended).await?;
    tended.bucket.renew_locks().await
}
