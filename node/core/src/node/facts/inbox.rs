//! Quotas for rolls that vaults ingested and no studio has accepted yet, per vault and volume.
//!
//! What a vault seals nobody but a studio can look at, so its owner could fill everybody's drives with anything. The limit
//! stands in each volume's own record; so all nodes know alike which rolls wait, and for which volumes. What is there
//! already counts first and is never given up for it; of what is still to come the earliest rolls come first. For a roll
//! that waits no room is set aside, nothing of it is under way, and only the vault itself makes shards of it.
//!
//! A studio accepts a roll by saying that it has its turn ([`Packed`]), which says nothing else of a roll that replaces none:
//! so nodes that know no inbox take that word, too, and pass it on. An ingest may take hours: the studio that accepted some of
//! it accepts the rest as it comes, for a day.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::Hlc;

/// Rolls in the order in which they were taken in.
type Turn = (Hlc, RollId);

/// Quota usage, derived from the records roll by roll.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    rolls: BTreeMap<RollId, UnacceptedRoll>,
    shelves: BTreeMap<(VolumeId, NodeId), VolumeShare>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct UnacceptedRoll {
    pub(crate) by: NodeId,
    pub(crate) said: Hlc,
    /// The next dead drive would take it: it waits for nobody's word.
    pub(crate) urgent: bool,
    /// Its held and expected bytes on the volumes of other nodes.
    pub(crate) on: BTreeMap<VolumeId, Share>,
}

/// Bytes of one roll on one volume, and what that one takes of all that the vault took in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Share {
    pub(crate) held: u64,
    pub(crate) coming: u64,
    pub(crate) limit: u64,
}

/// Quota usage of one vault on one volume. Sums are wide: the sizes are untrusted.
#[derive(Debug, Default)]
struct VolumeShare {
    limit: u64,
    held: u128,
    coming: BTreeMap<Turn, u64>,
    /// The first roll that has to wait, as all after it do.
    closed_from: Option<Turn>,
}

impl VolumeShare {
    /// Finds out anew which rolls have to wait; returns those for which that is another answer than before.
    fn settle(&mut self) -> Vec<RollId> {
        let (mut sum, limit) = (self.held, u128::from(self.limit));
        let too_much = |(_, bytes): &(&Turn, &u64)| {
            sum += u128::from(**bytes);
            sum > limit
        };
        let closed_from = self.coming.iter().find(too_much).map(|(turn, _)| *turn);
        let before = std::mem::replace(&mut self.closed_from, closed_from);
        let (first, end) = match (before, closed_from) {
            (Some(one), Some(other)) => (one.min(other), Bound::Excluded(one.max(other))),
            (Some(one), None) | (None, Some(one)) => (one, Bound::Unbounded),
            (None, None) => return Vec::new(),
        };
        self.coming.range((Bound::Included(first), end)).map(|((_, roll), _)| *roll).collect()
    }

    /// Bytes that it has and is to have.
    fn taken(&self) -> u128 {
        self.held + self.coming.values().map(|bytes| u128::from(*bytes)).sum::<u128>()
    }
}

impl Inbox {
    /// Notes how `roll` stands now; nothing where it is accepted, or gone. Returns the rolls that have to wait now and did
    /// not, or the other way round.
    pub(crate) fn put(&mut self, roll: RollId, parcel: Option<UnacceptedRoll>) -> BTreeSet<RollId> {
        if self.rolls.get(&roll) == parcel.as_ref() {
            return BTreeSet::new();
        }
        let mut touched = BTreeSet::new();
        if let Some(old) = self.rolls.remove(&roll) {
            for (volume, share) in old.on {
                let shelf = self.shelves.entry((volume, old.by)).or_default();
                shelf.held -= u128::from(share.held);
                shelf.coming.remove(&(old.said, roll));
                touched.insert((volume, old.by));
            }
        }
        if let Some(new) = parcel {
            for (volume, share) in &new.on {
                let shelf = self.shelves.entry((*volume, new.by)).or_default();
                shelf.limit = share.limit;
                shelf.held += u128::from(share.held);
                if share.coming > 0 {
                    shelf.coming.insert((new.said, roll), share.coming);
                }
                touched.insert((*volume, new.by));
            }
            self.rolls.insert(roll, new);
        }
        let mut changed = BTreeSet::new();
        for at in touched {
            let Some(shelf) = self.shelves.get_mut(&at) else { continue };
            changed.extend(shelf.settle());
            if shelf.held == 0 && shelf.coming.is_empty() {
                self.shelves.remove(&at);
            }
        }
        changed
    }

