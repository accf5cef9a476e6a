//! What is taken in without anybody asking: watched folders, edits in the working folder, cards that are plugged in.
//!
//! Each has a task of its own, so that a share that hangs holds up no other.

mod account;
mod cards;
mod edits;
mod events;
mod folder;
mod look;
mod recent;
mod round;
mod settling;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub use look::is_unfinished;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use settling::USUAL_WAIT;
use tokio::sync::Notify;
use tokio_util::task::AbortOnDropHandle;

use crate::backlog::Inlet;
use crate::blobs::blocking;
use crate::commands::failure::Failure;
use crate::commands::ingest::tally::{Fate, FileTally};
use crate::commands::typed::RawPath;
use crate::naming::template::Template;
use crate::settings::{keep_local, working_folder};
use crate::shell::Shell;
use crate::store::Store;
use crate::units::counted;

/// Most folders that one node watches.
pub const MAX_WATCHED: usize = 64;

/// Under which [`Watching`] stands in the store.
const KEY: &str = "watching";

/// What the owner of this node wants watched.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Watching {
    pub folders: Vec<Watched>,
    pub cards: Option<CardWatch>,
}

/// A folder that is watched.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Watched {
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

impl Watching {
    pub fn of(store: &Store) -> Self {
        store.document(KEY)
    }

    /// Changes it durably, and puts it to work.
    pub async fn change(
        shell: &Shell,
        change: impl FnOnce(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let _alone = shell.watches.changing.lock().await;
        let (mut watching, store) = (Self::of(&shell.store), Arc::clone(&shell.store));
        change(&mut watching)?;
        blocking(move || store.keep_document(KEY, &watching)).await?;
        shell.watches.bell.notify_one();
        Ok(())
    }
}

/// What a course is kept of.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    Folder(PathBuf),
    Working,
    Recent,
    Cards,
}

/// How something that is watched fares.
#[derive(Debug, Clone, Default)]
pub struct Course {
    /// Files taken in, since this node started.
    pub taken: u64,
    /// What is wrong with it as a whole; single files are in the backlog.
    pub problem: Option<String>,
    /// Files that went from the working folder many at once.
    pub missing: u64,
    /// Its files at the last look, but for those in the backlog.
    pub tally: FileTally,
    /// A catalog whose changes wait until its program is closed.
    pub open_catalog: Option<String>,
}

impl Course {
    /// How a watched folder or the working folder fares, with its files in the backlog.
    pub fn of_folder(shell: &Shell, subject: &Subject) -> Self {
        let mut course = shell.watches.course(subject);
        for (path, gap) in shell.backlog.gaps(&subject.inlet()) {
            let fate = if gap.is_left_out {
                Fate::LeftOut("by your choice")
            } else if gap.is_under_way {
                Fate::Waiting
            } else {
                course.problem.get_or_insert_with(|| format!("{path}: {}", gap.reason));
                Fate::Failed
            };
            course.tally.count(fate, gap.files);
        }
        course
    }
}

impl Subject {
    /// For a watched folder or the working folder.
    fn inlet(&self) -> Inlet {
        match self {
            Self::Folder(path) => Inlet::Watched(path.display().to_string()),
            _ => Inlet::Working,
        }
    }
}

/// What is known of all that is watched while the node runs.
#[derive(Default)]
pub struct Watches {
    courses: Mutex<BTreeMap<Subject, Course>>,
    changing: tokio::sync::Mutex<()>,
    /// Rung when something else is to be watched.
    pub bell: Notify,
}

impl Watches {
    fn courses(&self) -> MutexGuard<'_, BTreeMap<Subject, Course>> {
        self.courses.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn course(&self, subject: &Subject) -> Course {
        self.courses().get(subject).cloned().unwrap_or_default()
    }

    /// Notes how many files are still missing in the working folder.
    pub fn note_missing(&self, files: u64) {
        self.courses().entry(Subject::Working).or_default().missing = files;
    }

