//! Why a request to the local API is refused.

use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a request to the local API is refused.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ApiError {
    #[error("this API accepts only requests to its own address")]
    OtherHost,
    #[error("this API does not answer to pages of other origins")]
    OtherOrigin,
    #[error("the request has no valid token. Tokens change when Safelight restarts")]
    NoToken,
    #[error("a command can have up to {most_bytes} bytes")]
    TooLarge { most_bytes: usize },
    #[error("this is not a valid command: {reason}")]
    NotACommand { reason: String },
    #[error("Safelight is busy with {most} commands")]
    Busy { most: usize },
    #[error("the command was not received in time, so nothing was done")]
    TooSlow,
    #[error("the command was not received completely: {reason}")]
    Unread { reason: String },
    #[error("Safelight interrupted this command. Stored photos are not affected")]
    BrokeOff,
}

impl Explain for ApiError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::OtherHost => "use http://127.0.0.1 and the port that Safelight runs on".into(),
            Self::NoToken => "the token is in api.json in its data folder".into(),
            Self::TooLarge { .. } => "name folders instead of single files".into(),
            Self::Busy { .. } => "wait until one has ended, then try again".into(),
            Self::TooSlow => "try again".into(),
            Self::BrokeOff => {
                notice!("try again. If it happens again, please report it with the log of `{}`", Step::Run)
            }
            _ => return None,
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::TooLarge { .. } | Self::NotACommand { .. } | Self::Unread { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}
