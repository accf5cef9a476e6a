//! Brings back the folders of the computer that this one replaces, and protects them again.

use std::sync::Arc;

use safelight_common::{Exit, Failure, Outcome, RawPath, Reporter, blocking};
use safelight_engine::settings::list::WORKING_FOLDER;
use safelight_library::checkout::folder::Folder;
use safelight_library::store::with_store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Working, WorkingDoc, WorkingStep, resume};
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
        for folder in &folders {
            resume::queue(app, folder).await;
        }
        let (mut done, mut is_well) = (Vec::new(), true);
        for folder in folders {
            let request = Working {
                folder: Some(folder.path.display().to_string()),
                first: Some(WorkingStep::RestoreMissing),
            };
            let outcome = Box::pin(request.perform(app, reporter)).await?;
            is_well &= outcome.exit == Exit::Done;
            done.push(outcome.document);
        }
        Ok(Outcome::judged(is_well, FoldersBackDoc { folders: done }))
    }
}

/// Has the folder at `to` go on from a former one. What it lacks of that is missing.
pub(crate) async fn protect_again(
    app: &Arc<App>,
    former: FormerFolder,
    to: RawPath,
    reporter: &Reporter,
) -> Result<Folder, Failure> {
    let (store, folder) = (&app.engine.store, Folder::at(&app.library, to.as_path()));
    if let Some(here) = former.here(store) {
        return Ok(Folder::at(&app.library, &here));
    }
    let value = folder.path.display().to_string();
    if Folder::all(&app.library).iter().any(|other| other.path == folder.path) {
        return Err(Failure::usage(format!("{value} is in use for another folder"))
            .next("choose a folder of its own for each"));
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
