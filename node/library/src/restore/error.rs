//! Why photos are not brought back.

use safelight_common::{Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why photos are not brought back.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RestoringError {
    #[error("there is no file {files} in {whole}; nothing was restored")]
    NoSuchFile { files: String, whole: String },
    #[error("interrupted. The files restored so far are complete")]
    Interrupted,
    #[error("none of those files were in the library on {time}; nothing was restored")]
    NothingThen { time: String },
    #[error("{reason}")]
    Target { reason: String },
    #[error("writing to the folder failed: {reason}")]
    NotDurable { reason: String },
    #[error("this file cannot be read now: {reason}")]
    NotReadableNow { reason: String },
}

impl Explain for RestoringError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoSuchFile { .. } => notice!("`{}` lists the names", Step::FilesOfShoot),
            Self::NothingThen { .. } => "choose a later time".into(),
            Self::Interrupted => "run it again. Files that are already restored are kept".into(),
            Self::NotReadableNow { .. } => {
                notice!("`{}` shows what is offline and what is safe", Step::Status)
            }
            Self::Target { .. } => "choose another folder for the photos".into(),
            Self::NotDurable { .. } => {
                "check its drive, and run it again. Files that are already restored are kept".into()
            }
        })
    }
}
