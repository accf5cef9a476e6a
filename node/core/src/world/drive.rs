//! Simulated durable storage: what was written and not synced is lost at a power cut, bits rot, writes go astray, drives
//! fill up, fail and die.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{CodingId, Hash, RollId, VolumeId};
use safelight_proto::vocabulary::{Media, Site};

use super::bucket::{Bucket, Object};
use crate::event::Shard;

/// What lies in a file, as far as it matters: which shard it was made to be, and whether its bytes still are that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct File {
    pub roll: RollId,
    pub coding: CodingId,
    pub index: u8,
    /// Its length in bytes.
    pub bytes: u64,
    /// Its bytes are those that its name promises.
    pub intact: bool,
    /// It would be there after a power cut.
    pub synced: bool,
}

impl File {
    /// The ledger's row for this file, when it is found on a drive.
    pub fn as_shard(&self, hash: Hash) -> Shard {
        let Self { bytes, roll, coding, index, .. } = *self;
        Shard { hash, bytes, roll, coding, index, staged: false }
    }
}

/// Whether a read of an unreadable file has failed yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unreadable {
    Unnoticed,
    Noticed,
}

/// One drive with one volume on it.
#[derive(Debug, Clone)]
pub struct Drive {
    pub id: VolumeId,
    /// Its medium.
    pub media: Media,
    /// Bytes that fit.
    pub capacity: u64,
    /// Its own site, while it travels.
    pub site: Option<Site>,
    /// The machine it is plugged into.
    pub at: Option<usize>,
    /// The machine it was plugged into last.
    pub home: usize,
    /// Nothing on it will ever be read again.
    pub dead: bool,
    /// Every read fails, though its folder answers: nobody has read anything yet.
    pub fails_silently: bool,
    /// Reads and writes fail until then.
    pub failing_until: u64,
    /// Bytes that something else has taken.
    pub foreign: u64,
    /// Bytes that are on their way to it.
    pub reserved: u64,
    /// When it was made, milliseconds since 1970.
    pub since: u64,
    /// When its next scrub is due, in virtual time.
    pub scrub_due: u64,
    /// Set if it is a storage bucket.
    pub bucket: Option<Bucket>,
    /// Its identity as the operating system reports it. If this is empty, nodes trust that it is a drive of its own.
    pub device: String,
    /// Sound files that cannot be opened for now. Meanwhile they are not [`File::intact`].
    pub(super) unreadable: BTreeMap<Hash, Unreadable>,
    /// Files that were withdrawn as unreadable, and that its node is about to find readable.
    pub(super) readable_again: BTreeSet<Hash>,
    files: BTreeMap<Hash, File>,
    of_roll: BTreeMap<(RollId, Hash), ()>,
    used: u64,
}

impl Drive {
    /// An empty drive, plugged into machine `at`.
    pub fn new(id: VolumeId, media: Media, capacity: u64, at: usize) -> Self {
        Self {
            id,
            media,
            capacity,
            site: None,
            at: Some(at),
            home: at,
            dead: false,
            fails_silently: false,
            failing_until: 0,
            foreign: 0,
            reserved: 0,
            since: 0,
            scrub_due: 0,
            bucket: None,
            device: String::new(),
            unreadable: BTreeMap::new(),
            readable_again: BTreeSet::new(),
            files: BTreeMap::new(),
            of_roll: BTreeMap::new(),
            used: 0,
        }
    }

    /// It can be plugged out: one that died looks like one that travels, until its people say so.
    pub fn is_removable(&self) -> bool {
        self.media.is_removable()
    }

    /// Whether a provider refuses to erase this file.
    pub(super) fn is_locked(&self, hash: Hash, now: u64) -> bool {
        self.bucket.as_ref().is_some_and(|bucket| bucket.is_locked(Object::Shard(hash), now))
    }

    pub(super) fn has_failed_to_read(&self, hash: &Hash) -> bool {
        self.unreadable.get(hash) == Some(&Unreadable::Noticed)
    }

    /// Bytes that can be written.
    pub fn room(&self) -> u64 {
        self.capacity.saturating_sub(self.used + self.foreign + self.reserved)
    }

    /// The file of this name.
    pub fn file(&self, hash: &Hash) -> Option<&File> {
        self.files.get(hash)
    }

    /// All files, by name.
    pub fn files(&self) -> &BTreeMap<Hash, File> {
        &self.files
    }

    /// The files of one roll.
    pub fn of_roll(&self, roll: RollId) -> impl Iterator<Item = (&Hash, &File)> {
        let names = self.of_roll.range((roll, Hash([0; 32]))..=(roll, Hash([0xff; 32])));
        names.filter_map(|((_, hash), ())| self.files.get_key_value(hash))
    }

    /// A file appears under its name.
    pub fn write(&mut self, hash: Hash, file: File) {
        self.remove(&hash);
        self.used += file.bytes;
        self.of_roll.insert((file.roll, hash), ());
        self.files.insert(hash, file);
    }

    /// A file goes. Whether it was there.
    pub fn remove(&mut self, hash: &Hash) -> bool {
        let Some(file) = self.files.remove(hash) else { return false };
        self.used -= file.bytes;
        self.unreadable.remove(hash);
        self.of_roll.remove(&(file.roll, *hash));
        true
    }

    /// The bytes of a file are no longer what they were. Whether there was one.
    pub fn damage(&mut self, hash: &Hash) -> bool {
        // Damage outlasts the permissions that kept it from being read.
        self.unreadable.remove(hash);
        let found = self.files.get_mut(hash);
        found.is_some_and(|file| std::mem::replace(&mut file.intact, false))
    }

    /// The bytes of a file are as they were.
    pub fn mend(&mut self, hash: &Hash) {
        if let Some(file) = self.files.get_mut(hash) {
            file.intact = true;
        }
    }

    /// What was written reaches the medium.
    pub fn sync(&mut self) {
        self.files.values_mut().for_each(|file| file.synced = true);
    }

    /// The power goes: of what was not synced one half is gone, of the other only a part was written. The names of both.
    pub fn power_cut(&mut self) -> Vec<Hash> {
        let lost = self.files.iter().filter(|(_, file)| !file.synced).map(|(hash, _)| *hash);
        let lost: Vec<Hash> = lost.collect();
        for hash in &lost {
            if hash.0[0].is_multiple_of(2) {
                self.remove(hash);
            } else {
                self.damage(hash);
            }
        }
        self.reserved = 0;
        lost
    }

    /// The drive is no more. What lay on it is remembered by nobody but the observer.
    pub fn die(&mut self) {
        self.dead = true;
        self.at = None;
    }
}
