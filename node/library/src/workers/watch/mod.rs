//! What is taken in without anybody asking: watched folders, edits in the working folder, cards that are plugged in.
//!
//! Each has a task of its own, so that a share that hangs holds up no other.

mod account;
mod cards;
mod catalogs;
mod edits;
mod folder;
mod gathered;
mod guard;
mod recent;
mod round;
pub(crate) mod settling;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_engine::settings::{keep_local, working_folder};
use safelight_store::Store;
use safelight_store::db::backlog::Inlet;
use tokio_util::task::AbortOnDropHandle;

use crate::context::Library;
use crate::folders::alarm::Alarm;
use crate::watches::{self, CardWatch, WatchSettings, WatchTarget, WatchedFolder};

/// One task, with all that it goes by.
#[derive(Clone, PartialEq, Eq)]
enum Job {
    Folder(WatchedFolder),
    Working(PathBuf),
    Recent(Duration),
    Cards(CardWatch),
}

impl Job {
    fn all(store: &Store) -> Vec<Self> {
        let WatchSettings { folders, cards } = WatchSettings::of(store);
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

    async fn run(self, library: Arc<Library>) {
        match &self {
            Self::Folder(folder) => {
                folder::keep(&library, self.subject(), folder.path.as_path(), Some(folder)).await
            }
            Self::Working(path) => folder::keep(&library, self.subject(), path, None).await,
            Self::Recent(span) => recent::keep(&library, *span).await,
            Self::Cards(watch) => cards::keep(&library, watch).await,
        }
    }
}

/// Keeps a task running for all that is to be watched, until the node stops.
pub async fn run(library: Arc<Library>) {
    let mut running: Vec<(Job, AbortOnDropHandle<()>)> = Vec::new();
    loop {
        let mut jobs = Job::all(&library.store);
        running.retain(|(job, _)| jobs.contains(job));
        library
            .watches
            .courses
            .lock()
            .retain(|subject, _| running.iter().any(|(job, _)| job.subject() == *subject));
        // A folder whose setting cannot be read was not given up.
        if ![watches::KEY, WORKING_FOLDER].iter().any(|key| library.store.is_unreadable(key)) {
            forget_others(&library, &jobs).await;
        }
        jobs.retain(|job| running.iter().all(|(known, _)| known != job));
        let start = |job: Job| {
            (
                job.clone(),
                AbortOnDropHandle::new(tokio::spawn(
                    library.crashes.clone().guard("watching a folder", job.run(Arc::clone(&library))),
                )),
            )
        };
        running.extend(jobs.into_iter().map(start));
        library.watches.bell.notified().await;
    }
}

/// Whether some folder has not been scanned yet, or has changes that wait to be stored.
pub(super) fn is_busy(library: &Library) -> bool {
    let jobs = Job::all(&library.store);
    let is_gathering = !library.watches.gathering.borrow().is_empty();
    let states = library.watches.courses.lock();
    let waits = |job: &Job| states.get(&job.subject()).is_none_or(|state| state.tally.waiting > 0);
    is_gathering || jobs.iter().filter(|job| job.folder().is_some()).any(waits)
}

/// Drops the backlog, gathered edits and alarms of the folders that have no job.
async fn forget_others(library: &Arc<Library>, jobs: &[Job]) {
    let folders = jobs.iter().filter(|job| job.folder().is_some());
    let inlets: Vec<Inlet> = folders.map(|job| job.subject().inlet()).collect();
    library
        .backlog
        .close(|inlet| matches!(inlet, Inlet::Watched(_) | Inlet::Working) && !inlets.contains(inlet))
        .await;
    let paths: Vec<String> = jobs.iter().filter_map(Job::folder).collect();
    gathered::keep_only(library, paths.clone()).await;
    if let Err(failure) =
        Alarm::change(library, move |all| all.retain(|alarm| paths.contains(&alarm.folder))).await
    {
        tracing::debug!(%failure, "the alarm of a folder that is not watched any more stays for now");
    }
}
