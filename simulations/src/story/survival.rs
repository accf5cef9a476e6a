//! Whether a loss stays within what the rule promises to survive.

use std::collections::BTreeSet;

use safelight_core::world::book::Wish;
use safelight_core::world::drive::Drive;
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Role;

use crate::checkers::simulation::Simulation;

impl Simulation {
    /// Whether all that people want can still be rebuilt without these drives, wherever it can be with them.
    pub(super) fn survives(&self, lost: &BTreeSet<VolumeId>) -> bool {
        // Nothing rests on what a liar may have.
        let lied = |at: usize| self.machines[at].lies || self.machines[at].stolen;
        let honest = |drive: &&Drive| !drive.at.is_some_and(lied);
        let left = || self.drives.values().filter(honest).filter(|drive| !lost.contains(&drive.id));
        let wanted = self.book.rolls.iter().filter(|(_, entry)| {
            entry.acknowledged.is_some() && !matches!(entry.wish, Wish::Deleted(_)) && !entry.excused
        });
        wanted.into_iter().all(|(roll, _)| self.book.is_readable(*roll, left()))
    }

    /// Whether the library survives the loss of these machines, and keeps a studio.
    pub(super) fn spared(&self, machines: &BTreeSet<usize>) -> bool {
        let lost = self.with_buckets(machines);
        let is_studio = |m: &usize| self.machines[*m].role == Role::Studio && !self.machines[*m].stolen;
        let mut rest = (0..self.machines.len()).filter(|m| !lost.contains(m) && self.node(*m).is_some());
        rest.any(|m| is_studio(&m)) && self.is_survivable(machines)
    }

    /// Whether the other machines have enough shards, and know all that these know.
    pub(super) fn is_survivable(&self, machines: &BTreeSet<usize>) -> bool {
        let machines = &self.with_buckets(machines);
        // Drives that are unplugged will be back there.
        let hangs_there = |drive: &&Drive| {
            drive.at.or(self.unplugged.get(&drive.id).copied()).is_some_and(|at| machines.contains(&at))
        };
        let lost: BTreeSet<VolumeId> =
            self.drives.values().filter(hangs_there).map(|drive| drive.id).collect();
        let rest: Vec<usize> =
            (0..self.machines.len()).filter(|m| !machines.contains(m) && self.node(*m).is_some()).collect();
        let known = |roll: &RollId| {
            rest.iter().any(|m| {
                self.node(*m).is_some_and(|node| {
                    let manifest = node.manifest();
                    manifest.roll(roll).is_some()
                        && self.book.rolls[roll].codings.keys().all(|c| manifest.coding(roll, c).is_some())
                })
            })
        };
        let acknowledged = self.book.rolls.iter().filter(|(_, entry)| entry.acknowledged.is_some());
        // Two whom only these have heard of would never find each other, unless people introduce them.
        let knows = |a: usize, b: usize| {
            let members = self.node(a).map(|node| node.manifest().members());
            members.is_some_and(|members| members.get(&self.machines[b].id).is_some())
        };
        let acquainted =
            |m: &usize| rest.iter().any(|other| other != m && (knows(*m, *other) || knows(*other, *m)));
        rest.iter().all(acquainted)
            && rest.len() >= 2
            && self.survives(&lost)
            && acknowledged.into_iter().all(|(roll, _)| known(roll))
    }
}
