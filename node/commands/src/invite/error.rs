//! Why nobody is invited or let in.

use safelight_common::notice::public;
use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why nobody is invited or let in.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum InvitingError {
    #[error("only a studio's invite names the computer that it is for")]
    OnlyStudiosAreExpected,
    #[error("a studio can see every photo, so its invite needs the recovery phrase")]
    NeedsPhrase,
    #[error("this computer is a vault, and cannot hand over what a studio needs")]
    VaultHasNoKey,
    #[error("this computer may not let others in")]
    MayNotInvite,
    #[error("'{text}' is no id")]
    NotAnId { text: String },
    #[error("nobody with this id came with the invite")]
    NobodyCame,
    #[error("{who} was let in before")]
    WasLetInBefore { who: String },
    #[error("{reason}; nobody was let in, and whoever waits goes on waiting")]
    WrongForm { reason: String },
    #[error(
        "nobody waits for an answer from this computer. A new studio waits for the one that invited it, until the invite is over"
    )]
    NobodyWaits,
    #[error("{short_code} is not the short code of {names}; nobody was let in, and the invite is over")]
    WrongCode { short_code: String, names: String },
    #[error("nobody needs to be asked about this invite")]
    NothingToAnswer,
    #[error("the code expired, and nobody was let in")]
    Expired,
    #[error("{who} was not let in, and the invite is over")]
    Refused { who: String },
    #[error("the invite was taken back")]
    Withdrawn,
    #[error("the invite ended when Safelight restarted here; nobody was let in")]
    Restarted,
    #[error("at {who} the short code was not confirmed, so it was not let in, and the invite is over")]
    Declined { who: String },
}

impl Explain for InvitingError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::WasLetInBefore { who: name } | Self::Refused { who: name } => Some(public(&name)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::VaultHasNoKey | Self::MayNotInvite => "invite from a studio".into(),
            Self::WasLetInBefore { .. } => Step::Nodes.into(),
            Self::NobodyWaits => notice!("answer there, or invite again: {}", Step::InviteStudio),
            Self::NeedsPhrase
            | Self::NobodyCame
            | Self::WrongCode { .. }
            | Self::NothingToAnswer
            | Self::Expired
            | Self::Refused { .. }
            | Self::Withdrawn
            | Self::Restarted
            | Self::Declined { .. } => Step::InviteStudio.into(),
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::OnlyStudiosAreExpected
            | Self::NeedsPhrase
            | Self::NotAnId { .. }
            | Self::WrongForm { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
