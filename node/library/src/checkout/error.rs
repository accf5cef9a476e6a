//! Why a folder cannot be used.

use safelight_common::failure::Cause;
use safelight_common::{Explain, Failure, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

pub fn unwritable(error: impl Into<Cause>) -> Failure {
    Failure::caused(error, |reason| WorkingError::FolderUnwritable { reason })
}

/// Why the working folder cannot be used.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WorkingError {
    #[error("this needs a working folder, and this computer has none")]
    NoWorkingFolder,
    #[error(
        "the working folder {path} is not there. Plug in its drive, or choose the folder again: {}",
        Step::Setting { key: "working.folder".into() }
    )]
    FolderGone { path: String },
    #[error(
        "the folder {path} is not there. Connect its drive or share. If you moved it, watch it in its new \
         location and stop watching the old one. If it is lost, create an empty folder there and watch it with \
         the same options, so that its files can be put back"
    )]
    WatchedFolderGone { path: String },
    #[error("the drive of the working folder does not answer")]
    FolderHangs,
    #[error("the drive of the working folder has no room for {needed}")]
    FolderFull { needed: String },
    #[error("the working folder cannot be written to: {reason}")]
    FolderUnwritable { reason: String },
    #[error(
        "'{shoot}' is not safe yet, or one of its drives or computers is offline, so nothing was removed"
    )]
    NotSafeYet { shoot: String },
    #[error("the originals of {shoot} are one of its copies; nothing was removed")]
    OriginalsCount { shoot: String, folder: String },
}

impl Explain for WorkingError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::FolderGone { .. } => Some(notice!("`{}`", Step::Setting { key: "working.folder".into() })),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::OriginalsCount { shoot, folder } => notice!(
                "add another drive, or accept one copy less for it: {}",
                Step::AcceptFewerCopies { path: folder.clone(), shoot: shoot.clone() }
            ),
            Self::NotSafeYet { .. } => Step::Status.into(),
            Self::FolderFull { .. } => "make room on that drive, then try again".into(),
            Self::WatchedFolderGone { .. } => Step::Watches.into(),
            _ => Step::WorkingFolder.into(),
        })
    }
}
