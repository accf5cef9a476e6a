//! The drafts of a roll's shards, and how they become durable.

mod pipeline;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::join_all;
use safelight_core::code::FinishedShard;
use safelight_core::event::Shard;
use safelight_core::ingest::CodingPlan;
use safelight_drive::{DriveError, FsVolume, ShardDraft};
use safelight_proto::id::{Hash, VolumeId};

pub use self::pipeline::{Coded, Pipeline, PipelineError};

/// A volume that failed.
#[derive(Debug)]
pub struct VolumeFault {
    pub volume: VolumeId,
    pub error: DriveError,
}

/// One shard, on its way to a file.
pub struct Draft {
    pub volume: Arc<FsVolume>,
    /// The file.
    pub draft: ShardDraft,
}

impl Draft {
    /// Appends bytes.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), VolumeFault> {
        let fault = |error| VolumeFault { volume: self.volume.id(), error };
        self.draft.write_all(bytes).map_err(fault)
    }
}

/// The drafts of a roll, by the index of the shard.
pub type Drafts = BTreeMap<u8, Draft>;

/// A shard that lies durably on a volume.
pub type DurableShard = (Arc<FsVolume>, Shard);

/// What one volume is to make durable.
type OnVolume = (Arc<FsVolume>, Vec<Shard>, Vec<(ShardDraft, Hash)>);

/// Finishes the drafts of all volumes at once. When one fails, the others' shards are removed again.
pub async fn make_durable(
    drafts: Drafts,
    finished: &[FinishedShard],
    plan: &CodingPlan,
) -> Result<Vec<DurableShard>, VolumeFault> {
    let mut by_volume: BTreeMap<VolumeId, OnVolume> = BTreeMap::new();
    for (index, Draft { volume, draft }) in drafts {
        let Some(made) = finished.iter().find(|shard| shard.id.index == index) else { continue };
        let (hash, bytes) = (made.tree.hash(), made.tree.len());
        let shard = Shard { hash, bytes, roll: plan.roll, coding: plan.coding, index, staged: false };
        let slot = by_volume.entry(volume.id()).or_insert_with(|| (volume, Vec::new(), Vec::new()));
        slot.1.push(shard);
        slot.2.push((draft, hash));
    }
    let all = by_volume.into_values().map(|(volume, shards, drafts)| async move {
        let outcomes = volume.finish(drafts).await;
        let pair = |(shard, outcome): (Shard, Result<_, _>)| (Arc::clone(&volume), shard, outcome);
        shards.into_iter().zip(outcomes).map(pair).collect::<Vec<_>>()
    });
    let (mut kept, mut fault) = (Vec::new(), None);
    for (volume, shard, outcome) in join_all(all).await.into_iter().flatten() {
        match outcome {
            // The proof names what was proven: nothing else counts.
            Ok(durable) if durable.hash() == shard.hash && durable.len() == shard.bytes => {
                kept.push((volume, shard));
            }
            Ok(durable) => {
                let error = DriveError::ReadBack { expected: shard.hash, got: durable.hash() };
                fault = Some(VolumeFault { volume: volume.id(), error });
            }
            Err(error) => fault = Some(VolumeFault { volume: volume.id(), error }),
        }
    }
    match fault {
        None => Ok(kept),
        Some(fault) => {
            remove_shards(&kept).await;
            Err(fault)
        }
    }
}

/// Removes shards that nobody was told of.
pub async fn remove_shards(kept: &[DurableShard]) {
    for (volume, shard) in kept {
        if let Err(error) = volume.remove(shard.hash).await {
            tracing::warn!(volume = %volume.id(), shard = %shard.hash, "an unfinished roll's shard stays behind: {error}");
        }
    }
}
