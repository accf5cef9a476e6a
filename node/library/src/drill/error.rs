//! Why a drill is not held.

use safelight_common::{Explain, Notice, Step};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a drill is not held.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum DrillError {
    #[error("there are no photos yet, so there is nothing to test")]
    NoPhotos,
    #[error("the restore test was interrupted; nothing was changed")]
    Interrupted,
}

impl Explain for DrillError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoPhotos => Step::IngestCard.into(),
            Self::Interrupted => "run it again to start over".into(),
        })
    }
}
