//! A computer that is being retired tells the others whether it still has files to back up, deliveries to withdraw, or guests.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::housekeeping::publish_backlog;
use safelight_library::workers;
use safelight_proto::record::Leaver;

use crate::app::App;
use crate::guests::document::{GuestDoc, GuestsDoc};
use crate::links::recall;
use crate::takeover::handover::Handover;

/// Publishes whether this computer has a backlog, while it is being retired.
pub struct Departure {
    app: Arc<App>,
    /// When the retirement began or a backlog was last found; `None` while the computer stays.
    busy_at: Option<Instant>,
}

impl Departure {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), busy_at: None }
    }
}

impl Worker for Departure {
    const JOB: Job = Job { name: "departure", activity: "checking whether it can be retired" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.app.engine;
        if !engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await? {
            if self.busy_at.take().is_some() {
                publish_backlog(engine, None).await?;
            }
            return Ok(Next::OnChange);
        }
        let is_all_withdrawn = recall::still_open(engine).await.is_ok_and(|open| open.is_empty());
        // In a move, the new computer learns of guests from the handover, and has to see this one retired to fetch its last changes.
        let keeps_guests = Handover::of(&self.app).is_none()
            && GuestsDoc::of(&self.app.hosting).await.guests.iter().any(GuestDoc::is_needed);
        let has_backlog = workers::has_backlog(&self.app.library) || !is_all_withdrawn || keeps_guests;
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
