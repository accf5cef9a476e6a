//! Shards made out of others of the same roll, without any key: what repair, growth and a new coding come to.
//!
//! k shards are read stripe by stripe from wherever they are, here or at other nodes, each unit verified before it is
//! decoded; the new shards go to drafts on this node's volumes, are checked against the roll's sealed hash (and against
//! the hashes that the coding's record promises), and only then made durable. Those that are meant for other nodes are
//! staged here; their volumes pull them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use safelight_common::blocking;
use safelight_core::code::{FinishedShard, unit_for};
use safelight_core::event::{Distance, Made, Remake};
use safelight_core::ingest::CodingPlan;
use safelight_core::place::stage;
use safelight_core::restore::Rebuilder;
use safelight_core::seal::WrappedKey;
use safelight_drive::FsVolume;
use safelight_proto::id::{CodingId, Hash, LibraryId, VolumeId};
use safelight_proto::record::{Body, Coding, Layout, Roll};
use safelight_proto::shard::Geometry;

use super::bucket::Parts;
use crate::context::Engine;
use crate::fetch::{Fault, Feed, Proof, ReadPriority, RollSources, Source, Spans, open, roll_sources};
use crate::transfer::{CarryError, set_aside};
use crate::writer::{Draft, Drafts, make_durable, remove_shards};

/// Sources that fail are left out of the next attempt; so many attempts are made.
const ATTEMPTS: usize = 4;

/// A feeder that has given less than so many bytes a second, after this time, is given up for the shard's own holder.
const SLOWEST_FEEDER: (u64, Duration) = (64_000, Duration::from_secs(300));

/// Hears how many bytes of the roll are done, and says whether to go on.
pub type Watch = Arc<dyn Fn(u64) -> bool + Send + Sync>;

/// Makes what is asked for and tells the core.
pub async fn remake(engine: Arc<Engine>, remake: Remake) {
    let roll = remake.roll;
    let _alone = engine.transfers.remaking(roll).await;
    let outcome = try_remake(&engine, &remake).await;
    match &outcome {
        Ok(_) if remake.within.is_some() => {}
        Ok(made) => tracing::info!(%roll, shards = made.shards.len(), "shards were made again"),
        Err(why) => tracing::info!(%roll, "shards could not be made yet: {why}"),
    }
    engine.core.tell(remake.ended(outcome)).await;
}

