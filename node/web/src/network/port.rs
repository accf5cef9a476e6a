//! A port that other devices connect to, opened and closed as a setting says.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use axum::serve::Listener;
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::room::Room;
use super::wire::{self, Wire};

/// Connections to one port. Two full ports leave half of the usual 1,024 file descriptors to the rest of the node.
const MAX_CONNECTIONS: usize = 256;
/// Of those from one address: a browser makes six, and an office shares its address.
const MAX_EACH: usize = 48;
/// Connections that the system holds until they are looked at.
const BACKLOG: u32 = 1024;
/// How long answers under way have when a port is closed. One of them may be to whoever closed it.
const CLOSING_TIME: Duration = Duration::from_secs(5);

/// A connection that has come in.
pub struct Visit {
    pub wire: Wire,
    pub ip: IpAddr,
    /// Says that no further request is to be taken.
    pub stop: CancellationToken,
}

#[derive(Default)]
pub struct Port(Option<Open>);

struct Open {
    wanted: SocketAddr,
    bound: SocketAddr,
    stop: CancellationToken,
    task: JoinHandle<()>,
}

impl Port {
    /// Listens on `wanted` and nowhere else, and says where that is.
    pub async fn listen<F: Future<Output = io::Result<()>> + Send + 'static>(
        &mut self,
        wanted: SocketAddr,
        is_proxy: impl Fn(IpAddr) -> bool + Send + 'static,
        receive: impl Fn(Visit) -> F + Clone + Send + 'static,
    ) -> io::Result<SocketAddr> {
        if let Some(open) = self.0.as_ref().filter(|open| open.wanted == wanted) {
            return Ok(open.bound);
        }
        self.close().await;
        let socket = if wanted.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.set_reuseaddr(true)?;
        socket.bind(wanted)?;
        let (bound, stop) = (socket.local_addr()?, CancellationToken::new());
        let task = tokio::spawn(accept(socket.listen(BACKLOG)?, stop.clone(), is_proxy, receive));
        self.0 = Some(Open { wanted, bound, stop, task });
        Ok(bound)
    }

    /// When this returns the port is free.
    pub async fn close(&mut self) {
        if let Some(open) = self.0.take() {
            open.stop.cancel();
            let _ = open.task.await;
        }
    }
}

/// Has each connection that finds a seat received, until `stop`.
pub async fn accept<F: Future<Output = io::Result<()>> + Send + 'static>(
    mut listener: TcpListener,
    stop: CancellationToken,
    is_proxy: impl Fn(IpAddr) -> bool,
    receive: impl Fn(Visit) -> F + Clone + Send + 'static,
) {
    let room = Room::new(MAX_CONNECTIONS);
    while let Some((stream, from)) = stop.run_until_cancelled(Listener::accept(&mut listener)).await {
        let ip = from.ip().to_canonical();
        // All clients of a proxy have its address.
        let share = if is_proxy(ip) { MAX_CONNECTIONS } else { MAX_EACH };
        let Some(seat) = room.enter(ip, share).await else { continue };
        // Without it pages are only slower.
        let _ = stream.set_nodelay(true);
        let (receive, stop, closed) = (receive.clone(), stop.clone(), stop.clone());
        tokio::spawn(async move {
            let too_late = async {
                closed.cancelled().await;
                tokio::time::sleep(CLOSING_TIME).await;
            };
            tokio::select! {
                () = seat.hold(wire::watched(stream), move |wire| receive(Visit { wire, ip, stop })) => {}
                () = too_late => {}
            }
        });
    }
}
