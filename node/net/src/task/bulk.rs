//! Streams to other places take TCP where that gets through, beside the QUIC connection that was made first.
//!
//! QUIC passes more routers and tells a node its outside address. But it costs twice the CPU, and libp2p fixes its congestion
//! control to Cubic, which fills a third of a line that loses packets. TCP uses the system's choice, such as BBR.

use libp2p::core::ConnectedPoint;
use libp2p::swarm::behaviour::{ConnectionClosed, ConnectionEstablished};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, FromSwarm, NetworkBehaviour};
use libp2p::{Multiaddr, PeerId};
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use super::Task;
use crate::address::AddressKind::{self, FarQuic, FarTcp};
use crate::address::tcp_beside;
use crate::handle::event::Direction;
use crate::limits;
use crate::peers::Link;

impl Task {
    fn member_links(&self, node: NodeId, kind: AddressKind) -> impl Iterator<Item = (ConnectionId, &Link)> {
        let links = self.peers.links().filter(move |(other, .., link)| {
            *other == node && link.open && !link.closing && AddressKind::of(link.address.place()) == kind
        });
        links.map(|(.., id, link)| (id, link))
    }

    /// Dials a member by TCP, once it has said on `id` where it listens. Of two that have dialled each other, the lower one does.
    pub(super) fn dial_tcp(
        &mut self,
        node: NodeId,
        peer: PeerId,
        id: ConnectionId,
        listens: &[Multiaddr],
        now: Instant,
    ) {
        self.tcp_dials.retain(|_, begun| now - *begun < limits::HANDSHAKE);
        let is_dialled = |link: &Link| link.direction == Direction::Outbound && !link.punched;
        let Some((_, link)) =
            self.member_links(node, FarQuic).find(|(other, link)| *other == id && is_dialled(link))
        else {
            return;
        };
        let is_our_turn =
            self.node < node || self.member_links(node, FarQuic).all(|(_, link)| is_dialled(link));
        if !is_our_turn
            || self.tcp_dials.contains_key(&node)
            || self.member_links(node, FarTcp).next().is_some()
        {
            return;
        }
        let places = Vec::from_iter(tcp_beside(link.address.place(), listens));
        self.tcp_dials.insert(node, now);
        let options =
            DialOpts::peer_id(peer).condition(PeerCondition::Always).addresses(places).allocate_new_port();
        if let Err(error) = self.swarm.dial(options.build()) {
            tracing::debug!(node = %node.short(), %error, "no TCP connection beside QUIC");
        }
    }

    /// libp2p-stream opens a stream on any connection that it has been told of. So it is told of QUIC only while there is no TCP.
    /// It keeps accepting streams on all of them.
    pub(super) fn steer_streams(&mut self, node: NodeId, peer_id: PeerId) {
        // One that only tries an address ends before it has said who it is.
        let has_tcp = self.member_links(node, FarTcp).any(|(_, link)| link.agent.is_some());
        let endpoint =
            &ConnectedPoint::Listener { local_addr: Multiaddr::empty(), send_back_addr: Multiaddr::empty() };
        for connection_id in Vec::from_iter(self.member_links(node, FarQuic).map(|(id, _)| id)) {
            self.swarm.behaviour_mut().gate.inner().streams.on_swarm_event(if has_tcp {
                FromSwarm::ConnectionClosed(ConnectionClosed {
                    peer_id,
                    connection_id,
                    endpoint,
                    cause: None,
                    remaining_established: 1,
                })
            } else {
                FromSwarm::ConnectionEstablished(ConnectionEstablished {
                    peer_id,
                    connection_id,
                    endpoint,
                    failed_addresses: &[],
                    other_established: 0,
                })
            });
        }
    }

    /// QUIC notices a dead line long before TCP does. When its last connection ends, those by TCP that stood beside it end, too.
    pub(super) fn close_tcp_with(&mut self, node: NodeId, ended: ConnectionId, now: Instant) {
        let settled = |kind| {
            Vec::from_iter(
                self.member_links(node, kind)
                    .filter(|(_, link)| now - link.since >= limits::STEADY_AFTER)
                    .map(|(id, _)| id),
            )
        };
        if settled(FarQuic) == [ended] {
            for id in settled(FarTcp) {
                self.peers.on_closing(node, id);
                self.swarm.close_connection(id);
            }
        }
    }
}
