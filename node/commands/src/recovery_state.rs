//! How far a recovery is. Its workers write this, and `status` and a waiting command read it.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use safelight_common::units::plain;
use safelight_common::{Notice, Progress, RawPath, notice};
use safelight_store::Store;
use serde::Deserialize;

/// Beyond this, the oldest notices are dropped.
const MAX_NOTICES: usize = 256;

/// The settings document that lists the restores which continue after a restart.
pub(crate) const FILLING_JOBS: &str = "recovery-folders";
/// A shorter measurement of the restore's speed is too uneven for an estimate.
const MIN_MEASURING_TIME: Duration = Duration::from_secs(20);

/// Whether a recovery is restoring `folder`.
pub(crate) fn is_filling(store: &Store, folder: &Path) -> bool {
    #[derive(Deserialize)]
    struct Job {
        folder: RawPath,
    }
    store.document::<Vec<Job>>(FILLING_JOBS).iter().any(|job| job.folder.as_path() == folder)
}

#[derive(Default)]
pub(crate) struct RecoveryState {
    /// The folders that are being filled, and those whose restore has stopped.
    folders: BTreeMap<PathBuf, FolderState>,
    /// The owner's next steps.
    pub steps: Vec<Notice>,
    /// The restores' notices that no command has shown yet.
    pub notices: VecDeque<Notice>,
    /// False until the worker has computed `steps` for the first time since the start.
    pub has_steps: bool,
    /// The first time that the running restore was measured, and the bytes that were left then.
    first_sample: Option<(Instant, u64)>,
}

enum FolderState {
    /// The activity in words, and in figures once there are any.
    Running(String, Option<Progress>),
    Stopped(Notice),
}

impl RecoveryState {
    pub fn show(&mut self, folder: &Path, activity: &str, progress: Option<Progress>) {
        self.folders.insert(folder.to_owned(), FolderState::Running(activity.to_owned(), progress));
    }

    /// Ends the work on `folder`. A `problem` stays in `status` until it is tried again.
    pub fn end(&mut self, folder: &Path, problem: Option<Notice>) {
        self.folders.remove(folder);
        self.first_sample = None;
        self.folders.extend(problem.map(|problem| (folder.to_owned(), FolderState::Stopped(problem))));
    }

    /// The restore's average speed since the first call, or `None` while that is not known.
    pub fn bytes_per_second(&mut self, bytes_left: u64, now: Instant) -> Option<u64> {
        let (since, left_then) = *self.first_sample.get_or_insert((now, bytes_left));
        let elapsed = now.duration_since(since);
        let speed = left_then.saturating_sub(bytes_left) / elapsed.as_secs().max(1);
        (elapsed >= MIN_MEASURING_TIME && speed > 0).then_some(speed)
    }

    pub fn set_steps(&mut self, steps: Vec<Notice>) {
        self.steps = steps;
        self.has_steps = true;
    }

    pub fn add_notice(&mut self, notice: Notice) {
        if self.notices.len() == MAX_NOTICES {
            self.notices.pop_front();
        }
        self.notices.push_back(notice);
    }

    /// One warning for each folder.
    pub fn of_folders(&self) -> Vec<Notice> {
        let describe = |(folder, state): (&PathBuf, &FolderState)| match state {
            FolderState::Running(activity, _) => notice!(
                "recovery-goes-on",
                "The recovery into {} is running. Current step: {}",
                plain(&folder.display().to_string()),
                activity.clone()
            ),
            FolderState::Stopped(problem) => problem.clone(),
        };
        self.folders.iter().map(describe).collect()
    }

    /// The sum over the jobs that are being restored now.
    pub fn progress(&self) -> Progress {
        let mut sum = Progress { phase: "restoring your folders".into(), ..Progress::default() };
        for state in self.folders.values() {
            match state {
                FolderState::Running(_, Some(progress)) => {
                    sum.bytes_done += progress.bytes_done;
                    sum.files_done += progress.files_done;
                    sum.note = sum.note.or(progress.note.clone());
                }
                FolderState::Running(activity, None) => sum.note = Some(activity.clone()),
                FolderState::Stopped(_) => {}
            }
        }
        sum
    }
}
