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
    #[error("not let in: this code has expired, by the clock of this computer ({now})")]
    CodeExpired { now: String },
    #[error("not let in: {reason}")]
    NotLetIn { reason: String },
    #[error("Unexpected reply from the other computer: {what}. Nothing was made")]
    Unexpected { what: String },
    #[error("another computer answers at that address; nothing was made")]
    AnotherAnswers,
    #[error("the code has no address of the other computer")]
    NoAddress,
    #[error("the other computer did not answer: {reason}")]
    NoAnswer { reason: String },
    #[error("the other computer cannot be reached: {reason}")]
    NotReached { reason: String },
    #[error("nobody at {place} has said yet that the short code is the same")]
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
                notice!("ask for the whole code again; `{}` made it", Step::Invite.there())
            }
            Self::CodeExpired { .. } => notice!(
                "set the clock if it is wrong; else ask for a new code, which `{}` makes",
                Step::Invite.there()
            ),
            Self::NotLetIn { .. } => {
                notice!("ask for a new code; `{}` on a studio makes it", Step::Invite.there())
            }
            Self::Unexpected { .. } => {
                "check that both computers have the same version of Safelight, then ask for a new code".into()
            }
            Self::AnotherAnswers => "ask for a new code".into(),
            Self::NoAddress => "ask for a new code, made while Safelight runs there".into(),
            Self::NoAnswer { .. } => "run the same command again".into(),
            Self::NotReached { .. } => notice!(
                "check that Safelight runs there. If its router lets nobody in, {}, and \
                 {} {}, where HOST is the name or address of this computer",
                terminal("run the same command again with --timeout 10m", "try again"),
                terminal("type there:", "choose there"),
                Step::CallNode.there()
            ),
            Self::NotComparedYet { .. } => {
                "run the same command again when somebody is there; the code stays good until it expires"
                    .into()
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
