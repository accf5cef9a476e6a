//! A move to a new computer while the old one works. The new one takes the set-up over, and the old one hands over the rest.
//!
//! The old one is retired only after its drives and buckets have moved: before that, repair would copy what they hold.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{
    DEFAULT_TIMEOUT, Failure, Notice, Reporter, Signal, Step, blocking, notice, timing, wall_millis,
};
use safelight_core::node::Condition;
use safelight_core::safety::Succession;
use safelight_drive::FsVolume;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::checkout::folder::Folder;
use safelight_library::journal::{LastMoments, last_moments, lineage};
use safelight_library::remedy::drive_label;
use safelight_library::store::with_store;
use safelight_library::workers::has_backlog;
use safelight_platform::device::mounted;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::Leaver;
use safelight_store::Store;

use crate::action::Action;
use crate::app::App;
use crate::bucket::add::BucketAdd;
use crate::departure::say_retired;
use crate::overview::moves::{Moves, folders_not_moved};
use crate::retire::hand_over_late;
use crate::takeover::folders::{FormerFolder, on_its_drive};
use crate::takeover::handover::{self, Handover, heir, movable};
use crate::takeover::others::Other;
use crate::takeover::survey::Answers;
use crate::takeover::unlisted;
use crate::takeover::{SHOWN_MS, Takeover, TakeoverDoc, copy};
use crate::volume::add::VolumeAdd;
use crate::working::all_back::protect_again;

/// The prefix of the store's key for the [`LastMoments`] that were taken over from a retired studio.
const CAUGHT_UP: &str = "moved-moments";

/// Does this computer's part, and keeps the owner's next steps for `status`.
pub(crate) struct Mover {
    app: Arc<App>,
    /// When a bucket could last not be added, and why. Each try costs requests.
    refused: Option<(Instant, Notice)>,
}

impl Worker for Mover {
    const JOB: Job = Job { name: "moving", activity: "taking over from your old computer" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.core.changed(), self.app.engine.store.settings_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut moves = Moves { steps: Vec::from_iter(self.on_the_old().await?), ..Moves::default() };
        for old in self.predecessors().await? {
            if let Err(failure) = Box::pin(self.on_the_new(old, &mut moves)).await {
                moves.steps.push(notice!(
                    "moving",
                    "The move from your old computer is delayed. Do not wipe it yet: {}",
                    failure.message
                ));
            }
        }
        let is_done = |(_, moved): &(_, Succession)| moved.has_last_changes && moved.has_all_folders;
        let next = Next::unless(moves.steps.is_empty() && moves.finishing.iter().all(is_done));
        *self.app.moving.lock() = moves;
        Ok(next)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

impl Mover {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), refused: None }
    }

    async fn on_the_old(&self) -> Result<Option<Notice>, Failure> {
        let engine = &self.app.engine;
        let heir = engine.core.ask(|node| {
            heir(node)
                .filter(|(_, since)| since.abs_diff(wall_millis()) < SHOWN_MS)
                .map(|(id, _)| node.name_of(&id))
        });
        let heir = heir.await?;
        if heir.is_some() {
            hand_over_late(&self.app).await?;
        }
        let given = Handover::of(&self.app);
        if heir.is_some() && given.is_some() {
            self.retire_when_done().await?;
        }
        Ok(heir.map(|name| match given {
            None => notice!("hand-over", "{} replaces this computer. If you asked for that, stop sorting and culling here, and hand over your backup drives and buckets: {}", public(&plain(&name)), Step::HandOver { node: engine.name.clone() }),
            Some(_) => notice!("moving", "Work on {} from now on. Leave this computer on until the new one says that you may wipe it", public(&plain(&name))),
        }))
    }

    /// A retired computer stores nothing, so it stays on for as long as somebody still works on it.
    async fn retire_when_done(&self) -> Result<(), Failure> {
        let App { engine, library, .. } = &*self.app;
        if library.backlog.document(None).files > 0 || with_store(engine, Store::has_unpublished).await? {
            say_retired(engine, Leaver::Node(engine.me), false).await?;
        } else if !has_backlog(library) && engine.core.ask(|node| movable(node, node.id()).is_empty()).await?
        {
            if !engine.core.ask(|node| node.manifest().is_retired(&Leaver::Node(node.id()))).await? {
                // The handover may have begun a moment ago, and must be stored first. The set-up's own worker reports a failure.
                unlisted::search(&self.app).await?;
                let _ = copy::write(&self.app).await;
            }
            say_retired(engine, Leaver::Node(engine.me), true).await?;
        }
        Ok(())
    }

    async fn predecessors(&self) -> Result<Vec<Other>, Failure> {
        let engine = &self.app.engine;
        let mut ids = lineage(&engine.store, engine.me);
        let ids = engine
            .core
            .ask(|node| {
                ids.retain(|id| {
                    *id != node.id()
                        && node.has_answered(id)
                        && node.manifest().members().get(id).is_some()
                        && !node.manifest().is_lost(id)
                });
                ids
            })
            .await?;
        if ids.is_empty() || TakeoverDoc::last(&engine.store).is_none() {
            return Ok(Vec::new());
        }
        Ok(Other::all(engine).await?.into_iter().filter(|other| ids.contains(&other.studio)).collect())
    }

    async fn on_the_new(
        &mut self,
        Other { studio, parts, .. }: Other,
        moves: &mut Moves,
    ) -> Result<(), Failure> {
        let (app, (reporter, _reports)) = (Arc::clone(&self.app), Reporter::new(DEFAULT_TIMEOUT));
        let (name, is_near, movable) = app
            .engine
            .core
            .ask(move |node| (node.name_of(&studio), node.is_near(&studio), movable(node, studio)))
            .await?;
        let old = public(&plain(&name));
        let Some(given) = parts.get::<Handover>(handover::KEY).filter(|given| given.heir == app.engine.me.0)
        else {
            let step = Step::HandOver { node: name }.there();
            moves.steps.extend(is_near.then(|| {
                notice!(
                    "moving",
                    "To finish the move, open Safelight on {} and confirm it there: {}",
                    old,
                    step
                )
            }));
            return Ok(());
        };
        for (volume, bucket) in &movable {
            moves.steps.push(match bucket {
                Some(address) => self.take_bucket(&given, address, &reporter).await,
                None => take_drive(&app, &given, *volume, &reporter).await?,
            });
        }
        let taken = if movable.is_empty() { catch_up(&app, studio, &reporter).await? } else { None };
        let has_last_changes = taken.is_some();
        moves.taken_over.extend(taken.map(|moments| (studio, moments)));
        let has_all_folders = take_folders(&app, &reporter).await?;
        if movable.is_empty() {
            let succession =
                Succession { has_last_changes, has_all_folders, old_has_guests: given.has_guests };
            moves.finishing.push((studio, succession));
        } else if !has_all_folders {
            moves.steps.push(folders_not_moved(&old));
        }
        Ok(())
    }

    async fn take_bucket(&mut self, given: &Handover, address: &str, reporter: &Reporter) -> Notice {
        let is_due = self.refused.as_ref().is_none_or(|(at, _)| at.elapsed() > timing().max_retry);
        if let Some(access) =
            given.buckets.iter().find(|access| is_due && access.address.to_string() == address)
        {
            let add = BucketAdd {
                access: access.clone().into(),
                site: None,
                name: None,
                invite: None,
                terms: Default::default(),
            };
            self.refused = Box::pin(add.perform(&self.app, reporter))
                .await
                .err()
                .map(|failure| (Instant::now(), failure.message));
        }
        let why = self.refused.as_ref().map(|(_, why)| notice!(": {}", why)).unwrap_or_default();
        notice!("moving", "The bucket {} has not moved to this computer yet{}", public(&address), why)
    }
}

