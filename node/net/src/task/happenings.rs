//! What happens on the network.

use bytes::Bytes;
use libp2p::core::ConnectedPoint;
use libp2p::multiaddr::Protocol;
use libp2p::request_response::{Event, Message, OutboundFailure, OutboundRequestId};
use libp2p::swarm::{ConnectionId, SwarmEvent};
use libp2p::{Multiaddr, PeerId, gossipsub, identify, mdns, ping, relay};
use tokio::time::Instant;

use super::{Task, explain, root};
use crate::address::{Address, ip_of, is_link_local, is_relayed, node_id};
use crate::behaviour::{BehaviourEvent, MemberProtocolsEvent};
use crate::codec::{Incoming, TooLong};
use crate::handle::RequestError;
use crate::handle::event::{Channel, Direction, NetEvent, ReplyHandle, VerdictHandle};
use crate::limits;
use crate::peers::Link;

/// Where a connection leads. One that came through another member leads back through it.
fn way(endpoint: &ConnectedPoint) -> Multiaddr {
    match endpoint {
        ConnectedPoint::Listener { local_addr, .. } if endpoint.is_relayed() => {
            let is_own = |part: &Protocol<'_>| *part != Protocol::P2pCircuit;
            let relay: Multiaddr = local_addr.iter().take_while(is_own).collect();
            relay.with(Protocol::P2pCircuit)
        }
        _ => endpoint.get_remote_address().clone(),
    }
}

