//! What vaults took in and no studio has accepted yet: a volume of another node takes only so much of each vault's.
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

use safelight_proto::id::{CodingId, NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Hlc, Key, Packed, VolumeInfo};

use crate::event::Step;
use crate::manifest::Held;
use crate::node::state::State;

/// So long after a studio accepted the first of an ingest it accepts the rest, milliseconds.
const ACCEPT_REST_MS: u64 = 24 * 3_600_000;

/// Rolls in the order in which they were taken in.
type Turn = (Hlc, RollId);

/// What one vault took in and no studio has accepted, as far as it bears on others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Backlog {
    /// Bytes of the files that wait until a studio accepts them.
    pub waiting: u64,
    /// Some volume has, or is to have, more than half of what it takes.
    pub fills: bool,
}

/// See the module's documentation. It follows from the records, and is kept up roll by roll.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    rolls: BTreeMap<RollId, UnacceptedRoll>,
    shelves: BTreeMap<(VolumeId, NodeId), VolumeShare>,
}

/// A roll that a vault took in and no studio has accepted.
#[derive(Debug, PartialEq, Eq)]
struct UnacceptedRoll {
    by: NodeId,
    said: Hlc,
    /// The next dead drive would take it: it waits for nobody's word.
    urgent: bool,
    /// What volumes of others have of it, and are to have.
    on: BTreeMap<VolumeId, Share>,
}

/// Bytes of one roll on one volume, and what that one takes of all that the vault took in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Share {
    held: u64,
    coming: u64,
    limit: u64,
}

/// What one volume has, and is to have, of one vault's rolls. The sum of what others say must not overflow.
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

    /// Whether nothing more fits, or something waits already.
    fn is_full(&self) -> bool {
        self.closed_from.is_some() || self.held >= u128::from(self.limit)
    }

    fn is_half_full(&self) -> bool {
        self.taken() > u128::from(self.limit / 2)
    }

    /// Bytes that it has and is to have.
    fn taken(&self) -> u128 {
        self.held + self.coming.values().map(|bytes| u128::from(*bytes)).sum::<u128>()
    }

    fn room(&self) -> u64 {
        u128::from(self.limit).saturating_sub(self.taken()) as u64
    }
}

impl Inbox {
    /// Notes how `roll` stands now; nothing where it is accepted, or gone. Returns the rolls that have to wait now and did
    /// not, or the other way round.
    fn put(&mut self, roll: RollId, parcel: Option<UnacceptedRoll>) -> BTreeSet<RollId> {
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

    fn stops(&self, roll: &RollId, volume: &VolumeId) -> bool {
        let Some(parcel) = self.rolls.get(roll) else { return false };
        let comes = parcel.on.get(volume).is_some_and(|share| share.coming > 0);
        let shelf = self.shelves.get(&(*volume, parcel.by)).filter(|_| comes);
        shelf.and_then(|shelf| shelf.closed_from).is_some_and(|first| first <= (parcel.said, *roll))
    }
}

impl State {
    /// Whether a vault took `roll` in, and a studio is still to accept it.
    pub(crate) fn is_in_inbox(&self, roll: &RollId) -> bool {
        self.inbox.rolls.contains_key(roll)
    }

    /// Whether what `volume` lacks of `roll` does not come to it before a studio accepts the roll.
    pub fn inbox_stops(&self, roll: &RollId, volume: &VolumeId) -> bool {
        self.inbox.stops(roll, volume)
    }

    /// Whether any volume waits until a studio accepts `roll`.
    pub fn waits_in_inbox(&self, roll: &RollId) -> bool {
        let parcel = self.inbox.rolls.get(roll);
        parcel.is_some_and(|parcel| parcel.on.keys().any(|volume| self.inbox_stops(roll, volume)))
    }

    /// Whether `node` makes no new shards for `roll`: another took it in, and all volumes of `node` have as much of that
    /// vault's as they take. Where they are meant to go does not matter, for they would lie on its own volumes first.
    pub(crate) fn has_enough(&self, roll: &RollId, node: NodeId) -> bool {
        let Some(parcel) = self.inbox.rolls.get(roll).filter(|p| p.by != node && !p.urgent) else {
            return false;
        };
        let volumes = self.manifest.each_volume().filter(|(host, info)| *host == node && info.absent == 0);
        let volumes = volumes.map(|(_, info)| info.volume).filter(|volume| !self.is_leaving(volume));
        let full = |volume| self.inbox.shelves.get(&(volume, parcel.by)).is_some_and(VolumeShare::is_full);
        // Who has no volume lacks something else.
        self.waits_in_inbox(roll) || volumes.map(full).min() == Some(true)
    }

    /// How much more each volume of others takes of what this node takes in, before a studio accepts it: no entry where that is
    /// not limited.
    pub fn inbox_room(&self) -> BTreeMap<VolumeId, u64> {
        if self.is_studio(&self.me) || !self.has_inbox() {
            return BTreeMap::new();
        }
        let limited = self.manifest.each_volume().filter(|(host, info)| *host != self.me && info.inbox > 0);
        let room = |info: &VolumeInfo| {
            self.inbox.shelves.get(&(info.volume, self.me)).map_or(info.inbox, VolumeShare::room)
        };
        limited.map(|(_, info)| (info.volume, room(info))).collect()
    }

