//! `nodes call`: a newcomer that cannot get through to this computer waits to be called by it. So a home whose router lets nobody
//! in can take in a cloud server.

use std::sync::Arc;

use safelight_common::notice::Kind;
use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step, notice};
use safelight_net::Endpoint;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::address::{AddressingError, remember};
use crate::action::Action;
use crate::app::App;

/// Connects to a computer that waits to join.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeCall {
    /// `HOST` or `HOST:PORT`.
    pub at: String,
}

/// `nodes call`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NodeCallDoc {
    /// The id of who answers.
    pub node: String,
}

impl Action for NodeCall {
    type Document = NodeCallDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NodeCallDoc>, Failure> {
        let endpoint: Endpoint =
            self.at.parse().map_err(|reason| AddressingError::NotAnAddress { reason })?;
        let called = app.engine.net.call(endpoint.clone()).await;
        let node = called.map_err(|error| {
            Failure::caused(error, |reason| CallError::NobodyAnswers { at: self.at, reason })
        })?;
        // It will be a member soon, and cannot get through then either.
        remember(&app.engine, node, endpoint.addresses(node).to_vec()).await?;
        Ok(Outcome::done(NodeCallDoc { node: node.to_string() }))
    }
}

/// Why a call came to nothing.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum CallError {
    #[error("nobody answers at {at}: {reason}")]
    NobodyAnswers { at: String, reason: String },
}

impl Explain for CallError {
    fn quote(&self) -> Option<Notice> {
        let Self::NobodyAnswers { reason, .. } = self;
        Some(Notice::part(Kind::Trace, reason))
    }

    fn next(&self) -> Option<Notice> {
        Some(notice!(
            "check that `{}` waits there now, and that port 3210 is open there for TCP or UDP",
            Step::Join
        ))
    }
}
