//! Connections that end by themselves when nothing is heard on them any more.
//!
//! After a cable was pulled the operating system keeps a TCP connection for a quarter of an hour, and for good when only
//! the other program hangs: its machine still answers. Both sides of a connection ping each other, so one that works is
//! never silent for long. A ping that waits behind photos on a slow line is no sign of death: every byte counts.

use std::future::{Future, Ready, ready};
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::io::{AsyncRead, AsyncWrite};
use libp2p::core::muxing::{StreamMuxer, StreamMuxerEvent};
use libp2p::core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade, UpgradeInfo};
use libp2p::yamux;
use safelight_platform::host::uptime_ms;
use tokio::time::{Instant, Sleep};

use crate::limits::Patience;
use crate::signs::HeardPeer;

/// When a connection counts as dead. Shared by all connections of a node.
#[derive(Clone)]
pub(super) struct Watch {
    patience: Patience,
    /// When this machine last lost an address, by [`clock`].
    doubted: Arc<AtomicU64>,
}

impl Watch {
    pub fn new(patience: Patience) -> Self {
        Self { patience, doubted: Arc::default() }
    }

    /// This machine lost an address: connections that led from there are dead, and nothing tells which ones did. Those
    /// on which something is heard soon go on.
    pub fn doubt(&self) {
        self.doubted.store(uptime_ms(), Ordering::Relaxed);
    }

    fn is_dead(&self, heard: u64) -> bool {
        let in_doubt = heard < self.doubted.load(Ordering::Relaxed);
        let most = if in_doubt { self.patience.doubt } else { self.patience.silence };
        u128::from(uptime_ms().saturating_sub(heard)) >= most.as_millis()
    }

    /// How often a connection is looked at: also soon after the machine was suspended, when its timers stood still.
    fn glance(&self) -> Duration {
        self.patience.ping + self.patience.ping / 10
    }
}

/// Yamux over a connection that is watched.
#[derive(Clone)]
pub(super) struct Multiplexer {
    pub yamux: yamux::Config,
    pub watch: Watch,
    /// The node at the other end.
    pub sign: Option<Arc<HeardPeer>>,
}

impl UpgradeInfo for Multiplexer {
    type Info = <yamux::Config as UpgradeInfo>::Info;
    type InfoIter = <yamux::Config as UpgradeInfo>::InfoIter;

    fn protocol_info(&self) -> Self::InfoIter {
        self.yamux.protocol_info()
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> InboundConnectionUpgrade<C> for Multiplexer {
    type Output = Watched<C>;
    type Error = io::Error;
    type Future = Ready<io::Result<Watched<C>>>;

    fn upgrade_inbound(self, io: C, info: Self::Info) -> Self::Future {
        let muxer = self.yamux.upgrade_inbound(WatchedStream::new(io, self.watch, self.sign), info);
        ready(muxer.into_inner().map(Watched))
    }
}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> OutboundConnectionUpgrade<C> for Multiplexer {
    type Output = Watched<C>;
    type Error = io::Error;
    type Future = Ready<io::Result<Watched<C>>>;

    fn upgrade_outbound(self, io: C, info: Self::Info) -> Self::Future {
        let muxer = self.yamux.upgrade_outbound(WatchedStream::new(io, self.watch, self.sign), info);
        ready(muxer.into_inner().map(Watched))
    }
}

type Opened = Result<yamux::Stream, yamux::Error>;

/// A connection that ends at once when it is closed, and all of its streams with it.
pub struct Watched<C>(yamux::Muxer<WatchedStream<C>>);

impl<C: AsyncRead + AsyncWrite + Send + Unpin + 'static> StreamMuxer for Watched<C> {
    type Substream = yamux::Stream;
    type Error = yamux::Error;

    fn poll_inbound(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Opened> {
        Pin::new(&mut self.0).poll_inbound(cx)
    }

    fn poll_outbound(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Opened> {
        Pin::new(&mut self.0).poll_outbound(cx)
    }

    /// Yamux's own way to close waits until the other side has taken everything, which one that hangs never does, and
    /// forgets to wake those who wait for a stream. Dropping it wakes them. What can be sent now is sent before.
    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        // Whether the connection still works makes no difference any more.
        let _ = Pin::new(&mut self.0).poll(cx);
        Poll::Ready(Ok(()))
    }

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<StreamMuxerEvent, Self::Error>> {
        Pin::new(&mut self.0).poll(cx)
    }
}

/// The bytes of a connection. Whoever waits for them gets an error once the connection counts as dead.
pub struct WatchedStream<C> {
    io: C,
    watch: Watch,
    sign: Option<Arc<HeardPeer>>,
    /// When the last byte came, by [`clock`].
    heard: u64,
    look: Pin<Box<Sleep>>,
}

impl<C> WatchedStream<C> {
    fn new(io: C, watch: Watch, sign: Option<Arc<HeardPeer>>) -> Self {
        let look = Box::pin(tokio::time::sleep(watch.glance()));
        Self { io, watch, sign, heard: uptime_ms(), look }
    }

    /// Passes on what came of reading or writing; a wait ends with the connection.
    fn wait<T>(&mut self, polled: Poll<io::Result<T>>, cx: &mut Context<'_>) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            return polled;
        }
        while self.look.as_mut().poll(cx).is_ready() {
            if self.watch.is_dead(self.heard) {
                let why = "the other computer has stopped responding";
                return Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, why)));
            }
            self.look.as_mut().reset(Instant::now() + self.watch.glance());
        }
        Poll::Pending
    }
}

impl<C: AsyncRead + Unpin> AsyncRead for WatchedStream<C> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut [u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.io).poll_read(cx, buf);
        if matches!(polled, Poll::Ready(Ok(1..))) {
            self.heard = uptime_ms();
            // Pings come more often than that, so a sound connection wakes nobody for this.
            let next = Instant::now() + self.watch.glance();
            self.look.as_mut().reset(next);
            if let Some(sign) = &self.sign {
                sign.heard();
            }
        }
        self.wait(polled, cx)
    }
}

impl<C: AsyncWrite + Unpin> AsyncWrite for WatchedStream<C> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.io).poll_write(cx, buf);
        self.wait(polled, cx)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.io).poll_flush(cx);
        self.wait(polled, cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.io).poll_close(cx);
        self.wait(polled, cx)
    }
}
