//! Why a file is not received.

use std::io;

use safelight_common::{Explain, Failure, Notice, Step, notice};
use safelight_platform::fs::reserve::is_full;
use schemars::JsonSchema;
use serde::Serialize;

/// Why a file is not received.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ReceiveError {
    #[error("the file was not received: it is larger than {most}")]
    FileTooLarge { most: String },
    #[error("a file was not received, because the disk with Safelight's data folder is too full")]
    NoRoomToReceive,
    #[error("the file was not received, because too many other uploads are in progress")]
    TooManyArrivals,
    #[error("the file was not received, because the landing folders already list {most} files")]
    TooManyListed { most: u64 },
    #[error("the upload was interrupted, so the file is not in the library")]
    CutOff,
    #[error("the file was not received, because it is larger than announced")]
    LongerThanSaid,
    #[error("this name is empty too long, or points outside its folder, so nothing was changed")]
    UnusableName,
    #[error("there is no such upload, or it has expired")]
    NoUpload,
    #[error("this upload continues at byte {offset}")]
    WrongOffset { offset: u64 },
    #[error("there is no such file or folder")]
    NotListed,
    #[error("its parent folder does not exist, so nothing was changed")]
    NoFolderAbove,
    #[error("something else has this name already, so nothing was changed")]
    NameInUse,
    #[error("the existing file or folder is not the one that the request expects, so nothing was changed")]
    NotAsExpected,
    #[error("files can be added, moved and removed only within one landing folder, so nothing was changed")]
    ReadOnly,
    #[error("the file was not received, because it cannot be written: {reason}")]
    CannotReceive { reason: String },
}

impl Explain for ReceiveError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::FileTooLarge { .. } => notice!("keep it, and import it from a drive: {}", Step::Ingest),
            Self::NoRoomToReceive => "keep it, and send it again when twice its size is free there".into(),
            Self::TooManyArrivals => "keep it, and send it again in a minute".into(),
            Self::TooManyListed { .. } => "delete old folders there. The library keeps their files".into(),
            Self::CutOff | Self::LongerThanSaid | Self::NoUpload => "send the file again".into(),
            Self::UnusableName | Self::NameInUse => "choose another name".into(),
            Self::ReadOnly => notice!("`{}` lists those folders", Step::Landing),
            Self::NoFolderAbove => "make that folder first".into(),
            Self::CannotReceive { .. } => {
                "keep it, and check the drive that Safelight's data folder is on".into()
            }
            Self::WrongOffset { .. } | Self::NotListed | Self::NotAsExpected => return None,
        })
    }
}

pub(super) fn unwritten(error: io::Error) -> Failure {
    match is_full(&error) {
        true => ReceiveError::NoRoomToReceive.into(),
        false => Failure::caused(error, |reason| ReceiveError::CannotReceive { reason }),
    }
}
