//! How each worker fares, for `status`, `doctor` and metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::{Failure, Notice, Step, notice, timing};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Job;

/// Fewer failures in a row are not reported, however long ago the first was.
const MIN_FAILURES: u32 = 3;

/// The workers of this process that run, or that a panic has ended. Clones are the same list.
#[derive(Clone, Default)]
pub struct Health(Arc<Mutex<BTreeMap<u64, Record>>>);

struct Record {
    job: Job,
    runs: u64,
    streak: Option<Streak>,
    has_panicked: bool,
}

/// Failures in a row.
struct Streak {
    count: u32,
    since: Instant,
    last: Failure,
}

/// One kind of background work on this computer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WorkerDoc {
    pub name: String,
    /// The worst state, where each drive, folder or bucket has such a worker.
    pub state: WorkerState,
    /// How often it has woken up since it started.
    pub runs: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WorkerState {
    Ok,
    /// It keeps failing, and goes on trying.
    Failing,
    /// A bug has ended it.
    Stopped,
}

impl Health {
    /// Whether a panic has ended any worker.
    pub fn has_stopped(&self) -> bool {
        self.0.lock().values().any(|record| record.has_panicked)
    }

    /// One warning for each worker that has stopped or keeps failing.
    pub fn warnings(&self) -> Vec<Notice> {
        self.0.lock().values().filter_map(Record::warning).collect()
    }

    /// Sorted by name.
    pub fn documents(&self) -> Vec<WorkerDoc> {
        let mut by_name = BTreeMap::new();
        for record in self.0.lock().values() {
            let name = record.job.name;
            let document = by_name.entry(name).or_insert_with(|| WorkerDoc {
                name: name.into(),
                state: WorkerState::Ok,
                runs: 0,
            });
            document.state = document.state.max(record.state());
            document.runs += record.runs;
        }
        by_name.into_values().collect()
    }

    pub(super) fn register(&self, job: Job) -> Entry {
        let mut records = self.0.lock();
        let id = records.keys().next_back().map_or(0, |last| last + 1);
        records.insert(id, Record { job, runs: 0, streak: None, has_panicked: false });
        Entry { health: self.clone(), id }
    }
}

impl Record {
    fn lasting_failure(&self) -> Option<&Failure> {
        let streak = self.streak.as_ref()?;
        (streak.count >= MIN_FAILURES && streak.since.elapsed() >= timing().failing_after)
            .then_some(&streak.last)
    }

    fn state(&self) -> WorkerState {
        match self.lasting_failure() {
            _ if self.has_panicked => WorkerState::Stopped,
            Some(_) => WorkerState::Failing,
            None => WorkerState::Ok,
        }
    }

    fn warning(&self) -> Option<Notice> {
        let activity = self.job.activity;
        if self.has_panicked {
            return Some(notice!(
                "worker-stopped",
                "A bug in Safelight has stopped this computer from {}. Stored photos are not affected. Restart \
                 Safelight, and please report the bug with `{}`",
                public(&activity),
                Step::SupportBundle
            ));
        }
        let failure = self.lasting_failure()?;
        Some(notice!(
            "worker-failing",
            "This computer has trouble {}. The error is: {}. It keeps trying, and stored photos are not harmed. \
             If you cannot fix the cause, please report it with `{}`",
            public(&activity),
            failure.message,
            Step::SupportBundle
        ))
    }
}

/// A worker's place in the list, which it leaves when this is dropped.
pub(super) struct Entry {
    health: Health,
    id: u64,
}

impl Entry {
    /// Returns the number of failures in a row. A failure that repeats is logged once.
    pub(super) fn note_run(&self, failure: Option<&Failure>) -> u32 {
        let mut records = self.health.0.lock();
        let record = records.get_mut(&self.id).expect("only this entry removes it");
        let before = record.streak.take();
        let count = failure.map_or(0, |_| before.as_ref().map_or(1, |streak| streak.count.saturating_add(1)));
        let since = before.as_ref().map_or_else(Instant::now, |streak| streak.since);
        record.streak = failure.map(|last| Streak { count, since, last: last.clone() });
        record.runs += 1;
        drop(records);
        if before.as_ref().map(|streak| &streak.last) != failure {
            match failure {
                // The log goes into support bundles; `status` has the whole sentence.
                Some(failure) => tracing::warn!(
                    code = failure.code,
                    "failed, and is tried again: {}",
                    failure.message.redacted()
                ),
                None => tracing::info!("works again"),
            }
        }
        count
    }

    pub(super) fn note_panic(&self) {
        self.health.0.lock().entry(self.id).and_modify(|record| record.has_panicked = true);
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.health.0.lock().retain(|id, record| *id != self.id || record.has_panicked);
    }
}
