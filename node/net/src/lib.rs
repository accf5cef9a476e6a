//! The network: one libp2p stack behind a small interface. Nothing else in the program names
//! libp2p.
//!
//! It is a pipe. It proves who is at the other end, lets members do more than strangers, keeps
//! connections up, and bounds everything that comes in; what the bytes mean is decided elsewhere.
//!
//! ```text
//! engine ─ NetHandle ──▶ task ── swarm ── door ▸ identify, ping, join ▸ gate ▸ gossip, requests, streams
//!       ◀── NetEvent ───  │
//!                         dialer (whom, where, when)   peers (who is there)   outbox (slow engine)
//!                         silence (which connections are dead)   signs (which nodes do not answer)
//!                         own (where this node is found)   reach (tried from outside)   router (asked for a port)
//!                         reservations (places at members that pass connections on)
//! ```

#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

mod address;
mod behaviour;
mod codec;
mod config;
mod connection;
mod dialer;
mod discovered;
mod echo;
mod gate;
mod handle;
pub mod limits;
mod listen;
mod lookup;
pub mod meter;
mod outbox;
mod own;
pub mod pace;
mod passage;
mod peers;
mod reach;
mod relay;
mod reservations;
mod router;
mod secure;
mod signs;
mod silence;
mod task;
#[cfg(test)]
mod tests;
pub mod tls;
mod transport;

use tokio::sync::mpsc;

pub use crate::address::{Address, DEFAULT_PORT, Endpoint, is_local_network};
pub use crate::config::{NetConfig, NetError};
pub use crate::connection::{Connection, Way};
pub use crate::handle::event::{Channel, NetEvent, ReplyHandle, Verdict, VerdictHandle};
pub use crate::handle::stream::{OpenError, ShardStream};
pub use crate::handle::{NetHandle, RequestError};
pub use crate::listen::{behind_name, everywhere};
pub use crate::own::{OwnPlace, Reached, Source};
pub use crate::passage::Passage;

/// The network of one node.
pub struct Net;

impl Net {
    /// Starts the network: listens, then serves in a task of its own until it is told to shut down
    /// or the receiver is dropped. Until [`NetHandle::set_members`] everyone is a stranger.
    pub async fn start(config: NetConfig) -> Result<(NetHandle, mpsc::Receiver<NetEvent>), NetError> {
        let timeouts = if config.pings_seldom { limits::SELDOM_PINGS } else { limits::TIMEOUTS };
        task::start(config, timeouts).await
    }
}
