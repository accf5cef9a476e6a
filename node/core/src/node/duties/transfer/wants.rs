//! The shards that this node's volumes are to hold and do not hold yet, and what each of them waits for.
//!
//! There may be a hundred thousand of them, and every event asks which is next. So each is looked at once, and then no
//! more until what it waits for has come: a time, a free lane, or news of its roll.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{CodingId, NodeId, RollId, VolumeId};
use safelight_proto::vocabulary::Urgency;

use crate::event::{Distance, Want};
use crate::node::view::order::Rank;

/// These hold for each urgency by itself. So a card never waits for the archive's pieces, and the archive never stops.
const MAX_PULLS_IN_FLIGHT: usize = 8;
const MAX_PULLS_PER_PEER: usize = 4;
const MAX_ROLLS_DERIVED: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Holder(NodeId),
    /// It is made here, from nearer shards.
    Derived,
}

pub(crate) type Lane = (Urgency, Source);

#[derive(Debug, Default)]
pub(crate) struct Wants {
    all: BTreeMap<Want, Attempt>,
    /// One queue for each state of waiting.
    ready: BTreeSet<(Rank, Want)>,
    resting: BTreeSet<(u64, Want)>,
    behind: BTreeMap<Lane, BTreeSet<(Rank, Want)>>,
    coming: BTreeMap<Want, Lane>,
    /// Lanes whose holder waits for its hours, and when it is asked again.
    closed: BTreeMap<Lane, u64>,
}

#[derive(Debug)]
struct Attempt {
    waits: Waits,
    history: History,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct History {
    pub(crate) rank: Rank,
    pub(crate) failures: usize,
    /// The nearest holder at the last failure. A nearer one starts with a clean record.
    pub(crate) failed_at: Distance,
    /// Since when it has waited for another node to get the roll, steady milliseconds.
    pub(crate) deferred_since: Option<u64>,
}

impl History {
    pub(crate) fn failures_with(&self, nearest: Option<Distance>) -> usize {
        if nearest.is_some_and(|nearest| nearest < self.failed_at) { 0 } else { self.failures }
    }
}

#[derive(Debug, Clone)]
pub(crate) enum Waits {
    Turn,
    /// This time, steady milliseconds.
    Time(u64),
    /// News of its roll, or else this time.
    NewsUntil(u64),
    /// News of its roll, or one of these busy lanes.
    Lanes(Vec<Lane>),
    /// The end of its transfer.
    End(Lane),
}

pub(crate) const NEWS: Waits = Waits::Lanes(Vec::new());

impl Wants {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Want> {
        self.all.keys()
    }

    pub(crate) fn of_roll(&self, roll: RollId) -> impl Iterator<Item = Want> {
        self.all.range(end_of(roll, 0)..=end_of(roll, u8::MAX)).map(|(want, _)| *want)
    }

    pub(crate) fn has(&self, want: &Want) -> bool {
        self.all.contains_key(want)
    }

    pub(crate) fn history(&self, want: &Want) -> Option<History> {
        self.all.get(want).map(|attempt| attempt.history)
    }

    /// The lane that `want` is coming by.
    pub(crate) fn lane(&self, want: &Want) -> Option<Lane> {
        self.coming.get(want).copied()
    }

    /// Whether anything is on its way to `volume` now.
    pub(crate) fn is_busy(&self, volume: &VolumeId) -> bool {
        self.coming.keys().any(|want| want.volume == *volume)
    }

    pub(crate) fn on(&self, lane: Lane) -> impl Iterator<Item = &Want> {
        self.coming.iter().filter(move |(_, own)| **own == lane).map(|(want, _)| want)
    }

    pub(crate) fn has_queue(&self, lane: Lane) -> bool {
        self.behind.get(&lane).is_some_and(|queue| !queue.is_empty())
    }

