//! Tells the other computers how many files of this studio are not backed up, and which studios it replaces.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing, wall_millis};
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::housekeeping::{StudioReport, publish_studio_report, studio_report};
use safelight_library::Library;
use safelight_library::backlog::BacklogDoc;
use safelight_library::journal::lineage;
use safelight_proto::id::NodeId;
use safelight_proto::limit;
use safelight_proto::record::BacklogCounts;

use crate::recover::former::former_studios;

pub struct BacklogReport {
    library: Arc<Library>,
    /// Since when the counts differ from the published ones.
    differs_since: Option<Instant>,
}

impl BacklogReport {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), differs_since: None }
    }
}

impl Worker for BacklogReport {
    const JOB: Job = Job { name: "backlog-report", activity: "telling others what is not backed up" };

    fn signals(&self) -> Vec<&Signal> {
        // A takeover raises the second.
        vec![&self.library.backlog.changed, &self.library.watches.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        let said = studio_report(engine).await?;
        let BacklogDoc { files, under_way, .. } = self.library.backlog.document(None);
        let now = BacklogCounts { files, under_way };
        let since = self.differs_since.unwrap_or_else(Instant::now);
        let left = delay(said.backlog, now).saturating_sub(since.elapsed());
        self.differs_since = (!left.is_zero()).then_some(since);
        let (backlog, next) =
            if left.is_zero() { (now, Next::OnChange) } else { (said.backlog, Next::Within(left)) };
        let report = StudioReport { backlog, predecessors: predecessors(engine, &said) };
        if report != said {
            publish_studio_report(engine, report).await?;
        }
        Ok(next)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// How long new counts wait. Every member writes each record down, so a save that is soon stored must cause none.
fn delay(said: BacklogCounts, now: BacklogCounts) -> Duration {
    if now == said || now.files == 0 || now.needs_owner() != said.needs_owner() {
        Duration::ZERO
    } else if said.files == 0 {
        timing().backlog_lasting
    } else {
        timing().backlog_recount
    }
}

/// Each keeps the time at which it was first published.
fn predecessors(engine: &Engine, said: &StudioReport) -> Vec<(NodeId, u64)> {
    let dated = |id: NodeId| {
        said.predecessors
            .iter()
            .copied()
            .find(|(known, _)| *known == id)
            .unwrap_or_else(|| (id, wall_millis()))
    };
    let mut former = former_studios(engine);
    // Of several that were silent at the recovery, one may only be on a trip.
    if former.len() > 1 && lineage(&engine.store, engine.me).len() == 1 {
        former.clear();
    }
    former.iter().filter_map(|id| id.parse().ok()).map(dated).take(limit::PREDECESSORS).collect()
}
