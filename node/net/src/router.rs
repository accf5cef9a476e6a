//! Ports of the home's router that lead here: asked for by UPnP, PCP and NAT-PMP, and asked for again while there are none.

use std::net::SocketAddrV4;
use std::num::NonZeroU16;
use std::time::Duration;

use libp2p::Multiaddr;
use portmapper::{Client, Config, Protocol};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::address::multiaddrs;

/// A router that gave nothing is asked again after this long: a question may be lost,
const ASK_SOON: Duration = Duration::from_secs(20);
/// and after this long from then on: it may have started later than this machine.
const ASK_AGAIN: Duration = Duration::from_secs(3 * 60);

/// The router, asked for one port by TCP and one by UDP.
pub(super) struct Router {
    port: NonZeroU16,
    tcp: Port,
    udp: Port,
    next_ask: Instant,
}

struct Port {
    client: Client,
    given: watch::Receiver<Option<SocketAddrV4>>,
}

impl Port {
    fn ask(protocol: Protocol, port: NonZeroU16) -> Self {
        let client = Client::new(Config { protocol, ..Config::default() });
        client.update_local_port(port);
        let given = client.watch_external_address();
        let port = Self { client, given };
        port.ask_again();
        port
    }

    /// Finds out first which of the three ways the router knows: without that only UPnP is tried.
    fn ask_again(&self) {
        let (client, probed) = (self.client.clone(), self.client.probe());
        tokio::spawn(async move {
            if matches!(probed.await, Ok(Ok(_))) {
                client.procure_mapping();
            }
        });
    }
}

impl Router {
    pub fn new(port: NonZeroU16) -> Self {
        let (tcp, udp) = (Port::ask(Protocol::Tcp, port), Port::ask(Protocol::Udp, port));
        Self { port, tcp, udp, next_ask: Instant::now() + ASK_SOON }
    }

    /// Returns when the router has given a port, or another one, or taken one back.
    pub async fn changed(&mut self) {
        // An error means that a client ended, which it does not while this lives.
        tokio::select! {
            _ = self.tcp.given.changed() => {}
            _ = self.udp.given.changed() => {}
        }
    }

    /// Where the router takes connections for this node.
    pub fn places(&self) -> Vec<Multiaddr> {
        let (tcp, udp) = (*self.tcp.given.borrow(), *self.udp.given.borrow());
        let tcp = tcp.map(|given| multiaddrs(given.into())[0].clone());
        let quic = udp.map(|given| multiaddrs(given.into())[1].clone());
        tcp.into_iter().chain(quic).collect()
    }

    /// This machine is in another network, or its router has another address: what it gave before is worth nothing.
    pub fn begin_anew(&mut self) {
        *self = Self::new(self.port);
    }

    /// When the router is to be asked again; nothing while it has given what was asked for.
    pub fn next_ask(&self) -> Option<Instant> {
        (self.places().len() < 2).then_some(self.next_ask)
    }

    pub fn ask_again(&mut self, now: Instant) {
        self.next_ask = now + ASK_AGAIN;
        for port in [&self.tcp, &self.udp] {
            port.ask_again();
        }
    }
}
