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
use safelight_library::workers::scan_polled_folders;
use safelight_proto::id::NodeId;
use safelight_proto::limit;
use safelight_proto::record::BacklogCounts;

use crate::recover::former::former_studios;

/// The pause after a count is so many times as long as the count.
const PAUSE_FACTOR: u32 = 20;
/// How long a computer that stops stays connected after its last report.
const FAREWELL: Duration = Duration::from_millis(500);
/// The wait for a last scan of shares. The whole stop has to fit into systemd's 30 seconds.
const LAST_SCAN_TIMEOUT: Duration = Duration::from_secs(8);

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
    const JOB: Job =
        Job { name: "backlog-report", activity: "reporting unsaved files to your other computers" };

    fn signals(&self) -> Vec<&Signal> {
        let Library { backlog, watches, .. } = &*self.library;
        // A takeover raises `watches.changed`.
        vec![&backlog.changed, &watches.new_files_changed, &watches.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.library.engine;
        let said = studio_report(engine).await?;
        let now = counts(&self.library);
        let since = self.differs_since.unwrap_or_else(Instant::now);
        let left = delay(said.backlog, now).saturating_sub(since.elapsed());
        self.differs_since = (!left.is_zero()).then_some(since);
        let backlog = if left.is_zero() { now } else { said.backlog };
        let report = StudioReport { backlog, predecessors: predecessors(engine, &said) };
        if report != said {
            publish_studio_report(engine, report).await?;
        }
        Ok(if !left.is_zero() {
            Next::Within(left)
        } else if now.under_way > 0 {
            // New files also end without a signal, when their folder is no longer watched.
            Next::Within(timing().backlog_lasting)
        } else {
            Next::OnChange
        })
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().debounce, cost * PAUSE_FACTOR)
    }
}

/// Publishes the counts without the usual delay, because this computer is about to stop.
pub async fn report_before_stop(library: &Arc<Library>) {
    // The system may end the process during the scan, so what is known already goes out first.
    report_briefly(library).await;
    if tokio::time::timeout(LAST_SCAN_TIMEOUT, scan_polled_folders(library)).await.is_err() {
        tracing::debug!("the last scan of a folder did not end before the stop");
    }
    report_briefly(library).await;
}

async fn report_briefly(library: &Library) {
    // The core takes nothing while its disk is full, and that must not hold up the stop.
    if !matches!(tokio::time::timeout(FAREWELL * 4, report_now(library)).await, Ok(Ok(()))) {
        tracing::debug!("the others hear of this computer's backlog after its next start");
    }
}

async fn report_now(library: &Library) -> Result<(), Failure> {
    let engine = &library.engine;
    let said = studio_report(engine).await?;
    let mut backlog = counts(library);
    // A short run would otherwise leave the others waiting for files that nobody has seen.
    let unscanned = library.backlog.unscanned_folders().min(backlog.under_way);
    backlog.files -= unscanned;
    backlog.under_way -= unscanned;
    if backlog != said.backlog && (backlog.files > 0 || unscanned == 0) {
        publish_studio_report(engine, StudioReport { backlog, ..said }).await?;
        // No peer acknowledges a record, so it only gets a moment to leave.
        tokio::time::sleep(FAREWELL).await;
    }
    Ok(())
}

fn counts(library: &Library) -> BacklogCounts {
    // A file goes from the new ones into the backlog, so this order cannot miss it.
    let new_files = library.watches.new_files();
    let BacklogDoc { files, under_way, .. } = library.backlog.document(None);
    BacklogCounts { files: files + new_files, under_way: under_way + new_files }
}

/// How long new counts wait. Every member writes each record down, so a save that is soon stored must cause none.
fn delay(said: BacklogCounts, now: BacklogCounts) -> Duration {
    // Files are counted twice for a moment when they stop being under way, so the count after that must not wait.
    let has_settled = said.under_way > 0 && now.under_way == 0;
    if now == said || now.files == 0 || has_settled || now.needs_owner() != said.needs_owner() {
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
