//! `moved`: says that a node which was filled elsewhere has arrived at its own site.

use std::sync::Arc;

use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step};
use safelight_core::event::Event;
use safelight_engine::resolve::node_named;
use safelight_proto::record::{Body, Seeding};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::nodes::NodesDoc;
use crate::status::{Shoots, snapshot};

/// Declares that a node stands at its own site from now on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Moved {
    /// By name or id.
    pub node: String,
}

impl Action for Moved {
    type Document = NodesDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NodesDoc>, Failure> {
        let id = node_named(&app.engine, &self.node).await?;
        if app.engine.core.ask(move |node| node.manifest().seeding_at(&id)).await?.is_none() {
            return Err(MovedError::IsAtItsPlace { node: self.node }.into());
        }
        app.engine.core.settle(Event::Say(vec![Body::Seeding(Seeding::new(id, None))])).await?;
        let mut nodes = snapshot(app, Shoots::None).await?.nodes;
        nodes.retain(|node| node.id == id.to_string());
        Ok(Outcome::done(NodesDoc { nodes }))
    }
}

/// Why nothing has moved.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum MovedError {
    #[error("{node} counts at its own place already")]
    IsAtItsPlace { node: String },
}

impl Explain for MovedError {
    fn next(&self) -> Option<Notice> {
        Some(Step::Nodes.into())
    }
}
