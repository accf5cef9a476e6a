//! Tells cheaply whether the library has a file: by its length, and by the first megabyte of camera formats. All of this blocks.

use std::collections::HashMap;
use std::fs::Metadata;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use safelight_common::{Content, wall_millis};
use safelight_core::files::{Rank, is_photo, split};
use safelight_platform::fs::times::Times;
use safelight_platform::path::portable;
use safelight_proto::id::Hash;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

const MAX_READINGS: usize = 100_000;
const MAX_UNCACHED_BYTES: u64 = 64 * 1024;
/// Smaller pictures are icons, which many folders share.
pub const MIN_PHOTO_BYTES: u64 = 256;
/// An older file is not read if the library has one of its length.
pub const RECENT: Duration = Duration::from_secs(30 * 86_400);

/// A cache of file hashes, keyed by path, length, mtime and ctime. The ctime is needed because an editor can restore the mtime.
#[derive(Default)]
pub struct Readings(HashMap<(PathBuf, u64, i64, i64), Reading>);

impl Readings {
    /// `None` if the file is not read, such as one that is only in a cloud.
    pub fn of(&mut self, path: &Path, meta: &Metadata) -> Option<Reading> {
        let times = Times::at(path, meta);
        // exFAT and many shares have no ctime, so only reading shows that a sidecar was edited with its date kept.
        let lacks_ctime = [0, times.modified_ns].contains(&times.changed_ns);
        if lacks_ctime && meta.len() <= MAX_UNCACHED_BYTES {
            return read(path).ok();
        }
        let key = (path.to_owned(), meta.len(), times.modified_ns, times.changed_ns);
        let reading = self.0.get(&key).copied().or_else(|| read(path).ok())?;
        if self.0.len() < MAX_READINGS {
            self.0.insert(key, reading);
        }
        Some(reading)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Reading {
    Head([u8; 16]),
    Whole([u8; 32]),
}

/// Enough of a file to look it up in the library once its drive is gone.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Fingerprint {
    pub bytes: u64,
    pub reading: Option<Reading>,
}

impl Fingerprint {
    pub fn is_in_library(&self, store: &Store) -> Result<bool, StoreError> {
        match self.reading {
            None => store.has_file_of_length(self.bytes),
            Some(Reading::Head(head)) => store.has_file_like(self.bytes, head),
            Some(Reading::Whole(hash)) => Ok(!store.rolls_listing(self.bytes, Hash(hash))?.is_empty()),
        }
    }
}

/// An edit of a TIFF or a catalog can keep its length and its beginning. One of a camera's formats does not.
fn read(path: &Path) -> io::Result<Reading> {
    if has_camera_format(path) {
        Content::read_head(path).map(Reading::Head)
    } else {
        Content::read(path).map(|content| Reading::Whole(content.hash.0))
    }
}

pub fn has_camera_format(path: &Path) -> bool {
    is_photo(split(&portable(path)).1)
}

pub fn is_picture(path: &Path) -> bool {
    Rank::of(path.as_os_str().as_encoded_bytes()) < Rank::Sidecar
}

pub fn is_picture_or_sidecar(path: &Path) -> bool {
    Rank::of(path.as_os_str().as_encoded_bytes()) <= Rank::Sidecar
}

/// A time that lies ahead counts by its distance, so that a wrong clock keeps no file fresh.
pub fn age(time_ns: i64) -> Duration {
    Duration::from_millis((time_ns / 1_000_000).abs_diff(wall_millis() as i64))
}
