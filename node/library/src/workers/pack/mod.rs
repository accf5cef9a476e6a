//! Packing: the files of a roll of which much is dead are read out of it and written into a new one, without what was
//! deleted.
//!
//! ```text
//! catalog ─▶ outline (what is kept, where it will lie) ─▶ restore's reading ─▶ copy (hashes, ingest's stream) ─▶ record
//! ```
//!
//! Which roll, when and by whom is for the core to say ([`Node::pack_due`]); it does not open catalogs, so it is told here
//! how much of each roll is dead. The new roll is sealed with a key of its own, placed, made durable and read back like
//! any other; nothing of it is on a disk in the clear. What becomes of the old one follows from the new one's record.
//!
//! Small rolls are joined (`join`) and rolls freed of references (`unpin`) in the same way.
//!
//! One roll at a time. It waits while others work with the drives, and outside of hours; a restart begins anew.

mod copy;
mod join;
mod outline;
mod unpin;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, Signal, blocking, catch_panic, timing};
use safelight_core::event::{Event, Measure};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::limit::REFERENCES;
use safelight_proto::record::{Replaced, Roll};
use tokio::runtime::Handle;

use self::copy::Copy;
use self::join::Joiner;
use self::outline::Kept;
use self::outline::Outline;
use crate::index;
use crate::ingest::place::{PlacementContext, Size};
use crate::ingest::stream::{Stream, Written};
use crate::ingest::{Shoot, new_rng};
use crate::restore::passes;
use crate::restore::target::Target;
use crate::restore::work::{Attempt, Work};
use crate::rewrite::shoot_for_replacement;

/// A roll that could not be packed is tried again after this.
const RETRY_INTERVAL: Duration = Duration::from_secs(600);
/// Between two looks for rolls to join: this part of the quarantine, or so many times as long as a look takes.
const TIDY_DIVISOR: u32 = 1800;
const TIDY_FACTOR: u32 = 200;
/// Between two looks whether the hours have begun again.
const HOURS: Duration = Duration::from_secs(5);
/// Bytes that are read in one go: then others have their turn, and the limit of what comes in is kept to.
const CHUNK: u64 = 64 << 20;

/// Packs one roll in each run.
pub struct Packer {
    engine: Arc<Engine>,
    /// The rolls that are left alone for now, with when and why they failed.
    failed: BTreeMap<RollId, (Instant, Failure)>,
    joiner: Joiner,
    rest: Option<Rest>,
}

impl Packer {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self { engine: Arc::clone(engine), failed: BTreeMap::new(), joiner: Joiner::default(), rest: None }
    }
}

impl Worker for Packer {
    const JOB: Job = Job { name: "pack", activity: "freeing the room of deleted photos" };

    fn signals(&self) -> Vec<&Signal> {
        self.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.engine;
        measure(engine).await?;
        self.failed.retain(|_, (at, _)| at.elapsed() < RETRY_INTERVAL);
        let next = Next::Within(engine.period(timing().due_check));
        if engine.scrubs.is_busy() || engine.home.is_full() {
            return Ok(next);
        }
        let skip: BTreeSet<RollId> = self.failed.keys().copied().collect();
        let (due, quarantine) =
            engine.core.ask(move |node| (node.pack_due(&skip), node.settings().quarantine)).await?;
        if let Some((old, left_out)) = due {
            let roll = old.roll;
            tracing::info!(%roll, deleted = left_out.len(), "a roll is packed anew, without what was deleted");
            match catch_panic("packing", pack(engine, old, left_out, None)).await.flatten() {
                Ok(new) => {
                    tracing::info!(%roll, %new, "a roll was packed anew; it goes once the new one is safe");
                    return Ok(next);
                }
                Err(failure) => {
                    tracing::warn!(%roll, "a roll could not be packed anew, it stays as it is: {failure}");
                    self.failed.insert(roll, (Instant::now(), failure));
                }
            }
        } else if self.rest.as_ref().is_none_or(|rest| rest.is_over(Duration::from_millis(quarantine))) {
            self.rest = tidy(engine, &mut self.joiner).await;
        }
        self.failed.values().next().map_or(Ok(next), |(_, failure)| Err(failure.clone()))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().due_check.active
    }
}

/// The pause after a look for rolls to join that brought nothing.
struct Rest {
    since: Instant,
    look_took: Duration,
}

impl Rest {
    fn is_over(&self, quarantine: Duration) -> bool {
        let by_cost = (self.look_took * TIDY_FACTOR).min(6 * RETRY_INTERVAL).min(5 * quarantine);
        self.since.elapsed() >= (quarantine / TIDY_DIVISOR).min(RETRY_INTERVAL).max(by_cost)
    }
}

/// Writes one roll that nobody waits for, if there is a reason to. Gives no rest when it did.
async fn tidy(engine: &Arc<Engine>, joiner: &mut Joiner) -> Option<Rest> {
    let work = async { Ok(joiner.join_next(engine).await? || unpin::unpin_next(engine).await?) };
    let begun = Instant::now();
    match catch_panic("joining", work).await.flatten() {
        Ok(true) => return None,
        Ok(false) => {}
        Err(failure) => tracing::warn!("small or shared rolls stay as they are for now: {failure}"),
    }
    Some(Rest { since: Instant::now(), look_took: begun.elapsed() })
}

