//! The shards that a new studio makes before it restores a roll, so that restore, folders and repair share one download.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};

use crate::event::{Remake, Shard};
use crate::node::state::State;

impl State {
    fn is_orphaned(&self, volume: &VolumeId) -> bool {
        self.manifest().host_of(volume).is_some_and(|host| self.is_studio(&host) && !self.has_answered(&host))
    }

    /// Whether the layout wants a shard of this studio on one that it never met. Then it is no surplus here.
    pub(crate) fn is_inherited(&self, shard: &Shard) -> bool {
        let layout = self.manifest().layout(&shard.roll).filter(|layout| layout.coding == shard.coding);
        self.am_studio()
            && layout
                .and_then(|layout| layout.volumes.get(usize::from(shard.index)))
                .is_some_and(|place| self.is_orphaned(place))
    }

    /// Whether a restore of `roll` would make its [`Self::inheritance`] here, given enough room.
    pub fn is_inheritable(&self, roll: &RollId) -> bool {
        self.inheritance(roll, self.ledger().keys().map(|volume| (*volume, u64::MAX)).collect()).is_some()
    }

    /// The shards of `roll` that lay with a studio which this one never met, or that repair wants here. With them the roll can
    /// be read from this node's volumes. Nothing if it can already, or if they do not fit into `room`.
    pub fn inheritance(&self, roll: &RollId, mut room: BTreeMap<VolumeId, u64>) -> Option<Remake> {
        let (layout, coding) = self.manifest().laid_out(roll).filter(|_| !self.is_dead(roll))?;
        let is_orphaned = |volume: &VolumeId| self.is_orphaned(volume);
        if !self.has_lost(roll, is_orphaned) || self.holders_of_enough(roll).contains(&self.id()) {
            return None;
        }
        let own = self.shards().of_roll(roll).filter(|(_, shard)| shard.coding == coding.coding);
        let mut placed: Vec<(u8, VolumeId)> = own.map(|(volume, shard)| (shard.index, volume)).collect();
        let (held, k) = (placed.len(), usize::from(coding.k));
        let mut indexes = BTreeSet::from_iter(placed.iter().map(|(index, _)| *index));
        let mut places = Vec::from_iter((0u8..).zip(&layout.volumes).take(coding.shards.len()));
        places.sort_by_key(|(_, old)| (!self.shards().is_open(old), !is_orphaned(old)));
        let media = |volume: &VolumeId| self.manifest().volume(volume).map(|(_, info)| info.media);
        for (index, old) in places {
            let is_due = self.shards().is_open(old) || is_orphaned(old);
            if indexes.contains(&index) || !is_due && indexes.len() >= k {
                continue;
            }
            let count = |volume: &VolumeId| placed.iter().filter(|(_, on)| on == volume).count();
            let best = room
                .iter_mut()
                .filter(|(volume, left)| **left >= coding.shard_bytes && count(volume) < k)
                .min_by_key(|(volume, left)| {
                    (*volume != old, count(volume), media(volume) != media(old), Reverse(**left))
                });
            if let Some((volume, left)) = best {
                *left -= coding.shard_bytes;
                placed.push((index, *volume));
                indexes.insert(index);
            }
        }
        (indexes.len() >= k)
            .then(|| Remake { urgent: true, ..Remake::of(coding, placed.split_off(held), Vec::new()) })
    }
}
