//! Plans how this computer takes the place of a studio that is gone.
//!
//! The same [`plan`] serves a recovery on a new computer, a studio that survived, and a move from a computer that still works.
//! It is computed again while it is carried out, so it also says what is left to do.

mod predecessor;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Site;

pub use self::predecessor::{Computer, Predecessor, find_predecessor};

/// What the survivors know, and what this computer has.
#[derive(Debug, Clone)]
pub struct Situation {
    pub name: String,
    pub site: Site,
    /// All other computers that are or were members. Buckets are not among them.
    pub computers: Vec<Computer>,
    /// The folders of the studios that may be replaced.
    pub folders: Vec<Folder>,
    /// The free bytes of this computer's disks.
    pub free_bytes: BTreeMap<Disk, u64>,
    /// The disks that are built in and also hold a backup volume.
    pub shared_disks: BTreeSet<Disk>,
    /// The bytes that come from other places if every roll is read once.
    pub download_bytes: u64,
    pub download_bytes_per_second: u64,
}

/// Identifies a file system on this computer, within one [`Situation`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Disk(pub usize);

/// A folder that another studio protected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Folder {
    pub studio: NodeId,
    /// The bytes that are not at its destination yet.
    pub missing_bytes: u64,
    pub has_catalog: bool,
    /// The time of its latest snapshot, milliseconds since 1970.
    pub changed_ms: u64,
    /// The disk of its destination. `None` while its drive is not here.
    pub disk: Option<Disk>,
    /// True once the owner has accepted its destination. Until then that is only a proposal.
    pub is_placed: bool,
    /// True while its files are being restored.
    pub is_filling: bool,
}

/// The owner's answers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Choices {
    /// Overrides the evidence.
    pub replaces: Option<NodeId>,
    /// Further computers that are gone for good.
    pub also_gone: BTreeSet<NodeId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub replaces: Predecessor,
    /// The computers to declare lost, so that repair begins.
    pub gives_up: BTreeSet<NodeId>,
    /// The silent computers that may only be switched off.
    pub waits_for: BTreeSet<NodeId>,
    /// The predecessor's folders, in the order in which they get room.
    pub folders: Vec<FolderStep>,
    /// The bytes of each disk that shards must leave free.
    pub reserved_bytes: BTreeMap<Disk, u64>,
    pub download_seconds: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FolderStep {
    /// An index into [`Situation::folders`].
    pub folder: usize,
    pub fit: Fit,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fit {
    Fits,
    /// Its disk lacks this many bytes.
    Lacks(u64),
    NoDrive,
}

pub fn plan(situation: &Situation, choices: &Choices) -> Plan {
    let replaces = match choices.replaces {
        Some(chosen) => Predecessor::Known(chosen),
        None => find_predecessor(&situation.name, &situation.site, &situation.computers),
    };
    let (gives_up, waits_for) = sort_silent(&situation.computers, replaces.id(), &choices.also_gone);
    let (folders, reserved_bytes) = allot_room(situation, replaces.id());
    let download_seconds = situation.download_bytes.div_ceil(situation.download_bytes_per_second.max(1));
    Plan { replaces, gives_up, waits_for, folders, reserved_bytes, download_seconds }
}

/// Splits the silent members into those to give up and those to wait for.
///
/// Silence does not show whether a computer has burned or is switched off. So only the predecessor is given up, with the computers
/// that it had replaced, and those that the owner names.
fn sort_silent(
    computers: &[Computer],
    replaced: Option<NodeId>,
    also_gone: &BTreeSet<NodeId>,
) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
    let predecessor = computers.iter().find(|computer| Some(computer.id) == replaced);
    let is_gone = |computer: &Computer| {
        also_gone.contains(&computer.id)
            || predecessor.is_some_and(|replaced| {
                replaced.id == computer.id || replaced.has_superseded_for_good(computer)
            })
    };
    let mut gives_up = BTreeSet::new();
    let mut waits_for = BTreeSet::new();
    for computer in computers.iter().filter(|computer| computer.is_awaited()) {
        if is_gone(computer) {
            gives_up.insert(computer.id);
        } else {
            waits_for.insert(computer.id);
        }
    }
    (gives_up, waits_for)
}

/// Gives room to catalogs first, then to the folders that were used last. A folder that does not fit takes none, so it cannot hold
/// up another.
fn allot_room(situation: &Situation, replaced: Option<NodeId>) -> (Vec<FolderStep>, BTreeMap<Disk, u64>) {
    let mut folders = Vec::from_iter(situation.folders.iter().enumerate());
    folders.retain(|(_, folder)| Some(folder.studio) == replaced);
    folders.sort_by_key(|(_, folder)| (!folder.is_placed, !folder.has_catalog, Reverse(folder.changed_ms)));

    let mut left = situation.free_bytes.clone();
    let mut steps = Vec::new();
    for (index, folder) in &folders {
        let fit = match folder.disk {
            None => Fit::NoDrive,
            Some(disk) => take(left.entry(disk).or_default(), folder.missing_bytes),
        };
        steps.push(FolderStep { folder: *index, fit });
    }

    // Staged files use space while they still count as missing, so a folder can stop fitting in the middle of its restore. Releasing
    // its room then would let repair take what the remaining files need.
    for (step, (_, folder)) in steps.iter().zip(&folders) {
        if let (Fit::Lacks(_), Some(disk)) = (step.fit, folder.disk)
            && folder.is_filling
        {
            left.insert(disk, 0);
        }
    }

    // The owner may still choose another destination. Shards cannot be taken off a disk quickly, so room is kept on a built-in one.
    for (step, (_, folder)) in steps.iter().zip(&folders).filter(|(_, (_, folder))| !folder.is_placed) {
        let has_room_kept =
            step.fit == Fit::Fits && folder.disk.is_some_and(|disk| situation.shared_disks.contains(&disk));
        let roomiest = left.iter_mut().filter(|(disk, _)| situation.shared_disks.contains(disk));
        if let Some((_, free)) = roomiest.max_by_key(|(_, free)| **free).filter(|_| !has_room_kept) {
            take(free, folder.missing_bytes);
        }
    }

    let reserved = situation.free_bytes.iter().map(|(disk, free)| (*disk, free - left[disk]));
    (steps, reserved.filter(|(_, bytes)| *bytes > 0).collect())
}

fn take(free: &mut u64, bytes: u64) -> Fit {
    match free.checked_sub(bytes) {
        Some(rest) => {
            *free = rest;
            Fit::Fits
        }
        None => Fit::Lacks(bytes - *free),
    }
}
