//! Whether a shoot's originals are the copy that its rule counts on.

use std::collections::BTreeSet;

use safelight_proto::id::VolumeId;
use safelight_proto::record::{Key, VolumeInfo};
use safelight_proto::vocabulary::Rule;

use super::evidence::{Folder, FolderState, Originals};
use crate::node::{Node, TRUST_PERIOD_MS};
use crate::place::{RollView, Topology};

/// A volume and a folder on one drive are found missing by different checks, so their times can differ by this much.
const UNPLUG_TOLERANCE_MS: u64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OriginalsFault {
    /// Position in [`Computer::folders`](super::Computer::folders).
    pub folder: usize,
    pub fault: Fault,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    FolderGone,
    /// So many files are missing or changed.
    Missing(u64),
    Damaged,
    Unreadable,
    /// The folder was not verified within the trust period.
    Unchecked,
    /// The folder would be lost together with shards that the rule needs.
    SharesDrive,
    /// The folder is unplugged, and the rule needs a volume that another computer may have put on its drive since.
    MayShareDrive,
}

/// Judges the originals of any number of shoots beside one set of drives.
pub struct OriginalsJudge<'a> {
    node: &'a Node,
    folders: &'a [Folder],
    is_gone: Vec<bool>,
    /// For each folder that shares its drive with a volume: the other volumes.
    apart: Vec<Option<Topology>>,
    /// The same without the [volumes that it may have got](unseen_volumes) while it was unplugged, if there are any.
    surely_apart: Vec<Option<Topology>>,
}

impl<'a> OriginalsJudge<'a> {
    pub fn new(node: &'a Node, folders: &'a [Folder], drives: &Topology) -> Self {
        let apart = folders.iter().map(|folder| {
            let apart = node.apart_from(drives, &folder.location.device, &folder.location.found_volumes);
            (apart.volumes().len() < drives.volumes().len()).then_some(apart)
        });
        let surely_apart = folders.iter().map(|Folder { location, state, .. }| {
            let unseen = unseen_volumes(node, *state);
            (!unseen.is_empty()).then(|| {
                let apart = node.apart_from(drives, &location.device, &location.found_volumes);
                Topology::new(apart.volumes().iter().filter(|view| !unseen.contains(&view.id)).cloned())
            })
        });
        let is_gone = folders.iter().map(|folder| is_gone(node, folder)).collect();
        Self { node, folders, is_gone, apart: apart.collect(), surely_apart: surely_apart.collect() }
    }

    /// Counts a shoot's originals, or returns the first reason why they are no copy. `rolls` is costly, and seldom called.
    pub fn count(
        &self,
        originals: &[Originals],
        rule: &Rule,
        rolls: impl Fn() -> Vec<RollView>,
    ) -> Result<u64, OriginalsFault> {
        for part in originals {
            if let Some(fault) = self.fault(part, rule, &rolls) {
                return Err(OriginalsFault { folder: part.folder, fault });
            }
        }
        Ok(originals.iter().map(|part| part.files).sum())
    }

    fn fault(&self, part: &Originals, rule: &Rule, rolls: impl Fn() -> Vec<RollView>) -> Option<Fault> {
        if self.is_gone[part.folder] {
            Some(Fault::FolderGone)
        } else if part.missing > 0 {
            Some(Fault::Missing(part.missing))
        } else if part.has_damaged {
            Some(Fault::Damaged)
        } else if part.has_unreadable {
            Some(Fault::Unreadable)
        } else if self.folders[part.folder].unchecked_ms > TRUST_PERIOD_MS {
            Some(Fault::Unchecked)
        } else {
            let falls_short = |apart: &[Option<Topology>]| {
                apart[part.folder]
                    .as_ref()
                    .is_some_and(|apart| !self.node.completes_originals(apart, rule, &rolls()))
            };
            if falls_short(&self.apart) {
                return Some(Fault::SharesDrive);
            }
            falls_short(&self.surely_apart).then_some(Fault::MayShareDrive)
        }
    }
}

/// The volumes that other computers have made on their drives since an unplugged folder was last seen. Its drive may have gone to
/// one of them, and operating systems do not agree on the ids of drives, so only plugging it in again can tell.
fn unseen_volumes(node: &Node, state: FolderState) -> BTreeSet<VolumeId> {
    let FolderState::Unplugged { last_seen_ms } = state else { return BTreeSet::new() };
    let volumes = node.manifest().each_volume();
    let unseen = volumes
        .filter(|(host, info)| *host != node.id() && info.bucket.is_none() && info.since > last_seen_ms);
    unseen.map(|(_, info)| info.volume).collect()
}

/// An unplugged folder is trusted, unless it left together with a drive that was given up or retired: such a drive may have been
/// erased or given away.
fn is_gone(node: &Node, folder: &Folder) -> bool {
    let last_seen_ms = match folder.state {
        FolderState::Present => return false,
        FolderState::Gone => return true,
        FolderState::Unplugged { last_seen_ms } => last_seen_ms,
    };
    let absent = folder.location.absent_volumes(node);
    absent.filter_map(|info| left_at(node, info)).any(|left_ms| last_seen_ms <= left_ms)
}

/// The time at which one of this node's absent volumes left for good.
fn left_at(node: &Node, info: &VolumeInfo) -> Option<u64> {
    let volume = info.volume;
    if node.is_given_up(&volume) {
        return Some(node.manifest().get(&Key::Volume(volume, node.id()))?.hlc.millis());
    }
    node.is_leaving(&volume).then(|| info.absent.saturating_add(UNPLUG_TOLERANCE_MS))
}