    /// One sentence for each thing that is wrong. They may name files.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (subject, course) in self.courses().iter() {
            warnings.extend(course.problem.as_ref().map(|why| match subject {
                Subject::Folder(folder) => format!("the watched folder {}: {why}", folder.display()),
                Subject::Working => format!("edits in the working folder are not taken in: {why}"),
                Subject::Recent => format!("a recent shoot is not whole in the working folder: {why}"),
                Subject::Cards => {
                    format!("keep your memory card, and take it in with `safelight ingest`: {why}")
                }
            }));
            warnings.extend(course.open_catalog.as_ref().map(|path| {
                format!("the catalog {path} is open. Its changes are backed up once you close Lightroom")
            }));
            warnings.extend((course.missing > 0).then(|| missing_question(course.missing)));
        }
        warnings
    }

    fn note(&self, subject: Subject, news: Course) {
        let mut courses = self.courses();
        let course = courses.entry(subject).or_default();
        *course = Course { taken: course.taken + news.taken, ..news };
    }
}

/// What people are asked when many files have gone from the working folder.
pub fn missing_question(files: u64) -> String {
    format!(
        "{} missing in the working folder; nothing was deleted in the library. Bring them back with `safelight working \
         restore`, or say `safelight working forget` if you meant it",
        counted(files, "file is", "files are")
    )
}

/// One task, with all that it goes by.
#[derive(Clone, PartialEq, Eq)]
enum Job {
    Folder(Watched),
    Working(PathBuf),
    Recent(Duration),
    Cards(CardWatch),
}

impl Job {
    fn all(store: &Store) -> Vec<Self> {
        let Watching { folders, cards } = Watching::of(store);
        let recent = Some(keep_local(store)).filter(|span| !span.is_zero()).map(Self::Recent);
        let others = [working_folder(store).map(Self::Working), recent, cards.map(Self::Cards)];
        folders.into_iter().map(Self::Folder).chain(others.into_iter().flatten()).collect()
    }

    fn subject(&self) -> Subject {
        match self {
            Self::Folder(folder) => Subject::Folder(folder.path.as_path().to_owned()),
            Self::Working(_) => Subject::Working,
            Self::Recent(_) => Subject::Recent,
            Self::Cards(_) => Subject::Cards,
        }
    }

    async fn run(self, shell: Arc<Shell>) {
        match &self {
            Self::Folder(folder) => {
                folder::keep(&shell, self.subject(), folder.path.as_path(), Some(folder)).await
            }
            Self::Working(path) => folder::keep(&shell, self.subject(), path, None).await,
            Self::Recent(span) => recent::keep(&shell, *span).await,
            Self::Cards(watch) => cards::keep(&shell, watch).await,
        }
    }
}

/// Keeps a task running for all that is to be watched, until the node stops.
pub async fn keep(shell: Arc<Shell>) {
    let mut running: Vec<(Job, AbortOnDropHandle<()>)> = Vec::new();
    loop {
        let mut jobs = Job::all(&shell.store);
        running.retain(|(job, _)| jobs.contains(job));
        shell.watches.courses().retain(|subject, _| running.iter().any(|(job, _)| job.subject() == *subject));
        let folders = jobs.iter().filter(|job| matches!(job, Job::Folder(_) | Job::Working(_)));
        let inlets: Vec<Inlet> = folders.map(|job| job.subject().inlet()).collect();
        shell
            .backlog
            .close(|inlet| matches!(inlet, Inlet::Watched(_) | Inlet::Working) && !inlets.contains(inlet))
            .await;
        jobs.retain(|job| running.iter().all(|(known, _)| known != job));
        let start =
            |job: Job| (job.clone(), AbortOnDropHandle::new(tokio::spawn(job.run(Arc::clone(&shell)))));
        running.extend(jobs.into_iter().map(start));
        shell.watches.bell.notified().await;
    }
}
