//! Only a computer itself knows its folders and guests. While it or a drive is being retired, it reports to the others
//! whether any of those are still needed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Signal, timing};
use safelight_core::node::Node;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_engine::workers::housekeeping::{publish_backlog, publish_erasable};
use safelight_library::workers;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;

use crate::app::App;
use crate::guests::document::GuestsDoc;
use crate::links::recall;
use crate::overview::leavers::{KEPT_BY_OTHER_COMPUTER, KEPT_FOR_OWN_ORIGINALS};
use crate::status::{Shoots, snapshot};
use crate::takeover::handover::Handover;
use crate::takeover::unlisted;

/// The pause after a check of the drives is so many times as long as the check.
const PAUSE_FACTOR: u32 = 50;

/// Publishes whether this computer has a backlog, while it is being retired.
pub struct Departure {
    app: Arc<App>,
    /// When the retirement began or a backlog was last found; `None` while the computer stays.
    busy_at: Option<Instant>,
}

impl Departure {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), busy_at: None }
    }
}

impl Worker for Departure {
    const JOB: Job = Job { name: "departure", activity: "checking whether it can be retired" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.core.changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.app.engine;
        if !engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await? {
            if self.busy_at.take().is_some() {
                publish_backlog(engine, None).await?;
            }
            return Ok(Next::OnChange);
        }
        let is_all_withdrawn = recall::still_open(engine).await.is_ok_and(|open| open.is_empty());
        let warnings = snapshot(&self.app, Shoots::None).await?.warnings;
        let has_guests = GuestsDoc::of(&self.app.hosting).await.guests.iter().any(|guest| guest.is_needed)
            || !unlisted::last_found(&engine.store).is_empty();
        // In a move, the new computer learns of guests from the handover, and has to see this one retired to fetch its last changes.
        let keeps_guests = has_guests && Handover::of(&self.app).is_none();
        let keeps_originals = warnings.iter().any(|warning| warning.code() == KEPT_FOR_OWN_ORIGINALS);
        let has_backlog =
            workers::has_backlog(&self.app.library) || !is_all_withdrawn || keeps_guests || keeps_originals;
        let busy_at = self.busy_at.filter(|_| !has_backlog).unwrap_or_else(Instant::now);
        self.busy_at = Some(busy_at);
        if has_backlog || busy_at.elapsed() >= timing().departure_lull {
            publish_backlog(engine, Some(has_backlog)).await?;
        }
        Ok(Next::Within(timing().due_check.active))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().due_check.active, cost * PAUSE_FACTOR)
    }
}

/// Publishes the leaving drives on which this computer needs no folder or guest.
pub struct ErasableDrives(pub Arc<App>);

impl Worker for ErasableDrives {
    const JOB: Job = Job { name: "erasable-drives", activity: "checking whether a drive can be retired" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.0.engine.core.changed(), &self.0.library.backlog.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.0.engine;
        let open = Vec::from_iter(engine.volumes.open().iter().map(|volume| volume.id()));
        let mut leaving = engine.core.ask(move |node| drives_to_report_on(node, &open)).await?;
        if leaving.is_empty() {
            publish_erasable(engine, leaving).await?;
            return Ok(Next::OnChange);
        }
        // Every node judges the shards itself, so only the rest of the inventory is reported.
        let volumes = snapshot(&self.0, Shoots::None).await?.volumes;
        leaving.retain(|id| {
            let listed = volumes.iter().filter(|volume| volume.id == id.to_string());
            // Two computers must not wait for each other's reports.
            listed.flat_map(|volume| &volume.kept_for).all(|reason| reason.code() == KEPT_BY_OTHER_COMPUTER)
        });
        publish_erasable(engine, leaving).await?;
        // Work in a folder and the needs of a guest change without a signal.
        Ok(Next::Within(engine.period(timing().due_check)))
    }

    fn pause(cost: Duration) -> Duration {
        timing().pause(timing().due_check.active, cost * PAUSE_FACTOR)
    }
}

/// The leaving ones of this computer's `open` volumes. A studio adds the emptied drives of other computers, which it may use as a share.
fn drives_to_report_on(node: &Node, open: &[VolumeId]) -> BTreeSet<VolumeId> {
    let manifest = node.manifest();
    let of_others = manifest.each_volume().filter(|(host, info)| {
        node.can_read()
            && *host != node.id()
            && info.absent == 0
            && info.bucket.is_none()
            && manifest.is_retired(&Leaver::Volume(info.volume))
            && !node.is_given_up(&info.volume)
            && !node.is_missed(&info.volume)
    });
    let own = open.iter().copied().filter(|id| node.is_leaving(id));
    own.chain(of_others.map(|(_, info)| info.volume)).collect()
}
