//! The shards that this node's volumes are to hold and do not hold yet, and what each of them waits for.
//!
//! There may be a hundred thousand of them, and every event asks which is next. So each is looked at once, and then no
//! more until what it waits for has come: a time, a holder with a free hand, or news of its roll.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use safelight_proto::id::{CodingId, NodeId, RollId, VolumeId};

use crate::event::Want;

const MAX_PULLS_IN_FLIGHT: usize = 8;
const MAX_PULLS_PER_PEER: usize = 4;

#[derive(Debug, Default)]
pub(crate) struct Wants {
    all: BTreeMap<Want, Attempt>,
    /// One queue for each state of waiting.
    ready: BTreeMap<u64, Want>,
    resting: BTreeSet<(u64, Want)>,
    behind: BTreeSet<(NodeId, Want)>,
    coming: BTreeMap<Want, NodeId>,
    turns: u64,
}

#[derive(Debug)]
struct Attempt {
    waits: Waits,
    failures: u32,
}

#[derive(Debug, Clone)]
enum Waits {
    Turn(u64),
    /// This time, steady milliseconds.
    Time(u64),
    /// One of these nodes, which have it and are busy. None of them: news of its roll.
    Holder(Vec<NodeId>),
    /// The end of a pull from this node.
    End(NodeId),
}

impl Wants {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Want> {
        self.all.keys()
    }

    pub(crate) fn has(&self, want: &Want) -> bool {
        self.all.contains_key(want)
    }

    pub(crate) fn failures(&self, want: &Want) -> usize {
        self.all.get(want).map_or(0, |attempt| attempt.failures as usize)
    }

    /// Whether anything is on its way to `volume` now.
    pub(crate) fn is_busy(&self, volume: &VolumeId) -> bool {
        self.coming.keys().any(|want| want.volume == *volume)
    }

    pub(crate) fn pulls_from(&self, node: &NodeId) -> usize {
        self.coming.values().filter(|from| *from == node).count()
    }

    /// Whether one more may be pulled from `node`.
    pub(crate) fn is_free(&self, node: &NodeId) -> bool {
        self.pulls_from(node) < MAX_PULLS_PER_PEER
    }

    /// Of `roll` exactly these are wanted. Something is news about it, so they are looked at again, but for those that wait for
    /// a time. Returns those that are wanted no more and of which something may have come.
    pub(crate) fn set(&mut self, roll: RollId, wanted: &BTreeSet<Want>) -> Vec<Want> {
        let known = self.all.range(end_of(roll, 0)..=end_of(roll, u8::MAX)).map(|(want, _)| *want);
        let ended: Vec<Want> = known.filter(|want| !wanted.contains(want)).collect();
        // What is on its way still tells how it ends.
        let broken = |want: &Want| self.failures(want) > 0 && !self.coming.contains_key(want);
        let parts = ended.iter().filter(|want| broken(want)).copied().collect();
        ended.iter().for_each(|want| self.remove(want));
        for want in wanted {
            match self.all.get(want).map(|attempt| &attempt.waits) {
                Some(Waits::Holder(_)) => self.queue(*want),
                Some(_) => {}
                None => {
                    self.all.insert(*want, Attempt { waits: Waits::Holder(Vec::new()), failures: 0 });
                    self.queue(*want);
                }
            }
        }
        parts
    }

    pub(crate) fn remove(&mut self, want: &Want) {
        self.wait(want, Waits::Holder(Vec::new()));
        self.all.remove(want);
    }

    pub(crate) fn close(&mut self, volume: &VolumeId) {
        let on_it: Vec<Want> = self.iter().filter(|want| want.volume == *volume).copied().collect();
        on_it.iter().for_each(|want| self.remove(want));
    }

    /// The next to look at, while more may be under way. Whoever asks says what it waits for then.
    pub(crate) fn next(&mut self, now: u64) -> Option<Want> {
        if self.coming.len() >= MAX_PULLS_IN_FLIGHT {
            return None;
        }
        while let Some((_, want)) = self.resting.first().filter(|(until, _)| *until <= now).copied() {
            self.queue(want);
        }
        self.ready.values().next().copied().or_else(|| self.next_behind_a_free_one())
    }

    fn next_behind_a_free_one(&self) -> Option<Want> {
        let mut next = self.behind.first();
        while let Some((node, want)) = next {
            if self.is_free(node) {
                return Some(*want);
            }
            let last = (*node, end_of(RollId([u8::MAX; 32]), u8::MAX));
            next = self.behind.range((Bound::Excluded(last), Bound::Unbounded)).next();
        }
        None
    }

    fn queue(&mut self, want: Want) {
        self.turns += 1;
        self.wait(&want, Waits::Turn(self.turns));
    }

    pub(crate) fn start(&mut self, want: &Want, from: NodeId) {
        self.wait(want, Waits::End(from));
    }

    pub(crate) fn rest(&mut self, want: &Want, until: u64) {
        self.wait(want, Waits::Time(until));
    }

