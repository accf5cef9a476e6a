//! Watches the disk of the data folder.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, NodeError, Signal, blocking, timing};

use crate::context::Engine;
use crate::home_disk::{self, HomeState, LOW, LOW_PART};
use crate::tasks::{Job, Next, Worker};

/// Keeps the reserve whole, and notes in the log how the disk stands.
pub struct HomeCheck {
    engine: Arc<Engine>,
    state: HomeState,
}

impl HomeCheck {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), state: HomeState::Ok }
    }
}

impl Worker for HomeCheck {
    const JOB: Job = Job { name: "home", activity: "checking free space for its data folder" };

    fn signals(&self) -> Vec<&Signal> {
        self.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let next = Next::Within(self.engine.period(timing().drive_check));
        let engine = Arc::clone(&self.engine);
        let checked = blocking(move || {
            let home = engine.home.look(engine.core.is_held_up())?;
            Some((engine.home.reserve.fill(LOW.min(home.total_bytes / LOW_PART)), home))
        });
        let Some((filled, home)) = checked.await else { return Ok(next) };
        if std::mem::replace(&mut self.state, home.state) != home.state {
            match home_disk::warning(&home) {
                Some(warning) => tracing::warn!("{warning}"),
                None => tracing::info!("the disk of the node's home has room again"),
            }
        }
        filled.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
        Ok(next)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().drive_check.active
    }
}
