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

/// Where something has changed. Paths are below the top, which has the empty one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Changed {
    /// Entries right in these folders.
    pub folders: BTreeSet<PathBuf>,
    /// Anything at or below these paths, where a folder came, went or was replaced.
    pub trees: BTreeSet<PathBuf>,
}

impl Changed {
    fn anywhere() -> Self {
        Self::below(Path::new(""))
    }

    fn right_in(folder: &Path) -> Self {
        Self { folders: [folder.to_owned()].into(), ..Self::default() }
    }

    fn below(tree: &Path) -> Self {
        Self { trees: [tree.to_owned()].into(), ..Self::default() }
    }

    pub fn is_empty(&self) -> bool {
        self.folders.is_empty() && self.trees.is_empty()
    }

    pub fn is_anywhere(&self) -> bool {
        self.trees.contains(Path::new(""))
    }

    pub fn add(&mut self, other: Self) {
        self.folders.extend(other.folders);
        self.trees.extend(other.trees);
    }
}

impl ChangeHints {
    /// Listens to `top`, a path without links, and to sorted folders below it. Returns whether it hears all. Blocks.
    pub fn listen<'a>(&self, top: &Path, below: impl DoubleEndedIterator<Item = &'a Path>) -> bool {
        self.0.listen(top, below)
    }

    /// Also listens to the folders that were `found`, and no longer to those that are `gone`. Returns whether it hears all that
    /// were found. Blocks.
    pub fn update(&self, top: &Path, found: &[&Path], gone: &BTreeSet<&Path>) -> bool {
        self.0.update(top, found, gone)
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
                nothing if nothing.is_empty() => tokio::time::sleep(POLL_INTERVAL).await,
                changed => return changed,
            }
        }
    }
}
