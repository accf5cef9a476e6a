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
    #[error("{site} is this computer's place, so it cannot be the bucket's place")]
    SamePlace { site: String },
    #[error("a computer or bucket is called {name} already")]
    NameTaken { name: String },
    #[error("this computer needs an invite from a studio to add a bucket")]
    NeedsInvite,
    #[error("this computer already manages the maximum of {most} buckets")]
    TooManyBuckets { most: usize },
    #[error("this computer does not manage that bucket")]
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
            Self::NeedsInvite => {
                notice!("get an invite code on a studio with `{}`, and enter it here", Step::Invite.there())
            }
            Self::TooManyBuckets { .. } => "add it on another computer".into(),
            Self::NotTendedHere => notice!("`{}` shows which computer manages it", Step::Buckets),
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
