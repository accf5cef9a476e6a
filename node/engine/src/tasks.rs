//! A node's background tasks, and those of them that a bug has ended.

use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::{Advice, Step, Verdict, advice, catch_panic};
use tokio::task::JoinSet;

/// The tasks that run as long as the node does.
///
/// A panic ends one task and not the node: photos must still come back from a node whose packing, say, has a bug.
pub struct Tasks {
    running: JoinSet<()>,
    crashes: Crashes,
}

impl Tasks {
    pub(crate) fn new(crashes: Crashes) -> Self {
        Self { running: JoinSet::new(), crashes }
    }

    /// Starts a task. `job` completes "stopped this computer from …".
    pub fn spawn(&mut self, job: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        self.running.spawn(self.crashes.clone().guard(job, task));
    }

    /// Aborts all tasks and waits for them to end.
    pub(crate) async fn shutdown(&mut self) {
        self.running.shutdown().await;
    }
}

/// The jobs whose task has panicked since the node started.
#[derive(Clone, Default)]
pub struct Crashes(Arc<Mutex<Vec<&'static str>>>);

impl Crashes {
    /// Runs a task, and notes if it panics.
    pub async fn guard(self, job: &'static str, task: impl Future<Output = ()>) {
        if catch_panic(job, task).await.is_err() {
            self.0.lock().push(job);
        }
    }

    /// Nobody can tell what a task that has ended leaves undone, so then nothing is called safe.
    pub fn verdict(&self) -> Verdict {
        if self.0.lock().is_empty() { Verdict::Safe } else { Verdict::AtRisk }
    }

    /// One warning for each.
    pub fn warnings(&self) -> Vec<Advice> {
        let warning = |job| {
            advice!(
                "a bug in Safelight has stopped this computer from {job}. What is stored stays stored. Restart Safelight, \
                 and please report it with `{}`",
                Step::SupportBundle
            )
        };
        self.0.lock().iter().map(warning).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_task_that_panics_is_warned_of() {
        let crashes = Crashes::default();
        let mut tasks = Tasks::new(crashes.clone());
        tasks.spawn("ending by itself", async {});
        tasks.spawn("checking its drives", async { panic!("a bug") });
        while tasks.running.join_next().await.is_some() {}
        tasks.spawn("waiting", std::future::pending());
        tasks.shutdown().await;
        assert_eq!((crashes.verdict(), Crashes::default().verdict()), (Verdict::AtRisk, Verdict::Safe));
        let [warning] = &crashes.warnings()[..] else { panic!("{:?}", crashes.warnings()) };
        assert!(warning.contains("has stopped this computer from checking its drives"), "{warning:?}");
    }
}
