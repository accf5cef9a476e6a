//! `lost`: a node or a whole place is gone for good.

use std::sync::Arc;

use safelight_core::event::Event;
use safelight_proto::record::{Body, Lost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::commands::Action;
use crate::commands::failure::{Explain, Failure};
use crate::commands::nodes::{NodeDoc, NodeState};
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::rights::studio_only;
use crate::commands::status::{look, none};
use crate::commands::verdict::Verdict;
use crate::commands::who::casualties;
use crate::shell::Shell;

/// Declares a node or a site lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeclareLost {
    /// Which.
    pub what: LostSubject,
}

impl Action for DeclareLost {
    type Document = LostDoc;

    async fn perform(self, shell: &Arc<Shell>, _reporter: &Reporter) -> Result<Outcome<LostDoc>, Failure> {
        lost(shell, self.what).await
    }
}

/// `lost`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LostDoc {
    /// The nodes now declared lost.
    pub lost: Vec<NodeDoc>,
    /// The library's verdict without them.
    pub verdict: Verdict,
}

/// What was lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum LostSubject {
    /// One node.
    Node(String),
    /// A site with all its nodes.
    Site(String),
}

async fn lost(shell: &Arc<Shell>, what: LostSubject) -> Result<Outcome<LostDoc>, Failure> {
    studio_only(shell, "give up another computer")?;
    let me = shell.me;
    let found = shell.core.ask(move |node| casualties(node, &what)).await??;
    for id in &found {
        if *id == me {
            return Err(LostError::ItIsThisOne.into());
        }
    }
    let nodes = look(shell, none).await?.nodes;
    let online =
        nodes.iter().find(|n| n.state == NodeState::Online && found.iter().any(|id| id.to_string() == n.id));
    if let Some(online) = online {
        return Err(LostError::IsOnline { name: online.name.clone() }.into());
    }
    let bodies = found.iter().map(|node| Body::Lost(Lost { node: *node, lost: true })).collect();
    shell.core.settle(Event::Say(bodies)).await?;
    let after = look(shell, |shoots| Ok(shoots.to_vec())).await?;
    let lost = after.nodes.into_iter().filter(|n| found.iter().any(|id| id.to_string() == n.id)).collect();
    Ok(Outcome::done(LostDoc { lost, verdict: after.verdict }))
}

/// Why a computer is not given up.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum LostError {
    #[error("this is the computer you are at; it is not lost")]
    ItIsThisOne,
    #[error("{name} is online, so it is not lost")]
    IsOnline { name: String },
}

impl Explain for LostError {
    fn next(&self) -> Option<String> {
        Some(match self {
            Self::IsOnline { .. } => "switch it off first if you want to give it up".into(),
            _ => return None,
        })
    }
}
