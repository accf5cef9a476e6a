//! Where this node is found: its addresses, those who try them from outside, and the places it holds at other members while
//! nobody gets through.

use std::collections::{BTreeSet, HashMap};
use std::num::NonZeroU16;

use libp2p::multiaddr::Protocol;
use libp2p::request_response::{Event, Message, OutboundRequestId, ResponseChannel};
use libp2p::swarm::ConnectionId;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::{Multiaddr, PeerId, identify, relay};
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use super::Task;
use crate::address::{
    Address, DEFAULT_PORT, Endpoint, ip_of, is_link_local, is_public, is_public_ip, is_relayed,
    is_same_network, multiaddrs, peer_id,
};
use crate::behaviour::REACH_PROTOCOL;
use crate::codec::Incoming;
use crate::handle::event::{Direction, NetEvent};
use crate::limits;
use crate::listen::announced;
use crate::own::{OwnPlaces, Source};
use crate::reach::Trial;
use crate::reservations::{Detours, Reservations};
use crate::router::Router;

/// What is known of how others get here.
pub(super) struct Reachability {
    /// Addresses that are listened on, those at other members too.
    pub(super) listening: Vec<Multiaddr>,
    /// What the machine is called, as its owner asked it to listen there.
    called: Option<Endpoint>,
    own: OwnPlaces,
    /// Members at other places that can try an address.
    witnesses: BTreeSet<NodeId>,
    /// The address that one of them tries now.
    trying: Option<(OutboundRequestId, Multiaddr, NodeId)>,
    /// Addresses of others that are tried from here, by the connection that does it.
    pub(super) visits: HashMap<ConnectionId, (PeerId, ResponseChannel<Incoming>)>,
    pub(super) places: Reservations,
    pub(super) detours: Detours,
    /// Asked for a port, unless this node keeps to itself.
    pub router: Option<Router>,
}

impl Reachability {
    pub fn new(listening: Vec<Multiaddr>, called: Option<Endpoint>, asks_router: bool) -> Self {
        let router = port_of(&listening).and_then(NonZeroU16::new).filter(|_| asks_router).map(Router::new);
        Self {
            listening,
            called,
            own: OwnPlaces::default(),
            witnesses: BTreeSet::new(),
            trying: None,
            visits: HashMap::new(),
            places: Reservations::default(),
            detours: Detours::default(),
            router,
        }
    }

    /// The router gave a port, or took it back; never without a router.
    pub async fn router_changed(router: &mut Option<Router>) {
        match router {
            Some(router) => router.changed().await,
            None => std::future::pending().await,
        }
    }
}

/// The port of the first address by TCP.
fn port_of(listening: &[Multiaddr]) -> Option<u16> {
    listening.iter().filter(|place| !is_relayed(place)).find_map(|place| {
        place.iter().find_map(|part| if let Protocol::Tcp(port) = part { Some(port) } else { None })
    })
}

impl Task {
    // Own addresses.

    pub(super) fn on_listening(&mut self, place: Multiaddr) {
        if !self.reachability.listening.contains(&place) {
            self.reachability.listening.push(place.clone());
            self.on_network_changed(&place);
            self.outbox.push(NetEvent::Listening { address: Address::new(self.node, place) });
            self.on_addresses_changed();
        }
    }

    pub(super) fn on_listened(&mut self, gone: &[Multiaddr]) {
        self.reachability.listening.retain(|place| !gone.contains(place));
        gone.iter().for_each(|place| self.on_network_changed(place));
        self.on_addresses_changed();
    }

    /// An address of this machine came or went: it may have another router now.
    fn on_network_changed(&mut self, place: &Multiaddr) {
        let matters = !is_relayed(place)
            && ip_of(place).is_some_and(|ip| ip.is_ipv4() && !ip.is_loopback() && !is_link_local(ip));
        if let Some(router) = self.reachability.router.as_mut().filter(|_| matters) {
            router.begin_anew();
        }
    }

    /// The owner says where else this node is found.
    pub(super) fn announce(&mut self, endpoints: &[Endpoint]) {
        let port = port_of(&self.reachability.listening).unwrap_or(DEFAULT_PORT);
        let endpoints = self.reachability.called.iter().chain(endpoints);
        let places: Vec<_> = endpoints.flat_map(|endpoint| endpoint.places(port)).collect();
        self.reachability.own.set(Source::Owner, &places, Instant::now());
        self.on_addresses_changed();
    }

