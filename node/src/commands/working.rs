//! `working`: how the working folder stands, and what becomes of files that are missing there.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::blobs::blocking;
use crate::commands::Action;
use crate::commands::failure::{Explain, Failure};
use crate::commands::ingest::tally::FileTally;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::restore::title;
use crate::commands::shoots::{guess_shoot, shoots_now};
use crate::naming::Rules;
use crate::settings::working_folder;
use crate::shell::Shell;
use crate::store::working::{Presence, WorkingFile};
use crate::workers::watch::{Course, Subject};
use crate::working::fill::{CopiedDoc, WorkingCopy};
use crate::working::origin::shoots_of;
use crate::working::plan::Wish;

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

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<WorkingDoc>, Failure> {
        let folder = working_folder(&shell.store).ok_or(WorkingError::NoWorkingFolder)?;
        let mut copied = Vec::new();
        match self.first {
            None => {}
            Some(WorkingStep::ForgetMissing) => {
                let _alone = shell.working.lock().await;
                let (mut missing, store) = (files(shell, Presence::Missing).await?, Arc::clone(&shell.store));
                missing.iter_mut().for_each(|file| file.presence = Presence::Removed);
                blocking(move || store.note_working_files(&missing, &[])).await?;
            }
            Some(WorkingStep::RestoreMissing) => {
                let missing = files(shell, Presence::Missing).await?;
                for shoot in shoots_of(shell, &missing).await? {
                    copied.push(restore(shell, &shoot, Some(&missing), reporter).await?);
                }
            }
            Some(WorkingStep::Shoot(text)) => {
                let shoot = title(&guess_shoot(&shoots_now(shell).await?, &text)?);
                copied.push(restore(shell, &shoot, None, reporter).await?);
            }
        }
        let (there, missing) =
            (files(shell, Presence::There).await?, files(shell, Presence::Missing).await?.len() as u64);
        shell.watches.note_missing(missing);
        let Course { problem, tally, .. } = Course::of_folder(shell, &Subject::Working);
        let is_well = missing == 0 && problem.is_none() && copied.iter().all(|copy| copy.problem.is_none());
        let (files, bytes) = (there.len() as u64, there.iter().map(|file| file.content.bytes).sum());
        Ok(Outcome::judged(
            is_well,
            WorkingDoc {
                folder: folder.display().to_string(),
                files,
                bytes,
                missing,
                problem,
                tally,
                copied,
            },
        ))
    }
}

async fn files(shell: &Shell, presence: Presence) -> Result<Vec<WorkingFile>, Failure> {
    let store = Arc::clone(&shell.store);
    Ok(blocking(move || store.working_files(|file| file.presence == presence)).await?)
}

async fn restore(
    shell: &Arc<Shell>,
    shoot: &str,
    only: Option<&[WorkingFile]>,
    reporter: &Reporter,
) -> Result<CopiedDoc, Failure> {
    let (_busy, _reading) = (shell.scrubs.busy(), shell.volumes.begin("a restore"));
    let copy = WorkingCopy::begin(shell, &[]).await.ok_or(WorkingError::NoWorkingFolder)?;
    let only = only.map(|files| files.iter().map(|file| file.content.hash).collect());
    Ok(copy
        .finish(shell, shoot, Wish { rules: Rules::of(&shell.store, None), only, again: true }, reporter)
        .await)
}

/// Why the working folder cannot be used.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WorkingError {
    #[error("this needs a working folder, and this computer has none")]
    NoWorkingFolder,
    #[error(
        "the working folder {path} is not there. Plug its drive in, or name it again with `safelight config working.folder`"
    )]
    FolderGone { path: String },
    #[error("the drive of the working folder does not answer")]
    FolderHangs,
    #[error("the drive of the working folder has no room for {needed}")]
    FolderFull { needed: String },
    #[error("the working folder cannot be written to: {reason}")]
    FolderUnwritable { reason: String },
}

impl Explain for WorkingError {
    fn next(&self) -> Option<String> {
        Some("safelight config working.folder FOLDER".into())
    }
}
