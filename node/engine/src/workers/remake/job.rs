//! The drafts of new shards, from their first stripe until they are durable.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;

use bytes::Bytes;
use safelight_core::code::{FinishedShard, unit_for};
use safelight_core::event::{Event, Made, Remake};
use safelight_core::ingest::CodingPlan;
use safelight_core::place::stage;
use safelight_core::restore::Rebuilder;
use safelight_core::seal::WrappedKey;
use safelight_drive::FsVolume;
use safelight_proto::id::{Hash, LibraryId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::shard::Geometry;

use crate::context::Engine;
use crate::driver::Unsettled;
use crate::fetch::{Fault, Feed};
use crate::transfer::CarryError;
use crate::workers::bucket::Parts;
use crate::writer::{Draft, Drafts, make_durable};

/// Why a remaking broke off.
pub(super) enum Trouble {
    /// One of the feeds, by number.
    Source(usize, Fault),
    /// Something that no other source mends.
    Other(String),
}

/// This node's volumes, and the bytes that each of them takes.
pub(super) type Rooms = BTreeMap<VolumeId, (Arc<FsVolume>, u64)>;

/// One remaking, ready to run on a thread that may block.
pub(super) struct Job {
    plan: CodingPlan,
    pub rebuilder: Rebuilder,
    pub shard_bytes: u64,
    pub output: Output,
    from: Geometry,
}

/// One stripe of a remaking's sources. Its units have been checked against their shards' hashes.
pub struct Stripe {
    pub geometry: Geometry,
    pub number: u64,
    /// Each with the index of its shard.
    pub units: Vec<(u8, Bytes)>,
}

pub(super) struct Output {
    pub drafts: Drafts,
    /// In place of drafts, on the node of a bucket.
    pub parts: Option<Parts>,
}

impl Output {
    pub fn write(&mut self, index: u8, bytes: &[u8]) -> Result<(), CarryError> {
        match (self.drafts.get_mut(&index), &mut self.parts) {
            (Some(draft), _) => draft.write(bytes).map_err(|fault| CarryError::Volume(fault.error)),
            (_, Some(parts)) => Ok(parts.write(index, bytes)?),
            _ => Ok(()),
        }
    }
}

/// New shards in drafts that are not durable yet.
pub(super) struct Finished {
    plan: CodingPlan,
    output: Output,
    shards: Vec<FinishedShard>,
}

impl Job {
    /// Prepares the files of the new shards. Blocks.
    pub fn new(
        library: LibraryId,
        rooms: Rooms,
        remake: &Remake,
        roll: &Roll,
        from: Geometry,
    ) -> Result<Self, String> {
        let sealed = from.shape.sealed_len();
        let unit = if remake.unit == 0 { unit_for(sealed, remake.k) } else { remake.unit };
        let plan = CodingPlan {
            library,
            roll: remake.roll,
            wrapped_key: WrappedKey(roll.wrapped_key),
            coding: remake.coding,
            k: remake.k,
            unit,
            indices: remake.make.iter().map(|(index, _)| *index).collect(),
        };
        let bytes = Geometry { shape: from.shape, k: remake.k, unit }.shard_len();
        let rebuilder = Rebuilder::new(from, roll.sealed_hash, &plan).map_err(|error| error.to_string())?;
        let mut drafts = Drafts::new();
        for (index, volume) in targets(&rooms, remake, bytes) {
            let draft = volume.draft(bytes).map_err(|error| error.to_string())?;
            drafts.insert(index, Draft { volume, draft });
        }
        Ok(Self { plan, rebuilder, shard_bytes: bytes, output: Output { drafts, parts: None }, from })
    }

    /// Reads, decodes, codes and writes the stripes before `end`, for as long as it `goes_on`. `tap` gets each of them, too.
    pub fn run(
        &mut self,
        feeds: &mut [Feed],
        end: u64,
        tap: Option<&SyncSender<Stripe>>,
        goes_on: &dyn Fn(u64) -> bool,
    ) -> Result<(), Trouble> {
        while let Some(stripe) = self.rebuilder.wants().filter(|stripe| *stripe < end) {
            if !goes_on(stripe) {
                return Err(Trouble::Source(0, Fault::Stopped));
            }
            for (number, feed) in feeds.iter_mut().enumerate() {
                feed.advance(stripe, &|| !goes_on(stripe)).map_err(|fault| Trouble::Source(number, fault))?;
            }
            if let Some(tap) = tap {
                let units = feeds.iter().map(|feed| (feed.index, feed.shared_unit(stripe))).collect();
                // The receiver may have all that it wants.
                let _ = tap.send(Stripe { geometry: self.from, number: stripe, units });
            }
            let units: Vec<(u8, &[u8])> = feeds.iter().map(|feed| (feed.index, feed.unit(stripe))).collect();
            self.take(&units).map_err(Trouble::Other)?;
        }
        Ok(())
    }

    pub fn take(&mut self, units: &[(u8, &[u8])]) -> Result<(), String> {
        self.rebuilder
            .stripe(units, &mut |index, bytes| self.output.write(index, bytes))
            .map_err(|error| error.to_string())
    }

    pub fn finish(self) -> Result<Finished, String> {
        let Self { plan, rebuilder, mut output, .. } = self;
        let shards = rebuilder.finish::<Infallible>().map_err(|error| error.to_string())?;
        for shard in &shards {
            output.write(shard.id.index, &shard.trailer).map_err(|error| error.to_string())?;
        }
        Ok(Finished { plan, output, shards })
    }
}

/// Where each shard is written. Those that find no room are made in a later round, or by another node.
fn targets(rooms: &Rooms, remake: &Remake, bytes: u64) -> BTreeMap<u8, Arc<FsVolume>> {
    let (indexes, wanted): (Vec<u8>, Vec<VolumeId>) = remake.make.iter().copied().unzip();
    let staged = stage(&wanted, bytes, rooms.iter().map(|(id, (_, room))| (*id, *room)), 0, 0);
    indexes
        .into_iter()
        .zip(staged)
        .filter_map(|(index, on)| Some((index, Arc::clone(&rooms[&on?].0))))
        .collect()
}

/// Makes the new shards durable, and says what they are. One that differs from what the coding's record promises is
/// kept from ever counting.
pub(super) async fn settle(
    engine: &Engine,
    remake: &Remake,
    roll: &Roll,
    finished: Finished,
) -> Result<Made, String> {
    let Finished { plan, output: Output { drafts, parts }, shards } = finished;
    if let Some(parts) = parts {
        return parts.finish().await.map_err(|error| error.to_string());
    }
    let hash = |index: u8| shards.iter().find(|shard| shard.id.index == index).map(|shard| shard.tree.hash());
    let differs = |(index, known): &(u8, &Hash)| hash(*index).is_some_and(|made| made != **known);
    if let Some((index, _)) = (0u8..).zip(&remake.known).find(differs) {
        return Err(format!(
            "shard {index} of roll {} came out other than its record says",
            roll.roll.short()
        ));
    }
    let mut hashes = remake.known.clone();
    for index in (0u8..=u8::MAX).skip(hashes.len()) {
        let Some(hash) = hash(index) else { break };
        hashes.push(hash);
    }
    if hashes.len() < remake.layout.len() {
        return Err("a shard of the new layout was not made".into());
    }
    let length = shards.first().map_or(0, |shard| shard.tree.len());
    if let Some(coding) = remake.new_coding(plan.unit, length, hashes) {
        // While the data folder is full the record waits for room. Failing here would download the roll again and again.
        if engine.core.settle(Event::Say(vec![coding.clone()])).await == Err(Unsettled::NoRoom) {
            engine.core.tell(Event::Say(vec![coding])).await;
        }
    }
    let kept = make_durable(drafts, &shards, &plan).await.map_err(|fault| fault.error.to_string())?;
    let bodies = Vec::from_iter(remake.new_layout());
    let shards = kept.into_iter().map(|(volume, shard)| (volume.id(), shard)).collect();
    Ok(Made { bodies, shards })
}
