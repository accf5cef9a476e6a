//! The second thread of a roll: codes what the first has sealed, and writes the shards' files.
//!
//! At most three batches of some 10 MiB are about: one being filled, one on its way, one being coded.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

use futures::future::join_all;
use safelight_core::code::FinishedShard;
use safelight_core::event::Shard;
use safelight_core::ingest::{CodingPlan, RollCoder, SealedBatch};
use safelight_drive::{DriveError, FsVolume, ShardDraft};
use safelight_proto::id::{Hash, VolumeId};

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

/// The thread has ended, because a volume failed: [`Writer::end`] says which.
#[derive(Debug)]
pub struct Ended;

/// Handle of the thread that codes and writes a roll. Dropping it removes the drafts.
pub struct Writer {
    batches: Option<SyncSender<SealedBatch>>,
    buffers: Receiver<Vec<u8>>,
    thread: Option<JoinHandle<Result<(RollCoder, Drafts), VolumeFault>>>,
}

impl Writer {
    /// Starts the thread.
    pub fn start(coder: RollCoder, drafts: Drafts) -> std::io::Result<Self> {
        let (batches, incoming) = sync_channel(1);
        let (used, buffers) = sync_channel(3);
        let work = move || code(coder, drafts, &incoming, &used);
        let thread = std::thread::Builder::new().name("coder".into()).spawn(work)?;
        Ok(Self { batches: Some(batches), buffers, thread: Some(thread) })
    }

    /// Hands a batch over, and gives memory for another.
    pub fn send(&mut self, batch: SealedBatch) -> Result<Vec<u8>, Ended> {
        let batches = self.batches.as_ref().ok_or(Ended)?;
        batches.send(batch).map_err(|_| Ended)?;
        Ok(self.buffers.try_recv().unwrap_or_default())
    }

    /// Waits until everything is written. After [`Ended`] it tells why.
    pub fn end(mut self) -> Result<(RollCoder, Drafts), VolumeFault> {
        self.batches = None;
        let thread = self.thread.take().expect("it is taken here and in drop alone");
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.batches = None;
        if let Some(thread) = self.thread.take() {
            // Drafts are gone when this returns; what became of them is of no interest any more.
            drop(thread.join());
        }
    }
}

fn code(
    mut coder: RollCoder,
    mut drafts: Drafts,
    incoming: &Receiver<SealedBatch>,
    used: &SyncSender<Vec<u8>>,
) -> Result<(RollCoder, Drafts), VolumeFault> {
    for batch in incoming {
        coder.push(&batch, &mut |index, unit| match drafts.get_mut(&index) {
            Some(draft) => draft.write(unit),
            None => Ok(()),
        })?;
        // A buffer that nobody waits for is let go.
        let _ = used.try_send(batch.into_buffer());
    }
    Ok((coder, drafts))
}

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
