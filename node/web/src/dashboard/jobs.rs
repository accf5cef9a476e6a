//! The jobs that people have begun since the node started.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use safelight_commands::Command;
use safelight_commands::accounts::Role;
use safelight_common::{CardContents, Failure, random, wall_millis};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::page::Page;
use super::retry::Sent;
use super::rights;
use super::task::{Task, View};
use crate::access::Visitor;
use crate::api::server::MAX_COMMANDS;
use crate::error::WebError;
use crate::frame::Refusal;
use crate::http::error::ApiError;
use crate::job::Job;

/// Jobs of one person that are remembered after their end, and the JSON of their documents. Both are applied when
/// that person begins another.
const MAX_ENDED: usize = 32;
const MAX_ENDED_BYTES: usize = 2 << 20;

pub struct Begun {
    pub id: String,
    pub title: String,
    pub back: String,
    pub view: View,
    pub by: Visitor,
    pub at_ms: u64,
    pub job: Job,
    /// See [`Reporter::card`].
    pub card: Arc<OnceLock<CardContents>>,
    /// The form that began it, until that has been shown with its error.
    pub form: Mutex<Option<Arc<Sent>>>,
}

impl Begun {
    pub fn url(&self) -> String {
        format!("/jobs/{}", self.id)
    }

    /// The page that it belongs to, with a line that says that it is done.
    pub fn way_back(&self) -> String {
        format!("{}?done={}", self.back, self.id)
    }
}

pub struct Jobs {
    /// The latest first.
    all: Mutex<Vec<Arc<Begun>>>,
    stop: CancellationToken,
    running: TaskTracker,
}

impl Jobs {
    pub fn new(stop: &CancellationToken, running: &TaskTracker) -> Self {
        Self { all: Mutex::default(), stop: stop.clone(), running: running.clone() }
    }

    /// Begins a task, if the visitor may.
    pub async fn start(&self, page: &Page, task: Task, patience: Duration) -> Result<Arc<Begun>, Refusal> {
        let (Task { title, back, command, view }, by) = (task, page.visitor.clone());
        rights::check(&by, &command).await?;
        let (id, app) = (HEXLOWER.encode(&random::<8>().map_err(Failure::from)?), Arc::clone(page.app()));
        let mut all = self.all.lock();
        let (mut running, mut ended, mut bytes) = (0, 0, 0);
        all.retain(|begun| {
            if begun.by.name != by.name || begun.job.exit().is_none() {
                running += usize::from(begun.by.name == by.name);
                return true;
            }
            (ended, bytes) = (ended + 1, bytes + begun.job.document_bytes());
            ended <= MAX_ENDED && bytes <= MAX_ENDED_BYTES
        });
        if running >= MAX_COMMANDS {
            return Err(Failure::from(ApiError::Busy { most: MAX_COMMANDS }).into());
        }
        let mut card = Arc::default();
        let job = Job::start(&self.stop, patience, |mut reporter| {
            reporter.node_stop = self.stop.clone();
            reporter.outlasts_outages_since =
                matches!(command, Command::RestoreEverything(_)).then(wall_millis);
            card = Arc::clone(&reporter.card);
            self.running.track_future(async move { command.perform(&app, &reporter).await })
        });
        let form = Mutex::new(page.sent.clone().filter(|sent| sent.has_fields()));
        all.insert(0, Arc::new(Begun { id, title, back, view, by, at_ms: wall_millis(), job, card, form }));
        Ok(Arc::clone(&all[0]))
    }

    /// Owners see all jobs, others their own: a job may have made an invite or a link.
    pub fn seen_by(&self, visitor: &Visitor) -> Vec<Arc<Begun>> {
        let may_see = |by: &Visitor| {
            visitor.role == Role::Owner || (by.name == visitor.name && by.role <= visitor.role)
        };
        let all = self.all.lock();
        all.iter().filter(|begun| may_see(&begun.by)).cloned().collect()
    }

    pub fn find(&self, visitor: &Visitor, id: &str) -> Result<Arc<Begun>, Refusal> {
        Ok(self.seen_by(visitor).into_iter().find(|begun| begun.id == id).ok_or(WebError::NoSuchJob)?)
    }
}