    pub(super) fn on_addresses_changed(&mut self) {
        let now = Instant::now();
        let Reachability { listening, own, router, places, witnesses, .. } = &mut self.reachability;
        let (relayed, direct): (Vec<_>, Vec<_>) = listening.iter().cloned().partition(is_relayed);
        own.set(Source::Machine, &announced(&direct, &self.wanted), now);
        own.set(Source::Relay, &relayed, now);
        own.set(Source::Router, &router.as_ref().map(Router::places).unwrap_or_default(), now);

        // libp2p tells others of them, and passes connections on only where there are some.
        let reachable = own.reachable();
        let known: Vec<_> =
            self.swarm.external_addresses().filter(|place| !is_relayed(place)).cloned().collect();
        for place in known.iter().filter(|place| !reachable.contains(place)) {
            self.swarm.remove_external_address(place);
        }
        for place in reachable.iter().filter(|place| !known.contains(place)) {
            self.swarm.add_external_address(place.clone());
        }
        // Who needs others to be reached passes nothing on: ways through two nodes lead nowhere.
        let needs_places = own.needs_places(!witnesses.is_empty());
        self.swarm.behaviour_mut().relay.serve(!needs_places);
        if !needs_places {
            for listener in places.give_up() {
                self.swarm.remove_listener(listener);
            }
        }

        self.own.send_replace(own.all().to_vec());
        let addresses = own.announced().into_iter().map(|place| Address::new(self.node, place)).collect();
        let changed = self.addresses.send_if_modified(|old| {
            let changed = *old != addresses;
            *old = addresses;
            changed
        });
        if changed {
            self.outbox.push(NetEvent::AddressesChanged);
        }
    }

    // What time brings.

    /// When [`Self::look_after_addresses`] has something to do next.
    pub(super) fn next_address_care(&self, now: Instant) -> Option<Instant> {
        let Reachability { own, witnesses, trying, places, router, .. } = &self.reachability;
        let trial = match trying {
            Some(_) => None,
            None if own.due(witnesses, now).is_some() => Some(now),
            None if witnesses.is_empty() => None,
            None => own.next_try(),
        };
        let place = places.next_try(|node| self.peers.is_open(node)).filter(|_| self.needs_places());
        let port = router.as_ref().and_then(Router::next_ask);
        trial.into_iter().chain(place).chain(port).chain(self.reachability.detours.next()).min()
    }

    pub(super) fn look_after_addresses(&mut self, now: Instant) {
        if let Some(router) = &mut self.reachability.router
            && router.next_ask().is_some_and(|next| next <= now)
        {
            router.ask_again(now);
        }
        self.have_next_address_tried(now);
        for node in self.reachability.detours.due(now) {
            self.connect_anew(node);
        }
        if !self.needs_places() {
            return;
        }
        for (node, place) in self.reachability.places.due(now, |node| self.peers.is_open(node)) {
            let listener = self.swarm.listen_on(place);
            if let Err(error) = &listener {
                tracing::debug!(relay = %node.short(), %error, "no place there");
            }
            self.reachability.places.on_asked(node, listener.ok(), now);
        }
    }

    /// Makes a connection through another member anew: with each one both sides try to open a direct way.
    fn connect_anew(&mut self, node: NodeId) {
        let mut links = self.peers.links().filter(|(other, .., link)| *other == node && link.open);
        let relayed = links.all(|(.., link)| link.address.is_relayed());
        let mut links = self.peers.links();
        let way = links.find(|(other, .., link)| *other == node && link.direction == Direction::Outbound);
        let (true, Some((.., link)), Ok(peer)) = (relayed, way, peer_id(&node)) else {
            return self.reachability.detours.end(&node);
        };
        let place = link.address.place().clone();
        let options = DialOpts::peer_id(peer).condition(PeerCondition::Always).addresses(vec![place]).build();
        if let Err(error) = self.swarm.dial(options) {
            tracing::debug!(node = %node.short(), %error, "no new connection through another node");
        }
    }

    fn needs_places(&self) -> bool {
        self.reachability.own.needs_places(!self.reachability.witnesses.is_empty())
    }

    // Own addresses, tried by others.

    fn have_next_address_tried(&mut self, now: Instant) {
        let Reachability { own, witnesses, trying, .. } = &mut self.reachability;
        if trying.is_some() {
            return;
        }
        let Some((place, witness)) = own.due(witnesses, now) else { return };
        own.on_asked(&place, witness, now);
        let Ok(peer) = peer_id(&witness) else { return };
        let request = Ok(place.to_string().into_bytes().into());
        let id = self.swarm.behaviour_mut().gate.inner().reach.send_request(&peer, request);
        *trying = Some((id, place, witness));
    }

