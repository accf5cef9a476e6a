//! What a rule comes to, in one word.

use safelight_core::place;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a rule comes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The rule is met by counting holdings.
    Safe,
    /// Not met yet; transfers or plans that meet it are under way.
    CatchingUp,
    /// Readable, but no layout over the known volumes can meet the rule.
    AtRisk,
    /// Some roll cannot be rebuilt from anything known.
    Lost,
}

impl From<place::Verdict> for Verdict {
    fn from(verdict: place::Verdict) -> Self {
        match verdict {
            place::Verdict::Safe => Self::Safe,
            place::Verdict::CatchingUp => Self::CatchingUp,
            place::Verdict::AtRisk => Self::AtRisk,
            place::Verdict::Lost => Self::Lost,
        }
    }
}
