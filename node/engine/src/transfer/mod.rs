//! Shards between nodes: a stream for each, bao-verified on arrival, resumed by what is missing.
//!
//! On a shard stream the asker sends a [`ShardRequest`], the other answers a [`ShardReply`](message::ShardReply), both
//! with their length before them (u32, little-endian), and then the bao bytes of the groups follow.

pub(crate) mod bucket;
mod serve;
pub(crate) mod unreadable;

use std::io;
use std::sync::Arc;

use safelight_bucket::BucketError;
use safelight_common::{Flow, Note};
use safelight_core::event::{Event, Pull, PullError};
use safelight_drive::{DriveAnswer, DriveError, FsVolume, Groups, Received};
use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::message::{self, DOWNLOAD_CAP, FEEDER_FIRST, OFF_HOURS, ShardRequest};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::Instant;
use tokio_util::either::Either;
use tokio_util::sync::CancellationToken;

pub use self::serve::serve;
use crate::context::Engine;
use crate::driver::Unsettled;
use crate::holder::Holder;

/// Longest request or reply on a shard stream, in bytes.
const HEAD: usize = 128 * 1024;
/// Rounds of asking for what is missing before a pull is given up until later.
const ROUNDS: usize = 64;
/// Bytes between the two ends of a copy on this machine.
const PIPE: usize = 1 << 20;

