//! Machines start, sleep and stop, drives die.

use std::collections::BTreeSet;

use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::record::Record;
use safelight_proto::vocabulary::Role;

use super::machine::{Power, Running};
use super::{Happening, MIN_TICK_GAP_MS, Moment, Observer, SECOND, World};
use crate::event::{Committed, Event};
use crate::node::{Identity, Node};

impl<O: Observer> World<O> {
    /// A node starts from its home.
    pub fn boot(&mut self, machine: usize) {
        if !matches!(self.machines[machine].power, Power::Off) {
            return;
        }
        if let Some(tender) = self.machines[machine].tender {
            let has_joined = self.machines[machine].home.record_ids().next().is_some();
            let Some(tender) = self.node(tender).filter(|_| has_joined) else { return };
            self.machines[machine].settings = *tender.settings();
        }
        self.lives += 1;
        let seed = self.dice.bytes();
        let host = &mut self.machines[machine];
        host.life = self.lives;
        let identity = Identity {
            key: host.key.clone(),
            library: self.library,
            reading_key: (host.role == Role::Studio).then_some([5; 32]),
        };
        let records: Vec<Record> = host.home.records().collect();
        let catalogs: BTreeSet<Hash> = host.home.catalogs.clone();
        let (mut node, first) = Node::new(identity, records, host.home.invites(), catalogs, seed);
        node.remember(host.home.memory());
        host.power = Power::On(Box::new(Running::new(node, self.now)));
        self.trace.tell(self.now, || format!("machine {machine} starts"));
        for effect in first.release(Committed::after_fsync()) {
            self.perform(machine, effect);
        }
        let settings = self.machines[machine].settings;
        self.hear(machine, Event::Configure(settings));
        self.look_at_volumes(machine);
        self.introduce(machine);
        self.schedule_tick(machine, self.now + MIN_TICK_GAP_MS);
        self.tended_by(machine).into_iter().for_each(|bucket| self.boot(bucket));
        self.stir();
    }

    /// A machine is to start in a while, if it is off then.
    pub fn boot_after(&mut self, machine: usize, millis: u64) {
        self.queue.push(self.now + millis, Happening::Boot(machine));
    }

    /// A machine that is awake sleeps, and so do the nodes of its buckets. Their steady clocks stand still while the wall
    /// clocks go on, and they wake up taking their lines to others for alive.
    pub fn sleep(&mut self, machine: usize, span: u64) {
        let mut sleepers = self.tended_by(machine);
        sleepers.push(machine);
        // Ticks are rare here while nothing happens. A real node has had one a moment ago.
        sleepers.iter().for_each(|sleeper| self.hear(*sleeper, Event::Tick));
        sleepers.retain(|sleeper| self.machines[*sleeper].is_awake(self.now));
        let wakes = self.now + span;
        for &sleeper in &sleepers {
            let host = &mut self.machines[sleeper];
            host.paused_until = host.paused_until.max(wakes);
            let running = host.running_mut().expect("it is awake");
            running.sleep = self.now..wakes;
            // A millisecond passes, as on the engine's clock.
            running.slept += span.saturating_sub(1);
            self.schedule_tick(sleeper, wakes);
            for peer in self.network.of(sleeper).into_iter().filter(|peer| !sleepers.contains(peer)) {
                self.hang_up(sleeper, peer);
            }
        }
    }

    /// A machine stops. With the power goes what was not synced; others take longer to notice.
    pub fn power_off(&mut self, machine: usize, power_cut: bool) {
        if self.machines[machine].running().is_none() {
            return;
        }
        self.tended_by(machine).into_iter().for_each(|bucket| self.power_off(bucket, false));
        let mut lost = Vec::new();
        for drive in self.drives.values_mut().filter(|drive| drive.at == Some(machine)) {
            drive.reserved = 0;
            for hash in if power_cut { drive.power_cut() } else { Vec::new() } {
                self.book.taken(drive.id, hash, self.now);
                if self.machines[machine].home.row(&drive.id, &hash).is_some() {
                    lost.push((drive.id, hash));
                }
            }
        }
        O::stops(self, machine, &lost);
        let host = &mut self.machines[machine];
        if host.is_asleep(self.now) {
            host.paused_until = self.now;
        }
        host.power = Power::Off;
        host.life = 0;
        host.home.unsynced.clear();
        for peer in self.network.of(machine) {
            self.hang_up(machine, peer);
        }
        self.jobs.retain(|_, job| job.machine != machine);
        self.stir();
    }

    /// A machine and what is plugged into it are no more. The buckets that it tends lose their nodes, and keep their content.
    pub fn destroy(&mut self, machine: usize, with_drives: bool) {
        self.power_off(machine, true);
        self.machines[machine].power = Power::Gone;
        self.tended_by(machine).into_iter().for_each(|bucket| self.destroy(bucket, false));
        let drives = self.drives.values().filter(|drive| drive.at == Some(machine)).map(|drive| drive.id);
        for volume in drives.collect::<Vec<_>>() {
            if with_drives {
                self.kill_drive(volume);
            } else if let Some(drive) = self.drives.get_mut(&volume) {
                drive.at = None;
            }
        }
    }

    /// A drive dies.
    pub fn kill_drive(&mut self, volume: VolumeId) {
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        for hash in drive.files().keys() {
            self.book.taken(volume, *hash, self.now);
        }
        drive.die();
        self.stir();
    }

    /// A drive dies and nobody hears of it: its folder answers, and whatever is read of it comes wrong or not at all.
    pub fn kill_drive_silently(&mut self, volume: VolumeId) {
        self.empty_drive(volume);
        if let Some(drive) = self.drives.get_mut(&volume) {
            drive.fails_silently = true;
        }
    }

    /// What lies on a drive is written over with something else. The observer remembers what it was.
    pub fn empty_drive(&mut self, volume: VolumeId) {
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        for hash in drive.files().keys().copied().collect::<Vec<_>>() {
            drive.damage(&hash);
            self.book.taken(volume, hash, self.now);
        }
    }

    /// Whether the power goes at this step, and where in it.
    pub(super) fn power_cut_now(&mut self, machine: usize, writes: bool) -> Option<Moment> {
        let cut = self.power_cuts.get_mut(&machine)?;
        cut.steps = cut.steps.saturating_sub(u32::from(writes));
        (cut.steps == 0).then_some(cut.moment)
    }

    /// The doom of a machine is fulfilled: its power goes, and comes back.
    pub(super) fn lose_power(&mut self, machine: usize) {
        let back = self.power_cuts.remove(&machine).map_or(SECOND, |cut| cut.back);
        self.trace.tell(self.now, || format!("power cut at a durable step of machine {machine}"));
        self.power_off(machine, true);
        self.boot_after(machine, back);
    }
}
