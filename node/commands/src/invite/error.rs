//! Why nobody is invited or let in.

use safelight_common::notice::public;
use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why nobody is invited or let in.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum InvitingError {
    #[error("only an invite for a studio can name the expected computer")]
    OnlyStudiosAreExpected,
    #[error("a studio can see every photo, so its invite needs the recovery phrase")]
    NeedsPhrase,
    #[error("this computer is a vault, so it cannot invite a studio")]
    VaultHasNoKey,
    #[error("this computer is not allowed to invite others")]
    MayNotInvite,
    #[error("'{text}' is not a valid id")]
    NotAnId { text: String },
    #[error("no computer with this id has used the invite")]
    NobodyCame,
    #[error("{who} has already joined")]
    WasLetInBefore { who: String },
    #[error("{reason}. No computer was added, and the new one is still waiting")]
    WrongForm { reason: String },
    #[error(
        "no computer is waiting for approval here. A new studio must be approved on the computer that invited \
         it, before the invite ends"
    )]
    NobodyWaits,
    #[error("{short_code} is not the short code of {names}. No computer was added, and the invite has ended")]
    WrongCode { short_code: String, names: String },
    #[error("this invite needs no approval")]
    NothingToAnswer,
    #[error("the code expired before any computer joined")]
    Expired,
    #[error("{who} was refused, and the invite has ended")]
    Refused { who: String },
    #[error("the invite was cancelled")]
    Withdrawn,
    #[error("the invite ended because Safelight restarted here. No computer was added")]
    Restarted,
    #[error("the short code was not confirmed on {who}, so it was refused and the invite has ended")]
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
            Self::NobodyWaits => notice!("approve it there, or invite again: {}", Step::InviteStudio),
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
