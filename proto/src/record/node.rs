//! What a node says of itself.

use std::collections::{BTreeMap, BTreeSet};

use super::convert::within;
use super::{Hlc, RecordError};
use crate::id::{NodeId, ShootId, VolumeId};
use crate::{limit, schema};

type Result<T> = std::result::Result<T, RecordError>;

/// A node's own words about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeInfo {
    /// What people call it.
    pub name: String,
    /// Multiaddresses where it listens.
    pub addresses: Vec<String>,
    /// Which run of its program says so; nothing where an earlier version does.
    pub process: Option<Process>,
    /// In which ways it sends messages to people.
    pub ways: Vec<Way>,
    /// When its people last proved to have the recovery phrase, milliseconds since 1970; zero where that is not known.
    pub phrase_checked: u64,
    /// It may have files that the library lacks. A studio says so until it is being retired and has found none.
    pub may_have_backlog: bool,
    /// Its files that the library lacks. Only studios tell.
    pub backlog: BacklogCounts,
    /// The studios whose place it has taken, each with since when, milliseconds since 1970.
    pub predecessors: Vec<(NodeId, u64)>,
    /// The ids of the shoot that this studio wants sent before all others.
    pub first: Vec<ShootId>,
    /// The end of its pause, milliseconds since 1970.
    pub paused_until: u64,
    /// The hours in which it copies, by UTC, as `21:00-06:00`; empty for all day.
    pub hours: String,
    /// The vaults that it knows of and that only a removed studio had admitted, with their names.
    pub cut_off: BTreeMap<NodeId, String>,
    /// The members that it has met on a local network.
    pub neighbours: BTreeMap<NodeId, Neighbour>,
    /// The leaving volumes on whose drives it needs no folder or guest. `None` from earlier versions, buckets and guests.
    pub erasable: Option<BTreeSet<VolumeId>>,
    /// Other nodes' volumes that it has found among its own mounts, and when: milliseconds since 1970.
    pub sightings: BTreeMap<VolumeId, u64>,
    pub shared_folders: SharedFolders,
    /// Whether the computer has a battery. Never set for guests and buckets.
    pub is_laptop: bool,
}

/// A studio's report on folders that other studios may also protect. Each folder is identified by a fingerprint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SharedFolders {
    /// The studio's folders whose share is mounted.
    pub mounted: BTreeSet<u64>,
    /// Scan requests for folders that were disconnected while they had unstored files.
    pub requested: BTreeSet<FolderScan>,
    /// Other studios' requests for which this studio has scanned the folder and stored its files.
    pub completed: BTreeSet<FolderScan>,
}

/// A request to scan a folder and store what is new in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FolderScan {
    pub folder: u64,
    /// Differs for each request.
    pub request: u64,
}

/// A meeting with another member on a local network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Neighbour {
    /// Milliseconds since 1970. Renewed once a day while the meeting lasts.
    pub last_met: u64,
    /// The latest arrival of either node that the observer knew of. A later arrival voids the meeting, whatever the clocks say.
    pub after_move: Hlc,
    pub visit: Visit,
}

/// Whether a meeting is likely to recur.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visit {
    /// Counts until the two nodes part.
    First,
    /// A first visit that is over. It is kept only to recognise a second one.
    Ended,
    /// Counts also while the two nodes are apart.
    Regular,
}

/// A way in which a node sends messages to people.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Way {
    /// Fingerprint of who gets them: the same on each node that has this way.
    pub target: u32,
    /// The last word on each event.
    pub told: Vec<Told>,
}

/// The last word on one event that went out by a way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Told {
    /// Fingerprint of what happened.
    pub event: u64,
    /// When, milliseconds since 1970.
    pub at: u64,
    /// So many messages said that it lasts; zero where the last one said that it is over.
    pub times: u32,
}

/// One run of a node's program, so that two with one key find out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Process {
    /// Drawn anew by each; never zero.
    pub number: u64,
    /// The hybrid time of its first word.
    pub began: Hlc,
    /// The number of another with the same key, the last that it has heard of; zero for none.
    pub beside: u64,
    /// When another with this key was last certain to run, milliseconds since 1970; zero for never.
    pub twin_seen: u64,
}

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
    let cut_off =
        |(node, name): (&NodeId, &String)| schema::CutOffVault { node: node.0.to_vec(), name: name.clone() };
    schema::Node {
        name: b.name.clone(),
        addresses: b.addresses.clone(),
        process,
        ways: b.ways.iter().map(way).collect(),
        phrase_checked: b.phrase_checked,
        paused_until: b.paused_until,
        hours: b.hours.clone(),
        may_have_backlog: b.may_have_backlog,
        backlog_files: b.backlog.files,
        backlog_under_way: b.backlog.under_way,
        predecessors: b.predecessors.iter().map(predecessor).collect(),
        first: b.first.iter().map(|id| id.0.to_vec()).collect(),
        cut_off: b.cut_off.iter().map(cut_off).collect(),
        neighbours: b.neighbours.iter().map(neighbour_to_schema).collect(),
        sightings: b
            .sightings
            .iter()
            .map(|(id, at)| schema::Sighting { volume: id.0.to_vec(), at: *at })
            .collect(),
        erasable: b
            .erasable
            .as_ref()
            .map(|all| schema::Erasable { volumes: all.iter().map(|id| id.0.to_vec()).collect() }),
        mounted_shares: b.shared_folders.mounted.iter().copied().collect(),
        scans_requested: scans_to_schema(&b.shared_folders.requested),
        scans_completed: scans_to_schema(&b.shared_folders.completed),
        is_laptop: b.is_laptop,
    }
}

