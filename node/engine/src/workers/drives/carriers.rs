//! Drives that were filled elsewhere and carried here. One can stay as a backup drive.

use std::sync::Arc;

use safelight_common::{Failure, NodeError, blocking};
use safelight_core::node::Node;
use safelight_drive::folder::marker::Marker;
use safelight_proto::id::VolumeId;

use super::check_drives;
use crate::context::Engine;

/// The carriers that are plugged in here, and are on their way nowhere else.
pub fn arrived_carriers(node: &Node) -> Vec<VolumeId> {
    let has_arrived = |id: &VolumeId| node.carried_to(id).is_some() && node.bound_for(id).is_none();
    node.ledger().keys().copied().filter(|id| has_arrived(id) && !node.is_leaving(id)).collect()
}

/// Makes a carrier an ordinary volume, which takes shards from now on.
pub async fn keep_carrier(engine: &Arc<Engine>, id: VolumeId) -> Result<(), Failure> {
    let Some(volume) = engine.volumes.get(&id) else { return Ok(()) };
    let changed = blocking(move || Marker::end_carrying(volume.dir())).await;
    changed.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    Ok(check_drives(engine).await?)
}
