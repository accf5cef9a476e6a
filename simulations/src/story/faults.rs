//! How each fault strikes. Faults that destroy keep within what the rule promises to survive: nothing is struck that would
//! take the last shards of something people still want, and so whatever is lost is lost by the software.

use std::collections::BTreeSet;

use safelight_core::world::book::Wish;
use safelight_core::world::dice::Dice;
use safelight_core::world::drive::Drive;
use safelight_core::world::machine::Power;
use safelight_core::world::{DAY, HOUR, Moment, PowerCut, SECOND};
use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::{Body, Trash};
use safelight_proto::vocabulary::{Role, Site};

use super::script::{Aftermath, Deed};
use super::{Fault, Load, What};
use crate::checkers::simulation::Simulation;

const YEAR: i64 = 365 * DAY as i64;

/// The engine's steady clock skips a longer gap between two events, so the core sees such a pause as sleep.
const PAUSE_TAKEN_FOR_SLEEP: u64 = 120 * SECOND;

/// What follows a fault: what people do about it, and when.
pub(super) type Sequel = Vec<(u64, What)>;

impl Simulation {
    /// Strikes. Nothing when it cannot strike now: nobody is there to be struck, or it would be more than the rule
    /// promises to survive.
    pub(super) fn strike(&mut self, fault: Fault, dice: &mut Dice) -> Option<Sequel> {
        match fault {
            Fault::Crash => {
                let machine = self.someone(dice)?;
                self.power_off(machine, false);
                self.boot_after(machine, dice.spread(SECOND, HOUR));
            }
            Fault::PowerCut => return self.cut_power(dice),
            Fault::Pause => {
                let machine = self.someone(dice)?;
                let span = dice.spread(SECOND, 8 * HOUR);
                self.pause(machine, span);
            }
            Fault::Sleep => {
                let machine = dice.pick(&self.studios()).copied()?;
                let span = dice.spread(180 * SECOND, 14 * DAY);
                self.log(|| format!("machine {machine} sleeps for {} minutes", span / (60 * SECOND)));
                self.sleep(machine, span);
            }
            Fault::ClockJump => {
                let machine = self.someone(dice)?;
                let years = dice.below(21) as i64 - 10;
                for machine in self.with_buckets(&[machine].into()) {
                    self.machines[machine].skew = years * YEAR;
                    self.machines[machine].skewed = true;
                }
            }
            Fault::Partition => self.partition(dice)?,
            Fault::OneWay => {
                let (a, b) = (self.someone(dice)?, self.someone(dice)?);
                if a == b {
                    return None;
                }
                self.cut(a, b, dice.spread(10 * SECOND, 2 * DAY));
            }
            Fault::Swizzle => self.swizzle(dice)?,
            Fault::SiteLoss => return self.lose_site(dice),
            Fault::Departure => return self.departure(dice),
            Fault::DriveLoss => return self.lose_drive(false, dice),
            Fault::SilentDrive => return self.lose_drive(true, dice),
            Fault::LongAbsence => {
                let machine = self.someone(dice)?;
                self.log(|| format!("machine {machine} is switched off"));
                self.power_off(machine, dice.chance(0.5));
                self.boot_after(machine, dice.spread(2 * DAY, 430 * DAY));
            }
            Fault::Theft => return self.theft(dice),
            Fault::MembershipRace => return self.membership_race(dice),
            Fault::DiskFull => {
                let volume = self.some_drive(dice)?;
                let drive = self.drives.get_mut(&volume)?;
                drive.foreign += drive.room();
                self.stir();
            }
            Fault::IoErrors => {
                let volume = self.some_drive(dice)?;
                self.fail_drive(volume, dice.spread(10 * SECOND, 2 * DAY));
            }
            Fault::Liar => return self.lie(dice),
            Fault::RollBack => self.roll_back(dice)?,
            Fault::Ransomware => return self.ransom(dice),
            Fault::BitRot => self.rot(dice, 3)?,
            Fault::Misdirect => self.rot(dice, 1)?,
            Fault::Unplug => {
                let volume = self.some_disk(dice)?;
                return self.unplug(volume, dice);
            }
        }
        self.log(|| format!("fault {}", fault.word()));
        Some(Vec::new())
    }

