//! Whether a drive still reads. Its folder and all that was read lately may be answered from memory long after it died.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use std::{fs, io};

use safelight_common::Notice;
use safelight_platform::device::Device;
use safelight_platform::fs::direct::{is_fault_of_medium, read_start};
use safelight_proto::vocabulary::Media;

use super::marker::{self, Folders};
use super::volume::{FsVolume, Inner};

/// Shards that are tried before a drive is taken for dead.
const TRIED: usize = 8;

/// Result of probing a drive with reads that bypass the page cache.
#[derive(Debug, PartialEq, Eq)]
pub enum DriveAnswer {
    /// At least one read succeeded.
    Reads,
    /// Every read failed with this error, and nothing suggests that the drive was unplugged.
    Dead(Notice),
    /// Reads fail, but the drive may just be unplugged, or its server off.
    Away(Notice),
}

impl DriveAnswer {
    /// Whether any file of the volume in `dir` can be read. Blocks.
    pub fn reads(dir: &Path) -> bool {
        Self::of(dir, false) == Self::Reads
    }

    /// Reads the beginning of a few files of the volume in `dir`. Blocks.
    ///
    /// An unplugged drive that is still mounted fails like a dead one, except that its disk has vanished from the system.
    /// `was_unseen` says that its disk was not visible while it worked either, as in some containers. Then it counts as dead.
    pub fn of(dir: &Path, was_unseen: bool) -> Self {
        let folders = Folders::of(dir);
        let shards = fs::read_dir(folders.shards()).into_iter().flatten().flatten();
        let tried = std::iter::once(marker::file(dir)).chain(shards.take(TRIED).map(|entry| entry.path()));
        let mut failure = None;
        for path in tried {
            match read_start(&path) {
                Ok(_) => return Self::Reads,
                // Given up a moment ago.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) if is_fault_of_medium(&error) => failure = Some(Notice::of_error(&error)),
                Err(error) => return Self::Away(Notice::of_error(&error)),
            }
        }
        let Some(why) = failure else { return Self::Reads };
        match Device::of(dir) {
            Ok(device) if device.media != Some(Media::Nas) && (was_unseen || !device.is_unseen()) => {
                Self::Dead(why)
            }
            _ => Self::Away(why),
        }
    }
}

impl FsVolume {
    /// Probes the drive if it is in use, a read has failed, a probe was requested, or the last one is older than `max_age`.
    /// Otherwise it may sleep, and `None` is returned. A newly opened volume is always probed. Blocks.
    pub fn probe_if_due(&self, max_age: Duration) -> Option<DriveAnswer> {
        let is_suspect = self.0.suspect.swap(false, Ordering::Relaxed);
        let is_in_use = self.0.calls.load(Ordering::Relaxed) > 0;
        if !is_suspect && !is_in_use && self.0.probed_at.lock().elapsed() < max_age {
            return None;
        }
        *self.0.probed_at.lock() = Instant::now();
        Some(DriveAnswer::of(self.dir(), self.device().is_unseen()))
    }

    /// Makes the next [`Self::probe_if_due`] probe the drive.
    pub fn request_probe(&self) {
        self.0.suspect();
    }
}

impl Inner {
    /// Something could not be read, or not as it was written.
    pub(super) fn suspect(&self) {
        self.suspect.store(true, Ordering::Relaxed);
    }
}
