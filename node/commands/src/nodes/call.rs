//! `nodes call`: a newcomer that cannot get through to this computer waits to be called by it. So a home whose router lets nobody
//! in can take in a cloud server.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use safelight_common::notice::Kind;
use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step, notice};
use safelight_engine::hosting::guest_ports;
use safelight_net::{DEFAULT_PORT, Endpoint};
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::address::{AddressingError, remember};
use crate::action::Action;
use crate::app::App;

/// Mostly nothing listens there, and a firewall may drop the call.
const GUEST_PORT_TIMEOUT: Duration = Duration::from_secs(3);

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
        // A colleague's computer answers for its own library on that port, and for each guest on one of these.
        let ports = guest_ports(endpoint.port().unwrap_or(DEFAULT_PORT));
        let of_guests = join_all(ports.map(|port| call_newcomer(app, endpoint.with_port(port))));
        let (called, of_guests) = tokio::join!(app.engine.net.call(endpoint.clone()), of_guests);
        let of_guests = Vec::from_iter(of_guests.into_iter().flatten());
        // It will be a member soon, and cannot get through then either.
        for (node, endpoint) in called.iter().map(|node| (*node, endpoint.clone())).chain(of_guests.clone()) {
            remember(&app.engine, node, endpoint.addresses(node).to_vec()).await?;
        }
        let node = called.or_else(|error| of_guests.first().map(|(node, _)| *node).ok_or(error)).map_err(
            |error| Failure::caused(error, |reason| CallError::NobodyAnswers { at: self.at, reason }),
        )?;
        Ok(Outcome::done(NodeCallDoc { node: node.to_string() }))
    }
}

async fn call_newcomer(app: &App, endpoint: Endpoint) -> Option<(NodeId, Endpoint)> {
    let called = tokio::time::timeout(GUEST_PORT_TIMEOUT, app.engine.net.call(endpoint.clone())).await;
    Some((called.ok()?.ok()?, endpoint))
}

/// Why a call came to nothing.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum CallError {
    #[error("no computer answers at {at}: {reason}")]
    NobodyAnswers { at: String, reason: String },
}

impl Explain for CallError {
    fn quote(&self) -> Option<Notice> {
        let Self::NobodyAnswers { reason, .. } = self;
        Some(Notice::part(Kind::Trace, reason))
    }

    fn next(&self) -> Option<Notice> {
        Some(notice!(
            "check that `{}` is running there now, and that port 3210 is open there for TCP or UDP",
            Step::Join
        ))
    }
}
