//! What the others are told of a retirement: that it began, and whether the computer still has files to back up or deliveries to withdraw.

use std::sync::Arc;
use std::time::Duration;

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::driver::Stopped;
use safelight_engine::workers::housekeeping::publish_backlog;
use safelight_library::{Library, workers};
use safelight_proto::record::{Body, Leaver, Retired};

use crate::links::recall;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Checks in a row that have to find nothing, since a save takes a moment to be noticed.
const QUIET_CHECKS: u32 = 3;

/// Begins a retirement, or takes it back.
pub(crate) async fn say_retired(engine: &Arc<Engine>, what: Leaver, retired: bool) -> Result<(), Failure> {
    if engine.core.ask(move |node| node.manifest().is_retired(&what)).await? != retired {
        engine.core.settle(Event::Say(vec![Body::Retired(Retired { what, retired })])).await?;
    }
    Ok(())
}

pub async fn run(library: Arc<Library>) {
    // Only a node that stops ends it.
    while report_while_leaving(&library).await.is_ok() {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn report_while_leaving(library: &Library) -> Result<(), Stopped> {
    let me = Leaver::Node(library.me);
    let is_leaving = || library.core.ask(move |node| node.manifest().is_retired(&me));
    if !is_leaving().await? {
        return Ok(());
    }
    let mut quiet_checks = 0_u32;
    while is_leaving().await? {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let is_all_withdrawn = recall::still_open(library).await.is_ok_and(|open| open.is_empty());
        let has_backlog = workers::has_backlog(library) || !is_all_withdrawn;
        quiet_checks = if has_backlog { 0 } else { quiet_checks.saturating_add(1) };
        if has_backlog || quiet_checks >= QUIET_CHECKS {
            publish_backlog(&library.engine, Some(has_backlog)).await?;
        }
    }
    publish_backlog(&library.engine, None).await
}
