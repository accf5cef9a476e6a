//! Passages: streams between members that carry somebody else's connection, unopened.
//!
//! Everything on one is a frame: two bytes of length, the high one first, and so many bytes. The opening side's first frame
//! is a question, the other side's first the answer. After that frames carry the connection, and an empty one says that one
//! frame was handed on. No side is more than [`WINDOW`] frames ahead.
//!
//! So a passage is always read, however slow the client is. Otherwise two stalled downloads would fill the window that QUIC has
//! for the whole connection, and no shard would get through beside them.

use std::io;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use libp2p::swarm::Stream;
use libp2p_stream::OpenStreamError;
use safelight_proto::id::NodeId;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{Mutex, Semaphore, mpsc};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt};

use crate::address::peer_id;
use crate::behaviour::PASSAGE_PROTOCOL;
use crate::handle::NetHandle;
use crate::handle::stream::{OpenError, is_member_connected, member};
use crate::limits;

/// Longest frame, in bytes.
const FRAME: usize = 32 << 10;
/// Frames on their way in one direction.
const WINDOW: usize = 16;
/// Pause before a stream is opened again that the other side dropped, see [`super::stream`].
const REOPEN_PAUSE: Duration = Duration::from_millis(100);

/// One end of a passage.
pub struct Passage(Compat<Stream>);

impl NetHandle {
    /// The passages that members open to this node. Only the first caller gets any.
    pub fn passages(&self) -> BoxStream<'static, (NodeId, Passage)> {
        let members = self.views.members.clone();
        let incoming = futures::stream::iter(self.streams.0.clone().accept(PASSAGE_PROTOCOL).ok()).flatten();
        let of_member = move |(peer, stream): (_, Stream)| {
            std::future::ready(member(&peer, &members).map(|node| (node, Passage(stream.compat()))))
        };
        incoming.filter_map(of_member).boxed()
    }

    /// Opens a passage to a connected member, and gives its answer to `question`, which it may hear more than once.
    pub async fn open_passage(&self, node: NodeId, question: &[u8]) -> Result<(Vec<u8>, Passage), OpenError> {
        let peer = peer_id(&node).map_err(|_| OpenError::NotMember)?;
        let open = async {
            loop {
                is_member_connected(node, &self.views)?;
                if self.is_silent(&node) {
                    return Err(OpenError::Silent);
                }
                match self.streams.0.clone().open_stream(peer, PASSAGE_PROTOCOL).await {
                    Ok(stream) => {
                        let mut passage = Passage(stream.compat());
                        if passage.say(question).await.is_ok()
                            && let Ok(answer) = passage.hear().await
                        {
                            return Ok((answer, passage));
                        }
                    }
                    Err(OpenStreamError::UnsupportedProtocol(_)) => return Err(OpenError::NotAccepted),
                    Err(error) => tracing::debug!(%error, "a passage was not opened"),
                }
                tokio::time::sleep(REOPEN_PAUSE).await;
            }
        };
        tokio::time::timeout(limits::PASSAGE_OPENING, open).await.unwrap_or(Err(OpenError::Timeout))
    }
}

impl Passage {
    /// Reads the question, or the answer.
    pub async fn hear(&mut self) -> io::Result<Vec<u8>> {
        tokio::time::timeout(limits::PASSAGE_OPENING, read_frame(&mut self.0)).await?
    }

    /// Writes the question, or the answer.
    pub async fn say(&mut self, bytes: &[u8]) -> io::Result<()> {
        tokio::time::timeout(limits::PASSAGE_OPENING, write_frame(&mut self.0, bytes)).await?
    }

    /// Carries `connection` both ways, until one side has ended and what it sent was handed on.
    pub async fn carry(self, connection: impl AsyncRead + AsyncWrite) -> io::Result<()> {
        let (mut from_member, to_member) = tokio::io::split(self.0);
        let (mut from_here, mut to_here) = tokio::io::split(connection);
        let (to_member, credit) = (Mutex::new(to_member), Semaphore::new(WINDOW));
        let (arrived, mut waiting) = mpsc::channel(WINDOW);
        let receive = async {
            while let Ok(frame) = read_frame(&mut from_member).await {
                if frame.is_empty() {
                    credit.add_permits(usize::from(credit.available_permits() < WINDOW));
                } else if arrived.try_send(frame).is_err() {
                    return Err(io::Error::other("the member sent more than it may"));
                }
            }
            drop(arrived);
            Ok(())
        };
        let hand_on = async {
            while let Some(frame) = waiting.recv().await {
                // A side that listens no more may still have its last words on the way: neither write ends the passage.
                if let Err(error) = to_here.write_all(&frame).await
                    && error.kind() != io::ErrorKind::BrokenPipe
                {
                    return Err(error);
                }
                let _ = write_frame(&mut *to_member.lock().await, &[]).await;
            }
            to_here.shutdown().await
        };
        let send = async {
            let mut bytes = vec![0; FRAME];
            while let Ok(permit) = credit.acquire().await {
                permit.forget();
                let count = from_here.read(&mut bytes).await?;
                if count == 0 || write_frame(&mut *to_member.lock().await, &bytes[..count]).await.is_err() {
                    break;
                }
            }
            let _ = to_member.lock().await.shutdown().await;
            // The other side ends the passage when it has everything.
            tokio::time::sleep(limits::PROGRESS_TIMEOUT).await;
            Ok(())
        };
        tokio::select! {
            ended = futures::future::try_join(receive, hand_on) => ended.map(drop),
            ended = send => ended,
        }
    }
}

async fn read_frame(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let length = usize::from(stream.read_u16().await?);
    if length > FRAME {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut frame = vec![0; length];
    stream.read_exact(&mut frame).await?;
    Ok(frame)
}

async fn write_frame(stream: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    let length = u16::try_from(bytes.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), bytes].concat()).await?;
    stream.flush().await
}
