//! When a file was last written.

use std::fs::{File, FileTimes, Metadata};
use std::io;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use super::sys;

/// A file's timestamps, in nanoseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Times {
    /// As people see it. Programs may set it back after an edit.
    pub modified_ns: i64,
    /// Programs do not set this one. It also changes with the file's name and rights. Not every drive keeps it.
    pub changed_ns: i64,
}

impl Times {
    /// The times of the file at `path`, which has this metadata.
    pub fn at(path: &Path, meta: &Metadata) -> Self {
        Self { modified_ns: modified_ns(meta), changed_ns: sys::changed_ns_at(path, meta) }
    }

    /// The same for an open file.
    pub fn of(file: &File, meta: &Metadata) -> Self {
        Self { modified_ns: modified_ns(meta), changed_ns: sys::changed_ns_of(file, meta) }
    }
}

pub fn modified_ns(meta: &Metadata) -> i64 {
    meta.modified().map_or(0, nanoseconds)
}

/// Sets the time of access, too: FUSE 2, which exFAT drivers use, ignores one time without the other.
pub fn set_modified(file: &File, time: SystemTime) -> io::Result<()> {
    file.set_times(FileTimes::new().set_modified(time).set_accessed(SystemTime::now()))
}

pub fn nanoseconds(time: SystemTime) -> i64 {
    match time.duration_since(UNIX_EPOCH) {
        Ok(after) => i64::try_from(after.as_nanos()).unwrap_or(i64::MAX),
        Err(before) => -i64::try_from(before.duration().as_nanos()).unwrap_or(i64::MAX),
    }
}
