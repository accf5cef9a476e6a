//! What a command says before it ends, and what it knows of its caller.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use crate::notice::Notice;
use crate::places::CardContents;

/// How far a command is. Unknown totals are left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Progress {
    /// What is being done, in a word or three: `copying`, `read-back`, `waiting for friend`.
    pub phase: String,
    /// Bytes done in this phase.
    pub bytes_done: u64,
    /// Bytes of this phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes_total: Option<u64>,
    /// Files done in this phase.
    pub files_done: u64,
    /// Files of this phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files_total: Option<u64>,
    /// The time left, where more is known of it than the pace so far tells.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds_left: Option<u64>,
    /// Anything else a person should see now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// Something a command says before it ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Report {
    /// How far it is; a newer one replaces it.
    Progress(Progress),
    /// A sentence that stays.
    Notice(Notice),
}

/// Notices kept until somebody takes them; further ones are counted only.
const MAX_NOTICES: usize = 256;

/// The caller as a command sees it: takes reports, knows the caller's patience, and whether it is still there.
#[derive(Debug, Clone)]
pub struct Reporter {
    pending: Arc<Mutex<Pending>>,
    cancel: CancellationToken,
    patience: Duration,
    /// A restore waits for as long as it takes for holders that have answered since this time, milliseconds since 1970.
    pub outlasts_outages_since: Option<u64>,
    /// Cancelled when the node stops, and not when the caller leaves.
    pub node_stop: CancellationToken,
    /// An ingest leaves the files of its cards here, for a caller that judges them again later.
    pub card: Arc<OnceLock<CardContents>>,
}

/// The other end of a [`Reporter`]. Dropping it cancels the command.
#[derive(Debug)]
pub struct Reports {
    pending: Arc<Mutex<Pending>>,
    cancel: CancellationToken,
}

#[derive(Debug, Default)]
struct Pending {
    progress: Option<Progress>,
    notices: VecDeque<Notice>,
    dropped: u64,
}

impl Reporter {
    /// A reporter and the end that takes its reports. `patience` is how long the caller waits for peers.
    pub fn new(patience: Duration) -> (Self, Reports) {
        Self::under(&CancellationToken::new(), patience)
    }

    /// Like [`Reporter::new`], cancelled with `parent` too.
    pub fn under(parent: &CancellationToken, patience: Duration) -> (Self, Reports) {
        let pending = Arc::<Mutex<Pending>>::default();
        let cancel = parent.child_token();
        let reports = Reports { pending: Arc::clone(&pending), cancel: cancel.clone() };
        (
            Self {
                pending,
                cancel,
                patience,
                outlasts_outages_since: None,
                node_stop: parent.clone(),
                card: Arc::default(),
            },
            reports,
        )
    }

    /// The same caller, for work that takes days.
    pub fn outlasting_outages(&self, since_ms: u64) -> Self {
        Self { outlasts_outages_since: Some(since_ms), ..self.clone() }
    }

    /// Says how far the command is. Cheap: only the newest is kept until it is taken.
    pub fn progress(&self, progress: Progress) {
        self.pending.lock().progress = Some(progress);
    }

    /// Says one sentence that stays.
    pub fn notice(&self, notice: impl Into<Notice>) {
        let mut pending = self.pending.lock();
        match pending.notices.len() < MAX_NOTICES {
            true => pending.notices.push_back(notice.into()),
            false => pending.dropped += 1,
        }
    }

    /// Whether the caller went away or the node stops.
    pub fn is_cancelled(&self) -> bool {
        self.cancel.is_cancelled()
    }

    /// Ends when the caller went away or the node stops.
    pub async fn cancelled(&self) {
        self.cancel.cancelled().await;
    }

    /// How long the caller is ready to wait for peers that do not answer (`--timeout`).
    pub fn patience(&self) -> Duration {
        self.patience
    }
}

impl Reports {
    /// Everything said since the last time: notices in order, then the newest progress.
    pub fn take(&self) -> Vec<Report> {
        let mut pending = self.pending.lock();
        let mut reports: Vec<_> = pending.notices.drain(..).map(Report::Notice).collect();
        if std::mem::take(&mut pending.dropped) > 0 {
            reports.push(Report::Notice("further notices were left out".into()));
        }
        reports.extend(pending.progress.take().map(Report::Progress));
        reports
    }
}

impl Drop for Reports {
    fn drop(&mut self) {
        self.cancel.cancel();
    }
}

/// Default time that commands wait for peers.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_progress_and_every_notice() {
        let (reporter, reports) = Reporter::new(Duration::from_secs(1));
        for files_done in 0..1000 {
            reporter.progress(Progress { files_done, ..Progress::default() });
        }
        reporter.notice("one");
        reporter.notice("two");
        let taken = reports.take();
        assert_eq!(taken[..2], [Report::Notice("one".into()), Report::Notice("two".into())]);
        assert!(matches!(&taken[2], Report::Progress(p) if p.files_done == 999));
        assert!(reports.take().is_empty());
    }

    #[test]
    fn notices_are_bounded_and_the_loss_is_said() {
        let (reporter, reports) = Reporter::new(Duration::ZERO);
        for n in 0..10 * MAX_NOTICES {
            reporter.notice(n.to_string());
        }
        let taken = reports.take();
        assert_eq!(taken.len(), MAX_NOTICES + 1);
        assert!(matches!(taken.last(), Some(Report::Notice(text)) if text.contains("left out")));
    }

    #[test]
    fn a_caller_who_leaves_cancels() {
        let (reporter, reports) = Reporter::new(Duration::ZERO);
        assert!(!reporter.is_cancelled());
        drop(reports);
        assert!(reporter.is_cancelled());
    }
}
