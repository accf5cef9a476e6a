//! How far a recovery is. Its workers write this, and `status` and a waiting command read it.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use safelight_common::units::plain;
use safelight_common::{Notice, Progress, notice};

/// Beyond this, the oldest notices are dropped.
const MAX_NOTICES: usize = 256;

#[derive(Default)]
pub(crate) struct RecoveryState {
    /// The folders that are being filled, and those whose restore has stopped.
    folders: BTreeMap<PathBuf, FolderState>,
    /// The owner's next steps.
    pub steps: Vec<Notice>,
    /// The restores' notices that no command has shown yet.
    pub notices: VecDeque<Notice>,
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
        self.folders.extend(problem.map(|problem| (folder.to_owned(), FolderState::Stopped(problem))));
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
