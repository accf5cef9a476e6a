//! Why this computer does not become a node.

use safelight_common::{Advice, Exit, Explain};
use schemars::JsonSchema;
use serde::Serialize;

/// Why this computer does not become a node.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NewNodeError {
    #[error("'{name}' cannot be a name: it has 1 to {most_bytes} bytes, and no control characters")]
    NotAName { name: String, most_bytes: usize },
    #[error("--volume {typed}: {reason}")]
    NotADrive { typed: String, reason: String },
    #[error("{what}; nothing was made")]
    Folder { what: String },
    #[error("the drive cannot be used: {reason}")]
    Drive { reason: String },
    #[error("{path} cannot be written to: {reason}")]
    Home { path: String, reason: String },
}

impl Explain for NewNodeError {
    fn next(&self) -> Option<Advice> {
        Some(match self {
            Self::Drive { .. } => "choose another folder with --volume".into(),
            Self::Home { .. } => "name another folder with --home".into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NotAName { .. } | Self::NotADrive { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
