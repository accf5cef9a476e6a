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
    #[error("this computer does not know the library well enough yet to take photos in")]
    NotReady,
    #[error("interrupted. What was stored before stays stored; keep the card")]
    Interrupted,
    #[error("everything is stored, and is still being copied to other places")]
    WaitInterrupted,
    #[error(
        "every drive of this computer failed; what was stored before stays stored. The last one: {reason}"
    )]
    NoDriveLeft { reason: String },
    #[error(
        "every drive of this computer is being retired and takes nothing new; what was stored before stays stored. Take these files \
         in on another studio, or add a drive here to take the retirement back"
    )]
    DrivesRetired,
    #[error("no backup drive is plugged into this computer, so nothing new can be stored")]
    DrivesAway,
    #[error("this computer does not belong to the library any more, so these photos are not in it")]
    NotAMember,
}

impl Explain for IngestError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoPhotos { .. } => {
                "look whether the photos show up there, then try again; keep the cards".into()
            }
            Self::NoShootName => terminal("--shoot \"2026-11-21 Smith wedding\"", "type its name"),
            Self::NotReady => "start one of the other computers, and try again in a minute".into(),
            Self::Interrupted => "run it again: nothing is stored twice".into(),
            Self::WaitInterrupted => Step::Status.into(),
            Self::NoDriveLeft { .. } => Step::Volumes.into(),
            Self::DrivesRetired => {
                "keep the card. Add a drive, or take it in on another computer if this one is leaving".into()
            }
            Self::DrivesAway => "keep the card, plug your backup drive in, and try again".into(),
            Self::NotAMember => "keep the card, and take it in on another computer".into(),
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
