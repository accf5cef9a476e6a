//! Shard streams: raw bytes between members, many beside each other.
//!
//! libp2p-stream drops an inbound stream when the one before it was not taken yet, so several
//! opened at once lose some. Therefore the accepting side says one byte first ([`ADMITTED`] or
//! [`BUSY`]), and the opening side tries again when it hears anything else.
//!
//! Rules for users (rust-libp2p #5410, a yamux stall): one direction at a time on each stream, read
//! while writing where both are needed, and put [`Progress`] around every transfer.

use std::collections::{BTreeSet, HashMap};
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::{AsyncReadExt, AsyncWriteExt, StreamExt};
use libp2p::PeerId;
use libp2p::swarm::Stream;
use libp2p_stream::{Control, IncomingStreams, OpenStreamError};
use safelight_proto::id::NodeId;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::{Instant, Sleep};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt};

use super::Views;
use super::event::NetEvent;
use crate::address::{node_id, peer_id};
use crate::behaviour::{ECHO_PROTOCOL, SHARD_PROTOCOL};
use crate::echo::Echo;
use crate::limits;
use crate::signs::{GLANCE, HeardPeer, HeardPeers};

const ADMITTED: u8 = 1;
const BUSY: u8 = 2;
/// How often "I do not speak this protocol" is asked again: about a second in all.
const REFUSALS: u32 = 5;
/// How often a stream is opened anew because the connection broke under it, which need not have been the only one.
const BREAKS: u32 = 3;

/// Why no shard stream could be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// This node does not take the other for a member.
    #[error("the computer does not belong to the library")]
    NotMember,
    /// There is no connection.
    #[error("the computer is not connected")]
    NotConnected,
    /// The other node does not take this one for a member, or speaks another version.
    #[error("the node does not accept shard streams from here")]
    NotAccepted,
    /// The other node has too many streams open already.
    #[error("the computer is busy with other transfers")]
    Busy,
    /// Nothing is heard from the node.
    #[error("the computer has stopped responding")]
    Silent,
    /// It took longer than [`limits::STREAM_OPENING`].
    #[error("the computer did not answer in time")]
    Timeout,
    /// The connection broke.
    #[error("opening a stream: {0}")]
    Io(#[from] io::Error),
}

/// A stream of raw bytes to or from a member.
#[derive(Debug)]
pub struct ShardStream {
    inner: Compat<Stream>,
    /// What is heard of the node at the other end.
    sign: Arc<HeardPeer>,
    /// The member's share of streams here; none for streams opened by this node.
    _place: Option<OwnedSemaphorePermit>,
}

impl ShardStream {
    /// Ends the stream with an error when no byte moves for [`limits::PROGRESS_TIMEOUT`], and sooner when its reader waits
    /// for a node of which nothing is heard.
    pub fn with_progress_timeout(self) -> Progress<Self> {
        let sign = Arc::clone(&self.sign);
        Progress { sign: Some(sign), ..Progress::new(self, limits::PROGRESS_TIMEOUT) }
    }
}

impl AsyncRead for ShardStream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let before = buf.filled().len();
        let polled = Pin::new(&mut this.inner).poll_read(cx, buf);
        if buf.filled().len() > before {
            this.sign.heard();
        }
        polled
    }
}

impl AsyncWrite for ShardStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

/// A stream that fails with [`io::ErrorKind::TimedOut`] when someone waits on it and no byte moved
/// in either direction for the timeout. Time in which nobody waits does not count.
pub struct Progress<S> {
    inner: S,
    timeout: Duration,
    moved: Instant,
    reading: Option<Pin<Box<Sleep>>>,
    writing: Option<Pin<Box<Sleep>>>,
    /// What is heard of the node that a reader waits for, and when to look at it again.
    sign: Option<Arc<HeardPeer>>,
    glance: Option<Pin<Box<Sleep>>>,
}

impl<S> Progress<S> {
    /// Watches `inner`.
    pub fn new(inner: S, timeout: Duration) -> Self {
        Self { inner, timeout, moved: Instant::now(), reading: None, writing: None, sign: None, glance: None }
    }

