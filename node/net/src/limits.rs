//! Every bound of the network module, in one place.
//!
//! Worst case held for strangers: [`STRANGER_CONNECTIONS`] connections, each with at most
//! [`STREAMS_PER_CONNECTION`] streams of 256 KiB yamux window (32 MiB) or 15 MB of QUIC window.

use std::time::Duration;

/// Longest request or answer between members, in bytes.
pub(crate) const MEMBER_FRAME: usize = 4 << 20;
/// Longest request or answer of the join protocol, in bytes.
pub(crate) const JOIN_FRAME: usize = 16 << 10;
/// Longest gossip transmission, envelope included, in bytes.
pub(crate) const GOSSIP_TRANSMIT: usize = 64 << 10;
/// Longest gossip payload, in bytes: what fits the transmission beside its envelope.
pub(crate) const GOSSIP_PAYLOAD: usize = GOSSIP_TRANSMIT - 1024;

/// Connections of one peer. Two simultaneous dials make two, and TCP beside QUIC a third; the rest is room for a stranger's
/// connection that is being replaced by a member's, and for a relayed one.
pub(crate) const CONNECTIONS_PER_PEER: u32 = 6;
/// Connections of all peers.
pub(crate) const CONNECTIONS: u32 = 512;
/// Inbound connections whose handshake is not done.
pub(crate) const PENDING_INBOUND: u32 = 64;
/// Outbound connections whose handshake is not done.
pub(crate) const PENDING_OUTBOUND: u32 = 64;
/// Inbound connections of all strangers together.
pub(crate) const STRANGER_CONNECTIONS: usize = 16;
/// A stranger's connection is closed after this long, whatever it does. Joining as a studio node
/// waits for two people to compare a code.
pub(crate) const STRANGER_LIFETIME: Duration = Duration::from_secs(600);
/// A stranger's connection without a join request under way is closed after this long.
pub(crate) const STRANGER_IDLE: Duration = Duration::from_secs(30);

/// Streams of all protocols on one connection.
pub(crate) const STREAMS_PER_CONNECTION: usize = 128;
/// Inbound streams of one connection whose protocol is not yet agreed.
pub(crate) const NEGOTIATING_STREAMS: usize = 64;
/// Shard streams that one member may hold open here.
pub(crate) const SHARD_STREAMS_PER_PEER: usize = 32;
/// How long a new shard stream may wait for room in the event queue before it is told to come again.
pub(crate) const STREAM_ADMISSION: Duration = Duration::from_secs(10);
/// How long opening a shard stream may take, retries included.
pub(crate) const STREAM_OPENING: Duration = Duration::from_secs(30);
/// A transfer without a byte in either direction for this long is broken (rust-libp2p #5410).
pub const PROGRESS_TIMEOUT: Duration = Duration::from_secs(30);

/// Members' streams of signals that are sent back from here at once, and how long one may be silent.
pub(crate) const ECHO_STREAMS: usize = 128;
pub(crate) const ECHO_IDLE: Duration = Duration::from_secs(30);

/// Passages between two members: what shards and requests leave of a connection's streams.
pub const PASSAGES_PER_PEER: usize = 28;
/// How long opening a passage may take, question and answer included.
pub(crate) const PASSAGE_OPENING: Duration = Duration::from_secs(15);

/// Requests to one peer that wait for an answer.
pub(crate) const REQUESTS_PER_PEER: usize = 16;
/// Requests, in and out, on one member's connection.
pub(crate) const REQUEST_STREAMS: usize = 64;
/// Join requests, in and out, on one connection.
pub(crate) const JOIN_STREAMS: usize = 4;
/// Longest wait for an answer between members, whatever the caller asks for.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);

/// Events that the engine has not taken yet, beside [`PENDING_EVENTS`] inside the network task.
pub(crate) const EVENT_QUEUE: usize = 16;
/// Events held back inside the network task while the engine is slow. More are dropped.
pub(crate) const PENDING_EVENTS: usize = 1024;
/// Payload bytes held back inside the network task while the engine is slow.
pub(crate) const PENDING_EVENT_BYTES: usize = 32 << 20;

/// Longest request or answer about whether an address can be reached, in bytes.
pub(crate) const REACH_FRAME: usize = 1024;
/// Addresses of others that are tried from here at once.
pub(crate) const VISITS: usize = 8;
/// How long a router may let answers in after something was sent out: Linux's 2 minutes for UDP, and some more.
pub(crate) const ROUTER_MEMORY: Duration = Duration::from_secs(240);

