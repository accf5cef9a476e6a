//! What the others are told of a retirement: that it began, and whether the computer still has files to back up or deliveries to withdraw.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::housekeeping::publish_backlog;
use safelight_library::{Library, workers};
use safelight_proto::record::{Body, Leaver, Retired};

use crate::links::recall;

/// Begins a retirement, or takes it back.
pub(crate) async fn say_retired(engine: &Arc<Engine>, what: Leaver, retired: bool) -> Result<(), Failure> {
    if engine.core.ask(move |node| node.manifest().is_retired(&what)).await? != retired {
        engine.core.settle(Event::Say(vec![Body::Retired(Retired { what, retired })])).await?;
    }
    Ok(())
}

/// Publishes whether this computer has a backlog, while it is being retired.
pub struct Departure {
    library: Arc<Library>,
    /// When the retirement began or a backlog was last found; `None` while the computer stays.
    busy_at: Option<Instant>,
}

impl Departure {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), busy_at: None }
    }
}

impl Worker for Departure {
    const JOB: Job = Job { name: "departure", activity: "checking whether it can be retired" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.library.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        if !engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await? {
            if self.busy_at.take().is_some() {
                publish_backlog(engine, None).await?;
            }
            return Ok(Next::OnChange);
        }
        let is_all_withdrawn = recall::still_open(engine).await.is_ok_and(|open| open.is_empty());
        let has_backlog = workers::has_backlog(&self.library) || !is_all_withdrawn;
        let busy_at = self.busy_at.filter(|_| !has_backlog).unwrap_or_else(Instant::now);
        self.busy_at = Some(busy_at);
        if has_backlog || busy_at.elapsed() >= timing().departure_lull {
            publish_backlog(engine, Some(has_backlog)).await?;
        }
        Ok(Next::Within(timing().due_check.active))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().due_check.active
    }
}
