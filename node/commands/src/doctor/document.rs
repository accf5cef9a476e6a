//! What `doctor` answers with.

use safelight_common::{Notice, Step, known_steps};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::overview::nodes::NodeDoc;

/// `doctor`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DoctorDoc {
    /// The worst first.
    pub findings: Vec<Finding>,
    /// Where this computer is found.
    pub addresses: Vec<OwnAddress>,
    /// All computers, and how they are connected to this one.
    pub nodes: Vec<NodeDoc>,
}

/// How bad a finding is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Something does not work.
    Problem,
    /// It works, and could work better.
    Note,
    /// All is well.
    Fine,
}

/// One thing that was found out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// Names the kind of finding; it stays the same when the words change.
    pub code: String,
    pub severity: Severity,
    /// What was found, as a sentence.
    pub text: Notice,
    /// What to do about it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<Notice>,
    /// The steps that `next` names.
    #[serde(default, deserialize_with = "known_steps", skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<Step>,
}

/// Where an address comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The computer has it.
    Machine,
    /// `config announce` or `run --listen`.
    Owner,
    /// The router leads a port here.
    Router,
    /// Others see this computer there.
    Seen,
    /// Another computer passes connections on.
    Relay,
}

/// Whether somebody at another place got through.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Reached {
    /// Nobody could tell yet.
    Unknown,
    Yes,
    No,
}

/// One address of this computer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OwnAddress {
    /// A multiaddr.
    pub address: String,
    pub source: Source,
    /// It means the same everywhere, and not only in this home or office.
    pub public: bool,
    pub reached: Reached,
    /// Why nobody got through.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// For how long the address is known.
    pub seconds: u64,
}
