//! What invites answer with.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::overview::newcomers::NewcomerDoc;

/// `invite`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct InviteDoc {
    /// What to type on the other machine.
    pub code: String,
    /// The same in up to 120 characters, to be read out or scanned; computers with an earlier version do not take it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub short_code: Option<String>,
    /// What the newcomer may do.
    pub role: String,
    /// When the code ends: RFC 3339, UTC.
    pub expires: String,
    /// The one node that it lets in, where one was named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expects: Option<String>,
    /// Only computers in this home or office get through to this one, as far as it knows.
    #[serde(default)]
    pub only_near: bool,
}

/// `invite-answer`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NewcomersDoc {
    /// Those that wait; when an answer was given, those that it was for.
    pub newcomers: Vec<NewcomerDoc>,
}
