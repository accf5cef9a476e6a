//! Where this node is found: each address, where it comes from, and whether it was reached from outside.
//!
//! A machine cannot tell by its own addresses whether others get through to them: firewalls, routers and carriers stand in
//! between. So members at other places are asked to try ([`super::reach`]). Until somebody has tried, an address that looks
//! public counts as reachable.

use std::collections::BTreeSet;
use std::time::Duration;

use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;
use safelight_proto::id::NodeId;
use safelight_proto::invite::Door;
use tokio::time::Instant;

use crate::address::{self, is_public, is_relayed};

/// An address is tried again after this long.
const TRY_AGAIN: Duration = Duration::from_secs(20 * 60);
/// Guessed addresses that are tried, the latest.
const GUESSES: usize = 4;

/// Origin of an own address. Of two origins the more reliable one is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// This machine has it.
    Machine,
    /// The owner named it: a forwarded port, a name of the machine.
    Owner,
    /// The router leads a port of its own here, as it was asked to.
    Router,
    /// Others see this node come from there. A guess, until somebody gets through.
    Seen,
    /// Another member passes on what comes for this node.
    Relay,
}

/// Whether others get through to an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reached {
    /// Nobody can tell yet.
    Unknown,
    /// Somebody at another place has come through it.
    Yes,
    /// Somebody tried and did not get through, for this reason.
    No(String),
}

/// One address of this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnPlace {
    pub place: Multiaddr,
    pub source: Source,
    pub since: Instant,
    pub reached: Reached,
    /// Who was asked to try it, and when last.
    asked: BTreeSet<NodeId>,
    asked_at: Option<Instant>,
}

/// All addresses of this node.
#[derive(Debug, Default)]
pub(super) struct OwnPlaces(Vec<OwnPlace>);

impl OwnPlaces {
    /// Replaces the addresses of one source. What is known of those that stay, stays.
    pub fn set(&mut self, source: Source, places: &[Multiaddr], now: Instant) {
        self.0.retain(|own| own.source != source || places.contains(&own.place));
        places.iter().for_each(|place| self.add(source, place, now));
    }

    /// Others see this node at such an address. It may be one where it can be reached, too.
    pub fn guess(&mut self, place: &Multiaddr, now: Instant) {
        if !is_public(place) || self.0.iter().any(|own| own.place == *place) {
            return;
        }
        let is_guess = |own: &OwnPlace| own.source == Source::Seen && own.reached != Reached::Yes;
        if self.0.iter().filter(|own| is_guess(own)).count() >= GUESSES {
            let oldest = self.0.iter().position(is_guess);
            oldest.map(|at| self.0.remove(at));
        }
        self.add(Source::Seen, place, now);
    }

    fn add(&mut self, source: Source, place: &Multiaddr, now: Instant) {
        match self.0.iter_mut().find(|own| own.place == *place) {
            Some(own) => own.source = own.source.min(source),
            None => self.0.push(OwnPlace {
                place: place.clone(),
                source,
                since: now,
                reached: Reached::Unknown,
                asked: BTreeSet::new(),
                asked_at: None,
            }),
        }
    }

    /// The address to have tried next, and who of `witnesses` is to do it.
    pub fn due(&self, witnesses: &BTreeSet<NodeId>, now: Instant) -> Option<(Multiaddr, NodeId)> {
        let witness = |own: &OwnPlace| match own.reached {
            _ if !is_public(&own.place) => None,
            _ if own.is_due(now) => witnesses.first().copied(),
            Reached::Yes => None,
            // Another may get through, or be able to tell.
            Reached::No(_) | Reached::Unknown => witnesses.difference(&own.asked).next().copied(),
        };
        self.0.iter().find_map(|own| Some((own.place.clone(), witness(own)?)))
    }

    /// When an address is due again, of those that were tried.
    pub fn next_try(&self) -> Option<Instant> {
        self.0.iter().filter_map(|own| Some(own.asked_at? + TRY_AGAIN)).min()
    }

    /// A member was asked to try the address.
    pub fn on_asked(&mut self, place: &Multiaddr, witness: NodeId, now: Instant) {
        if let Some(own) = self.find(place) {
            if own.is_due(now) {
                own.asked.clear();
            }
            own.asked.insert(witness);
            own.asked_at = Some(now);
        }
    }

    /// Somebody at another place came through this address.
    pub fn on_reached(&mut self, place: &Multiaddr, now: Instant) {
        self.add(Source::Seen, place, now);
        if let Some(own) = self.find(place) {
            own.reached = Reached::Yes;
        }
    }

    /// Somebody tried, and did not get through.
    pub fn on_missed(&mut self, place: &Multiaddr, reason: String) {
        if let Some(own) = self.find(place) {
            own.reached = Reached::No(reason);
        }
    }

