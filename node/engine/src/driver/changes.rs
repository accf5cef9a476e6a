//! Tells the workers when the core has changed.

use std::time::Instant;

use parking_lot::Mutex;
use safelight_common::{Signal, timing};
use safelight_core::node::Node;
use safelight_core::settings::Settings;

#[derive(Default)]
pub(super) struct Changes {
    pub(super) signal: Signal,
    /// What was last published, and when.
    last: Mutex<Option<(Summary, Instant)>>,
}

/// All that workers wait for, in a form that is cheap to compare.
#[derive(PartialEq)]
struct Summary {
    manifest: u64,
    rolls: u64,
    missing_catalogs: usize,
    open_volumes: usize,
    peers: usize,
    is_behind: bool,
    is_synced: bool,
    settings: Settings,
}

impl Changes {
    /// Call it once the state of `node` is durable.
    pub(super) fn publish(&self, node: &Node) {
        let summary = Summary {
            manifest: node.manifest().version(),
            rolls: node.serial(),
            missing_catalogs: node.missing_catalogs(),
            open_volumes: node.ledger().len(),
            peers: node.connected().len(),
            is_behind: node.is_behind(),
            is_synced: node.has_synced_with_all(),
            settings: *node.settings(),
        };
        let mut last = self.last.lock();
        if last.as_ref().is_none_or(|(before, _)| *before != summary) {
            *last = Some((summary, Instant::now()));
            self.signal.raise();
        }
    }

    pub(super) fn is_quiet(&self) -> bool {
        self.last.lock().as_ref().is_some_and(|(_, at)| at.elapsed() >= timing().idle_after)
    }
}
