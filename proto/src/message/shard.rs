//! The request and the reply that open a shard stream.

use std::ops::Range;

use prost::Message;

use super::{MessageError, REASON_CHARS, Result, within};
use crate::id::{Hash, NodeId};
use crate::{limit, schema};

/// Opens a shard stream: which groups of which shard are wanted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardRequest {
    pub hash: Hash,
    /// Ranges of 16 KiB groups; empty means all.
    pub groups: Vec<Range<u64>>,
    /// A person waits for it, or its roll is in danger: it is to be served outside of the holder's hours, too.
    pub urgent: bool,
    /// While one of these is being sent the same roll, the asker would rather be refused with [`FEEDER_FIRST`].
    pub feeders: Vec<NodeId>,
}

/// The refusal after which the asker waits for one of its [`ShardRequest::feeders`].
pub const FEEDER_FIRST: &str = "another node gets it first";
/// How the refusal of a holder begins that sends nothing for now.
pub const OFF_HOURS: &str = "it waits for its hours";
/// The refusal of a bucket whose provider allows no downloads for now.
pub const DOWNLOAD_CAP: &str = "the provider's download cap has been reached";

/// Answers a [`ShardRequest`]: the length of the shard, after which its bao bytes follow, or why not.
pub type ShardReply = std::result::Result<u64, String>;

/// Most ranges in one [`ShardRequest`]: a shard so full of holes is asked for whole.
pub const SHARD_RANGES: usize = 4096;

impl ShardRequest {
    pub fn encode(&self) -> Vec<u8> {
        let ranges = self.groups.iter().map(|r| schema::Range { start: r.start, end: r.end }).collect();
        let feeders = self.feeders.iter().map(|node| node.0.to_vec()).collect();
        schema::ShardRequest { hash: self.hash.0.to_vec(), ranges, urgent: self.urgent, feeders }
            .encode_to_vec()
    }

    /// A shard request from the bytes a member sent.
    pub fn decode(bytes: &[u8]) -> Result<Self> {
        let m = schema::ShardRequest::decode(bytes)?;
        within(m.ranges.len(), SHARD_RANGES, "number of ranges")?;
        if m.ranges.iter().any(|range| range.start >= range.end) {
            return Err(MessageError::Bounds("range"));
        }
        Ok(Self {
            hash: Hash::from_slice(&m.hash)?,
            groups: m.ranges.iter().map(|range| range.start..range.end).collect(),
            urgent: m.urgent,
            feeders: m
                .feeders
                .iter()
                .filter_map(|id| NodeId::from_slice(id).ok())
                .take(limit::FEEDERS)
                .collect(),
        })
    }
}

/// Bytes of a [`ShardReply`].
pub fn encode_shard_reply(reply: &ShardReply) -> Vec<u8> {
    match reply {
        Ok(bytes) => schema::ShardReply { found: true, bytes: *bytes, reason: String::new() },
        Err(reason) => schema::ShardReply { found: false, bytes: 0, reason: reason.clone() },
    }
    .encode_to_vec()
}

/// A [`ShardReply`] from the bytes a member sent.
pub fn decode_shard_reply(bytes: &[u8]) -> Result<ShardReply> {
    let m = schema::ShardReply::decode(bytes)?;
    Ok(if m.found { Ok(m.bytes) } else { Err(m.reason.chars().take(REASON_CHARS).collect()) })
}
