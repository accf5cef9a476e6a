//! Where transfers differ on the node of a bucket.

use std::time::Instant;

use safelight_bucket::{BucketError, Result, Upload};
use safelight_core::event::Event;
use safelight_drive::Groups;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::message::Response;

use crate::archive;
use crate::context::{Engine, Tended};

/// Begins the upload of a shard, unless it is there. Its roll's records go first: no shard counts that a recovery would not find.
pub(crate) async fn begin(
    engine: &Engine,
    tended: &Tended,
    roll: RollId,
    (hash, bytes): (Hash, u64),
) -> Result<Option<Upload>> {
    if tended.bucket.adopt(hash, bytes, true).await? {
        return tended.bucket.save().await.map(|()| None);
    }
    archive::write_roll(engine, tended, roll).await?;
    let urgency = engine.core.ask(move |node| node.rank(&roll).urgency).await?;
    tended.bucket.upload(hash, bytes, urgency).await.map(Some)
}

/// Answers an audit. An outage gets no answer at all, because a refusal would count as the loss of the shard.
pub(crate) async fn prove(engine: &Engine, tended: &Tended, hash: Hash, groups: &[u64]) -> Option<Response> {
    let proof = tended.bucket.prove(hash, &Groups::from_indexes(groups.iter().copied())).await;
    match heed(engine, tended, hash, proof).await {
        Ok(bytes) => Some(Response::Chunk { total: bytes.len() as u64, bytes }),
        Err(error) => error.is_damage().then(|| Response::Refused(error.to_string())),
    }
}

/// Acts on a read that failed: a damaged or refused shard counts no longer, and the whole bucket is looked at.
pub(super) async fn heed<T>(engine: &Engine, tended: &Tended, hash: Hash, read: Result<T>) -> Result<T> {
    if let Some(error) = read.as_ref().err().filter(|error| !matches!(error, BucketError::Interrupted { .. }))
    {
        tracing::warn!(shard = %hash.short(), "a shard cannot be read from the bucket: {error}");
        if matches!(error, BucketError::SpendingCap { .. }) {
            *tended.capped_at.lock() = Some(Instant::now());
        }
        if error.is_damage() || tended.bucket.held(hash).is_none() {
            engine.core.tell(Event::ShardBad { volume: tended.volume, hash }).await;
        }
        tended.suspicion.raise();
    }
    read
}
