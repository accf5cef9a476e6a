//! Whom people mean: nodes by name or the first digits of their id, places by name.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::notice::terminal;
use safelight_common::{Exit, Explain, Failure, Notice, Step, notice};
use safelight_core::shown::option;
use safelight_proto::id::{NodeId, Prefix};
use safelight_proto::vocabulary::Site;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::context::Engine;
use crate::names;

pub fn sites(names: &[String]) -> Result<Vec<Site>, Failure> {
    let site =
        |name: &String| Site::new(name).ok_or_else(|| NameError::NotAPlace { place: name.clone() }.into());
    names.iter().map(site).collect()
}

/// The nodes that a person means: by name, by the first digits of an id, or all of a site.
pub fn resolve_nodes(node: &safelight_core::node::Node, what: &LostSubject) -> Result<Vec<NodeId>, Failure> {
    let manifest = node.manifest();
    match what {
        LostSubject::Site(name) => {
            let (site, members) = (Site::new(name), manifest.members().iter());
            let found: Vec<NodeId> =
                members.filter(|(_, m)| Some(&m.site) == site.as_ref()).map(|(id, _)| *id).collect();
            if found.is_empty() { Err(unknown_place(name, &node.sites()).into()) } else { Ok(found) }
        }
        LostSubject::Node(text) => {
            let found = nodes_named(node, text);
            match found.as_slice() {
                [] => Err(unknown_node(node, text)),
                [one] => Ok(vec![*one]),
                _ => Err(NameError::SeveralNodes { node: text.clone() }.into()),
            }
        }
    }
}

/// Every node that a person may mean: those of that name, else all whose id begins so.
pub fn nodes_named(node: &safelight_core::node::Node, text: &str) -> Vec<NodeId> {
    let members: BTreeSet<NodeId> = node.manifest().members().iter().map(|(id, _)| *id).collect();
    let shown = named_among(node, text, &(&members - &node.replaced_bucket_nodes()));
    if shown.is_empty() { named_among(node, text, &members) } else { shown }
}

/// Returns those of `nodes` that `text` names, by name or id prefix.
pub fn named_among(node: &safelight_core::node::Node, text: &str, nodes: &BTreeSet<NodeId>) -> Vec<NodeId> {
    let named = |id: &&NodeId| {
        let info = node.manifest().node(id);
        info.is_some_and(|info| names::normal_name(&info.name) == names::normal_name(text))
    };
    let by_name: Vec<NodeId> = nodes.iter().filter(named).copied().collect();
    let prefix = Prefix::parse(text);
    let by_id = |id: &&NodeId| prefix.as_ref().is_some_and(|prefix| prefix.matches(id));
    if by_name.is_empty() { nodes.iter().filter(by_id).copied().collect() } else { by_name }
}

/// People say "friend" and mean the machine there.
pub fn unknown_node(node: &safelight_core::node::Node, text: &str) -> Failure {
    match Site::new(text).filter(|site| node.sites().contains(site)) {
        Some(site) => {
            NameError::PlaceNotNode { node: text.to_owned(), option: option("--site", site.name()) }.into()
        }
        None => NameError::NoNode { node: text.to_owned() }.into(),
    }
}

pub async fn node_named(engine: &Arc<Engine>, text: &str) -> Result<NodeId, Failure> {
    let what = LostSubject::Node(text.to_owned());
    let found = engine.core.ask(move |node| resolve_nodes(node, &what)).await??;
    found.first().copied().ok_or_else(|| NameError::NoNode { node: text.to_owned() }.into())
}

/// A place that nobody has heard of, with those that there are.
pub fn unknown_place(place: &str, places: &BTreeSet<Site>) -> NameError {
    let places: Vec<&str> = places.iter().map(Site::name).collect();
    NameError::NoPlace { place: place.to_owned(), places: places.join(", ") }
}

/// Why a name that a person typed means nothing here, or too much.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NameError {
    #[error("there is no shoot '{shoot}'")]
    NoShoot { shoot: String },
    #[error("there is no shoot '{shoot}'. Did you mean '{}'?", .candidates.join("' or '"))]
    WhichShoot { shoot: String, candidates: Vec<String> },
    #[error("'{shoot}' matches several shoots. Give more digits of the id")]
    SeveralShoots { shoot: String },
    #[error("there is no computer '{node}'")]
    NoNode { node: String },
    #[error("'{node}' matches several computers. Give more digits of the id")]
    SeveralNodes { node: String },
    #[error("'{node}' is the name of a place, not of a computer")]
    PlaceNotNode { node: String, option: String },
    #[error("there is no place '{place}'; your places are: {places}")]
    NoPlace { place: String, places: String },
    #[error("'{place}' cannot be the name of a place")]
    NotAPlace { place: String },
    #[error("there is no drive '{drive}' on this computer, and none with that id")]
    NoDrive { drive: String },
    #[error("'{drive}' matches several drives. Give more digits of the id")]
    SeveralDrives { drive: String },
    #[error("there is no computer and no drive '{name}'")]
    NoNodeOrDrive { name: String },
    #[error("'{name}' matches several computers or drives. Give more digits of the id")]
    SeveralNodesOrDrives { name: String },
}

impl Explain for NameError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoShoot { .. } | Self::WhichShoot { .. } | Self::SeveralShoots { .. } => {
                Step::Shoots.into()
            }
            Self::NoNode { .. } | Self::NoPlace { .. } | Self::SeveralNodes { .. } => Step::Nodes.into(),
            Self::PlaceNotNode { option, .. } => notice!(
                "`{}` lists the computers there{}",
                Step::Nodes,
                terminal(&format!("; `lost` and `plan lose` also take {option}"), "")
            ),

            Self::NoDrive { .. } | Self::SeveralDrives { .. } => Step::Volumes.into(),
            Self::NoNodeOrDrive { .. } | Self::SeveralNodesOrDrives { .. } => {
                notice!("{}; {}", Step::Nodes, Step::Volumes)
            }
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NotAPlace { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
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
