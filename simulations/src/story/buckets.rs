//! Storage buckets: who takes them over, what a thief at their tender does to them, and how a library comes back from one.

use std::collections::BTreeSet;

use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::world::bucket::Bucket;
use safelight_core::world::dice::Dice;
use safelight_core::world::machine::EPOCH;
use safelight_core::world::{DAY, HOUR, SECOND, World};
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::{Admit, Body, Hlc, Holding, Record, Tombstone, Trash, VolumeInfo};
use safelight_proto::vocabulary::Role;

use super::faults::Sequel;
use super::script::Deed;
use super::thief::{Trick, moment, of_roll};
use super::{Place, Tended, What};
use crate::checkers::simulation::Simulation;

impl Simulation {
    /// Makes a bucket of a machine that was just set up.
    pub(super) fn make_bucket(&mut self, machine: usize, Tended { tender, lock, whole }: Tended) {
        self.machines[machine].tender = Some(tender);
        for drive in self.drives.values_mut().filter(|drive| drive.at == Some(machine)) {
            drive.bucket = Some(Bucket::new(lock, whole));
        }
    }

    /// These machines and the nodes of the buckets that they tend.
    pub(super) fn with_buckets(&self, machines: &BTreeSet<usize>) -> BTreeSet<usize> {
        machines.iter().flat_map(|machine| self.tended_by(*machine)).chain(machines.iter().copied()).collect()
    }

    /// Buckets whose node is gone, each with that node's machine.
    fn untended_buckets(&self) -> Vec<(VolumeId, usize)> {
        let buckets = self.drives.values().filter(|drive| drive.bucket.is_some() && !drive.dead);
        buckets.filter(|drive| drive.at.is_none()).map(|drive| (drive.id, drive.home)).collect()
    }

    /// When people see to the buckets whose tender is gone, if there are any.
    pub(super) fn plan_adoption(&self, dice: &mut Dice) -> Option<(u64, What)> {
        (!self.untended_buckets().is_empty()).then(|| (dice.spread(HOUR, 10 * DAY), What::AdoptBuckets))
    }

    /// A studio takes over each bucket whose tender is gone. Whether one could.
    pub(super) fn adopt_buckets(&mut self, dice: &mut Dice) -> bool {
        self.untended_buckets().into_iter().all(|(volume, former)| self.adopt(volume, former, dice).is_some())
    }

    fn adopt(&mut self, volume: VolumeId, former: usize, dice: &mut Dice) -> Option<()> {
        let mut studios = self.studios();
        // The model has no half-done takeover.
        studios.retain(|studio| !self.power_cuts.contains_key(studio));
        let studio = dice.pick(&studios).copied()?;
        let bucket = self.bucket_mut(&volume)?;
        let catalogs = bucket.catalogs.clone();
        let mut records = Vec::from_iter(bucket.records_before(u64::MAX));
        let (machine, admission) = self.successor(former, studio, dice);
        let authority = Box::new(self.authority.clone());
        self.tell(studio, Event::SayAs(authority, vec![admission]));
        records.extend(self.machines[studio].home.records());
        let World { machines, shared_records, .. } = &mut self.world;
        machines[machine].home.take_in(records, shared_records);
        machines[machine].home.catalogs = catalogs;
        self.boot(machine);
        self.take_over(machine, volume)
    }

    /// A new node in the process of `tender` for the bucket that `former` ran, and the admission that it needs.
    fn successor(&mut self, former: usize, tender: usize, dice: &mut Dice) -> (usize, Body) {
        let site = self.machines[former].site.clone();
        let uplink = self.machines[former].uplink;
        let role = Role::Vault;
        let place =
            Place { site: site.name().into(), role, drives: Vec::new(), uplink, public: false, bucket: None };
        let machine = self.set_up(&place, self.machines[tender].settings, dice);
        self.machines[machine].tender = Some(tender);
        self.machines[machine].skew = self.machines[tender].skew;
        self.machines[machine].skewed = self.machines[tender].skewed;
        (machine, Body::Admit(Admit { node: self.machines[machine].id, role, site }))
    }

    /// Whether `machines` tend a bucket, and enough shards are left without them. Then no computer has to survive.
    pub(super) fn is_outlived_by_a_bucket(&self, machines: &BTreeSet<usize>) -> bool {
        let lost = self.drives.values().filter(|drive| machines.contains(&drive.home)).map(|drive| drive.id);
        machines.iter().any(|machine| !self.tended_by(*machine).is_empty()) && self.survives(&lost.collect())
    }

