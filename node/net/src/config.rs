//! How the network is started, and why it may not start.

use std::net::SocketAddr;

use safelight_proto::id::LibraryId;

use crate::address::Endpoint;
use crate::listen::ListenError;

/// A node's identity and listen addresses.
#[derive(Clone)]
pub struct NetConfig {
    /// The seed of the node's ed25519 key.
    pub secret: [u8; 32],
    /// Where to listen, by QUIC and TCP each. Port 0 takes a free one.
    pub listen: Vec<SocketAddr>,
    /// What the machine is called in the network: others are told the name beside the addresses.
    pub called: Option<Endpoint>,
    /// The library. Its id names the gossip topic.
    pub library: LibraryId,
    /// Whether to look for nodes on the LAN, and be found.
    pub mdns: bool,
    /// Whether to ask the router for a port that leads here.
    pub asks_router: bool,
    /// Whether to ping seldom. That saves wakeups, and a silent peer is noticed later.
    pub pings_seldom: bool,
}

/// Why the network did not start.
#[derive(Debug, thiserror::Error)]
pub enum NetError {
    /// An address cannot be listened on.
    #[error(transparent)]
    Listen(#[from] ListenError),
    /// A protocol or transport could not be set up.
    #[error("the network could not be set up: {0}")]
    Setup(String),
}
