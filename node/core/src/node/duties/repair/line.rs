//! The rolls that fall short and that this node sees to, in their order, and what each of them waits for.
//!
//! There may be ten thousand for which nothing can be done, and a node ticks four times a second. So each is looked at
//! once, and then no more until what it waits for has come: a free hand, a time, or news of it or of the volumes.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::RollId;

use crate::node::view::order::Rank;

type Position = (Rank, RollId);

#[derive(Debug, Default)]
pub(crate) struct Line {
    all: BTreeMap<RollId, Attempt>,
    /// One queue for each state of waiting.
    ready: BTreeSet<Position>,
    behind: BTreeSet<Position>,
    resting: BTreeSet<(u64, RollId)>,
    making: BTreeSet<RollId>,
}

#[derive(Debug, Default)]
struct Attempt {
    /// Nothing for one that does not fall short: what was tried for it is remembered all the same.
    position: Option<Position>,
    waits: Waits,
    failures: u32,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Waits {
    Turn,
    /// A free hand: shards of it are to be made.
    Hand,
    /// This time, steady milliseconds.
    Time(u64),
    /// Its shards, which are being made.
    End,
    /// News of it, or of the volumes that stay.
    #[default]
    News,
}

impl Line {
    /// Rolls for which this node does something, or is going to.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &RollId> {
        let waits = |attempt: &Attempt| attempt.position.is_some() && attempt.waits != Waits::News;
        self.all.iter().filter(move |(_, attempt)| waits(attempt)).map(|(roll, _)| roll)
    }

    /// Queues `roll`, unless shards of it are being made or it rests after a failure.
    pub(crate) fn enter(&mut self, roll: RollId, position: Position) {
        let waits = self.all.entry(roll).or_default().waits;
        self.place(roll, Waits::News);
        self.all.entry(roll).or_default().position = Some(position);
        let goes_on = matches!(waits, Waits::Time(_) | Waits::End);
        self.place(roll, if goes_on { waits } else { Waits::Turn });
    }

    /// Nothing is to be done for `roll` now.
    pub(crate) fn leave(&mut self, roll: RollId) {
        let Some(attempt) = self.all.get(&roll) else { return };
        let (waits, failures) = (attempt.waits, attempt.failures);
        self.place(roll, Waits::News);
        if matches!(waits, Waits::Time(_) | Waits::End) || failures > 0 {
            self.all.entry(roll).or_default().position = None;
            self.place(roll, waits);
        } else {
            self.all.remove(&roll);
        }
    }

    /// The volumes are others than before, so whatever was found out does not hold any more. Those that fall short enter anew.
    pub(crate) fn start_over(&mut self) {
        let making = |attempt: &Attempt| attempt.waits == Waits::End;
        self.all.retain(|_, attempt| making(attempt));
        (self.ready, self.behind, self.resting) = Default::default();
    }

    /// Queues all parked rolls.
    pub(crate) fn look_again(&mut self) {
        let waits = |attempt: &Attempt| attempt.position.is_some() && attempt.waits == Waits::News;
        let waiting = self.all.iter().filter(|(_, attempt)| waits(attempt));
        for roll in waiting.map(|(roll, _)| *roll).collect::<Vec<RollId>>() {
            self.place(roll, Waits::Turn);
        }
    }

    pub(crate) fn is_ready(&self, now: u64) -> bool {
        let rested = self.resting.first().is_some_and(|(until, _)| *until <= now);
        rested || !self.ready.is_empty() || !self.behind.is_empty()
    }

    /// The most urgent that can be seen to, with a `free_hand` or without. Whoever takes it says what it waits for then, else
    /// it is news.
    pub(crate) fn next(&mut self, now: u64, free_hand: bool) -> Option<RollId> {
        while let Some((_, roll)) = self.resting.first().filter(|(until, _)| *until <= now).copied() {
            self.place(roll, Waits::Turn);
        }
        let behind = self.behind.first().filter(|_| free_hand);
        let (.., roll) = self.ready.first().into_iter().chain(behind).min().copied()?;
        self.place(roll, Waits::News);
        Some(roll)
    }

    pub(crate) fn wait_for_a_hand(&mut self, roll: RollId) {
        self.place(roll, Waits::Hand);
    }

    pub(crate) fn rest(&mut self, roll: RollId, until: u64) {
        self.place(roll, Waits::Time(until));
    }

