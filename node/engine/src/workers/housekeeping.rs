//! What a node looks after by the clock, beside its drives: the core hears of time, and others of this node's addresses.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Signal, timing};
use safelight_core::event::Event;
use safelight_proto::id::VolumeId;
use safelight_proto::limit;
use safelight_proto::record::{Body, Leaver, NodeInfo, SharedFolders};

use crate::context::Engine;
pub use crate::context::StudioReport;
use crate::driver::Stopped;
use crate::tasks::{Job, Next, Worker};
use crate::{phrase_quiz, settings};

/// Tells the core that time has passed.
pub(crate) struct Ticker(pub Arc<Engine>);

impl Worker for Ticker {
    const JOB: Job = Job { name: "clock", activity: "maintaining the library" };

    fn signals(&self) -> Vec<&Signal> {
        self.0.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.0;
        if engine.gate.look() {
            settings::apply(engine).await;
            // Summer time moves the hours.
            publish_node_record(engine).await?;
        }
        engine.core.tell(Event::Tick).await;
        Ok(Next::Within(engine.period(timing().tick)))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().tick.active
    }
}

/// Tells everyone this node's name and addresses, when that is news.
pub async fn publish_node_record(engine: &Arc<Engine>) -> Result<(), Stopped> {
    let _alone = engine.publishing.lock().await;
    let all = engine.net.addresses().into_iter().map(|address| address.to_string());
    let addresses = all.filter(|text| text.len() <= limit::ADDRESS_BYTES).take(limit::ADDRESSES).collect();
    let (ways, phrase_checked) = ((engine.alert_channels)(), phrase_quiz::checked_here(&engine.store));
    let may_have_backlog = may_have_backlog(engine).await?;
    let erasable = engine.erasable.lock().clone();
    let StudioReport { backlog, predecessors } = studio_report(engine).await?;
    let recorded = engine.core.ask(|node| Some(node.manifest().node(&node.id())?.sightings.clone())).await?;
    let sightings = engine.sightings.lock().clone().or(recorded).unwrap_or_default();
    let gate = engine.tended.is_none().then_some(&engine.gate);
    let info = NodeInfo {
        name: engine.name.clone(),
        addresses,
        ways,
        phrase_checked,
        may_have_backlog,
        erasable,
        sightings,
        backlog,
        predecessors,
        is_laptop: engine.is_laptop,
        shared_folders: shared_folders(engine).await?,
        first: settings::first_shoot(&engine.store),
        paused_until: gate.and_then(|gate| gate.pause()).map_or(0, |pause| pause.until_ms),
        hours: gate.and_then(|gate| gate.hours()).map(|hours| hours.to_utc()).unwrap_or_default(),
        // The core adds the rest.
        ..NodeInfo::default()
    };
    let body = Body::from(info.clone());
    if !engine.core.ask(move |node| node.has_announced(&info)).await? {
        // Nobody waits for it: the network's news must not either, should the disk be full.
        engine.core.tell(Event::Say(vec![body])).await;
    }
    Ok(())
}

/// Tells everyone whether this node has files that the library lacks; nothing once it is no longer being retired.
pub async fn publish_backlog(engine: &Arc<Engine>, has_backlog: Option<bool>) -> Result<(), Stopped> {
    *engine.has_backlog.lock() = has_backlog;
    publish_node_record(engine).await
}

/// A studio says so in advance. Otherwise it would count as retired until its answer arrives.
async fn may_have_backlog(engine: &Engine) -> Result<bool, Stopped> {
    let found = *engine.has_backlog.lock();
    let is_studio = engine.has_reading_key();
    let asked = engine.core.ask(move |node| match node.manifest().is_retired(&Leaver::Node(node.id())) {
        true => found.unwrap_or_else(|| node.may_have_backlog(&node.id())),
        false => is_studio,
    });
    asked.await
}

/// Reports which leaving drives may be erased, as far as this computer's folders and guests are concerned.
pub async fn publish_erasable(engine: &Arc<Engine>, volumes: BTreeSet<VolumeId>) -> Result<(), Stopped> {
    let volumes: BTreeSet<_> = volumes.into_iter().take(limit::ERASABLE_VOLUMES).collect();
    let is_news = engine.erasable.lock().replace(volumes.clone()) != Some(volumes);
    if is_news { publish_node_record(engine).await } else { Ok(()) }
}

/// What this node tells of its backlog and its predecessors.
pub async fn studio_report(engine: &Engine) -> Result<StudioReport, Stopped> {
    let recorded = engine.core.ask(|node| {
        let info = node.manifest().node(&node.id())?;
        Some(StudioReport { backlog: info.backlog, predecessors: info.predecessors.clone() })
    });
    let recorded = recorded.await?;
    Ok(engine.studio_report.lock().clone().or(recorded).unwrap_or_default())
}

/// Tells everyone of these, when that is news.
pub async fn publish_studio_report(engine: &Arc<Engine>, report: StudioReport) -> Result<(), Stopped> {
    *engine.studio_report.lock() = Some(report);
    publish_node_record(engine).await
}

/// Returns the shared-folder report that this studio last published.
pub async fn shared_folders(engine: &Engine) -> Result<SharedFolders, Stopped> {
    let recorded =
        engine.core.ask(|node| Some(node.manifest().node(&node.id())?.shared_folders.clone())).await?;
    Ok(engine.shared_folders.lock().clone().or(recorded).unwrap_or_default())
}

pub async fn publish_shared_folders(engine: &Arc<Engine>, folders: SharedFolders) -> Result<(), Stopped> {
    *engine.shared_folders.lock() = Some(folders);
    publish_node_record(engine).await
}