/// Why a shard did not come.
#[derive(Debug, thiserror::Error)]
pub enum CarryError {
    /// The peer could not be asked, or broke off.
    #[error("{0}")]
    Peer(String),
    /// The peer does not give it.
    #[error("the other computer reports: {0}")]
    Refused(String),
    #[error("it is outside this computer's hours for copying")]
    OffHours,
    #[error("an unreadable file has its name, and cannot be replaced")]
    Irreplaceable,
    /// Reading or writing the stream failed.
    #[error("the connection was interrupted: {0}")]
    Stream(#[from] io::Error),
    /// The volume here failed.
    #[error(transparent)]
    Volume(#[from] DriveError),
    #[error(transparent)]
    Bucket(#[from] BucketError),
}

type Result<T> = std::result::Result<T, CarryError>;

impl CarryError {
    fn blame(&self) -> PullError {
        match self {
            Self::Volume(DriveError::BadStream { .. } | DriveError::Cut { .. } | DriveError::Busy(_)) => {
                PullError::Source
            }
            Self::Volume(error) if error.is_full() => PullError::Full,
            Self::Volume(_) => PullError::Volume,
            // So that the shard is laid out on another volume.
            Self::Irreplaceable => PullError::Full,
            Self::Bucket(BucketError::Interrupted { .. }) => PullError::Source,
            Self::Bucket(error) if error.is_transient() => PullError::Volume,
            // Other volumes are to take what a bucket refuses, for whatever reason.
            Self::Bucket(_) => PullError::Full,
            Self::Refused(reason) if reason == FEEDER_FIRST => PullError::FeederFirst,
            Self::Refused(reason) if reason.starts_with(OFF_HOURS) || reason == DOWNLOAD_CAP => {
                PullError::Closed
            }
            Self::OffHours => PullError::Stopped,
            _ => PullError::Source,
        }
    }
}

/// Brings one wanted shard to its volume here, and tells the core how it went.
pub async fn pull(engine: Arc<Engine>, pull: Pull, stop: Arc<CancellationToken>) {
    let _busy = engine.scrubs.busy();
    let Pull { want, hash, from, urgent, .. } = pull;
    let pulled = try_pull(&engine, &pull, &stop);
    let pulled = match urgent || from == engine.me {
        true => pulled.await,
        false => within_hours(&engine, pulled).await,
    };
    let outcome = pulled.map_err(|error| {
        tracing::debug!(%hash, %from, "a shard did not come: {error}");
        if stop.is_cancelled() { PullError::Stopped } else { error.blame() }
    });
    engine.core.tell(Event::Pulled { want, outcome }).await;
}

/// Breaks off when the node's hours end; what has come until then stays, and the rest is asked for when they begin.
async fn within_hours(engine: &Engine, work: impl Future<Output = Result<()>>) -> Result<()> {
    tokio::select! {
        done = work => done,
        () = engine.gate.closed() => Err(CarryError::OffHours),
    }
}

async fn try_pull(engine: &Engine, pull: &Pull, stop: &CancellationToken) -> Result<()> {
    let Pull { want, hash, bytes, from, urgent, .. } = *pull;
    let volume =
        match Holder::of(engine, &want.volume).ok_or(DriveError::Refused("the drive is not there"))? {
            Holder::Folder(volume) => volume,
            Holder::Bucket(tended) => {
                let open = |groups| async move {
                    pull_stream(engine, pull, &groups, stop).await.map_err(BucketError::interrupted)
                };
                engine.home.take_shard(urgent)?;
                return match bucket::begin(engine, &tended, want.roll, (hash, bytes)).await? {
                    Some(upload) => Ok(upload.receive(open).await?),
                    None => Ok(()),
                };
            }
        };
    // After a recovery, a restore may be making this very shard. Whichever comes second uses what the first has downloaded.
    let is_inherited = from != engine.me && is_inherited(engine, want.roll).await;
    let _alone = match is_inherited {
        true => {
            let turn = stop.run_until_cancelled(engine.transfers.remaking(want.roll)).await;
            Some(turn.ok_or_else(|| CarryError::Peer("it was stopped".into()))?)
        }
        false => None,
    };
    // It may lie here already, from before a crash that came between the disk and the ledger.
    if volume.adopt(hash).await.is_ok() {
        return Ok(());
    }
    if volume.is_irreplaceable(&hash) {
        return Err(CarryError::Irreplaceable);
    }
    // Nobody is asked for what there is no room for.
    engine.home.take_shard(urgent)?;
    volume.has_room(hash, bytes).await?;
    for _ in 0..ROUNDS {
        let missing = volume.missing(hash, bytes).await?;
        if missing.is_empty() {
            volume.verify(hash).await?;
            return Ok(());
        }
        let received = if from == engine.me || (is_inherited && holder(engine, &hash).is_some()) {
            copy(engine, &volume, hash, bytes, &missing).await?
        } else {
            let mut stream = pull_stream(engine, pull, &missing, stop).await?;
            volume.receive(hash, bytes, &missing, &mut stream).await?
        };
        if let Received::Complete(_) = received {
            return Ok(());
        }
    }
    Err(CarryError::Peer("the shard does not become complete".into()))
}

/// Whether a restore of `roll` would make the shards of a lost studio here.
async fn is_inherited(engine: &Engine, roll: RollId) -> bool {
    engine.reading_key.is_some()
        && engine.core.ask(move |node| node.is_inheritable(&roll)).await.unwrap_or(false)
}

async fn pull_stream<'a>(
    engine: &'a Engine,
    pull: &Pull,
    groups: &Groups,
    stop: &'a CancellationToken,
) -> Result<impl AsyncRead + Send + Unpin + use<'a>> {
    let Pull { hash, bytes, from, urgent, feeders, .. } = pull.clone();
    let request = ShardRequest { hash, groups: groups.ranges().to_vec(), urgent, feeders };
    Ok(Flow::new(open_shard(engine, from, request, bytes).await?, Download { engine, from, stop }))
}

/// Meters a pull, which obeys `limit.down` unless it comes from a drive of this computer.
struct Download<'a> {
    engine: &'a Engine,
    from: NodeId,
    /// It ends the stream and not the task: a shard that is being placed must get into the ledger.
    stop: &'a CancellationToken,
}

impl Note for Download<'_> {
    fn passed(&mut self, bytes: u64) -> Option<Instant> {
        self.engine.meter.taken(self.from, bytes);
        if self.from == self.engine.computer().me { None } else { self.engine.pace.down.pass(bytes) }
    }

    fn is_stopped(&self) -> bool {
        self.stop.is_cancelled()
    }
}

