//! Tells the others that a drive or computer is being retired.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_proto::record::{Body, Leaver, Retired};

/// Begins a retirement, or takes it back.
pub(crate) async fn say_retired(engine: &Arc<Engine>, what: Leaver, retired: bool) -> Result<(), Failure> {
    if engine.core.ask(move |node| node.manifest().is_retired(&what)).await? != retired {
        engine.core.settle(Event::Say(vec![Body::Retired(Retired { what, retired })])).await?;
    }
    Ok(())
}
