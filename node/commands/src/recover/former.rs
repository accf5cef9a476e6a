//! The studios that a recovered computer stands in for.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::{Failure, Reporter, Step, blocking, notice};
use safelight_engine::Engine;
use safelight_engine::resolve::nodes_named;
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

/// Says how to give up each computer that does not answer.
pub(super) async fn advise_on_silent(
    engine: &Engine,
    silent: &[NodeDoc],
    stolen: bool,
    reporter: &Reporter,
) -> Result<(), Failure> {
    for node in silent {
        let id = node.id.chars().take(8).collect();
        let name = node.name.clone();
        let has_namesake = engine.core.ask(move |core| nodes_named(core, &name).len() > 1).await?;
        let (fate, step) = match stolen && node.role == "studio" {
            true => ("the stolen one", Step::RemoveStolen { id }),
            false => {
                ("gone for good", Step::LostNode { node: if has_namesake { id } else { node.name.clone() } })
            }
        };
        reporter.notice(
            notice!(
                "{} at {} does not answer. If it is {}: {}",
                public(&node.name),
                public(&node.site),
                public(&fate),
                step
            )
            .coded(super::notes::SILENT),
        );
    }
    Ok(())
}
