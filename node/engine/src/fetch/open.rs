//! Opening feeds: a reader on a volume here, or a stream from another node.

use std::sync::Arc;

use safelight_common::Flow;
use safelight_drive::DriveError;
use safelight_proto::message::ShardRequest;
use tokio::runtime::Handle;

use super::feed::{Fault, Feed, Proof, Spans};
use super::sources::Source;
use crate::context::Engine;
use crate::transfer::unreadable::recheck;
use crate::transfer::{CarryError, open_shard};

/// Priority of a read from another node over other traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadPriority {
    /// It does not wait for another node's hours.
    pub urgent: bool,
    /// It comes in no faster than `limit.down` allows.
    pub paced: bool,
}

/// Starts to read units of a shard of `bytes`.
pub async fn open(
    engine: &Arc<Engine>,
    source: &Source,
    spans: Spans,
    bytes: u64,
    manners: ReadPriority,
    proof: Proof,
) -> Result<Feed, Fault> {
    if !source.here || source.is_bucket {
        let groups = spans.groups().ranges().to_vec();
        let request = ShardRequest { hash: source.hash, groups, urgent: manners.urgent, feeders: Vec::new() };
        let stream = open_shard(engine, source.node, request, bytes).await;
        // Whatever it was, the node may do better the next time it is asked.
        let stream = stream.map_err(|error| match error {
            CarryError::Refused(why) => Fault::Refused(why),
            other => Fault::Passing(other.to_string()),
        })?;
        let (engine, paced) = (Arc::clone(engine), manners.paced);
        let is_limited = paced && source.node != engine.computer().me;
        let held_back = move |bytes| if is_limited { engine.pace.down.pass(bytes) } else { None };
        let stream = Flow::new(stream, held_back);
        return Ok(Feed::remote(source.index, source.hash, stream, spans, paced, Handle::current()));
    }
    let volume = engine.volumes.get(&source.volume);
    let volume = volume.ok_or_else(|| Fault::Passing("the drive is not there".into()))?;
    let reader = volume.reader(source.hash).await;
    if reader.as_ref().is_err_and(DriveError::is_failed_read) {
        recheck(engine, &volume, source.hash).await;
    }
    let reader = reader?;
    match reader.len() == bytes {
        true => Ok(Feed::local(source.index, reader, spans, proof)),
        false => Err(Fault::Damaged),
    }
}
