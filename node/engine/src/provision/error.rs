//! Why this computer does not become a node.

use safelight_common::notice::terminal;
use safelight_common::{Exit, Explain, Notice, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why this computer does not become a node.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NewNodeError {
    #[error("'{name}' cannot be a name. A name must have 1 to {most_bytes} bytes and no control characters")]
    NotAName { name: String, most_bytes: usize },
    #[error("--volume {typed}: {reason}")]
    NotADrive { typed: String, reason: String },
    #[error("{what}; nothing was created")]
    Folder { what: String },
    #[error("the drive cannot be used: {reason}")]
    Drive { reason: String },
    #[error("{path} cannot be written to: {reason}")]
    Home { path: String, reason: String },
}

impl Explain for NewNodeError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::NotADrive { typed, .. } => Some(notice!("{}{}", terminal("--volume ", ""), typed)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::Drive { .. } => notice!("choose another folder{}", terminal(" with --volume", "")),
            Self::Home { .. } => {
                notice!("choose another folder with {}", terminal("--home", "the option under Details"))
            }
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
