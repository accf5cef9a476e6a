//! `verify`: every shard of this node's volumes, or of one, read now; then a while for the repairs that follow.

pub mod document;
pub mod error;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures::future::join_all;
use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{
    Failure, Notice, Outcome, Progress, Reporter, Verdict, VolumeName, notice, wall_millis,
};
use safelight_core::event::Shard;
use safelight_core::node::Node;
use safelight_drive::volumes::State;
use safelight_engine::Engine;
use safelight_engine::scrubs::Turn;
use safelight_engine::workers::scrub::{Finding, examine, finish};
use safelight_proto::id::VolumeId;
use safelight_store::db::scrubs::Round;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use self::document::{BadShardDoc, UnverifiedDoc, VerifyDoc};
use self::error::VerifyError;
use crate::action::Action;
use crate::app::App;
use crate::status;
use crate::volumes;

/// Reads and verifies every shard on this node's volumes, or on one of them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Verify {
    /// One volume only.
    #[serde(default)]
    pub volume: Option<VolumeName>,
}

impl Action for Verify {
    type Document = VerifyDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VerifyDoc>, Failure> {
        let engine = &app.engine;
        let (begun, _busy) = (Instant::now(), engine.scrubs.busy());
        let are_originals_sound = self.volume.is_some()
            || safelight_library::originals::check::check_now(&app.library, reporter).await?;
        let (plans, unavailable) = plan(engine, self.volume).await?;
        let found = read_all(engine, &plans, reporter).await?;
        let seconds = begun.elapsed().as_secs_f64();
        let mut bad = Vec::new();
        for (plan, found) in plans.iter().zip(&found) {
            bad.extend(found.bad.iter().map(|shard| (plan.volume, *shard)));
        }
        await_repairs(engine, &bad, reporter).await?;
        let verdict = status::verdict(app).await?;
        let document = document(engine, &plans, &found, unavailable, bad, seconds, verdict).await?;
        Ok(Outcome::judged(
            are_originals_sound && document.bad.is_empty() && document.unverified.is_empty(),
            document,
        ))
    }
}

/// Between two looks at how far it is.
const LOOK: Duration = Duration::from_millis(200);

/// Shards that could not be judged are told one by one up to here.
const MAX_TOLD: usize = 100;

/// A volume to be read, and what it holds.
struct Plan {
    volume: VolumeId,
    path: PathBuf,
    device: String,
    shards: Vec<Shard>,
}

/// What became of it.
#[derive(Default)]
struct Found {
    shards: u64,
    bytes: u64,
    bad: Vec<Shard>,
    unverified: Vec<Notice>,
}

/// How far all of it is.
#[derive(Default)]
struct Tally {
    bytes: AtomicU64,
    shards: AtomicU64,
    bad: AtomicU64,
}

/// What to read; and what cannot be, when nobody asked for it alone.
async fn plan(
    engine: &Arc<Engine>,
    only: Option<VolumeName>,
) -> Result<(Vec<Plan>, Vec<UnverifiedDoc>), Failure> {
    let here = engine.volumes.all();
    let only = match only {
        None => None,
        Some(name) => {
            let (known, name) = (here.clone(), engine.volumes.resolve(name).await);
            let asked = engine.core.ask(move |node| (volumes::find_volume(node, &known, &name), hosts(node)));
            let (volume, hosts) = asked.await?;
            let volume = volume?;
            match here.get(&volume) {
                None => {
                    let host = hosts.get(&volume).map_or("another computer", String::as_str).to_owned();
                    return Err(VerifyError::Elsewhere { host }.into());
                }
                Some((path, State::Unavailable(why))) => {
                    let path = path.display().to_string();
                    return Err(VerifyError::NotThere { path, reason: why.clone() }.into());
                }
                Some(_) => Some(volume),
            }
        }
    };
    let (mut plans, mut unavailable) = (Vec::new(), Vec::new());
    for (volume, (path, state)) in here.into_iter().filter(|(id, _)| only.is_none_or(|only| only == *id)) {
        match state {
            State::Open(open) => {
                let held = move |node: &Node| {
                    node.ledger().get(&volume).map(|held| held.values().copied().collect())
                };
                let shards: Option<Vec<Shard>> = engine.core.ask(held).await?;
                let (shards, device) = (shards.unwrap_or_default(), open.device().identity(None));
                plans.push(Plan { volume, path, device, shards });
            }
            State::Opening => unavailable.push(unverified_doc(volume, &path, "it is being opened")),
            State::Unavailable(reason) => unavailable.push(unverified_doc(volume, &path, &reason)),
        }
    }
    Ok((plans, unavailable))
}

