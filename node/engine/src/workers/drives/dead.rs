//! A drive that died or was erased: nothing on it counts any more, so that what it held is made anew elsewhere.

use std::sync::Arc;
use std::time::Instant;

use safelight_common::{blocking, timing};
use safelight_core::event::Event;
use safelight_drive::{DriveError, Unavailable};
use safelight_proto::id::VolumeId;

use super::open;
use crate::context::Engine;
use crate::driver::Stopped;

/// Closes a volume on which nothing can be read, and withdraws all that it held. Only this node's home is written to.
pub async fn give_up(engine: &Arc<Engine>, id: VolumeId, why: Unavailable) -> Result<(), Stopped> {
    let error = DriveError::from(why);
    let store = Arc::clone(&engine.store);
    let shards = blocking(move || store.shards(&id)).await.unwrap_or_else(|error| {
        tracing::error!(volume = %id, "the ledger of a drive that has failed cannot be read: {error}");
        Vec::new()
    });
    if !shards.is_empty() {
        tracing::error!(volume = %id, shards = shards.len(), "a drive has failed, and nothing on it counts any more: {error}");
    }
    engine.core.tell(Event::VolumeDied { volume: id, shards }).await;
    match engine.volumes.get(&id) {
        Some(volume) => open::close(engine, volume, &error).await,
        None => open::miss(engine, id, &error).await,
    }
    // Should it read again then, what is on it is read through and counts anew.
    engine.volumes.set_dead(id, Instant::now() + timing().dead_drive_retry);
    if let Some(word) = engine.core.ask(move |node| node.dead_volume_record(&id)).await? {
        engine.core.mention(Event::Say(vec![word])).await?;
    }
    Ok(())
}
