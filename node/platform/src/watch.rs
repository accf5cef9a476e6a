//! Hints that something changed in a folder. They only bring the next scan forward: network shares give none, and the
//! system watches only so many folders.

use std::collections::{BTreeSet, HashMap};
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::fs::inotify::{CreateFlags, ReadFlags, Reader, WatchFlags, add_watch, init};

/// Folders that are listened to below one that is watched. Other programs of the same user need some, too.
const MAX_FOLDERS: usize = 2048;
/// Between two looks at what the system has told. Files have to settle for longer anyway.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub struct ChangeHints {
    queue: Option<OwnedFd>,
    /// Below the top, by the system's number for each.
    folders: Mutex<HashMap<i32, PathBuf>>,
}

/// Where something has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changed {
    /// Only files right in these folders below the top.
    In(BTreeSet<PathBuf>),
    Anywhere,
}

impl Changed {
    pub const NOWHERE: Self = Self::In(BTreeSet::new());

    pub fn add(&mut self, other: Self) {
        match (self, other) {
            (Self::In(folders), Self::In(more)) => folders.extend(more),
            (this, _) => *this = Self::Anywhere,
        }
    }
}

impl Default for ChangeHints {
    fn default() -> Self {
        Self { queue: init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok(), folders: Mutex::default() }
    }
}

impl ChangeHints {
    /// Listens to `top` and sorted folders below it; of too many to those that come last, as recent years do. Blocks.
    pub fn listen<'a>(&self, top: &Path, below: impl DoubleEndedIterator<Item = &'a Path>) {
        let Some(queue) = &self.queue else { return };
        let changes = WatchFlags::CLOSE_WRITE | WatchFlags::CREATE | WatchFlags::DELETE | WatchFlags::MOVE;
        let mut folders = HashMap::new();
        for folder in [Path::new("")].into_iter().chain(below.rev().take(MAX_FOLDERS)) {
            match add_watch(queue, top.join(folder), changes) {
                Ok(number) => drop(folders.insert(number, folder.to_owned())),
                Err(error) => tracing::debug!(%error, "changes in a folder are found by looking alone"),
            }
        }
        *self.folders.lock().unwrap_or_else(PoisonError::into_inner) = folders;
    }

    /// What has changed since the last call.
    pub fn take(&self) -> Changed {
        let (mut changed, mut buffer) = (Changed::NOWHERE, [MaybeUninit::uninit(); 4096]);
        let Some(queue) = &self.queue else { return changed };
        let (mut events, folders) =
            (Reader::new(queue, &mut buffer), self.folders.lock().unwrap_or_else(PoisonError::into_inner));
        while let Ok(event) = events.next() {
            // An overflow of the queue has no folder either.
            let folder = folders
                .get(&event.wd())
                .filter(|_| !event.events().intersects(ReadFlags::ISDIR | ReadFlags::IGNORED));
            changed.add(folder.map_or(Changed::Anywhere, |folder| Changed::In([folder.clone()].into())));
        }
        changed
    }

    /// Returns once something has changed.
    pub async fn changed(&self) -> Changed {
        loop {
            match self.take() {
                nothing if nothing == Changed::NOWHERE => tokio::time::sleep(POLL_INTERVAL).await,
                changed => return changed,
            }
        }
    }
}