    pub(crate) fn stops(&self, roll: &RollId, volume: &VolumeId) -> bool {
        let Some(parcel) = self.rolls.get(roll) else { return false };
        let comes = parcel.on.get(volume).is_some_and(|share| share.coming > 0);
        let shelf = self.shelves.get(&(*volume, parcel.by)).filter(|_| comes);
        shelf.and_then(|shelf| shelf.closed_from).is_some_and(|first| first <= (parcel.said, *roll))
    }

    pub(crate) fn get(&self, roll: &RollId) -> Option<&UnacceptedRoll> {
        self.rolls.get(roll)
    }

    /// Whether any volume holds `roll` back.
    pub(crate) fn waits(&self, roll: &RollId) -> bool {
        self.get(roll).is_some_and(|parcel| parcel.on.keys().any(|volume| self.stops(roll, volume)))
    }

    /// Rolls that are held back, each with its vault.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = (&RollId, NodeId)> {
        self.rolls.iter().filter(|(roll, _)| self.waits(roll)).map(|(roll, parcel)| (roll, parcel.by))
    }

    /// Whether the quota of `vault` on `volume` is used up, or a roll waits already.
    pub(crate) fn is_full(&self, volume: VolumeId, vault: NodeId) -> bool {
        let shelf = self.shelves.get(&(volume, vault));
        shelf.is_some_and(|shelf| shelf.closed_from.is_some() || shelf.held >= u128::from(shelf.limit))
    }

    /// The remaining quota of `vault` on `volume`; `None` if it uses none.
    pub(crate) fn room(&self, volume: VolumeId, vault: NodeId) -> Option<u64> {
        let shelf = self.shelves.get(&(volume, vault))?;
        Some(u128::from(shelf.limit).saturating_sub(shelf.taken()) as u64)
    }

    /// Vaults that use more than half of their quota on some volume.
    pub(crate) fn over_half(&self) -> impl Iterator<Item = NodeId> {
        let shelves = self.shelves.iter().filter(|(_, shelf)| shelf.taken() > u128::from(shelf.limit / 2));
        shelves.map(|((_, vault), _)| *vault)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VAULT: NodeId = NodeId([9; 32]);
    const VOLUME: VolumeId = VolumeId([3; 16]);

    fn parcel(said: u64, held: u64, coming: u64) -> Option<UnacceptedRoll> {
        let on = [(VOLUME, Share { held, coming, limit: 10 })].into();
        Some(UnacceptedRoll { by: VAULT, said: Hlc(said), urgent: false, on })
    }

    fn waiting(inbox: &Inbox) -> Vec<u8> {
        let waits = |roll: &&RollId| inbox.stops(roll, &VOLUME);
        inbox.rolls.keys().filter(waits).map(|roll| roll.0[0]).collect()
    }

    fn rolls(numbers: &[u8]) -> BTreeSet<RollId> {
        numbers.iter().map(|n| RollId([*n; 32])).collect()
    }

    #[test]
    fn later_rolls_wait_and_what_is_there_counts_first() {
        let mut inbox = Inbox::default();
        let mut put = |n: u8, parcel| {
            let changed = inbox.put(RollId([n; 32]), parcel);
            (changed, waiting(&inbox))
        };
        assert_eq!(put(1, parcel(30, 0, 4)), (rolls(&[]), vec![]));
        assert_eq!(put(2, parcel(20, 0, 4)), (rolls(&[]), vec![]));
        assert_eq!(put(3, parcel(10, 0, 4)), (rolls(&[1]), vec![1]), "the latest gives way");
        assert_eq!(put(4, parcel(40, 0, 1)), (rolls(&[]), vec![1, 4]), "and no smaller one goes before it");
        // Somebody dates a roll back: what came meanwhile stays, and counts.
        assert_eq!(put(2, parcel(20, 4, 0)), (rolls(&[]), vec![1, 4]));
        assert_eq!(put(3, parcel(10, 4, 0)), (rolls(&[]), vec![1, 4]));
        assert_eq!(put(5, parcel(5, 0, 4)), (rolls(&[5]), vec![1, 4, 5]));
        assert_eq!(put(2, None), (rolls(&[5]), vec![1, 4]), "one was accepted");
        assert_eq!(put(5, None), (rolls(&[1, 4]), vec![]));
        assert_eq!(put(1, None).1, vec![]);
        [3, 4].into_iter().for_each(|n| drop(put(n, None)));
        assert!(inbox.rolls.is_empty() && inbox.shelves.is_empty());
    }
}
