//! A roll being written: plaintext in, shards in drafts on this node's volumes.

use std::sync::Arc;

use bytes::Bytes;
use rand_chacha::ChaCha20Rng;
use safelight_common::{Failure, NodeError, notice};
use safelight_core::code::FinishedShard;
use safelight_core::event::{Event, Shard};
use safelight_core::ingest::{CodingPlan, NewRoll, SealedRoll};
use safelight_core::seal::FreshKey;
use safelight_engine::Engine;
use safelight_engine::driver::Unsettled;
use safelight_engine::writer::{
    Coded, Draft, Drafts, DurableShard, Pipeline, PipelineError, VolumeFault, make_durable, remove_shards,
};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{CodingId, Hash, RollId, VolumeId};
use safelight_proto::record::{self, Body};
use safelight_proto::shard::{Geometry, padded};
use tokio::runtime::Handle;

use super::error::IngestError;
use super::place::Placement;
use super::{Shoot, random_array};

/// Shorter writes are gathered up to this length, so that the sealer is not woken for each small file.
const GATHERED_BYTES: usize = 512 << 10;

/// Why a roll cannot go on.
#[derive(Debug)]
pub enum Fault {
    /// A volume failed: again without it.
    Volume(VolumeFault),
    /// Nothing helps.
    Stop(Failure),
}

impl From<Fault> for Failure {
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Volume(fault) => Self::new(notice!("a drive failed: {}", fault.error.notice())),
            Fault::Stop(failure) => failure,
        }
    }
}

impl From<PipelineError> for Fault {
    fn from(error: PipelineError) -> Self {
        match error {
            PipelineError::Volume(fault) => Self::Volume(fault),
            PipelineError::System(error) => Self::Stop(no_thread(error)),
            PipelineError::Roll(reason) => Self::Stop(broke_off(reason)),
        }
    }
}

/// A roll that is being written. Dropping it leaves nothing behind.
pub struct Stream {
    plan: CodingPlan,
    placement: Placement,
    pipeline: Pipeline,
    position: u64,
    /// The last bytes, which the pipeline does not have yet.
    gathered: Vec<u8>,
}

impl Stream {
    /// A new roll with a new key; its shards' files are made, with the room they need set aside.
    pub fn start(
        engine: &Engine,
        shoot: &Shoot,
        placement: Placement,
        random: &mut ChaCha20Rng,
    ) -> Result<Self, Fault> {
        let key = FreshKey::from_random(random_array(random));
        let sealed =
            NewRoll::new(engine.library_id, RollId(random_array(random)), key, &shoot.reader, random);
        let roll = sealed.map_err(|error| Fault::Stop(broke_off(error)))?;
        let plan = CodingPlan {
            library: engine.library_id,
            roll: roll.roll(),
            wrapped_key: roll.wrapped_key(),
            coding: CodingId(random_array(random)),
            k: placement.k,
            unit: placement.unit,
            indices: (0u8..).take(placement.layout.len()).collect(),
        };
        let mut drafts = Drafts::new();
        for (index, volume) in (0u8..).zip(&placement.staged) {
            let Some(volume) = volume else { continue };
            let fault = |error| Fault::Volume(VolumeFault { volume: volume.id(), error });
            let draft = volume.draft(placement.shard_bytes).map_err(fault)?;
            drafts.insert(index, Draft { volume: Arc::clone(volume), draft });
        }
        let pipeline = Pipeline::start(roll, &plan, drafts)?;
        Ok(Self { plan, placement, pipeline, position: 0, gathered: Vec::new() })
    }

    pub fn roll(&self) -> RollId {
        self.plan.roll
    }

    /// Where the next byte stands.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Bytes of files that it still takes.
    pub fn room(&self) -> u64 {
        self.placement.size.data.saturating_sub(self.position())
    }

    /// Bytes that its catalog may have.
    pub fn catalog_room(&self) -> u64 {
        self.placement.size.catalog
    }

    /// Adds bytes that it has room for. After an error the stream is of no more use.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), Fault> {
        self.take_room(bytes.len())?;
        self.gathered.extend_from_slice(bytes);
        if self.gathered.len() < GATHERED_BYTES { Ok(()) } else { self.send_gathered() }
    }

    /// The same without a copy.
    pub fn write_shared(&mut self, bytes: Bytes) -> Result<(), Fault> {
        if bytes.len() < GATHERED_BYTES {
            return self.write(&bytes);
        }
        self.take_room(bytes.len())?;
        self.send_gathered()?;
        Ok(self.pipeline.send(bytes)?)
    }

    fn take_room(&mut self, bytes: usize) -> Result<(), Fault> {
        if bytes as u64 > self.room() {
            return Err(Fault::Stop(broke_off("it grew while it was read")));
        }
        self.position += bytes as u64;
        Ok(())
    }

    fn send_gathered(&mut self) -> Result<(), Fault> {
        if !self.gathered.is_empty() {
            self.pipeline.send(std::mem::take(&mut self.gathered).into())?;
        }
        Ok(())
    }

    /// Seals the catalog, and makes every shard durable.
    pub fn finish(mut self, shoot: &Shoot, catalog: &Catalog, runtime: &Handle) -> Result<Written, Fault> {
        self.send_gathered()?;
        let Self { plan, placement, pipeline, .. } = self;
        let Coded { sealed, shards, drafts } = pipeline.finish(catalog)?;
        let kept = runtime.block_on(make_durable(drafts, &shards, &plan)).map_err(Fault::Volume)?;
        Ok(Written::new(shoot, catalog, &plan, &placement, sealed, &shards, kept))
    }
}

