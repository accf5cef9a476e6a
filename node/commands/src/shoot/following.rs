//! Renames, splits and merges shoots after the owner has moved photos. `safelight_folders::jobs` decides how.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{DEFAULT_TIMEOUT, Failure, Reporter, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_folders::jobs::names::is_named_like;
use safelight_folders::jobs::regrouping::{Disturbed, Transfer, TransferKind, relabel};
use safelight_folders::jobs::reunion::{LastPhotos, Reunion};
use safelight_folders::jobs::shoots::Shoot;
use safelight_folders::tree::{Path, Tree};
use safelight_library::checkout::folder::Folder;
use safelight_library::deletions::pending::MoveError;
use safelight_library::folders::stored_shoots::{StoredShoots, shoot_of};
use safelight_library::ingest::shoot_name;
use safelight_library::layout::{members_of, names};
use safelight_library::listing::{Listing, shown};
use safelight_library::moments;
use safelight_library::shoots::{list_shoots, shoot_called, title};

use super::{Move, Part, ShootMove};
use crate::app::App;

pub(crate) struct ShootsFollowFolders(pub Arc<App>);

impl Worker for ShootsFollowFolders {
    const JOB: Job = Job { name: "regrouping", activity: "updating shoots whose photos you moved" };

    fn signals(&self) -> Vec<&Signal> {
        vec![&self.0.library.watches.regrouped]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut is_done = true;
        for folder in Folder::all(&self.0.library) {
            let revision = folder.revision();
            let disturbed = folder.with(Folder::disturbed_shoots).await?;
            if disturbed.is_empty() {
                continue;
            }
            // Lightroom moves a job file by file, which would look like a split until it is done.
            if folder.has_pending_photos() {
                is_done = false;
                continue;
            }
            let has_followed = match follow(&self.0, &folder, &disturbed).await {
                // An earlier move waits for other places, which takes days on a trip.
                Err(failure) if ["still-moving", "in-both"].contains(&failure.code.as_str()) => {
                    return Ok(Next::Within(timing().max_pause));
                }
                followed => followed?,
            };
            is_done &= has_followed && folder.with(move |folder| folder.note_regrouped(revision)).await?;
        }
        Ok(Next::unless(is_done))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().batch
    }
}

/// Returns false if it has to be called again.
async fn follow(app: &Arc<App>, folder: &Folder, disturbed: &Disturbed) -> Result<bool, Failure> {
    let engine = &app.engine;
    let library = StoredShoots { engine, drive: None };
    let mut is_done = true;
    // The journal tells which photos left last.
    moments::written(&app.library).await;
    for listed in list_shoots(engine).await? {
        if !disturbed.includes(&names(engine, &listed)) {
            continue;
        }
        // The shoot before this one may have given it files, or taken it over.
        let Some(view) = shoot_called(engine, &title(&listed)).await? else { continue };
        let listing = Listing::of(engine, &view, Vec::new()).await?;
        let shoot = shoot_of(engine, &view, &listing);
        let members = members_of(engine, &view, &listing).await?;
        let read = move |folder: &Folder| Ok((folder.part_of(&members)?, folder.last_photos(&members)?));
        let (part, last) = folder.with(read).await?;
        let mismatches = disturbed.mismatches(&shoot, &part);
        for mismatch in &mismatches {
            let in_job = records_in(folder, mismatch.job()).await?;
            let transfer = mismatch.transfer(&shoot, &in_job, &library).await?;
            let into = carry_out(app, transfer).await?;
            note_shoot(folder, mismatch.job().clone(), shoot.names.clone(), into).await?;
        }
        if let Some(last) = last.filter(|_| mismatches.is_empty()) {
            is_done &= reunite(app, &shoot, disturbed.is_named_by_folder(&shoot), &last).await?;
        }
    }
    Ok(is_done)
}

/// Looks for the job of `shoot` in this computer's folders. Returns false if it may still be arriving in one, or needs another step.
async fn reunite(
    app: &Arc<App>,
    shoot: &Shoot,
    is_named_by_folder: bool,
    last: &LastPhotos,
) -> Result<bool, Failure> {
    let library = StoredShoots { engine: &app.engine, drive: None };
    let mut folders = Folder::all(&app.library);
    folders.retain(Folder::has_jobs);
    if folders.iter().any(Folder::has_pending_photos) {
        return Ok(false);
    }
    for folder in folders {
        let contents = last.0.clone();
        let records = folder.with(move |folder| folder.recorded_with(&contents)).await?;
        let Some(job) = last.job_with_all(&records) else { continue };
        let in_job = records_in(&folder, &job).await?;
        match last.reunion(shoot, is_named_by_folder, &job, &in_job, &library).await? {
            Some(Reunion::Merge(mut merge)) => {
                // The shoot is about to take that name, and must not meet the deleted files that the merge leaves under it.
                if is_named_by_folder && is_named_like(&job, &merge.from) {
                    let into = format!("{} (copy)", merge.from);
                    merge.from =
                        carry_out(app, Transfer { from: merge.from, into, kind: TransferKind::Rename })
                            .await?;
                }
                let merged = merge.from.clone();
                carry_out(app, merge).await?;
                let is_pending = shoot_called(&app.engine, &merged).await?.is_some();
                return if is_pending { Err(MoveError::StillMoving.into()) } else { Ok(false) };
            }
            Some(Reunion::Relabel { rename, former }) => {
                let into = match rename {
                    Some(rename) => carry_out(app, rename).await?,
                    None => shoot.title.clone(),
                };
                return note_shoot(&folder, job, former, into).await.map(|()| true);
            }
            None => {}
        }
    }
    Ok(true)
}

async fn records_in(folder: &Folder, job: &Path) -> Result<Tree, Failure> {
    let job = job.clone();
    folder.with(move |folder| folder.recorded_below(&job)).await
}

/// Returns the shoot that the files go to. They stay where they are if the folder's name is not valid for a shoot.
async fn carry_out(app: &Arc<App>, Transfer { from, into, kind }: Transfer) -> Result<String, Failure> {
    let Ok(into) = shoot_name(&into) else { return Ok(into) };
    let (how, photos) = match kind {
        TransferKind::Rename => (Move::Rename, None),
        TransferKind::Merge => (Move::Merge, None),
        TransferKind::Split(photos) => (Move::Split(Part::default()), Some(photos)),
    };
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    ShootMove { shoot: from, into: into.clone(), how }.move_files(app, photos, &reporter).await?;
    Ok(into)
}

/// Records that the files of the `former` shoots in `job` belong to the shoot `name`.
async fn note_shoot(
    folder: &Folder,
    job: Path,
    former: BTreeSet<String>,
    name: String,
) -> Result<(), Failure> {
    let engine = &folder.library.engine;
    let Some(shoot) = shoot_called(engine, &name).await? else { return Ok(()) };
    let listing = Listing::of(engine, &shoot, Vec::new()).await?;
    let contents = listing.files(shown(&shoot)).map(|file| file.entry().hash).collect();
    let record = move |folder: &Folder| {
        let _alone = folder.lock();
        folder.record(&relabel(&job, &folder.recorded_with(&contents)?, &former, &name))
    };
    folder.with(record).await
}
