//! What is taken in without anybody asking: watched folders, edits in the working folder, cards that are plugged in.
//!
//! Each has a task of its own, so that a share that hangs holds up no other.

mod account;
mod bad_copies;
mod cards;
mod catalogs;
pub(super) mod departed;
mod gathered;
mod gathering;
mod hanging;
mod inner_drives;
mod likeness;
mod links;
mod losses;
mod misplaced;
mod moved_jobs;
mod other_drives;
mod pace;
mod pending_work;
mod recent;
mod remarks;
mod renamed;
pub mod restored;
mod resume;
mod round;
mod scanning;
mod shared_folders;
mod storing;
mod unplugged;
mod watcher;

pub use self::losses::LossAlert;
pub use self::moved_jobs::MovedJobs;
pub use self::shared_folders::SharedFolderReport;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, notice};
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_engine::settings::{keep_local, working_folder};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;
use tokio_util::task::AbortOnDropHandle;

use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::folders::alarm::Alarm;
use crate::tally::Fate;
use crate::watches::{self, CardWatch, WatchSettings, WatchState, WatchTarget, WatchedFolder};

const FOLDER: Job = Job { name: "folder", activity: "watching a folder" };

/// One task, with all that it goes by.
#[derive(Clone, PartialEq, Eq)]
enum Watch {
    Folder(WatchedFolder),
    Working(PathBuf),
    Recent(Duration),
    Cards(CardWatch),
}

impl Watch {
    fn all(store: &Store) -> Vec<Self> {
        let WatchSettings { mut folders, cards, .. } = WatchSettings::of(store);
        folders.retain(|folder| working_folder(store).is_none_or(|working| working != folder.path.as_path()));
        let recent = Some(keep_local(store)).filter(|span| !span.is_zero()).map(Self::Recent);
        let others = [working_folder(store).map(Self::Working), recent, cards.map(Self::Cards)];
        folders.into_iter().map(Self::Folder).chain(others.into_iter().flatten()).collect()
    }

    fn folder(&self) -> Option<String> {
        match self {
            Self::Folder(folder) => Some(folder.path.as_path().display().to_string()),
            Self::Working(path) => Some(path.display().to_string()),
            _ => None,
        }
    }

    fn subject(&self) -> WatchTarget {
        match self {
            Self::Folder(folder) => WatchTarget::Folder(folder.path.as_path().to_owned()),
            Self::Working(_) => WatchTarget::Working,
            Self::Recent(_) => WatchTarget::Recent,
            Self::Cards(_) => WatchTarget::Cards,
        }
    }

    fn start(self, library: &Arc<Library>) -> AbortOnDropHandle<()> {
        let workers = &library.engine.workers;
        let subject = self.subject();
        let library = Arc::clone(library);
        let task = match self {
            Self::Folder(folder) => workers.guard(
                FOLDER,
                Box::pin(watcher::keep(Folder::at(&library, folder.path.as_path()), subject, Some(folder))),
            ),
            Self::Working(path) => {
                workers.guard(FOLDER, Box::pin(watcher::keep(Folder::at(&library, &path), subject, None)))
            }
            Self::Recent(span) => workers.run(recent::RecentShoots::new(library, span)),
            Self::Cards(watch) => workers.run(cards::CardReader::new(library, watch)),
        };
        AbortOnDropHandle::new(tokio::spawn(task))
    }
}

/// Keeps a task running for all that is to be watched.
pub struct Supervisor {
    library: Arc<Library>,
    running: Vec<(Watch, AbortOnDropHandle<()>)>,
}

impl Supervisor {
    pub fn new(library: &Arc<Library>) -> Self {
        Self { library: Arc::clone(library), running: Vec::new() }
    }
}

impl Worker for Supervisor {
    const JOB: Job = Job { name: "watches", activity: "backing up watched and working folders" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.library.watches.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let Self { library, running } = self;
        let store = &library.engine.store;
        let mut wanted = Watch::all(store);
        running.retain(|(watch, _)| wanted.contains(watch));
        library
            .watches
            .courses
            .lock()
            .retain(|subject, _| running.iter().any(|(watch, _)| watch.subject() == *subject));
        // A folder whose setting cannot be read was not given up.
        let is_known = ![watches::KEY, WORKING_FOLDER].iter().any(|key| store.is_unreadable(key));
        let forgotten = if is_known { forget_others(library, &wanted).await } else { Ok(()) };
        wanted.retain(|watch| running.iter().all(|(known, _)| known != watch));
        running.extend(wanted.into_iter().map(|watch| (watch.clone(), watch.start(library))));
        forgotten.map(|()| Next::OnChange)
    }

    fn pause(_cost: Duration) -> Duration {
        Duration::ZERO
    }
}

impl Folder {
    /// How it fares, with its files in the backlog.
    pub fn watch_state(&self) -> WatchState {
        let mut course = self.library.watches.course(&self.target());
        for (path, gap) in self.library.backlog.gaps(&self.inlet()) {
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

    /// Whether it may have the only copy of some work: it has not been scanned yet, or has files that wait, have failed or were
    /// set aside. Never blocks.
    pub fn has_unstored_work(&self) -> bool {
        let Library { watches, backlog, .. } = &*self.library;
        let is_behind = |state: &WatchState| {
            state.tally.waiting > 0 || state.notes.iter().any(|note| note.code() == remarks::WAS_SET_ASIDE)
        };
        let target = self.target();
        let is_behind = watches.courses.lock().get(&target).is_none_or(is_behind);
        is_behind || watches.gathering.borrow().contains(&self.path) || backlog.is_open(&self.inlet())
    }
}

/// Drops the backlog, gathered edits and alarms of the folders that are not watched.
async fn forget_others(library: &Arc<Library>, wanted: &[Watch]) -> Result<(), Failure> {
    let paths: Vec<String> = wanted.iter().filter_map(Watch::folder).collect();
    let is_given_up = |inlet: &Inlet| match inlet {
        Inlet::Folder(path) => !paths.contains(path),
        Inlet::Drive(name) => name
            .strip_prefix(renamed::NOT_FOUND_PREFIX)
            .is_some_and(|path| !paths.iter().any(|watched| watched == path)),
        other => *other == Inlet::Working,
    };
    library.backlog.close(is_given_up).await;
    gathered::keep_only(library, paths.clone()).await;
    Alarm::change(&library.engine, move |all| all.retain(|alarm| paths.contains(&alarm.folder))).await
}
