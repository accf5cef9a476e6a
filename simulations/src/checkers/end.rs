//! What must be so when all faults are over, everybody talks to everybody, and there was time: the nodes agree, nothing
//! that was acknowledged is gone, nothing that was deleted is back, and what can be protected is.

use std::collections::BTreeSet;

use safelight_core::place::{LossRates, Planner, evaluate_roll};
use safelight_core::world::DAY;
use safelight_core::world::book::Wish;
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::{Role, Rule};

use super::{Drive, counted, lying, observed};
use crate::checkers::simulation::Simulation;

impl Simulation {
    /// Members whose machines run, as the first of them sees it. A removed one may have nobody left to tell it so.
    pub(crate) fn members_that_run(&self) -> Vec<usize> {
        let runs =
            |number: &usize| self.machines[*number].running().is_some() && !self.machines[*number].stolen;
        let all: Vec<usize> = (0..self.machines.len()).filter(runs).collect();
        let nodes = || all.iter().filter_map(|number| self.node(*number));
        let is_removed = |id| nodes().any(|node| node.manifest().members().is_removed(&id));
        let Some(first) = nodes().find(|node| !is_removed(node.id())) else { return Vec::new() };
        let members = first.manifest().members();
        all.into_iter().filter(|number| members.get(&self.machines[*number].id).is_some()).collect()
    }

    /// Nothing that was acknowledged and is wanted is gone.
    pub fn check_loss(&mut self) {
        let mut lost = Vec::new();
        for (roll, entry) in &self.book.rolls {
            let wanted = entry.acknowledged.is_some() && entry.wish == Wish::Kept && !entry.excused;
            if wanted && !self.book.is_readable(*roll, self.drives.values()) {
                lost.push(*roll);
            }
        }
        for roll in lost {
            if let Some(entry) = self.book.rolls.get_mut(&roll) {
                entry.excused = true;
            }
            let what = format!("roll {} was acknowledged, is wanted, and cannot be rebuilt", roll.short());
            self.report("loss", what);
        }
    }

    /// All that must be so at the end.
    pub fn check_end(&mut self) {
        self.check_loss();
        let mut found = Vec::new();
        for number in self.members_that_run() {
            let Some(node) = self.node(number) else { continue };
            for (id, entry) in &self.book.rolls {
                let Some(acknowledged) = entry.acknowledged else { continue };
                let Some((roll, _)) = node.manifest().roll(id) else {
                    if entry.wish == Wish::Kept && !entry.excused {
                        let what = format!(
                            "machine {number} does not know roll {}, stored at {acknowledged}",
                            id.short()
                        );
                        found.push(("knowledge", what));
                    }
                    continue;
                };
                let trashed = node.manifest().is_trashed(roll);
                match entry.wish {
                    Wish::Deleted(_) if !trashed => {
                        found.push(("resurrection", format!("roll {} was deleted and is back", id.short())));
                    }
                    Wish::Kept if trashed => {
                        found.push(("deletion", format!("roll {} was kept and is deleted", id.short())));
                    }
                    _ => {}
                }
            }
        }
        found.dedup();
        for (checker, what) in found {
            self.report(checker, what);
        }
        self.check_protection();
        self.check_at_rest();
        self.check_audits();
    }

    /// Every vault was asked not long ago to prove what it says that it holds: what nobody asks for may be gone, and counts.
    fn check_audits(&mut self) {
        let members = self.members_that_run();
        let Some(node) = members.iter().find_map(|m| self.node(*m).filter(|node| !node.is_removed())) else {
            return;
        };
        let (manifest, long) = (node.manifest(), 2 * node.settings().audit_period + DAY);
        let there = |volume: &VolumeId| {
            let host = manifest.host_of(volume).and_then(|host| self.machine_of(&host));
            host.filter(|host| members.contains(host) && self.machines[*host].role == Role::Vault)
                .is_some_and(|host| {
                    self.drives.get(volume).is_some_and(|drive| !drive.dead && drive.at == Some(host))
                })
        };
        let kept = self.book.rolls.iter().filter(|(_, entry)| entry.wish == Wish::Kept && !entry.excused);
        let claims = kept.flat_map(|(roll, _)| {
            let held = manifest.holdings(roll);
            held.into_values().flatten().map(|(volume, _)| (*roll, volume)).collect::<Vec<_>>()
        });
        let asked =
            |place: &(RollId, VolumeId)| self.book.asked.get(place).is_some_and(|at| self.now - at <= long);
        let unasked = claims.filter(|place| there(&place.1)).find(|place| !asked(place));
        if let Some((roll, volume)) = unasked.filter(|_| members.len() > 1) {
            let last = self.book.asked.get(&(roll, volume));
            let what = format!(
                "volume {} was last asked at {last:?} to prove what it holds of roll {}",
                volume.short(),
                roll.short()
            );
            self.report("audits", what);
        }
    }

