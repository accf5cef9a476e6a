//! The shards on this node's open volumes, by volume and by roll.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RollId, VolumeId};

use crate::event::Shard;

/// The ledger of the open volumes. A volume that is not open is not in it.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    volumes: BTreeMap<VolumeId, BTreeMap<Hash, Shard>>,
    /// Where the shards of each roll are in the map above.
    rolls: BTreeSet<(RollId, VolumeId, Hash)>,
    /// Shards that have to be read before they are claimed again.
    unconfirmed: BTreeSet<(VolumeId, Hash)>,
}

impl Ledger {
    pub(crate) fn volumes(&self) -> &BTreeMap<VolumeId, BTreeMap<Hash, Shard>> {
        &self.volumes
    }

    pub(crate) fn is_open(&self, volume: &VolumeId) -> bool {
        self.volumes.contains_key(volume)
    }

    pub(crate) fn get(&self, volume: &VolumeId, hash: &Hash) -> Option<&Shard> {
        self.volumes.get(volume)?.get(hash)
    }

    pub(crate) fn on(&self, volume: &VolumeId) -> impl Iterator<Item = &Shard> {
        self.volumes.get(volume).into_iter().flat_map(BTreeMap::values)
    }

    /// The shards of `roll`, with the volume that each lies on.
    pub(crate) fn of_roll(&self, roll: &RollId) -> impl Iterator<Item = (VolumeId, &Shard)> {
        let (roll, first) = (*roll, (*roll, VolumeId([0; _]), Hash([0; _])));
        let places = self.rolls.range(first..).take_while(move |(of, ..)| *of == roll);
        places.filter_map(|(_, volume, hash)| Some((*volume, self.get(volume, hash)?)))
    }

    pub(crate) fn open(&mut self, volume: VolumeId, shards: Vec<Shard>) {
        self.close(&volume);
        self.volumes.entry(volume).or_default();
        shards.into_iter().for_each(|shard| self.put(volume, shard));
    }

    pub(crate) fn close(&mut self, volume: &VolumeId) {
        for (hash, shard) in self.volumes.remove(volume).unwrap_or_default() {
            self.rolls.remove(&(shard.roll, *volume, hash));
            self.unconfirmed.remove(&(*volume, hash));
        }
    }

    pub(crate) fn put(&mut self, volume: VolumeId, shard: Shard) {
        self.volumes.entry(volume).or_default().insert(shard.hash, shard);
        self.rolls.insert((shard.roll, volume, shard.hash));
        self.confirm(volume, shard.hash);
    }

    pub(crate) fn remove(&mut self, volume: &VolumeId, hash: &Hash) -> Option<Shard> {
        let shard = self.volumes.get_mut(volume)?.remove(hash)?;
        self.rolls.remove(&(shard.roll, *volume, *hash));
        self.unconfirmed.remove(&(*volume, *hash));
        Some(shard)
    }

    pub(crate) fn unconfirmed(&self, volume: VolumeId) -> impl Iterator<Item = &Shard> {
        let places = self.unconfirmed.range((volume, Hash([0; _]))..=(volume, Hash([0xff; _])));
        places.filter_map(|(volume, hash)| self.get(volume, hash))
    }

    pub(crate) fn is_confirmed(&self, volume: VolumeId, hash: Hash) -> bool {
        !self.unconfirmed.contains(&(volume, hash))
    }

    pub(crate) fn unconfirm(&mut self, volume: VolumeId, hash: Hash) {
        self.unconfirmed.insert((volume, hash));
    }

    pub(crate) fn confirm(&mut self, volume: VolumeId, hash: Hash) {
        self.unconfirmed.remove(&(volume, hash));
    }

    /// Whether a shard of `roll` lies here only until its destination has it.
    pub(crate) fn has_staged(&self, roll: &RollId) -> bool {
        self.of_roll(roll).any(|(_, shard)| shard.staged)
    }
}
