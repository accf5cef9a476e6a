//! What keeps this node's shards: a folder on a drive, or a bucket.

use std::sync::Arc;

use safelight_drive::{DriveError, FsVolume};
use safelight_proto::id::{Hash, VolumeId};

use crate::context::{Engine, Tended};

pub(crate) enum Holder {
    Folder(Arc<FsVolume>),
    Bucket(Arc<Tended>),
}

impl Holder {
    /// `None` for a drive that is not open.
    pub(crate) fn of(engine: &Engine, volume: &VolumeId) -> Option<Self> {
        engine.tended.clone().map(Self::Bucket).or_else(|| engine.volumes.get(volume).map(Self::Folder))
    }

    /// The holder of a shard, with the shard's length. A bucket serves before its first listing is over.
    pub(crate) async fn find(engine: &Engine, hash: Hash) -> Option<(Self, u64)> {
        if let Some(tended) = &engine.tended {
            return Some((Self::Bucket(Arc::clone(tended)), tended.bucket.held(hash)?));
        }
        let held = engine.core.ask(move |node| {
            node.ledger().iter().find_map(|(volume, shards)| Some((*volume, shards.get(&hash)?.bytes)))
        });
        let (volume, bytes) = held.await.ok()??;
        Some((Self::of(engine, &volume)?, bytes))
    }

    /// Stops counting a shard. Never blocks.
    pub(crate) fn release(&self, hash: Hash) {
        match self {
            Self::Folder(volume) => volume.release(hash),
            Self::Bucket(tended) => tended.bucket.release(hash),
        }
    }

    pub(crate) async fn remove_released(self, hash: Hash) {
        let Self::Folder(volume) = &self else { return self.forget(hash).await };
        match volume.remove_released(hash).await {
            Ok(()) | Err(DriveError::NotHere(_)) => {}
            Err(error) => {
                tracing::warn!(%hash, "a shard that is no longer needed could not be removed: {error}")
            }
        }
    }

    /// Removes what has come of a shard that never became whole.
    pub(crate) async fn forget(self, hash: Hash) {
        let forgotten = match self {
            Self::Folder(volume) => volume.forget(hash).await.map_err(|error| error.to_string()),
            Self::Bucket(tended) => tended.bucket.forget(hash).await.map_err(|error| error.to_string()),
        };
        if let Err(error) = forgotten {
            tracing::warn!(%hash, "parts of a shard that is no longer wanted could not be removed: {error}");
        }
    }
}
