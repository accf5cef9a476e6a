//! Shard files that cannot be opened for a while, for example for lack of permission. Their bytes stay sound.

use safelight_proto::id::{Hash, VolumeId};

use super::drive::Unreadable;
use super::{Observer, World};
use crate::event::Event;

impl<O: Observer> World<O> {
    /// Makes a shard unreadable. Its node finds out with the next read.
    pub fn deny_reads(&mut self, volume: VolumeId, hash: Hash) {
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        if drive.file(&hash).is_some_and(|file| file.intact) {
            drive.damage(&hash);
            drive.unreadable.insert(hash, Unreadable::Unnoticed);
            self.book.taken(volume, hash, self.now);
        }
    }

    /// Makes all unreadable shards of a volume readable again. Its node adopts them at its next check of the volume.
    pub fn allow_reads(&mut self, volume: VolumeId) {
        let Some(drive) = self.drives.get_mut(&volume).filter(|drive| !drive.dead) else { return };
        for (hash, state) in std::mem::take(&mut drive.unreadable) {
            drive.mend(&hash);
            self.book.placed(volume, hash);
            if state == Unreadable::Noticed {
                drive.readable_again.insert(hash);
            }
        }
        self.stir();
    }

    /// Marks failed reads as unnoticed after a machine's home was restored from a backup that still lists those shards.
    /// The node cannot know of them until another member returns its later holding record.
    pub fn forget_failed_reads(&mut self, machine: usize) {
        let home = &self.machines[machine].home;
        for (volume, drive) in &mut self.drives {
            for (hash, state) in &mut drive.unreadable {
                if *state == Unreadable::Noticed && home.row(volume, hash).is_some() {
                    *state = Unreadable::Unnoticed;
                }
            }
        }
    }

    /// Reports a failed read to the node if the shard is unreadable rather than damaged. Returns whether it is.
    pub(super) fn report_unreadable(&mut self, machine: usize, volume: VolumeId, hash: Hash) -> bool {
        let state = self.drives.get_mut(&volume).and_then(|drive| drive.unreadable.get_mut(&hash));
        let Some(state) = state else { return false };
        let is_new = std::mem::replace(state, Unreadable::Noticed) == Unreadable::Unnoticed;
        if is_new || self.machines[machine].home.row(&volume, &hash).is_some() {
            self.hear(machine, Event::ShardsUnreadable { volume, hashes: vec![hash] });
            // If the power failed before that was committed, the node has to find out again.
            if self.machines[machine].running().is_none()
                && self.machines[machine].home.row(&volume, &hash).is_some()
            {
                self.drives
                    .entry(volume)
                    .and_modify(|drive| _ = drive.unreadable.insert(hash, Unreadable::Unnoticed));
            }
        }
        if is_new {
            self.stir();
        }
        true
    }

    /// Reads the shards that the node will not claim before that.
    pub(crate) fn read_unconfirmed(&mut self, machine: usize, volume: VolumeId) {
        let Some(node) = self.node(machine) else { return };
        for hash in Vec::from_iter(node.unconfirmed_shards(volume).map(|shard| shard.hash)) {
            if !self.can_read(machine, volume) {
                return;
            }
            if self.drives.get(&volume).and_then(|drive| drive.file(&hash)).is_some_and(|file| file.intact) {
                self.hear(machine, Event::ShardRead { volume, hash });
            } else {
                self.set_aside(machine, volume, hash);
            }
            self.stir();
        }
    }

    /// Reports the shards of an open volume that were withdrawn and can be read again.
    pub(super) fn adopt_readable(&mut self, machine: usize, volume: VolumeId) {
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        let hashes = std::mem::take(&mut drive.readable_again);
        let sound = hashes.into_iter().filter_map(|hash| {
            let file = drive.file(&hash).filter(|file| file.intact)?;
            Some((volume, file.as_shard(hash)))
        });
        let shards = Vec::from_iter(sound);
        if !shards.is_empty() {
            self.hear(machine, Event::Brought(shards));
            self.stir();
        }
    }
}
