//! Shards that a drive brings along: those on a drive that comes from another node, or of a pool whose disk came late. Each
//! is read and found to be what its name says before it counts. Nothing is asked of other nodes for that.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::units::counted;
use safelight_common::{Progress, Reporter, timing};
use safelight_core::event::{Event, Shard};
use safelight_core::node::Node;
use safelight_core::place::evaluate_roll;
use safelight_drive::{DriveError, FsVolume, Uncounted};
use safelight_proto::id::{Hash, VolumeId};

use crate::context::Engine;
use crate::driver::Stopped;

/// Longest rest between two shards while others work with the drives.
const REST_MOST: Duration = Duration::from_secs(60);
/// Between two words to whoever waits.
const LOOK: Duration = Duration::from_millis(200);

/// Long enough to read a few shards, so that a command right after a fix of permissions finds them counted.
const RETRY_WAIT: Duration = Duration::from_secs(1);

/// Reads a volume's unreadable shards again if the cause may be gone. Many of them are finished in the background.
pub(crate) async fn retry_unreadable(engine: &Arc<Engine>, volume: &Arc<FsVolume>) {
    let id = volume.id();
    let is_scanning = engine.volumes.intake(&id).is_none_or(|intake| intake.turn.try_lock().is_err());
    if volume.unreadable().is_none() || is_scanning {
        return;
    }
    let volume = Arc::clone(volume);
    let is_due = move || volume.may_be_readable_again(timing().dead_drive_retry);
    if engine.volumes.ask(&id, is_due).await == Some(true) {
        let _ = tokio::time::timeout(RETRY_WAIT, tokio::spawn(take_in(Arc::clone(engine), id))).await;
    }
}

/// Looks for shards on an open volume that are not counted, and takes in those of rolls that are kept.
pub async fn take_in(engine: Arc<Engine>, id: VolumeId) {
    let Some(intake) = engine.volumes.intake(&id) else { return };
    let _turn = intake.turn.lock().await;
    let shards = match find(&engine, id).await {
        Ok(shards) => shards,
        Err(error) => {
            tracing::warn!(volume = %id, "what a volume brought along cannot be looked at: {error}");
            return;
        }
    };
    if shards.is_empty() {
        return;
    }
    tracing::info!(volume = %id, shards = shards.len(), "a volume brought shards along; they are read and then count");
    intake.begin(shards.len() as u64, shards.iter().map(|shard| shard.bytes).sum());
    for shard in shards {
        let since = Instant::now();
        let Some(volume) = engine.volumes.get(&id) else { break };
        if !verify(&engine, &volume, shard).await {
            break;
        }
        drop(volume);
        intake.pass(shard.bytes);
        if engine.scrubs.is_busy() && !intake.is_awaited() {
            tokio::time::sleep(since.elapsed().min(REST_MOST)).await;
        }
    }
    intake.end();
}

/// Reads one shard, which counts from then on if it is whole. Whether the next one is worth a try.
async fn verify(engine: &Engine, volume: &FsVolume, shard: Shard) -> bool {
    // It may have been wanted and found here meanwhile.
    if volume.holds(&shard.hash) || volume.is_released(&shard.hash) {
        return true;
    }
    match volume.adopt(shard.hash).await {
        Ok(durable) => {
            let whole = Shard { bytes: durable.len(), ..shard };
            // Nobody waits for it: should the disk of the home be full, it counts once there is room to write that down.
            engine.core.tell(Event::Brought(vec![(volume.id(), whole)])).await;
            true
        }
        Err(DriveError::Unavailable(_)) => false,
        Err(error) => {
            tracing::warn!(hash = %shard.hash, "a shard that a volume brought along does not count: {error}");
            if matches!(error, DriveError::ReadBack { .. } | DriveError::Damaged(_)) {
                engine.volumes.intake(&volume.id()).inspect(|intake| intake.note_damaged());
            }
            true
        }
    }
}

/// The shards that are on the volume, belong to rolls that are kept, and are not counted: first those of rolls that cannot be
/// read without them.
async fn find(engine: &Engine, id: VolumeId) -> Result<Vec<Shard>, DriveError> {
    let Some(volume) = engine.volumes.get(&id) else { return Ok(Vec::new()) };
    let found = volume.uncounted().await?;
    if found.is_empty() {
        return Ok(Vec::new());
    }
    let mut unwanted: BTreeSet<Hash> = found.iter().map(|file| file.hash).collect();
    let chosen = engine.core.ask(move |node| choose(node, &found)).await.unwrap_or_default();
    for shard in &chosen {
        unwanted.remove(&shard.hash);
    }
    volume.forget_unreadable(unwanted);
    Ok(chosen)
}

fn choose(node: &Node, found: &[Uncounted]) -> Vec<Shard> {
    let topology = node.topology();
    let wanted = |file: &Uncounted| {
        let Uncounted { hash, bytes, ref id } = *file;
        let (roll, _) = node.manifest().roll(&id.roll)?;
        let coding = node.manifest().coding(&id.roll, &id.coding)?;
        // What is in the trash may be taken back, and then need this shard.
        let is_it =
            coding.shards.get(usize::from(id.index)) == Some(&hash) && node.time_left(&id.roll) != Some(0);
        let readable = evaluate_roll(&topology, &node.rule_of(roll), &node.roll_view(roll)).readable;
        let shard = Shard { hash, bytes, roll: id.roll, coding: id.coding, index: id.index, staged: false };
        is_it.then_some((readable, shard))
    };
    let mut chosen: Vec<(bool, Shard)> = found.iter().filter_map(wanted).collect();
    chosen.sort_by_key(|(readable, shard)| (*readable, shard.roll, shard.index));
    chosen.into_iter().map(|(_, shard)| shard).collect()
}

/// Adopts the shards found on a volume, and reports progress. It goes on if the caller leaves.
pub async fn take_in_shards(engine: &Arc<Engine>, id: VolumeId, reporter: &Reporter) -> Result<(), Stopped> {
    let Some(intake) = engine.volumes.intake(&id) else { return Ok(()) };
    let _awaited = intake.awaited();
    let mut reading = tokio::spawn(take_in(Arc::clone(engine), id));
    loop {
        tokio::select! {
            // Only a runtime that ends cancels it.
            ended = &mut reading => {
                tell_of_damage(intake.take_damaged(), reporter);
                return ended.map_err(|_| Stopped);
            }
            () = reporter.cancelled() => return Ok(()),
            () = tokio::time::sleep(LOOK) => {}
        }
        if let Some(course) = intake.course() {
            let (done, all) = (course.shards_done, course.shards);
            reporter.progress(Progress {
                phase: "checking the backup on the drive".into(),
                bytes_done: course.bytes_done,
                bytes_total: Some(course.bytes),
                note: Some(format!("{done} of {all} pieces; this continues in the background")),
                ..Progress::default()
            });
        }
    }
}

fn tell_of_damage(shards: u64, reporter: &Reporter) {
    if shards > 0 {
        reporter.notice(format!(
            "This drive may be failing: {} damaged, and will not be used.",
            counted(shards, "piece on it is", "pieces on it are")
        ));
    }
}
