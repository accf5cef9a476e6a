//! How a command ended.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Exit codes of the command line: they judge the command, and `status` alone judges the library.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(into = "u8", try_from = "u8")]
#[schemars(with = "u8")]
pub enum Exit {
    /// Done.
    Done = 0,
    /// Failed.
    Failed = 1,
    /// Not understood.
    Usage = 2,
    /// Done, but something is not as it should be.
    Attention = 3,
    /// `run` stopped, for this node runs elsewhere with the same key: starting it again changes nothing.
    Elsewhere = 4,
}

impl From<Exit> for u8 {
    fn from(exit: Exit) -> u8 {
        exit as u8
    }
}

impl TryFrom<u8> for Exit {
    type Error = String;
    fn try_from(code: u8) -> Result<Self, String> {
        match code {
            0 => Ok(Self::Done),
            1 => Ok(Self::Failed),
            2 => Ok(Self::Usage),
            3 => Ok(Self::Attention),
            4 => Ok(Self::Elsewhere),
            _ => Err(format!("{code} is no exit code")),
        }
    }
}

/// A command that was done: its exit code, and its document as `--json` prints it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Outcome<T = Value> {
    /// [`Exit::Done`] or [`Exit::Attention`].
    pub exit: Exit,
    /// The document.
    pub document: T,
}

impl<T> Outcome<T> {
    /// Done, with nothing to add.
    pub fn done(document: T) -> Self {
        Self { exit: Exit::Done, document }
    }

    /// Done, but the document says what is not as it should be.
    pub fn attention(document: T) -> Self {
        Self { exit: Exit::Attention, document }
    }

    /// The same with another document.
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Outcome<U> {
        Outcome { exit: self.exit, document: change(self.document) }
    }

    /// Done, and all is `well` or not.
    pub fn judged(well: bool, document: T) -> Self {
        if well { Self::done(document) } else { Self::attention(document) }
    }
}

impl<T: Serialize> Outcome<T> {
    /// The same for whoever knows the document by its JSON alone.
    pub fn encode(self) -> Outcome {
        // Documents are plain structs with text keys, so this fails only on one that we wrote wrongly.
        let document = serde_json::to_value(self.document).expect("a document is plain JSON");
        Outcome { exit: self.exit, document }
    }
}
