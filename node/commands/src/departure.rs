//! Tells the others that a drive or computer is being retired.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_proto::record::{Body, Leaver, Retired};

/// Begins a retirement, or takes it back.
pub(crate) async fn say_retired(engine: &Arc<Engine>, what: Leaver, retired: bool) -> Result<(), Failure> {
    let records = engine.core.ask(move |node| records_for(node, what, retired)).await?;
    if !records.is_empty() {
        engine.core.settle(Event::Say(records)).await?;
    }
    Ok(())
}

fn records_for(node: &Node, what: Leaver, retired: bool) -> Vec<Body> {
    let manifest = node.manifest();
    if manifest.is_retired(&what) == retired {
        return Vec::new();
    }
    // A drive that has left with its computer may have been erased, so it stays retired when the computer does not.
    let departed = manifest.each_volume().filter(|(host, info)| {
        !retired && what == Leaver::Node(*host) && info.absent != 0 && node.drive_has_left(&info.volume)
    });
    let departed = departed.map(|(_, info)| Retired { what: Leaver::Volume(info.volume), retired: true });
    departed.chain([Retired { what, retired }]).map(Body::Retired).collect()
}
