//! What the node of a bucket does by the clock. Every request is paid for, so all of it has a period, and retries slow down.

mod merge;
mod parts;
mod survey;
mod tell;

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use futures::FutureExt;
use safelight_bucket::Result;
use safelight_core::node::Node;
use safelight_proto::id::VolumeId;
use tokio::time::sleep;

pub(crate) use self::parts::Parts;
pub use self::survey::{survey, unmended};
pub use self::tell::describe;
pub(crate) use self::tell::{recall_usage, tell};
use crate::archive;
use crate::context::{Engine, Tended};
use crate::tasks::Tasks;

const ROUND: Duration = Duration::from_secs(2);
/// The marker is read this often.
pub const GLANCE: Duration = Duration::from_secs(60);
/// Everything is listed so many times in a `scrub.period`: daily, as it comes.
pub const SURVEYS_PER_PERIOD: u32 = 30;
/// The pause after trouble doubles up to this; after an outage, which costs nothing to ask about, up to [`GLANCE`].
const MAX_PAUSE: Duration = Duration::from_secs(1800);

pub(crate) fn spawn(tasks: &mut Tasks, engine: &Arc<Engine>, tended: &Arc<Tended>) {
    tasks.spawn("watching a bucket", watch(Arc::clone(engine), Arc::clone(tended)));
    tasks.spawn("writing records into a bucket", keep_archive(Arc::clone(engine), Arc::clone(tended)));
    tasks.spawn("renewing the locks of a bucket", keep_up(Arc::clone(engine), Arc::clone(tended)));
}

fn survey_period(engine: &Engine) -> Duration {
    *engine.scrubs.period.borrow() / SURVEYS_PER_PERIOD
}

async fn count_rolls(engine: &Engine) -> Option<usize> {
    engine.core.ask(|node| node.manifest().rolls().count()).await.ok()
}

/// How many other nodes have ever claimed the bucket.
async fn count_claimants(engine: &Engine, volume: VolumeId) -> Option<usize> {
    let count =
        move |node: &Node| node.manifest().volume_claimants(volume).filter(|id| *id != node.id()).count();
    engine.core.ask(count).await.ok()
}

async fn watch(engine: Arc<Engine>, tended: Arc<Tended>) {
    let (mut pause, volume) = (ROUND, tended.volume);
    loop {
        let rolls = count_rolls(&engine).await;
        let claimants = count_claimants(&engine, volume).await;
        // It tells of its own failure.
        let _ = survey(&engine, &tended).await;
        let surveyed = Instant::now();
        // By the wall clock, which also runs while the computer sleeps.
        let mut glanced = SystemTime::now();
        let mut is_suspect = false;
        while surveyed.elapsed() < survey_period(&engine).max(ROUND) {
            sleep(ROUND).await;
            // A new claimant may have taken the bucket over, even if this node's record is the later one.
            if count_claimants(&engine, volume).await != claimants {
                break;
            }
            let problem = tended.problem();
            if tended.read_problem().is_none() && glanced.elapsed().unwrap_or(GLANCE) >= GLANCE {
                glanced = SystemTime::now();
                is_suspect |= tended.bucket.is_unchanged().await != Ok(true);
            }
            // Only a survey tells whether another member that claims the bucket has taken it over.
            let is_claimed =
                engine.core.ask(move |node| node.manifest().host_of(&volume) != Some(node.id())).await
                    != Ok(false);
            is_suspect |= is_claimed || tended.suspicion.notified().now_or_never().is_some();
            // A vault cannot open the records of unknown work, but a studio that is back may bring them.
            let awaits_records = tended.tender.reading_key.is_none() && tended.unmerged().unknown_bytes > 0;
            is_suspect = is_suspect || awaits_records && count_rolls(&engine).await != rolls;
            if !is_claimed && let Ok(_surveying) = tended.surveying.try_lock() {
                let _ = tell(&engine, &tended, false).await;
            }
            let is_lasting = problem.as_ref().is_some_and(|problem| !problem.is_transient());
            if !is_suspect && problem.is_none() {
                pause = if surveyed.elapsed() > 2 * GLANCE { ROUND } else { pause };
            } else if surveyed.elapsed() >= if is_lasting { pause } else { pause.min(GLANCE) } {
                pause = MAX_PAUSE.min(2 * pause);
                break;
            }
        }
    }
}

/// Whether the bucket is open, and has not been retired and emptied. After that its locks are left to run out.
async fn is_in_use(engine: &Engine, tended: &Tended) -> bool {
    // A survey under way may open it.
    drop(tended.surveying.lock().await);
    let volume = tended.volume;
    let is_in_use = move |node: &Node| {
        node.ledger().contains_key(&volume) && (!node.is_leaving(&volume) || node.is_missed(&volume))
    };
    engine.core.ask(is_in_use).await == Ok(true)
}

async fn keep_archive(engine: Arc<Engine>, tended: Arc<Tended>) {
    let mut written = None;
    while let Ok(known) = engine.core.ask(|node| (node.manifest().version(), node.missing_catalogs())).await {
        let now = Some((known, tended.bucket.changes()));
        if written != now && tended.problem().is_none() {
            let done = async {
                if is_in_use(&engine, &tended).await {
                    archive::write_records(&engine, &tended).await?;
                    archive::write_catalogs(&engine, &tended).await?;
                }
                Ok(())
            };
            written = if logged(done.await) { now } else { None };
        }
        sleep(ROUND).await;
    }
}

async fn keep_up(engine: Arc<Engine>, tended: Arc<Tended>) {
    let (bucket, mut tidied) = (&tended.bucket, None::<Instant>);
    loop {
        let (begun, changes) = (Instant::now(), bucket.changes());
        if is_in_use(&engine, &tended).await {
            logged(bucket.renew_locks().await);
            logged(bucket.sweep().await);
            if tidied.is_none_or(|at| at.elapsed() >= survey_period(&engine)) {
                tidied = Some(Instant::now());
                logged(bucket.end_abandoned_uploads().await);
            }
            if engine.gate.is_open() && !logged(sample(&engine, &tended, false).await.map(drop)) {
                tended.suspicion.notify_one();
            }
        }
        let period = || {
            Some(Duration::from_millis(bucket.terms().lock_ms / 6))
                .filter(|period| !period.is_zero())
                .map_or(GLANCE, |period| period.min(GLANCE))
        };
        sleep(ROUND).await;
        while begun.elapsed() < period() && changes == bucket.changes() {
            sleep(ROUND).await;
        }
    }
}

/// Reads a sample, and withdraws what it finds damaged. Returns the bytes read and the shards withdrawn.
pub async fn sample(engine: &Engine, tended: &Tended, asks: bool) -> Result<(u64, usize)> {
    match tended.bucket.sample(asks).await? {
        0 => Ok((0, 0)),
        bytes => Ok((bytes, survey::withdraw_lost(engine, tended).await?)),
    }
}

/// Writes what is due and renews the locks, for somebody who waits.
pub async fn catch_up(engine: &Engine, tended: &Tended) -> Result<()> {
    archive::write_records(engine, tended).await?;
    tended.bucket.renew_locks().await
}

fn logged(done: Result<()>) -> bool {
    done.inspect_err(|error| tracing::debug!("work on a bucket is put off: {error}")).is_ok()
}
