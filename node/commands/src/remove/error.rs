//! Why a computer is not removed.

use safelight_common::{Advice, Exit, Explain, Step, advice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a computer is not removed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RemoveError {
    #[error("{node} may open or admit others, so removing it needs the recovery phrase; nothing was changed")]
    NeedsPhrase { node: String, command: Advice },
    #[error("this computer may not remove others without the recovery phrase; nothing was changed")]
    MayNot { command: Advice },
    #[error("that computer was removed before")]
    RemovedBefore,
    #[error("a computer cannot remove itself; nothing was changed")]
    ItIsThisOne,
    #[error("it had neither let in nor removed one computer called '{name}'; nothing was changed")]
    NotConcerned { name: String },
}

impl Explain for RemoveError {
    fn next(&self) -> Option<Advice> {
        Some(match self {
            Self::NeedsPhrase { command, .. } | Self::MayNot { command } => command.clone(),
            Self::RemovedBefore => Step::Nodes.into(),
            Self::ItIsThisOne => advice!(
                "remove it on another studio; to give this computer away, empty it first with `{}`",
                Step::Retire
            ),
            Self::NotConcerned { .. } => advice!("give the id that `{}` lists", Step::Nodes),
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NeedsPhrase { .. } | Self::NotConcerned { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