    /// A thief ends the nodes of his buckets, so that no lock is renewed, erases what is not locked, and adds what he has
    /// forged with their keys and the studio's. After a takeover the bucket has other keys.
    pub(super) fn plunder_buckets(&mut self, thief: usize, dice: &mut Dice) {
        for machine in self.tended_by(thief) {
            let Some(volume) = self.bucket_of(machine).filter(|it| self.drives[it].home == machine) else {
                continue;
            };
            let Some(node) = self.node(thief) else { return };
            let words = [(thief, as_studio(node, dice)), (machine, as_bucket(node, volume, dice))];
            self.log(|| format!("the thief erases and forges in bucket {}", volume.short()));
            self.destroy(machine, false);
            self.erase_unlocked(volume);
            for (by, bodies) in words {
                let said = if dice.chance(0.2) { moment(self.now, dice) } else { Hlc::at(EPOCH + self.now) };
                bodies.into_iter().for_each(|body| self.forge(thief, by, body, said));
            }
            let (records, now) = (Vec::from_iter(self.machines[thief].home.records()), self.now);
            if let Some(bucket) = self.bucket_mut(&volume) {
                bucket.write(records, now);
            }
        }
    }

    /// A new studio starts from the records in the bucket that `former` ran, and a new member in its process takes that over.
    pub(super) fn recover_from(
        &mut self,
        former: usize,
        as_of: Option<u64>,
        dice: &mut Dice,
    ) -> Option<Sequel> {
        let (volume, tender) = (self.bucket_of(former)?, self.machines[former].tender?);
        let is_stolen = self.observer.is_thiefs(tender);
        if is_stolen {
            // He has the keys until this moment.
            self.plunder_buckets(tender, dice);
        }
        let bucket = self.bucket_mut(&volume)?;
        let mut records: Vec<Record> = bucket.records_before(as_of.unwrap_or(u64::MAX)).collect();
        let catalogs = bucket.catalogs.clone();
        let (studio, own) = self.new_studio(tender, dice);
        self.log(|| {
            format!("machine {studio} recovers by the phrase and {} records of a bucket", records.len())
        });
        let (machine, admission) = self.successor(former, studio, dice);
        records.extend(own);
        records.push(self.by_phrase(admission));
        let World { machines, shared_records, .. } = &mut self.world;
        for new in [studio, machine] {
            machines[new].home.take_in(records.iter().cloned(), shared_records);
            machines[new].home.catalogs.clone_from(&catalogs);
        }
        self.boot_after(studio, SECOND);
        // Before any line is made: only a node that holds shards bears witness against a thief's records.
        let mut sequel = vec![(SECOND + 1, What::Deed(Deed::TakeOver { machine, volume }))];
        if is_stolen {
            sequel.extend(Self::after_theft(studio));
        }
        Some(sequel)
    }
}

/// Other keys and hashes for every roll and its shards.
fn garbled(node: &Node, dice: &mut Dice) -> Vec<Body> {
    let tricks = node.manifest().rolls().flat_map(|(roll, _)| [(Trick::Garble, roll), (Trick::Recode, roll)]);
    tricks.flat_map(|(trick, roll)| of_roll(node, trick, roll, dice)).collect()
}

/// Every roll is garbled, deleted and entombed.
fn as_studio(node: &Node, dice: &mut Dice) -> Vec<Body> {
    let rolls: Vec<RollId> = node.manifest().rolls().map(|(roll, _)| roll.roll).collect();
    let trash = rolls.iter().map(|roll| Body::Trash(Trash::new(*roll, true, BTreeSet::new())));
    garbled(node, dice).into_iter().chain(trash).chain(Tombstone::of(&rolls).map(Body::Tombstone)).collect()
}

/// The bucket's node bears false witness, holds nothing, and may deny that it runs a bucket.
fn as_bucket(node: &Node, volume: VolumeId, dice: &mut Dice) -> Vec<Body> {
    let rolls = node.manifest().rolls();
    let empty = rolls.map(|(roll, _)| Body::Holding(Holding { roll: roll.roll, volume, held: Vec::new() }));
    let said = node.manifest().volume(&volume).filter(|_| dice.chance(0.3));
    let denial = said.map(|(_, info)| Body::from(VolumeInfo { bucket: None, ..info.clone() }));
    garbled(node, dice).into_iter().chain(empty).chain(denial).collect()
}