fn unverified_doc(volume: VolumeId, path: &Path, reason: impl Into<Notice>) -> UnverifiedDoc {
    UnverifiedDoc { volume: volume.to_string(), path: path.display().to_string(), reason: reason.into() }
}

/// The name of each volume's node.
fn hosts(node: &Node) -> BTreeMap<VolumeId, String> {
    let named = |(volume, (host, _))| (volume, node.name_of(&host));
    node.manifest().volumes().into_iter().map(named).collect()
}

/// Reads all volumes: those on one drive one after the other, the drives at the same time.
async fn read_all(engine: &Arc<Engine>, plans: &[Plan], reporter: &Reporter) -> Result<Vec<Found>, Failure> {
    let shards = || plans.iter().flat_map(|plan| &plan.shards);
    let (all, bytes) = (shards().count(), shards().map(|shard| shard.bytes).sum());
    let tally = Arc::new(Tally::default());
    let drives: BTreeSet<&str> = plans.iter().map(|plan| plan.device.as_str()).collect();
    let drives = drives.into_iter().map(|drive| {
        let tally = &tally;
        async move {
            let mut found = Vec::new();
            for (at, plan) in plans.iter().enumerate().filter(|(_, plan)| plan.device == drive) {
                found.push((at, read_volume(engine, plan, tally, reporter).await));
            }
            found
        }
    });
    let telling = async {
        loop {
            let read = tally.shards.load(Ordering::Relaxed);
            let bad = match tally.bad.load(Ordering::Relaxed) {
                0 => String::new(),
                bad => format!(", {bad} BAD"),
            };
            reporter.progress(Progress {
                phase: "verifying".into(),
                bytes_done: tally.bytes.load(Ordering::Relaxed),
                bytes_total: Some(bytes),
                note: Some(format!("{read} of {all} pieces{bad}")),
                ..Progress::default()
            });
            tokio::time::sleep(LOOK).await;
        }
    };
    let reading = async { join_all(drives).await.into_iter().flatten().collect::<BTreeMap<usize, Found>>() };
    let found = tokio::select! {
        found = reading => found,
        () = telling => BTreeMap::new(),
    };
    if reporter.is_cancelled() {
        return Err(VerifyError::Interrupted.into());
    }
    Ok(found.into_values().collect())
}

/// Reads one volume, as fast as it goes.
async fn read_volume(engine: &Arc<Engine>, plan: &Plan, tally: &Arc<Tally>, reporter: &Reporter) -> Found {
    let turn: Arc<Turn> = engine.scrubs.turn(plan.volume);
    let mut progress = turn.take().await;
    let (started, mut found) = (wall_millis(), Found::default());
    let cut = CancellationToken::new();
    let _cut = cut.clone().drop_guard();
    for shard in &plan.shards {
        let (worker, tally_of, volume) = (Arc::clone(engine), Arc::clone(tally), plan.volume);
        let (cut, caller) = (cut.clone(), reporter.clone());
        let step = move |bytes| {
            tally_of.bytes.fetch_add(bytes, Ordering::Relaxed);
            !cut.is_cancelled() && !caller.is_cancelled() && worker.volumes.get(&volume).is_some()
        };
        match examine(engine, plan.volume, shard, step).await {
            Ok(Finding::Gone) => continue,
            Ok(Finding::Good) => {}
            Ok(Finding::Bad) => {
                tally.bad.fetch_add(1, Ordering::Relaxed);
                found.bad.push(*shard);
            }
            Ok(Finding::Unread(why)) => {
                found.unverified.push(notice!(
                    "piece {} of {}: {}",
                    public(&shard.index),
                    public(&shard.roll.short()),
                    why
                ));
                continue;
            }
            Ok(Finding::Stopped) => {
                found.unverified.push("the drive was unplugged while it was read".into());
                return found;
            }
            Err(error) => {
                found.unverified.push(Notice::of_error(&error));
                return found;
            }
        }
        tally.shards.fetch_add(1, Ordering::Relaxed);
        found.shards += 1;
        found.bytes += shard.bytes;
    }
    // Shards that stopped counting earlier are not in the plan.
    if let Some(unreadable) = engine.volumes.get(&plan.volume).and_then(|open| open.unreadable()) {
        let pieces = counted(unreadable.shards as u64, "piece", "pieces");
        found.unverified.insert(0, notice!("{} cannot be read: {}", public(&pieces), unreadable.reason));
    }
    let bad = found.bad.len() as u64;
    let ended = wall_millis().max(1);
    let round = Round { started, ended, last: None, shards: found.shards, bytes: found.bytes, bad };
    // All of it was read: the next round by the clock begins in its time after this one.
    if let Err(error) = finish(engine, plan.volume, &round, found.unverified.len() as u64).await {
        tracing::warn!("that a volume was verified could not be written down: {error}");
    }
    (progress.round, progress.loaded) = (Some(round), true);
    found
}

