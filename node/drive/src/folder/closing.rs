//! Closing a volume: work is cancelled and files are closed, so that the drive can be unmounted.

use std::sync::{Arc, Weak};
use std::time::Duration;

use safelight_common::blocking;

use super::volume::{FsVolume, Inner};

/// Between two looks whether a volume that is closed is still in use.
const GLANCE: Duration = Duration::from_millis(20);

/// Weak handle to a closed volume, which tells whether any of its files are still open.
#[derive(Debug, Clone)]
pub struct FilesInUse(Weak<Inner>);

impl FilesInUse {
    /// Whether all files on the volume are closed.
    pub fn are_gone(&self) -> bool {
        self.0.strong_count() == 0
    }
}

impl FsVolume {
    /// Cancels work in progress and refuses further work. Files close when the last clone is dropped.
    pub async fn shutdown(&self) {
        self.0.closing.cancel();
    }

    /// Closes the volume and returns when nothing of it is open any more: its drive may keep the last call for long, and must
    /// not do so on a thread that others need.
    pub async fn let_go(self: Arc<Self>) {
        self.shutdown().await;
        let last = Arc::clone(&self.0);
        drop(self);
        while Arc::strong_count(&last) > 1 {
            tokio::time::sleep(GLANCE).await;
        }
        blocking(move || drop(last)).await;
    }

    /// Returns a handle that tells when all files on the volume are closed.
    pub fn remains(&self) -> FilesInUse {
        FilesInUse(Arc::downgrade(&self.0))
    }
}
