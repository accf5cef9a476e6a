//! What a node looks after by the clock: its volumes come, go and fill; what lies on them is read again.

use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::record::{Body, Scrubbed, VolumeInfo};

use super::{Flaw, Observer, World, drive::Drive};
use crate::event::{Event, Shard};

/// Room is told anew when it has changed by this part of the capacity.
const ROOM_CHANGE: u64 = 100;

impl<O: Observer> World<O> {
    /// One look at every volume that belongs to a machine.
    pub fn look_at_volumes(&mut self, machine: usize) {
        if self.machines[machine].paused_until > self.now {
            return;
        }
        for volume in self.machines[machine].home.volumes.clone() {
            let Some(running) = self.machines[machine].running() else { return };
            let open = running.open.contains(&volume);
            let there = self.is_there(machine, &volume);
            match (open, there) {
                (false, true) => self.open(machine, volume),
                (true, false) => self.close(machine, volume),
                (true, true) => {
                    self.adopt_readable(machine, volume);
                    self.read_unconfirmed(machine, volume);
                    self.tell_volume(machine, volume);
                }
                (false, false) => self.tell_absent(machine, volume),
            }
            // To read a whole bucket again would cost too much.
            let drive = self.drives.get(&volume).filter(|drive| drive.bucket.is_none());
            let due = drive.is_some_and(|drive| drive.scrub_due <= self.now);
            // A thief says nothing of what he has thrown away.
            let reads = self.flaw != Some(Flaw::NoScrub) && !self.machines[machine].thief;
            if open && there && due && reads {
                self.scrub(machine, volume);
            }
        }
    }

    fn is_there(&self, machine: usize, volume: &VolumeId) -> bool {
        let drive = self.drives.get(volume);
        drive.is_some_and(|d| d.at == Some(machine) && !d.dead && d.failing_until <= self.now)
    }

    /// Opens a volume: the ledger's rows and the files are compared.
    fn open(&mut self, machine: usize, volume: VolumeId) {
        let shards = self.machines[machine].home.shards(&volume);
        let Some(running) = self.machines[machine].running_mut() else { return };
        running.open.insert(volume);
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        if drive.scrub_due == 0 {
            drive.scrub_due = self.now + self.machines[machine].settings.scrub_period * 6 / 10;
        }
        let missing: Vec<Hash> =
            shards.iter().filter(|shard| drive.file(&shard.hash).is_none()).map(|shard| shard.hash).collect();
        let recorded = |hash: &&Hash| shards.iter().any(|shard| shard.hash == **hash);
        let unrecorded: Vec<Hash> = match shards.len() == drive.files().len() && missing.is_empty() {
            true => Vec::new(),
            false => drive.files().keys().filter(|hash| !recorded(hash)).copied().collect(),
        };
        self.hear(machine, Event::VolumeOpened { volume, shards });
        for hash in missing {
            self.hear(machine, Event::ShardBad { volume, hash });
        }
        if !unrecorded.is_empty() {
            self.hear(machine, Event::Unrecorded { volume, hashes: unrecorded });
        }
        self.tell_volume(machine, volume);
        self.stir();
    }

    fn close(&mut self, machine: usize, volume: VolumeId) {
        if let Some(running) = self.machines[machine].running_mut() {
            running.open.remove(&volume);
        }
        self.hear(machine, Event::VolumeGone(volume));
        self.tell_absent(machine, volume);
        self.stir();
    }

    /// Tells everyone that a volume of this node cannot be found, and since when.
    fn tell_absent(&mut self, machine: usize, volume: VolumeId) {
        let Some(node) = self.node(machine) else { return };
        let Some((host, info)) = node.manifest().volume(&volume) else { return };
        if host != node.id() || info.absent != 0 {
            return;
        }
        let travels = self.drives.get(&volume).is_some_and(|drive| drive.at.is_none() && !drive.dead);
        let site = info.site.clone().filter(|_| travels);
        let absent = self.machines[machine].clocks(self.now).wall.max(1);
        let last_seen = node.reported_present_at(&volume).unwrap_or(0);
        let body = Body::from(VolumeInfo { absent, site, last_seen, ..info.clone() });
        self.hear(machine, Event::Say(vec![body]));
    }

    /// Tells everyone of a volume and its room, when that is news.
    fn tell_volume(&mut self, machine: usize, volume: VolumeId) {
        let (Some(drive), Some(node)) = (self.drives.get(&volume), self.node(machine)) else { return };
        let info = self.describe_bucket(machine, info_of(drive, node.refuses(&volume)));
        let body = Body::from(info.clone());
        let said = node.manifest().get(&body.key(node.id())).map(|entry| &entry.body);
        let news = match said {
            Some(Body::Volume(said)) => {
                let moved = said.free.abs_diff(info.free) > info.capacity / ROOM_CHANGE;
                let emptied = (said.free == 0) != (info.free == 0);
                moved || emptied || VolumeInfo { free: said.free, ..info } != **said
            }
            _ => true,
        };
        if news || node.may_claim(&volume) {
            self.hear(machine, Event::Say(vec![body]));
        }
    }

    /// Something is read of a volume, or read back. Whether the drive works: where it does not, other shards fail, too, and so
    /// all of them are withdrawn at once and the volume is let go of.
    pub fn can_read(&mut self, machine: usize, volume: VolumeId) -> bool {
        if !self.drives.get(&volume).is_some_and(|drive| drive.fails_silently && !drive.dead) {
            return true;
        }
        self.trace.tell(self.now, || format!("machine {machine} cannot read volume {}", volume.short()));
        self.kill_drive(volume);
        let shards = self.machines[machine].home.shards(&volume);
        self.hear(machine, Event::VolumeDied { volume, shards });
        self.close(machine, volume);
        let word = self.node(machine).and_then(|node| node.dead_volume_record(&volume));
        if let Some(word) = word {
            self.hear(machine, Event::Say(vec![word]));
        }
        false
    }

    /// Every shard of a volume is read, and the finding told.
    fn scrub(&mut self, machine: usize, volume: VolumeId) {
        let period = self.machines[machine].settings.scrub_period;
        let spread = self.dice.below(period / 10);
        let shards: Vec<Shard> = self.machines[machine].home.shards(&volume);
        if !shards.is_empty() && !self.can_read(machine, volume) {
            return;
        }
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        drive.scrub_due = self.now + period * 6 / 10 + spread;
        let is_bad = |shard: &&Shard| drive.file(&shard.hash).is_none_or(|file| !file.intact);
        let bad: Vec<Hash> = shards.iter().filter(is_bad).map(|shard| shard.hash).collect();
        let found = bad.len() as u64;
        bad.into_iter().for_each(|hash| self.set_aside(machine, volume, hash));
        let body = Body::Scrubbed(Scrubbed { volume, shards: shards.len() as u64, bad: found });
        self.hear(machine, Event::Say(vec![body]));
    }
}

/// What a node says of a drive.
fn info_of(drive: &Drive, refuses: u64) -> VolumeInfo {
    VolumeInfo {
        volume: drive.id,
        media: drive.media,
        capacity: drive.capacity,
        free: drive.room(),
        site: drive.site.clone(),
        device: drive.device.clone(),
        host: String::new(),
        trust_declared: drive.device.is_empty(),
        since: drive.since,
        absent: 0,
        refuses,
        inbox: 0,
        bucket: None,
        waits: 0,
        has_strays: false,
        strays_mark: 0,
        has_distant_server: false,
        fault: None,
        last_seen: 0,
        same_drive_as: Default::default(),
        carried_to: None,
    }
}
