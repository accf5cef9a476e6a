//! Persistent faults: volumes that fail audits or are nearly full, and rolls whose shards cannot be made.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};

use crate::repair::Level;

/// Times are the start of each fault, in steady milliseconds.
#[derive(Debug, Default)]
pub(crate) struct Trouble {
    failing: BTreeMap<VolumeId, BTreeMap<RollId, u64>>,
    nearly_full: BTreeMap<VolumeId, u64>,
    unmakeable: BTreeSet<RollId>,
}

impl Trouble {
    /// Claims that fail every audit, by volume and roll.
    pub(crate) fn failing(&self) -> &BTreeMap<VolumeId, BTreeMap<RollId, u64>> {
        &self.failing
    }

    /// Replaces the set of volumes whose claim to `roll` is disproved.
    pub(crate) fn set_failing(&mut self, roll: RollId, failing: BTreeSet<VolumeId>, now: u64) {
        self.failing.retain(|volume, rolls| {
            if !failing.contains(volume) {
                rolls.remove(&roll);
            }
            !rolls.is_empty()
        });
        for volume in failing {
            self.failing.entry(volume).or_default().entry(roll).or_insert(now);
        }
    }

    /// Local volumes that became nearly full and are not relieved yet.
    pub(crate) fn nearly_full(&self) -> &BTreeMap<VolumeId, u64> {
        &self.nearly_full
    }

    pub(crate) fn set_levels(&mut self, own: &BTreeMap<VolumeId, Level>, now: u64) {
        for (id, _) in own.iter().filter(|(_, level)| level.is_nearly_full()) {
            self.nearly_full.entry(*id).or_insert(now);
        }
        self.nearly_full.retain(|id, _| own.get(id).is_some_and(|level| !level.is_relieved()));
    }

    /// Whether making shards of `roll` failed repeatedly: its layout may be to blame.
    pub(crate) fn is_unmakeable(&self, roll: &RollId) -> bool {
        self.unmakeable.contains(roll)
    }

    pub(crate) fn mark_unmakeable(&mut self, roll: RollId) {
        self.unmakeable.insert(roll);
    }

    pub(crate) fn retain_unmakeable(&mut self, keep: impl Fn(&RollId) -> bool) {
        self.unmakeable.retain(keep);
    }
}
