//! `working`: how the working folder stands, and what becomes of files that are missing there.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_engine::Engine;
use safelight_engine::settings::working_folder;
use safelight_library::Library;
use safelight_library::naming::Rules;
use safelight_library::shoots::{guess_shoot, list_shoots, title};
use safelight_library::tally::FileTally;
use safelight_library::watches::{WatchState, WatchTarget};
use safelight_library::working::WorkingError;
use safelight_library::working::fill::{CopiedDoc, WorkingCopy};
use safelight_library::working::origin::shoots_of;
use safelight_library::working::plan::WorkingCopyOptions;
use safelight_store::db::working::{Presence, WorkingFile};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Tells how the working folder stands, after doing what is asked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Working {
    /// What to do first.
    #[serde(default)]
    pub first: Option<WorkingStep>,
}

/// What can be done about the working folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WorkingStep {
    /// Puts back the files that went many at once.
    RestoreMissing,
    /// Takes their going as meant.
    ForgetMissing,
    /// Puts all of this shoot there.
    Shoot(String),
}

/// `working`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WorkingDoc {
    /// Where it is.
    pub folder: String,
    /// Files in it that the library has.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files that went many at once.
    pub missing: u64,
    /// What keeps edits from being taken in.
    pub problem: Option<String>,
    /// All files in it, as of the last look.
    #[serde(default)]
    pub tally: FileTally,
    /// What was put there now, shoot by shoot.
    pub copied: Vec<CopiedDoc>,
}

impl Action for Working {
    type Document = WorkingDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<WorkingDoc>, Failure> {
        let folder = working_folder(&app.store).ok_or(WorkingError::NoWorkingFolder)?;
        let mut copied = Vec::new();
        match self.first {
            None => {}
            Some(WorkingStep::ForgetMissing) => {
                let _alone = app.working.lock().await;
                let (mut missing, store) = (files(app, Presence::Missing).await?, Arc::clone(&app.store));
                missing.iter_mut().for_each(|file| file.presence = Presence::Removed);
                blocking(move || store.note_working_files(&missing, &[])).await?;
            }
            Some(WorkingStep::RestoreMissing) => {
                let missing = files(app, Presence::Missing).await?;
                for shoot in shoots_of(&app.engine, &missing).await? {
                    copied.push(restore(&app.library, &shoot, Some(&missing), reporter).await?);
                }
            }
            Some(WorkingStep::Shoot(text)) => {
                let shoot = title(&guess_shoot(&list_shoots(&app.engine).await?, &text)?);
                copied.push(restore(&app.library, &shoot, None, reporter).await?);
            }
        }
        let (there, missing) =
            (files(app, Presence::There).await?, files(app, Presence::Missing).await?.len() as u64);
        app.watches.note_missing(missing);
        let WatchState { problem, tally, .. } =
            WatchState::of_folder(&app.watches, &app.backlog, &WatchTarget::Working);
        let is_well = missing == 0 && problem.is_none() && copied.iter().all(|copy| copy.problem.is_none());
        let (files, bytes) = (there.len() as u64, there.iter().map(|file| file.content.bytes).sum());
        let folder = folder.display().to_string();
        Ok(Outcome::judged(is_well, WorkingDoc { folder, files, bytes, missing, problem, tally, copied }))
    }
}

async fn files(engine: &Engine, presence: Presence) -> Result<Vec<WorkingFile>, Failure> {
    let store = Arc::clone(&engine.store);
    Ok(blocking(move || store.working_files(|file| file.presence == presence)).await?)
}

async fn restore(
    library: &Arc<Library>,
    shoot: &str,
    only: Option<&[WorkingFile]>,
    reporter: &Reporter,
) -> Result<CopiedDoc, Failure> {
    let (_busy, _reading) = (library.scrubs.busy(), library.volumes.begin("a restore"));
    let copy = WorkingCopy::begin(library, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
    let only = only.map(|files| files.iter().map(|file| file.content.hash).collect());
    let options = WorkingCopyOptions { rules: Rules::of(&library.store, None), only, again: true };
    Ok(copy.finish(library, shoot, options, reporter).await)
}
