//! Why photos are not taken in.

use safelight_common::notice::terminal;
use safelight_common::{Exit, Explain, Notice, Step};
use schemars::JsonSchema;
use serde::Serialize;

/// Why photos are not taken in.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum IngestError {
    #[error("No photos found, so nothing was stored. Is the card mounted? {paths}")]
    NoPhotos { paths: String },
    #[error("a shoot needs a name")]
    NoShootName,
    #[error("the shoot's name is longer than {most_bytes} bytes")]
    LongShootName { most_bytes: usize },
    #[error("this computer cannot import photos yet, because it is still loading the library")]
    NotReady,
    #[error("interrupted. The files imported so far are stored. Keep the card")]
    Interrupted,
    #[error("everything is stored, and is still being copied to other places")]
    WaitInterrupted,
    #[error(
        "every drive of this computer failed. The files imported so far are stored. The last error was: {reason}"
    )]
    NoDriveLeft { reason: String },
    #[error(
        "every drive of this computer is being retired, so it cannot store new files. The files imported so far \
         are stored. Import the rest on another studio, or add a drive here to cancel the retirement"
    )]
    DrivesRetired,
    #[error("no backup drive is plugged into this computer, so nothing new can be stored")]
    DrivesAway,
    #[error("this computer no longer belongs to the library, so these photos are not backed up")]
    NotAMember,
}

impl Explain for IngestError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoPhotos { .. } => {
                "keep the cards. Check that the photos appear in that folder, then try again".into()
            }
            Self::NoShootName => terminal("--shoot \"2026-11-21 Smith wedding\"", "type its name"),
            Self::NotReady => "start one of the other computers, and try again in a minute".into(),
            Self::Interrupted => "run it again. Nothing is stored twice".into(),
            Self::WaitInterrupted => Step::Status.into(),
            Self::NoDriveLeft { .. } => Step::Volumes.into(),
            Self::DrivesRetired => {
                "keep the card. Add a drive, or import it on another computer if this one is being retired"
                    .into()
            }
            Self::DrivesAway => "keep the card, plug your backup drive in, and try again".into(),
            Self::NotAMember => "keep the card, and import it on another computer".into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NoShootName | Self::LongShootName { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