    fn find(&mut self, place: &Multiaddr) -> Option<&mut OwnPlace> {
        self.0.iter_mut().find(|own| own.place == *place)
    }

    /// Where anybody can reach this node directly.
    pub fn reachable(&self) -> Vec<Multiaddr> {
        self.0.iter().filter(|own| own.is_reachable()).map(|own| own.place.clone()).collect()
    }

    /// Whether others may need another member to get here. Where somebody can try, only what was reached counts.
    pub fn needs_places(&self, can_be_tried: bool) -> bool {
        let gets_here = |own: &OwnPlace| own.reached == Reached::Yes || !can_be_tried && own.is_reachable();
        !self.0.iter().any(gets_here)
    }

    /// What others are told. An address of the machine may lead here from near by even where it does not from afar, and the
    /// owner knows best; what was asked of a router, or guessed, has to work. Where room is short the last are left out.
    pub fn announced(&self) -> Vec<Multiaddr> {
        let is_told = |own: &&OwnPlace| match own.source {
            Source::Machine | Source::Owner | Source::Relay => true,
            Source::Router | Source::Seen => own.is_reachable(),
        };
        let mut told: Vec<&OwnPlace> = self.0.iter().filter(is_told).collect();
        told.sort_by_key(|own| (own.source == Source::Relay, !own.is_reachable()));
        told.into_iter().map(|own| own.place.clone()).collect()
    }

    pub fn all(&self) -> &[OwnPlace] {
        &self.0
    }
}

/// The ways to this node for a short invite, which has room for only a few: those that serve the most newcomers come first.
/// None if the only way from outside is a relay that a short invite cannot name, so that people are shown the long one.
pub(super) fn doors(places: &[OwnPlace], me: &NodeId) -> Vec<Door> {
    let ranked = |own: &OwnPlace| {
        let door = own.door(me)?;
        let rank = match (&own.reached, own.source, &door) {
            (Reached::No(_), ..) | (Reached::Unknown, Source::Seen, _) => return None,
            (Reached::Yes, ..) | (_, Source::Owner | Source::Router, _) => Rank::Open,
            (_, Source::Relay, _) => Rank::Relay,
            (.., Door::V4(..)) if own.is_public() => Rank::PublicV4,
            (.., Door::V4(ip, _)) if ip.octets()[0] == 172 => Rank::ContainerV4,
            (.., Door::V4(ip, _)) if !ip.is_loopback() => Rank::PrivateV4,
            _ if own.is_public() => Rank::PublicV6,
            _ => Rank::Other,
        };
        Some((rank, door))
    };
    let mut ranked: Vec<_> = places.iter().filter_map(ranked).collect();
    ranked.sort_by_key(|(rank, door)| (*rank, matches!(door, Door::V6(..))));
    if places.iter().any(|own| own.source == Source::Relay)
        && ranked.iter().all(|(rank, _)| *rank > Rank::Relay)
    {
        return Vec::new();
    }
    let mut doors = Vec::new();
    for (_, door) in ranked {
        if !doors.contains(&door) {
            doors.push(door);
        }
    }
    doors
}

/// Kinds of doors, the most useful first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// Reached from outside, or opened for that.
    Open,
    Relay,
    PublicV4,
    PrivateV4,
    /// 172.16.0.0/12, where Docker makes its networks. Some offices use it, too.
    ContainerV4,
    PublicV6,
    Other,
}

impl OwnPlace {
    /// Whether it means the same everywhere.
    pub fn is_public(&self) -> bool {
        is_public(&self.place)
    }

    /// Its IP address, unless it has a name or leads through another node.
    pub fn ip(&self) -> Option<std::net::IpAddr> {
        address::ip_of(&self.place).filter(|_| !is_relayed(&self.place))
    }

    fn is_due(&self, now: Instant) -> bool {
        self.asked_at.is_none_or(|asked| now >= asked + TRY_AGAIN)
    }

    /// The same as a way into a short invite. TCP and QUIC have the same port.
    fn door(&self, me: &NodeId) -> Option<Door> {
        let mut parts = self.place.iter();
        let (host, Protocol::Tcp(port) | Protocol::Udp(port)) = (parts.next()?, parts.next()?) else {
            return None;
        };
        match host {
            Protocol::Ip4(ip) if is_relayed(&self.place) => {
                Some(Door::Relay(ip, port, me.0.last_chunk().copied()?))
            }
            _ if is_relayed(&self.place) => None,
            Protocol::Ip4(ip) => Some(Door::V4(ip, port)),
            Protocol::Ip6(ip) => Some(Door::V6(ip, port)),
            Protocol::Dns(name) => Some(Door::Name(name.into_owned(), port)),
            _ => None,
        }
    }

