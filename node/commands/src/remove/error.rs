//! Why a computer is not removed.

use safelight_common::notice::public;
use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a computer is not removed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RemoveError {
    #[error(
        "{node} can read photos or invite computers, so removing it needs the recovery phrase; nothing was changed"
    )]
    NeedsPhrase { node: String, command: Notice },
    #[error("this computer may not remove others without the recovery phrase; nothing was changed")]
    MayNot { command: Notice },
    #[error("that computer was already removed")]
    RemovedBefore,
    #[error("a computer cannot remove itself; nothing was changed")]
    ItIsThisOne,
    #[error("it did not invite or remove exactly one computer called '{name}'; nothing was changed")]
    NotConcerned { name: String },
}

impl Explain for RemoveError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::NeedsPhrase { node: name, .. } => Some(public(&name)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NeedsPhrase { command, .. } | Self::MayNot { command } => command.clone(),
            Self::RemovedBefore => Step::Nodes.into(),
            Self::ItIsThisOne => notice!(
                "remove it on another studio. To give this computer away, retire it first: {}",
                Step::Retire
            ),
            Self::NotConcerned { .. } => notice!("give the id that `{}` lists", Step::Nodes),
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NeedsPhrase { .. } | Self::NotConcerned { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