    pub(crate) fn fail(&mut self, want: &Want, until: u64) {
        if let Some(attempt) = self.all.get_mut(want) {
            attempt.failures += 1;
        }
        self.rest(want, until);
    }

    /// Parks `want` until one of the busy `holders` is free; without holders, until its roll changes.
    pub(crate) fn wait_for(&mut self, want: &Want, holders: Vec<NodeId>) {
        self.wait(want, Waits::Holder(holders));
    }

    /// A peer is gone: what was coming from it is tried again then. The shell reports the broken pull too; whichever comes
    /// first ends it.
    pub(crate) fn part(&mut self, peer: &NodeId, until: u64) {
        let coming = self.coming.iter().filter(|(_, from)| *from == peer);
        for want in coming.map(|(want, _)| *want).collect::<Vec<Want>>() {
            self.rest(&want, until);
        }
    }

    /// The one place that changes what a want waits for.
    fn wait(&mut self, want: &Want, waits: Waits) {
        let Some(attempt) = self.all.get_mut(want) else { return };
        match std::mem::replace(&mut attempt.waits, waits.clone()) {
            Waits::Turn(turn) => _ = self.ready.remove(&turn),
            Waits::Time(until) => _ = self.resting.remove(&(until, *want)),
            Waits::Holder(nodes) => nodes.iter().for_each(|node| _ = self.behind.remove(&(*node, *want))),
            Waits::End(_) => _ = self.coming.remove(want),
        }
        match waits {
            Waits::Turn(turn) => _ = self.ready.insert(turn, *want),
            Waits::Time(until) => _ = self.resting.insert((until, *want)),
            Waits::Holder(nodes) => self.behind.extend(nodes.into_iter().map(|node| (node, *want))),
            Waits::End(from) => _ = self.coming.insert(*want, from),
        }
    }
}

/// The first (0) or last (255) place that a want of `roll` can have among all.
fn end_of(roll: RollId, byte: u8) -> Want {
    Want { roll, coding: CodingId([byte; 16]), index: byte, volume: VolumeId([byte; 16]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn want(number: u8) -> Want {
        Want { roll: RollId([number; 32]), coding: CodingId([1; 16]), index: 0, volume: VolumeId([2; 16]) }
    }

    fn wanted(numbers: std::ops::Range<u8>) -> Wants {
        let mut wants = Wants::default();
        for number in numbers {
            assert_eq!(wants.set(want(number).roll, &[want(number)].into()), vec![]);
        }
        wants
    }

    #[test]
    fn each_is_looked_at_once_and_then_when_something_is_new() {
        let mut wants = wanted(0..200);
        let mut seen = BTreeSet::new();
        while let Some(next) = wants.next(0) {
            assert!(seen.insert(next), "looked at twice");
            wants.wait_for(&next, vec![]);
        }
        assert_eq!(seen.len(), 200);
        assert_eq!(wants.set(want(7).roll, &[want(7)].into()), vec![]);
        assert_eq!(wants.next(0), Some(want(7)), "there is news of its roll");
        wants.rest(&want(7), 5);
        assert_eq!((wants.next(4), wants.next(5)), (None, Some(want(7))));
    }

    #[test]
    fn a_holder_with_a_free_hand_is_asked_for_the_next() {
        let (busy, idle) = (NodeId([1; 32]), NodeId([2; 32]));
        let mut wants = wanted(0..10);
        for number in 0..10 {
            let next = wants.next(0).expect("there are more");
            assert_eq!(next, want(number));
            match wants.is_free(&busy) {
                true => wants.start(&next, busy),
                false => wants.wait_for(&next, vec![busy]),
            }
        }
        assert_eq!((wants.pulls_from(&busy), wants.next(0)), (MAX_PULLS_PER_PEER, None));
        wants.remove(&want(0));
        assert_eq!(wants.next(0), Some(want(4)));
        wants.wait_for(&want(4), vec![busy, idle]);
        wants.start(&want(5), busy);
        assert_eq!(wants.next(0), Some(want(4)), "another has it, too");
        wants.start(&want(4), idle);
        assert_eq!(wants.next(0), None);
        wants.part(&busy, 9);
        assert_eq!(wants.next(0), Some(want(6)));
    }

    #[test]
    fn what_is_wanted_no_more_leaves_no_trace() {
        let mut wants = wanted(0..3);
        wants.fail(&want(0), 5);
        wants.start(&want(1), NodeId([1; 32]));
        wants.wait_for(&want(2), vec![NodeId([1; 32])]);
        assert_eq!(wants.set(want(0).roll, &BTreeSet::new()), vec![want(0)], "something of it may have come");
        wants.close(&want(1).volume);
        assert_eq!((wants.iter().count(), wants.next(9)), (0, None));
        let left = (wants.ready.len(), wants.resting.len(), wants.behind.len(), wants.coming.len());
        assert_eq!(left, (0, 0, 0, 0));
    }
}
