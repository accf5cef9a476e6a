//! The in-memory state of one folder that its watcher shares with commands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use parking_lot::Mutex;
use safelight_common::timing;
use safelight_folders::tree::Tree;
use safelight_proto::id::Hash;
use safelight_store::db::folders::{FolderState, Place};
use tokio::sync::{Notify, watch};

/// The recorded files of a folder, by the names of their shoots.
pub type Census = BTreeMap<String, Share>;

/// One shoot's files in one folder.
#[derive(Debug, Clone, Default)]
pub struct Share {
    pub files: u64,
    pub bytes: u64,
    pub missing: u64,
    /// The photos whose last save looks damaged.
    pub damaged: BTreeSet<Vec<u8>>,
    /// The photos and films among the `files`.
    pub photos: u64,
    /// How many of the `files` lie on each drive that is mounted inside the folder, by its mount point.
    pub on_inner_drives: BTreeMap<Vec<u8>, u64>,
}

pub(crate) struct FormerDrive {
    pub place: Place,
    pub pending_files: u64,
}

/// The state of one folder that its watcher and commands both use.
#[derive(Default)]
pub struct Shared {
    pub(crate) lock: Mutex<()>,
    pub(crate) adding: Mutex<()>,
    /// The folder was found at the last try.
    pub(crate) is_here: AtomicBool,
    /// The folder was not found, although its drive, or another in that drive's place, was mounted.
    pub(crate) is_gone: AtomicBool,
    /// When the folder was last found, its file system was not known to have times of change.
    pub(crate) hides_edits: AtomicBool,
    /// The system does not report all changes in the folder, as on a share, so only a scan finds them.
    pub(crate) is_polled: AtomicBool,
    /// The sample files of the last search for the renamed folder. Cleared when they are back at its path.
    pub(crate) sought: Mutex<Tree>,
    /// Another folder on the same drive has taken its path, and the watcher has not looked for the first one yet.
    pub(crate) was_replaced: AtomicBool,
    /// The folder has come back, or may be another, since the last whole scan began.
    pub(crate) needs_whole_scan: AtomicBool,
    /// Set when another drive takes the folder's path, until the watcher has accounted for the work on the former one.
    pub(crate) former_drive: Mutex<Option<FormerDrive>>,
    /// Where, if that was not at its own path.
    pub(crate) moved_to: Mutex<Option<PathBuf>>,
    /// A person has said that its present changes are meant.
    pub(crate) is_trusted: AtomicBool,
    /// Less is left out than at the last whole scan.
    pub(crate) was_widened: AtomicBool,
    pub(crate) lacking: Mutex<Arc<Lacking>>,
    /// Damaged files that wait for an answer.
    pub(crate) held: Mutex<BTreeSet<Vec<u8>>>,
    /// The paths that are recorded as missing only because a checkout is writing them now.
    pub(crate) coming: Mutex<BTreeSet<Vec<u8>>>,
    /// The missing files that were seen to leave in this run. Only these can have been moved to another folder.
    pub(crate) seen_leaving: Mutex<BTreeSet<Vec<u8>>>,
    /// The folder's `seen_ms` before that was last renewed. Files that are gone now were still there at about that time.
    pub(crate) seen_before_ms: AtomicU64,
    /// The folders in it whose records have changed since the last scan.
    pub(crate) touched: Mutex<BTreeSet<Vec<u8>>>,
    /// With the state that it was first counted in. Held while the records change.
    pub(crate) census: Mutex<Option<(Arc<Census>, FolderState)>>,
    /// The number of restores that are filling the folder.
    pub(crate) restores: AtomicUsize,
    /// Counts the changes of its records other than by such a restore.
    pub(crate) urgent_changes: AtomicU64,
    /// The value of `urgent_changes` when the last snapshot began.
    pub(crate) published_changes: AtomicU64,
    /// Counts the changes of its records.
    pub(crate) revision: AtomicU64,
    /// Photos have come, changed or left, and are not recorded yet.
    pub(crate) has_pending_photos: AtomicBool,
    /// Held while its originals are read and compared.
    pub(crate) checking: tokio::sync::Mutex<()>,
    pub(crate) wake: Notify,
    /// Counts the requests for a whole scan.
    pub(crate) asked: AtomicU64,
    /// The last of those after which nothing was left to settle.
    pub(crate) caught_up: watch::Sender<u64>,
}

/// Recorded contents that the library no longer has.
#[derive(Default, PartialEq)]
pub(crate) struct Lacking {
    pub lost: BTreeSet<Hash>,
    pub deleted: BTreeSet<Hash>,
}

impl Shared {
    /// Has the whole folder scanned. Gives the number of that request.
    pub fn rescan(&self) -> u64 {
        let request = self.asked.fetch_add(1, Ordering::Relaxed) + 1;
        self.wake.notify_one();
        request
    }

    /// Has the folder scanned, and waits a while for its changes to be recorded.
    pub async fn catch_up(&self) {
        let (request, mut caught_up) = (self.rescan(), self.caught_up.subscribe());
        if tokio::time::timeout(timing().file_overdue, caught_up.wait_for(|last| *last >= request))
            .await
            .is_err()
        {
            tracing::debug!("some changes in a folder are not recorded yet");
        }
    }
}