    /// Fails when a reader has waited a while for a node of which nothing is heard. Who writes is in no hurry: answers may
    /// be waiting behind what is written.
    fn poll_silence(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        let Some(sign) = &self.sign else { return Poll::Pending };
        let glance = self.glance.get_or_insert_with(|| Box::pin(tokio::time::sleep(GLANCE)));
        while glance.as_mut().poll(cx).is_ready() {
            if sign.is_silent() {
                return Poll::Ready(io::Error::new(io::ErrorKind::TimedOut, OpenError::Silent));
            }
            glance.as_mut().reset(Instant::now() + GLANCE);
        }
        Poll::Pending
    }

    /// Passes a result on, or waits for it no longer than the timeout.
    fn watch<T>(
        polled: Poll<io::Result<T>>,
        waiting: &mut Option<Pin<Box<Sleep>>>,
        moved: &mut Instant,
        timeout: Duration,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            *waiting = None;
            *moved = Instant::now();
            return polled;
        }
        let sleep = waiting.get_or_insert_with(|| Box::pin(tokio::time::sleep(timeout)));
        while sleep.as_mut().poll(cx).is_ready() {
            // The other direction may have moved since this one began to wait.
            let until = *moved + timeout;
            if until <= Instant::now() {
                let why = "the transfer has stalled";
                return Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, why)));
            }
            sleep.as_mut().reset(until);
        }
        Poll::Pending
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Progress<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.inner).poll_read(cx, buf);
        if polled.is_ready() {
            this.glance = None;
        } else if let Poll::Ready(error) = this.poll_silence(cx) {
            return Poll::Ready(Err(error));
        }
        Self::watch(polled, &mut this.reading, &mut this.moved, this.timeout, cx)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Progress<S> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.inner).poll_write(cx, buf);
        Self::watch(polled, &mut this.writing, &mut this.moved, this.timeout, cx)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.inner).poll_flush(cx);
        Self::watch(polled, &mut this.writing, &mut this.moved, this.timeout, cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        let polled = Pin::new(&mut this.inner).poll_shutdown(cx);
        Self::watch(polled, &mut this.writing, &mut this.moved, this.timeout, cx)
    }
}

/// Opens shard streams.
#[derive(Clone)]
pub(crate) struct Streams(pub Control);

