//! What goes where, why, and how long it takes.

use std::collections::BTreeMap;
use std::time::Duration;

use safelight_common::{Hours, units};
use safelight_core::node::{Load, Node, Packing, Route, Sparse, Why};
use safelight_core::place::VolumeView;
use safelight_engine::Engine;
use safelight_net::meter::Speed;
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const DAY: f64 = 86_400.0;

/// How fast bytes go to and from this node, and in what share of the day.
#[derive(Debug, Clone, Default)]
pub struct Speeds {
    /// To and from each peer.
    pub of: BTreeMap<NodeId, Speed>,
    /// The hours that are set.
    pub hours: Option<Hours>,
    /// Of the line that all uploads to other places share.
    pub uplink: Option<f64>,
}

impl Speeds {
    pub fn measured(engine: &Engine) -> Self {
        Self { of: engine.meter.speeds(), hours: engine.gate.hours(), uplink: engine.pace.uplink.speed() }
    }
}

/// Pending transfers, as `status` shows them.
pub fn work(node: &Node, speeds: &Speeds, loads: &BTreeMap<Route, Load>) -> Vec<LinkDoc> {
    let mut work = links(node, &[], speeds, loads);
    let due = |sparse: &Sparse| !matches!(sparse.packing, Packing::Quarantine(_));
    work.extend(node.sparse().iter().filter(|sparse| due(sparse)).map(|sparse| packed(node, sparse)));
    work
}

/// The packing of a roll: its files are read where it is done, and written anew.
fn packed(node: &Node, sparse: &Sparse) -> LinkDoc {
    let by = match sparse.packing {
        Packing::By(other) => other,
        _ => node.id(),
    };
    let shards = node.manifest().laid_out(&sparse.roll).map_or(0, |(layout, _)| layout.volumes.len());
    LinkDoc {
        from: end(node, &[], &by),
        to: end(node, &[], &by),
        why: "packed".into(),
        rolls: 1,
        shards: shards as u64,
        bytes: sparse.measure.of.saturating_sub(sparse.measure.dead),
        bytes_per_second: None,
        days: None,
        note: Some(reason(sparse)),
    }
}

/// What becomes of a roll of which much is dead, as part of a sentence.
pub fn reason(sparse: &Sparse) -> String {
    let dead = units::bytes(sparse.measure.dead);
    match sparse.packing {
        Packing::Due => format!("{dead} of deleted files are being erased"),
        Packing::By(_) => format!("another studio erases {dead} of deleted files"),
        Packing::Spreading(_) => {
            "the remaining files are being stored again, and the old copy is erased once the new one is safe"
                .into()
        }
        Packing::Quarantine(left) => {
            format!("it is erased after {}", units::about(Duration::from_millis(left)))
        }
        Packing::Repair => "it is erased once the shoot is safe".into(),
        Packing::Brake => {
            "it will be erased in the next few days, because a lot is being erased already".into()
        }
        Packing::Room => "it will be erased once a studio has some free space".into(),
        Packing::Hours => "it will be erased during the hours for copying".into(),
        Packing::Silence => "it will be erased once this computer has reached the others".into(),
    }
}

pub fn links(
    node: &Node,
    added: &[VolumeView],
    speeds: &Speeds,
    loads: &BTreeMap<Route, Load>,
) -> Vec<LinkDoc> {
    // Where hours are set, a day has fewer of them.
    let share = speeds.hours.as_ref().map_or(1.0, Hours::share);
    let link = |(route, load): (&Route, &Load)| {
        let speed = speed(node, speeds, route);
        LinkDoc {
            from: end(node, added, &route.from),
            to: end(node, added, &route.to),
            why: why(route.why).to_owned(),
            rolls: load.rolls,
            shards: load.shards,
            bytes: load.bytes,
            bytes_per_second: speed.map(|speed| speed as u64),
            days: speed.map(|speed| load.bytes as f64 / speed / share / DAY),
            note: None,
        }
    };
    loads.iter().map(link).collect()
}

/// The word of a reason in documents.
fn why(why: Why) -> &'static str {
    match why {
        Why::Spread => "new",
        Why::Remade => "re-made",
        Why::Moved => "moved",
        Why::Better => "better",
        Why::Recoded => "re-coded",
        Why::Levelled => "levelling",
    }
}

/// Only what this node sends or takes is measured by it.
fn speed(node: &Node, speeds: &Speeds, route: &Route) -> Option<f64> {
    let me = node.id();
    match (route.from == me, route.to == me) {
        (true, false) if node.is_off_site(&route.to) => speeds.uplink,
        (true, false) => speeds.of.get(&route.to)?.up,
        (false, true) => speeds.of.get(&route.from)?.down,
        _ => None,
    }
}

/// How long all of it takes: what one node sends goes one after the other, and the nodes send at the same time.
pub fn days(links: &[LinkDoc]) -> Option<f64> {
    let mut by_sender: BTreeMap<&Option<String>, f64> = BTreeMap::new();
    for link in links.iter().filter(|link| link.from != link.to) {
        *by_sender.entry(&link.from.id).or_default() += link.days?;
    }
    by_sender.into_values().reduce(f64::max)
}

fn end(node: &Node, added: &[VolumeView], id: &NodeId) -> EndDoc {
    let manifest = node.manifest();
    let site = manifest.stands_at(id);
    let known = manifest.members().get(id).is_some();
    let new = added.iter().find(|view| view.node == *id).map(|view| view.site.clone());
    EndDoc {
        id: known.then(|| id.to_string()),
        name: if new.is_some() { "a new computer".into() } else { node.name_of(id) },
        site: site.or(new).map(|site| site.name().to_owned()).unwrap_or_default(),
    }
}

/// Bytes that go from one node to another, or from drive to drive of one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LinkDoc {
    /// Who sends.
    pub from: EndDoc,
    /// Who takes.
    pub to: EndDoc,
    /// Why: `new` (first placement), `re-made`, `moved`, `better`, `re-coded`; `packed` (without what was deleted);
    /// `levelling` (off a volume that is nearly full).
    pub why: String,
    /// Rolls that it is about.
    pub rolls: u64,
    /// Shards, those read to make others included.
    pub shards: u64,
    /// Their bytes.
    pub bytes: u64,
    /// How fast bytes went this way lately; null where this node has not measured it.
    pub bytes_per_second: Option<u64>,
    /// How long it takes at that speed.
    pub days: Option<f64>,
    /// What it waits for, where that is worth a word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// One end of a [`LinkDoc`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EndDoc {
    /// Node id; null for a node that there is not yet.
    pub id: Option<String>,
    /// Its name.
    pub name: String,
    /// Its site.
    pub site: String,
}
