//! The working folder: plain files that Lightroom and Finder open. It is a copy, and never what counts.
//!
//! ```text
//! an ingest's read, or pieces ─▶ staging ─▶ plan (names) ─▶ fill (fsync, read back, rename) ─▶ the folder
//! the library ◀─ ingest ◀─ origin (which shoot, which name) ◀─ workers/watch ◀─ people's edits
//! ```
//!
//! Safelight deletes nothing there. It replaces a file only by a later version, and only while the library has what is in it.

pub mod fill;
pub mod origin;
pub mod plan;
pub mod staging;

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// A path as catalogs and the store have it.
pub fn as_path(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}
