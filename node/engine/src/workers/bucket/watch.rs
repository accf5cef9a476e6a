//! Decides when a bucket is surveyed: by the clock, and sooner when something is amiss.

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use safelight_common::{Failure, Signal, timing};

use super::{MARKER_INTERVAL, survey, survey_period, tell};
use crate::context::{Engine, Tended};
use crate::driver::Stopped;
use crate::tasks::{Job, Next, Worker};

/// The pause after trouble doubles up to this; after an outage, which costs nothing to ask about, up to [`MARKER_INTERVAL`].
const MAX_BACKOFF: Duration = Duration::from_secs(1800);

pub(super) struct BucketWatch {
    engine: Arc<Engine>,
    tended: Arc<Tended>,
    last: Option<LastSurvey>,
    backoff: Duration,
}

struct LastSurvey {
    ended: Instant,
    before: Facts,
    /// By the wall clock, which also runs while the computer sleeps.
    marker_read: SystemTime,
    is_suspect: bool,
}

struct Facts {
    rolls: usize,
    /// How many other nodes have ever claimed the bucket.
    claimants: usize,
    /// Another node has the latest claim.
    is_claimed: bool,
    failed_reads: u64,
}

impl Worker for BucketWatch {
    const JOB: Job = Job { name: "bucket-watch", activity: "watching a bucket" };

    fn signals(&self) -> Vec<&Signal> {
        [self.engine.activity(), vec![&self.tended.suspicion]].concat()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let facts = self.facts().await?;
        if self.is_survey_due(&facts).await? {
            // Its failure goes into the bucket's record, where all nodes see it.
            let _ = survey(&self.engine, &self.tended).await;
            self.last = Some(LastSurvey {
                ended: Instant::now(),
                before: facts,
                marker_read: SystemTime::now(),
                is_suspect: false,
            });
        }
        Ok(Next::Within(self.engine.period(timing().bucket_check).min(survey_period(&self.engine))))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().bucket_check.active
    }
}

impl BucketWatch {
    pub(super) fn new(engine: Arc<Engine>, tended: Arc<Tended>) -> Self {
        Self { engine, tended, last: None, backoff: timing().bucket_check.active }
    }

    async fn facts(&self) -> Result<Facts, Stopped> {
        let volume = self.tended.volume;
        let failed_reads = self.tended.suspicion.count();
        let asked = self.engine.core.ask(move |node| Facts {
            rolls: node.manifest().rolls().count(),
            claimants: node.manifest().volume_claimants(volume).filter(|id| *id != node.id()).count(),
            is_claimed: node.manifest().host_of(&volume) != Some(node.id()),
            failed_reads,
        });
        asked.await
    }

    /// Also reads the marker and publishes the bucket's record, where these are due.
    async fn is_survey_due(&mut self, facts: &Facts) -> Result<bool, Stopped> {
        let Self { engine, tended, last: Some(last), backoff } = self else { return Ok(true) };
        // A new claimant may have taken the bucket over, even if this node's record is the later one.
        if facts.claimants != last.before.claimants || last.ended.elapsed() >= survey_period(engine) {
            return Ok(true);
        }
        let problem = tended.problem();
        if tended.read_problem().is_none()
            && last.marker_read.elapsed().unwrap_or(MARKER_INTERVAL) >= MARKER_INTERVAL
        {
            last.marker_read = SystemTime::now();
            last.is_suspect |= tended.bucket.is_unchanged().await != Ok(true);
        }
        // Only a survey tells whether another member that claims the bucket has taken it over.
        last.is_suspect |= facts.is_claimed || facts.failed_reads != last.before.failed_reads;
        // A vault cannot open the records of unknown work, but a studio that is back may bring them.
        let awaits_records = tended.tender.reading_key.is_none() && tended.unmerged().unknown_bytes > 0;
        last.is_suspect |= awaits_records && facts.rolls != last.before.rolls;
        // The claim is asked for again, since reading the marker may take long.
        let volume = tended.volume;
        if engine.core.ask(move |node| node.manifest().host_of(&volume) == Some(node.id())).await?
            && let Ok(_surveying) = tended.surveying.try_lock()
        {
            tell(engine, tended, false).await?;
        }
        if !last.is_suspect && problem.is_none() {
            if last.ended.elapsed() > 2 * MARKER_INTERVAL {
                *backoff = timing().bucket_check.active;
            }
            return Ok(false);
        }
        let is_lasting = problem.is_some_and(|problem| !problem.is_transient());
        let is_due =
            last.ended.elapsed() >= if is_lasting { *backoff } else { MARKER_INTERVAL.min(*backoff) };
        if is_due {
            *backoff = MAX_BACKOFF.min(2 * *backoff);
        }
        Ok(is_due)
    }
}
