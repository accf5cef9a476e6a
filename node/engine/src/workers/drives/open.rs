//! Takes drives up and lets go of them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::future::join_all;
use safelight_common::{blocking, timing};
use safelight_core::event::{Event, Shard};
use safelight_drive::{DriveError, FsVolume, LedgerRow, Reconciled, Unavailable};
use safelight_proto::id::{Hash, VolumeId};
use safelight_proto::vocabulary::Role;
use tokio::time::timeout;

use super::fresh::LISTING_TIMEOUT;
use super::{erased, origin, tell};
use crate::context::Engine;
use crate::transfer;

pub(super) fn copy_of(path: &Path, original: String) -> DriveError {
    Unavailable::Copy { path: path.to_owned(), original }.into()
}

/// Opens a volume of this node, unless another node has it in use.
pub(super) async fn take_up(engine: &Arc<Engine>, id: VolumeId, path: PathBuf) {
    if let Err(why) = origin::check(engine, id, &path).await {
        return miss(engine, id, &why).await;
    }
    match user_elsewhere(engine, id, Claim::Remembered).await {
        Some(user) => miss(engine, id, &copy_of(&path, user)).await,
        None => open_now(engine, id, path).await,
    }
}

/// With what right this node has a volume, or wants it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Claim {
    /// Somebody adds it here now.
    Added,
    /// It was added here before.
    Remembered,
    /// It is open here.
    Outranked,
}

/// Names another node that uses this volume: two drives with one id are copies of each other.
pub async fn user_elsewhere(engine: &Arc<Engine>, id: VolumeId, right: Claim) -> Option<String> {
    let started = engine.volumes.started.elapsed() < timing().drive_claim;
    let user = engine.core.ask(move |node| {
        let (host, info) = node.manifest().volume(&id)?;
        let is_studio = |id| node.manifest().members().get(&id).is_some_and(|m| m.role == Role::Studio);
        // A vault may say that it has a drive which a studio has in its hands.
        let outranks = right != Claim::Added && is_studio(node.id()) && !is_studio(host);
        // Nobody is within reach yet who would say that it has it.
        let unheard = right == Claim::Remembered && started && node.counts(&host);
        let uses = host != node.id() && info.absent == 0 && (node.is_near(&host) || unheard);
        (uses && !outranks).then(|| format!("the drive that {} has in use", node.name_of(&host)))
    });
    user.await.ok().flatten()
}

/// Opens a volume that was added, unless it is open by now.
pub async fn open(engine: &Arc<Engine>, id: VolumeId, path: PathBuf) {
    let Some(_turn) = engine.volumes.turn(&id).await else { return };
    if engine.volumes.get(&id).is_none() {
        open_now(engine, id, path).await;
    }
}

/// Opens a volume and tells the core what it holds; or notes why it cannot be opened.
async fn open_now(engine: &Arc<Engine>, id: VolumeId, path: PathBuf) {
    engine.volumes.set_opening(id);
    match try_open(engine, id, &path).await {
        Ok((volume, shards, found)) => {
            tracing::info!(volume = %id, path = %path.display(), shards = shards.len(), "volume open");
            erased::remember(engine, &volume).await;
            tell::note_opened(engine, id).await;
            super::same_drive::forget(engine, id);
            let volume = Arc::new(volume);
            engine.volumes.set_open(id, Arc::clone(&volume));
            engine.core.tell(Event::VolumeOpened { volume: id, shards }).await;
            withdraw_lost(engine, &volume, &found).await;
            let hashes: Vec<Hash> =
                [found.unrecorded, found.partial, found.aside].into_iter().flatten().collect();
            if !hashes.is_empty() {
                engine.core.tell(Event::Unrecorded { volume: id, hashes }).await;
            }
        }
        Err(error) => miss(engine, id, &error).await,
    }
}

/// Stops counting the missing and damaged shards. One that turns up again is read, and counts anew.
async fn withdraw_lost(engine: &Engine, volume: &FsVolume, found: &Reconciled) {
    for hash in &found.missing {
        engine.core.tell(Event::ShardBad { volume: volume.id(), hash: *hash }).await;
    }
    // All at once, so that no verdict counts the last while the first is being moved.
    join_all(found.damaged.iter().map(|hash| transfer::withdraw(engine, volume, *hash))).await;
}

/// Notes why a volume cannot be used now.
pub(super) async fn miss(engine: &Arc<Engine>, id: VolumeId, why: &DriveError) {
    if engine.volumes.set_unavailable(id, why.notice()) {
        tracing::warn!(volume = %id, "a volume is unavailable, nothing on it is given up: {why}");
    }
    tell::absent(engine, id, travels(why), why.is_denied()).await;
}

/// The open volume, what the ledger says it holds, and how its files compare.
async fn try_open(
    engine: &Arc<Engine>,
    id: VolumeId,
    path: &Path,
) -> Result<(FsVolume, Vec<Shard>, Reconciled), DriveError> {
    let store = Arc::clone(&engine.store);
    let Ok(shards) = blocking(move || store.shards(&id)).await else {
        return Err(DriveError::Refused("the ledger of the volume cannot be read"));
    };
    let rows: Vec<LedgerRow> =
        shards.iter().map(|shard| LedgerRow { hash: shard.hash, len: shard.bytes }).collect();
    let (volume, found) = FsVolume::open(path, id, engine.library_id, &rows).await?;
    if !found.missing.is_empty() || !found.damaged.is_empty() {
        tracing::warn!(volume = %id, missing = found.missing.len(), damaged = found.damaged.len(), "shards are gone from a volume");
    }
    Ok((volume, shards, found))
}

/// Closes a volume that cannot be used any more. Its files are waited for by nobody: their drive may keep them.
pub(super) async fn close(engine: &Arc<Engine>, volume: Arc<FsVolume>, why: &DriveError) {
    let id = volume.id();
    // A closed volume is trusted to hold what its ledger says, and its drive may be unplugged before it is opened again.
    if matches!(why, DriveError::Unavailable(Unavailable::LostFiles(_)))
        && let Ok(Ok(lost)) = timeout(LISTING_TIMEOUT, volume.lost_shards()).await
    {
        withdraw_lost(engine, &volume, &lost).await;
    }
    engine.volumes.set_unavailable(id, why.notice());
    engine.core.tell(Event::VolumeGone(id)).await;
    tell::absent(engine, id, travels(why), why.is_denied()).await;
    drop(tokio::spawn(async move { volume.let_go().await }));
}

/// Lets go of a volume on purpose: its files are closed as soon as whoever uses them has heard of it. It is not taken up
/// again before it was unplugged.
pub async fn eject(engine: &Arc<Engine>, volume: Arc<FsVolume>) {
    let _turn = engine.volumes.turn(&volume.id()).await;
    engine.volumes.set_ejected(volume.id(), true);
    close(engine, volume, &Unavailable::Ejected.into()).await;
}

/// Whether a drive that cannot be used has gone on its travels. One that is there and fails has not.
fn travels(why: &DriveError) -> bool {
    use Unavailable::{Ejected, Missing, NotMounted};
    matches!(why, DriveError::Unavailable(Missing(_) | NotMounted(_) | Ejected))
}
