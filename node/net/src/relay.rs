//! Ways through other nodes, for those that cannot be dialled (behind NAT).
//!
//! A node with a public address serves as relay: without limits for members, whose photos may have
//! to go through it, and now and then a circuit for a stranger, so that joining and recovering work
//! behind NAT. Only members may be reached through it. libp2p's relay knows one set of limits for
//! all; what differs for strangers is decided here and by their connections' short lives.

use std::collections::{HashSet, VecDeque};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::relay::{self, RateLimiter};
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, NotifyHandler, THandler, THandlerInEvent,
    THandlerOutEvent, ToSwarm,
};
use libp2p::{Multiaddr, PeerId};

use crate::address::is_relayed;
use crate::gate::Members;
use crate::limits;

/// A relay server for members.
///
/// libp2p's own tells all connections when it begins or ends to serve, and panics over those that are relayed themselves: these
/// have no handler that could be told. So it is not heard there.
pub(super) struct Server {
    relay: relay::Behaviour,
    relayed: HashSet<ConnectionId>,
    /// Who is connected to others through this node, once for each connection.
    circuits: Vec<(PeerId, PeerId)>,
}

impl Server {
    pub fn new(own: PeerId, members: Members) -> Self {
        Self { relay: relay(own, members), relayed: HashSet::new(), circuits: Vec::new() }
    }

    /// Whether a peer is connected to others through this node.
    pub fn connects(&self, peer: &PeerId) -> bool {
        self.circuits.iter().any(|(from, to)| from == peer || to == peer)
    }

    fn note(&mut self, event: &relay::Event) {
        match event {
            relay::Event::CircuitReqAccepted { src_peer_id, dst_peer_id } => {
                self.circuits.push((*src_peer_id, *dst_peer_id));
            }
            relay::Event::CircuitClosed { src_peer_id, dst_peer_id, .. } => {
                let ended = (*src_peer_id, *dst_peer_id);
                let at = self.circuits.iter().position(|circuit| *circuit == ended);
                at.map(|at| self.circuits.swap_remove(at));
            }
            _ => {}
        }
    }

    /// Whether it passes connections on.
    pub fn serve(&mut self, serves: bool) {
        self.relay.set_status(Some(if serves { relay::Status::Enable } else { relay::Status::Disable }));
    }
}

impl NetworkBehaviour for Server {
    type ConnectionHandler = <relay::Behaviour as NetworkBehaviour>::ConnectionHandler;
    type ToSwarm = relay::Event;

    fn handle_established_inbound_connection(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        if is_relayed(local) {
            self.relayed.insert(id);
        }
        self.relay.handle_established_inbound_connection(id, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        place: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        if is_relayed(place) {
            self.relayed.insert(id);
        }
        self.relay.handle_established_outbound_connection(id, peer, place, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm) {
        match &event {
            FromSwarm::ConnectionClosed(closed) => drop(self.relayed.remove(&closed.connection_id)),
            FromSwarm::ListenFailure(failure) => drop(self.relayed.remove(&failure.connection_id)),
            FromSwarm::DialFailure(failure) => drop(self.relayed.remove(&failure.connection_id)),
            _ => {}
        }
        self.relay.on_swarm_event(event);
    }

    fn on_connection_handler_event(&mut self, peer: PeerId, id: ConnectionId, event: THandlerOutEvent<Self>) {
        self.relay.on_connection_handler_event(peer, id, event);
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<relay::Event, THandlerInEvent<Self>>> {
        loop {
            match ready!(self.relay.poll(cx)) {
                ToSwarm::NotifyHandler { handler: NotifyHandler::One(id), .. }
                    if self.relayed.contains(&id) => {}
                action => {
                    if let ToSwarm::GenerateEvent(event) = &action {
                        self.note(event);
                    }
                    return Poll::Ready(action);
                }
            }
        }
    }
}

fn relay(own: PeerId, members: Members) -> relay::Behaviour {
    let config = relay::Config {
        max_reservations: limits::RELAY_RESERVATIONS,
        max_reservations_per_peer: limits::CONNECTIONS_PER_PEER as usize,
        reservation_duration: Duration::from_secs(3600),
        reservation_rate_limiters: vec![Box::new(MembersOnly(members.clone()))],
        max_circuits: limits::RELAY_CIRCUITS,
        max_circuits_per_peer: limits::CONNECTIONS_PER_PEER as usize,
        // The protocol cannot say "without limit" but for bytes, where it is 0.
        max_circuit_duration: Duration::from_secs(365 * 24 * 3600),
        max_circuit_bytes: 0,
        circuit_src_rate_limiters: vec![Box::new(FewStrangers { members, admitted: VecDeque::new() })],
    };
    relay::Behaviour::new(own, config)
}

/// Reservations: who has one can be reached through this node.
struct MembersOnly(Members);

impl RateLimiter for MembersOnly {
    fn try_next(&mut self, peer: PeerId, _: &Multiaddr, _: Instant) -> bool {
        self.0.contains(&peer)
    }
}

/// Circuits: members always, strangers seldom.
struct FewStrangers {
    members: Members,
    admitted: VecDeque<(PeerId, Instant)>,
}

impl RateLimiter for FewStrangers {
    fn try_next(&mut self, peer: PeerId, _: &Multiaddr, now: Instant) -> bool {
        if self.members.contains(&peer) {
            return true;
        }
        self.admitted.retain(|(_, when)| now.duration_since(*when) < limits::STRANGER_CIRCUIT);
        let own = self.admitted.iter().filter(|(who, _)| *who == peer).count();
        if self.admitted.len() >= limits::STRANGER_CIRCUITS || own >= limits::STRANGER_CIRCUITS_EACH {
            return false;
        }
        self.admitted.push_back((peer, now));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_get_a_circuit_now_and_then_and_members_always() {
        let (member, stranger) = (PeerId::random(), PeerId::random());
        let members = Members::default();
        members.replace([member].into());
        let mut few = FewStrangers { members: members.clone(), admitted: VecDeque::new() };
        let (place, now) = (Multiaddr::empty(), Instant::now());
        assert!((0..limits::STRANGER_CIRCUITS_EACH).all(|_| few.try_next(stranger, &place, now)));
        assert!(!few.try_next(stranger, &place, now));
        for _ in limits::STRANGER_CIRCUITS_EACH..limits::STRANGER_CIRCUITS {
            assert!(few.try_next(PeerId::random(), &place, now));
        }
        assert!(!few.try_next(PeerId::random(), &place, now));
        assert!((0..100).all(|_| few.try_next(member, &place, now)));
        assert!(few.try_next(stranger, &place, now + limits::STRANGER_CIRCUIT));
        let mut reservations = MembersOnly(members);
        assert!(reservations.try_next(member, &place, now) && !reservations.try_next(stranger, &place, now));
    }
}
