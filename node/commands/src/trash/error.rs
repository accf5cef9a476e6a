//! Why nothing is deleted or taken back.

use safelight_common::notice::terminal;
use safelight_common::{Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why nothing is deleted or taken back.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum TrashError {
    #[error("there is no file {files} in {shoot}; nothing was changed")]
    NoSuchFile { files: String, shoot: String },
    #[error("nothing of {shoot} is in the trash")]
    NothingDeleted { shoot: String },
    #[error("those files of {shoot} were erased permanently, because their time in the trash had ended")]
    Erased { shoot: String },
    #[error("part of Safelight has stopped, so nothing was deleted")]
    NeedsRestart,
    #[error("these files are in the folder of another job: {folders}; nothing was deleted")]
    InOtherJob { folders: String },
    #[error(
        "{shoot} may contain more than one job, because these folders have no photo in common: {folders}; \
         nothing was deleted"
    )]
    SeveralJobs { shoot: String, folders: String },
    #[error(
        "the photos of {shoot} are in {folders}, which is also backed up as another shoot; nothing was deleted"
    )]
    TwoShoots { shoot: String, folders: String },
}

impl Explain for TrashError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoSuchFile { .. } => notice!("`{}` and `{}` list the names", Step::Files, Step::Trash),
            Self::InOtherJob { .. } => {
                "remove them from that folder first. If it is this shoot's own folder, give the shoot that name".into()
            }
            Self::SeveralJobs { .. } => notice!(
                "split off the photos that you want to keep, or {}",
                terminal("add '*' after the shoot's name to delete all of them", "select the photos to delete")
            ),
            Self::TwoShoots { .. } => "merge the two shoots, because each may have work that the other lacks".into(),
            Self::NothingDeleted { .. } => Step::Trash.into(),
            Self::NeedsRestart => "restart Safelight, and try again".into(),
            Self::Erased { .. } => "if you still have the card or another copy, import it again".into(),
        })
    }
}
