//! `volume`: drives that come and go.

pub mod add;
pub mod error;
mod guests;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Outcome, Progress, Reporter, Verdict, VolumeName, blocking};
use safelight_core::event::Event;
use safelight_drive::volumes::State;
use safelight_engine::workers::drives;
use safelight_engine::{Engine, rights};
use safelight_library::salvage::strays;
use safelight_proto::id::VolumeId;
use safelight_proto::record::Leaver;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::error::VolumeError;
use crate::action::Action;
use crate::app::App;
use crate::bucket;
use crate::departure::say_retired;
use crate::overview::volumes::{VolumeDoc, VolumeState};
use crate::retire::chosen;
use crate::status::{self, snapshot};
use crate::volumes::{VolumesDoc, find_volume};

/// Lets go of a volume, so that its drive can be unplugged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeEject {
    /// Which.
    pub volume: VolumeName,
}

impl Action for VolumeEject {
    type Document = VolumeGoneDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VolumeGoneDoc>, Failure> {
        let here = app.engine.volumes.all();
        let name = app.engine.volumes.resolve(self.volume).await;
        let asked = app.engine.core.ask(move |node| {
            // People eject a drive by its mount point. Commands that give a volume up take no such guess.
            let mut below = here.iter().filter(|(_, (path, _))| path.starts_with(name.path.as_path()));
            let only_below = below.next().filter(|_| below.next().is_none()).map(|(id, _)| *id);
            let id = find_volume(node, &here, &name).or_else(|failure| only_below.ok_or(failure))?;
            let host = node.manifest().host_of(&id).map(|host| node.name_of(&host));
            Ok::<_, Failure>((id, here.contains_key(&id), host.unwrap_or_else(|| "another computer".into())))
        });
        let (id, is_here, host) = asked.await??;
        if !is_here {
            return Err(VolumeError::Elsewhere { host }.into());
        }
        // Of one that was emptied before nobody is told once it is away.
        let volume = described(app, id).await?;
        drives::recount(&app.engine, id).await;
        if let Some(open) = app.engine.volumes.get(&id) {
            if let Some(job) = app.engine.volumes.job() {
                return Err(VolumeError::Busy { job: job.to_string() }.into());
            }
            drives::eject(&app.engine, open).await;
        }
        let since = Instant::now();
        while !app.engine.volumes.is_let_go(&id) {
            if since.elapsed() > LETTING_GO.min(reporter.patience()) || reporter.is_cancelled() {
                return Err(VolumeError::StillOpen.into());
            }
            let phase = "closing the files on the drive".into();
            reporter.progress(Progress { phase, ..Progress::default() });
            tokio::time::sleep(PAUSE).await;
        }
        gone(app, VolumeDoc { state: VolumeState::Unavailable, ..volume }, true).await
    }
}

/// Gives up a volume that will not come back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeLost {
    /// Which.
    pub volume: VolumeName,
}

impl Action for VolumeLost {
    type Document = VolumeGoneDoc;

    /// Nothing on it counts any more, on any node.
    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VolumeGoneDoc>, Failure> {
        let mut here = app.engine.volumes.all();
        let name = app.engine.volumes.resolve(self.volume).await;
        // If a replacement has taken the path, the missing drive is meant.
        let is_missing = |state: &State| matches!(state, State::Unavailable(_));
        if here.values().any(|(path, state)| path == name.path.as_path() && is_missing(state)) {
            here.retain(|_, (_, state)| is_missing(state));
        }
        let id = app.engine.core.ask(move |node| find_volume(node, &here, &name)).await??;
        if let Some(open) = app.engine.volumes.get(&id) {
            let place = open.dir().display();
            return Err(VolumeError::InUse { drive: format!("the drive at {place}") }.into());
        }
        let asked = app.engine.core.ask(move |node| {
            let hung_on = node.manifest().volume(&id);
            let own = hung_on.is_none_or(|(host, _)| host == node.id());
            let used = hung_on.filter(|(host, info)| !own && info.absent == 0 && node.is_near(host));
            (own, used.map(|(host, _)| node.name_of(&host)))
        });
        let (own, user) = asked.await?;
        if !own {
            rights::studio_only(&app.engine, "report a drive of another computer as lost")?;
        }
        if let Some(user) = user {
            return Err(VolumeError::InUse { drive: format!("the drive on {user}") }.into());
        }
        let volume = described(app, id).await?;
        let words = app.engine.core.ask(move |node| node.give_up_records(&id)).await?;
        app.engine.core.settle(Event::Say(words)).await?;
        app.engine.volumes.set_left(id, true);
        if own {
            guests::report_loss(app, id, reporter).await?;
        }
        gone(app, VolumeDoc { state: VolumeState::Lost, ..volume }, false).await
    }
}

