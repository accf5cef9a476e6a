//! Why the library does not come back here.

use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why the library does not come back here.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum RecoverError {
    #[error("{reason}")]
    NoWayIn { reason: String },
    #[error(
        "no computer of your library was found on this network. Enter the address of one that survived, or the \
         details of your cloud storage; nothing was created"
    )]
    NoPeer,
    #[error("{reason}")]
    BadAddress { reason: String },
    #[error(
        "the computer at that address does not belong to the library of this phrase, or was removed with it"
    )]
    OtherLibrary,
    #[error("the surviving computer admitted this one, and then stopped answering")]
    FellSilent,
    #[error("{path}: {reason}")]
    Target { path: String, reason: String },
}

impl Explain for RecoverError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NoWayIn { .. } => notice!(
                "check the phrase and the address. Any running computer of the library will do. If you are a \
                 guest there, ask your host for the address in their list of guests. If no computer is left, \
                 read the photos directly from the drives: {}",
                Step::SalvageDrives
            ),
            Self::NoPeer => Step::RecoverFromPeer.into(),
            Self::BadAddress { .. } => notice!("`{}` and the recovery kit list addresses", Step::Nodes),
            Self::FellSilent => notice!("this computer is ready: {}, then {}", Step::Run, Step::RestoreAll),
            Self::Target { .. } => "choose another folder for the photos".into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::NoPeer | Self::BadAddress { .. } | Self::Target { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
