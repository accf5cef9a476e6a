//! The rounds that go by the clock.

use std::collections::VecDeque;
use std::ops::Bound;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, blocking, timing, wall_millis};
use safelight_core::event::{Event, Shard};
use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::record::{Body, Scrubbed};
use safelight_store::StoreError;
use safelight_store::db::scrubs::Round;
use tokio_util::sync::CancellationToken;

use super::examine::{Finding, examine};
use super::pace;
use crate::context::Engine;
use crate::scrubs::{Progress, Turn};
use crate::tasks::{Job, Next, Worker};

/// Longest wait for a round without a look at the clock, which may be set.
const WAIT_MOST: Duration = Duration::from_secs(60);
/// How far a round is, is written down this often,
const SAVE: Duration = Duration::from_secs(30);
/// or after so many shards.
const SAVE_SHARDS: u32 = 256;
/// Shards asked of the core at once.
const AHEAD: usize = 64;
/// A rest is cut into pieces of this length, to hear when it is over.
const NAP: Duration = Duration::from_millis(100);

type Result<T, E = StoreError> = std::result::Result<T, E>;

/// Scrubs one volume while it is open, one shard in each run.
pub struct Scrubber {
    engine: Arc<Engine>,
    volume: VolumeId,
    progress: ScrubProgress,
}

impl Scrubber {
    pub fn new(engine: &Arc<Engine>, volume: VolumeId) -> Self {
        Self { engine: Arc::clone(engine), volume, progress: ScrubProgress::new() }
    }
}

impl Worker for Scrubber {
    const JOB: Job = Job { name: "scrub", activity: "checking stored pieces" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        if self.engine.volumes.get(&self.volume).is_none() {
            self.progress = ScrubProgress::new();
            return Ok(Next::Within(WAIT_MOST));
        }
        let turn = self.engine.scrubs.turn(self.volume);
        let wait = advance(&self.engine, self.volume, &turn, &mut self.progress).await?;
        Ok(if wait.is_zero() { Next::Now } else { Next::Within(wait.min(WAIT_MOST)) })
    }
}

/// What need not outlive the process.
struct ScrubProgress {
    /// When the round was last written down, and how many shards were read since.
    saved: Instant,
    unsaved: u32,
    /// Shards of this round that could not be judged.
    unread: u64,
    /// The shards that come after this one.
    ahead: VecDeque<Shard>,
    after: Option<Hash>,
    /// Bytes from there to the end of the round.
    left: u64,
    /// While it reads: until so many bytes are left.
    sitting: Option<u64>,
    /// When the last sitting began, milliseconds since 1970.
    sat: u64,
}

/// Does the next thing for a volume, and says how long there is nothing to do.
async fn advance(
    engine: &Arc<Engine>,
    volume: VolumeId,
    turn: &Arc<Turn>,
    course: &mut ScrubProgress,
) -> Result<Duration> {
    let mut progress = turn.round.lock().await;
    load(engine, volume, &mut progress).await?;
    let (now, period) = (wall_millis(), engine.scrubs.period());
    let mut round = match progress.round {
        // Whatever lies there now was read back when it was placed: its first turn comes in due time.
        None => {
            return begin(engine, volume, &mut progress, Round { ended: now, ..Round::default() }, now).await;
        }
        Some(round) => Round { started: round.started.min(now), ..round },
    };
    if round.ended > 0 {
        let wait = pace::next_start(&round, period).saturating_sub(now);
        if wait > 0 {
            return Ok(Duration::from_millis(wait));
        }
        course.unread = 0;
        return begin(engine, volume, &mut progress, Round::default(), now).await;
    }
    let Some((shard, left)) = next(engine, volume, round.last, course).await else {
        course.sitting = None;
        round.ended = now.max(1);
        progress.round = Some(round);
        finish(engine, volume, &round, course.unread).await?;
        return Ok(Duration::ZERO);
    };
    if course.sitting.is_some_and(|end| left <= end) {
        course.sitting = None;
        save(engine, volume, &round).await?;
        (course.saved, course.unsaved) = (Instant::now(), 0);
    }
    if let Some(wait) = course.sit_down(&round, left, turn.asked(), now, period) {
        return Ok(wait);
    }
    let found = match examine_paced(engine, volume, turn, &shard).await {
        Ok(found) => found,
        Err(gone) => {
            tracing::info!(%volume, "the scrub waits, nothing on the volume is given up: {gone}");
            save(engine, volume, &round).await?;
            engine.volumes.changed.raise();
            return Ok(timing().drive_check.active);
        }
    };
    match found {
        Finding::Stopped => return Ok(NAP),
        Finding::Unread(why) => {
            tracing::warn!(%volume, shard = %shard.hash.short(), "a shard could not be verified: {why}");
            course.unread += 1;
        }
        Finding::Gone => {}
        Finding::Good | Finding::Bad => {
            round.shards += 1;
            round.bytes += shard.bytes;
            round.bad += u64::from(found == Finding::Bad);
        }
    }
    round.last = Some(shard.hash);
    progress.round = Some(round);
    course.pass(&shard);
    if course.unsaved >= SAVE_SHARDS || course.saved.elapsed() >= SAVE {
        save(engine, volume, &round).await?;
        (course.saved, course.unsaved) = (Instant::now(), 0);
    }
    Ok(Duration::ZERO)
}

