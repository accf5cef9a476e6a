//! Looks for other computers' silent drives among this computer's mounts, and publishes where they were seen.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use tokio::time::timeout;

use crate::context::Engine;
use crate::driver::Stopped;
use crate::tasks::{Job, Next, Worker};
use crate::workers::housekeeping::publish_node_record;

/// A share that hangs must not hold up `status`.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(1);

pub(crate) struct Sightings(pub Arc<Engine>);

impl Worker for Sightings {
    const JOB: Job = Job { name: "sightings", activity: "looking for your other computers' drives" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        // No signal reports that a drive was plugged in.
        let is_looking = update(&self.0).await?;
        Ok(if is_looking { Next::Within(self.0.period(timing().drive_check)) } else { Next::OnChange })
    }

    fn pause(_cost: Duration) -> Duration {
        timing().drive_check.active
    }
}

/// Returns whether there is any drive to look for.
pub(super) async fn update(engine: &Arc<Engine>) -> Result<bool, Stopped> {
    // A bucket's node runs on the computer that tends it, but counts at another place.
    let is_looking = engine.tended.is_none()
        && engine.core.ask(|node| !node.drives_expected_elsewhere().is_empty()).await?;
    let mut mounted = BTreeSet::new();
    if is_looking && let Ok(Some(found)) = timeout(SEARCH_TIMEOUT, engine.volumes.on_mounted_drives()).await {
        mounted.extend(found.into_keys());
    }
    let changed = engine.core.ask(move |node| {
        let current = node.current_sightings(&mounted);
        let published = node.manifest().node(&node.id()).map(|info| &info.sightings);
        published.is_some_and(|published| *published != current).then_some(current)
    });
    if let Some(current) = changed.await? {
        *engine.sightings.lock() = Some(current);
        publish_node_record(engine).await?;
    }
    Ok(is_looking)
}
