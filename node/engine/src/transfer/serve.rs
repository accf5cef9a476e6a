//! The sending end of a shard stream. It keeps this computer's hours and limits, and the order on its line.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Flow, Note};
use safelight_drive::Groups;
use safelight_net::pace::lines::Transfer;
use safelight_net::pace::uplink::Turn;
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::message::{self, DOWNLOAD_CAP, FEEDER_FIRST, OFF_HOURS, ShardRequest};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::time::Instant;

use super::unreadable::after_failed_send;
use super::{CarryError, Result, bucket, read_frame, within_hours, write_frame};
use crate::context::Engine;
use crate::holder::Holder;

/// A node that was sent a shard has this long to say that it holds it. Until then others wait to be fed by it.
const RECEIPT: Duration = Duration::from_secs(20);

/// Serves one shard stream that a member opened.
pub async fn serve(
    engine: Arc<Engine>,
    from: NodeId,
    mut stream: impl AsyncRead + AsyncWrite + Send + Unpin,
) {
    let _busy = engine.scrubs.busy();
    if let Err(error) = try_serve(&engine, from, &mut stream).await {
        tracing::debug!(%from, "a shard stream ended early: {error}");
    }
}

async fn try_serve(
    engine: &Arc<Engine>,
    from: NodeId,
    stream: &mut (impl AsyncRead + AsyncWrite + Send + Unpin),
) -> Result<()> {
    let request = read_frame(stream).await?;
    let request = ShardRequest::decode(&request).map_err(|error| {
        engine.net.disconnect(from, error.to_string());
        CarryError::Peer(error.to_string())
    })?;
    match engine.gate.delay() {
        _ if request.urgent => send(engine, from, stream, request).await,
        Some(delay) => refuse(stream, &format!("{OFF_HOURS} (it goes on {delay})")).await,
        None => within_hours(engine, send(engine, from, stream, request)).await,
    }
}

async fn refuse(stream: &mut (impl AsyncWrite + Unpin), reason: &str) -> Result<()> {
    write_frame(stream, &message::encode_shard_reply(&Err(reason.into()))).await?;
    Ok(stream.flush().await?)
}

/// Answers a request with the groups that are here.
async fn send(
    engine: &Arc<Engine>,
    to: NodeId,
    stream: &mut (impl AsyncWrite + Send + Unpin),
    request: ShardRequest,
) -> Result<()> {
    let ShardRequest { hash, groups, urgent, feeders } = request;
    if engine.tended.as_ref().is_some_and(|tended| tended.is_capped()) {
        return refuse(stream, DOWNLOAD_CAP).await;
    }
    let Some((holder, bytes)) = Holder::find(engine, hash).await else {
        return refuse(stream, "it is not here").await;
    };
    let leaves = engine.in_process(&to).is_none();
    let known = engine.core.ask(move |node| {
        let shard = node.ledger().values().find_map(|shards| shards.get(&hash))?;
        Some((shard.roll, (leaves && node.is_off_site(&to)).then(|| node.urgency_of(shard, &to, urgent))))
    });
    let (roll, urgency) = known.await.ok().flatten().unzip();
    let sending = roll.map(|roll| engine.transfers.begin_send(roll, to, &feeders));
    if sending == Some(None) {
        return refuse(stream, FEEDER_FIRST).await;
    }
    write_frame(stream, &message::encode_shard_reply(&Ok(bytes))).await?;
    let groups =
        if groups.is_empty() { Groups::all(bytes) } else { Groups::from_ranges(groups).within(bytes) };
    let line = engine.pace.lines.begin(&engine.net, to);
    let turn = urgency.flatten().map(|urgency| engine.pace.uplink.begin(urgency));
    let mut paced = Flow::new(&mut *stream, Upload { engine, to, hash, leaves, line, turn });
    match holder {
        Holder::Bucket(tended) => {
            bucket::heed(engine, &tended, hash, tended.bucket.send(hash, &groups, &mut paced).await).await?
        }
        Holder::Folder(volume) => {
            let sent = volume.send(hash, &groups, &mut paced).await;
            if let Err(error) = &sent {
                after_failed_send(engine, &volume, hash, error).await;
            }
            sent?;
        }
    }
    tokio::spawn(async move {
        tokio::time::sleep(RECEIPT).await;
        drop(sending);
    });
    stream.flush().await?;
    Ok(stream.shutdown().await?)
}

/// Watches the bytes of a shard that go to another node.
struct Upload<'a> {
    engine: &'a Engine,
    to: NodeId,
    hash: Hash,
    /// They leave this computer here. Those for a bucket that it tends are held back when they are uploaded.
    leaves: bool,
    line: Option<Transfer>,
    turn: Option<Turn>,
}

impl Note for Upload<'_> {
    fn passed(&mut self, bytes: u64) -> Option<Instant> {
        self.engine.meter.sent(self.to, self.hash, bytes);
        let limit = if self.leaves { self.engine.pace.up.pass(bytes) } else { None };
        let line = self.line.as_ref().and_then(|line| line.pass(bytes));
        limit.max(line).max(self.turn.as_ref().and_then(|turn| turn.pass(bytes)))
    }

    fn piece(&self) -> usize {
        self.line
            .iter()
            .map(Transfer::piece)
            .chain(self.turn.iter().map(Turn::piece))
            .min()
            .unwrap_or(usize::MAX)
    }
}