    /// Every roll meets the rule where the drives that there are, and are to stay, can meet it. Where no studio has any, a roll
    /// may wait for one if the nodes say so.
    fn check_protection(&mut self) {
        let (members, mut short): (BTreeSet<usize>, Vec<RollId>) =
            (self.members_that_run().into_iter().collect(), vec![]);
        // Where originals count, a studio's built-in SSD keeps no shards for good.
        let nodes = || members.iter().filter_map(|m| self.node(*m));
        let leaves = |volume| nodes().any(|node| node.is_leaving(volume) || node.is_stopover(volume));
        let there = self.drives.values().filter(|drive| {
            let honest = drive.at.is_some_and(|at| members.contains(&at) && !self.machines[at].lies);
            !drive.dead && honest && !leaves(&drive.id)
        });
        let there: Vec<&Drive> = there.collect();
        let at_a_studio = |drive: &&Drive| drive.at.is_some_and(|at| self.machines[at].role == Role::Studio);
        let studio = there.iter().any(at_a_studio);
        let told =
            |roll| members.iter().filter_map(|m| self.node(*m)).all(|node| node.waits_for_a_studio(roll));
        let Some(first) = members.first() else { return };
        let topology = observed(there.iter().copied(), &self.machines, *first);
        let mut protected = Vec::new();
        let mut planner = Planner::new(&topology, self.book.floor, &LossRates::default(), None).strictly();
        for (id, entry) in &self.book.rolls {
            if entry.acknowledged.is_none() || entry.wish != Wish::Kept || entry.excused {
                continue;
            }
            let Some(view) = self.book.view(*id, self.drives.values(), None, None) else { continue };
            let is_met = evaluate_roll(&topology, &self.book.floor, &view).met();
            protected.extend(is_met.then_some(*id));
            // A drive of a removed machine keeps a roll from being lost, but no node can repair from it.
            let is_reached = |drive: &&Drive| drive.at.is_some_and(|at| members.contains(&at));
            if self.book.is_readable(*id, self.drives.values().filter(is_reached))
                && !is_met
                && planner.plan(2 * entry.sealed_len).is_ok_and(|plan| plan.meets)
                && (studio || !told(id))
            {
                short.push(*id);
            }
        }
        if let Some(first) = short.first() {
            let there = lying(&self.drives, &self.machines, *first);
            let what = format!(
                "{} rolls fall short of the rule though it can be met; roll {} lies at {there}; {}",
                short.len(),
                first.short(),
                self.opinions(first)
            );
            self.report("protection", what);
        }
        // Other rules ask for more than these shards: originals, or literal copies.
        if self.observer.rule == Rule::default() && self.observer.theft.is_none() {
            let studios =
                Vec::from_iter(self.studios().into_iter().filter(|studio| members.contains(studio)));
            self.check_green(&studios, &protected);
        }
    }

    /// What the nodes make of a roll that falls short, for people.
    pub(super) fn opinions(&self, roll: &RollId) -> String {
        let opinion = |machine: usize| {
            let node = self.node(machine)?;
            let stays = node.staying();
            let stays = stays
                .volumes()
                .iter()
                .map(|v| format!("{}:{}:{}:{}", v.id.short(), v.site.name(), v.media, v.free >> 20));
            let stays: Vec<String> = stays.collect();
            let wants = node.wants().filter(|want| want.roll == *roll).count();
            let caretaker = node.caretaker(roll).and_then(|id| self.machine_of(&id));
            let waiting = node.repairs_waiting().any(|waiting| waiting == roll);
            let laid_out = node
                .manifest()
                .laid_out(roll)
                .map(|(layout, _)| layout.volumes.iter().map(|v| v.short()).collect::<Vec<_>>().join(","));
            let counted = counted(node, roll);
            let met = node.manifest().roll(roll).map(|(roll, _)| {
                evaluate_roll(&node.topology(), &node.rule_of(roll), &node.roll_view(roll)).met()
            });
            Some(format!(
                "machine {machine}: met {met:?}, caretaker {caretaker:?}, wants {wants}, waits {waiting}, short {}, \
                 betterable {}, braked {}, layout {laid_out:?}, counts {counted:?}, \
                 can use {stays:?}",
                node.falls_short(roll),
                node.can_be_improved(roll),
                node.braked().is_some()
            ))
        };
        self.members_that_run().into_iter().filter_map(opinion).collect::<Vec<_>>().join("; ")
    }
}
