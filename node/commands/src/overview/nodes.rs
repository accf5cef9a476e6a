//! The computers of the library, as `status` and `nodes` show them.

use safelight_core::members::Member;
use safelight_core::node::{Condition, Node};
use safelight_net::{Connection, Way};
use safelight_proto::id::NodeId;
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::local::Local;

/// How a node stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum NodeState {
    /// Heard from just now.
    Online,
    /// Expected back.
    Away,
    /// It has never answered this node.
    Unseen,
    /// Declared lost.
    Lost,
    /// Emptied: it can be switched off for good.
    Retired,
    /// Shut out for good: it belongs to the library no more.
    Removed,
}

/// How another node is connected to the one that answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum WayDoc {
    /// Within one home or office.
    Near,
    /// From one place to another.
    Direct,
    /// The same, through routers that let nobody in.
    Punched,
    /// Another member passes everything on.
    Relayed,
}

/// One node, in `status` and `nodes`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NodeDoc {
    /// Node id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its site.
    pub site: String,
    /// `studio` or `vault`.
    pub role: String,
    /// How it stands.
    pub state: NodeState,
    /// It is being retired, and is still needed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leaving: bool,
    /// Multiaddrs, each ending in `/p2p/` and its peer id.
    #[serde(default)]
    pub addresses: Vec<String>,
    /// How it is connected to the one that answers, while it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub way: Option<WayDoc>,
    /// The version of Safelight that it runs, as far as it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// The computers by the records alone, for commands that only ask who answers. Lists that people act on use [`assessed_nodes`].
pub fn nodes(node: &Node, local: &Local) -> Vec<NodeDoc> {
    assessed_nodes(node, local, |_| true)
}

/// `nodes`. A computer is listed as retired only if `may_wipe` says that it is cleared for that.
pub fn assessed_nodes(node: &Node, local: &Local, may_wipe: impl Fn(&NodeId) -> bool) -> Vec<NodeDoc> {
    let (manifest, me) = (node.manifest(), node.id());
    // A node that was removed still knows itself.
    let own = manifest.members().ever(&me).filter(|_| node.is_removed()).map(|member| (&me, member));
    let document = |(id, member): (&NodeId, &Member)| {
        let info = manifest.node(id);
        let own = *id == node.id();
        let connection = local.connections.get(id).filter(|connection| connection.member);
        let state = node_state(node, id, may_wipe(id));
        let is_expected = matches!(state, NodeState::Online | NodeState::Away | NodeState::Unseen);
        NodeDoc {
            id: id.to_string(),
            name: info.map_or_else(|| id.short(), |info| info.name.clone()),
            site: member.site.name().to_owned(),
            role: member.role.to_string(),
            state,
            leaving: is_expected && manifest.is_retired(&Leaver::Node(*id)),
            addresses: match info {
                _ if own => local.addresses.clone(),
                Some(info) => info.addresses.clone(),
                None => Vec::new(),
            },
            way: connection.map(|connection| way(connection.way())),
            version: match own {
                true => Some(env!("CARGO_PKG_VERSION").to_owned()),
                false => connection.and_then(Connection::version).map(str::to_owned),
            },
        }
    };
    let replaced = node.replaced_bucket_nodes();
    manifest
        .members()
        .iter()
        .filter(|(id, _)| !replaced.contains(id) || node.is_near(id))
        .chain(own)
        .map(document)
        .collect()
}

fn way(way: Way) -> WayDoc {
    match way {
        Way::Near => WayDoc::Near,
        Way::Direct => WayDoc::Direct,
        Way::Punched => WayDoc::Punched,
        Way::Relayed => WayDoc::Relayed,
    }
}

fn node_state(node: &Node, id: &NodeId, may_wipe: bool) -> NodeState {
    match node.condition(id) {
        Some(Condition::Online) => NodeState::Online,
        Some(Condition::Away) if !node.has_answered(id) => NodeState::Unseen,
        Some(Condition::Away) => NodeState::Away,
        Some(Condition::Retired) if may_wipe => NodeState::Retired,
        Some(Condition::Retired) if node.is_near(id) => NodeState::Online,
        Some(Condition::Retired) => NodeState::Away,
        Some(Condition::Lost) => NodeState::Lost,
        None => NodeState::Removed,
    }
}
