//! The silent computers and drives that a safe verdict depends on.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, VolumeId};

use super::evidence::{Evidence, FolderState};
use super::shoot::ShootAssessment;
use crate::node::{Node, TRUST_PERIOD_MS};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reliance {
    pub on: Silent,
    /// If it stays silent, it stops counting at this time: milliseconds since 1970.
    pub until_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Silent {
    /// A computer that does not answer, with all its drives.
    Computer(NodeId),
    /// A drive that is unplugged from a computer which answers.
    Drive(VolumeId),
    /// The unplugged drive with the originals in the folder at this position.
    Folder(usize),
}

pub(super) fn reliance(node: &Node, evidence: &Evidence, assessed: &[ShootAssessment]) -> Vec<Reliance> {
    let mut volumes = BTreeSet::new();
    let mut folders = BTreeSet::new();
    for (shoot, assessment) in evidence.shoots.iter().zip(assessed) {
        if !assessment.verdict().is_safe() {
            continue;
        }
        if !assessment.safe_without_silent {
            volumes.extend(&shoot.shards.holders);
        }
        if assessment.originals.is_some() {
            folders.extend(shoot.originals.iter().map(|part| part.folder));
        }
    }

    let mut deadlines = BTreeMap::new();
    let silent = volumes.into_iter().filter(|volume| evidence.drives.answering.volume(*volume).is_none());
    for view in silent.filter_map(|volume| evidence.drives.judged.volume(volume)) {
        let on = if node.is_near(&view.node) { Silent::Drive(view.id) } else { Silent::Computer(view.node) };
        let deadline = deadlines.entry(on).or_insert(u64::MAX);
        *deadline = node.counts_until(&view.id).min(*deadline);
    }
    for position in folders {
        let folder = &evidence.computer.folders[position];
        if matches!(folder.state, FolderState::Unplugged { .. }) {
            let left_ms = TRUST_PERIOD_MS.saturating_sub(folder.unchecked_ms);
            deadlines.insert(Silent::Folder(position), node.now().wall.saturating_add(left_ms));
        }
    }
    deadlines.into_iter().map(|(on, until_ms)| Reliance { on, until_ms }).collect()
}
