//! The verdict in documents.

use safelight_core::safety;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How well photos are protected, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The rule is met, and nothing is unknown.
    // Other crates can match this as `Safe { .. }`, but only get one from an assessment or by reading a document.
    #[non_exhaustive]
    Safe,
    /// Not met yet; transfers or plans that meet it are under way.
    CatchingUp,
    /// Nothing is known to be lost, but the owner has to act.
    AtRisk,
    /// Some roll cannot be rebuilt from anything known.
    Lost,
}

impl Verdict {
    pub fn is_safe(self) -> bool {
        self == Self::Safe
    }

    /// The word that JSON and metrics use.
    pub fn word(self) -> &'static str {
        match self {
            Self::Safe => "safe",
            Self::CatchingUp => "catching-up",
            Self::AtRisk => "at-risk",
            Self::Lost => "lost",
        }
    }
}

impl From<safety::Verdict> for Verdict {
    fn from(verdict: safety::Verdict) -> Self {
        match verdict {
            safety::Verdict::Safe(_) => Self::Safe,
            safety::Verdict::CatchingUp => Self::CatchingUp,
            safety::Verdict::AtRisk => Self::AtRisk,
            safety::Verdict::Lost => Self::Lost,
        }
    }
}
