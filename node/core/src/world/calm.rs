//! The calm setting of a world, for tests of what nodes say to each other. Nothing takes time, nothing fails and nobody
//! connects by itself. What a node is told is so, and all that follows from it happens before the call returns.

use std::collections::BTreeSet;

use ed25519_dalek::SigningKey;
use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::record::Record;
use safelight_proto::vocabulary::Media;

use super::drive::{Drive, File};
use super::home::Home;
use super::machine::EPOCH;
use super::{Happening, MIN_TICK_GAP_MS, Observer, SECOND, World, library_of};
use crate::event::{Event, Shard};

/// What calm clocks show when time begins, milliseconds since 1970: moments are short numbers.
const FIRST_MOMENT: u64 = 1_000_000;
/// What drives hold, of which nothing else was said.
const CAPACITY: u64 = 1 << 40;
/// Shells look at their volumes this often.
const LOOK_GAP_MS: u64 = 5 * SECOND;

impl<O: Observer> World<O> {
    /// A calm world of the library that this key has founded.
    pub fn calm(authority: SigningKey, observer: O) -> Self {
        let library = library_of(&authority);
        Self { authority, library, is_calm: true, ..Self::new(0, false, observer) }
    }

    /// Puts a node with these records on a machine, and starts it. It has met nobody.
    pub fn start(&mut self, machine: usize, records: Vec<Record>) {
        self.machines[machine].skew = FIRST_MOMENT as i64 - EPOCH as i64;
        self.machines[machine].home = Home::new(BTreeSet::new(), records, &mut self.shared_records);
        self.power_off(machine, false);
        self.boot(machine);
        self.settle();
    }

    /// Ends a node and starts it again from its home and its drives. It has met nobody yet.
    pub fn restart(&mut self, machine: usize) {
        let Some(running) = self.machines[machine].running() else { return };
        let (open, settings) = (running.open.clone(), *running.node.settings());
        self.machines[machine].settings = settings;
        self.power_off(machine, false);
        self.boot(machine);
        for volume in open {
            let shards = self.machines[machine].home.shards(&volume);
            self.tell(machine, Event::VolumeOpened { volume, shards });
        }
    }

    /// Connects two machines.
    pub fn meet(&mut self, a: usize, b: usize) {
        self.network.connect(a, b);
        for (machine, peer) in [(a, b), (b, a)] {
            self.push_event(machine, Event::Connected(self.machines[peer].id));
        }
        self.settle();
    }

    /// Parts two machines; both notice.
    pub fn part(&mut self, a: usize, b: usize) {
        self.tell(a, Event::Disconnected(self.machines[b].id));
        self.tell(b, Event::Disconnected(self.machines[a].id));
    }

    /// Lets time pass, half a second at a time.
    pub fn pass(&mut self, millis: u64) {
        for _ in 0..millis.div_ceil(MIN_TICK_GAP_MS) {
            self.now += MIN_TICK_GAP_MS;
            (0..self.machines.len()).for_each(|machine| self.push_event(machine, Event::Tick));
            self.settle();
            if self.now >= self.stirred + LOOK_GAP_MS {
                self.stirred = self.now;
                (0..self.machines.len()).for_each(|machine| self.look_at_volumes(machine));
                self.settle();
            }
        }
    }

    /// Clocks on the wall show that all machines have slept for so long, all in all.
    pub fn has_slept(&mut self, millis: u64) {
        for machine in &mut self.machines {
            machine.skew = (FIRST_MOMENT + millis) as i64 - EPOCH as i64;
        }
    }

    /// Lets everything happen that is to happen now.
    pub fn settle(&mut self) {
        while self.next(self.now).is_some() {}
    }

    fn push_event(&mut self, machine: usize, event: Event) {
        self.queue.push(self.now, Happening::Tell(machine, self.machines[machine].life, event));
    }

    /// What a node is about to be told is so.
    pub(super) fn make_so(&mut self, machine: usize, event: &Event) {
        match event {
            Event::VolumeOpened { volume, .. } => {
                self.drive_at(machine, *volume).at = Some(machine);
                if let Some(running) = self.machines[machine].running_mut() {
                    running.open.insert(*volume);
                }
            }
            Event::VolumeGone(volume) => {
                if let Some(running) = self.machines[machine].running_mut() {
                    running.open.remove(volume);
                }
            }
            Event::Stored { bodies, shards, catalog } => {
                self.book.enter(bodies);
                self.machines[machine].home.catalogs.insert(*catalog);
                shards.iter().for_each(|(volume, shard)| self.put(machine, *volume, shard));
            }
            Event::Brought(shards) => {
                shards.iter().for_each(|(volume, shard)| self.put(machine, *volume, shard));
            }
            Event::Disconnected(peer) | Event::TimedOut { peer, .. } => {
                if let Some(peer) = self.machine_of(peer) {
                    self.network.disconnect(machine, peer, self.now);
                }
            }
            _ => {}
        }
    }

    /// A shard lies on a volume.
    pub fn put(&mut self, machine: usize, volume: VolumeId, shard: &Shard) {
        let Shard { hash, bytes, roll, coding, index, .. } = *shard;
        self.drive_at(machine, volume);
        self.place(volume, hash, File { roll, coding, index, bytes, intact: true, synced: true });
    }

    /// A drive in a machine, new where there was none.
    fn drive_at(&mut self, machine: usize, volume: VolumeId) -> &mut Drive {
        self.drives.entry(volume).or_insert_with(|| {
            let mut drive = Drive::new(volume, Media::Hdd, CAPACITY, machine);
            // Nothing is read but what a node asks for.
            drive.scrub_due = u64::MAX;
            drive
        })
    }

    /// What lies on the drives of a machine.
    pub fn files(&self, machine: usize) -> BTreeSet<(VolumeId, Hash)> {
        let drives = self.drives.values().filter(|drive| drive.at == Some(machine));
        drives.flat_map(|drive| drive.files().keys().map(|hash| (drive.id, *hash))).collect()
    }
}
