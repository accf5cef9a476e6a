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
    #[error("this computer was removed from the library, and nothing that it says counts any more")]
    Removed,
    #[error("this computer does not belong to the library any more: the one that had let it in was removed")]
    Stranger,
    #[error("this computer is a vault: it keeps photos that it cannot see")]
    VaultCannotRead,
}

impl Explain for RightsError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::StudioOnly { .. } => "do it on a studio".into(),
            Self::Removed | Self::Stranger => {
                notice!("to belong again, set it up anew with a new invite; `{}` says more", Step::Status)
            }
            Self::VaultCannotRead => notice!("do it on a studio; `{}` lists them", Step::Nodes),
        })
    }
}