/// Waits until what was found bad stands again where it belongs, as long as the caller likes.
async fn await_repairs(
    engine: &Arc<Engine>,
    bad: &[(VolumeId, Shard)],
    reporter: &Reporter,
) -> Result<(), Failure> {
    let deadline = tokio::time::Instant::now() + reporter.patience();
    while !bad.is_empty() && tokio::time::Instant::now() < deadline && !reporter.is_cancelled() {
        let (asked, count) = (bad.to_vec(), bad.len());
        let (open, awaited) = engine.core.ask(move |node| (still_open(node, &asked), awaited(node))).await?;
        if open == 0 {
            break;
        }
        let mut note = format!("{open} of {count} damaged pieces still to be repaired");
        if !awaited.is_empty() {
            note += &format!("; {} must be turned on", awaited.join(", "));
        }
        let phase = "waiting for repairs".into();
        reporter.progress(Progress { phase, note: Some(note), ..Progress::default() });
        tokio::time::sleep(LOOK).await;
    }
    Ok(())
}

/// Bad shards that belong somewhere and are not there yet.
fn still_open(node: &Node, bad: &[(VolumeId, Shard)]) -> usize {
    bad.iter().filter(|(_, shard)| stands(node, shard) == Some(false)).count()
}

fn stands(node: &Node, shard: &Shard) -> Option<bool> {
    node.stands(&shard.roll, &shard.coding, shard.index)
}

/// Members that would have to come back before what is missing here can be repaired.
fn awaited(node: &Node) -> Vec<String> {
    node.stuck().1.iter().map(|id| node.name_of(id)).collect()
}

async fn document(
    engine: &Arc<Engine>,
    plans: &[Plan],
    found: &[Found],
    mut unverified: Vec<UnverifiedDoc>,
    bad: Vec<(VolumeId, Shard)>,
    seconds: f64,
    verdict: Verdict,
) -> Result<VerifyDoc, Failure> {
    let volumes: BTreeSet<VolumeId> = plans.iter().map(|plan| plan.volume).collect();
    let asked = bad.clone();
    let told = engine.core.ask(move |node| {
        let repaired = asked.iter().filter(|(_, shard)| stands(node, shard) == Some(true)).count();
        let missing = node.wants().filter(|want| volumes.contains(&want.volume)).count();
        let awaited = if missing > 0 { awaited(node) } else { Vec::new() };
        (repaired as u64, missing as u64, awaited)
    });
    let (repaired, missing, awaited) = told.await?;
    let path_of = |volume: &VolumeId| {
        let plan = plans.iter().find(|plan| plan.volume == *volume);
        plan.map(|plan| plan.path.display().to_string()).unwrap_or_default()
    };
    for (plan, found) in plans.iter().zip(found) {
        let reasons = found.unverified.iter().take(MAX_TOLD);
        unverified.extend(reasons.map(|reason| unverified_doc(plan.volume, &plan.path, reason)));
    }
    let bad_shard = |(volume, shard): &(VolumeId, Shard)| BadShardDoc {
        volume: volume.to_string(),
        roll: shard.roll.to_string(),
        index: shard.index,
        path: path_of(volume),
    };
    Ok(VerifyDoc {
        shards: found.iter().map(|found| found.shards).sum(),
        bytes: found.iter().map(|found| found.bytes).sum(),
        bad: bad.iter().map(bad_shard).collect(),
        repaired,
        missing,
        awaited,
        unverified,
        verdict,
        seconds,
    })
}
