//! The network: one libp2p stack behind a small interface. Nothing else in the program names
//! libp2p.
//!
//! It is a pipe. It proves who is at the other end, lets members do more than strangers, keeps
//! connections up, and bounds everything that comes in; what the bytes mean is decided elsewhere.
//!
//! ```text
//! shell ── NetHandle ──▶ task ── swarm ── door ▸ identify, ping, join ▸ gate ▸ gossip, requests, streams
//!       ◀── NetEvent ───  │
//!                         dialer (whom, where, when)   peers (who is there)   outbox (slow shell)
//!                         silence (which connections are dead)   signs (which nodes do not answer)
//!                         own (where this node is found)   reach (tried from outside)   router (asked for a port)
//!                         reservations (places at members that pass connections on)
//! ```

mod address;
mod behaviour;
mod codec;
mod connection;
mod dialer;
mod echo;
mod event;
mod gate;
mod handle;
pub mod limits;
mod listen;
mod lookup;
mod outbox;
mod own;
mod passage;
mod peers;
mod reach;
mod relay;
mod reservations;
mod router;
mod secure;
mod signs;
mod silence;
mod stream;
mod task;
#[cfg(test)]
mod tests;
mod transport;

pub use address::{Address, Endpoint, is_near};
pub use connection::{Connection, Way};
pub use echo::Echo;
pub use event::{Channel, NetEvent, ReplyHandle, Verdict, VerdictHandle};
pub use handle::{NetHandle, RequestError};
pub use listen::{ListenError, behind_name, everywhere};
pub use own::{OwnPlace, Reached, Source};
pub use passage::Passage;
pub use stream::{OpenError, ShardStream};

use std::net::SocketAddr;

use safelight_proto::id::LibraryId;
use tokio::sync::mpsc;

/// How a node appears on the network.
#[derive(Clone)]
pub struct NetConfig {
    /// The seed of the node's ed25519 key.
    pub secret: [u8; 32],
    /// Where to listen, by QUIC and TCP each; see [`everywhere`]. Port 0 takes a free one.
    pub listen: Vec<SocketAddr>,
    /// What the machine is called in the network: others are told the name beside the addresses.
    pub called: Option<Endpoint>,
    /// The library. Its id names the gossip topic.
    pub library: LibraryId,
    /// Whether to look for nodes on the LAN, and be found.
    pub mdns: bool,
    /// Whether to ask the router for a port that leads here.
    pub asks_router: bool,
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

/// The network of one node.
pub struct Net;

impl Net {
    /// Starts the network: listens, then serves in a task of its own until it is told to shut down
    /// or the receiver is dropped. Until [`NetHandle::set_members`] everyone is a stranger.
    pub async fn start(config: NetConfig) -> Result<(NetHandle, mpsc::Receiver<NetEvent>), NetError> {
        task::start(config, limits::PATIENCE).await
    }
}
