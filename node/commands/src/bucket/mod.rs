//! `bucket`: storage buckets as places.

pub mod add;
mod error;

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_bucket::access::{Access, Keys};
use safelight_bucket::marker::{MAX_LOCK_MS, Terms};
use safelight_common::units::counted;
use safelight_common::{Failure, Outcome, Progress, Reporter};
use safelight_core::node::Node;
use safelight_engine::resolve::node_named;
use safelight_engine::workers::bucket::{catch_up, sample, survey, unmended};
use safelight_engine::{Engine, Tended};
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::add::BucketAdd;
use self::error::TendingError;
use crate::action::Action;
use crate::app::App;
use crate::overview::buckets::{self, BucketDoc};

/// The lock that is proposed. It is renewed when 60 days remain.
pub const LOCK_DAYS: u64 = 90;
/// Locks are looked at every few seconds, so a shorter one would run out.
const MIN_LOCK_MS: u64 = 10_000;

/// What is to change of a bucket's terms.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct NewTerms {
    /// Most bytes to store.
    pub capacity: Option<u64>,
    /// For how long nobody can erase what is stored; 0 for no lock.
    pub lock_seconds: Option<u64>,
    /// The bucket alone is to bring everything back.
    pub whole: Option<bool>,
    /// The share of what is stored that is read back in a month.
    pub checks_percent: Option<u8>,
}

impl NewTerms {
    fn applied_to(&self, old: Terms) -> Result<Terms, TendingError> {
        let terms = Terms {
            capacity: self.capacity.unwrap_or(old.capacity),
            lock_ms: self.lock_seconds.map_or(old.lock_ms, |seconds| seconds.saturating_mul(1000)),
            whole: self.whole.unwrap_or(old.whole),
            checks_percent: self.checks_percent.unwrap_or(old.checks_percent),
        };
        let reason = match terms.lock_ms {
            _ if terms.checks_percent > 100 => "the share to check must be between 0 and 100 %",
            0 | MIN_LOCK_MS..=MAX_LOCK_MS => return Ok(terms),
            _ => {
                "a lock must last between 10 seconds and a year. Safelight renews it for as long as it keeps the \
                 photos"
            }
        };
        Err(TendingError::BadTerms { reason })
    }
}

/// `bucket`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BucketsDoc {
    pub buckets: Vec<BucketDoc>,
}

/// Changes the keys or terms of a bucket that this computer looks after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BucketSet {
    /// By name or id.
    pub bucket: String,
    #[serde(default)]
    pub keys: Option<Keys>,
    #[serde(flatten)]
    pub terms: NewTerms,
}

impl Action for BucketSet {
    type Document = BucketsDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<BucketsDoc>, Failure> {
        let id = node_named(&app.engine, &self.bucket).await?;
        let (_, tended) = app
            .engine
            .buckets()
            .into_iter()
            .find(|(node, _)| node.me == id)
            .ok_or(TendingError::NotTendedHere)?;
        let old = tended.bucket.client.access();
        let access = Box::new(Access { keys: self.keys.unwrap_or(old.keys), ..old });
        BucketAdd { access, site: None, name: None, invite: None, terms: self.terms }
            .perform(app, reporter)
            .await
    }
}

/// Lists the buckets that this computer looks after, and reads a sample of each within its budget.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BucketCheck {}

/// `bucket check`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BucketCheckDoc {
    /// Bytes of the sample; zero once the month's budget is spent.
    pub bytes: u64,
    /// Shards that were missing or damaged. They count no longer, and are uploaded again.
    pub bad: u64,
    /// Why a check broke off.
    pub failures: Vec<String>,
    pub buckets: Vec<BucketDoc>,
}

