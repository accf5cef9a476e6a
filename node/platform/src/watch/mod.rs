//! Hints that something changed in a folder. They only bring the next scan forward: network shares give none, and the
//! system watches only so many folders.

#[cfg(any(test, not(target_os = "linux")))]
mod events;
#[cfg_attr(target_os = "linux", path = "inotify.rs")]
#[cfg_attr(not(target_os = "linux"), path = "recursive.rs")]
mod sys;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

/// Between two looks at what the system has told. Files have to settle for longer anyway.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub struct ChangeHints(sys::Listener);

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

impl ChangeHints {
    /// Listens to `top`, a path without links, and to sorted folders below it. Returns whether it hears all. Blocks.
    pub fn listen<'a>(&self, top: &Path, below: impl DoubleEndedIterator<Item = &'a Path>) -> bool {
        self.0.listen(top, below)
    }

    /// What has changed since the last call.
    pub fn take(&self) -> Changed {
        self.0.take()
    }

    /// Whether any of the changes that were taken since the last call named something that is not hidden. An unmount names nothing.
    pub fn take_writes(&self) -> bool {
        self.0.has_writes.swap(false, Ordering::Relaxed)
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
