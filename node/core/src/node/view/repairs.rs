//! Which rolls fall short of their rule, and who could better them.

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::VolumeInfo;

use super::volumes::free_on;
use crate::node::facts::pool::Planned;
use crate::node::state::State;
use crate::repair::Repair;

impl State {
    /// Whether the layout of `roll` could be better, or wants a shard that nobody has.
    pub fn falls_short(&self, roll: &RollId) -> bool {
        let Some(body) = self.manifest().body(roll) else { return false };
        let pool = self.pool();
        let Some(condition) = self.roll_condition(roll, self.id(), pool) else { return false };
        !self.unmade(roll, pool).is_empty() || self.is_short(&self.rule_of(body), &condition, pool)
    }

    /// Whether somebody can better the layout of `roll`, or is at it: not a roll for which nothing more can be done.
    pub fn can_be_improved(&self, roll: &RollId) -> bool {
        self.falls_short(roll)
            && !self.waits_in_inbox(roll)
            && (self.can_be_completed(roll)
                || self.caretaker(roll).is_some_and(|by| self.can_better(roll, by)))
    }

    /// Whether the layout of `roll` wants a shard that nobody has, and somebody within reach has the room to make one.
    fn can_be_completed(&self, roll: &RollId) -> bool {
        let bytes = self.manifest().laid_out(roll).map_or(0, |(_, coding)| coding.shard_bytes);
        let has_room = |(host, info): (NodeId, &VolumeInfo)| {
            self.is_near(&host) && info.absent == 0 && free_on(info) >= bytes
        };
        !self.unmade(roll, self.pool()).is_empty() && self.manifest().each_volume().any(has_room)
    }

    /// Whether `roll` falls short and waits for a studio: it takes a new coding, which vaults do not make, and no studio
    /// within reach has a volume to make it on.
    pub fn waits_for_a_studio(&self, roll: &RollId) -> bool {
        let mut members = self.manifest().members().iter().map(|(node, _)| node);
        self.falls_short(roll)
            && !self.can_be_improved(roll)
            && members.any(|node| self.is_studio(node) && self.can_better(roll, *node))
    }

    /// Whether `by` would find a better layout for `roll`, and may make the shards that it takes.
    fn can_better(&self, roll: &RollId, by: NodeId) -> bool {
        self.plan_by(roll, by).is_some_and(|planned| {
            let makes = planned.repair.makes_new(&planned.condition);
            planned.repair != Repair::Stays && !(makes && self.has_enough(roll, by))
        })
    }

    /// Whether only a studio's word is missing for `roll`: others take no more of what that vault took in, or make nothing
    /// more of it.
    pub(crate) fn waits_for_acceptance(&self, roll: &RollId) -> bool {
        let is_stopped = || self.caretaker(roll).is_some_and(|by| self.has_enough(roll, by));
        self.inbox().get(roll).is_some()
            && (self.waits_in_inbox(roll) || self.falls_short(roll) && is_stopped())
    }

    /// What is to be done for `roll` when `by` sees to it.
    pub(crate) fn plan_by(&self, roll: &RollId, by: NodeId) -> Option<Planned> {
        let body = self.manifest().body(roll)?;
        self.plan_on(roll, self.rule_of(body), by, self.pool())
    }
}
