//! The threads that turn a roll's plaintext into shard files.
//!
//! ```text
//! plaintext ─▶ sealer ─┬─▶ coder of some shards ─▶ their drafts
//!                      └─▶ coder of others ──────▶ their drafts
//! ```
//!
//! Memory: [`QUEUED_CHUNKS`] of plaintext, and at most four sealed batches of about 10 MiB.

use std::fmt::Display;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, SyncSender, channel, sync_channel};
use std::thread::JoinHandle;

use bytes::Bytes;
use safelight_core::code::{FinishedShard, RollEnd};
use safelight_core::ingest::{
    CodingPlan, FinishError, NewRoll, RollCoder, RollSealer, SealedBatch, SealedRoll,
};
use safelight_proto::catalog::Catalog;

use super::{Drafts, VolumeFault};

const QUEUED_CHUNKS: usize = 8;
/// A roll with more shards gives each coder several.
const MAX_CODERS: usize = 4;

#[derive(Debug)]
pub enum PipelineError {
    Volume(VolumeFault),
    /// No thread could be started.
    System(io::Error),
    /// The roll breaks a bound of its format, or was written on after an error.
    Roll(String),
}

impl PipelineError {
    fn roll(reason: impl Display) -> Self {
        Self::Roll(reason.to_string())
    }

    fn already_failed() -> Self {
        Self::roll("it went on after it had failed")
    }
}

type Result<T> = std::result::Result<T, PipelineError>;

/// A whole roll in drafts that are not durable yet.
pub struct Coded {
    pub sealed: SealedRoll,
    /// By their indexes.
    pub shards: Vec<FinishedShard>,
    pub drafts: Drafts,
}

/// Dropping it removes the drafts.
pub struct Pipeline(Stage<Bytes, (RollSealer, Coders)>);

impl Pipeline {
    /// `drafts` are empty, and may lack shards that are only hashed.
    pub fn start(roll: NewRoll, plan: &CodingPlan, drafts: Drafts) -> Result<Self> {
        let mut coders = Coders::start(plan, drafts)?;
        let mut sealer = RollSealer::new(roll, plan.stripe_len());
        let stage = Stage::start("sealer", QUEUED_CHUNKS, move |chunks: Receiver<Bytes>| {
            for chunk in chunks {
                let mut rest = &chunk[..];
                while !rest.is_empty() {
                    let buffer = sealer.buffer();
                    let (now, later) = rest.split_at(rest.len().min(buffer.len()));
                    buffer[..now.len()].copy_from_slice(now);
                    sealer.advance(now.len(), &mut |batch| coders.send(batch))?;
                    rest = later;
                }
            }
            Ok((sealer, coders))
        });
        stage.map(Self)
    }

    /// Appends plaintext. The error may be that of earlier bytes.
    pub fn send(&mut self, chunk: Bytes) -> Result<()> {
        self.0.send(chunk)
    }

    /// Appends the catalog, and waits until all shards are written.
    pub fn finish(mut self, catalog: &Catalog) -> Result<Coded> {
        let (sealer, mut coders) = self.0.end()?;
        let sealed =
            sealer.finish(catalog, &mut |batch| coders.send(batch)).map_err(|error| match error {
                FinishError::Sink(error) => error,
                other => PipelineError::roll(other),
            })?;
        let end = RollEnd { shape: sealed.shape, sealed_hash: sealed.sealed_hash };
        let mut shards = Vec::new();
        let mut drafts = Drafts::new();
        for stage in &mut coders.stages {
            let (coder, own_drafts) = stage.end()?;
            shards.extend(coder.finish(&end));
            drafts.extend(own_drafts);
        }
        shards.sort_by_key(|shard| shard.id.index);
        for shard in &shards {
            write(&mut drafts, shard.id.index, &shard.trailer)?;
        }
        Ok(Coded { sealed, shards, drafts })
    }
}

struct Coders {
    stages: Vec<Stage<Arc<SealedBatch>, (RollCoder, Drafts)>>,
    /// The memory of the batches that all coders are done with.
    spare: Receiver<Vec<u8>>,
}

impl Coders {
    fn start(plan: &CodingPlan, mut drafts: Drafts) -> Result<Self> {
        let (used, spare) = channel();
        let mut stages = Vec::new();
        for first in 0..plan.indices.len().min(MAX_CODERS) {
            let indices = Vec::from_iter(plan.indices.iter().copied().skip(first).step_by(MAX_CODERS));
            let own = Drafts::from_iter(indices.iter().filter_map(|index| drafts.remove_entry(index)));
            let coder =
                RollCoder::new(&CodingPlan { indices, ..plan.clone() }).map_err(PipelineError::roll)?;
            let used = used.clone();
            stages.push(Stage::start("coder", 1, move |batches| code(coder, own, &batches, &used))?);
        }
        Ok(Self { stages, spare })
    }

    /// Returns memory for the next batch.
    fn send(&mut self, batch: SealedBatch) -> Result<Vec<u8>> {
        let copies = std::iter::repeat_n(Arc::new(batch), self.stages.len());
        for (stage, batch) in self.stages.iter_mut().zip(copies) {
            stage.send(batch)?;
        }
        Ok(self.spare.try_recv().unwrap_or_default())
    }
}

fn code(
    mut coder: RollCoder,
    mut drafts: Drafts,
    batches: &Receiver<Arc<SealedBatch>>,
    used: &Sender<Vec<u8>>,
) -> Result<(RollCoder, Drafts)> {
    coder.headers().try_for_each(|(index, header)| write(&mut drafts, index, &header))?;
    for batch in batches {
        coder.push(&batch, &mut |index, unit| write(&mut drafts, index, unit))?;
        if let Some(batch) = Arc::into_inner(batch) {
            // The sealer may have ended.
            let _ = used.send(batch.into_buffer());
        }
    }
    Ok((coder, drafts))
}

fn write(drafts: &mut Drafts, index: u8, bytes: &[u8]) -> Result<()> {
    drafts.get_mut(&index).map_or(Ok(()), |draft| draft.write(bytes).map_err(PipelineError::Volume))
}

/// A thread with a bounded queue. It ends when the queue is closed, or earlier with an error.
struct Stage<Input, Output> {
    running: Option<(SyncSender<Input>, JoinHandle<Result<Output>>)>,
}

impl<Input: Send + 'static, Output: Send + 'static> Stage<Input, Output> {
    fn start(
        name: &str,
        bound: usize,
        work: impl FnOnce(Receiver<Input>) -> Result<Output> + Send + 'static,
    ) -> Result<Self> {
        let (queue, inputs) = sync_channel(bound);
        let thread = std::thread::Builder::new().name(name.into()).spawn(move || work(inputs));
        Ok(Self { running: Some((queue, thread.map_err(PipelineError::System)?)) })
    }

    fn send(&mut self, input: Input) -> Result<()> {
        if self.running.as_ref().is_some_and(|(queue, _)| queue.send(input).is_ok()) {
            return Ok(());
        }
        Err(self.end().err().unwrap_or_else(PipelineError::already_failed))
    }

    fn end(&mut self) -> Result<Output> {
        let (queue, thread) = self.running.take().ok_or_else(PipelineError::already_failed)?;
        drop(queue);
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}

impl<Input, Output> Drop for Stage<Input, Output> {
    fn drop(&mut self) {
        if let Some((queue, thread)) = self.running.take() {
            drop(queue);
            // The drafts have to be gone when this returns, because their room is needed for the next attempt.
            drop(thread.join());
        }
    }
}
