//! A restore goes shoot by shoot, and has one snapshot written at its end.
//!
//! The delay is safe, because the history already lists the restored files as missing. Any other change of the folder is written at once, with
//! the progress of the restore so far.

use std::sync::atomic::Ordering;

use super::Checkout;
use super::folder::Folder;
use crate::watches::Shared;

/// Dropping it has the snapshot written.
pub struct Deferral {
    /// The changes of this checkout are deferred.
    pub checkout: Checkout,
}

impl Deferral {
    pub fn begin(checkout: &Checkout) -> Self {
        let mut checkout = checkout.clone();
        let folder = &mut checkout.mounted.folder;
        folder.defers_snapshot = true;
        // Changes from before a restart may still be unwritten.
        folder.shared.urgent_changes.fetch_add(1, Ordering::Relaxed);
        folder.shared.restores.fetch_add(1, Ordering::Relaxed);
        folder.library.watches.recorded.raise();
        Self { checkout }
    }
}

impl Drop for Deferral {
    fn drop(&mut self) {
        let folder = &self.checkout.mounted.folder;
        folder.shared.urgent_changes.fetch_add(1, Ordering::Relaxed);
        folder.shared.restores.fetch_sub(1, Ordering::Relaxed);
        folder.shared.wake.notify_one();
        folder.library.watches.recorded.raise();
    }
}

impl Folder {
    /// Whether all its unwritten changes wait for the end of a restore. Never blocks.
    pub fn is_snapshot_deferred(&self) -> bool {
        let Shared { restores, urgent_changes, published_changes, .. } = &*self.shared;
        restores.load(Ordering::Relaxed) > 0
            && urgent_changes.load(Ordering::Relaxed) == published_changes.load(Ordering::Relaxed)
    }
}
