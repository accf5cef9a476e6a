//! Reports wanted shards that volumes turn away.

use std::collections::BTreeMap;

use safelight_proto::id::{RollId, VolumeId};

use crate::node::state::State;

/// Rolls that are looked at to tell whether something can be done for those that wait for a volume.
const LOOKED_AT: usize = 16;

/// Shards that find no room on a volume.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TurnedAway {
    pub shards: u64,
    pub bytes: u64,
}

impl State {
    /// Shards that found no room where it is wanted, though its rolls fall short of their rule without it, and nobody can lay
    /// them out better: by volume.
    pub fn turned_away(&self) -> BTreeMap<VolumeId, TurnedAway> {
        let (mut all, refusing) = (BTreeMap::new(), self.refusing());
        if refusing.is_empty() {
            return all;
        }
        let mut rolls: BTreeMap<VolumeId, Vec<RollId>> = BTreeMap::new();
        for roll in self.reservations().rolls_to_come() {
            let Some((_, coding)) = self.manifest().laid_out(roll) else { continue };
            for volume in self.reservations().awaited_on(roll) {
                if refusing.get(volume).is_some_and(|refused| *refused <= coding.shard_bytes) {
                    let sum: &mut TurnedAway = all.entry(*volume).or_default();
                    sum.shards += 1;
                    sum.bytes = sum.bytes.saturating_add(coding.shard_bytes);
                    rolls.entry(*volume).or_default().push(*roll);
                }
            }
        }
        // They mostly stand alike, and each question takes a plan.
        let hopeless = |roll: &RollId| self.falls_short(roll) && !self.can_be_improved(roll);
        all.retain(|volume, _| rolls[volume].iter().take(LOOKED_AT).any(hopeless));
        all
    }
}