impl Action for BucketCheck {
    type Document = BucketCheckDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<BucketCheckDoc>, Failure> {
        let (mut bytes, mut bad, mut failures) = (0, 0, Vec::new());
        for (node, tended) in
            Some(app.engine.buckets()).filter(|all| !all.is_empty()).ok_or(TendingError::NotTendedHere)?
        {
            reporter.progress(Progress { phase: format!("checking {}", node.name), ..Progress::default() });
            let checked = async {
                let gone = survey(&node, &tended).await?;
                let (read, damaged) = sample(&node, &tended, true).await?;
                bytes += read;
                bad += (gone + damaged).max(unmended(&node, &tended).await?) as u64;
                tended.problem().map_or(Ok(()), Err)
            };
            failures.extend(checked.await.err().map(|error| format!("{}: {error}", node.name)));
            if tended.unmerged().unknown_bytes > 0 {
                failures.push(format!("{}: it holds work that your library does not have", node.name));
            }
            tell_of_damaged_records(&tended, reporter);
            hear_from(&app.engine, &node, reporter).await?;
        }
        Ok(Outcome::judged(
            bad == 0 && failures.is_empty(),
            BucketCheckDoc { bytes, bad, failures, buckets: buckets::all(&app.engine).await? },
        ))
    }
}

/// Opens a bucket that was just added or changed, and returns when its tender knows what it holds.
pub(crate) async fn open(
    tender: &Engine,
    node: &Engine,
    tended: &Tended,
    reporter: &Reporter,
) -> Result<(), Failure> {
    reporter.progress(Progress { phase: "listing what is in the bucket".into(), ..Progress::default() });
    survey(node, tended).await?;
    tell_of_damaged_records(tended, reporter);
    if let Err(error) = catch_up(node, tended).await {
        reporter.notice(format!("The bucket can be read, but not written to: {error}."));
    }
    hear_from(tender, node, reporter).await?;
    await_claim(tender, node, tended).await
}

/// Waits until the tender counts the bucket as `node`'s. The latest record decides, and a former tender may publish one before it
/// hears of the takeover. `node` then claims the bucket again.
async fn await_claim(tender: &Engine, node: &Engine, tended: &Tended) -> Result<(), Failure> {
    const CLAIM_TIMEOUT: Duration = Duration::from_secs(15);
    let volume = tended.volume;
    let host = move |core: &Node| core.manifest().host_of(&volume);
    let begun = Instant::now();
    while tender.core.ask(host).await?.is_some_and(|host| host != node.me) && begun.elapsed() < CLAIM_TIMEOUT
    {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

/// If `leaver` is a bucket that this computer tends, finds out now whether it is out of reach or was taken over.
pub(crate) async fn refresh(tender: &Engine, leaver: Leaver, reporter: &Reporter) -> Result<(), Failure> {
    let mut buckets = tender.buckets().into_iter();
    let found = buckets
        .find(|(node, tended)| [Leaver::Node(node.me), Leaver::Volume(tended.volume)].contains(&leaver));
    if let Some((node, tended)) = found
        && tended.bucket.is_unchanged().await != Ok(true)
    {
        // A failure is in the bucket's record.
        let _ = survey(&node, &tended).await;
        hear_from(tender, &node, reporter).await?;
    }
    Ok(())
}

fn tell_of_damaged_records(tended: &Tended, reporter: &Reporter) {
    let damaged = tended.unmerged().damaged_batches as u64;
    if damaged > 0 {
        let files = counted(damaged, "file of records", "files of records");
        reporter.notice(format!("Left out: {files} in the bucket that cannot be read."));
    }
}

/// Waits until the tender has all that the node of its bucket has said, for as long as more of it comes.
async fn hear_from(tender: &Engine, node: &Engine, reporter: &Reporter) -> Result<(), Failure> {
    let own = |node: &Node| {
        let own = node.manifest().entries().filter(|(_, entry)| entry.author == node.id());
        Vec::from_iter(own.map(|(key, entry)| (key.clone(), entry.hlc)))
    };
    let (mut awaited, mut moved) = (node.core.ask(own).await?, Instant::now());
    while !awaited.is_empty() && moved.elapsed() < reporter.patience() && !reporter.is_cancelled() {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let before = awaited.len();
        let lacking = move |node: &Node| {
            awaited.retain(|(key, said)| node.manifest().get(key).is_none_or(|known| known.hlc < *said));
            awaited
        };
        awaited = tender.core.ask(lacking).await?;
        moved = if awaited.len() < before { Instant::now() } else { moved };
    }
    Ok(())
}
