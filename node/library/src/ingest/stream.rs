//! A roll being written: plaintext in, shards in drafts on this node's volumes.

use std::sync::Arc;

use rand_chacha::ChaCha20Rng;
use safelight_common::{Failure, NodeError, notice};
use safelight_core::code::{FinishedShard, RollEnd};
use safelight_core::event::{Event, Shard};
use safelight_core::ingest::{CodingPlan, FinishError, NewRoll, RollCoder, RollSealer, SealedRoll};
use safelight_core::seal::FreshKey;
use safelight_engine::Engine;
use safelight_engine::driver::Unsettled;
use safelight_engine::writer::{
    Draft, Drafts, DurableShard, Ended, VolumeFault, Writer, make_durable, remove_shards,
};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{CodingId, Hash, RollId, VolumeId};
use safelight_proto::record::{self, Body};
use safelight_proto::shard::{Geometry, padded};
use tokio::runtime::Handle;

use super::error::IngestError;
use super::place::Placement;
use super::{Shoot, random_array};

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

/// A roll that is being written. Dropping it leaves nothing behind.
pub struct Stream {
    plan: CodingPlan,
    placement: Placement,
    sealer: RollSealer,
    /// None once a volume failed.
    writer: Option<Writer>,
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
        let coder = RollCoder::new(&plan).map_err(|error| Fault::Stop(broke_off(error)))?;
        let mut drafts = Drafts::new();
        for ((index, header), volume) in coder.headers().zip(&placement.staged) {
            let Some(volume) = volume else { continue };
            let fault = |error| Fault::Volume(VolumeFault { volume: volume.id(), error });
            let draft = volume.draft(placement.shard_bytes).map_err(fault)?;
            let mut draft = Draft { volume: Arc::clone(volume), draft };
            draft.write(&header).map_err(Fault::Volume)?;
            drafts.insert(index, draft);
        }
        let sealer = RollSealer::new(roll, plan.stripe_len());
        let writer = Writer::start(coder, drafts)
            .map_err(|error| Fault::Stop(Failure::caused(error, |reason| NodeError::System { reason })))?;
        Ok(Self { plan, placement, sealer, writer: Some(writer) })
    }

    pub fn roll(&self) -> RollId {
        self.plan.roll
    }

    /// Where the next byte stands.
    pub fn position(&self) -> u64 {
        self.sealer.position()
    }

    /// Bytes of files that it still takes.
    pub fn room(&self) -> u64 {
        self.placement.size.data.saturating_sub(self.position())
    }

    /// Bytes that its catalog may have.
    pub fn catalog_room(&self) -> u64 {
        self.placement.size.catalog
    }

    /// Where the next bytes go. Empty when the roll is full.
    pub fn buffer(&mut self) -> &mut [u8] {
        let room = usize::try_from(self.room()).unwrap_or(usize::MAX);
        let buffer = self.sealer.buffer();
        let most = buffer.len().min(room);
        &mut buffer[..most]
    }

    /// Takes the first bytes of [`Self::buffer`]. After an error the stream is of no more use.
    pub fn advance(&mut self, filled: usize) -> Result<(), Fault> {
        let writer = &mut self.writer;
        let mut sink = |batch| writer.as_mut().ok_or(Ended)?.send(batch);
        match self.sealer.advance(filled, &mut sink) {
            Ok(()) => Ok(()),
            Err(Ended) => Err(why_ended(self.writer.take())),
        }
    }

    /// Adds bytes that it has room for.
    pub fn write(&mut self, mut bytes: &[u8]) -> Result<(), Fault> {
        while !bytes.is_empty() {
            let buffer = self.buffer();
            let filled = bytes.len().min(buffer.len());
            if filled == 0 {
                return Err(Fault::Stop(broke_off("it is longer than was foreseen")));
            }
            buffer[..filled].copy_from_slice(&bytes[..filled]);
            self.advance(filled)?;
            bytes = &bytes[filled..];
        }
        Ok(())
    }

    /// Seals the catalog, and makes every shard durable.
    pub fn finish(self, shoot: &Shoot, catalog: &Catalog, runtime: &Handle) -> Result<Written, Fault> {
        let Self { plan, placement, sealer, mut writer } = self;
        let sealed = sealer.finish(catalog, &mut |batch| writer.as_mut().ok_or(Ended)?.send(batch));
        let sealed = match sealed {
            Ok(sealed) => sealed,
            Err(FinishError::Sink(Ended)) => return Err(why_ended(writer)),
            Err(other) => {
                return Err(Fault::Stop(broke_off(other)));
            }
        };
        let Some(writer) = writer else { return Err(why_ended(None)) };
        let (coder, mut drafts) = writer.end().map_err(Fault::Volume)?;
        let shards = coder.finish(&RollEnd { shape: sealed.shape, sealed_hash: sealed.sealed_hash });
        for shard in &shards {
            let Some(draft) = drafts.get_mut(&shard.id.index) else { continue };
            draft.write(&shard.trailer).map_err(Fault::Volume)?;
        }
        let kept = runtime.block_on(make_durable(drafts, &shards, &plan)).map_err(Fault::Volume)?;
        Ok(Written::new(shoot, catalog, &plan, &placement, sealed, &shards, kept))
    }
}

fn broke_off(reason: impl std::fmt::Display) -> Failure {
    NodeError::broke_off("writing photos to the drives", reason).into()
}

fn why_ended(writer: Option<Writer>) -> Fault {
    match writer.map(Writer::end) {
        Some(Err(fault)) => Fault::Volume(fault),
        _ => Fault::Stop(broke_off("it went on after it had failed")),
    }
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
