//! A NAS that is filled at the studio before it moves to its own site.
//!
//! The archive is laid out as if the NAS had moved, so that only the other sites' share is uploaded. Verdicts and cards go by
//! where the NAS is now.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;
use safelight_proto::vocabulary::Rule;

use crate::node::facts::pool::Pool;
use crate::node::state::State;
use crate::place::{Journey, Topology, VolumeView};
use crate::repair::{RollCondition, wish_meets};

impl State {
    /// `topology` with each computer that is being seeded at its own site, and the moves that this takes. `None` if there are none.
    pub fn after_seeding(&self, topology: &Topology) -> Option<(Topology, BTreeSet<Journey>)> {
        let destination = |view: &VolumeView| {
            self.manifest().seeding_at(&view.node)?;
            Some(self.manifest().members().get(&view.node)?.site.clone())
        };
        let journey = |view: &VolumeView| {
            Some(Journey::Computer { to: destination(view)?, name: self.name_of(&view.node) })
        };
        let journeys = BTreeSet::from_iter(topology.volumes().iter().filter_map(journey));
        if journeys.is_empty() {
            return None;
        }
        let moved = topology.volumes().iter().map(|view| match destination(view) {
            Some(site) => VolumeView { site, also_at: BTreeSet::new(), ..view.clone() },
            None => view.clone(),
        });
        Some((Topology::new(moved), journeys))
    }

    /// Whether this is a roll of the archive whose layout will meet `rule` once the seeded computers have moved.
    pub(crate) fn meets_after_seeding(
        &self,
        rule: &Rule,
        condition: &RollCondition,
        topology: &Topology,
    ) -> bool {
        self.manifest().body(&condition.roll).is_some_and(|roll| roll.archive_rank > 0)
            && self.after_seeding(topology).is_some_and(|(moved, _)| wish_meets(&moved, rule, condition))
    }

    /// Whether `roll` lacks nothing but that move.
    pub(super) fn waits_for_seeding(&self, roll: &RollId, pool: &Pool) -> bool {
        let found = self.manifest().body(roll).zip(self.roll_condition(roll, self.id(), pool));
        found.is_some_and(|(body, condition)| {
            self.meets_after_seeding(&self.rule_of(body), &condition, pool.all())
        })
    }
}
