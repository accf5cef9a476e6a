//! The real state of everything beside shards: folders, guests, and drives that were replaced. Nodes see it only as evidence.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};

/// Empty unless the story has a daily life.
#[derive(Debug, Default)]
pub struct Household {
    /// Computers publish their backlog, drives have identities, and studios keep originals.
    pub is_modelled: bool,
    /// The owner replaces drives and computers without saying that the old ones are gone.
    pub is_forgetful: bool,
    /// The working folder of each studio that has one.
    pub folders: BTreeMap<usize, Folder>,
    /// Drives that also hold shards which another library needs.
    pub guest_drives: BTreeSet<VolumeId>,
    /// Dead drives that were already silent when their replacement was added, each with that replacement.
    pub replaced: BTreeMap<VolumeId, VolumeId>,
    /// Retired drives that the owner has erased.
    pub erased: BTreeSet<VolumeId>,
}

#[derive(Debug, Clone)]
pub struct Folder {
    /// The backup drive that it shares, or `None` for the computer's system drive.
    pub drive: Option<VolumeId>,
    /// The rolls whose originals belong here, each with whether they are still there.
    pub originals: BTreeMap<RollId, bool>,
    /// Files that exist nowhere else.
    pub unstored: u64,
    /// When its computer last found it, by that computer's clock.
    pub last_seen_ms: u64,
}

impl Household {
    pub fn unstored_on(&self, machine: usize) -> u64 {
        self.folders.get(&machine).map_or(0, |folder| folder.unstored)
    }
}
