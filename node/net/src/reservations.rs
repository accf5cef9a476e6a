//! Members through which this node can be reached, while nobody gets to it directly: a place is held at each, and asked for
//! again when it is lost.

use std::collections::BTreeMap;
use std::time::Duration;

use libp2p::core::transport::ListenerId;
use libp2p::{Multiaddr, PeerId};
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use crate::address::reservation;
use crate::limits;

/// First wait after a place was lost or refused; it doubles up to the longest.
const RETRY_FIRST: Duration = Duration::from_millis(500);
const RETRY_LONGEST: Duration = Duration::from_secs(60);
/// A place that was held for so long forgives the failures before it.
const STEADY: Duration = Duration::from_secs(60);

/// Two nodes that are connected through a third one try to open a direct way at the beginning of each such connection. At the first
/// they may not know yet where others see them. So the connection is made anew after these waits, and then with the last of them.
const ANEW: [Duration; 4] =
    [Duration::from_secs(5), Duration::from_secs(60), Duration::from_secs(600), Duration::from_secs(3600)];

/// Nodes that are reached through others alone, by when the connection is made anew, and how often it was.
#[derive(Default)]
pub(super) struct Detours(BTreeMap<NodeId, (Instant, usize)>);

impl Detours {
    pub fn begin(&mut self, node: NodeId, now: Instant) {
        self.0.entry(node).or_insert((now + ANEW[0], 0));
    }

    pub fn end(&mut self, node: &NodeId) {
        self.0.remove(node);
    }

    pub fn next(&self) -> Option<Instant> {
        self.0.values().map(|(next, _)| *next).min()
    }

    /// The nodes to connect to anew.
    pub fn due(&mut self, now: Instant) -> Vec<NodeId> {
        let mut due = Vec::new();
        for (node, (next, count)) in self.0.iter_mut().filter(|(_, (next, _))| *next <= now) {
            *count += 1;
            *next = now + ANEW[(*count).min(ANEW.len() - 1)];
            due.push(*node);
        }
        due
    }
}

/// The members that pass on connections, and the places held there.
#[derive(Default)]
pub(super) struct Reservations(BTreeMap<NodeId, Offer>);

struct Offer {
    /// Where to ask.
    at: Multiaddr,
    /// The place, since when it was asked for.
    held: Option<(ListenerId, Instant)>,
    is_granted: bool,
    failures: u32,
    next_try: Instant,
}

impl Reservations {
    /// A member said whether it passes on connections, and where it is found.
    pub fn offer(&mut self, node: NodeId, peer: PeerId, place: Option<&Multiaddr>, now: Instant) {
        let Some(at) = place.map(|place| reservation(peer, place)) else {
            // A place that is held there ends by itself.
            self.0.retain(|other, offer| *other != node || offer.held.is_some());
            return;
        };
        if let Some(offer) = self.0.get_mut(&node) {
            offer.at = at;
        } else if self.0.len() < limits::RELAYS {
            self.0.insert(node, Offer { at, held: None, is_granted: false, failures: 0, next_try: now });
        }
    }

    /// Where to ask for a place now.
    pub fn due(&self, now: Instant, connected: impl Fn(&NodeId) -> bool) -> Vec<(NodeId, Multiaddr)> {
        let due = |(node, offer): &(&NodeId, &Offer)| {
            offer.held.is_none() && offer.next_try <= now && connected(node)
        };
        self.0.iter().filter(due).map(|(node, offer)| (*node, offer.at.clone())).collect()
    }

    /// When [`Self::due`] has something to say next.
    pub fn next_try(&self, connected: impl Fn(&NodeId) -> bool) -> Option<Instant> {
        let waits = self.0.iter().filter(|(node, offer)| offer.held.is_none() && connected(node));
        waits.map(|(_, offer)| offer.next_try).min()
    }

    /// A place was asked for.
    pub fn on_asked(&mut self, node: NodeId, listener: Option<ListenerId>, now: Instant) {
        let Some(offer) = self.0.get_mut(&node) else { return };
        match listener {
            Some(listener) => (offer.held, offer.is_granted) = (Some((listener, now)), false),
            None => offer.fail(now),
        }
    }

