//! `nodes address`: where another computer is found now. Two that lost each other, and have no third one in common, need a
//! person's word for it.

use std::sync::Arc;

use safelight_common::{Exit, Explain, Failure, Notice, Outcome, Reporter, Step, blocking, notice};
use safelight_engine::Engine;
use safelight_engine::resolve::{LostSubject, resolve_nodes};
use safelight_net::{Address, Endpoint};
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Says where a node is found now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeAddress {
    /// Its name, or the first digits of its id.
    pub node: String,
    /// `HOST` or `HOST:PORT`.
    pub at: String,
}

/// `nodes address`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NodeAddressDoc {
    /// Node id.
    pub node: String,
    /// What is tried from now on, beside what it says itself.
    pub addresses: Vec<String>,
}

impl Action for NodeAddress {
    type Document = NodeAddressDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NodeAddressDoc>, Failure> {
        let endpoint: Endpoint =
            self.at.parse().map_err(|reason| AddressingError::NotAnAddress { reason })?;
        let subject = LostSubject::Node(self.node);
        let found = app.engine.core.ask(move |node| resolve_nodes(node, &subject)).await??;
        let node = found[0];
        if node == app.engine.me {
            return Err(AddressingError::ThisOne.into());
        }
        let addresses = endpoint.addresses(node);
        let texts: Vec<String> = addresses.iter().map(ToString::to_string).collect();
        remember(&app.engine, node, addresses.to_vec()).await?;
        Ok(Outcome::done(NodeAddressDoc { node: node.to_string(), addresses: texts }))
    }
}

/// Looks for a node at these addresses, now and after each restart.
pub async fn remember(engine: &Arc<Engine>, node: NodeId, addresses: Vec<Address>) -> Result<(), Failure> {
    let (shell_there, new) = (Arc::clone(engine), addresses.clone());
    blocking(move || shell_there.hints.remember(node, &new)).await?;
    engine.net.learn(addresses);
    Ok(())
}

/// Why nobody is looked for at an address.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum AddressingError {
    #[error("{reason}")]
    NotAnAddress { reason: String },
    #[error("that is this computer")]
    ThisOne,
}

impl Explain for AddressingError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotAnAddress { .. } => Step::NodeAddress.into(),
            Self::ThisOne => {
                notice!("to set this computer's public address: {}", Step::AnnouncePort)
            }
        })
    }

    fn exit(&self) -> Exit {
        Exit::Usage
    }
}