async fn try_remake(engine: &Arc<Engine>, remake: &Remake) -> Result<Made, String> {
    let (Remake { roll, urgent, within, .. }, begun, watched) =
        (remake.clone(), Instant::now(), Arc::clone(engine));
    if within.is_some() {
        engine.home.take_shard(urgent).map_err(|error| error.to_string())?;
    }
    let watch: Watch = Arc::new(move |bytes| {
        let (least, trial) = SLOWEST_FEEDER;
        let is_slow = within.is_some_and(Distance::is_far)
            && begun.elapsed() > trial
            && bytes < least * begun.elapsed().as_secs();
        // Unlike a pull, a repair would have to begin anew, and might never fit into the hours.
        let is_held = if within.is_some() { !watched.gate.is_open() } else { watched.gate.pause().is_some() };
        !is_slow && (urgent || !is_held)
    });
    let mut remaking = Remaking::new(engine, remake.clone(), ReadPriority { urgent, paced: true }, watch);
    let mut bad: BTreeSet<(VolumeId, Hash)> = BTreeSet::new();
    for _ in 0..ATTEMPTS {
        let known =
            engine.core.ask(move |node| roll_sources(node, &roll)).await.map_err(|e| e.to_string())?;
        let known = known.ok_or("the roll is not known here yet")?;
        let may = |source: &Source| {
            source.within_reach
                && !source.lost
                && !bad.contains(&(source.volume, source.hash))
                && within.is_none_or(|within| source.distance <= within)
        };
        if let Some(made) = remaking.attempt(&known, may).await? {
            return Ok(made);
        }
        for (source, _, fault) in std::mem::take(&mut remaking.reads) {
            let Some(fault) = fault else { continue };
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

/// The making of some shards. After a source has failed, the next attempt goes on at the same stripe.
pub struct Remaking<'a> {
    engine: &'a Arc<Engine>,
    remake: Remake,
    priority: ReadPriority,
    watch: Watch,
    /// With the coding that it reads.
    job: Option<(CodingId, Job)>,
    /// The sources of the last attempt, the bytes that each gave, and how it failed.
    pub reads: Vec<(Source, u64, Option<Fault>)>,
}

impl<'a> Remaking<'a> {
    pub fn new(engine: &'a Arc<Engine>, remake: Remake, priority: ReadPriority, watch: Watch) -> Self {
        Self { engine, remake, priority, watch, job: None, reads: Vec::new() }
    }

    pub fn has_begun(&self) -> bool {
        self.job.is_some()
    }

    /// Reads the cheapest sources that it `may`. Returns nothing if one of them has failed.
    pub async fn attempt(
        &mut self,
        known: &RollSources,
        may: impl Fn(&Source) -> bool,
    ) -> Result<Option<Made>, String> {
        let Some((from, chosen)) = known.choose(&may) else { return Err(known.shortfall(may, &[]).into()) };
        let (geometry, begun) = (from.geometry, self.job.take().filter(|(coding, _)| *coding == from.coding));
        let mut job = match begun {
            Some((_, job)) => job,
            None => self.begin(known.roll.clone(), geometry).await?,
        };
        let spans = Spans::new(geometry, job.rebuilder.wants().map(|next| next..geometry.stripes()));
        let (engine, priority, sources) =
            (self.engine, self.priority, Vec::from_iter(chosen.into_iter().cloned()));
        let opened =
            join_all(sources.iter().map(|source| {
                open(engine, source, spans.clone(), geometry.shard_len(), priority, Proof::Hash)
            }))
            .await;
        self.reads = sources
            .into_iter()
            .zip(&opened)
            .map(|(source, feed)| (source, 0, feed.as_ref().err().cloned()))
            .collect();
        if let Ok(mut feeds) = opened.into_iter().collect::<Result<Vec<Feed>, Fault>>() {
            let (watch, stripe_bytes) =
                (Arc::clone(&self.watch), u64::from(geometry.k) * u64::from(geometry.unit));
            let worked;
            (worked, job, feeds) =
                blocking(move || (job.run(&mut feeds, &|stripe| watch(stripe * stripe_bytes)), job, feeds))
                    .await;
            self.reads.iter_mut().zip(feeds).for_each(|((_, bytes, _), feed)| *bytes = feed.taken);
            match worked {
                Ok(()) => {
                    return settle(&self.remake, &known.roll, blocking(|| job.finish()).await?)
                        .await
                        .map(Some);
                }
                Err(Trouble::Source(_, Fault::Stopped)) => return Err("it was stopped".into()),
                Err(Trouble::Source(number, fault)) => self.reads[number].2 = Some(fault),
                Err(Trouble::Other(why)) => return Err(why),
            }
        }
        self.job = Some((from.coding, job));
        Ok(None)
    }

    async fn begin(&mut self, roll: Roll, from: Geometry) -> Result<Job, String> {
        let (engine, remake) = (self.engine, &self.remake);
        let rooms = engine.rooms().await.map_err(|error| error.to_string())?;
        let (library, what) = (engine.library_id, remake.clone());
        let mut job = blocking(move || Job::new(library, rooms, &what, &roll, from)).await?;
        if let Some(tended) = &engine.tended {
            job.output.parts = Some(
                Parts::begin(engine, tended, remake, job.shard_bytes)
                    .await
                    .map_err(|error| error.to_string())?,
            );
        } else if job.output.drafts.is_empty() && !remake.lists_new_shards() {
            return Err("no volume of this node has room for the shards to be made".into());
        }
        blocking(move || {
            let written =
                job.rebuilder.headers().try_for_each(|(index, header)| job.output.write(index, &header));
            written.map(|()| job).map_err(|error| error.to_string())
        })
        .await
    }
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
    output: Output,
}

struct Output {
    drafts: Drafts,
    /// In place of drafts, on the node of a bucket.
    parts: Option<Parts>,
}

impl Output {
    fn write(&mut self, index: u8, bytes: &[u8]) -> Result<(), CarryError> {
        match (self.drafts.get_mut(&index), &mut self.parts) {
            (Some(draft), _) => draft.write(bytes).map_err(|fault| CarryError::Volume(fault.error)),
            (_, Some(parts)) => Ok(parts.write(index, bytes)?),
            _ => Ok(()),
        }
    }
}

/// New shards in drafts that are not durable yet.
struct Finished {
    plan: CodingPlan,
    output: Output,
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
        Ok(Self { plan, rebuilder, shard_bytes: bytes, output: Output { drafts, parts: None } })
    }

    /// Reads, decodes, codes and writes the stripes that are left, for as long as it `goes_on`.
    fn run(&mut self, feeds: &mut [Feed], goes_on: &dyn Fn(u64) -> bool) -> Result<(), Trouble> {
        while let Some(stripe) = self.rebuilder.wants() {
            if !goes_on(stripe) {
                return Err(Trouble::Source(0, Fault::Stopped));
            }
            for (number, feed) in feeds.iter_mut().enumerate() {
                feed.advance(stripe, &|| !goes_on(stripe)).map_err(|fault| Trouble::Source(number, fault))?;
            }
            let units: Vec<(u8, &[u8])> = feeds.iter().map(|feed| (feed.index, feed.unit(stripe))).collect();
            let mut write = |index: u8, bytes: &[u8]| self.output.write(index, bytes);
            self.rebuilder.stripe(&units, &mut write).map_err(|error| Trouble::Other(error.to_string()))?;
        }
        Ok(())
    }

    fn finish(self) -> Result<Finished, String> {
        let Self { plan, rebuilder, mut output, .. } = self;
        let shards = rebuilder.finish::<std::convert::Infallible>().map_err(|error| error.to_string())?;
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
async fn settle(remake: &Remake, roll: &Roll, finished: Finished) -> Result<Made, String> {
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