fn scans_to_schema(scans: &BTreeSet<FolderScan>) -> Vec<schema::FolderScan> {
    scans.iter().map(|scan| schema::FolderScan { folder: scan.folder, request: scan.request }).collect()
}

fn scans_from_schema(scans: &[schema::FolderScan]) -> BTreeSet<FolderScan> {
    let first = scans.iter().take(limit::SHARED_FOLDERS);
    first.map(|scan| FolderScan { folder: scan.folder, request: scan.request }).collect()
}

fn neighbour_to_schema((node, met): (&NodeId, &Neighbour)) -> schema::Neighbour {
    schema::Neighbour {
        node: node.0.to_vec(),
        last_met: met.last_met,
        after_move: met.after_move.0,
        first_visit: met.visit != Visit::Regular,
        ended: met.visit == Visit::Ended,
    }
}

fn neighbour_from_schema(met: &schema::Neighbour) -> Option<(NodeId, Neighbour)> {
    let visit = match (met.first_visit, met.ended) {
        (true, false) => Visit::First,
        (true, true) => Visit::Ended,
        (false, _) => Visit::Regular,
    };
    let neighbour = Neighbour { last_met: met.last_met, after_move: Hlc(met.after_move), visit };
    Some((NodeId::from_slice(&met.node).ok()?, neighbour))
}

fn way_from_schema(way: schema::Way) -> Result<Way> {
    within(way.told.len(), limit::TOLD, "number of events told")?;
    let told = way.told.into_iter().map(|told| Told { event: told.event, at: told.at, times: told.times });
    Ok(Way { target: way.target, told: told.collect() })
}

fn is_name(text: &str) -> bool {
    (1..=limit::NAME_BYTES).contains(&text.len()) && !text.chars().any(char::is_control)
}

fn cut_off_from_schema(vault: schema::CutOffVault) -> Option<(NodeId, String)> {
    NodeId::from_slice(&vault.node).ok().zip(is_name(&vault.name).then_some(vault.name))
}

pub(super) fn from_schema(b: schema::Node) -> Result<NodeInfo> {
    within(b.addresses.len(), limit::ADDRESSES, "number of addresses")?;
    for address in &b.addresses {
        within(address.len(), limit::ADDRESS_BYTES, "address")?;
    }
    if !is_name(&b.name) {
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
    // Versions that do not know the later fields accept the record whatever they hold, so this one has to as well.
    let predecessor = |one: &schema::Predecessor| Some((NodeId(one.node[..].try_into().ok()?), one.since));
    Ok(NodeInfo {
        name: b.name,
        addresses: b.addresses,
        process,
        ways,
        phrase_checked: b.phrase_checked,
        paused_until: b.paused_until,
        hours: b.hours,
        may_have_backlog: b.may_have_backlog,
        backlog: BacklogCounts { files: b.backlog_files, under_way: b.backlog_under_way },
        predecessors: b.predecessors.iter().filter_map(predecessor).take(limit::PREDECESSORS).collect(),
        first: b
            .first
            .iter()
            .filter_map(|id| ShootId::from_slice(id).ok())
            .take(limit::FIRST_SHOOT_IDS)
            .collect(),
        cut_off: b.cut_off.into_iter().filter_map(cut_off_from_schema).take(limit::CUT_OFF_VAULTS).collect(),
        neighbours: b.neighbours.iter().filter_map(neighbour_from_schema).take(limit::NEIGHBOURS).collect(),
        sightings: b
            .sightings
            .iter()
            .filter_map(|seen| Some((VolumeId::from_slice(&seen.volume).ok()?, seen.at)))
            .take(limit::SIGHTINGS)
            .collect(),
        erasable: b.erasable.map(|all| {
            let valid = all.volumes.iter().filter_map(|id| VolumeId::from_slice(id).ok());
            valid.take(limit::ERASABLE_VOLUMES).collect()
        }),
        shared_folders: SharedFolders {
            mounted: b.mounted_shares.into_iter().take(limit::SHARED_FOLDERS).collect(),
            requested: scans_from_schema(&b.scans_requested),
            completed: scans_from_schema(&b.scans_completed),
        },
        is_laptop: b.is_laptop,
    })
}