    pub(crate) fn is_free(&self, lane: Lane) -> bool {
        if lane.1 == Source::Derived {
            return BTreeSet::from_iter(self.on(lane).map(|want| want.roll)).len() < MAX_ROLLS_DERIVED;
        }
        let pulls =
            self.coming.values().filter(|(urgency, source)| *urgency == lane.0 && *source != Source::Derived);
        !self.closed.contains_key(&lane)
            && self.on(lane).count() < MAX_PULLS_PER_PEER
            && pulls.count() < MAX_PULLS_IN_FLIGHT
    }

    /// Adds a want, or tells it that there is news of its roll.
    pub(crate) fn renew(&mut self, want: Want, rank: Rank) {
        let history = History { rank, failures: 0, failed_at: Distance::Bucket, deferred_since: None };
        let waits = self.all.entry(want).or_insert(Attempt { waits: NEWS, history }).waits.clone();
        self.wait(&want, NEWS);
        self.all.entry(want).and_modify(|attempt| attempt.history.rank = rank);
        self.wait(&want, if matches!(waits, Waits::Time(_) | Waits::End(_)) { waits } else { Waits::Turn });
    }

    pub(crate) fn remove(&mut self, want: &Want) {
        self.wait(want, NEWS);
        self.all.remove(want);
    }

    pub(crate) fn close(&mut self, volume: &VolumeId) {
        let on_it: Vec<Want> = self.iter().filter(|want| want.volume == *volume).copied().collect();
        on_it.iter().for_each(|want| self.remove(want));
    }

    pub(crate) fn close_lane(&mut self, lane: Lane, until: u64) {
        self.closed.insert(lane, until);
    }

    /// The first in the order that may begin. Whoever asks says what it waits for then.
    pub(crate) fn next(&mut self, now: u64) -> Option<(Want, History)> {
        self.closed.retain(|_, until| *until > now);
        self.behind.retain(|_, queue| !queue.is_empty());
        while let Some((_, want)) = self.resting.first().filter(|(until, _)| *until <= now).copied() {
            self.wait(&want, Waits::Turn);
        }
        let free = self.behind.iter().filter(|(lane, _)| self.is_free(**lane)).map(|(_, queue)| queue);
        let (_, want) = free.chain([&self.ready]).filter_map(BTreeSet::first).min()?;
        Some((*want, self.history(want)?))
    }

    pub(crate) fn fail(&mut self, want: &Want, nearest: Option<Distance>, waits: Waits) {
        if let Some(Attempt { history, .. }) = self.all.get_mut(want) {
            (history.failures, history.failed_at) =
                (history.failures_with(nearest) + 1, nearest.unwrap_or(history.failed_at));
        }
        self.wait(want, waits);
    }

    pub(crate) fn defer(&mut self, want: &Want, now: u64, until: u64) {
        self.all.entry(*want).and_modify(|attempt| _ = attempt.history.deferred_since.get_or_insert(now));
        self.wait(want, Waits::NewsUntil(until));
    }

    /// A peer is gone: what was coming from it is tried again then. The shell reports the broken pull too; whichever comes
    /// first ends it.
    pub(crate) fn part(&mut self, peer: &NodeId, until: u64) {
        let coming = self.coming.iter().filter(|(_, (_, source))| *source == Source::Holder(*peer));
        for want in coming.map(|(want, _)| *want).collect::<Vec<Want>>() {
            self.wait(&want, Waits::Time(until));
        }
    }

