//! Holds the drills that are due. The core says which one is due, and which node holds it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, Signal, timing};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::vocabulary::Site;

use super::document::DrillResult;
use super::{DrillOptions, Extent, rehearse};

/// What is due is looked for so many times in a period,
const CHECKS_PER_PERIOD: u32 = 10;

/// and once in so long at least.
const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Files of a drill.
const SAMPLE: u64 = 20;

/// Their bytes: what a month can spare on a slow line.
const BYTES: u64 = 2 << 30;

/// A drill that could not be held, or whose record another clock outshines, is not held again before this.
const RETRY_INTERVAL: Duration = Duration::from_secs(3_600);

/// Rehearses what is due, one drill at a time.
pub struct Drills {
    engine: Arc<Engine>,
    held: BTreeMap<Site, Instant>,
    checked: Instant,
}

impl Drills {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), held: BTreeMap::new(), checked: Instant::now() }
    }
}

impl Worker for Drills {
    const JOB: Job = Job { name: "drills", activity: "running drills" };

    fn signals(&self) -> Vec<&Signal> {
        self.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.engine;
        let period = Duration::from_millis(engine.core.ask(|node| node.settings().drill_period).await?);
        if period.is_zero() || engine.scrubs.is_busy() {
            return Ok(Next::OnChange);
        }
        let interval = (period / CHECKS_PER_PERIOD).min(MAX_CHECK_INTERVAL);
        if let Some(left) = interval.checked_sub(self.checked.elapsed()) {
            return Ok(Next::Within(left));
        }
        self.checked = Instant::now();
        self.held.retain(|_, at| at.elapsed() < RETRY_INTERVAL.min(period));
        let skip = self.held.keys().cloned().collect();
        if let Some(site) = engine.core.ask(move |node| node.drill_due(&skip)).await? {
            tell(&site, hold(engine, site.clone()).await);
            self.held.insert(site, Instant::now());
        }
        Ok(Next::Within(interval))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().due_check.active
    }
}

async fn hold(engine: &Arc<Engine>, without: Site) -> Result<DrillResult, Failure> {
    // Dropped with this future when the node stops, which ends what still reads.
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    let request =
        DrillOptions { without, extent: Extent::Sample(SAMPLE), most_bytes: Some(BYTES), polite: true };
    rehearse(engine, request, &reporter).await
}

fn tell(site: &Site, outcome: Result<DrillResult, Failure>) {
    match outcome {
        Ok(document) if document.passed => {
            tracing::info!(without = %site, files = document.files_tested, "a drill passed");
        }
        Ok(document) => {
            let (files, failed) = (document.files_tested, document.failed.len());
            tracing::warn!(without = %site, files, failed, "A DRILL FAILED; `safelight status` says more");
        }
        Err(failure) => tracing::warn!(without = %site, "a drill could not be held: {failure}"),
    }
}
