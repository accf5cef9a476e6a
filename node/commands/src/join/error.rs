//! Why a computer does not come into the library.

use chrono::Local;
use safelight_common::notice::{Kind, terminal};
use safelight_common::{Explain, Failure, Notice, Step, notice, wall_millis};
use schemars::JsonSchema;
use serde::Serialize;

/// Why this computer does not come into the library.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum JoinError {
    #[error("{reason}")]
    BadCode { reason: String },
    #[error("this computer could not join, because the code has expired according to its clock ({now})")]
    CodeExpired { now: String },
    #[error("this computer could not join: {reason}")]
    NotLetIn { reason: String },
    #[error("Unexpected reply from the other computer: {what}. Nothing was created")]
    Unexpected { what: String },
    #[error("a different computer answered at that address; nothing was created")]
    AnotherAnswers,
    #[error("the code does not contain the other computer's address")]
    NoAddress,
    #[error("the other computer did not answer: {reason}")]
    NoAnswer { reason: String },
    #[error("the other computer cannot be reached: {reason}")]
    NotReached { reason: String },
    #[error("nobody at {place} has confirmed the short code yet")]
    NotComparedYet { place: String },
}

impl Explain for JoinError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::NotReached { reason } | Self::NoAnswer { reason } => {
                Some(Notice::part(Kind::Trace, reason))
            }
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::BadCode { .. } => {
                notice!("ask for the complete code again. It comes from `{}`", Step::Invite.there())
            }
            Self::CodeExpired { .. } => notice!(
                "correct this computer's clock if it is wrong. Otherwise ask for a new code from `{}`",
                Step::Invite.there()
            ),
            Self::NotLetIn { .. } => {
                notice!("ask for a new code from `{}` on a studio", Step::Invite.there())
            }
            Self::Unexpected { .. } => {
                "check that both computers have the same version of Safelight, then ask for a new code".into()
            }
            Self::AnotherAnswers => "ask for a new code".into(),
            Self::NoAddress => "ask for a new code, created while Safelight is running there".into(),
            Self::NoAnswer { .. } => "run the same command again".into(),
            Self::NotReached { .. } => notice!(
                "check that Safelight is running there. If its router blocks incoming connections, {}, and {} \
                 {}, where HOST is the name or address of this computer",
                terminal("run the same command again with --timeout 10m", "try again"),
                terminal("type there:", "choose there"),
                Step::CallNode.there()
            ),
            Self::NotComparedYet { .. } => {
                "run the same command again when somebody is there. The code works until it expires".into()
            }
        })
    }
}

/// A code that was good until `expires`, milliseconds since 1970; an error once that is over.
pub(super) fn check_expiry(expires: u64) -> Result<(), Failure> {
    if expires > wall_millis() {
        return Ok(());
    }
    Err(JoinError::CodeExpired { now: Local::now().format("%-d %B %Y %H:%M").to_string() }.into())
}

pub(super) fn refused(reason: &str) -> Failure {
    JoinError::NotLetIn { reason: reason.to_owned() }.into()
}

pub(super) fn unexpected(what: &str) -> Failure {
    JoinError::Unexpected { what: what.to_owned() }.into()
}