/// Says that a silent volume has not been replaced by one that was added since, so that it is trusted again. A drive that was
/// carried here stays as a backup drive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeKeep {
    /// Which.
    pub volume: VolumeName,
}

impl Action for VolumeKeep {
    type Document = VolumesDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        let here = app.engine.volumes.all();
        let name = app.engine.volumes.resolve(self.volume).await;
        let id = app.engine.core.ask(move |node| find_volume(node, &here, &name)).await??;
        let asked = app.engine.core.ask(move |node| (node.manifest().host_of(&id), node.keep_records(&id)));
        let (host, records) = asked.await?;
        if host != Some(app.engine.me) {
            rights::studio_only(&app.engine, "confirm a drive of another computer")?;
        }
        app.engine.core.settle(Event::Say(records)).await?;
        if app.engine.core.ask(drives::arrived_carriers).await?.contains(&id) {
            drives::keep_carrier(&app.engine, id).await?;
        }
        chosen(app, &BTreeSet::from([id])).await
    }
}

/// Lets a volume leave, once it is emptied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeRetire {
    /// Which.
    pub volume: VolumeName,
}

impl Action for VolumeRetire {
    type Document = VolumesDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        let here = app.engine.volumes.all();
        let name = app.engine.volumes.resolve(self.volume).await;
        let id = app.engine.core.ask(move |node| find_volume(node, &here, &name)).await??;
        if app.engine.volumes.get(&id).is_some() {
            // Its record has to tell of unknown work before anybody can list it as retired.
            strays::tell(&app.library, reporter).await;
            drives::check_drives(&app.engine).await?;
        }
        bucket::refresh(&app.engine, Leaver::Volume(id), reporter).await?;
        say_retired(&app.engine, Leaver::Volume(id), true).await?;
        chosen(app, &BTreeSet::from([id])).await
    }
}

/// `volume eject` and `volume lost`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeGoneDoc {
    /// The volume, as it stands now.
    pub volume: VolumeDoc,
    /// It may be unplugged: no file on it is open any more.
    pub unplug: bool,
    /// The library's verdict without it in its place.
    pub verdict: Verdict,
}

/// Whoever works with a drive that is let go of has so long to end.
const LETTING_GO: Duration = Duration::from_secs(60);

/// Between two looks at what is waited for.
pub const PAUSE: Duration = Duration::from_millis(100);

/// What is told of one volume.
async fn described(app: &Arc<App>, id: VolumeId) -> Result<VolumeDoc, Failure> {
    let all = snapshot(app, status::Shoots::None).await?.volumes;
    Ok(all.into_iter().find(|volume| volume.id == id.to_string()).ok_or(VolumeError::LeftBefore)?)
}

async fn gone(app: &Arc<App>, volume: VolumeDoc, unplug: bool) -> Result<Outcome<VolumeGoneDoc>, Failure> {
    let verdict = status::verdict(app).await?;
    Ok(Outcome::done(VolumeGoneDoc { volume, unplug, verdict }))
}

/// Makes the volume at `path` one of this node's, and opens it.
async fn attach(engine: &Arc<Engine>, id: VolumeId, path: &Path) -> Result<(), Failure> {
    if engine.volumes.get(&id).is_none() {
        let store = Arc::clone(&engine.store);
        let folder = path.to_owned();
        blocking(move || store.add_volume(id, &folder)).await?;
        engine.volumes.expect(id, path.to_owned());
        drives::open(engine, id, path.to_owned()).await;
    }
    if engine.volumes.get(&id).is_none() {
        let reason = match engine.volumes.all().remove(&id) {
            Some((_, State::Unavailable(why))) => why,
            _ => "it went away".into(),
        };
        let path = path.display().to_string();
        return Err(Failure::caused(reason, |reason| VolumeError::AddedButClosed { path, reason }));
    }
    Ok(drives::check_drives(engine).await?)
}
