//! Names in addresses: the system looks them up at each dial, so they may lead elsewhere tomorrow, and a machine that is
//! offline at first needs no new start.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use futures::{FutureExt, TryFutureExt};
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, Transport, TransportError, TransportEvent};
use libp2p::multiaddr::{Multiaddr, Protocol};
use parking_lot::Mutex;
use tokio::net::lookup_host;

/// Addresses of one name that are tried.
const TRIED: usize = 16;

/// A transport that understands names.
pub(super) struct Lookup<O>(Arc<Mutex<Boxed<O>>>);

impl<O> Lookup<O> {
    pub fn new(transport: Boxed<O>) -> Self {
        Self(Arc::new(Mutex::new(transport)))
    }
}

impl<O: Send + 'static> Transport for Lookup<O> {
    type Output = O;
    type Error = io::Error;
    type ListenerUpgrade = <Boxed<O> as Transport>::ListenerUpgrade;
    type Dial = BoxFuture<'static, io::Result<O>>;

    fn listen_on(&mut self, id: ListenerId, place: Multiaddr) -> Result<(), TransportError<io::Error>> {
        self.0.lock().listen_on(id, place)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.0.lock().remove_listener(id)
    }

    fn dial(&mut self, place: Multiaddr, options: DialOpts) -> Result<Self::Dial, TransportError<io::Error>> {
        let fits: fn(&IpAddr) -> bool = match place.iter().next() {
            Some(Protocol::Dns(_)) => |_| true,
            Some(Protocol::Dns4(_)) => IpAddr::is_ipv4,
            Some(Protocol::Dns6(_)) => IpAddr::is_ipv6,
            _ => return Ok(self.0.lock().dial(place, options)?.boxed()),
        };
        let transport = Arc::clone(&self.0);
        Ok(async move {
            let mut failure = None;
            for ip in look_up(&place).await?.into_iter().filter(fits).take(TRIED) {
                let there = place.replace(0, |_| Some(ip.into())).unwrap_or_else(Multiaddr::empty);
                let dial = transport.lock().dial(there, options).map_err(io::Error::other);
                match futures::future::ready(dial).and_then(|dial| dial).await {
                    Ok(connected) => return Ok(connected),
                    Err(error) => failure = Some(error),
                }
            }
            Err(failure.unwrap_or_else(|| io::Error::other("the name has no usable address")))
        }
        .boxed())
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut *self.0.lock()).poll(cx)
    }
}

/// The addresses of the name that a place begins with.
async fn look_up(place: &Multiaddr) -> io::Result<Vec<IpAddr>> {
    let Some(Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name)) = place.iter().next() else {
        return Ok(Vec::new());
    };
    match lookup_host((&*name, 0)).await {
        Ok(found) => Ok(found.map(|at| at.ip()).collect()),
        Err(error) => Err(io::Error::other(format!("the name {name} is not known ({error})"))),
    }
}

#[cfg(test)]
mod tests {
    use libp2p::core::transport::MemoryTransport;

    use super::*;

    #[tokio::test]
    async fn names_are_looked_up_and_wrong_ones_named() {
        let place = |text: &str| text.parse::<Multiaddr>().expect("a multiaddr");
        let found = look_up(&place("/dns/localhost/tcp/1")).await.expect("every system knows it");
        assert!(found.iter().all(IpAddr::is_loopback) && !found.is_empty(), "{found:?}");
        assert!(look_up(&place("/ip4/127.0.0.1/tcp/1")).await.is_ok_and(|found| found.is_empty()));
        let mut transport = Lookup::new(MemoryTransport::default().boxed());
        let options = DialOpts {
            role: libp2p::core::Endpoint::Dialer,
            port_use: libp2p::core::transport::PortUse::New,
        };
        // Parts of names have 63 letters at most, so no server is asked for this one.
        let name = "x".repeat(64);
        let dial = transport.dial(place(&format!("/dns/{name}/tcp/1")), options).expect("a name is fine");
        let error = dial.await.err().expect("there is none").to_string();
        assert!(error.contains(&format!("the name {name} is not known")), "{error}");
    }
}
