//! Why a drive is not added, unplugged or given up.

use safelight_common::notice::public;
use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a drive is not added, unplugged or given up.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum VolumeError {
    #[error("{typed}: {reason}")]
    NotADrive { typed: String, reason: String },
    #[error("the drive cannot be added: {reason}")]
    CannotBeAdded { reason: String },
    #[error("{path} belongs to another library; nothing was changed")]
    OtherLibrary { path: String },
    #[error("{path} was added, but cannot be used yet: {reason}")]
    AddedButClosed { path: String, reason: String },
    #[error("{reason}")]
    NameTaken { reason: String },
    #[error(
        "{path} is a copy of {original} (drive {id}). Nothing was changed, and your photos are where they were"
    )]
    IsACopy { path: String, original: String, id: String, folder: String },
    #[error("the drive that had {path} is not plugged in; nothing was changed")]
    NotPluggedIn { path: String },
    #[error("that drive is on {host}; nothing was changed")]
    Elsewhere { host: String },
    #[error("{job} is running and may need this drive. Leave it plugged in")]
    Busy { job: String },
    #[error("a file on the drive is still being read or written. Leave it plugged in; your photos are safe")]
    StillOpen,
    #[error("{drive} is in use, so it is not lost")]
    InUse { drive: String },
    #[error(
        "that drive was retired and has been unplugged. Do not erase it unless your library is safe without it"
    )]
    LeftBefore,
}

impl Explain for VolumeError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::CannotBeAdded { .. } => "choose another folder, or empty this one".into(),
            Self::OtherLibrary { .. } => "name another folder".into(),
            Self::AddedButClosed { .. } => {
                notice!("Safelight uses it as soon as possible. To see its state: {}", Step::Volumes)
            }
            Self::NameTaken { .. } => "give both the same name, or leave drive= out".into(),
            Self::IsACopy { folder, .. } => format!(
                "if it is the same drive, for example over the network, choose another folder. To use a real \
                 copy instead of the original, unplug the original first. To use it as a new drive, rename the \
                 folder {folder} and add the drive again. Keep the renamed folder until all drives are online \
                 and all shoots are safe"
            ).into(),
            Self::NotPluggedIn { .. } => "plug it in, or choose another folder".into(),
            Self::Elsewhere { host } => notice!("run `{}` on {}", Step::EjectVolume.there(), public(&host)),
            Self::Busy { .. } => "wait until that has ended, then try again".into(),
            Self::StillOpen => "try again in a minute".into(),
            Self::InUse { .. } => {
                notice!("to empty it first: {}. To unplug it: {}", Step::RetireVolume, Step::EjectVolume)
            }
            Self::LeftBefore => Step::Volumes.into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NotADrive { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