/// Adds a drive once it has left the old computer and is plugged in here.
async fn take_drive(
    app: &Arc<App>,
    given: &Handover,
    volume: VolumeId,
    reporter: &Reporter,
) -> Result<Notice, Failure> {
    let was = given.drives.get(&volume.to_string()).cloned().unwrap_or_default();
    let label = if was.is_empty() {
        app.engine.core.ask(move |node| node.drive_name(&volume)).await?
    } else {
        drive_label(Path::new(&was)).unwrap_or_else(|| was.clone())
    };
    let step = notice!(
        "moving",
        "Eject the backup drive {} on your old computer, and plug it in here",
        public(&label)
    );
    let found = blocking(move || {
        let mounts = mounted();
        let usual = mounts.iter().map(|mount| mount.join("Safelight"));
        on_its_drive(&was, &mounts)
            .into_iter()
            .chain([PathBuf::from(was)])
            .chain(usual)
            .find(|path| FsVolume::identify(path, volume).is_ok())
    });
    if let Some(path) = found.await
        && !app.engine.core.ask(move |node| node.answers(&volume)).await?
    {
        Box::pin(VolumeAdd { volume: path.display().to_string() }.perform(app, reporter)).await?;
    }
    Ok(step.offering(Step::AddVolume))
}

/// Once the old studio is needed no longer, takes over what was saved there since the last takeover, which is then missing here.
/// Returns the moments that were taken over.
async fn catch_up(
    app: &Arc<App>,
    studio: NodeId,
    reporter: &Reporter,
) -> Result<Option<LastMoments>, Failure> {
    let is_retired =
        app.engine.core.ask(move |node| node.condition(&studio) == Some(Condition::Retired)).await?;
    if !is_retired {
        return Ok(None);
    }
    // Read before the takeover, so that a moment which arrives during it causes another.
    let Some(moments) = last_moments(&app.engine, studio).await? else { return Ok(None) };
    let key = format!("{CAUGHT_UP} {studio}");
    if app.engine.store.document::<Option<LastMoments>>(&key).as_ref() != Some(&moments) {
        Box::pin(Takeover { studio: Some(studio.to_string()), ..Takeover::default() }.perform(app, reporter))
            .await?;
        let taken = moments.clone();
        with_store(&app.engine, move |store| {
            // A confirmed plan goes on to restore what has just been taken over.
            Answers::change(store, |confirmed| {
                confirmed.iter_mut().for_each(|answers| answers.started.clear())
            })?;
            store.keep_document(&key, &taken)
        })
        .await?;
        for folder in Folder::all(&app.library) {
            folder.shared.catch_up().await;
        }
    }
    Ok(Some(moments))
}

/// Protects the folders whose drives are plugged in here now. Returns whether all are here, with all their files.
async fn take_folders(app: &Arc<App>, reporter: &Reporter) -> Result<bool, Failure> {
    let mut is_whole = true;
    for former in FormerFolder::all(&app.engine.store) {
        if let Some(here) = former.here(&app.engine.store) {
            let folder = Folder::at(&app.library, &here);
            is_whole &= folder.with(move |folder| former.has_arrived_in(folder)).await?;
            continue;
        }
        is_whole = false;
        let was = former.path.clone();
        let found = blocking(move || on_its_drive(&was, &mounted()).filter(|path| path.is_dir())).await;
        if let Some(path) = found.filter(|_| former.now_at.is_none()) {
            Box::pin(protect_again(app, former, path.into(), reporter)).await?;
        }
    }
    Ok(is_whole)
}
