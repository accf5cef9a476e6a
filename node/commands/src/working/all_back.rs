//! Brings back the folders of the computer that this one replaces, and protects them again.

use std::path::Path;
use std::sync::Arc;

use futures::future::join_all;
use safelight_common::{Exit, Failure, Outcome, RawPath, Reporter, blocking};
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_folders::wanted::accept_moves;
use safelight_library::checkout::folder::Folder;
use safelight_library::store::with_store;
use safelight_proto::id::HistoryId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Working, WorkingDoc, WorkingStep};
use crate::action::Action;
use crate::app::App;
use crate::config::ConfigSet;
use crate::takeover::folders::FormerFolder;
use crate::watch::{WatchAdd, WatchError};

/// Puts the missing files back into the folders that were taken over.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FoldersBack {
    /// For each: its path on the old computer, and the one here.
    pub folders: Vec<(String, RawPath)>,
}

/// What came of each folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FoldersBackDoc {
    /// In the order that was asked for.
    pub folders: Vec<WorkingDoc>,
}

impl Action for FoldersBack {
    type Document = FoldersBackDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<FoldersBackDoc>, Failure> {
        let (known, mut folders) = (FormerFolder::all(&app.engine.store), Vec::new());
        for (path, to) in self.folders {
            let former = known.iter().find(|one| one.path == path).ok_or(WatchError::NotWatched { path })?;
            folders.push(protect_again(app, former.clone(), to, reporter).await?);
        }
        // Side by side, so that a folder whose files cannot be had holds up no other.
        let restores = folders.iter().map(|folder| {
            let folder = Some(folder.path.display().to_string());
            Box::pin(Working { folder, first: Some(WorkingStep::RestoreMissing) }.perform(app, reporter))
        });
        let outcomes = join_all(restores).await.into_iter().collect::<Result<Vec<_>, _>>()?;
        let is_well = outcomes.iter().all(|outcome| outcome.exit == Exit::Done);
        let folders = outcomes.into_iter().map(|outcome| outcome.document).collect();
        Ok(Outcome::judged(is_well, FoldersBackDoc { folders }))
    }
}

/// If the owner has protected `folder` by hand in place of a former one, has it go on from that.
pub(super) async fn link_if_successor(app: &App, folder: &Folder) -> Result<(), Failure> {
    let store = &app.engine.store;
    let is_it = |former: &FormerFolder| {
        former.here(store).is_some_and(|here| here == folder.path && !former.is_linked_to(store, &here))
    };
    match FormerFolder::all(store).into_iter().find(|former| former.shoot.is_some() && is_it(former)) {
        Some(former) => link(former, folder).await,
        None => Ok(()),
    }
}

/// If `folder` is on the very drive that the old computer had it on, files that lie at other paths were moved by the owner. Blocks.
pub(super) fn accept_moves_on_former_drive(folder: &Folder) -> Result<(), Failure> {
    let store = folder.store();
    let state = folder.state()?;
    let Some((place, (history, moment))) = state.place.zip(state.follows) else { return Ok(()) };
    let has_survived = |former: &FormerFolder| {
        former.here(store).is_some_and(|here| here == folder.path)
            && former.on_drive.as_ref().is_some_and(|on_drive| on_drive.is_at(place.drive.as_path()))
    };
    if !FormerFolder::all(store).iter().any(has_survived) {
        return Ok(());
    }
    let former = store.tree(HistoryId(history), moment)?;
    let _alone = folder.lock();
    folder.record(&accept_moves(&folder.recorded(|_, _| true)?, &former))
}

/// Adds the files of `former` to a folder that is protected already, as missing.
async fn link(former: FormerFolder, folder: &Folder) -> Result<(), Failure> {
    // Once its own files are recorded, inherited ones go beside them and replace none.
    folder.shared.catch_up().await;
    let former = FormerFolder { now_at: Some(folder.path.clone().into()), ..former };
    folder.with(move |folder| Ok(former.keep(folder.store())?)).await?;
    folder.with(|folder| folder.mount(false)).await.map(drop)
}

/// Has the folder at `to` go on from a former one. What it lacks of that is missing.
pub(crate) async fn protect_again(
    app: &Arc<App>,
    former: FormerFolder,
    to: RawPath,
    reporter: &Reporter,
) -> Result<Folder, Failure> {
    let (store, folder) = (&app.engine.store, Folder::at(&app.library, to.as_path()));
    let is_linked = |one: &FormerFolder, here: &Path| {
        one.here(store).is_some_and(|at| at == here) && one.is_linked_to(store, here)
    };
    if let Some(here) = former.here(store).filter(|here| former.shoot.is_none() || is_linked(&former, here)) {
        return Ok(Folder::at(&app.library, &here));
    }
    let value = folder.path.display().to_string();
    if Folder::all(&app.library).iter().any(|other| other.path == folder.path) {
        let is_taken = FormerFolder::all(store).iter().any(|other| is_linked(other, &folder.path));
        if is_taken {
            return Err(Failure::usage(format!("{value} is in use for another folder"))
                .next("choose a separate folder for each"));
        }
        if former.shoot.is_some() {
            return link(former, &folder).await.map(|()| folder);
        }
    }
    let (path, moved) = (folder.path.clone(), FormerFolder { now_at: Some(to.clone()), ..former.clone() });
    blocking(move || std::fs::create_dir_all(path))
        .await
        .map_err(|_| WatchError::NoFolder { path: value.clone() })?;
    with_store(&app.engine, move |store| moved.keep(store)).await?;
    match former.watched_at(to) {
        Some(watched) => drop(WatchAdd { folder: watched }.perform(app, reporter).await?),
        None => drop(Box::pin(ConfigSet { key: WORKING_FOLDER.into(), value }.perform(app, reporter)).await?),
    }
    Ok(folder)
}
