//! Why drives are not read through.

use safelight_common::notice::public;
use safelight_common::{Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why drives are not checked.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum VerifyError {
    #[error("the drive at {path} is not available: {reason}. Its backup still counts")]
    NotThere {
        path: String,
        #[source]
        reason: Notice,
    },
    #[error("that drive is on {host}, and a computer can check only its own drives")]
    Elsewhere { host: String },
    #[error("interrupted. Any damage found so far is being repaired")]
    Interrupted,
}

impl Explain for VerifyError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotThere { .. } => "plug it in and run it again".into(),
            Self::Elsewhere { host } => notice!("run `{}` on {}", Step::Verify.there(), public(&host)),
            Self::Interrupted => "run it again to start over".into(),
        })
    }
}
