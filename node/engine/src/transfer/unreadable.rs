//! A failed read is evidence: the shard stops counting until it has been read again.

use safelight_core::event::Event;
use safelight_drive::{DriveAnswer, DriveError, FsVolume};
use safelight_proto::id::Hash;

use super::set_aside;
use crate::context::Engine;
use crate::probes::{Depth, Target};

/// Reads a shard again after a failed read, since the cause may have passed. If that fails too, the shard stops counting.
/// Returns whether it was damaged and has been moved aside.
pub(crate) async fn recheck(engine: &Engine, volume: &FsVolume, hash: Hash) -> bool {
    match volume.verify(hash).await {
        Err(error) if error.is_damage() => set_aside(engine, volume, hash).await,
        Err(error) if error.is_failed_read() => {
            withdraw_unreadable(engine, volume, hash, &error).await;
            false
        }
        _ => false,
    }
}

/// Acts on the error of [`FsVolume::send`], which has verified the whole shard before it reports damage.
pub(super) async fn after_failed_send(engine: &Engine, volume: &FsVolume, hash: Hash, error: &DriveError) {
    if let DriveError::Damaged(damage) = error {
        tracing::warn!("{damage}; it is moved aside");
        set_aside(engine, volume, hash).await;
    } else if error.is_damage() || error.is_failed_read() {
        recheck(engine, volume, hash).await;
    }
}

/// Stops counting a shard that could not be read twice in a row. Its file stays in place.
pub(crate) async fn withdraw_unreadable(engine: &Engine, volume: &FsVolume, hash: Hash, error: &DriveError) {
    // If the whole drive fails, its check finds out whether it has died or is only unplugged.
    let dir = volume.dir().to_owned();
    if engine.volumes.ask(&volume.id(), move || DriveAnswer::reads(&dir)).await != Some(true) {
        return engine.volumes.changed.raise();
    }
    if let Ok(hashes) = volume.mark_unreadable(hash, error).await {
        report(engine, volume, hashes).await;
    }
}

/// Stops counting the shards that this user may not open, if a sample shows that there are any.
pub(crate) async fn check_permissions(engine: &Engine, volume: &FsVolume) {
    if let Ok(hashes) = volume.check_permissions().await {
        report(engine, volume, hashes).await;
    }
}

async fn report(engine: &Engine, volume: &FsVolume, hashes: Vec<Hash>) {
    if hashes.is_empty() {
        return;
    }
    let id = volume.id();
    tracing::warn!(volume = %id, shards = hashes.len(), "shards cannot be read, and do not count until they can");
    engine.core.tell(Event::ShardsUnreadable { volume: id, hashes }).await;
    // The next check of the drive publishes the cause.
    engine.probes.expire(Target::Drive(id, Depth::Presence));
    engine.volumes.changed.raise();
}