    pub(super) fn on_reach(&mut self, event: Event<Incoming, Incoming>) {
        let now = Instant::now();
        match event {
            Event::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                self.visit(peer, request, channel);
            }
            Event::Message { message: Message::Response { request_id, response }, .. } => {
                let trial = response
                    .map_or_else(|error| Trial::Unknown(error.to_string()), |bytes| Trial::decode(&bytes));
                self.on_tried(request_id, trial, now);
            }
            Event::OutboundFailure { request_id, error, .. } => {
                self.on_tried(request_id, Trial::Unknown(error.to_string()), now);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    fn on_tried(&mut self, id: OutboundRequestId, trial: Trial, now: Instant) {
        let Some((_, place, witness)) = self.reachability.trying.take_if(|(asked, ..)| *asked == id) else {
            return;
        };
        tracing::debug!(%place, witness = %witness.short(), ?trial, "an address of this node was tried from outside");
        match trial {
            Trial::Reached => self.reachability.own.on_reached(&place, now),
            Trial::Missed(reason) => self.reachability.own.on_missed(&place, reason),
            Trial::Unknown(_) => {}
        }
        self.on_addresses_changed();
    }

    // What connections tell.

    /// A member said what it can do, and where it sees this node.
    pub(super) fn learn_from(
        &mut self,
        node: NodeId,
        peer: PeerId,
        id: ConnectionId,
        info: &identify::Info,
        now: Instant,
    ) {
        let relays = info.protocols.contains(&relay::HOP_PROTOCOL_NAME);
        let place = info.listen_addrs.iter().find(|place| is_public(place)).filter(|_| relays);
        self.reachability.places.offer(node, peer, place, now);

        let Some(link) = self.peers.link(&node, id) else { return };
        let (from, direction) = (link.address.place().clone(), link.direction);
        if !self.is_elsewhere(&from) {
            return;
        }
        if info.protocols.contains(&REACH_PROTOCOL) {
            self.reachability.witnesses.insert(node);
            self.on_addresses_changed();
        }
        let seen = Address::new(self.node, info.observed_addr.clone()).place().clone();
        if is_relayed(&from) || !is_public(&seen) {
            return;
        }
        match direction {
            // It dialled this address, and is here.
            Direction::Inbound if !self.may_have_opened_the_way(&node, &seen, now) => {
                self.reachability.own.on_reached(&seen, now);
            }
            Direction::Inbound => {}
            Direction::Outbound => self.on_seen(&seen, now),
        }
        self.on_addresses_changed();
    }

    /// Connections from here come from `seen`. With the port that is listened on it may lead here, too.
    fn on_seen(&mut self, seen: &Multiaddr, now: Instant) {
        let Reachability { own, router, listening, .. } = &mut self.reachability;
        let (Some(ip), Some(port)) = (ip_of(seen), port_of(listening)) else { return };
        multiaddrs((ip, port).into()).iter().for_each(|place| own.guess(place, now));
        let is_old = |router: &&mut Router| {
            let given = router.places();
            ip.is_ipv4() && !given.is_empty() && given.iter().all(|place| ip_of(place) != Some(ip))
        };
        if let Some(router) = router.as_mut().filter(is_old) {
            router.begin_anew();
        }
    }

    /// Whether whoever connects from there stands in another network than this node.
    fn is_elsewhere(&self, from: &Multiaddr) -> bool {
        let own = || self.reachability.own.all().iter().filter_map(|own| ip_of(&own.place));
        is_relayed(from)
            || ip_of(from).is_some_and(|ip| is_public_ip(ip) && !own().any(|own| is_same_network(ip, own)))
    }

    /// By UDP a router lets in whoever was written to from inside, from the same port, a while ago.
    fn may_have_opened_the_way(&self, node: &NodeId, seen: &Multiaddr, now: Instant) -> bool {
        let is_udp = seen.iter().any(|part| matches!(part, Protocol::Udp(_)));
        is_udp && self.dialer.last_dial(node).is_some_and(|last| now - last < limits::ROUTER_MEMORY)
    }

    pub(super) fn on_member_gone(&mut self, node: &NodeId) {
        self.tcp_dials.remove(node);
        self.reachability.witnesses.remove(node);
        self.reachability.detours.end(node);
        self.on_addresses_changed();
    }
}
