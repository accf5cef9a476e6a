//! Shards made out of others of the same roll, without any key: what repair, growth and a new coding come to.
//!
//! k shards are read stripe by stripe from wherever they are, here or at other nodes, each unit verified before it is
//! decoded; the new shards go to drafts on this node's volumes, are checked against the roll's sealed hash (and against
//! the hashes that the coding's record promises), and only then made durable. Those that are meant for other nodes are
//! staged here; their volumes pull them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use safelight_common::blocking;
use safelight_core::code::{FinishedShard, unit_for};
use safelight_core::event::{Event, Made, Remake};
use safelight_core::ingest::CodingPlan;
use safelight_core::place::stage;
use safelight_core::restore::Rebuilder;
use safelight_core::seal::WrappedKey;
use safelight_drive::FsVolume;
use safelight_proto::id::{Hash, LibraryId, VolumeId};
use safelight_proto::record::{Body, Coding, Layout, Roll};
use safelight_proto::shard::Geometry;

use super::bucket::Parts;
use crate::context::Engine;
use crate::fetch::{Fault, Feed, ReadPriority, Source, Spans, open, roll_sources};
use crate::transfer::{CarryError, set_aside};
use crate::writer::{Draft, Drafts, make_durable, remove_shards};

/// Sources that fail are left out of the next attempt; so many attempts are made.
const ATTEMPTS: usize = 4;

/// Makes what is asked for and tells the core.
pub async fn remake(engine: Arc<Engine>, remake: Remake) {
    let roll = remake.roll;
    let outcome = try_remake(&engine, &remake).await;
    match &outcome {
        Ok(made) => tracing::info!(%roll, shards = made.shards.len(), "shards were made again"),
        Err(why) => tracing::info!(%roll, "shards could not be made yet: {why}"),
    }
    engine.core.tell(Event::Remade { roll, outcome }).await;
}

async fn try_remake(engine: &Arc<Engine>, remake: &Remake) -> Result<Made, String> {
    let roll = remake.roll;
    let mut bad: BTreeSet<(VolumeId, Hash)> = BTreeSet::new();
    for _ in 0..ATTEMPTS {
        let known =
            engine.core.ask(move |node| roll_sources(node, &roll)).await.map_err(|e| e.to_string())?;
        let known = known.ok_or("the roll is not known here yet")?;
        let may = |source: &Source| {
            source.within_reach && !source.lost && !bad.contains(&(source.volume, source.hash))
        };
        let Some((from, chosen)) = known.choose(may) else { return Err(known.shortfall(may, &[]).into()) };
        let (geometry, chosen) = (from.geometry, chosen.into_iter().cloned().collect::<Vec<Source>>());
        let rooms = engine.rooms().await.map_err(|error| error.to_string())?;
        let library = engine.library_id;
        let (what, of) = (remake.clone(), known.roll.clone());
        let mut job = blocking(move || Job::new(library, rooms, &what, &of, geometry)).await?;
        if let Some(tended) = &engine.tended {
            job.parts = Some(
                Parts::begin(engine, tended, remake, job.shard_bytes)
                    .await
                    .map_err(|error| error.to_string())?,
            );
        } else if job.drafts.is_empty() && !remake.lists_new_shards() {
            return Err("no volume of this node has room for the shards to be made".into());
        }
        let spans = Spans::new(geometry, std::iter::once(0..geometry.stripes()));
        let (length, manners) = (geometry.shard_len(), ReadPriority { urgent: remake.urgent, paced: true });
        let opened = chosen.iter().map(|source| open(engine, source, spans.clone(), length, manners));
        let opened = join_all(opened).await;
        let mut feeds = Vec::with_capacity(opened.len());
        let mut faults = Vec::new();
        for (source, feed) in chosen.iter().zip(opened) {
            match feed {
                Ok(feed) => feeds.push(feed),
                Err(fault) => faults.push((source.clone(), fault)),
            }
        }
        if faults.is_empty() {
            let worked = tokio::task::spawn_blocking(move || job.run(feeds)).await;
            match worked.map_err(|error| error.to_string())? {
                Ok(finished) => return settle(remake, &known.roll, finished).await,
                Err(Trouble::Source(number, fault)) => {
                    faults.extend(chosen.get(number).map(|source| (source.clone(), fault)));
                }
                Err(Trouble::Other(why)) => return Err(why),
            }
        }
        for (source, fault) in faults {
            tracing::warn!(of = %source.name, shard = %source.hash, "a shard cannot be read for repair: {fault}");
            if fault == Fault::Damaged
                && source.here
                && let Some(volume) = engine.volumes.get(&source.volume)
            {
                set_aside(engine, &volume, source.hash).await;
            }
            bad.insert((source.volume, source.hash));
        }
    }
    Err("too many of its shards could not be read".into())
}