    /// A computer that runs. The node of a bucket is struck with its tender.
    fn someone(&self, dice: &mut Dice) -> Option<usize> {
        let runs = |m: &usize| {
            let machine = &self.machines[*m];
            machine.running().is_some() && !machine.stolen && machine.tender.is_none()
        };
        let all: Vec<usize> = (0..self.machines.len()).filter(runs).collect();
        dice.pick(&all).copied()
    }

    fn some_drive(&self, dice: &mut Dice) -> Option<VolumeId> {
        self.pick_drive(dice, |_| true)
    }

    /// A drive that is no bucket: one that can die, rot or be unplugged.
    pub(super) fn some_disk(&self, dice: &mut Dice) -> Option<VolumeId> {
        self.pick_drive(dice, |drive| drive.bucket.is_none())
    }

    fn pick_drive(&self, dice: &mut Dice, fits: impl Fn(&Drive) -> bool) -> Option<VolumeId> {
        let there = self.drives.values().filter(|drive| !drive.dead && drive.at.is_some() && fits(drive));
        dice.pick(&Vec::from_iter(there.map(|drive| drive.id))).copied()
    }

    /// The power is to go at a durable step, often one of an ingest.
    fn cut_power(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let machine = self.someone(dice)?;
        let moment = *dice.pick(&[Moment::Before, Moment::After, Moment::Amid])?;
        let amid_work = dice.chance(0.5);
        let steps = dice.between(1, if amid_work { 6 } else { 30 }) as u32;
        self.power_cuts.insert(machine, PowerCut { steps, moment, back: dice.spread(10 * SECOND, DAY) });
        self.log(|| format!("fault: machine {machine} is to lose its power"));
        let ingest = Deed::Ingest { machine: Some(machine), rolls: 2, load: Load::default(), shoot: None };
        Some(if amid_work { vec![(SECOND, What::Deed(ingest))] } else { Vec::new() })
    }

    fn pause(&mut self, machine: usize, span: u64) {
        self.log(|| format!("machine {machine} is paused for {} seconds", span / SECOND));
        if span > PAUSE_TAKEN_FOR_SLEEP {
            self.sleep(machine, span);
        }
        let until = self.now + span;
        let host = &mut self.machines[machine];
        host.paused_until = host.paused_until.max(until);
        if span > 20 * SECOND {
            // Also those that it has no line to now: one must not come back before it wakes.
            for peer in (0..self.machines.len()).filter(|peer| *peer != machine) {
                self.cut(machine, peer, span);
            }
        }
    }

    fn partition(&mut self, dice: &mut Dice) -> Option<()> {
        let span = dice.spread(10 * SECOND, 5 * DAY);
        let mut all: Vec<usize> = (0..self.machines.len()).collect();
        dice.shuffle(&mut all);
        let (left, right) = all.split_at(dice.between(1, all.len().checked_sub(1)? as u64) as usize);
        for (a, b) in left.iter().flat_map(|a| right.iter().map(move |b| (*a, *b))) {
            self.cut(a, b, span);
            self.cut(b, a, span);
        }
        self.last_trouble = self.last_trouble.max(self.now + span);
        Some(())
    }

    /// Cuts machines off one after the other, and brings them back in another order.
    fn swizzle(&mut self, dice: &mut Dice) -> Option<()> {
        let mut all: Vec<usize> =
            (0..self.machines.len()).filter(|m| self.machines[*m].running().is_some()).collect();
        dice.shuffle(&mut all);
        all.truncate(dice.between(2, all.len() as u64) as usize);
        let others: Vec<usize> = (0..self.machines.len()).collect();
        for machine in all {
            let span = dice.spread(30 * SECOND, 6 * HOUR);
            for other in others.iter().filter(|other| **other != machine) {
                self.cut(machine, *other, span);
                self.cut(*other, machine, span);
            }
            self.last_trouble = self.last_trouble.max(self.now + span);
        }
        Some(())
    }

