//! Hints that something changed in a folder. They only bring the next scan forward: network shares give none, and the
//! system watches only so many folders.

use std::collections::BTreeSet;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::time::Duration;

use rustix::fs::inotify::{CreateFlags, WatchFlags, add_watch, init};

/// Folders that are listened to below one that is watched. Other programs of the same user need some, too.
const MAX_FOLDERS: usize = 2048;
/// Between two looks at what the system has told. Files have to settle for longer anyway.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub struct ChangeHints(Option<OwnedFd>);

impl Default for ChangeHints {
    fn default() -> Self {
        Self(init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok())
    }
}

impl ChangeHints {
    /// Listens to `top` and the folders of its files; of too many to those that come last, as recent years do. Blocks.
    pub fn listen<'a>(&self, top: &'a Path, files: impl Iterator<Item = &'a Path>) {
        let Some(queue) = &self.0 else { return };
        let mut inner: Vec<&Path> = files.filter_map(Path::parent).collect();
        inner.dedup();
        let folders: BTreeSet<&Path> =
            inner.iter().flat_map(|folder| folder.ancestors().take_while(|above| *above != top)).collect();
        let changes = WatchFlags::CLOSE_WRITE | WatchFlags::CREATE | WatchFlags::DELETE | WatchFlags::MOVE;
        for folder in [top].into_iter().chain(folders.into_iter().rev().take(MAX_FOLDERS)) {
            if let Err(error) = add_watch(queue, folder, changes) {
                return tracing::debug!(%error, "changes in a folder are found by looking alone");
            }
        }
    }

    /// Returns once something has changed since it last did.
    pub async fn changed(&self) {
        let read = || self.0.as_ref().is_some_and(|queue| rustix::io::read(queue, &mut [0; 4096]).is_ok());
        while !read() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        while read() {}
    }
}