impl Task {
    pub(super) fn on_swarm_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        let now = Instant::now();
        match event {
            SwarmEvent::Behaviour(event) => self.on_behaviour_event(event, now),
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                self.on_established(peer_id, connection_id, &endpoint, now);
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, cause, .. } => {
                let Ok(node) = node_id(&peer_id) else { return };
                let cause = cause.as_ref().map(|cause| root(cause));
                tracing::debug!(node = %node.short(), cause, "connection closed");
                self.close_tcp_with(node, connection_id, now);
                if self.peers.remove(node, connection_id) {
                    self.on_member_gone(&node);
                    self.dialer.on_disconnected(node, now);
                }
                self.steer_streams(node, peer_id);
                self.connected.send_replace(self.peers.view());
            }
            SwarmEvent::OutgoingConnectionError { peer_id, connection_id, error } => {
                if self.on_visited(connection_id, Err(&error)) {
                    return;
                }
                self.on_call_failed(connection_id, &error);
                let Some(Ok(node)) = peer_id.map(|peer| node_id(&peer)) else { return };
                tracing::debug!(node = %node.short(), %error, "dial failed");
                self.dialer.on_failed(node, Some(connection_id), explain(&error), now);
            }
            SwarmEvent::IncomingConnectionError { send_back_addr, error, .. } => {
                tracing::debug!(from = %send_back_addr, error = root(&error), "inbound connection refused");
            }
            SwarmEvent::NewListenAddr { address, .. } => {
                self.dialer.hurry(now);
                self.on_listening(address);
            }
            SwarmEvent::ExpiredListenAddr { address, .. } => {
                // Link-local addresses come and go with every container on the machine.
                if ip_of(&address).is_some_and(|ip| !is_link_local(ip)) {
                    self.watch.doubt();
                }
                self.on_listened(&[address]);
            }
            SwarmEvent::ListenerClosed { listener_id, addresses, reason } => {
                if self.reachability.places.on_ended(listener_id, now) || addresses.iter().all(is_relayed) {
                    tracing::debug!(?addresses, ?reason, "a place at another member ended");
                } else {
                    tracing::warn!(?addresses, ?reason, "a listener closed");
                }
                self.on_listened(&addresses);
            }
            SwarmEvent::ExternalAddrConfirmed { .. } | SwarmEvent::ExternalAddrExpired { .. } => {
                self.on_addresses_changed();
            }
            _ => {}
        }
    }

    fn on_behaviour_event(&mut self, event: BehaviourEvent, now: Instant) {
        match event {
            BehaviourEvent::Join(event) => self.on_exchange(Channel::Join, event, now),
            BehaviourEvent::Gate(MemberProtocolsEvent::Requests(event)) => {
                self.on_exchange(Channel::Member, event, now);
            }
            BehaviourEvent::Gate(MemberProtocolsEvent::HolePunching(event)) => {
                if let (Ok(node), Ok(id)) = (node_id(&event.remote_peer_id), event.result) {
                    self.peers.on_punched(&node, id);
                    self.connected.send_replace(self.peers.view());
                }
            }
            BehaviourEvent::Gate(MemberProtocolsEvent::Reach(event)) => self.on_reach(event),
            BehaviourEvent::Gate(MemberProtocolsEvent::Gossip(event)) => self.on_gossip(event),
            BehaviourEvent::Identify(identify::Event::Received { peer_id, connection_id, info }) => {
                self.on_identified(peer_id, connection_id, info, now);
            }
            BehaviourEvent::Ping(ping::Event { peer, connection, result: Ok(round_trip) }) => {
                if let Ok(node) = node_id(&peer) {
                    self.peers.on_answer(&node, connection, round_trip, now);
                }
            }
            BehaviourEvent::Relay(relay::Event::CircuitReqAccepted { src_peer_id, .. })
                if !self.members.contains(&src_peer_id) =>
            {
                if let Ok(node) = node_id(&src_peer_id) {
                    self.peers.limit(&node, now + limits::STRANGER_CIRCUIT);
                }
            }
            BehaviourEvent::RelayClient(relay::client::Event::ReservationReqAccepted {
                relay_peer_id,
                ..
            }) => {
                if let Ok(node) = node_id(&relay_peer_id) {
                    self.reachability.places.on_granted(&node);
                    self.on_addresses_changed();
                }
            }
            BehaviourEvent::MdnsV4(mdns::Event::Discovered(found))
            | BehaviourEvent::MdnsV6(mdns::Event::Discovered(found)) => {
                // To call an IPv6 address that means something on one cable only, one has to know which cable.
                let needs_cable =
                    |place: &Multiaddr| ip_of(place).is_some_and(|ip| ip.is_ipv6() && is_link_local(ip));
                for (peer, place) in found {
                    let Ok(node) = node_id(&peer) else { continue };
                    self.peers.on_discovered(node, place.clone());
                    if needs_cable(&place) {
                        continue;
                    }
                    self.dialer.learn(node, [place.clone()], now);
                    self.outbox.push(NetEvent::Discovered { node, address: Address::new(node, place) });
                }
            }
            BehaviourEvent::MdnsV4(mdns::Event::Expired(gone))
            | BehaviourEvent::MdnsV6(mdns::Event::Expired(gone)) => {
                for (peer, place) in gone {
                    if let Ok(node) = node_id(&peer) {
                        self.peers.on_discovery_expired(node, &place);
                    }
                }
            }
            _ => {}
        }
    }

    fn on_established(&mut self, peer: PeerId, id: ConnectionId, endpoint: &ConnectedPoint, now: Instant) {
        let Ok(node) = node_id(&peer) else { return };
        if self.on_visited(id, Ok(())) {
            return;
        }
        let link = Link {
            address: Address::new(node, way(endpoint)),
            direction: if endpoint.is_dialer() { Direction::Outbound } else { Direction::Inbound },
            open: self.swarm.behaviour().gate.is_open(id),
            since: now,
            answered: now,
            sign: self.signs.of(&node),
            until: None,
            closing: false,
            agent: None,
            punched: false,
        };
        tracing::debug!(address = ?link.address, direction = ?link.direction, member = link.open, "connected");
        link.sign.heard();
        if link.open && link.direction == Direction::Outbound && link.address.is_relayed() {
            self.reachability.detours.begin(node, now);
        }
        self.peers.add(node, id, link);
        // First seen by all, then told to who dialled.
        self.connected.send_replace(self.peers.view());
        self.dialer.on_connected(node, now);
        self.on_call_answered(id, node);
    }

    fn on_exchange(&mut self, channel: Channel, event: Event<Incoming, Incoming>, now: Instant) {
        let (Event::Message { peer, .. }
        | Event::OutboundFailure { peer, .. }
        | Event::InboundFailure { peer, .. }
        | Event::ResponseSent { peer, .. }) = &event;
        let Ok(node) = node_id(peer) else { return };
        if channel == Channel::Join {
            self.peers.on_join(&node, now);
        }
        match event {
            Event::Message {
                peer,
                connection_id,
                message: Message::Request { request_id, request, channel: slot },
            } => match request {
                Ok(_) if channel == Channel::Member && !self.members.contains(&peer) => {}
                Ok(bytes) => {
                    if channel == Channel::Join {
                        self.exchanges.joining.insert(request_id, node);
                    }
                    let reply = ReplyHandle { channel, slot, commands: self.commands.clone() };
                    self.outbox.push(NetEvent::Request { from: node, channel, bytes, reply });
                }
                Err(too_long) => self.on_too_long(peer, connection_id, too_long),
            },
            Event::Message { peer, connection_id, message: Message::Response { request_id, response } } => {
                let answer = response.map_err(|too_long| {
                    self.on_too_long(peer, connection_id, too_long);
                    RequestError::AnswerTooLong
                });
                self.on_answer(channel, request_id, answer);
            }
            Event::OutboundFailure { request_id, error, .. } => {
                let error = match error {
                    OutboundFailure::DialFailure => RequestError::NotConnected,
                    OutboundFailure::Timeout => RequestError::Timeout,
                    OutboundFailure::UnsupportedProtocols => RequestError::NotAccepted,
                    other => RequestError::Refused(other.to_string()),
                };
                self.on_answer(channel, request_id, Err(error));
            }
            Event::InboundFailure { request_id, .. } | Event::ResponseSent { request_id, .. } => {
                if channel == Channel::Join {
                    self.exchanges.joining.remove(&request_id);
                }
            }
        }
    }

    fn on_answer(&mut self, channel: Channel, id: OutboundRequestId, answer: Result<Bytes, RequestError>) {
        if let Some((_, done)) = self.exchanges.asked.remove(&(channel, id)) {
            // Whoever asked may have stopped waiting.
            let _ = done.send(answer);
        }
    }

    fn on_too_long(&mut self, peer: PeerId, connection: ConnectionId, too_long: TooLong) {
        self.drop_connection(peer, connection, &format!("it sent {too_long}"));
    }

    fn on_gossip(&mut self, event: gossipsub::Event) {
        let gossipsub::Event::Message { propagation_source, message_id, message } = event else { return };
        let commands = self.commands.clone();
        let verdict =
            VerdictHandle { message: message_id, source: propagation_source, commands, given: false };
        match node_id(&propagation_source) {
            Ok(from) if self.members.contains(&propagation_source) => {
                self.outbox.push(NetEvent::Gossip { from, bytes: message.data.into(), verdict });
            }
            _ => drop(verdict),
        }
    }

    /// What a node says about where it is found. Loopback means this machine, not its own.
    fn on_identified(&mut self, peer: PeerId, id: ConnectionId, info: identify::Info, now: Instant) {
        let Ok(node) = node_id(&peer) else { return };
        for dead in self.peers.on_agent(&node, id, info.agent_version.clone()) {
            tracing::debug!(node = %node.short(), "a connection to an earlier process of the node is closed");
            self.peers.on_closing(node, dead);
            self.swarm.close_connection(dead);
        }
        self.connected.send_replace(self.peers.view());
        let is_loopback = |place: &Multiaddr| ip_of(place).is_some_and(|ip| ip.is_loopback());
        let here =
            self.peers.links().any(|(.., other, link)| other == id && is_loopback(link.address.place()));
        if self.members.contains(&peer) {
            self.learn_from(node, peer, id, &info, now);
            self.dial_tcp(node, peer, id, &info.listen_addrs, now);
            self.steer_streams(node, peer);
        }
        let places = info.listen_addrs.into_iter().filter(|place| here || !is_loopback(place));
        self.dialer.learn(node, places, now);
    }
}