    /// Machines that burn, vanish or are stolen are given up by their people, and replaced.
    fn give_up(&mut self, machines: &BTreeSet<usize>, after: Aftermath, dice: &mut Dice) -> Sequel {
        machines.iter().for_each(|machine| self.destroy(*machine, true));
        self.last_trouble = self.last_trouble.max(self.now);
        Self::aftermath(machines, after, dice)
    }

    fn lose_site(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let one = self.someone(dice)?;
        let site = self.machines[one].real_place().clone();
        let machines = self.machines_at(&site);
        // Only a scenario recovers a library from its bucket alone.
        if !self.spared(&machines) {
            return None;
        }
        let mut sequel = self.burn(&site, Aftermath::default(), dice)?;
        sequel.extend(self.plan_adoption(dice));
        Some(sequel)
    }

    pub(super) fn machines_at(&self, site: &Site) -> BTreeSet<usize> {
        let there = |m: &usize| {
            let machine = &self.machines[*m];
            machine.real_place() == site && !machine.stolen && !matches!(machine.power, Power::Gone)
        };
        (0..self.machines.len()).filter(there).collect()
    }

    /// A site burns down.
    pub(super) fn burn(&mut self, site: &Site, after: Aftermath, dice: &mut Dice) -> Option<Sequel> {
        let machines = self.machines_at(site);
        if !self.spared(&machines) && !self.is_outlived_by_a_bucket(&machines) {
            return None;
        }
        self.log(|| format!("fault: site {} burns down", site.name()));
        Some(self.give_up(&machines, after, dice))
    }

    fn departure(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let one = self.someone(dice).filter(|m| self.machines[*m].role == Role::Vault)?;
        self.vanish(one, Aftermath::default(), dice)
    }

    /// Someone vanishes with machine and drives.
    pub(super) fn vanish(&mut self, one: usize, after: Aftermath, dice: &mut Dice) -> Option<Sequel> {
        let machines = BTreeSet::from([one]);
        if !self.spared(&machines) {
            return None;
        }
        self.log(|| format!("fault: machine {one} vanishes"));
        Some(self.give_up(&machines, after, dice))
    }

    fn theft(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let one = self.someone(dice)?;
        let machines = BTreeSet::from([one]);
        let others = self.studios().into_iter().any(|studio| studio != one);
        if !others || !self.spared(&machines) {
            return None;
        }
        self.log(|| format!("fault: machine {one} is stolen"));
        self.machines[one].stolen = true;
        let drives: Vec<VolumeId> =
            self.drives.values().filter(|d| d.at == Some(one)).map(|d| d.id).collect();
        drives.into_iter().for_each(|volume| self.kill_drive(volume));
        let mut sequel = vec![(dice.spread(60 * SECOND, DAY), What::Remove(one))];
        if self.machines[one].role == Role::Studio && dice.chance(0.5) {
            self.delete_everything(one);
            sequel.push((dice.between(DAY, DAY + HOUR), What::UndeleteAll));
        }
        sequel.push((dice.spread(HOUR, 10 * DAY), What::Replace(one)));
        // The owner revokes the keys of its buckets.
        self.tended_by(one).into_iter().for_each(|bucket| self.destroy(bucket, false));
        sequel.extend(self.plan_adoption(dice));
        self.last_trouble = self.last_trouble.max(self.now);
        Some(sequel)
    }

