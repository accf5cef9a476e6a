//! Whether a leaving volume is still needed, and why.

use safelight_proto::id::VolumeId;
use safelight_proto::record::{Roll, VolumeInfo};

use crate::node::state::State;
use crate::place::{RollStanding, RollView, Topology, evaluate_roll, meets};

impl State {
    /// Whether some roll on `volume` would be worse off once all leaving volumes have gone: they do not stand in for each other.
    /// It is also missed while it holds unknown work, or nobody can say whether it does.
    pub fn is_missed(&self, volume: &VolumeId) -> bool {
        self.is_missed_for(volume, |_| true)
    }

    /// Whether only deleted rolls keep `volume` from being retired. They are not moved, so it stays until they are erased.
    pub fn is_kept_for_trash(&self, volume: &VolumeId) -> bool {
        self.is_leaving(volume)
            && self.is_missed_for(volume, |roll| self.is_dead(&roll.roll))
            && !self.is_missed_for(volume, |roll| !self.is_dead(&roll.roll))
    }

    /// Whether `volume` would be retired if all drives that are expected back were there.
    pub fn is_kept_for_absent(&self, volume: &VolumeId) -> bool {
        self.is_leaving(volume)
            && !self.may_hold_unknown_work(volume)
            && self.stands_in(volume, &|_| true)
            && !self.is_needed_among(&self.expected_with(volume), volume, &|_| true)
    }

    /// Whether `volume` cannot be retired until a drive or a place is added. Plans are costly, so only the first roll that falls
    /// short is planned: repair sees to those that can be helped.
    pub fn lacks_a_successor(&self, volume: &VolumeId) -> bool {
        let is_short = |roll: &&Roll| !self.is_dead(&roll.roll) && self.falls_short(&roll.roll);
        self.is_leaving(volume)
            && self.rolls_on(volume).find(is_short).is_some_and(|Roll { roll, .. }| {
                !self.can_be_improved(roll)
                    && !self.waits_for_a_studio(roll)
                    && !self.waits_for_acceptance(roll)
                    && self.pending([*roll]).is_empty()
                    && self.is_needed_among(&self.expected_with(volume), volume, &|other| other.roll == *roll)
            })
    }

    fn is_missed_for(&self, volume: &VolumeId, matters: impl Fn(&Roll) -> bool) -> bool {
        let Some(host) = self.manifest().host_of(volume) else { return false };
        self.may_hold_unknown_work(volume)
            || self.is_retired_unheard(&host)
            || self.is_needed_among(&self.expected_with(volume), volume, &matters)
            || self.stands_in(volume, &matters)
    }

    /// The volumes that count, with `volume` and the other leaving ones: one that is away is needed no less for that.
    fn expected_with(&self, volume: &VolumeId) -> Topology {
        self.topology_of(|_, VolumeInfo { volume: other, .. }| {
            other == volume
                || self.volume_counts(other)
                || (self.is_leaving(other) && !self.is_given_up(other))
        })
    }

    /// Whether `volume` is needed in place of drives that do not answer. Those still count, but may be dead, and people wipe
    /// what is retired. As for a card, a drive that was taken elsewhere on purpose will do, though not as the last readable copy.
    /// A drive that is failing an audit is treated as silent, because the rolls that were not asked for may be damaged, too.
    fn stands_in(&self, volume: &VolumeId, matters: &impl Fn(&Roll) -> bool) -> bool {
        let is_sound = |id: &VolumeId| self.answers(id) && !self.trouble().failing().contains_key(id);
        let is_at_hand = |id: &VolumeId| self.volume_counts(id) && (self.is_leaving(id) || is_sound(id));
        let at_hand = self.topology_of(|_, info| is_at_hand(&info.volume));
        if !self.volume_counts(volume) || at_hand.volumes().len() == self.topology().volumes().len() {
            return false;
        }
        let sure = self.topology_of(|host, info| is_at_hand(&info.volume) || self.travels(host, info));
        let staying = self.without_leaving(&at_hand);
        let is_last_copy = |roll: &Roll| {
            let (rule, proven) = (self.rule_of(roll), self.roll_view(roll));
            !evaluate_roll(&staying, &rule, &proven).readable
                && evaluate_roll(&at_hand, &rule, &proven).readable
        };
        // One that is silent itself may be wiped already, and is asked back only as the last copy.
        // Without the silent drives the rule may be broken anyway. The volume can still be all that protects against one fire.
        let helps = |with: &RollStanding, without: &RollStanding| {
            differs_in_a_clause(with, without) || with.survives_a_site_fatal_to(without)
        };
        (self.answers(volume) && self.helps_among(&sure, volume, matters, helps))
            || self.rolls_on(volume).any(|roll| matters(roll) && is_last_copy(roll))
    }

    /// Whether a roll on `volume` falls short of its rule, and is worse off, once the leaving ones of `drives` have gone.
    fn is_needed_among(
        &self,
        drives: &Topology,
        volume: &VolumeId,
        matters: &impl Fn(&Roll) -> bool,
    ) -> bool {
        self.helps_among(drives, volume, matters, differs_in_a_clause)
    }

    /// The same, where `helps` compares a roll's standing with the leaving drives to that without them.
    fn helps_among(
        &self,
        drives: &Topology,
        volume: &VolumeId,
        matters: &impl Fn(&Roll) -> bool,
        helps: impl Fn(&RollStanding, &RollStanding) -> bool,
    ) -> bool {
        let counts = |other: &VolumeId| drives.volume(*other).is_some();
        let staying = self.without_leaving(drives);
        self.rolls_on(volume).filter(|roll| matters(roll)).any(|roll| {
            let (rule, proven) = (self.rule_of(roll), self.roll_view(roll));
            let is_better = |claimed: &RollView| {
                helps(&evaluate_roll(drives, &rule, claimed), &evaluate_roll(&staying, &rule, &proven))
            };
            let held = || self.view_of(roll, &self.manifest().holdings(&roll.roll), counts);
            !meets(&staying, &rule, &proven)
                && self.with_unaudited(vec![held()], counts).iter().any(is_better)
        })
    }

    pub fn without_leaving(&self, topology: &Topology) -> Topology {
        Topology::new(topology.volumes().iter().filter(|view| !self.is_leaving(&view.id)).cloned())
    }
}

fn differs_in_a_clause(one: &RollStanding, other: &RollStanding) -> bool {
    let clauses = |of: &RollStanding| (of.readable, of.offsite, of.copies.survives_volumes, of.media);
    clauses(one) != clauses(other)
}