/// Addresses taken from one peer's word about itself, and from mDNS.
pub(crate) const LEARNED_ADDRESSES: usize = 16;
pub(crate) const DIAL_ADDRESSES: usize = 64;
/// Head start of the cheaper way to a peer before the next one is tried beside it.
pub(crate) const DIAL_HEAD_START: Duration = Duration::from_millis(500);
/// How long connecting may take, the handshakes included.
pub(crate) const HANDSHAKE: Duration = Duration::from_secs(10);
/// First wait before a kept peer is dialled again.
pub(crate) const BACKOFF_FIRST: Duration = Duration::from_millis(200);
/// Longest wait before a kept peer is dialled again. Short, because nothing tells when a distant cable is plugged in again.
pub(crate) const BACKOFF_LAST: Duration = Duration::from_secs(15);
/// A connection that held for this long forgives the failures before it.
pub(crate) const STEADY_AFTER: Duration = Duration::from_secs(10);

/// How long a connection from before its node was admitted stays after its last join exchange, so
/// that the answer gets through (closing a QUIC connection discards what is unsent).
pub(crate) const LINGER: Duration = Duration::from_secs(1);

/// Members through which a node that nobody reaches directly can be reached.
pub(crate) const RELAYS: usize = 8;
/// Members that may be reached through this node.
pub(crate) const RELAY_RESERVATIONS: usize = 128;
/// Circuits through this node at once.
pub(crate) const RELAY_CIRCUITS: usize = 128;
/// Circuits of strangers begun within [`STRANGER_CIRCUIT`]: of all, and of each. Recovering takes one after the other.
pub(crate) const STRANGER_CIRCUITS: usize = 16;
pub(crate) const STRANGER_CIRCUITS_EACH: usize = 8;
/// How long a stranger that uses a circuit stays connected to the relay, and with it the circuit.
pub(crate) const STRANGER_CIRCUIT: Duration = Duration::from_secs(120);
/// How long a relayed connection stays beside a direct one. Transfers on it go on over the other.
pub(crate) const RELAYED_BESIDE_DIRECT: Duration = Duration::from_secs(5);

/// Between two upkeeps of the gossip mesh. Records are passed on at once, and reconciliation finds what gossip has missed.
pub(crate) const GOSSIP_HEARTBEAT: Duration = Duration::from_secs(15);

/// How long others may be silent.
pub(super) const TIMEOUTS: Patience = Patience {
    ping: Duration::from_secs(5),
    answer: Duration::from_secs(3),
    doubt: Duration::from_secs(15),
    silence: Duration::from_secs(45),
    stranger: STRANGER_LIFETIME,
};
pub(super) const SELDOM_PINGS: Patience =
    Patience { ping: Duration::from_secs(15), doubt: Duration::from_secs(25), ..TIMEOUTS };
/// How long binding the listeners may take.
pub(crate) const LISTEN_TIMEOUT: Duration = Duration::from_secs(10);
/// How long "all IPv6 interfaces" may take to name one, beside IPv4: there may be none.
pub(crate) const V6_PATIENCE: Duration = Duration::from_millis(300);

/// How long others may be silent. Only tests have less of it than [`TIMEOUTS`].
#[derive(Debug, Clone, Copy)]
pub(super) struct Patience {
    /// Time between two pings of a connection.
    pub ping: Duration,
    /// A node that lets a ping wait for longer, beyond what the last one took, is not waited for where others can help.
    pub answer: Duration,
    /// A connection on which nothing is heard for this long is dead, if there is a sign that it may be: a newer one to the
    /// same node, or an address that this machine lost.
    pub doubt: Duration,
    /// A connection on which nothing is heard for this long is dead. Released nodes let up to 40 s pass between two signs
    /// of life when their answers queue behind photos on a slow uplink.
    pub silence: Duration,
    /// See [`STRANGER_LIFETIME`].
    pub stranger: Duration,
}

const _: () = assert!(JOIN_FRAME < MEMBER_FRAME);
const _: () = assert!(MEMBER_FRAME <= PENDING_EVENT_BYTES);
const _: () = assert!(MEMBER_FRAME <= u32::MAX as usize);
const _: () = assert!(SHARD_STREAMS_PER_PEER + REQUEST_STREAMS + PASSAGES_PER_PEER < STREAMS_PER_CONNECTION);
const _: () = assert!(REQUESTS_PER_PEER * 2 <= REQUEST_STREAMS);
const _: () = assert!(STRANGER_CONNECTIONS * 4 < CONNECTIONS as usize);
