//! The working folder: plain files that Lightroom and Finder open. It is a copy, and never what counts.
//!
//! ```text
//! an ingest's read, or pieces ─▶ staging ─▶ plan (names) ─▶ fill (fsync, read back, rename) ─▶ the folder
//! the library ◀─ ingest ◀─ origin (which shoot, which name) ◀─ workers/watch ◀─ people's edits
//! ```
//!
//! A file there is replaced only by what was saved over that very file or by going back, and only while the library has what is in it.

pub mod fill;
pub mod origin;
pub mod plan;
pub mod staging;

use std::path::Path;

use safelight_common::{Explain, Notice, Step, notice};
use safelight_platform::path::from_bytes;
use schemars::JsonSchema;
use serde::Serialize;

/// A path as catalogs and the store have it.
pub fn as_path(bytes: &[u8]) -> &Path {
    Path::new(from_bytes(bytes))
}

/// Why the working folder cannot be used.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WorkingError {
    #[error("this needs a working folder, and this computer has none")]
    NoWorkingFolder,
    #[error(
        "the working folder {path} is not there. Plug its drive in, or name it again with `{}`",
        Step::Setting { key: "working.folder".into() }
    )]
    FolderGone { path: String },
    #[error("the drive of the working folder does not answer")]
    FolderHangs,
    #[error("the drive of the working folder has no room for {needed}")]
    FolderFull { needed: String },
    #[error("the working folder cannot be written to: {reason}")]
    FolderUnwritable { reason: String },
    #[error("'{shoot}' is not safe yet, or your other places do not answer, so nothing was removed")]
    NotSafeYet { shoot: String },
}

impl Explain for WorkingError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::FolderGone { .. } => Some(notice!("`{}`", Step::Setting { key: "working.folder".into() })),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(if matches!(self, Self::NotSafeYet { .. }) { Step::Status } else { Step::WorkingFolder }.into())
    }
}
