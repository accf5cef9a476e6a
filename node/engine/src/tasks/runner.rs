//! The one loop that all workers run in.

use std::time::Duration;

use futures::future::{BoxFuture, select_all};
use safelight_common::{Failure, Signal, catch_panic, timing};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tracing::Instrument;

use super::health::Entry;
use super::{Health, Job, Next, Worker};

/// A run that fails late must not keep line and processor busy: the pause after it is so many times as long as it took.
const FAILURE_COST_FACTOR: u32 = 4;
/// A change may mend what failed, so it ends a backoff of which this part has passed.
const EARLY_RETRY_DIVISOR: u32 = 8;

impl Health {
    /// Runs a worker until it ends or the future is dropped.
    pub fn run<W: Worker>(&self, worker: W) -> BoxFuture<'static, ()> {
        let signals = worker.signals().into_iter().cloned().collect();
        self.run_boxed(W::JOB, Box::new(worker), signals)
    }

    fn run_boxed(
        &self,
        job: Job,
        worker: Box<dyn DynWorker>,
        signals: Vec<Signal>,
    ) -> BoxFuture<'static, ()> {
        let entry = self.register(job);
        Box::pin(async move { supervise(job, &entry, Box::pin(drive(worker, &signals, &entry))).await })
    }

    /// Runs a task in its span, and notes if it panics.
    pub fn guard(&self, job: Job, task: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        let entry = self.register(job);
        Box::pin(async move { supervise(job, &entry, task).await })
    }
}

async fn supervise(job: Job, entry: &Entry, task: BoxFuture<'_, ()>) {
    let span = tracing::warn_span!(parent: None, "worker", name = %job.name);
    if catch_panic(job.activity, task).instrument(span).await.is_err() {
        entry.note_panic();
    }
}

async fn drive(mut worker: Box<dyn DynWorker>, signals: &[Signal], entry: &Entry) {
    let mut changes: Vec<_> = signals.iter().map(Signal::subscribe).collect();
    loop {
        changes.iter_mut().for_each(watch::Receiver::mark_unchanged);
        let begun = Instant::now();
        let outcome = worker.work().await;
        let cost = begun.elapsed();
        let failures = entry.note_run(outcome.as_ref().err());
        match outcome {
            Ok(Next::Now) => tokio::task::yield_now().await,
            Ok(Next::OnChange) => wait(&mut changes, worker.pause(cost), Duration::MAX).await,
            Ok(Next::Within(most)) => wait(&mut changes, worker.pause(cost), most).await,
            Ok(Next::After(delay)) => sleep(delay).await,
            Ok(Next::Never) => return,
            Err(_) => {
                let backoff = backoff(failures);
                let least = timing().pause(backoff / EARLY_RETRY_DIVISOR, cost * FAILURE_COST_FACTOR);
                wait(&mut changes, least.max(worker.pause(cost)), backoff).await;
            }
        }
    }
}

fn backoff(failures: u32) -> Duration {
    timing().first_retry.saturating_mul(2_u32.saturating_pow(failures - 1)).min(timing().max_retry)
}

/// Waits for a change or for `most`, and in either case for `least`. Without a change the task wakes only once.
async fn wait(changes: &mut [watch::Receiver<u64>], least: Duration, most: Duration) {
    let earliest = Instant::now() + least;
    if changes.is_empty() {
        sleep(most).await;
    } else {
        let _ = timeout(most, select_all(changes.iter_mut().map(|change| Box::pin(change.changed())))).await;
    }
    if Instant::now() < earliest {
        tokio::time::sleep_until(earliest).await;
    }
}

/// A [`Worker`] behind a pointer, so that the loop is compiled once.
trait DynWorker: Send {
    fn work(&mut self) -> BoxFuture<'_, Result<Next, Failure>>;
    fn pause(&self, cost: Duration) -> Duration;
}

impl<W: Worker> DynWorker for W {
    fn work(&mut self) -> BoxFuture<'_, Result<Next, Failure>> {
        Box::pin(Worker::work(self))
    }

    fn pause(&self, cost: Duration) -> Duration {
        <W as Worker>::pause(cost)
    }
}
