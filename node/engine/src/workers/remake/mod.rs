//! Shards made out of others of the same roll, without any key: what repair, growth and a new coding come to.
//!
//! k shards are read stripe by stripe from wherever they are, here or at other nodes, each unit verified before it is
//! decoded; the new shards go to drafts on this node's volumes, are checked against the roll's sealed hash (and against
//! the hashes that the coding's record promises), and only then made durable. Those that are meant for other nodes are
//! staged here; their volumes pull them.

mod job;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::ops::Range;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

use futures::future::join_all;
use safelight_common::blocking;
use safelight_core::event::{Distance, Event, Made, Remake, Shard};
use safelight_core::restore::RebuildError;
use safelight_proto::id::{CodingId, Hash, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::shard::Geometry;

pub use self::job::Stripe;
use self::job::{Job, Trouble, settle};
use super::bucket::Parts;
use crate::context::Engine;
use crate::fetch::originals::Resealer;
use crate::fetch::{Fault, Feed, Proof, ReadPriority, RollSources, Source, Spans, open, roll_sources};
use crate::transfer::unreadable::recheck;

/// Sources that fail are left out of the next attempt; so many attempts are made, and one more after a passing fault.
const ATTEMPTS: usize = 4;
const RECONNECTING: Duration = Duration::from_secs(2);
const STOPPED: &str = "it was stopped";

/// A feeder that has given less than so many bytes a second, after this time, is given up for the shard's own holder.
const SLOWEST_FEEDER: (u64, Duration) = (64_000, Duration::from_secs(300));

/// Hears how many bytes of the roll are done, and says whether to go on.
pub type Watch = Arc<dyn Fn(u64) -> bool + Send + Sync>;

/// Makes what is asked for and tells the core.
pub async fn remake(engine: Arc<Engine>, mut remake: Remake) {
    let roll = remake.roll;
    let _alone = engine.transfers.remaking(roll).await;
    let for_a_restore = shards_for_a_restore(&engine, &remake).await.unwrap_or_default();
    remake.make.extend(&for_a_restore);
    remake.make.sort_unstable();
    let originals = originals_of(&engine, &remake).await;
    let has_originals = originals.is_some();
    let mut outcome = try_remake(&engine, &remake, originals).await;
    // Only the roll's sealed hash shows whether its catalog told the truth about them.
    if has_originals
        && outcome.as_ref().is_err_and(|why| *why == RebuildError::<Infallible>::WrongStream.to_string())
    {
        outcome = try_remake(&engine, &remake, None).await;
    }
    if let Ok(made) = &mut outcome {
        // As results of the repair they would count as staged for their holders, which have them, and be freed at once.
        let is_for_a_restore = |shard: &Shard| for_a_restore.iter().any(|(index, _)| *index == shard.index);
        let kept = Vec::from_iter(made.shards.extract_if(.., |(_, shard)| is_for_a_restore(shard)));
        if !kept.is_empty() {
            engine.core.tell(Event::Brought(kept)).await;
        }
    }
    match &outcome {
        Ok(_) if remake.within.is_some() => {}
        Ok(made) => tracing::info!(%roll, shards = made.shards.len(), "shards were made again"),
        Err(why) => tracing::info!(%roll, "shards could not be made yet: {why}"),
    }
    engine.core.tell(remake.ended(outcome)).await;
}

/// After a recovery, the further shards with which the roll can be read from this computer. A restore that comes after the repair
/// would have to download them again. They leave enough room for all other repairs.
async fn shards_for_a_restore(engine: &Engine, remake: &Remake) -> Option<Vec<(u8, VolumeId)>> {
    if remake.within.is_some() || engine.reading_key.is_none() {
        return None;
    }
    let rooms = engine.rooms().await.ok()?;
    let remake = remake.clone();
    let asked = engine.core.ask(move |node| {
        let further = |kept_free: u64| {
            let spare = rooms.iter().map(|(id, (_, room))| (*id, room.saturating_sub(kept_free)));
            let inherited = node.inheritance(&remake.roll, spare.collect())?;
            let mut shards = inherited.make;
            shards.retain(|(index, _)| remake.make.iter().all(|(made, _)| made != index));
            (inherited.coding == remake.coding && !shards.is_empty()).then_some(shards)
        };
        // Summing up the library is slow, and rarely needed.
        further(0)?;
        further(node.manifest().rolls().fold(0, |sum, (roll, _)| sum.saturating_add(roll.bytes)))
    });
    asked.await.ok()?
}

/// Where originals count, and the shards would have to come from another place.
async fn originals_of(engine: &Arc<Engine>, &Remake { roll, .. }: &Remake) -> Option<Resealer> {
    let known =
        engine.core.ask(move |node| node.manifest().rule(None).originals.then(|| roll_sources(node, &roll)));
    let (known, engine) = (known.await.ok()???, Arc::clone(engine));
    if known.choose(|source| source.within_reach && !source.lost && !source.distance.is_far()).is_some() {
        return None;
    }
    blocking(move || Resealer::of(&engine, &known.roll)).await
}

async fn try_remake(
    engine: &Arc<Engine>,
    remake: &Remake,
    originals: Option<Resealer>,
) -> Result<Made, String> {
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
    remaking.originals = originals;
    let mut bad: BTreeSet<(VolumeId, Hash)> = BTreeSet::new();
    let mut is_first_hiccup = true;
    for _ in 0..=ATTEMPTS {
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
                recheck(engine, &volume, source.hash).await;
            }
            // Two nodes that have dialled each other lose their connection for a moment.
            if matches!(fault, Fault::Passing(_)) && std::mem::take(&mut is_first_hiccup) {
                tokio::time::sleep(RECONNECTING).await;
                break;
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
    originals: Option<Resealer>,
    /// Gets the stripes as they are read, so that a restore need not read them again.
    pub tap: Option<SyncSender<Stripe>>,
    /// With the coding that it reads.
    job: Option<(CodingId, Job)>,
    /// The sources of the last attempt, the bytes that each gave, and how it failed.
    pub reads: Vec<(Source, u64, Option<Fault>)>,
}

impl<'a> Remaking<'a> {
    pub fn new(engine: &'a Arc<Engine>, remake: Remake, priority: ReadPriority, watch: Watch) -> Self {
        Self { engine, remake, priority, watch, originals: None, tap: None, job: None, reads: Vec::new() }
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
        self.reads = chosen.into_iter().map(|source| (source.clone(), 0, None)).collect();
        while let Some(next) = job.rebuilder.wants() {
            let is_here = |stripe: u64| {
                self.originals.as_ref().is_some_and(|originals| originals.covers(geometry, stripe))
            };
            let end =
                (next..geometry.stripes()).find(|stripe| is_here(*stripe)).unwrap_or(geometry.stripes());
            job = if end == next {
                self.reseal(job, geometry).await?
            } else {
                self.fetch(job, geometry, next..end).await?
            };
            if self.reads.iter().any(|(.., fault)| fault.is_some()) {
                self.job = Some((from.coding, job));
                return Ok(None);
            }
        }
        settle(self.engine, &self.remake, &known.roll, blocking(|| job.finish()).await?).await.map(Some)
    }

    /// Gives `job` the next stripes that the originals cover.
    async fn reseal(&mut self, mut job: Job, geometry: Geometry) -> Result<Job, String> {
        let (mut originals, watch) = (self.originals.take(), Arc::clone(&self.watch));
        let work = move || {
            while let Some(stripe) = job.rebuilder.wants()
                && let Some(sealed) =
                    originals.as_mut().and_then(|originals| originals.stripe(geometry, stripe))
            {
                if !watch(stripe * geometry.stripe_len()) {
                    return Err(STOPPED.to_owned());
                }
                // The first k shards hold the stream as it is.
                job.take(&Vec::from_iter((0..geometry.k).zip(sealed.chunks(geometry.unit as usize))))?;
            }
            Ok((job, originals))
        };
        let (job, originals) = blocking(work).await?;
        self.originals = originals;
        Ok(job)
    }

    /// Gives `job` these stripes from the sources, or notes which has failed.
    async fn fetch(&mut self, mut job: Job, geometry: Geometry, stripes: Range<u64>) -> Result<Job, String> {
        let (engine, priority, end) = (self.engine, self.priority, stripes.end);
        let spans = Spans::new(geometry, [stripes]);
        let opened = join_all(self.reads.iter().map(|(source, ..)| {
            open(engine, source, spans.clone(), geometry.shard_len(), priority, Proof::Hash)
        }))
        .await;
        self.reads
            .iter_mut()
            .zip(&opened)
            .for_each(|((.., fault), feed)| *fault = feed.as_ref().err().cloned());
        let Ok(mut feeds) = opened.into_iter().collect::<Result<Vec<Feed>, Fault>>() else { return Ok(job) };
        let watch = Arc::clone(&self.watch);
        let tap = self.tap.clone();
        let (worked, job, feeds) = blocking(move || {
            let goes_on = |stripe| watch(stripe * geometry.stripe_len());
            (job.run(&mut feeds, end, tap.as_ref(), &goes_on), job, feeds)
        })
        .await;
        self.reads.iter_mut().zip(feeds).for_each(|((_, bytes, _), feed)| *bytes += feed.taken);
        match worked {
            Ok(()) => {}
            Err(Trouble::Source(_, Fault::Stopped)) => return Err(STOPPED.into()),
            Err(Trouble::Source(number, fault)) => self.reads[number].2 = Some(fault),
            Err(Trouble::Other(why)) => return Err(why),
        }
        Ok(job)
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
