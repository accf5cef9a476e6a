//! Whether a shoot's originals are the copy that its rule counts on.

use safelight_proto::record::{Key, Leaver, VolumeInfo};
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
}

/// Judges the originals of any number of shoots beside one set of drives.
pub struct OriginalsJudge<'a> {
    node: &'a Node,
    folders: &'a [Folder],
    is_gone: Vec<bool>,
    /// For each folder that shares its drive with a volume: the other volumes.
    apart: Vec<Option<Topology>>,
}

impl<'a> OriginalsJudge<'a> {
    pub fn new(node: &'a Node, folders: &'a [Folder], drives: &Topology) -> Self {
        let apart = folders.iter().map(|folder| {
            let apart = node.apart_from(drives, &folder.location.device, &folder.location.found_volumes);
            (apart.volumes().len() < drives.volumes().len()).then_some(apart)
        });
        let is_gone = folders.iter().map(|folder| is_gone(node, folder)).collect();
        Self { node, folders, is_gone, apart: apart.collect() }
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
            let apart = self.apart[part.folder].as_ref()?;
            (!self.node.completes_originals(apart, rule, &rolls())).then_some(Fault::SharesDrive)
        }
    }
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
    let is_retired = node.manifest().is_retired(&Leaver::Volume(volume));
    is_retired.then(|| info.absent.saturating_add(UNPLUG_TOLERANCE_MS))
}