    pub fn on_granted(&mut self, node: &NodeId) {
        if let Some(offer) = self.0.get_mut(node) {
            offer.is_granted = true;
        }
    }

    /// A listener ended. Whether it was a place at a member.
    pub fn on_ended(&mut self, listener: ListenerId, now: Instant) -> bool {
        let is_it = |offer: &&mut Offer| offer.held.is_some_and(|(held, _)| held == listener);
        let Some(offer) = self.0.values_mut().find(is_it) else { return false };
        if offer.held.take().is_some_and(|(_, since)| now - since >= STEADY) {
            offer.failures = 0;
        }
        offer.fail(now);
        true
    }

    /// This node is reached directly: gives up the places that were granted. The others wait for their answer,
    /// since libp2p-relay 0.22 panics over a grant for a closed listener.
    pub fn give_up(&mut self) -> Vec<ListenerId> {
        self.0
            .values_mut()
            .filter(|offer| offer.is_granted)
            .filter_map(|offer| Some(offer.held.take()?.0))
            .collect()
    }
}

impl Offer {
    fn fail(&mut self, now: Instant) {
        let wait = RETRY_FIRST.saturating_mul(1 << self.failures.min(16)).min(RETRY_LONGEST);
        self.failures += 1;
        self.next_try = now + wait;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId([1; 32]);

    #[tokio::test]
    async fn a_lost_place_is_asked_for_again_soon_and_then_less_often() {
        let (mut places, mut now) = (Reservations::default(), Instant::now());
        let place: Multiaddr = "/ip4/198.51.100.7/tcp/1".parse().expect("a multiaddr");
        places.offer(NODE, PeerId::random(), Some(&place), now);
        assert!(places.due(now, |_| false).is_empty() && places.next_try(|_| false).is_none());
        let mut waits = Vec::new();
        for _ in 0..12 {
            assert_eq!(places.due(now, |_| true).len(), 1);
            let listener = ListenerId::next();
            places.on_asked(NODE, Some(listener), now);
            assert!(places.due(now, |_| true).is_empty());
            assert!(places.on_ended(listener, now) && !places.on_ended(listener, now));
            let next = places.next_try(|_| true).expect("another try");
            waits.push(next - now);
            now = next;
        }
        assert_eq!((waits[0], waits[1], waits[11]), (RETRY_FIRST, RETRY_FIRST * 2, RETRY_LONGEST));
        let listener = ListenerId::next();
        places.on_asked(NODE, Some(listener), now);
        now += STEADY;
        assert!(places.on_ended(listener, now));
        assert_eq!(places.next_try(|_| true), Some(now + RETRY_FIRST), "one that held is worth another try");
    }

    #[tokio::test]
    async fn a_detour_is_tried_anew_less_and_less_often() {
        let (mut detours, begun) = (Detours::default(), Instant::now());
        detours.begin(NODE, begun);
        let mut waits = Vec::new();
        let mut now = begun;
        for _ in 0..5 {
            let next = detours.next().expect("it goes on");
            assert!(detours.due(now).is_empty());
            waits.push(next - now);
            now = next;
            assert_eq!(detours.due(now), [NODE]);
        }
        assert_eq!(waits, [ANEW[0], ANEW[1], ANEW[2], ANEW[3], ANEW[3]]);
        detours.end(&NODE);
        assert_eq!(detours.next(), None);
    }

    #[tokio::test]
    async fn places_are_given_up_and_offers_withdrawn() {
        let (mut places, now) = (Reservations::default(), Instant::now());
        let (peer, place) = (PeerId::random(), "/ip4/198.51.100.7/tcp/1".parse().expect("a multiaddr"));
        places.offer(NODE, peer, Some(&place), now);
        let listener = ListenerId::next();
        places.on_asked(NODE, Some(listener), now);
        assert!(places.give_up().is_empty(), "its answer is on the way");
        places.on_granted(&NODE);
        assert_eq!(places.give_up(), [listener]);
        assert_eq!(places.due(now, |_| true).len(), 1, "it may be needed again");
        places.offer(NODE, peer, None, now);
        assert!(places.due(now, |_| true).is_empty());
    }
}
