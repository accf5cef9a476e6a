//! Connections to the local API: how many there are at once, and how long one may keep the node waiting.
//!
//! Time is limited only for what a client has to send. An answer may take hours, and be read as slowly as one likes.
//! The size of a command is `server`'s to bound.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::response::Response;
use axum::serve::Listener;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Largest head of a request, in bytes. The longest that a browser sends has a few thousand.
pub const MAX_HEAD: usize = 64 << 10;

/// Time until the head of a connection's first or next request is whole: an idle connection ends after it, too.
///
/// Clients keep an unused connection for less (ours for 15 seconds), so none sends a command into one that is closing.
const HEAD_TIME: Duration = Duration::from_secs(30);

/// Time for a request's whole body, however steadily it comes: enough for the largest through a slow tunnel.
const BODY_TIME: Duration = Duration::from_secs(60);

/// Connections at once: every command that may run, and several browsers beside them.
const MAX_CONNECTIONS: usize = 128;

/// What clients may take.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// See [`HEAD_TIME`].
    pub head: Duration,
    /// See [`BODY_TIME`].
    pub body: Duration,
    /// Connections at once. A further one waits until another has ended.
    pub connections: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self { head: HEAD_TIME, body: BODY_TIME, connections: MAX_CONNECTIONS }
    }
}

impl Limits {
    /// HTTP whose heads keep within them.
    pub fn http(self) -> http1::Builder {
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).header_read_timeout(self.head).max_header_size(MAX_HEAD);
        http
    }
}

/// Answers until `stop`; then takes no more requests, and ends when those under way are answered.
pub async fn answer(mut listener: TcpListener, router: Router, limits: Limits, stop: CancellationToken) {
    let room = Arc::new(Semaphore::new(limits.connections));
    let connections = TaskTracker::new();
    loop {
        let next = async {
            let place = Arc::clone(&room).acquire_owned().await;
            (place, Listener::accept(&mut listener).await.0)
        };
        let (place, stream) = tokio::select! {
            next = next => next,
            () = stop.cancelled() => break,
        };
        let service = TowerToHyperService::new(router.clone());
        let stop = stop.clone();
        connections.spawn(async move {
            let _place = place;
            if let Err(error) = converse(limits.http(), stream, service, &stop).await {
                tracing::debug!(%error, "a connection to the local API broke off");
            }
        });
    }
    drop(listener);
    connections.close();
    connections.wait().await;
}

/// Answers the requests on one connection; after `stop`, only the one under way.
pub async fn converse(
    http: http1::Builder,
    stream: impl AsyncRead + AsyncWrite + Unpin + 'static,
    service: impl Service<Request<Incoming>, Response = Response, Error = Infallible>,
    stop: &CancellationToken,
) -> hyper::Result<()> {
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service));
    tokio::select! {
        ended = connection.as_mut() => ended,
        () = stop.cancelled() => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    }
}
