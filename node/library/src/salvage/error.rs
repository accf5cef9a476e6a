//! Why `salvage` fails.

use safelight_common::{Explain, Notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why photos are not brought back from bare drives.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum SalvagingError {
    #[error("{path} is not a folder, or cannot be read")]
    NotAFolder { path: String },
    #[error("there are no Safelight photos in these folders")]
    NothingFound,
    #[error("this phrase belongs to library {library}, but these drives belong to: {others}")]
    OtherLibrary { library: String, others: String },
    #[error("the disk of the target folder is full. The files restored so far are complete")]
    TargetFull,
    #[error("{reason}")]
    Target { reason: String },
    #[error("interrupted. The files restored so far are complete")]
    Interrupted,
}

impl Explain for SalvagingError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotAFolder { .. } => "name the drives, or folders with copies of them".into(),
            Self::NothingFound => "name the drives that kept photos, or copies of them".into(),
            Self::OtherLibrary { .. } => "use the recovery phrase of that library".into(),
            Self::TargetFull => "make room and run it again. Files that are already restored are kept".into(),
            Self::Target { .. } => "choose another folder for the photos".into(),
            Self::Interrupted => "run it again. Files that are already restored are kept".into(),
        })
    }
}
