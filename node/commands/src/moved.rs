//! `moved`: says where a computer is that was filled elsewhere, or was seen on the network of another place.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step, notice};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_engine::resolve::node_named;
use safelight_engine::rights::studio_only;
use safelight_proto::id::NodeId;
use safelight_proto::record::{Admit, Body, Explanation, Seeding};
use safelight_proto::vocabulary::{Role, Site};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::nodes::NodesDoc;
use crate::overview::questions::namesakes;
use crate::status::{Shoots, snapshot};

/// Declares that a node stands at its own site from now on, or why it was seen at another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Moved {
    /// By name or id.
    pub node: String,
    /// Unset if it has arrived at its own site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instead: Option<NotMoved>,
}

/// Why a computer was on the network of another place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NotMoved {
    /// The computer is used at both places.
    Travels,
    /// The computer is receiving its first backup there, and moves later.
    NotYet,
    /// The network is a VPN.
    Vpn,
}

impl Action for Moved {
    type Document = NodesDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<NodesDoc>, Failure> {
        let id = node_named(&app.engine, &self.node).await?;
        if self.instead.is_some() {
            studio_only(&app.engine, "say where a computer is")?;
        }
        let name = self.node.clone();
        let has_arrived = self.instead.is_none();
        let record = app.engine.core.ask(move |node| match own_place(node, id).filter(|_| has_arrived) {
            Some(admit) => Ok(Body::Admit(admit)),
            None => self.record(node, id).map(Body::Seeding),
        });
        let record = record.await??;
        app.engine.core.settle(Event::Say(vec![record])).await?;
        if has_arrived && let Some(site) = app.engine.core.ask(move |node| seen_at(node, id)).await? {
            reporter.notice(notice!(
                "{} is still on the same network as a computer at {}, and counts as being there. If it has only just left, try again in ten minutes.",
                public(&name),
                public(&site)
            ));
        }
        let mut nodes = snapshot(app, Shoots::None).await?.nodes;
        nodes.retain(|node| node.id == id.to_string());
        Ok(Outcome::done(NodesDoc { nodes }))
    }
}

impl Moved {
    fn record(self, node: &Node, id: NodeId) -> Result<Seeding, MovedError> {
        let seeding_at = node.manifest().seeding_at(&id);
        let seen_at = seen_at(node, id);
        let is_explained = node.manifest().explanation(&id).is_some();
        let is_expected_elsewhere = node.expected_visits().contains_key(&id);
        let explained =
            |explanation| Seeding { node: id, at: seeding_at.clone(), explanation: Some(explanation) };
        match self.instead {
            Some(NotMoved::Travels) => Ok(explained(Explanation::Travels)),
            Some(NotMoved::Vpn) => Ok(explained(Explanation::Vpn)),
            Some(NotMoved::NotYet) if seeding_at.is_some() || seen_at.is_some() => {
                Ok(Seeding::new(id, seeding_at.or(seen_at)))
            }
            None if seeding_at.is_some() || seen_at.is_some() || is_explained || is_expected_elsewhere => {
                Ok(Seeding::new(id, None))
            }
            Some(NotMoved::NotYet) | None => Err(MovedError::IsAtItsPlace { node: self.node }),
        }
    }
}

/// Gives a vault that only shares the name of its place with the studio a place of its own, which is called after it.
fn own_place(node: &Node, id: NodeId) -> Option<Admit> {
    let is_seeded = node.manifest().seeding_at(&id).is_some();
    let site = Site::new(&node.name_of(&id)).filter(|site| !node.sites().contains(site));
    let site =
        site.or_else(|| Site::new(&id.short())).filter(|_| !is_seeded && namesakes(node).contains(&id))?;
    Some(Admit { node: id, role: Role::Vault, site })
}

/// The site of a computer that `id` has met. Where there are several, that of the oldest member: a new NAS is filled at the
/// studio, also if a laptop from elsewhere is there, too.
fn seen_at(node: &Node, id: NodeId) -> Option<Site> {
    let others = node.meetings().into_iter().filter_map(|meeting| {
        if meeting.visitor == id {
            Some((meeting.host, meeting.host_site))
        } else {
            (meeting.host == id).then_some((meeting.visitor, meeting.visitor_site))
        }
    });
    let oldest =
        others.reduce(|one, other| if node.newer_member(one.0, other.0) == one.0 { other } else { one });
    oldest.map(|(_, site)| site)
}

/// Why nothing has moved.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum MovedError {
    #[error("{node} already counts as being at its own place")]
    IsAtItsPlace { node: String },
}

impl Explain for MovedError {
    fn next(&self) -> Option<Notice> {
        Some(Step::Nodes.into())
    }
}
