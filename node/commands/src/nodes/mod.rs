//! `nodes`: the computers of the library.

pub mod address;
pub mod call;

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::overview::nodes::NodeDoc;
use crate::status;

/// Lists the nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Nodes {}

impl Action for Nodes {
    type Document = NodesDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NodesDoc>, Failure> {
        Ok(Outcome::done(NodesDoc { nodes: status::equipment(app).await?.nodes }))
    }
}

/// `nodes`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NodesDoc {
    /// The nodes, this one included.
    pub nodes: Vec<NodeDoc>,
}
