//! The protocols of a node and how they are set up.

use std::error::Error;

use libp2p::gossipsub::{self, IdentTopic, MessageAuthenticity, MessageId, ValidationMode};
use libp2p::identity::Keypair;
use libp2p::request_response::{self, ProtocolSupport};
use libp2p::swarm::behaviour::toggle::Toggle;
use libp2p::swarm::{self, NetworkBehaviour};
use libp2p::{StreamProtocol, Swarm, connection_limits, dcutr, identify, mdns, ping, relay};
use safelight_proto::id::LibraryId;

use crate::codec::FrameCodec;
use crate::gate::{Gate, GateBehaviour, Members};
use crate::limits::{self, Patience};
use crate::signs::HeardPeers;
use crate::silence::Watch;
use crate::transport::transport;

const REQUEST_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/request/1");
/// See [`super::reach`].
pub(super) const REACH_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/reach/1");
const JOIN_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/join/1");
/// Shard streams: raw bytes once the accepting side said yes (see [`super::stream`]).
pub(super) const SHARD_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/shard/1");
/// See [`super::echo`].
pub(super) const ECHO_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/echo/1");
/// See [`super::passage`].
pub(super) const PASSAGE_PROTOCOL: StreamProtocol = StreamProtocol::new("/safelight/passage/1");
const GOSSIP_PREFIX: &str = "/safelight/gossip";
const IDENTIFY_VERSION: &str = "/safelight/1";

/// What everyone meets, and behind the gate what members meet.
///
/// The order matters: what may deny a connection comes before what remembers it.
#[derive(NetworkBehaviour)]
pub(super) struct Behaviour {
    pub limits: connection_limits::Behaviour,
    pub door: GateBehaviour,
    pub identify: identify::Behaviour,
    pub ping: ping::Behaviour,
    pub join: request_response::Behaviour<FrameCodec>,
    pub mdns_v4: Toggle<mdns::tokio::Behaviour>,
    pub mdns_v6: Toggle<mdns::tokio::Behaviour>,
    pub relay_client: relay::client::Behaviour,
    pub relay: crate::relay::Server,
    pub gate: Gate<MemberProtocols>,
}

type Gossip = gossipsub::Behaviour<gossipsub::IdentityTransform, gossipsub::WhitelistSubscriptionFilter>;

/// What only members meet.
#[derive(NetworkBehaviour)]
pub(super) struct MemberProtocols {
    pub gossip: Gossip,
    pub requests: request_response::Behaviour<FrameCodec>,
    pub reach: request_response::Behaviour<FrameCodec>,
    pub streams: libp2p_stream::Behaviour,
    pub hole_punching: dcutr::Behaviour,
}

/// The gossip topic of a library. The library's id is no secret.
pub(super) fn topic(library: LibraryId) -> IdentTopic {
    IdentTopic::new(format!("safelight/{library}"))
}

/// What identify says of this process: the version, and a number that no other process has, so that
/// the others see at once when it came back and which of its connections are dead.
pub(super) fn agent() -> Result<String, getrandom::Error> {
    Ok(format!("safelight/{} run/{:016x}", env!("CARGO_PKG_VERSION"), getrandom::u64()?))
}

/// A swarm for this key, not listening yet.
pub(super) fn swarm(
    keypair: &Keypair,
    library: LibraryId,
    members: Members,
    finds_neighbours: bool,
    (patience, watch, signs): (Patience, &Watch, &HeardPeers),
) -> Result<Swarm<Behaviour>, Box<dyn Error + Send + Sync>> {
    let (transport, relay_client) = transport(keypair, watch, signs)?;
    let limits = connection_limits::ConnectionLimits::default()
        .with_max_pending_incoming(Some(limits::PENDING_INBOUND))
        .with_max_pending_outgoing(Some(limits::PENDING_OUTBOUND))
        .with_max_established_per_peer(Some(limits::CONNECTIONS_PER_PEER))
        .with_max_established(Some(limits::CONNECTIONS));
    let identify = identify::Config::new(IDENTIFY_VERSION.to_owned(), keypair.public())
        .with_agent_version(agent()?)
        .with_push_listen_addr_updates(true);
    // A ping that failed ends nothing; another one follows, so that there is something to be heard.
    let ping = ping::Config::new().with_interval(patience.ping).with_timeout(patience.silence / 2);
    let own = keypair.public().to_peer_id();
    // One speaks IPv4 or IPv6.
    let discovery = |enable_ipv6| {
        let config = mdns::Config { enable_ipv6, ..mdns::Config::default() };
        finds_neighbours.then(|| mdns::tokio::Behaviour::new(config, own)).transpose()
    };
    let protocols = MemberProtocols {
        gossip: gossip(library)?,
        requests: frames(
            REQUEST_PROTOCOL,
            limits::MEMBER_FRAME,
            limits::REQUEST_STREAMS,
            limits::REQUEST_TIMEOUT,
        ),
        reach: frames(REACH_PROTOCOL, limits::REACH_FRAME, limits::VISITS, limits::HANDSHAKE * 2),
        streams: libp2p_stream::Behaviour::new(),
        hole_punching: dcutr::Behaviour::new(own),
    };
    let behaviour = Behaviour {
        limits: connection_limits::Behaviour::new(limits),
        door: GateBehaviour::new(members.clone()),
        identify: identify::Behaviour::new(identify),
        ping: ping::Behaviour::new(ping),
        join: frames(JOIN_PROTOCOL, limits::JOIN_FRAME, limits::JOIN_STREAMS, limits::STRANGER_LIFETIME),
        mdns_v4: discovery(false)?.into(),
        mdns_v6: discovery(true)?.into(),
        relay_client,
        relay: crate::relay::Server::new(own, members.clone()),
        gate: Gate::new(members, protocols),
    };
    let config = swarm::Config::with_tokio_executor()
        .with_idle_connection_timeout(limits::STRANGER_IDLE)
        .with_max_negotiating_inbound_streams(limits::NEGOTIATING_STREAMS);
    Ok(Swarm::new(transport, behaviour, own, config))
}

fn frames(
    protocol: StreamProtocol,
    bound: usize,
    streams: usize,
    timeout: std::time::Duration,
) -> request_response::Behaviour<FrameCodec> {
    let config = request_response::Config::default()
        .with_request_timeout(timeout)
        .with_max_concurrent_streams(streams);
    request_response::Behaviour::with_codec(FrameCodec { bound }, [(protocol, ProtocolSupport::Full)], config)
}

fn gossip(library: LibraryId) -> Result<Gossip, Box<dyn Error + Send + Sync>> {
    let topic = topic(library);
    let config = gossipsub::ConfigBuilder::default()
        .protocol_id_prefix(GOSSIP_PREFIX)
        .validation_mode(ValidationMode::Anonymous)
        .validate_messages()
        .message_id_fn(|message| MessageId::new(blake3::hash(&message.data).as_bytes()))
        .max_transmit_size(limits::GOSSIP_TRANSMIT)
        .flood_publish(true)
        .heartbeat_interval(limits::GOSSIP_HEARTBEAT)
        .history_length(2)
        .history_gossip(1)
        .build()?;
    let only_ours = gossipsub::WhitelistSubscriptionFilter([topic.hash()].into());
    let anonymous = MessageAuthenticity::Anonymous;
    let mut gossip = Gossip::new_with_subscription_filter(anonymous, config, only_ours)?;
    gossip.subscribe(&topic)?;
    Ok(gossip)
}
