//! Watched folders and cards: their settings, and how each fares.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, RawPath, Signal, Step, blocking, notice};
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::backlog::Backlog;
use crate::naming::template::Template;
use crate::tally::{Fate, FileTally};

/// Most folders that one node watches.
pub const MAX_WATCHED: usize = 64;

/// How long gathered edits are waited for.
const SENDING: Duration = Duration::from_secs(30);
/// Under which [`WatchSettings`] stands in the store.
pub const KEY: &str = "watching";

/// The folders and cards that this node watches.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct WatchSettings {
    pub folders: Vec<WatchedFolder>,
    pub cards: Option<CardWatch>,
}

/// A folder that is watched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WatchedFolder {
    /// A folder on the node's machine, absolute.
    pub path: RawPath,
    /// The shoot that its files go to.
    pub shoot: String,
    /// Their names in the working folder; without it they get no copy there.
    #[serde(default)]
    pub name_template: Option<Template>,
}

/// Memory cards are taken in when they are plugged in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CardWatch {
    /// The shoot that they go to; null for one that is named after the day.
    pub shoot: Option<String>,
}

impl WatchSettings {
    pub fn of(store: &Store) -> Self {
        store.document(KEY)
    }

    /// Changes it durably, and puts it to work.
    pub async fn change(
        watches: &Watches,
        store: &Arc<Store>,
        change: impl FnOnce(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let _alone = watches.changing.lock().await;
        let (mut watching, store) = (Self::of(store), Arc::clone(store));
        change(&mut watching)?;
        blocking(move || store.keep_document(KEY, &watching)).await?;
        watches.changed.raise();
        Ok(())
    }
}

/// Identifies one thing that is watched.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum WatchTarget {
    Folder(PathBuf),
    Working,
    Recent,
    Cards,
}

/// State of one watched target.
#[derive(Debug, Clone, Default)]
pub struct WatchState {
    /// Files taken in, since this node started.
    pub taken: u64,
    /// What is wrong with it as a whole; single files are in the backlog.
    pub problem: Option<Notice>,
    /// Files that went from the working folder many at once.
    pub missing: u64,
    /// Its files at the last look, but for those in the backlog.
    pub tally: FileTally,
    /// What people are told of: a catalog that is open, files that were set aside, a moment that was not written down.
    pub notes: Vec<Notice>,
}

impl WatchState {
    /// How a watched folder or the working folder fares, with its files in the backlog.
    pub fn of_folder(watches: &Watches, backlog: &Backlog, subject: &WatchTarget) -> Self {
        let mut course = watches.course(subject);
        for (path, gap) in backlog.gaps(&subject.inlet()) {
            let fate = if gap.is_left_out {
                Fate::LeftOut("by your choice")
            } else if gap.is_under_way {
                Fate::Waiting
            } else {
                course.problem.get_or_insert_with(|| notice!("{}: {}", path, gap.reason));
                Fate::Failed
            };
            course.tally.count(fate, gap.files);
        }
        course
    }
}

impl WatchTarget {
    /// For a watched folder or the working folder.
    pub(crate) fn inlet(&self) -> Inlet {
        match self {
            Self::Folder(path) => Inlet::Watched(path.display().to_string()),
            _ => Inlet::Working,
        }
    }
}

/// What is known of all that is watched while the node runs.
#[derive(Default)]
pub struct Watches {
    pub(crate) courses: Mutex<BTreeMap<WatchTarget, WatchState>>,
    changing: tokio::sync::Mutex<()>,
    /// Held while changes in the working folder are taken in.
    pub(crate) working_round: tokio::sync::Mutex<()>,
    /// Raised when something else is to be watched.
    pub changed: Signal,
    /// Changes when somebody waits for the edits that are gathered.
    pub(crate) hurry: watch::Sender<()>,
    /// The folders that have such edits.
    pub(crate) gathering: watch::Sender<BTreeSet<PathBuf>>,
    /// What was gathered before the last stop and cannot be read.
    pub(crate) unreadable_saves: Mutex<BTreeSet<PathBuf>>,
}

impl Watches {
    pub(crate) fn course(&self, subject: &WatchTarget) -> WatchState {
        self.courses.lock().get(subject).cloned().unwrap_or_default()
    }

    /// Has the gathered edits taken in now, and waits for that. Those that cannot be stay in the backlog.
    pub async fn send_gathered(&self) {
        let mut gathering = self.gathering.subscribe();
        self.hurry.send_replace(());
        if tokio::time::timeout(SENDING, gathering.wait_for(BTreeSet::is_empty)).await.is_err() {
            tracing::debug!("some edits are still only on this computer");
        }
    }

    /// Notes how many files are still missing in the working folder.
    pub fn note_missing(&self, files: u64) {
        self.courses.lock().entry(WatchTarget::Working).or_default().missing = files;
    }

    /// One sentence for each thing that is wrong. They may name files.
    pub fn warnings(&self) -> Vec<Notice> {
        let mut warnings = Vec::new();
        for (subject, course) in self.courses.lock().iter() {
            warnings.extend(course.problem.as_ref().map(|why| match subject {
                WatchTarget::Folder(folder) => {
                    notice!("watched-folder", "the watched folder {}: {}", folder, why)
                }
                WatchTarget::Working => {
                    notice!("working-folder", "edits in the working folder are not taken in: {}", why)
                }
                WatchTarget::Recent => {
                    notice!("recent-shoot", "a recent shoot is not whole in the working folder: {}", why)
                }
                WatchTarget::Cards => {
                    notice!(
                        "card-not-taken",
                        "keep your memory card, and take it in with `{}`: {}",
                        Step::Ingest,
                        why
                    )
                }
            }));
            warnings.extend(course.notes.iter().cloned());
            warnings.extend((course.missing > 0).then(|| missing_question(course.missing)));
        }
        warnings.extend(self.unreadable_saves.lock().iter().map(|path| unreadable_save(path)));
        warnings
    }

    pub(crate) fn note(&self, subject: WatchTarget, news: WatchState) {
        let mut courses = self.courses.lock();
        let course = courses.entry(subject).or_default();
        *course = WatchState { taken: course.taken + news.taken, ..news };
    }
}

fn unreadable_save(path: &Path) -> Notice {
    notice!(
        "edit-unreadable",
        "an edit that waited on this computer cannot be read. Your files are backed up as they are now, but an earlier version of one may be missing. Check this computer's disk, then delete {} and restart Safelight",
        public(&path.display())
    )
}

/// The question for the owner after many files have gone from the working folder.
pub fn missing_question(files: u64) -> Notice {
    notice!(
        "working-files-missing",
        "{} missing in the working folder; nothing was deleted in the library. Bring them back with `{}`, or say `{}` if you meant it",
        public(&counted(files, "file is", "files are")),
        Step::RestoreWorking,
        Step::ForgetWorking
    )
}
