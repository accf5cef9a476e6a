//! Work with a volume's files, for as long as the volume answers.
//!
//! A drive that is about to die, and a network share whose other end is gone, may keep a call for ever. So every call is made
//! on a thread that may block, and whoever waits for it goes on when the volume is closed. The thread stays behind until the
//! system lets go of it.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use safelight_common::blocking;
use safelight_proto::id::Hash;

use super::volume::{FsVolume, Inner};
use crate::error::{DriveError, Result};

impl Inner {
    /// Runs work with the files, which holds the volume until it is done: only then all of it is closed.
    pub(super) async fn work<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Arc<Self>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let inner = self.clone();
        let call = move || {
            inner.calls.fetch_add(1, Ordering::Relaxed);
            let done = work(&inner);
            inner.calls.fetch_sub(1, Ordering::Relaxed);
            done
        };
        self.goes_on()?;
        self.closing.run_until_cancelled(blocking(call)).await.ok_or_else(Self::closing)?
    }

    /// That the volume is being closed, for whoever works with it.
    pub(super) fn goes_on(&self) -> Result<()> {
        if self.closing.is_cancelled() { Err(Self::closing()) } else { Ok(()) }
    }

    pub(super) fn closing() -> DriveError {
        DriveError::Refused("the volume is being closed")
    }

    /// An I/O error at a shard's file, or that the volume went away. Blocks.
    pub(super) fn fail(&self, hash: Hash, error: io::Error) -> DriveError {
        self.judge(DriveError::io(&self.folders.shard(hash), error))
    }
}

impl FsVolume {
    /// Runs [`Inner::judge`] on a blocking thread.
    pub(super) async fn explain(&self, error: DriveError) -> DriveError {
        match self.0.work(move |inner| Ok(inner.judge(error))).await {
            Ok(error) | Err(error) => error,
        }
    }
}
