//! Relief for a volume that is nearly full: which shard of a roll goes where there is more room.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Rule;

use super::plan::view;
use crate::place::{LossRates, RollStanding, RollView, Topology, evaluate_roll, yearly_loss};

/// A volume of which less than this will be free is nearly full, percent of its capacity.
const NEARLY_FULL_PERCENT: u64 = 10;
/// One of which less than this will be free is getting full: rolls on it that could take far less room are coded anew.
const GETTING_FULL_PERCENT: u64 = 20;
/// It is relieved until this much will be free.
const RELIEVED_PERCENT: u64 = 15;
/// Who takes something over keeps this much free: more than would make it nearly full by far, so that nothing is ever
/// moved on, or back.
const ROOMY_PERCENT: u64 = 25;

/// How full a volume will be, once all that is on its way to it has come and all that is wanted there no longer has gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Level {
    /// Bytes that it offers in all.
    pub capacity: u64,
    /// Bytes of that which will be free.
    pub free: u64,
}

impl Level {
    /// Whether it is to be relieved.
    pub fn is_nearly_full(self) -> bool {
        !self.has(NEARLY_FULL_PERCENT)
    }

    /// Whether rolls on it should take less room, if they can.
    pub fn is_getting_full(self) -> bool {
        !self.has(GETTING_FULL_PERCENT)
    }

    /// Whether it was relieved enough.
    pub fn is_relieved(self) -> bool {
        self.has(RELIEVED_PERCENT)
    }

    /// The room that it keeps free when it takes something over.
    pub fn spared(self) -> u64 {
        self.capacity / 100 * ROOMY_PERCENT
    }

    /// Whether it could take a shard of so many bytes over.
    pub fn could_take(self, bytes: u64) -> bool {
        self.free >= bytes && self.after(bytes).has(ROOMY_PERCENT)
    }

    fn has(self, percent: u64) -> bool {
        u128::from(self.free) * 100 >= u128::from(self.capacity) * u128::from(percent)
    }

    fn after(self, bytes: u64) -> Self {
        Self { free: self.free.saturating_sub(bytes), ..self }
    }

    /// Whether a larger part of it is free than of `other`.
    fn is_emptier(self, other: Self) -> bool {
        u128::from(self.free) * u128::from(other.capacity)
            > u128::from(other.free) * u128::from(self.capacity)
    }

    /// The free part, in thousandths.
    fn share(self) -> u64 {
        (u128::from(self.free) * 1000 / u128::from(self.capacity.max(1))) as u64
    }
}

/// A roll that rests: each shard lies where its layout wants it.
#[derive(Debug, Clone, Copy)]
pub struct SettledRoll<'a> {
    /// The rule that holds for it.
    pub rule: Rule,
    /// Shards that rebuild it.
    pub k: u8,
    /// Bytes of a shard.
    pub bytes: u64,
    /// The volume of each shard.
    pub volumes: &'a [VolumeId],
}

/// The volumes of a layout that has one shard less on `from`, on the best of the volumes in `levels` that can take it over:
/// at the same site before elsewhere, the emptiest first. It meets the rule and does no worse in anything that the rule
/// speaks of; a roll that does not meet its rule stays. So does one of which literal copies are asked for: those are a matter
/// of the whole shoot.
pub fn relief(
    topology: &Topology,
    levels: &BTreeMap<VolumeId, Level>,
    rates: &LossRates,
    roll: SettledRoll<'_>,
    from: VolumeId,
) -> Option<(VolumeId, Vec<VolumeId>)> {
    let at = roll.volumes.iter().position(|volume| *volume == from)?;
    let (here, level) = (topology.volume(from)?, *levels.get(&from)?);
    let now = standing(topology, &roll, roll.volumes);
    if roll.rule.full || !now.met() {
        return None;
    }
    let relieved = Level { free: level.free.saturating_add(roll.bytes), ..level };
    let loss = |volumes: &[VolumeId]| yearly_loss(topology, rates, roll.k, volumes);
    let before = loss(roll.volumes);
    let takers = levels.iter().filter(|(id, level)| {
        level.could_take(roll.bytes)
            && level.after(roll.bytes).is_emptier(relieved)
            && !topology.share_a_drive(from, **id)
    });
    let ways = takers.filter_map(|(id, level)| {
        let mut volumes = roll.volumes.to_vec();
        volumes[at] = *id;
        let there = topology.volume(*id)?;
        let then = standing(topology, &roll, &volumes);
        if !then.met() || !then.is_no_worse(&now) {
            return None;
        }
        let rank = (loss(&volumes) > before, there.site != here.site, there.node != here.node);
        Some(((rank, Reverse(level.after(roll.bytes).share()), *id), volumes))
    });
    ways.min_by_key(|(rank, _)| *rank).map(|((.., to), volumes)| (to, volumes))
}

/// Whether a roll whose shards, any k of which rebuild it, lie on the volumes of `new` meets the rule and survives all that it
/// does with those of `old`.
pub fn is_as_safe(topology: &Topology, rule: &Rule, new: (u8, &[VolumeId]), old: (u8, &[VolumeId])) -> bool {
    let (new, old) = (standing_of(topology, rule, new), standing_of(topology, rule, old));
    new.met() && new.is_no_worse(&old)
}

/// Whether shards on these volumes, of which `k` rebuild a roll, meet `rule`.
pub fn layout_meets(topology: &Topology, rule: &Rule, k: u8, volumes: &[VolumeId]) -> bool {
    standing_of(topology, rule, (k, volumes)).met()
}

fn standing(topology: &Topology, roll: &SettledRoll<'_>, volumes: &[VolumeId]) -> RollStanding {
    standing_of(topology, &roll.rule, (roll.k, volumes))
}

fn standing_of(topology: &Topology, rule: &Rule, (k, volumes): (u8, &[VolumeId])) -> RollStanding {
    let coding = view(k, (0u16..).zip(volumes.iter().copied()));
    let view =
        RollView { roll: RollId([0; 32]), sealed_len: 0, files: 0, needs: Vec::new(), codings: vec![coding] };
    evaluate_roll(topology, rule, &view)
}
