//! Work that goes on when the browser has gone, and how far it is.

use std::convert::Infallible;
use std::time::Duration;

use axum::response::sse::{Event, KeepAlive};
use axum::response::{IntoResponse, Response, Sse};
use safelight_common::progress::Estimate;
use safelight_common::{Document, Exit, Failure, Notice, Outcome, Progress, Report, Reporter, Reports};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::http::error::ApiError;
use crate::http::line::ErrorBody;

/// Between two looks at what the work reports.
const LOOK: Duration = Duration::from_millis(400);
/// The latest notices are kept.
const MAX_NOTICES: usize = 50;

/// How a job stands. It has ended when it has `done` or `error`.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct JobDoc {
    pub progress: Option<Progress>,
    /// Of the present phase, at its pace so far.
    pub seconds_left: Option<u64>,
    pub notices: Vec<Notice>,
    #[schemars(with = "Option<Outcome>")]
    pub done: Option<Outcome<Document>>,
    pub error: Option<ErrorBody>,
}

impl JobDoc {
    pub fn has_ended(&self) -> bool {
        self.done.is_some() || self.error.is_some()
    }

    pub fn failure(&self) -> Option<Failure> {
        self.error.clone().map(|error| error.failure(Exit::Failed))
    }

    /// Whether there was any news.
    fn hear(&mut self, reports: &Reports, estimate: &mut Estimate) -> bool {
        let (reports, seconds_before) = (reports.take(), self.seconds_left);
        let is_news = !reports.is_empty();
        for report in reports {
            match report {
                Report::Notice(text) => self.notices.push(text),
                Report::Progress(progress) => self.progress = Some(progress),
            }
        }
        self.notices.dedup();
        self.notices.drain(..self.notices.len().saturating_sub(MAX_NOTICES));
        self.seconds_left =
            self.progress.as_ref().and_then(|now| estimate.time_left(now)).map(|left| left.as_secs());
        is_news || self.seconds_left != seconds_before
    }
}

#[derive(Clone)]
pub struct Job {
    state: watch::Receiver<JobDoc>,
    stop: CancellationToken,
}

impl Job {
    /// Begins `work`. `patience` is how long it waits for computers that do not answer.
    pub fn start<F>(stop: &CancellationToken, patience: Duration, work: impl FnOnce(Reporter) -> F) -> Self
    where
        F: Future<Output = Result<Outcome<Document>, Failure>> + Send + 'static,
    {
        let (stop, (told, state)) = (stop.child_token(), watch::channel(JobDoc::default()));
        let (reporter, reports) = Reporter::under(&stop, patience);
        let mut working = tokio::spawn(work(reporter));
        tokio::spawn(async move {
            let mut estimate = Estimate::default();
            let end = loop {
                let ended = tokio::time::timeout(LOOK, &mut working).await;
                told.send_if_modified(|state| state.hear(&reports, &mut estimate));
                if let Ok(end) = ended {
                    break end.unwrap_or_else(|_| Err(ApiError::BrokeOff.into()));
                }
            };
            told.send_modify(|state| match end {
                Ok(outcome) => state.done = Some(outcome),
                Err(failure) => state.error = Some(failure.into()),
            });
        });
        Self { state, stop }
    }

    pub fn now(&self) -> JobDoc {
        self.state.borrow().clone()
    }

    pub fn document_bytes(&self) -> usize {
        self.state.borrow().done.as_ref().map_or(0, |done| done.document.json().len())
    }

    /// How it ended; nothing while it runs.
    pub fn exit(&self) -> Option<Exit> {
        let state = self.state.borrow();
        state.has_ended().then(|| state.done.as_ref().map_or(Exit::Failed, |done| done.exit))
    }

    /// Waits for its end, but no longer than `time`.
    pub async fn exit_within(&self, time: Duration) -> Option<Exit> {
        drop(tokio::time::timeout(time, self.state.clone().wait_for(JobDoc::has_ended)).await);
        self.exit()
    }

    /// It ends at its next safe point.
    pub fn stop(&self) {
        self.stop.cancel();
    }

    /// How it stands now and after each change, as server-sent events.
    pub fn events(&self) -> Response {
        let mut state = self.state.clone();
        state.mark_changed();
        let events = futures::stream::unfold(state, |mut state| async move {
            state.changed().await.ok()?;
            let event = Event::default().json_data(&*state.borrow_and_update()).ok()?;
            Some((Ok::<_, Infallible>(event), state))
        });
        Sse::new(events).keep_alive(KeepAlive::default()).into_response()
    }
}
