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
    #[error("interrupted. The files that came back so far are whole")]
    Interrupted,
    #[error("nothing of that was in the library on {time}; nothing was restored")]
    NothingThen { time: String },
    #[error("{reason}")]
    Target { reason: String },
    #[error("the folder cannot be written to its end: {reason}")]
    NotDurable { reason: String },
    #[error("this file cannot be read now: {reason}")]
    NotReadableNow { reason: String },
}

impl Explain for RestoringError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoSuchFile { .. } => notice!("`{}` lists the names", Step::FilesOfShoot),
            Self::NothingThen { .. } => "name a later time".into(),
            Self::Interrupted => "run it again: what is there already is kept".into(),
            Self::NotReadableNow { .. } => {
                notice!("`{}` says who does not answer, and what is safe", Step::Status)
            }
            Self::Target { .. } => "name another folder to put the photos into".into(),
            Self::NotDurable { .. } => {
                "check its drive, and run it again: what is there already is kept".into()
            }
        })
    }
}
