//! Why a request to the local API is refused.

use safelight_common::{Exit, Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

/// Why a request to the local API is refused.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ApiError {
    #[error("this API answers only to its own address, not to the name in the request")]
    OtherHost,
    #[error("this API does not answer to pages of other origins")]
    OtherOrigin,
    #[error("the request has no token of this Safelight, or that of an earlier run")]
    NoToken,
    #[error("a command of more than {most_bytes} bytes is not taken")]
    TooLarge { most_bytes: usize },
    #[error("this is no command: {reason}")]
    NotACommand { reason: String },
    #[error("Safelight is busy with {most} commands")]
    Busy { most: usize },
    #[error("the command was not sent to its end in time, and nothing was done")]
    TooSlow,
    #[error("the command was not read to its end: {reason}")]
    Unread { reason: String },
    #[error("Safelight broke off this command. What is stored stays stored")]
    BrokeOff,
}

impl Explain for ApiError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::OtherHost => "use http://127.0.0.1 and the port that Safelight runs on".into(),
            Self::NoToken => "the token stands in api.json in its data folder".into(),
            Self::TooLarge { .. } => "name folders instead of single files".into(),
            Self::Busy { .. } => "wait until one has ended, then try again".into(),
            Self::TooSlow => "try again".into(),
            Self::BrokeOff => {
                notice!("try again; if it happens again, please report it with the log of `{}`", Step::Run)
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
