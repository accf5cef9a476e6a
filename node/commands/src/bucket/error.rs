//! Why a bucket is not added or changed, where the bucket itself is not to blame.

use safelight_common::notice::{public, terminal};
use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum TendingError {
    #[error("a new bucket needs the name of its place, and a capacity")]
    PlaceOrCapacityMissing,
    #[error("{reason}")]
    BadTerms { reason: &'static str },
    #[error("{site} is where this computer is, and the bucket is somewhere else")]
    SamePlace { site: String },
    #[error("a computer or bucket is called {name} already")]
    NameTaken { name: String },
    #[error(
        "only a studio can let a bucket into the library, so this computer needs a vault's invite for it"
    )]
    NeedsInvite,
    #[error("this computer looks after {most} buckets already")]
    TooManyBuckets { most: usize },
    #[error("this computer looks after no such bucket")]
    NotTendedHere,
}

impl Explain for TendingError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::SamePlace { site: name } => Some(public(&name)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::PlaceOrCapacityMissing => {
                notice!("give both{}", terminal(", such as --site cloud --capacity 2TB", ""))
            }
            Self::BadTerms { .. } => return None,
            Self::SamePlace { .. } => "give the bucket a place of its own, such as cloud".into(),
            Self::NameTaken { .. } => "give this bucket another name".into(),
            Self::NeedsInvite => notice!(
                "get a code from `{}` on a studio, and give it here as the invite",
                Step::Invite.there()
            ),
            Self::TooManyBuckets { .. } => "add it on another computer".into(),
            Self::NotTendedHere => notice!("`{}` says which computer does", Step::Buckets),
        })
    }

    fn exit(&self) -> Exit {
        if matches!(self, Self::PlaceOrCapacityMissing | Self::BadTerms { .. }) {
            Exit::Usage
        } else {
            Exit::Failed
        }
    }
}