    /// The one place that changes what a want waits for.
    pub(crate) fn wait(&mut self, want: &Want, waits: Waits) {
        let Some(attempt) = self.all.get_mut(want) else { return };
        let place = (attempt.history.rank, *want);
        match std::mem::replace(&mut attempt.waits, waits.clone()) {
            Waits::Turn => _ = self.ready.remove(&place),
            Waits::Time(until) | Waits::NewsUntil(until) => _ = self.resting.remove(&(until, *want)),
            Waits::Lanes(lanes) => {
                lanes.into_iter().for_each(|lane| _ = self.behind.entry(lane).or_default().remove(&place))
            }
            Waits::End(_) => _ = self.coming.remove(want),
        }
        match waits {
            Waits::Turn => _ = self.ready.insert(place),
            Waits::Time(until) | Waits::NewsUntil(until) => _ = self.resting.insert((until, *want)),
            Waits::Lanes(lanes) => {
                lanes.into_iter().for_each(|lane| _ = self.behind.entry(lane).or_default().insert(place))
            }
            Waits::End(lane) => _ = self.coming.insert(*want, lane),
        }
    }
}

/// The first (0) or last (255) place that a want of `roll` can have among all.
fn end_of(roll: RollId, byte: u8) -> Want {
    Want { roll, coding: CodingId([byte; 16]), index: byte, volume: VolumeId([byte; 16]) }
}

#[cfg(test)]
mod tests {
    use std::cmp::Reverse;

    use super::*;

    const PEER: NodeId = NodeId([1; 32]);

    fn want(number: u8) -> Want {
        Want { roll: RollId([number; 32]), coding: CodingId([1; 16]), index: 0, volume: VolumeId([2; 16]) }
    }

    /// The higher its number, the newer it is.
    fn add(wants: &mut Wants, numbers: std::ops::Range<u8>, urgency: Urgency) {
        for number in numbers {
            wants.renew(want(number), Rank { urgency, spare_drives: u32::MAX, date: Reverse(number.into()) });
        }
    }

    /// Starts what may come from the one peer.
    fn start(wants: &mut Wants, now: u64) -> Vec<u8> {
        let mut started = Vec::new();
        while let Some((want, history)) = wants.next(now) {
            let lane = (history.rank.urgency, Source::Holder(PEER));
            let is_free = wants.is_free(lane);
            started.extend(is_free.then_some(want.roll.0[0]));
            wants.wait(&want, if is_free { Waits::End(lane) } else { Waits::Lanes(vec![lane]) });
        }
        started
    }

    #[test]
    fn the_newest_goes_first_and_a_card_does_not_wait_for_the_archive() {
        let mut wants = Wants::default();
        add(&mut wants, 0..10, Urgency::Archive);
        assert_eq!(start(&mut wants, 0), [9, 8, 7, 6]);
        add(&mut wants, 20..25, Urgency::New);
        add(&mut wants, 0..1, Urgency::First);
        assert_eq!(start(&mut wants, 0), [0, 24, 23, 22, 21]);
        wants.remove(&want(8));
        assert_eq!(start(&mut wants, 0), [5], "the archive goes on");
    }

    #[test]
    fn a_closed_lane_keeps_its_order() {
        let mut wants = Wants::default();
        add(&mut wants, 0..10, Urgency::Archive);
        wants.close_lane((Urgency::Archive, Source::Holder(PEER)), 5);
        assert!(start(&mut wants, 4).is_empty());
        assert_eq!(start(&mut wants, 5), [9, 8, 7, 6]);
    }

    #[test]
    fn news_ends_the_wait_for_a_feeder_but_not_that_after_a_failure() {
        let mut wants = Wants::default();
        add(&mut wants, 0..2, Urgency::New);
        wants.fail(&want(0), None, Waits::Time(5));
        wants.defer(&want(1), 0, 5);
        assert!(start(&mut wants, 1).is_empty());
        add(&mut wants, 0..2, Urgency::New);
        assert_eq!((start(&mut wants, 1), start(&mut wants, 5)), (vec![1], vec![0]));
    }

    #[test]
    fn what_is_wanted_no_more_leaves_no_trace() {
        let mut wants = Wants::default();
        add(&mut wants, 0..9, Urgency::New);
        start(&mut wants, 0);
        wants.fail(&want(0), None, Waits::Time(5));
        wants.close(&want(1).volume);
        assert!(wants.next(9).is_none());
        let left =
            [wants.all.len(), wants.ready.len(), wants.resting.len(), wants.behind.len(), wants.coming.len()];
        assert_eq!(left, [0; 5]);
    }
}
