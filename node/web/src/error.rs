//! Why the dashboard refuses a request.

use axum::http::StatusCode;
use safelight_common::{Explain, Notice, Step, notice};
use schemars::JsonSchema;
use serde::Serialize;

use crate::frame::Refusal;

/// Why the dashboard refuses a request.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum WebError {
    #[error("you are not signed in")]
    NotSignedIn,
    #[error("the name or the password is wrong")]
    WrongSignIn,
    #[error("this code is wrong, already used or expired")]
    WrongEntryCode,
    #[error("there were too many failed attempts")]
    TooManyTries,
    #[error("this form has expired, or comes from another site. Nothing was changed")]
    StaleForm,
    #[error("only an {role} may do this. Nothing was changed")]
    NotAllowed { role: &'static str },
    #[error("this page does not exist")]
    NoSuchPage,
    #[error(
        "Safelight no longer has this task, probably because it restarted. Stored photos are not affected"
    )]
    NoSuchJob,
    #[error("please check the {field}: {reason}. Nothing was changed")]
    WrongField { field: String, reason: String },
}

impl Explain for WebError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotSignedIn => "sign in with your name and password".into(),
            Self::WrongSignIn => "try again, or ask the owner for a new password".into(),
            Self::WrongEntryCode => {
                notice!("get a new code with `{}`. A container shows the code in its log", Step::Open)
            }
            Self::TooManyTries => "wait a minute, then try again".into(),
            Self::StaleForm => "reload the page".into(),
            Self::NotAllowed { .. } => "ask the owner of this library".into(),
            Self::NoSuchJob => {
                "if it had not finished, start it again. Nothing is stored or restored twice".into()
            }
            Self::NoSuchPage | Self::WrongField { .. } => return None,
        })
    }
}

impl From<WebError> for Refusal {
    fn from(error: WebError) -> Self {
        let status = match error {
            WebError::NotSignedIn | WebError::WrongSignIn => StatusCode::UNAUTHORIZED,
            WebError::TooManyTries => StatusCode::TOO_MANY_REQUESTS,
            WebError::WrongEntryCode | WebError::StaleForm | WebError::NotAllowed { .. } => {
                StatusCode::FORBIDDEN
            }
            WebError::NoSuchPage | WebError::NoSuchJob => StatusCode::NOT_FOUND,
            WebError::WrongField { .. } => StatusCode::BAD_REQUEST,
        };
        Self(status, error.into())
    }
}
