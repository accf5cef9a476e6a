//! A node's background work. A [`Worker`] does one run at a time; the runner wakes it, backs off and keeps its [`Health`].

mod health;
mod runner;
#[cfg(test)]
mod tests;

use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use tokio::task::JoinSet;

pub use self::health::{Health, WorkerDoc, WorkerState};

/// Names a kind of background work.
#[derive(Debug, Clone, Copy)]
pub struct Job {
    /// For logs, JSON and metrics.
    pub name: &'static str,
    /// For people. It completes "stopped this computer from …".
    pub activity: &'static str,
}

/// When a worker runs again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Next {
    /// At once: more work waits.
    Now,
    /// When one of its signals is raised.
    OnChange,
    /// The same, or after this time.
    Within(Duration),
    /// After this time, whatever changes.
    After(Duration),
    Never,
}

impl Next {
    /// For work that waits for something which raises no signal, such as room on a disk.
    pub fn soon() -> Self {
        Self::Within(timing().batch)
    }

    /// Waits for a change if all is done, and otherwise runs again [soon](Self::soon).
    pub fn unless(is_done: bool) -> Self {
        if is_done { Self::OnChange } else { Self::soon() }
    }
}

pub trait Worker: Send + 'static {
    const JOB: Job;

    /// The changes that may give it work. One that comes during a run causes another.
    fn signals(&self) -> Vec<&Signal>;

    /// Does what is due; first when the worker starts. A failure is logged and retried, and reported if it lasts.
    fn work(&mut self) -> impl Future<Output = Result<Next, Failure>> + Send;

    /// For how long changes are gathered after a run that took `cost`.
    fn pause(_cost: Duration) -> Duration {
        timing().debounce
    }
}

/// The tasks that run as long as the node does.
///
/// A panic ends one task and not the node: photos must still come back from a node whose packing, say, has a bug.
pub struct Tasks {
    running: JoinSet<()>,
    health: Health,
}

impl Tasks {
    pub(crate) fn new(health: Health) -> Self {
        Self { running: JoinSet::new(), health }
    }

    pub fn start(&mut self, worker: impl Worker) {
        self.running.spawn(self.health.run(worker));
    }

    /// Starts a task that needs no waking: it serves a stream of events, or runs once.
    pub fn spawn(&mut self, job: Job, task: impl Future<Output = ()> + Send + 'static) {
        self.running.spawn(self.health.guard(job, Box::pin(task)));
    }

    /// Aborts all tasks and waits for them to end.
    pub(crate) async fn shutdown(&mut self) {
        self.running.shutdown().await;
    }
}