/// From one volume of this node to another.
async fn copy(engine: &Engine, to: &FsVolume, hash: Hash, bytes: u64, groups: &Groups) -> Result<Received> {
    let source = holder(engine, &hash).ok_or_else(|| CarryError::Peer("no volume here has it".into()))?;
    let (mut reader, mut writer) = tokio::io::duplex(PIPE);
    let send = async move {
        let sent = source.send(hash, groups, &mut writer).await;
        drop(writer);
        if let Err(error) = &sent {
            unreadable::after_failed_send(engine, &source, hash, error).await;
        }
        sent
    };
    // Each end closes the pipe when it is done, or the other would wait for ever.
    let (sent, received) =
        tokio::join!(send, async move { to.receive(hash, bytes, groups, &mut reader).await });
    if let Err(error @ DriveError::Damaged(_)) = sent {
        return Err(CarryError::Peer(error.to_string()));
    }
    Ok(received?)
}

/// Asks `node` for groups of a shard of so many bytes; what can be read from the result is their bao stream, unverified.
pub async fn open_shard(
    engine: &Engine,
    node: NodeId,
    request: ShardRequest,
    bytes: u64,
) -> Result<impl AsyncRead + Send + Unpin + use<>> {
    let mut stream = match engine.in_process(&node) {
        Some(holder) => {
            let (ours, theirs) = tokio::io::duplex(PIPE);
            tokio::spawn(serve(holder, engine.me, theirs));
            Either::Left(ours)
        }
        None => {
            let stream =
                engine.net.open_stream(node).await.map_err(|error| CarryError::Peer(error.to_string()))?;
            Either::Right(stream.with_progress_timeout())
        }
    };
    write_frame(&mut stream, &request.encode()).await?;
    stream.flush().await?;
    let reply = read_frame(&mut stream).await?;
    match message::decode_shard_reply(&reply).map_err(|error| CarryError::Peer(error.to_string()))? {
        Ok(length) if length == bytes => Ok(stream),
        Ok(length) => {
            Err(CarryError::Peer(format!("the shard has {length} bytes there and {bytes} by its coding")))
        }
        Err(reason) => Err(CarryError::Refused(reason)),
    }
}

/// Has a shard that is damaged or missing count no longer, and moves what there is of it aside. The first is written down in
/// this node's home, so it does not need the drive to take a write. Whether it counts no longer. Of a drive that reads nothing
/// at all no shard is bad by itself: whoever looks after the drives finds out whether it died or is only out.
pub async fn set_aside(engine: &Engine, volume: &FsVolume, hash: Hash) -> bool {
    let dir = volume.dir().to_owned();
    if engine.volumes.ask(&volume.id(), move || DriveAnswer::reads(&dir)).await != Some(true) {
        engine.volumes.changed.raise();
        return false;
    }
    withdraw(engine, volume, hash).await
}

/// [`set_aside`] for a drive that is known to answer.
pub(crate) async fn withdraw(engine: &Engine, volume: &FsVolume, hash: Hash) -> bool {
    volume.release(hash);
    let bad = || Event::ShardBad { volume: volume.id(), hash };
    if let Err(unsettled) = engine.core.settle(bad()).await {
        if unsettled == Unsettled::NoRoom {
            // It counts no longer as soon as that can be written down.
            engine.core.tell(bad()).await;
        }
        return false;
    }
    if let Err(error) = volume.quarantine(hash).await {
        tracing::warn!(%hash, "a damaged shard counts no longer, but could not be moved aside: {error}");
    }
    // A disk of a pool that went takes shards along, and may bring them back.
    if let Some(intake) = engine.volumes.intake(&volume.id()) {
        intake.look_soon();
    }
    true
}

/// An open volume that has the file, whatever the ledger says.
fn holder(engine: &Engine, hash: &Hash) -> Option<Arc<FsVolume>> {
    engine.volumes.open().into_iter().find(|volume| volume.holds(hash))
}

async fn write_frame(stream: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    let length = u32::try_from(bytes.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
    stream.write_all(&length.to_le_bytes()).await?;
    stream.write_all(bytes).await
}

async fn read_frame(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let length = stream.read_u32_le().await? as usize;
    if length > HEAD {
        return Err(io::Error::new(io::ErrorKind::InvalidData, format!("a head of {length} bytes")));
    }
    let mut bytes = vec![0; length];
    stream.read_exact(&mut bytes).await?;
    Ok(bytes)
}
