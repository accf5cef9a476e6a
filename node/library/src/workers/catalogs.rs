//! Rebuilds the catalog blobs that no other node gives.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Reporter, Signal, timing};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};

use crate::restore::target::Target;
use crate::restore::work::Work;

/// Fetching a blob is cheaper, and gets so many of `timing().batch`.
const PATIENCE_BATCHES: u32 = 10;

pub struct CatalogRebuilder {
    engine: Arc<Engine>,
    /// How many blobs are missing, and since when that has not changed.
    missing: (usize, Instant),
}

impl CatalogRebuilder {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), missing: (0, Instant::now()) }
    }
}

impl Worker for CatalogRebuilder {
    const JOB: Job = Job { name: "catalogs", activity: "reading lists of files from their pieces" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let (missing, (before, since)) =
            (self.engine.core.ask(|node| node.missing_catalogs()).await?, self.missing);
        if missing != before {
            self.missing = (missing, Instant::now());
        } else if missing > 0 && since.elapsed() >= timing().batch * PATIENCE_BATCHES {
            let (reporter, _reports) = Reporter::new(Duration::ZERO);
            let mut work =
                Work::new(&self.engine, Target::Nowhere, Vec::new(), &reporter, Self::JOB.activity);
            work.polite = true;
            work.rebuild_catalogs().await?;
            self.missing.1 = Instant::now();
        }
        Ok(Next::unless(missing == 0))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}
