//! Renames and splits shoots after the owner has renamed a job's folder, or dragged photos into another job.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, Signal, timing};
use safelight_engine::names::normal_name;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::tree::{Edits, is_frame};
use safelight_library::checkout::folder::Folder;
use safelight_library::folders::regrouping::{Regrouping, names_for, regroupings, relabel, shoots_in};
use safelight_library::ingest::shoot_name;
use safelight_library::layout::{Members, names};
use safelight_library::listing::{Listing, shown};
use safelight_library::shoots::{ShootView, list_shoots, shoot_called, shoot_named, title};
use safelight_proto::id::Hash;

use super::{Move, Part, ShootMove};
use crate::app::App;

pub(crate) struct ShootsFollowFolders(pub Arc<App>);

impl Worker for ShootsFollowFolders {
    const JOB: Job = Job { name: "regrouping", activity: "updating shoots whose photos you moved" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.0.library.watches.regrouped]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let library = &self.0.library;
        let mut is_done = true;
        for folder in Folder::all(library) {
            let state = folder.with(|folder| Ok(folder.store().folder(folder.id)?)).await?;
            let disturbed = state.map(|state| state.disturbed_shoots).unwrap_or_default();
            if disturbed.is_empty() {
                continue;
            }
            // Lightroom moves a job file by file, which would look like a split until it is done.
            if folder.watch_state().new_files > 0 {
                is_done = false;
                continue;
            }
            let before = folder.with(Folder::census).await?;
            match follow(&self.0, &folder, &disturbed).await {
                // An earlier move waits for other places, which takes days on a trip.
                Err(failure) if ["still-moving", "in-both"].contains(&failure.code.as_str()) => {
                    return Ok(Next::Within(timing().max_pause));
                }
                followed => followed?,
            }
            // If the records have changed meanwhile, more photos may have moved.
            if Arc::ptr_eq(&before, &folder.with(Folder::census).await?) {
                folder.with(move |folder| forget(folder, &disturbed)).await?;
            } else {
                is_done = false;
            }
        }
        Ok(Next::unless(is_done))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Blocks.
fn forget(folder: &Folder, done: &BTreeMap<String, bool>) -> Result<(), Failure> {
    let store = folder.store();
    Ok(store.change_folder(folder.id, &Edits::new(), |state| {
        state.disturbed_shoots.retain(|shoot, _| !done.contains_key(shoot))
    })?)
}

async fn follow(app: &Arc<App>, folder: &Folder, disturbed: &BTreeMap<String, bool>) -> Result<(), Failure> {
    let engine = &app.engine;
    for shoot in list_shoots(engine).await? {
        let own = names(engine, &shoot);
        if !disturbed.keys().any(|name| own.contains(&normal_name(name))) {
            continue;
        }
        // Records keep the name that the shoot had. One that the owner has given it since stays.
        let was_named =
            disturbed.iter().any(|(name, was_named)| *was_named && normal_name(name) == title(&shoot));
        let listing = Listing::of(engine, &shoot, Vec::new()).await?;
        // The shoot of a card has the name that the owner typed, and its folder was named after that.
        let is_from_folder = listing
            .files(shown(&shoot))
            .all(|file| !is_frame(file.path) || !file.entry().details.is_from_card);
        let members = Members::of(engine, &shoot, &listing);
        for regrouping in
            folder.with(move |folder| regroupings(folder, &members, was_named && is_from_folder)).await?
        {
            carry_out(app, folder, &shoot, regrouping).await?;
        }
    }
    Ok(())
}

async fn carry_out(
    app: &Arc<App>,
    folder: &Folder,
    shoot: &ShootView,
    regrouping: Regrouping,
) -> Result<(), Failure> {
    let engine = &app.engine;
    let former = names(engine, shoot);
    let (job, how, photos) = match regrouping {
        Regrouping::Rename { job } => (job, Move::Rename, None),
        Regrouping::Split { job, photos } => (job, Move::Split(Part::default()), Some(photos)),
    };
    let all = list_shoots(engine).await?;
    let within = job.clone();
    let residents = folder.with(move |folder| shoots_in(folder, &within)).await?;
    let is_resident = |other: &&ShootView| {
        other.ids != shoot.ids
            && residents.iter().any(|name| names(engine, other).contains(&normal_name(name)))
    };
    let existing = residents.iter().filter_map(|name| shoot_named(&all, name)).chain(&all).find(is_resident);
    let (into, how) = match existing.filter(|_| photos.is_some()) {
        Some(existing) => (title(existing), how),
        None => {
            let Some((name, is_known)) = name_for(app, &job, shoot, &all).await? else { return Ok(()) };
            (name, if is_known && photos.is_none() { Move::Merge } else { how })
        }
    };
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    let request = ShootMove { shoot: title(shoot), into: into.clone(), how };
    request.move_files(app, photos, &reporter).await?;
    note_new_shoot(app, folder, job, former, into).await
}

/// The first name for `job` that is free, or whose shoot is the same job; and which of the two. Another studio may have found the
/// job under its new name first.
async fn name_for(
    app: &App,
    job: &[u8],
    shoot: &ShootView,
    all: &[ShootView],
) -> Result<Option<(String, bool)>, Failure> {
    let own = photos_of(app, shoot).await?;
    for name in names_for(job) {
        let Some(other) = shoot_named(all, &name) else {
            return Ok(shoot_name(&name).ok().map(|name| (name, false)));
        };
        let theirs = photos_of(app, other).await?;
        if other.ids != shoot.ids && 2 * own.intersection(&theirs).count() > own.len().max(theirs.len()) {
            return Ok(Some((title(other), true)));
        }
    }
    Ok(None)
}

async fn photos_of(app: &App, shoot: &ShootView) -> Result<BTreeSet<Hash>, Failure> {
    let listing = Listing::of(&app.engine, shoot, Vec::new()).await?;
    Ok(listing.files(shown(shoot)).filter(|file| is_frame(file.path)).map(|file| file.entry().hash).collect())
}

async fn note_new_shoot(
    app: &App,
    folder: &Folder,
    job: Vec<u8>,
    former: BTreeSet<String>,
    name: String,
) -> Result<(), Failure> {
    let Some(shoot) = shoot_called(&app.engine, &name).await? else { return Ok(()) };
    let members = Members::of(&app.engine, &shoot, &Listing::of(&app.engine, &shoot, Vec::new()).await?);
    folder.with(move |folder| relabel(folder, &job, &former, &name, &members)).await
}