impl Streams {
    /// Opens a stream and waits until the other side admitted it. The caller bounds the time.
    pub async fn open(&self, node: NodeId, views: &Views) -> Result<ShardStream, OpenError> {
        let peer = peer_id(&node).map_err(|_| OpenError::NotMember)?;
        let mut pause = Duration::from_millis(20);
        let (mut refusals, mut breaks) = (0, 0);
        loop {
            is_member_connected(node, views)?;
            match self.0.clone().open_stream(peer, SHARD_PROTOCOL).await {
                Ok(mut stream) => match answer(&mut stream).await {
                    Some(ADMITTED) => {
                        let sign = views.signs.of(&node);
                        return Ok(ShardStream { inner: stream.compat(), sign, _place: None });
                    }
                    Some(_) => return Err(OpenError::Busy),
                    None => {}
                },
                // It may just be learning that this node was admitted, and replacing a connection.
                Err(OpenStreamError::UnsupportedProtocol(_)) if refusals < REFUSALS => refusals += 1,
                Err(OpenStreamError::UnsupportedProtocol(_)) => return Err(OpenError::NotAccepted),
                Err(OpenStreamError::Io(_)) if breaks < BREAKS => breaks += 1,
                Err(OpenStreamError::Io(error)) => return Err(error.into()),
                Err(other) => return Err(io::Error::other(other).into()),
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(Duration::from_secs(1));
        }
    }

    /// Opens a stream of signals, see [`super::echo`].
    pub async fn open_echo(&self, node: NodeId, views: &Views) -> Result<Echo, OpenError> {
        let peer = peer_id(&node).map_err(|_| OpenError::NotMember)?;
        is_member_connected(node, views)?;
        match self.0.clone().open_stream(peer, ECHO_PROTOCOL).await {
            Ok(stream) => Ok(Echo(stream)),
            Err(OpenStreamError::UnsupportedProtocol(_)) => Err(OpenError::NotAccepted),
            Err(OpenStreamError::Io(error)) => Err(error.into()),
            Err(other) => Err(io::Error::other(other).into()),
        }
    }
}

/// Without a connection libp2p-stream would dial, and wait for good.
pub(crate) fn is_member_connected(node: NodeId, views: &Views) -> Result<(), OpenError> {
    if !views.members.borrow().contains(&node) {
        return Err(OpenError::NotMember);
    }
    match views.connected.borrow().get(&node).is_some_and(|connection| connection.member) {
        true => Ok(()),
        false => Err(OpenError::NotConnected),
    }
}

/// The other side's first byte; none when the stream was dropped.
async fn answer(stream: &mut Stream) -> Option<u8> {
    let mut byte = [0];
    stream.read_exact(&mut byte).await.ok().map(|()| byte[0])
}

/// Takes inbound streams the moment they come, and admits them beside each other.
pub(crate) async fn accept(
    mut incoming: IncomingStreams,
    members: watch::Receiver<Arc<BTreeSet<NodeId>>>,
    signs: HeardPeers,
    events: mpsc::Sender<NetEvent>,
) {
    let mut places: HashMap<NodeId, Arc<Semaphore>> = HashMap::new();
    while let Some((peer, stream)) = incoming.next().await {
        let Some(node) = member(&peer, &members) else { continue };
        places.retain(|node, places| {
            places.available_permits() < limits::SHARD_STREAMS_PER_PEER || members.borrow().contains(node)
        });
        let new = || Arc::new(Semaphore::new(limits::SHARD_STREAMS_PER_PEER));
        let place = Arc::clone(places.entry(node).or_insert_with(new)).try_acquire_owned().ok();
        tokio::spawn(admit(node, stream, place, signs.of(&node), events.clone()));
    }
}

pub(crate) fn member(peer: &PeerId, members: &watch::Receiver<Arc<BTreeSet<NodeId>>>) -> Option<NodeId> {
    // The handlers of strangers do not know the protocol; a member may be removed meanwhile.
    let node = node_id(peer).ok()?;
    members.borrow().contains(&node).then_some(node)
}

/// Hands the stream to the engine when it has room, and tells the other side. The number of these
/// tasks is bounded by [`limits::STREAMS_PER_CONNECTION`].
async fn admit(
    node: NodeId,
    mut stream: Stream,
    place: Option<OwnedSemaphorePermit>,
    sign: Arc<HeardPeer>,
    events: mpsc::Sender<NetEvent>,
) {
    let room = match place {
        Some(place) => match tokio::time::timeout(limits::STREAM_ADMISSION, events.reserve()).await {
            Ok(Ok(room)) => Some((place, room)),
            _ => None,
        },
        None => None,
    };
    let byte = if room.is_some() { ADMITTED } else { BUSY };
    let told = tokio::time::timeout(limits::STREAM_ADMISSION, async {
        stream.write_all(&[byte]).await?;
        stream.flush().await
    });
    match (told.await, room) {
        (Ok(Ok(())), Some((place, room))) => {
            let stream = ShardStream { inner: stream.compat(), sign, _place: Some(place) };
            room.send(NetEvent::Stream { from: node, stream });
        }
        (Ok(Ok(())), None) => {
            tracing::debug!(node = %node.short(), "too many shard streams, one is refused");
            let _ = tokio::time::timeout(limits::STREAM_ADMISSION, stream.close()).await;
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_transfer_that_stands_still_is_ended() {
        let (near, mut far) = tokio::io::duplex(16);
        let mut near = Progress::new(near, Duration::from_secs(30));
        far.write_all(b"ab").await.expect("room");
        assert_eq!(near.read_u16().await.expect("two bytes"), u16::from_be_bytes(*b"ab"));
        let before = Instant::now();
        let error = near.read_u8().await.expect_err("nothing more comes");
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
        assert_eq!(before.elapsed().as_secs(), 30);
        let error = near.write_all(&[0; 17]).await.expect_err("16 bytes of room");
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test(start_paused = true)]
    async fn one_direction_keeps_the_other_alive() {
        let (near, mut far) = tokio::io::duplex(16);
        let (mut read, mut write) = tokio::io::split(Progress::new(near, Duration::from_secs(30)));
        let writer = async {
            for _ in 0..10 {
                tokio::time::sleep(Duration::from_secs(20)).await;
                write.write_u8(1).await.expect("room");
                far.read_u8().await.expect("a byte");
            }
            far.write_u8(2).await.expect("room");
        };
        let (byte, ()) = tokio::join!(read.read_u8(), writer);
        assert_eq!(byte.expect("200 s later"), 2);
    }
}