    pub(crate) fn start(&mut self, roll: RollId) {
        self.place(roll, Waits::End);
    }

    pub(crate) fn succeed(&mut self, roll: RollId) {
        self.place(roll, Waits::News);
        self.all.remove(&roll);
    }

    /// They could not be made, for the how many'th time.
    pub(crate) fn fail(&mut self, roll: RollId) -> u32 {
        let attempt = self.all.entry(roll).or_default();
        attempt.failures += 1;
        attempt.failures
    }

    pub(crate) fn failures(&self, roll: &RollId) -> u32 {
        self.all.get(roll).map_or(0, |attempt| attempt.failures)
    }

    pub(crate) fn making(&self) -> usize {
        self.making.len()
    }

    /// The one place that changes what a roll waits for.
    fn place(&mut self, roll: RollId, waits: Waits) {
        let attempt = self.all.entry(roll).or_default();
        let position = attempt.position;
        match std::mem::replace(&mut attempt.waits, waits) {
            Waits::Turn => position.map(|position| self.ready.remove(&position)),
            Waits::Hand => position.map(|position| self.behind.remove(&position)),
            Waits::Time(until) => Some(self.resting.remove(&(until, roll))),
            Waits::End => Some(self.making.remove(&roll)),
            Waits::News => None,
        };
        match waits {
            Waits::Turn => position.map(|position| self.ready.insert(position)),
            Waits::Hand => position.map(|position| self.behind.insert(position)),
            Waits::Time(until) => Some(self.resting.insert((until, roll))),
            Waits::End => Some(self.making.insert(roll)),
            Waits::News => None,
        };
    }
}

#[cfg(test)]
mod tests {
    use std::cmp::Reverse;

    use safelight_proto::vocabulary::Urgency;

    use super::*;

    fn rank(spare_drives: u8) -> Rank {
        Rank { urgency: Urgency::Repair, spare_drives: spare_drives.into(), date: Reverse(0) }
    }

    fn roll(number: u8) -> RollId {
        RollId([number; 32])
    }

    /// Roll 0 is in the greatest danger.
    fn line(rolls: std::ops::Range<u8>) -> Line {
        let mut line = Line::default();
        rolls.for_each(|n| line.enter(roll(n), (rank(n), roll(n))));
        line
    }

    #[test]
    fn each_is_looked_at_once_and_then_when_something_is_new() {
        let mut line = line(0..100);
        for n in 0..100 {
            assert_eq!(line.next(0, false), Some(roll(n)), "the most endangered first");
        }
        assert_eq!((line.next(0, true), line.is_ready(u64::MAX), line.iter().count()), (None, false, 0));
        line.enter(roll(7), (rank(0), roll(7)));
        assert_eq!(line.iter().next(), Some(&roll(7)));
        assert_eq!(line.next(0, false), Some(roll(7)));
        line.look_again();
        assert_eq!(line.iter().count(), 100);
    }

    #[test]
    fn who_needs_a_hand_waits_for_one_in_the_order_of_need() {
        let mut line = line(0..4);
        let taken: Vec<RollId> = std::iter::from_fn(|| line.next(0, true)).collect();
        taken.iter().rev().for_each(|roll| line.wait_for_a_hand(*roll));
        assert_eq!(line.next(0, false), None);
        assert_eq!(line.next(0, true), Some(roll(0)));
        line.start(roll(0));
        assert_eq!((line.making(), line.next(0, true)), (1, Some(roll(1))));
        // Whatever is new about it, its shards are being made.
        line.enter(roll(0), (rank(0), roll(0)));
        line.start_over();
        assert_eq!((line.making(), line.next(0, true)), (1, None));
        line.succeed(roll(0));
        assert_eq!(line.making(), 0);
    }

    #[test]
    fn a_failure_is_remembered_and_its_rest_kept_until_the_volumes_are_others() {
        let mut line = line(0..1);
        assert_eq!(line.next(0, true), Some(roll(0)));
        line.start(roll(0));
        assert_eq!(line.fail(roll(0)), 1);
        line.rest(roll(0), 5);
        line.enter(roll(0), (rank(0), roll(0)));
        assert_eq!((line.next(4, true), line.next(5, true)), (None, Some(roll(0))));
        line.leave(roll(0));
        assert_eq!((line.failures(&roll(0)), line.next(9, true)), (1, None));
        line.start_over();
        assert_eq!(line.failures(&roll(0)), 0);
    }
}
