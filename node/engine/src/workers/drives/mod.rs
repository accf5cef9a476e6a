//! Looks after this node's drives by the clock: those that come are opened, those that went, died or do not answer are
//! closed, and everybody hears of it.
//!
//! A drive may keep a question for ever, so each is looked after by itself. [`open`] takes drives up and lets go of them,
//! [`tell`] says what is to be known of them, [`dead`] is about those on which nothing can be read any more, and
//! [`erased`] tells an emptied drive from an absent one.

mod carriers;
mod dead;
mod erased;
pub mod forgotten;
mod fresh;
mod listing;
mod open;
pub mod origin;
mod same_drive;
pub(crate) mod sightings;
pub mod strays;
mod tell;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use safelight_common::notice::public;
use safelight_common::{Failure, Signal, notice, timing};
use safelight_drive::volumes::timeout::DRIVE_TIMEOUT;
use safelight_drive::volumes::{State, is_same_folder, mounts};
use safelight_drive::{DriveAnswer, DriveError, FsVolume, Unavailable};
use safelight_proto::id::VolumeId;
use tokio::time::timeout;

use self::listing::Listing;
use super::intake;
use super::scrub::Scrubber;
use crate::context::Engine;
use crate::driver::Stopped;
use crate::tasks::{Job, Next, Tasks, Worker};

pub use self::carriers::{arrived_carriers, keep_carrier};
pub use self::erased::{is_blank, recorded_device};
pub use self::fresh::{
    asked_at, check_presence, is_answering, recount, refresh, refresh_fully, unable_to_report,
};
pub(crate) use self::fresh::{depth_asked, report};
pub use self::open::{Claim, eject, open, user_elsewhere};
pub(crate) use self::tell::publish;

/// A node that starts waits so long for its drives to answer; those that do not are opened when they do.
const ANSWERS: Duration = Duration::from_secs(3);
/// It waits so long for those that answer, and have to be read through.
const OPENS: Duration = Duration::from_secs(60);

/// Opens the volumes of a node that starts.
pub async fn start(engine: &Arc<Engine>, volumes: BTreeMap<VolumeId, PathBuf>) {
    for (id, path) in volumes {
        engine.volumes.expect(id, path);
    }
    let looking = Arc::clone(engine);
    let mut round = tokio::spawn(async move { check_drives(&looking).await });
    if timeout(ANSWERS, &mut round).await.is_err() {
        let opened = async {
            while engine.volumes.is_opening() {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        // What is not open by then goes on opening.
        let _ = timeout(OPENS, opened).await;
    }
}

/// Starts the workers of each volume.
pub(crate) struct Drives {
    engine: Arc<Engine>,
    started: BTreeSet<VolumeId>,
    tasks: Tasks,
}

impl Drives {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self {
            engine: Arc::clone(engine),
            started: BTreeSet::new(),
            tasks: Tasks::new(engine.workers.clone()),
        }
    }
}

impl Worker for Drives {
    const JOB: Job = Job { name: "drives", activity: "watching its drives" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.engine.volumes.changed]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        for id in self.engine.volumes.ids() {
            if self.started.insert(id) {
                self.tasks.start(DriveCheck {
                    engine: Arc::clone(&self.engine),
                    id,
                    is_new: true,
                    listing: Listing::default(),
                });
                self.tasks.start(Scrubber::new(&self.engine, id));
            }
        }
        Ok(Next::OnChange)
    }
}

struct DriveCheck {
    engine: Arc<Engine>,
    id: VolumeId,
    is_new: bool,
    listing: Listing,
}

impl DriveCheck {
    async fn look_for_deleted_shards(&mut self) {
        if let Some(volume) = self.engine.volumes.get(&self.id)
            && let Some(modified) = self.engine.volumes.ask(&self.id, move || volume.shards_modified()).await
            && self.listing.take_due(modified, Instant::now())
        {
            fresh::check_files(&self.engine, self.id).await;
        }
    }
}

impl Worker for DriveCheck {
    const JOB: Job = Job { name: "drive-check", activity: "checking a drive" };

    fn signals(&self) -> Vec<&Signal> {
        [self.engine.activity(), vec![&self.engine.volumes.changed]].concat()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let period = timing().drive_check;
        // Whoever adds a volume does its first check.
        if std::mem::take(&mut self.is_new) {
            return Ok(Next::After(period.active));
        }
        check(Arc::clone(&self.engine), self.id).await?;
        self.look_for_deleted_shards().await;
        // No signal reports that a drive was plugged in, or that its permissions were fixed.
        let is_missed = match self.engine.volumes.all().get(&self.id) {
            Some((_, State::Open(volume))) => volume.fault().is_some(),
            Some((_, State::Unavailable(_))) => true,
            Some((_, State::Opening)) | None => false,
        };
        // Versions before 0.6 ask for no check before they call a card safe.
        let is_mixed = self
            .engine
            .net
            .connected()
            .values()
            .any(|peer| peer.version() != Some(env!("CARGO_PKG_VERSION")));
        let wait = if is_missed || is_mixed { period.active } else { self.engine.period(period) };
        Ok(Next::Within(wait.min(self.listing.max_wait())))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().drive_check.active
    }
}

/// One look at every volume, side by side.
pub async fn check_drives(engine: &Arc<Engine>) -> Result<(), Stopped> {
    let looks = engine.volumes.ids().into_iter().map(|id| check(Arc::clone(engine), id));
    join_all(looks).await.into_iter().collect()
}

