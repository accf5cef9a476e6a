//! Why a computer is not removed.

use safelight_common::failure::Explain;
use safelight_common::outcome::Exit;
use schemars::JsonSchema;
use serde::Serialize;

/// Why a computer is not removed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RemoveError {
    #[error("{node} may open or admit others, so removing it needs the recovery phrase; nothing was changed")]
    NeedsPhrase { node: String, command: String },
    #[error("this computer may not remove others without the recovery phrase; nothing was changed")]
    MayNot { command: String },
    #[error("that computer was removed before")]
    RemovedBefore,
    #[error("a computer cannot remove itself; nothing was changed")]
    ItIsThisOne,
    #[error("it had neither let in nor removed one computer called '{name}'; nothing was changed")]
    NotConcerned { name: String },
}

impl Explain for RemoveError {
    fn next(&self) -> Option<String> {
        Some(match self {
            Self::NeedsPhrase { command, .. } | Self::MayNot { command } => command.clone(),
            Self::RemovedBefore => "safelight nodes".into(),
            Self::ItIsThisOne => "remove it on another studio; to give this computer away, empty it first with `safelight retire`".into(),
            Self::NotConcerned { .. } => "give the id that `safelight nodes` lists".into(),
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NeedsPhrase { .. } | Self::NotConcerned { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
