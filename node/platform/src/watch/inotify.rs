//! Linux: inotify, with a watch for each folder.

use std::collections::HashMap;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use rustix::fs::inotify::{CreateFlags, ReadFlags, Reader, WatchFlags, add_watch, init};

use super::Changed;

/// Folders that are listened to below one that is watched. Other programs of the same user need some, too.
const MAX_FOLDERS: usize = 2048;

pub struct Listener {
    pub has_writes: AtomicBool,
    queue: Option<OwnedFd>,
    /// Below the top, by the system's number for each.
    folders: Mutex<HashMap<i32, PathBuf>>,
}

impl Default for Listener {
    fn default() -> Self {
        Self {
            queue: init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok(),
            folders: Mutex::default(),
            has_writes: false.into(),
        }
    }
}

impl Listener {
    /// Of too many folders it listens to those that come last, as recent years do.
    pub fn listen<'a>(&self, top: &Path, below: impl DoubleEndedIterator<Item = &'a Path>) -> bool {
        let Some(queue) = &self.queue else { return false };
        let changes = WatchFlags::CLOSE_WRITE
            | WatchFlags::CREATE
            | WatchFlags::DELETE
            | WatchFlags::ATTRIB
            | WatchFlags::MOVE_SELF
            | WatchFlags::MOVE;
        let (mut folders, mut below, mut hears_all) = (HashMap::new(), below.rev(), true);
        for folder in [Path::new("")].into_iter().chain(below.by_ref().take(MAX_FOLDERS)) {
            match add_watch(queue, top.join(folder), changes) {
                Ok(number) => drop(folders.insert(number, folder.to_owned())),
                Err(error) => {
                    tracing::debug!(%error, "changes in a folder are found by looking alone");
                    hears_all = false;
                }
            }
        }
        *self.folders.lock().unwrap_or_else(PoisonError::into_inner) = folders;
        hears_all && below.next().is_none()
    }

    pub fn take(&self) -> Changed {
        let (mut changed, mut buffer) = (Changed::NOWHERE, [MaybeUninit::uninit(); 4096]);
        let Some(queue) = &self.queue else { return changed };
        let (mut events, folders) =
            (Reader::new(queue, &mut buffer), self.folders.lock().unwrap_or_else(PoisonError::into_inner));
        while let Ok(event) = events.next() {
            self.has_writes.fetch_or(
                event.file_name().is_some_and(|name| !name.to_bytes().starts_with(b".")),
                Ordering::Relaxed,
            );
            // An overflow of the queue has no folder either.
            let folder = folders
                .get(&event.wd())
                .filter(|_| !event.events().intersects(ReadFlags::ISDIR | ReadFlags::IGNORED));
            changed.add(folder.map_or(Changed::Anywhere, |folder| Changed::In([folder.clone()].into())));
        }
        changed
    }
}