    /// Whether anybody can come here directly, as far as it is known.
    pub fn is_reachable(&self) -> bool {
        match self.reached {
            Reached::Yes => true,
            Reached::Unknown => self.source != Source::Seen && is_public(&self.place),
            Reached::No(_) => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FRIEND: NodeId = NodeId([1; 32]);
    const CLOUD: NodeId = NodeId([2; 32]);

    fn at(text: &str) -> Multiaddr {
        text.parse().expect("a multiaddr")
    }

    #[tokio::test]
    async fn there_is_no_short_invite_that_cannot_name_the_only_relay() {
        let (mut own, now) = (OwnPlaces::default(), Instant::now());
        own.set(Source::Machine, &[at("/ip4/192.168.1.2/tcp/1")], now);
        own.set(Source::Relay, &[at("/ip6/2001:db8::1/tcp/1/p2p-circuit")], now);
        assert_eq!(doors(own.all(), &FRIEND), []);
        own.set(Source::Relay, &[at("/ip4/203.0.113.7/tcp/1/p2p-circuit")], now);
        assert!(matches!(doors(own.all(), &FRIEND)[..], [Door::Relay(..), Door::V4(..)]));
    }

    #[tokio::test]
    async fn what_was_not_reached_from_outside_is_not_public() {
        let (mut own, now) = (OwnPlaces::default(), Instant::now());
        let (lan, global) = (at("/ip4/192.168.1.2/tcp/1"), at("/ip6/2001:db8::1/tcp/1"));
        own.set(Source::Machine, &[lan.clone(), global.clone()], now);
        assert_eq!(own.reachable(), std::slice::from_ref(&global), "nobody has tried");
        let witnesses = BTreeSet::from([FRIEND, CLOUD]);
        assert_eq!(own.due(&BTreeSet::new(), now), None);
        assert_eq!(own.due(&witnesses, now), Some((global.clone(), FRIEND)));
        own.on_asked(&global, FRIEND, now);
        own.on_missed(&global, "timed out".into());
        assert!(own.reachable().is_empty());
        assert_eq!(own.announced(), [lan, global.clone()], "it may work from near by");
        assert_eq!(own.due(&witnesses, now), Some((global.clone(), CLOUD)), "another may get through");
        own.on_asked(&global, CLOUD, now);
        assert_eq!(own.due(&witnesses, now), None);
        let later = own.next_try().expect("it is tried again");
        assert_eq!(own.due(&witnesses, later), Some((global.clone(), FRIEND)));
        own.on_asked(&global, FRIEND, later);
        own.on_reached(&global, later);
        assert_eq!(own.reachable(), [global]);
        assert_eq!(own.due(&witnesses, later), None, "one who got through is enough");
    }

    #[tokio::test]
    async fn a_guess_counts_once_somebody_got_through() {
        let (mut own, now) = (OwnPlaces::default(), Instant::now());
        for n in 1..=9 {
            own.guess(&at(&format!("/ip4/198.51.100.{n}/tcp/1")), now);
        }
        own.guess(&at("/ip4/10.0.0.1/tcp/1"), now);
        assert_eq!(own.all().len(), GUESSES);
        assert!(own.announced().is_empty());
        own.on_reached(&at("/ip4/198.51.100.9/tcp/1"), now);
        assert_eq!(own.announced(), [at("/ip4/198.51.100.9/tcp/1")]);
        own.set(Source::Machine, &[], now);
        assert_eq!(own.announced().len(), 1, "another source does not touch it");
    }

    #[tokio::test]
    async fn an_address_that_is_gone_is_announced_no_more() {
        let (mut own, now) = (OwnPlaces::default(), Instant::now());
        let (old, new) = (at("/ip4/198.51.100.1/tcp/1"), at("/ip4/198.51.100.2/tcp/1"));
        own.set(Source::Router, &[old], now);
        own.set(Source::Router, std::slice::from_ref(&new), now);
        assert_eq!(own.announced(), [new]);
    }

    #[tokio::test]
    async fn the_surest_addresses_come_first() {
        let (mut own, now) = (OwnPlaces::default(), Instant::now());
        let relay = at("/ip4/198.51.100.1/tcp/1/p2p-circuit");
        let (lan, name) = (at("/ip4/192.168.1.2/tcp/1"), at("/dns/studio.example/tcp/1"));
        own.set(Source::Relay, std::slice::from_ref(&relay), now);
        own.set(Source::Machine, std::slice::from_ref(&lan), now);
        own.set(Source::Owner, std::slice::from_ref(&name), now);
        assert_eq!(own.announced(), [name, lan, relay]);
    }
}
