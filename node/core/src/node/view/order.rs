//! The order in which rolls cross a line. All nodes derive it from the records, so sender and receiver agree.

use std::cmp::Reverse;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::{Role, Rule, Urgency};

use crate::event::Shard;
use crate::node::state::State;
use crate::place::evaluate_roll;

/// Cards and edits go first for so long. After that they lead the archive.
const NEW_FOR_MS: u64 = 7 * 86_400_000;

/// A roll's place in the order: the least goes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    pub urgency: Urgency,
    /// How many more drives may die, for a roll that has lost something.
    pub(crate) spare_drives: u32,
    /// When it was stored, milliseconds since 1970; or its `archive_rank`, which is less than any such time.
    pub(crate) date: Reverse<u64>,
}

impl State {
    /// A roll goes no later than those that need its bytes.
    pub fn rank(&self, roll: &RollId) -> Rank {
        let body = self.manifest().body(roll);
        let others = self.manifest().referring_to(roll).filter(|other| !self.manifest().is_trashed(other));
        let (urgency, date) = others
            .chain(body)
            .map(|body| self.claim_of(body))
            .min()
            .unwrap_or((Urgency::Archive, Reverse(0)));
        match body.filter(|_| self.needs_repair(roll)) {
            Some(body) => {
                let left = evaluate_roll(self.pool().all(), &Rule::default(), &self.roll_view(body)).copies;
                Rank { urgency: urgency.min(Urgency::Repair), spare_drives: left.survives_volumes, date }
            }
            None => Rank { urgency, spare_drives: u32::MAX, date },
        }
    }

    /// Urgency and date of a roll by itself.
    fn claim_of(&self, roll: &Roll) -> (Urgency, Reverse<u64>) {
        let stored_ms = self.manifest().roll_timestamp(&roll.roll).unwrap_or_default().millis();
        // Its photos are safe in the rolls that it is to replace.
        let is_housekeeping = !roll.joins.is_empty() || roll.replaces.is_some() && roll.data_bytes > 0;
        let date = match roll.archive_rank {
            _ if is_housekeeping => 0,
            0 => stored_ms,
            rank => rank.into(),
        };
        let studios = self.manifest().members().iter().filter(|(_, member)| member.role == Role::Studio);
        let mut wishes =
            studios.filter(|(id, _)| self.counts(id)).filter_map(|(id, _)| self.manifest().node(id));
        let urgency = match () {
            () if is_housekeeping => Urgency::Archive,
            () if wishes.any(|info| info.first.contains(&roll.shoot)) => Urgency::First,
            () if roll.archive_rank == 0 && self.now().wall < stored_ms.saturating_add(NEW_FOR_MS) => {
                Urgency::New
            }
            () => Urgency::Archive,
        };
        (urgency, Reverse(date))
    }

    /// Whether a volume that had a part of `roll` is gone, or has withdrawn what it is to hold.
    fn needs_repair(&self, roll: &RollId) -> bool {
        let is_wanted =
            |volume: &VolumeId| self.manifest().layout(roll).is_some_and(|it| it.volumes.contains(volume));
        self.manifest().claims_to(roll).any(|claim| {
            !self.volume_counts(&claim.volume) || claim.held.is_empty() && is_wanted(&claim.volume)
        })
    }

    /// The urgency with which `shard` is sent `to` a node. An `urgent` read that is not to be stored there has a person waiting.
    pub fn urgency_of(&self, shard: &Shard, to: &NodeId, urgent: bool) -> Urgency {
        let layout = self.manifest().layout(&shard.roll).filter(|layout| layout.coding == shard.coding);
        let place = layout.and_then(|layout| layout.volumes.get(usize::from(shard.index)));
        match urgent && place.and_then(|volume| self.manifest().host_of(volume)) != Some(*to) {
            true => Urgency::Awaited,
            false => self.rank(&shard.roll).urgency,
        }
    }

    /// Whether bytes for `node` leave this node's site.
    pub fn is_off_site(&self, node: &NodeId) -> bool {
        self.manifest().stands_at(node) != self.manifest().stands_at(&self.id())
    }
}