fn broke_off(reason: impl std::fmt::Display) -> Failure {
    NodeError::broke_off("writing photos to the drives", reason).into()
}

pub(super) fn no_thread(error: std::io::Error) -> Failure {
    Failure::caused(error, |reason| NodeError::System { reason })
}

/// A roll whose shards are durable, and which nobody has been told of.
pub struct Written {
    pub roll: record::Roll,
    coding: record::Coding,
    layout: record::Layout,
    shards: Vec<DurableShard>,
    /// The sealed catalog.
    catalog_blob: Vec<u8>,
    /// Bytes of all files that it names.
    bytes: u64,
}

impl Written {
    fn new(
        shoot: &Shoot,
        catalog: &Catalog,
        plan: &CodingPlan,
        placement: &Placement,
        sealed: SealedRoll,
        finished: &[FinishedShard],
        shards: Vec<DurableShard>,
    ) -> Self {
        let geometry = Geometry { shape: sealed.shape, k: plan.k, unit: plan.unit };
        let (roll, coding) = (plan.roll, plan.coding);
        let bytes = catalog.entries.iter().map(|entry| entry.bytes).sum();
        Self {
            roll: record::Roll {
                roll,
                shoot: shoot.id,
                shoot_name: shoot.sealed_name.clone(),
                references: catalog.references().into_iter().collect(),
                data_bytes: sealed.shape.data_bytes,
                catalog_bytes: sealed.shape.catalog_bytes,
                sealed_hash: sealed.sealed_hash,
                wrapped_key: plan.wrapped_key.0,
                catalog_hash: Hash::of(&sealed.catalog_blob),
                files: catalog.entries.len() as u64,
                // Everybody gets to see it.
                bytes: padded(bytes),
                replaces: None,
                joins: Vec::new(),
                archive_rank: shoot.archive_rank,
            },
            coding: record::Coding {
                roll,
                coding,
                k: plan.k,
                unit: plan.unit,
                shard_bytes: geometry.shard_len(),
                shards: finished.iter().map(|shard| shard.tree.hash()).collect(),
            },
            layout: record::Layout { roll, coding, volumes: placement.layout.clone(), levels: false },
            shards,
            catalog_blob: sealed.catalog_blob,
            bytes,
        }
    }

    /// Shards that rebuild it, and shards there are.
    pub fn code(&self) -> (u8, usize) {
        (self.coding.k, self.coding.shards.len())
    }

    /// Has it recorded: only now does it count.
    pub async fn record(&self, engine: &Engine) -> Result<(), Failure> {
        // A vault forgets it.
        if engine.has_reading_key() {
            engine.names.measured(self.roll.catalog_hash, self.bytes);
        }
        if let Err(failure) = self.tell(engine).await? {
            // Nobody was told of its shards.
            remove_shards(&self.shards).await;
            return Err(failure);
        }
        let roll = self.roll.roll;
        match engine.core.ask(move |node| node.manifest().roll(&roll).is_some()).await? {
            true => Ok(()),
            // It was removed while it took them in.
            false => Err(IngestError::NotAMember.into()),
        }
    }

    /// Tells the core of it. The inner failure says that the core has not heard of it, for want of room in the home.
    async fn tell(&self, engine: &Engine) -> Result<Result<(), Failure>, Failure> {
        let catalog = self.roll.catalog_hash;
        if let Err(error) = engine.catalogs.keep(&catalog, &self.catalog_blob) {
            let fails = || NodeError::Database { reason: error.to_string() }.into();
            return Ok(Err(engine.home.take_photos().err().unwrap_or_else(fails)));
        }
        let stored = Event::Stored { bodies: self.bodies(), shards: self.shards(), catalog };
        match engine.core.settle(stored).await {
            Ok(()) => Ok(Ok(())),
            Err(refused @ Unsettled::NoRoom) => Ok(Err(refused.into())),
            // It may know of it.
            Err(unsettled) => Err(unsettled.into()),
        }
    }

    /// What is said of it.
    fn bodies(&self) -> Vec<Body> {
        vec![
            Body::from(self.roll.clone()),
            Body::Coding(self.coding.clone()),
            Body::Layout(self.layout.clone()),
        ]
    }

    /// What lies where.
    fn shards(&self) -> Vec<(VolumeId, Shard)> {
        self.shards.iter().map(|(volume, shard)| (volume.id(), *shard)).collect()
    }

    /// Removes its shards again: it never was.
    pub fn undo(self, runtime: &Handle) {
        runtime.block_on(remove_shards(&self.shards));
    }
}
