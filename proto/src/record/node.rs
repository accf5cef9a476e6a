//! What a node says of itself, on the wire.

use super::convert::within;
use super::{Hlc, NodeInfo, Process, RecordError, Told, Way};
use crate::{limit, schema};

type Result<T> = std::result::Result<T, RecordError>;

pub(super) fn to_schema(b: &NodeInfo) -> schema::Node {
    let process = b.process.map(|process| schema::Process {
        number: process.number,
        began: process.began.0,
        beside: process.beside,
        twin_seen: process.twin_seen,
    });
    let told = |told: &Told| schema::Told { event: told.event, at: told.at, times: told.times };
    let way = |way: &Way| schema::Way { target: way.target, told: way.told.iter().map(told).collect() };
    schema::Node {
        name: b.name.clone(),
        addresses: b.addresses.clone(),
        process,
        ways: b.ways.iter().map(way).collect(),
        phrase_checked: b.phrase_checked,
        may_have_backlog: b.may_have_backlog,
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
    Ok(NodeInfo {
        name: b.name,
        addresses: b.addresses,
        process,
        ways,
        phrase_checked: b.phrase_checked,
        may_have_backlog: b.may_have_backlog,
    })
}
