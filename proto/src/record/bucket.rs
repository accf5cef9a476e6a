//! What the record of a volume says if the volume is a storage bucket.

use super::RecordError;
use super::convert::within;
use crate::id::NodeId;
use crate::{limit, schema};

/// A bucket, as every member may know it. Versions that ignore this see a vault with one `cloud` volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketInfo {
    /// `https://HOST/BUCKET`.
    pub address: String,
    /// The computer that runs the bucket's node.
    pub tender: NodeId,
    /// It is to hold enough of every roll to rebuild it alone.
    pub whole: bool,
    /// For how long objects are locked; zero if they are not.
    pub lock_ms: u64,
    /// When the first lock ends, milliseconds since 1970; zero if something has none.
    pub locked_until: u64,
    /// Why it cannot be read or written, as a sentence.
    pub problem: Option<String>,
    /// Bytes of shards in it whose rolls the library does not know.
    pub unknown_bytes: u64,
    pub usage: BucketUsage,
}

/// What a provider charges for in one month.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BucketUsage {
    /// Months since January 1970, UTC.
    pub month: u32,
    pub stored_bytes: u64,
    pub downloaded_bytes: u64,
    /// The part of the downloads that went into proofs and samples.
    pub checked_bytes: u64,
    /// What proofs and samples may download in a month.
    pub budget_bytes: u64,
    /// Requests that get an object.
    pub reads: u64,
    /// All other requests, which cost about ten times as much.
    pub writes: u64,
}

pub(super) fn to_schema(info: &BucketInfo) -> schema::Bucket {
    let usage = info.usage;
    schema::Bucket {
        address: info.address.clone(),
        tender: info.tender.0.to_vec(),
        whole: info.whole,
        lock_ms: info.lock_ms,
        locked_until: info.locked_until,
        problem: info.problem.clone().unwrap_or_default(),
        unknown: info.unknown_bytes,
        usage: Some(schema::BucketUsage {
            month: usage.month,
            stored: usage.stored_bytes,
            downloaded: usage.downloaded_bytes,
            checked: usage.checked_bytes,
            budget: usage.budget_bytes,
            reads: usage.reads,
            writes: usage.writes,
        }),
    }
}

pub(super) fn from_schema(bucket: schema::Bucket) -> Result<BucketInfo, RecordError> {
    within(bucket.address.len(), limit::ADDRESS_BYTES, "address")?;
    within(bucket.problem.len(), limit::PROBLEM_BYTES, "problem")?;
    let usage = bucket.usage.unwrap_or_default();
    Ok(BucketInfo {
        address: bucket.address,
        tender: NodeId::from_slice(&bucket.tender)?,
        whole: bucket.whole,
        lock_ms: bucket.lock_ms,
        locked_until: bucket.locked_until,
        problem: Some(bucket.problem).filter(|problem| !problem.is_empty()),
        unknown_bytes: bucket.unknown,
        usage: BucketUsage {
            month: usage.month,
            stored_bytes: usage.stored,
            downloaded_bytes: usage.downloaded,
            checked_bytes: usage.checked,
            budget_bytes: usage.budget,
            reads: usage.reads,
            writes: usage.writes,
        },
    })
}
