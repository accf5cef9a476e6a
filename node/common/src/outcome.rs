//! How a command ended.

use std::any::Any;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::screen::json_line;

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
    /// The same as the command line reads it from a node of any version.
    pub fn encode(self) -> Outcome {
        // Documents are plain structs with text keys, so this fails only on one that we wrote wrongly.
        let document = serde_json::to_value(self.document).expect("a document is plain JSON");
        Outcome { exit: self.exit, document }
    }
}

/// The document of any command: its value for pages, and its JSON, written once, for programs.
#[derive(Debug, Clone)]
pub struct Document {
    value: Arc<dyn Any + Send + Sync>,
    json: Arc<RawValue>,
}

impl Document {
    pub fn new<T: Serialize + Send + Sync + 'static>(value: T) -> Self {
        let json = RawValue::from_string(json_line(&value)).expect("a document is plain JSON");
        Self { value: Arc::new(value), json: json.into() }
    }

    /// The value, if it is a `T`.
    pub fn get<T: 'static>(&self) -> Option<&T> {
        self.value.downcast_ref()
    }

    pub fn json(&self) -> &str {
        self.json.get()
    }
}

impl Serialize for Document {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}
