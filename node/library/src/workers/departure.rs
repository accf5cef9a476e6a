//! A computer that is being retired tells the others whether the library has all of its files.

use std::sync::Arc;
use std::time::Duration;

use safelight_engine::workers::housekeeping::publish_backlog;
use safelight_proto::record::Leaver;

use super::watch;
use crate::context::Library;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Checks in a row that have to find nothing, since a save takes a moment to be noticed.
const QUIET_CHECKS: u32 = 3;

pub async fn run(library: Arc<Library>) {
    let me = Leaver::Node(library.me);
    let mut quiet_checks = 0_u32;
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if !library.core.ask(move |node| node.manifest().is_retired(&me)).await.unwrap_or(false) {
            quiet_checks = 0;
            continue;
        }
        let has_backlog = watch::is_busy(&library)
            || library.landing.waiting(|_| true) > 0
            || library.backlog.document(None).files > 0;
        quiet_checks = if has_backlog { 0 } else { quiet_checks.saturating_add(1) };
        let is_known = has_backlog || quiet_checks >= QUIET_CHECKS;
        if is_known && publish_backlog(&library.engine, has_backlog).await.is_err() {
            return;
        }
    }
}
