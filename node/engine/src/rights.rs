//! What may be done on this node.

use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

use crate::context::Engine;

pub fn studio_only(engine: &Engine, what: &str) -> Result<(), Failure> {
    match engine.reading_key {
        Some(_) => Ok(()),
        None => Err(RightsError::StudioOnly { what: what.to_owned() }.into()),
    }
}

/// Refuses changes on a node that is not a member of the library, or no longer: they would come to nothing,
/// and look as if it had.
pub async fn members_only(engine: &Arc<Engine>) -> Result<(), Failure> {
    let (belongs, removed) = engine.core.ask(|node| (node.belongs(), node.is_removed())).await?;
    if belongs {
        return Ok(());
    }
    Err(if removed { RightsError::Removed } else { RightsError::Stranger }.into())
}

/// What this node may not do.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RightsError {
    #[error("a vault may not {what}")]
    StudioOnly { what: String },
    #[error("this computer was removed from the library, so it cannot change anything")]
    Removed,
    #[error(
        "this computer no longer belongs to the library, because the computer that invited it was removed"
    )]
    Stranger,
    #[error("this computer is a vault, so it stores encrypted photos but cannot see them")]
    VaultCannotRead,
}

impl Explain for RightsError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::StudioOnly { .. } => "do it on a studio".into(),
            Self::Removed | Self::Stranger => {
                notice!("to join again, set it up with a new invite. For details: {}", Step::Status)
            }
            Self::VaultCannotRead => notice!("do it on a studio. To list them: {}", Step::Nodes),
        })
    }
}
