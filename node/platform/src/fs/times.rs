//! When a file was last written.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::time::{SystemTime, UNIX_EPOCH};

/// A file's timestamps, in nanoseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Times {
    /// As people see it. Programs may set it back after an edit.
    pub modified_ns: i64,
    /// No program can set this one. It also changes with the file's name and rights.
    pub changed_ns: i64,
}

impl Times {
    pub fn of(file: &Metadata) -> Self {
        let changed_ns = file.ctime().saturating_mul(1_000_000_000).saturating_add(file.ctime_nsec());
        Self { modified_ns: file.modified().map_or(0, nanoseconds), changed_ns }
    }
}

pub fn nanoseconds(time: SystemTime) -> i64 {
    match time.duration_since(UNIX_EPOCH) {
        Ok(after) => i64::try_from(after.as_nanos()).unwrap_or(i64::MAX),
        Err(before) => -i64::try_from(before.duration().as_nanos()).unwrap_or(i64::MAX),
    }
}