async fn check(engine: Arc<Engine>, id: VolumeId) -> Result<(), Stopped> {
    let Some(turn) = engine.volumes.turn(&id).await else { return Ok(()) };
    match engine.volumes.get(&id) {
        Some(volume) => match still_ours(&engine, &volume).await {
            Ok(()) => {}
            Err(DriveError::Unavailable(why @ Unavailable::Dead(_))) => {
                dead::give_up(&engine, id, why).await?
            }
            Err(why) => {
                tracing::warn!(volume = %id, "a volume went away, nothing on it is given up: {why}");
                open::close(&engine, volume, &why).await;
                // In the same check, so that no verdict takes an erased drive for an absent one.
                if matches!(why, DriveError::Unavailable(why) if why.is_not_found()) {
                    seek(&engine, id).await?;
                }
            }
        },
        None => seek(&engine, id).await?,
    }
    let Some(volume) = engine.volumes.get(&id) else { return Ok(()) };
    intake::retry_unreadable(&engine, &volume).await;
    // Within the turn, or this could overwrite the record of an eject.
    tell::volume(&engine, &volume).await?;
    drop(turn);
    if engine.volumes.intake(&id).is_some_and(|intake| intake.is_due()) {
        drop(tokio::spawn(intake::take_in(Arc::clone(&engine), id)));
    }
    Ok(())
}

/// Whether an open volume is still where it was and answers, and nobody else has the better right to its name.
async fn still_ours(engine: &Arc<Engine>, volume: &Arc<FsVolume>) -> Result<(), DriveError> {
    let id = volume.id();
    let (open, home) = (Arc::clone(volume), engine.volumes.home(&id));
    let checked = engine.volumes.ask(&id, move || {
        open.check()?;
        match open.probe_if_due(timing().drive_probe) {
            None | Some(DriveAnswer::Reads) => {}
            Some(DriveAnswer::Dead(why)) => return Err(Unavailable::Dead(why).into()),
            Some(DriveAnswer::Away(why)) => {
                return Err(Unavailable::Gone { path: open.dir().to_owned(), why }.into());
            }
        }
        // It was found elsewhere, and now the drive is back in its own place: what was found is a copy of it.
        let back = home.filter(|home| {
            home != open.dir()
                && FsVolume::identify(home, open.id()).is_ok()
                && !is_same_folder(home, open.dir())
        });
        match back {
            Some(original) => Err(open::copy_of(open.dir(), format!("the drive at {}", original.display()))),
            None => Ok(open.has_gone_back()),
        }
    });
    let has_gone_back = checked.await.unwrap_or_else(|| Err(silent(volume.dir().to_owned())))?;
    // A listing that takes longer is left to the worker, which lists every changed folder.
    if has_gone_back && matches!(timeout(DRIVE_TIMEOUT, volume.has_lost_files()).await, Ok(Ok(true))) {
        return Err(Unavailable::LostFiles(volume.dir().to_owned()).into());
    }
    origin::check(engine, id, volume.dir()).await?;
    match user_elsewhere(engine, id, Claim::Outranked).await {
        Some(user) => Err(open::copy_of(volume.dir(), user)),
        None => Ok(()),
    }
}

fn silent(path: PathBuf) -> DriveError {
    Unavailable::Gone {
        path,
        why: notice!("nothing came within {} seconds", public(&DRIVE_TIMEOUT.as_secs())),
    }
    .into()
}

/// Takes a volume up that is not open, when it is in its own folder or on a drive in a usual place. One that was let go of
/// is looked for again once it was unplugged.
async fn seek(engine: &Arc<Engine>, id: VolumeId) -> Result<(), Stopped> {
    let Some(home) = engine.volumes.home(&id).filter(|_| !engine.volumes.is_dead(&id)) else { return Ok(()) };
    let folder = home.clone();
    let failed = engine.volumes.has_failed(&id);
    let was_unseen = erased::was_unseen(engine, id);
    let look = move || match FsVolume::identify(&folder, id) {
        Ok(_) if !failed => Ok(()),
        found => match DriveAnswer::of(&folder, was_unseen) {
            DriveAnswer::Dead(why) => Err(Unavailable::Dead(why).into()),
            _ => found.map(drop).map_err(DriveError::from),
        },
    };
    let there = engine.volumes.ask(&id, look).await;
    let there = there.unwrap_or_else(|| Err(silent(home.clone())));
    if engine.volumes.is_ejected(&id) {
        if let Err(why) = there {
            engine.volumes.set_ejected(id, false);
            engine.volumes.set_unavailable(id, why.notice());
        }
        return Ok(());
    }
    let elsewhere = {
        let home = home.clone();
        async move { engine.volumes.mounts.ask(move || mounts::find(id, &home)).await.flatten() }
    };
    match there {
        Ok(()) => open::take_up(engine, id, home).await,
        Err(DriveError::Unavailable(why @ Unavailable::Dead(_))) => dead::give_up(engine, id, why).await?,
        Err(why) => match elsewhere.await {
            Some(path) => open::take_up(engine, id, path).await,
            None => search_or_miss(engine, id, why).await?,
        },
    }
    Ok(())
}

/// Searches the volume's own drive as a last resort, and otherwise records that it was found nowhere.
async fn search_or_miss(engine: &Arc<Engine>, id: VolumeId, why: DriveError) -> Result<(), Stopped> {
    let has_left = || engine.core.ask(move |node| node.drive_has_left(&id));
    let is_awaited = !has_left().await?;
    if is_awaited && let Some(path) = erased::find_moved(engine, id).await {
        open::take_up(engine, id, path).await;
        return Ok(());
    }
    let cause = if is_awaited { erased::explain(engine, id).await } else { None };
    match cause {
        Some(Unavailable::Erased) => dead::give_up(engine, id, Unavailable::Erased).await?,
        cause => open::miss(engine, id, &cause.map_or(why, DriveError::from)).await,
    }
    engine.volumes.set_left(id, has_left().await?);
    Ok(())
}