    /// What each vault took in that no studio has accepted, where that is much.
    pub fn backlogs(&self) -> BTreeMap<NodeId, Backlog> {
        let mut backlogs: BTreeMap<NodeId, Backlog> = BTreeMap::new();
        for ((_, by), _) in self.inbox.shelves.iter().filter(|(_, shelf)| shelf.is_half_full()) {
            backlogs.entry(*by).or_default().fills = true;
        }
        for (roll, parcel) in self.inbox.rolls.iter().filter(|(roll, _)| self.waits_in_inbox(roll)) {
            let bytes = self.manifest.roll(roll).map_or(0, |(body, _)| self.real_bytes(body));
            let backlog = backlogs.entry(parcel.by).or_default();
            backlog.waiting = backlog.waiting.saturating_add(bytes);
        }
        backlogs
    }

    /// Notes how `roll` stands. Others that have to wait for it, or need not any more, are looked at again.
    pub(crate) fn review_inbox(&mut self, roll: RollId) {
        let parcel = self.parcel(&roll);
        let mut changed = self.inbox.put(roll, parcel);
        changed.remove(&roll);
        self.changes.rolls.extend(changed);
    }

    /// Accepts `roll` where this studio accepted something of the same ingest within the last day, which is not deleted since.
    pub(crate) fn accept_the_rest(&mut self, roll: RollId, step: &mut Step) {
        let own_word = |roll: &RollId| self.manifest.get(&Key::Packed(*roll, self.me));
        let by = self.inbox.rolls.get(&roll).filter(|_| own_word(&roll).is_none()).map(|parcel| parcel.by);
        let (Some(by), Some((body, _))) = (by, self.manifest.roll(&roll)) else { return };
        let ingest = self.manifest.rolls_of(body.shoot).map(|other| &other.roll);
        let ingest =
            ingest.filter(|other| self.manifest.taken_in_by(other) == Some(by) && !self.is_dead(other));
        let words = ingest.filter_map(own_word);
        let accepted = words
            .filter(|entry| matches!(entry.body, Body::Packed(Packed { stands: true, .. })))
            .map(|entry| entry.hlc.millis())
            .min();
        if accepted.is_some_and(|at| self.now.wall < at.saturating_add(ACCEPT_REST_MS)) {
            self.say(vec![Body::Packed(Packed { roll, stands: true })], step);
        }
    }

    /// Takes `roll` back from the trash if one studio refused it while another, out of touch, accepted it.
    pub(crate) fn keep_accepted(&mut self, roll: RollId, step: &mut Step) {
        if let Some(trash) = self.manifest.undoing_refusal(&roll).filter(|_| self.is_studio(&self.me)) {
            self.say(vec![Body::Packed(Packed { roll, stands: true }), Body::Trash(trash)], step);
        }
    }

    fn parcel(&self, roll: &RollId) -> Option<UnacceptedRoll> {
        let by = self.manifest.unaccepted_from(roll).filter(|_| !self.is_dead(roll) && self.has_inbox())?;
        let holdings = self.manifest.holdings(roll);
        let mut on: BTreeMap<VolumeId, Share> = BTreeMap::new();
        for (volume, bytes) in self.missing(roll, &holdings) {
            on.entry(volume).or_default().coming = bytes;
        }
        for (coding, held) in &holdings {
            let bytes = self.manifest.coding(roll, coding).map_or(0, |coding| coding.shard_bytes);
            for (volume, indexes) in held {
                let share = on.entry(*volume).or_default();
                share.held = share.held.saturating_add(bytes.saturating_mul(indexes.len() as u64));
            }
        }
        on.retain(|volume, share| {
            let other = self.manifest.volume(volume).filter(|(host, _)| *host != by);
            share.limit = other.map_or(0, |(_, info)| info.inbox);
            share.limit > 0
        });
        let urgent = self.is_needed_at_once(roll, &holdings, by);
        if urgent {
            on.values_mut().for_each(|share| share.coming = 0);
        }
        Some(UnacceptedRoll { by, said: self.manifest.roll_said(roll)?, urgent, on })
    }

    /// What is to be said so that these rolls are accepted: nothing of those that are.
    pub fn accepting(&self, rolls: impl IntoIterator<Item = RollId>) -> Vec<Body> {
        let unaccepted = rolls.into_iter().filter(|roll| self.manifest.unaccepted_from(roll).is_some());
        unaccepted.map(|roll| Body::Packed(Packed { roll, stands: true })).collect()
    }

    /// What this node says before it first tells what its volumes take of a vault's. The first studio that does so accepts
    /// all that vaults took in until then, for nobody could accept it before. `None` as long as it has not heard what there
    /// is.
    pub fn opening_inbox(&self) -> Option<Vec<Body>> {
        if !self.is_studio(&self.me) || self.has_inbox() {
            return Some(Vec::new());
        }
        let alone = self.manifest.members().iter().all(|(node, _)| *node == self.me);
        let knows = alone || self.has_heard_anybody();
        knows.then(|| self.accepting(self.manifest.rolls().map(|(roll, _)| roll.roll)))
    }

    /// Whether any studio can accept something: one of a version that knows no inbox says nothing of it.
    fn has_inbox(&self) -> bool {
        self.manifest.each_volume().any(|(host, info)| info.inbox > 0 && self.is_studio(&host))
    }

    /// Whether `roll`, which `by` took in, waits for nobody's word: the next dead drive would take it, and another has some of
    /// it for certain, so that it was within the limit once.
    fn is_needed_at_once(&self, roll: &RollId, holdings: &BTreeMap<CodingId, Held>, by: NodeId) -> bool {
        let mut volumes = holdings.values().flat_map(BTreeMap::keys);
        let has_some =
            |volume| self.manifest.host_of(volume) != Some(by) && self.manifest.believed(roll, volume);
        volumes.any(has_some) && self.is_endangered(roll)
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
