//! The studios that a recovered computer stands in for.

use std::sync::Arc;

use safelight_common::blocking;
use safelight_engine::Engine;
use safelight_library::journal::PREDECESSORS;
use safelight_proto::id::NodeId;

use crate::overview::nodes::NodeDoc;

/// Under which the store has the ids of the studios that did not answer during the recovery.
const SILENT: &str = "silent-at-recovery";

/// The photos are back whatever comes of this, so a failure is only logged.
pub(super) async fn note_silent_studios(engine: &Engine, silent: &[NodeDoc]) {
    let ids: Vec<_> =
        silent.iter().filter(|node| node.role == "studio").map(|node| node.id.clone()).collect();
    let store = Arc::clone(&engine.store);
    if let Err(error) = blocking(move || store.keep_document(SILENT, &ids)).await {
        tracing::warn!(%error, "the overview will not ask about the old studio");
    }
}

/// The ids of the studios whose set-up was taken over. Where there was none to take, of those that were silent.
pub fn former_studios(engine: &Engine) -> Vec<String> {
    let replaced: Vec<[u8; 32]> = engine.store.document(PREDECESSORS);
    match replaced.is_empty() {
        true => engine.store.document(SILENT),
        false => replaced.into_iter().map(|id| NodeId(id).to_string()).collect(),
    }
}