/// Why a remaking broke off.
enum Trouble {
    /// One of the feeds, by number.
    Source(usize, Fault),
    /// Something that no other source mends.
    Other(String),
}

/// This node's volumes, and the bytes that each of them takes.
type Rooms = BTreeMap<VolumeId, (Arc<FsVolume>, u64)>;

/// One remaking, ready to run on a thread that may block.
struct Job {
    plan: CodingPlan,
    rebuilder: Rebuilder,
    shard_bytes: u64,
    drafts: Drafts,
    /// In place of drafts, on the node of a bucket.
    parts: Option<Parts>,
}

/// New shards in drafts that are not durable yet.
struct Finished {
    plan: CodingPlan,
    drafts: Drafts,
    parts: Option<Parts>,
    shards: Vec<FinishedShard>,
}

impl Job {
    /// Prepares the files of the new shards. Blocks.
    fn new(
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
        Ok(Self { plan, rebuilder, shard_bytes: bytes, drafts, parts: None })
    }

    /// Reads, decodes, codes and writes every stripe.
    fn run(self, mut feeds: Vec<Feed>) -> Result<Finished, Trouble> {
        let Self { plan, mut rebuilder, mut drafts, mut parts, .. } = self;
        let mut write = |index: u8, bytes: &[u8]| match (drafts.get_mut(&index), &mut parts) {
            (Some(draft), _) => draft.write(bytes).map_err(|fault| CarryError::Volume(fault.error)),
            (_, Some(parts)) => Ok(parts.write(index, bytes)?),
            _ => Ok(()),
        };
        for (index, header) in rebuilder.headers() {
            write(index, &header).map_err(other)?;
        }
        while let Some(stripe) = rebuilder.wants() {
            for (number, feed) in feeds.iter_mut().enumerate() {
                feed.advance(stripe, &|| false).map_err(|fault| Trouble::Source(number, fault))?;
            }
            let units: Vec<(u8, &[u8])> = feeds.iter().map(|feed| (feed.index, feed.unit(stripe))).collect();
            rebuilder.stripe(&units, &mut write).map_err(other)?;
        }
        let shards = rebuilder.finish::<std::convert::Infallible>().map_err(other)?;
        for shard in &shards {
            write(shard.id.index, &shard.trailer).map_err(other)?;
        }
        Ok(Finished { plan, drafts, parts, shards })
    }
}

fn other(why: impl ToString) -> Trouble {
    Trouble::Other(why.to_string())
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
async fn settle(remake: &Remake, roll: &Roll, finished: Finished) -> Result<Made, String> {
    let Finished { plan, drafts, parts, shards } = finished;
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
    let length = shards.first().map_or(0, |shard| shard.tree.len());
    let kept = make_durable(drafts, &shards, &plan).await.map_err(|fault| fault.error.to_string())?;
    let mut bodies = Vec::new();
    if hashes.len() > remake.known.len() {
        if hashes.len() < remake.layout.len() {
            remove_shards(&kept).await;
            return Err("a shard of the new layout was not made".into());
        }
        let (roll, coding) = (remake.roll, remake.coding);
        let (k, unit) = (plan.k, plan.unit);
        bodies.push(Body::Coding(Coding { roll, coding, k, unit, shard_bytes: length, shards: hashes }));
        bodies.push(Body::Layout(Layout { roll, coding, volumes: remake.layout.clone(), levels: false }));
    }
    let shards = kept.into_iter().map(|(volume, shard)| (volume.id(), shard)).collect();
    Ok(Made { bodies, shards })
}
