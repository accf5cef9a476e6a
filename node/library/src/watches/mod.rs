//! Watched folders and cards: their settings, and how each fares.

mod shared;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, RawPath, Signal, Step, blocking, notice};
use safelight_core::shown::quoted;
use safelight_store::Store;
use safelight_store::db::folders::FolderId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

pub use self::shared::{Census, Share, Shared};
pub(crate) use self::shared::{FormerDrive, Lacking};
use crate::naming::template::Template;
use crate::tally::FileTally;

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
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excluded: Vec<Excluded>,
}

/// What the owner leaves out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Excluded {
    /// In the syntax of gitignore.
    pub pattern: String,
    /// The working or watched folder that it holds for; null for all.
    #[serde(default)]
    pub folder: Option<String>,
}

impl Excluded {
    /// Whether the pattern asks for files that would otherwise be left out.
    pub fn is_inclusion(&self) -> bool {
        self.pattern.starts_with('!')
    }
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
    /// Each job in it is a shoot, and `shoot` is only a label.
    #[serde(default)]
    pub shoot_per_folder: bool,
}

impl WatchedFolder {
    /// Each job in it is a shoot.
    pub fn of_jobs(path: &Path) -> Self {
        Self {
            shoot: safelight_platform::device::label(path),
            path: path.to_owned().into(),
            name_template: None,
            shoot_per_folder: true,
        }
    }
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

    /// The working folder and the watched ones, as they were added.
    pub fn protected(store: &Store) -> Vec<PathBuf> {
        let working = safelight_engine::settings::working_folder(store);
        let watched = Self::of(store).folders.into_iter().map(|one| one.path.as_path().to_owned());
        working.clone().into_iter().chain(watched.filter(|path| Some(path) != working.as_ref())).collect()
    }

    pub fn patterns_of(self, folder: &Path) -> Vec<String> {
        let own = self
            .excluded
            .into_iter()
            .filter(|one| one.folder.as_ref().is_none_or(|path| Path::new(path) == folder));
        own.map(|one| one.pattern).collect()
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
    /// When it was last seen, while its drive is unplugged.
    pub unplugged_since_ms: Option<u64>,
    /// Files that went, or went back in time, many at once.
    pub missing: u64,
    /// Its files at the last look, but for those in the backlog.
    pub tally: FileTally,
    /// The waiting files, as of the last scan. They keep this computer catching up.
    pub new_files: u64,
    /// What people are told of: a catalog that is open, files that were set aside, a moment that was not written down.
    pub notes: Vec<Notice>,
}

impl WatchState {
    /// False once the folder was found to be away, or a scan has failed.
    pub fn is_scanned(&self) -> bool {
        self.problem.is_none() && self.unplugged_since_ms.is_none()
    }
}

/// What is known of all that is watched while the node runs.
#[derive(Default)]
pub struct Watches {
    pub(crate) courses: Mutex<BTreeMap<WatchTarget, WatchState>>,
    changing: tokio::sync::Mutex<()>,
    shared: Mutex<BTreeMap<FolderId, Arc<Shared>>>,
    /// Raised when the records of a folder have changed.
    pub(crate) recorded: Signal,
    /// Raised when photos have moved or left in a folder of jobs.
    pub regrouped: Signal,
    /// Why the journal does not take such changes.
    pub unwritten: Mutex<Option<Notice>>,
    /// Where the folders that other studios protect were last found on this computer's drives and shares.
    pub of_other_studios: Mutex<BTreeSet<PathBuf>>,
    /// Raised when something else is to be watched.
    pub changed: Signal,
    /// Raised when the number of [new files](Self::new_files) has changed.
    pub new_files_changed: Signal,
    /// Changes when somebody waits for the edits that are gathered.
    pub(crate) hurry: watch::Sender<()>,
    /// The folders that have such edits.
    pub(crate) gathering: watch::Sender<BTreeSet<PathBuf>>,
    /// What was gathered before the last stop and cannot be read.
    pub(crate) unreadable_saves: Mutex<BTreeSet<PathBuf>>,
}

impl Watches {
    pub(crate) fn shared(&self, folder: FolderId) -> Arc<Shared> {
        Arc::clone(self.shared.lock().entry(folder).or_default())
    }

