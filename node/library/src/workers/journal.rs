//! Keeps the index of the journal up to date, and this computer's histories whole.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};

use crate::journal::mending::mend;
use crate::journal::read_new;

/// The pause after a run is so many times as long as the run.
const PAUSE_FACTOR: u32 = 20;

/// Reads new pages as they arrive.
pub struct JournalReader {
    engine: Arc<Engine>,
    /// The manifest's version when all pages were read.
    done: Option<u64>,
}

impl JournalReader {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), done: None }
    }
}

impl Worker for JournalReader {
    const JOB: Job = Job { name: "journal", activity: "reading the history of folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let version = Some(self.engine.core.ask(|node| node.manifest().version()).await?);
        if self.done != version && !self.engine.home.is_full() {
            let is_whole = read_new(&self.engine).await?;
            mend(&self.engine).await?;
            self.done = version.filter(|_| is_whole);
        }
        Ok(Next::unless(self.done == version))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().debounce, cost * PAUSE_FACTOR)
    }
}