    /// Two studios that do not see each other: one removes a vault, the other lets somebody in.
    fn membership_race(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let studios = self.studios();
        let (a, b) = (*studios.first()?, *studios.last()?);
        let gone = self.someone(dice).filter(|m| self.machines[*m].role == Role::Vault)?;
        if a == b || !self.spared(&BTreeSet::from([gone])) {
            return None;
        }
        let span = dice.spread(60 * SECOND, 6 * HOUR);
        self.cut(a, b, span);
        self.cut(b, a, span);
        self.log(|| format!("fault: machines {a} and {b} are parted and change the membership"));
        let drives: Vec<VolumeId> =
            self.drives.values().filter(|d| d.at == Some(gone)).map(|d| d.id).collect();
        drives.into_iter().for_each(|volume| self.kill_drive(volume));
        self.machines[gone].stolen = true;
        self.last_trouble = self.last_trouble.max(self.now + span);
        Some(vec![(dice.below(span), What::Remove(gone)), (dice.below(span), What::Replace(gone))])
    }

    /// A vault throws everything away and goes on to claim it.
    fn lie(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let one = self
            .someone(dice)
            .filter(|m| self.machines[*m].role == Role::Vault && !self.machines[*m].lies)?;
        if !self.spared(&BTreeSet::from([one])) {
            return None;
        }
        self.log(|| format!("fault: machine {one} throws all away and says nothing"));
        self.machines[one].lies = true;
        let drives: Vec<VolumeId> =
            self.drives.values().filter(|d| d.at == Some(one)).map(|d| d.id).collect();
        for volume in drives {
            self.empty_drive(volume);
        }
        Some(vec![(dice.spread(20 * DAY, 60 * DAY), What::Remove(one))])
    }

    /// A home is put back to the copy that was made of it. Only where nothing is known there alone.
    fn roll_back(&mut self, dice: &mut Dice) -> Option<()> {
        let runs = |m: &usize| self.machines[*m].running().is_some() && self.machines[*m].tender.is_none();
        let copied: Vec<usize> = self.backups.keys().copied().filter(runs).collect();
        let one = dice.pick(&copied).copied()?;
        // A thief's machine is asked nothing, and a liar may be removed before it has told anybody.
        let is_honest = |m: &usize| !self.machines[*m].stolen && !self.machines[*m].lies;
        let helps = |m: &usize| *m != one && self.node(*m).is_some() && is_honest(m);
        let others: Vec<usize> = (0..self.machines.len()).filter(helps).collect();
        let known = |roll: &RollId| {
            others.iter().any(|m| self.node(*m).is_some_and(|n| n.manifest().roll(roll).is_some()))
        };
        if !self.book.rolls.keys().all(known) {
            return None;
        }
        let mut home = self.backups.get(&one)?.clone();
        self.excuse_unheard_deletions(&others);
        self.power_off(one, false);
        home.volumes = self.machines[one].home.volumes.clone();
        self.observer.rolled_back(one, &home.memory());
        self.machines[one].home = home;
        self.forget_failed_reads(one);
        self.boot_after(one, 10 * SECOND);
        Some(())
    }

    fn ransom(&mut self, dice: &mut Dice) -> Option<Sequel> {
        let studios = self.studios();
        let one = dice.pick(&studios).copied().filter(|_| studios.len() > 1)?;
        self.log(|| format!("fault: machine {one} deletes everything"));
        self.delete_everything(one);
        let quarantine = self.machines[one].settings.quarantine;
        Some(vec![(dice.spread(HOUR, (quarantine / 2).max(2 * HOUR)), What::UndeleteAll)])
    }

    fn delete_everything(&mut self, machine: usize) {
        let Some(node) = self.node(machine) else { return };
        let rolls: Vec<RollId> = node.manifest().rolls().map(|(roll, _)| roll.roll).collect();
        let all = rolls.iter().map(|roll| Body::Trash(Trash::new(*roll, true, BTreeSet::new())));
        let bodies = all.collect();
        for roll in rolls {
            // What was wanted is wanted still, as soon as somebody takes it back.
            if let Some(entry) = self.book.rolls.get_mut(&roll)
                && entry.wish == Wish::Kept
            {
                entry.ransomed = true;
            }
        }
        self.say(machine, bodies);
    }
}