/// Reads what the store knows of the round, once.
pub(super) async fn load(engine: &Arc<Engine>, volume: VolumeId, progress: &mut Progress) -> Result<()> {
    if !progress.loaded {
        let store = Arc::clone(&engine.store);
        progress.round = blocking(move || store.scrub(&volume)).await?;
        progress.loaded = true;
    }
    Ok(())
}

async fn begin(
    engine: &Arc<Engine>,
    volume: VolumeId,
    progress: &mut Progress,
    round: Round,
    now: u64,
) -> Result<Duration> {
    let round = Round { started: now, ..round };
    save(engine, volume, &round).await?;
    progress.round = Some(round);
    Ok(Duration::ZERO)
}

/// Writes a round that came to its end, and tells everyone.
pub async fn finish(engine: &Arc<Engine>, volume: VolumeId, round: &Round, unread: u64) -> Result<()> {
    save(engine, volume, round).await?;
    let has_unreadable = engine.volumes.get(&volume).is_some_and(|open| open.unreadable().is_some());
    if round.shards > 0 && unread == 0 && !has_unreadable {
        tracing::info!(%volume, shards = round.shards, bad = round.bad, "every shard was verified");
        let body = Body::Scrubbed(Scrubbed { volume, shards: round.shards, bad: round.bad });
        engine.core.tell(Event::Say(vec![body])).await;
    }
    Ok(())
}

async fn save(engine: &Arc<Engine>, volume: VolumeId, round: &Round) -> Result<()> {
    let (store, round) = (Arc::clone(&engine.store), *round);
    blocking(move || store.set_scrub(&volume, &round)).await
}

/// The first shard of the volume after `last`, and the bytes from there on.
async fn next(
    engine: &Engine,
    volume: VolumeId,
    last: Option<Hash>,
    course: &mut ScrubProgress,
) -> Option<(Shard, u64)> {
    if course.after != last || course.ahead.is_empty() {
        let after = last.map_or(Bound::Unbounded, Bound::Excluded);
        let asked = engine.core.ask(move |node| {
            let shards = node.ledger().get(&volume)?;
            let rest = || shards.range((after, Bound::Unbounded)).map(|(_, shard)| *shard);
            Some((rest().take(AHEAD).collect(), rest().map(|shard| shard.bytes).sum()))
        });
        (course.ahead, course.left) = asked.await.ok().flatten().unwrap_or_default();
        course.after = last;
    }
    Some((*course.ahead.front()?, course.left))
}

impl ScrubProgress {
    fn new() -> Self {
        Self {
            saved: Instant::now(),
            unsaved: 0,
            unread: 0,
            ahead: VecDeque::new(),
            after: None,
            left: 0,
            sitting: None,
            sat: 0,
        }
    }

    /// Begins a sitting if none is going on, or says how long to wait for the next.
    fn sit_down(
        &mut self,
        round: &Round,
        left: u64,
        asked: u64,
        now: u64,
        period: Duration,
    ) -> Option<Duration> {
        if self.sitting.is_some() {
            return None;
        }
        let wait = pace::until_sitting(self.sat, asked, now, period);
        if wait == 0 {
            let portion = pace::portion(left, pace::time_left(round.started, now, period), period);
            (self.sitting, self.sat) = (Some(left.saturating_sub(portion)), now);
        }
        (wait > 0).then(|| Duration::from_millis(wait))
    }

    /// The first of those ahead is done with.
    fn pass(&mut self, shard: &Shard) {
        self.ahead.pop_front();
        self.after = Some(shard.hash);
        self.left = self.left.saturating_sub(shard.bytes);
        self.unsaved += 1;
    }
}

/// Examines a shard, resting after each step, until it is done or a command wants the volume for itself.
async fn examine_paced(
    engine: &Arc<Engine>,
    volume: VolumeId,
    turn: &Arc<Turn>,
    shard: &Shard,
) -> Result<Finding, safelight_drive::DriveError> {
    let cut = CancellationToken::new();
    // The reading is on a thread of its own: it ends with this future.
    let _cut = cut.clone().drop_guard();
    let (worker, turn) = (Arc::clone(engine), Arc::clone(turn));
    let goes_on = move || !cut.is_cancelled() && !turn.is_wanted() && worker.volumes.get(&volume).is_some();
    let (worker, mut since) = (Arc::clone(engine), Instant::now());
    let step = move |_| {
        let end = Instant::now() + pace::rest(since.elapsed(), worker.scrubs.is_busy());
        while goes_on() {
            match end.saturating_duration_since(Instant::now()) {
                Duration::ZERO => {
                    since = Instant::now();
                    return true;
                }
                left => std::thread::sleep(left.min(NAP)),
            }
        }
        false
    };
    examine(engine, volume, shard, step).await
}
