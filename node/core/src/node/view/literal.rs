//! Literal copies are a matter of whole shoots: all rolls of one, and all they refer to, lie on the same sets of drives.

use std::collections::BTreeSet;

use safelight_proto::id::{RollId, ShootId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;

use crate::node::facts::pool::{Among, Pool};
use crate::node::state::State;
use crate::place::{LossRates, RollView, Topology, Whole, evaluate};
use crate::repair::{Repair, RollCondition, copies_in, copies_on, has_copies};

/// All ids of a shoot, and the rule that holds for it.
type Shoot = (BTreeSet<ShootId>, Rule);

impl State {
    /// The rolls of `shoot` and all they refer to, with the volumes of their literal copies: one more roll goes there, too.
    pub fn literal_copies_of(&self, shoot: ShootId) -> Vec<Whole> {
        let rolls = self.rolls_of_shoot(&self.shoot_names().aliases(shoot));
        let condition = |roll| self.roll_condition_among(roll, self.id(), self.pool(), Among::All);
        let conditions = rolls.iter().filter_map(condition);
        conditions.map(|it| Whole { sealed_len: it.sealed_len, on: it.copies() }).collect()
    }

    /// The shoots that ask for literal copies of `roll`: its own, and those that refer to it.
    pub(crate) fn copied_for(&self, roll: &Roll) -> Vec<Shoot> {
        let shoots = self.shoots_referring_to(&roll.roll).chain([roll.shoot]);
        let shoots: BTreeSet<_> = shoots.map(|shoot| self.shoot_names().aliases(shoot)).collect();
        let shoots = shoots.into_iter().map(|ids| (self.rule_of_shoot(&ids), ids));
        shoots.filter(|(rule, _)| rule.full).map(|(rule, ids)| (ids, rule)).collect()
    }

    /// The rolls of a shoot that show files, and all that they refer to.
    pub(crate) fn rolls_of_shoot(&self, ids: &BTreeSet<ShootId>) -> BTreeSet<RollId> {
        let rolls = ids.iter().flat_map(|id| self.manifest().rolls_of(*id));
        let shown = rolls.filter(|roll| self.manifest().is_shown(roll));
        shown.flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect()
    }

    /// The same as repair sees them, with `roll`, which may show nothing yet and is to join them.
    fn conditions_beside(
        &self,
        roll: &Roll,
        ids: &BTreeSet<ShootId>,
        pool: &Pool,
        among: Among,
    ) -> Vec<RollCondition> {
        let mut rolls = self.rolls_of_shoot(ids);
        rolls.insert(roll.roll);
        rolls.iter().filter_map(|roll| self.roll_condition_among(roll, self.id(), pool, among)).collect()
    }

    /// Whether each shoot that asks for literal copies of `roll` has them, once all that is wanted has come.
    pub(crate) fn has_literal_copies(&self, roll: &Roll, pool: &Pool, among: Among) -> bool {
        self.copied_for(roll).iter().all(|shoot| self.has_its_copies(shoot, roll, pool, among))
    }

    /// The same among all that stay, for those who ask roll by roll while nothing changes.
    pub(crate) fn recall_literal_copies(&self, roll: &Roll, pool: &mut Pool) -> bool {
        let joins = (!self.manifest().is_shown(roll)).then_some(roll.roll);
        self.copied_for(roll).iter().all(|shoot| {
            let Some(first) = shoot.0.first().copied() else { return true };
            pool.has_copies((first, joins), |pool| self.has_its_copies(shoot, roll, pool, Among::All))
        })
    }

    /// Whether each shoot that asks for literal copies of `roll` has them now.
    pub(crate) fn literal_copies_are_there(&self, roll: &Roll, topology: &Topology) -> bool {
        let there = |(ids, rule): &Shoot| evaluate(topology, rule, &self.rolls_with_references(ids)).met();
        self.copied_for(roll).iter().all(there)
    }

    fn has_its_copies(&self, (ids, rule): &Shoot, roll: &Roll, pool: &Pool, among: Among) -> bool {
        has_copies(pool.of(among), rule, &self.conditions_beside(roll, ids, pool, among))
    }

    /// Whether no shoot that has its literal copies now lacks some once `roll` is as in `after`.
    pub(crate) fn keeps_literal_copies(&self, roll: &Roll, topology: &Topology, after: &RollView) -> bool {
        self.copied_for(roll).into_iter().all(|(ids, rule)| {
            let before = self.rolls_with_references(&ids);
            let swap = |view: &RollView| if view.roll == after.roll { after.clone() } else { view.clone() };
            !evaluate(topology, &rule, &before).met()
                || evaluate(topology, &rule, &before.iter().map(swap).collect::<Vec<_>>()).met()
        })
    }

    /// What brings the copies of `roll` to where its shoots have theirs; nothing where there is no room for them.
    pub(crate) fn plan_copies(
        &self,
        roll: &Roll,
        condition: &RollCondition,
        pool: &Pool,
        among: Among,
    ) -> Option<Repair> {
        let mut volumes: BTreeSet<VolumeId> = BTreeSet::new();
        for (ids, rule) in self.copied_for(roll) {
            let shoot = self.conditions_beside(roll, &ids, pool, among);
            let at = shoot.iter().position(|condition| condition.roll == roll.roll)?;
            volumes.extend(copies_in(pool.of(among), &rule, &shoot, at)?);
        }
        if volumes.is_empty() {
            return None;
        }
        let volumes: Vec<VolumeId> = volumes.into_iter().collect();
        // Who may make no new copies leaves it to another.
        Some(copies_on(pool.of(among), &LossRates::default(), condition, &volumes).unwrap_or(Repair::Stays))
    }

    /// The rule of a shoot with these ids: of several rules the strictest.
    pub(crate) fn rule_of_shoot(&self, ids: &BTreeSet<ShootId>) -> Rule {
        let rules = ids.iter().map(|id| self.manifest().rule(Some(*id)));
        rules.reduce(Rule::stricter).unwrap_or_default()
    }
}