/// Tells the core how much is dead of the rolls that it does not know it of. What cannot be read yet is looked at again.
async fn measure(engine: &Arc<Engine>) -> Result<(), Failure> {
    let unmeasured = engine.core.ask(|node| node.unmeasured()).await?;
    if unmeasured.is_empty() {
        return Ok(());
    }
    let worker = Arc::clone(engine);
    let read = move || {
        let measured = unmeasured.into_iter().filter_map(|(roll, hidden, mark)| {
            let catalog = catalog_of(&worker, &roll).ok()?;
            let (of, kept) =
                (outline::bytes(&catalog, |_| true), outline::bytes(&catalog, |p| !hidden.contains(&p)));
            Some((roll.roll, Measure { mark, dead: of - kept, of }))
        });
        measured.collect::<Vec<_>>()
    };
    for (roll, measure) in blocking(read).await {
        engine.core.mention(Event::Measured(roll, measure)).await?;
    }
    Ok(())
}

fn catalog_of(engine: &Engine, roll: &Roll) -> Result<Catalog, Failure> {
    let key =
        engine.reading_key.as_ref().ok_or_else(|| Failure::new("this computer cannot read the library"))?;
    engine.catalogs.catalog(engine.library_id, roll, key).map_err(|error| Failure::new(error.to_string()))
}

/// Makes the new roll and has it recorded. It gets a copy of what its files have in the roll that is to be `freed`.
async fn pack(
    engine: &Arc<Engine>,
    old: Roll,
    left_out: BTreeSet<u32>,
    freed: Option<RollId>,
) -> Result<RollId, Failure> {
    let (worker, roll) = (Arc::clone(engine), old.clone());
    let list = outline::carried_on(old.roll, blocking(move || catalog_of(&worker, &roll)).await?, &left_out);
    let (mut written, catalog) =
        write(engine, &old, list, &Vec::from_iter(freed.into_iter().chain([old.roll]))).await?;
    written.roll.replaces = Some(Replaced { roll: old.roll, left_out });
    record(engine, written, catalog, move |node| node.may_replace(&old.roll)).await
}

/// Writes a roll of the same shoot as one that it is `like`, with this list and the bytes that lie in the `copied` rolls.
async fn write(
    engine: &Arc<Engine>,
    like: &Roll,
    list: Catalog,
    copied: &[RollId],
) -> Result<(Written, Catalog), Failure> {
    let outline =
        Outline::new(list, copied).filter(|outline| outline.catalog.references().len() <= REFERENCES);
    let outline = outline.ok_or_else(|| Failure::new("its list of files is invalid"))?;
    let (shoot, mut stream) = start(engine, like, &outline).await?;
    for (roll, kept) in &outline.sources {
        stream = read(engine, *roll, kept, stream).await?;
    }
    let (catalog, runtime) = (outline.catalog, Handle::current());
    Ok(blocking(move || stream.finish(&shoot, &catalog, &runtime).map(|written| (written, catalog))).await?)
}

async fn record(
    engine: &Arc<Engine>,
    written: Written,
    catalog: Catalog,
    is_of_use: impl FnOnce(&Node) -> bool + Send + 'static,
) -> Result<RollId, Failure> {
    if !engine.core.ask(is_of_use).await? {
        undo(written).await;
        return Err(Failure::new("it is out of date, because its files were deleted or repacked meanwhile"));
    }
    written.record(engine).await?;
    let (worker, new, hash) = (Arc::clone(engine), written.roll.roll, written.roll.catalog_hash);
    if catalog.journal.is_empty() {
        blocking(move || index::enter(&worker, new, hash, &catalog.entries)).await;
    }
    Ok(new)
}

async fn undo(written: Written) {
    let runtime = Handle::current();
    blocking(move || written.undo(&runtime)).await
}

/// The new roll, with the room that it needs on volumes that meet the rule.
async fn start(engine: &Arc<Engine>, old: &Roll, outline: &Outline) -> Result<(Shoot, Stream), Failure> {
    let shoot = shoot_for_replacement(engine, old, &outline.catalog).await?;
    let ground = PlacementContext::now(engine, shoot.rule, &BTreeSet::new()).await?;
    let size = Size { data: outline.bytes, catalog: outline.catalog_bytes };
    let placement = ground
        .sparing(engine, size)
        .await?
        .place_whole(size)
        .ok_or_else(|| Failure::new("there is not enough space to store the remaining files safely"))?;
    let (worker, of) = (Arc::clone(engine), shoot.clone());
    let mut random = new_rng()?;
    let stream = blocking(move || Stream::start(&worker, &of, placement, &mut random)).await;
    Ok((shoot, stream?))
}

/// Reads what is kept of the old roll into the new one, piece by piece.
async fn read(engine: &Arc<Engine>, old: RollId, kept: &Kept, stream: Stream) -> Result<Stream, Failure> {
    // Dropped with this future when the node stops, which ends what still reads.
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    let mut work = Work::new(engine, Target::Nowhere, Vec::new(), &reporter, "packing");
    (work.polite, work.urgent) = (true, false);
    let copy = Copy::new(kept, stream);
    loop {
        let pieces = copy.next(CHUNK);
        if pieces.is_empty() {
            return Ok(copy.finish()?);
        }
        work.give_way().await?;
        while !engine.core.ask(|node| node.settings().within_hours).await? {
            tokio::time::sleep(HOURS).await;
        }
        let into = copy.clone();
        let attempt = work.read(old, |reader| {
            let (runs, _) = passes::runs(reader, pieces);
            (runs, Box::new(move |offset, bytes| into.take(offset, bytes)))
        });
        if let Attempt::Not(obstacle) = attempt.await?
            && !(obstacle.hope && work.pause(obstacle.is_outage).await?)
        {
            return Err(Failure::new(obstacle.why));
        }
        copy.check()?;
    }
}
