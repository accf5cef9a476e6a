//! What a node says of itself, on the wire.

use super::convert::within;
use super::{Hlc, NodeInfo, Process, RecordError, Told, Way};
use crate::id::{NodeId, ShootId};
use crate::{limit, schema};

type Result<T> = std::result::Result<T, RecordError>;

/// How many files were handed to a studio and are not in the library.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BacklogCounts {
    /// All of them.
    pub files: u64,
    /// Those that will come in by themselves.
    pub under_way: u64,
}

impl BacklogCounts {
    /// Whether some will not come in by themselves.
    pub fn needs_owner(self) -> bool {
        self.files > self.under_way
    }
}

pub(super) fn to_schema(b: &NodeInfo) -> schema::Node {
    let process = b.process.map(|process| schema::Process {
        number: process.number,
        began: process.began.0,
        beside: process.beside,
        twin_seen: process.twin_seen,
    });
    let told = |told: &Told| schema::Told { event: told.event, at: told.at, times: told.times };
    let way = |way: &Way| schema::Way { target: way.target, told: way.told.iter().map(told).collect() };
    let predecessor =
        |(node, since): &(NodeId, u64)| schema::Predecessor { node: node.0.to_vec(), since: *since };
    schema::Node {
        name: b.name.clone(),
        addresses: b.addresses.clone(),
        process,
        ways: b.ways.iter().map(way).collect(),
        phrase_checked: b.phrase_checked,
        paused_until: b.paused_until,
        may_have_backlog: b.may_have_backlog,
        backlog_files: b.backlog.files,
        backlog_under_way: b.backlog.under_way,
        predecessors: b.predecessors.iter().map(predecessor).collect(),
        first: b.first.iter().map(|id| id.0.to_vec()).collect(),
    }
}

fn way_from_schema(way: schema::Way) -> Result<Way> {
    within(way.told.len(), limit::TOLD, "number of events told")?;
    let told = way.told.into_iter().map(|told| Told { event: told.event, at: told.at, times: told.times });
    Ok(Way { target: way.target, told: told.collect() })
}

pub(super) fn from_schema(b: schema::Node) -> Result<NodeInfo> {
    let name_fits = !b.name.is_empty() && !b.name.chars().any(char::is_control);
    within(b.name.len(), limit::NAME_BYTES, "name")?;
    within(b.addresses.len(), limit::ADDRESSES, "number of addresses")?;
    for address in &b.addresses {
        within(address.len(), limit::ADDRESS_BYTES, "address")?;
    }
    if !name_fits {
        return Err(RecordError::Bounds("name"));
    }
    let process = b.process.filter(|process| process.number != 0).map(|process| Process {
        number: process.number,
        began: Hlc(process.began),
        beside: process.beside,
        twin_seen: process.twin_seen,
    });
    within(b.ways.len(), limit::WAYS, "number of ways")?;
    let ways = b.ways.into_iter().map(way_from_schema).collect::<Result<_>>()?;
    // Versions that do not know this field accept the record whatever it holds, so this one has to as well.
    let predecessor = |one: &schema::Predecessor| Some((NodeId(one.node[..].try_into().ok()?), one.since));
    Ok(NodeInfo {
        name: b.name,
        addresses: b.addresses,
        process,
        ways,
        phrase_checked: b.phrase_checked,
        paused_until: b.paused_until,
        may_have_backlog: b.may_have_backlog,
        backlog: BacklogCounts { files: b.backlog_files, under_way: b.backlog_under_way },
        predecessors: b.predecessors.iter().filter_map(predecessor).take(limit::PREDECESSORS).collect(),
        first: b
            .first
            .iter()
            .filter_map(|id| ShootId::from_slice(id).ok())
            .take(limit::FIRST_SHOOT_IDS)
            .collect(),
    })
}
