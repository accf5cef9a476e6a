//! `setup`: a computer joins in and starts by itself, in one go.

use safelight_engine::provision::MemberDoc;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::service::ServiceDoc;

/// `setup`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SetupDoc {
    /// The library and the node.
    #[serde(flatten)]
    pub member: MemberDoc,
    /// Whether the library is new.
    pub new: bool,
    /// How the service stands; null where none was wanted, or it could not be installed.
    pub service: Option<ServiceDoc>,
}