    /// Where the folder that was added as `path` is.
    pub fn now_at(&self, path: &Path) -> PathBuf {
        self.shared(FolderId::of(path)).moved_to.lock().clone().unwrap_or(path.to_owned())
    }

    pub fn has_missing(&self) -> bool {
        self.courses.lock().values().any(|course| course.missing > 0)
    }

    /// The [new files](WatchState::new_files) of the folders that are being scanned. Those of other folders are in the backlog.
    pub fn new_files(&self) -> u64 {
        self.courses.lock().values().filter(|course| course.is_scanned()).map(|course| course.new_files).sum()
    }

    pub fn course(&self, subject: &WatchTarget) -> WatchState {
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

    /// Notes how many files are still missing in a folder.
    pub fn note_missing(&self, folder: WatchTarget, files: u64) {
        self.courses.lock().entry(folder).or_default().missing = files;
    }

    /// One sentence for each thing that is wrong. They may name files.
    pub fn warnings(&self) -> Vec<Notice> {
        let mut warnings = Vec::new();
        for (subject, course) in self.courses.lock().iter() {
            warnings.extend(course.problem.as_ref().map(|why| match subject {
                WatchTarget::Folder(folder) => {
                    notice!("watched-folder", "The watched folder {}: {}", folder, why)
                }
                WatchTarget::Working => {
                    notice!("working-folder", "Edits in the working folder are not being backed up: {}", why)
                }
                WatchTarget::Recent => {
                    notice!("recent-shoot", "A recent shoot is incomplete in the working folder: {}", why)
                }
                WatchTarget::Cards => {
                    notice!(
                        "card-not-taken",
                        "Your memory card was not imported, so keep it. Import it again: {}. The reason is: {}",
                        Step::Ingest,
                        why
                    )
                }
            }));
            warnings.extend(course.notes.iter().cloned());
            let watched =
                if let WatchTarget::Folder(path) = subject { Some(self.now_at(path)) } else { None };
            warnings
                .extend((course.missing > 0).then(|| missing_question(course.missing, watched.as_deref())));
        }
        warnings.extend(self.unreadable_saves.lock().iter().map(|path| unreadable_save(path)));
        warnings
    }

    pub(crate) fn note(&self, subject: WatchTarget, news: WatchState) {
        let mut courses = self.courses.lock();
        let course = courses.entry(subject).or_default();
        if course.new_files != news.new_files {
            self.new_files_changed.raise();
        }
        *course = WatchState { taken: course.taken + news.taken, ..news };
    }
}

fn unreadable_save(path: &Path) -> Notice {
    notice!(
        "edit-unreadable",
        "A pending edit on this computer cannot be read. Your files are backed up as they are now, but an \
         earlier version of one may be missing. Check this computer's disk, then delete {} and restart Safelight",
        public(&path.display())
    )
}

/// The question for the owner after many files have gone from the working folder, or from a `watched` one.
pub fn missing_question(files: u64, watched: Option<&Path>) -> Notice {
    if let Some(folder) = watched {
        let path = quoted(folder.display().to_string());
        return notice!(
            "folder-files-missing",
            "{} missing in {}, or changed unexpectedly. They are still in your backup. To put them back: {}. If \
             you meant it, or the folder has your newest work: {}",
            public(&counted(files, "file is", "files are")),
            folder,
            Step::RefillFolder { path: path.clone() },
            Step::ForgetInFolder { path }
        );
    }
    notice!(
        "working-files-missing",
        "{} missing in the working folder, or changed unexpectedly. They are still in your backup. To put them \
         back: {}. If you meant it, or the folder has your newest work: {}",
        public(&counted(files, "file is", "files are")),
        Step::RestoreWorking,
        Step::ForgetWorking
    )
}
