//! A command that was not done.
//!
//! What can go wrong in one area is an enum there, an [`Explain`]: its variants are what programs tell apart, its fields what they
//! need for a sentence of their own, and it says the next step. A [`Failure`] is the same on its way to whoever asked.

use std::error::Error;
use std::fmt;
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::notice;
use crate::notice::Notice;
use crate::outcome::Exit;
use crate::step::Step;
use crate::units::plain;

/// A command that was not done: what happened, whether the photos are safe, and the next step.
#[derive(Debug, Clone)]
pub struct Failure {
    /// One or two sentences for a person.
    pub message: Notice,
    /// The command or step to try next.
    pub next: Option<Notice>,
    /// [`Exit::Failed`], [`Exit::Usage`] when the request itself was wrong, or [`Exit::Elsewhere`].
    pub exit: Exit,
    /// What it is called in every version: `no-such-shoot`.
    pub code: String,
    /// What it is about, by name.
    pub details: Value,
    /// The error that it was made from. It stays in this process, and is not compared.
    pub source: Option<Arc<dyn Error + Send + Sync>>,
}

/// Any error that a [`Failure`] can keep as its source.
pub type Cause = Box<dyn Error + Send + Sync>;

/// An error with a stable code, an exit code and a next step.
pub trait Explain: Error + Serialize + Send + Sync + 'static {
    /// The command or step to try next.
    fn next(&self) -> Option<Notice>;

    /// The typed part of its sentence: by default its source.
    fn quote(&self) -> Option<Notice> {
        self.source().map(Notice::of_error)
    }

    /// The exit code of a command that ends so.
    fn exit(&self) -> Exit {
        Exit::Failed
    }
}

impl<E: Explain> From<E> for Failure {
    fn from(error: E) -> Self {
        let details = serde_json::to_value(&error).unwrap_or_default();
        let failure = Self::described(&error.to_string(), error.quote(), details);
        Self { next: error.next(), exit: error.exit(), source: Some(Arc::new(error)), ..failure }
    }
}

impl Failure {
    /// The part of the conversion that is compiled once for all errors.
    fn described(text: &str, quote: Option<Notice>, mut details: Value) -> Self {
        let code = details.as_object_mut().and_then(|fields| fields.remove("code"));
        let code = code.and_then(|code| code.as_str().map(str::to_owned)).unwrap_or_default();
        Self { code, details, ..Self::new(Notice::quoting(text, &quote.unwrap_or_default())) }
    }

    /// The command failed, for a reason that no program has to tell from others.
    pub fn new(message: impl Into<Notice>) -> Self {
        Self {
            message: message.into(),
            next: None,
            exit: Exit::Failed,
            code: "failed".into(),
            details: Value::Null,
            source: None,
        }
    }

    /// Wraps the text of `cause` in an error of some area, and keeps `cause` as the source.
    pub fn caused<E: Explain>(cause: impl Into<Cause>, wrap: impl FnOnce(String) -> E) -> Self {
        let cause = cause.into();
        let error = wrap(cause.to_string());
        let quote = error.quote().unwrap_or_else(|| Notice::of_error(&*cause));
        Self {
            message: Notice::quoting(&error.to_string(), &quote),
            source: Some(cause.into()),
            ..error.into()
        }
    }

    /// The command was wrong in itself.
    pub fn usage(message: impl Into<Notice>) -> Self {
        Self { exit: Exit::Usage, code: "usage".into(), ..Self::new(message) }
    }

    /// The same failure with a next step.
    pub fn next(self, next: impl Into<Notice>) -> Self {
        Self { next: Some(next.into()), ..self }
    }

    /// The failure as people are told of it.
    pub fn told(&self) -> String {
        let next = self.next.as_ref().map_or_else(String::new, |next| format!("\nNext: {}", plain(next)));
        format!("safelight: {}{next}", plain(&self.message))
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl Error for Failure {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(self.source.as_deref()?)
    }
}

impl PartialEq for Failure {
    fn eq(&self, other: &Self) -> bool {
        (&self.message, &self.next, self.exit, &self.code, &self.details)
            == (&other.message, &other.next, other.exit, &other.code, &other.details)
    }
}

impl Eq for Failure {}

/// Serializes a value, such as an I/O error, as its text.
pub fn as_text<T: Display, S: Serializer>(error: &T, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(error)
}

/// Serializes a path as it is displayed; it need not be valid UTF-8.
pub fn as_display_path<S: Serializer>(path: &Path, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&path.display())
}

/// What can go wrong on a node whatever it is asked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NodeError {
    /// It is being stopped.
    #[error("Safelight is stopping on this computer. Stored photos are not affected")]
    Stopping,
    /// The disk of the home is full, so nothing was done.
    #[error("the disk with Safelight's data folder is full, so nothing was changed")]
    HomeFull,
    /// The same, and it is done once there is room.
    #[error("the disk with Safelight's data folder is full, so this will be done once there is space again")]
    WaitsForRoom,
    /// The database of the home.
    #[error("{reason}")]
    Database {
        /// What it said.
        reason: String,
    },
    /// The keys of this node.
    #[error("{reason}")]
    Keys {
        /// What is wrong with them.
        reason: String,
    },
    /// The system did not give what is needed: a thread, random numbers, a signal.
    #[error("the system refused: {reason}")]
    System {
        /// What it said.
        reason: String,
    },
    /// A bug of ours.
    #[error("{what} was interrupted: {reason}")]
    BrokeOff {
        /// What was being done.
        what: String,
        /// What is known of it.
        reason: String,
    },
}

impl NodeError {
    /// What was being done ended by a bug of ours.
    pub fn broke_off(what: &str, reason: impl Display) -> Self {
        Self::BrokeOff { what: what.to_owned(), reason: reason.to_string() }
    }
}

impl Explain for NodeError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::Stopping => notice!("start it again: {}", Step::Run),
            Self::HomeFull => {
                notice!("free some space on that disk and try again. To see how much: {}", Step::Status)
            }
            Self::WaitsForRoom => notice!("free some space on that disk. To see how much: {}", Step::Status),
            Self::Database { .. } => "check the drive that Safelight's data folder is on".into(),
            // It says itself what to do.
            Self::Keys { .. } => return None,
            Self::System { .. } => "restart this computer if it happens again".into(),
            Self::BrokeOff { .. } => {
                notice!("try again. If it happens again, please report it with the log of `{}`", Step::Run)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_failure_keeps_its_source() {
        assert!(Failure::from(NodeError::Stopping).source().is_some_and(|source| source.is::<NodeError>()));
        let failure =
            Failure::caused(std::io::Error::other("no thread"), |reason| NodeError::System { reason });
        assert!(failure.source().is_some_and(|source| source.is::<std::io::Error>()));
        assert_eq!(failure, NodeError::System { reason: "no thread".into() }.into());
    }

    #[test]
    fn programs_tell_errors_apart_by_their_code_and_people_by_their_sentence() {
        let failure = Failure::from(NodeError::broke_off("the restore", "a thread panicked"));
        assert_eq!(failure.code, "broke-off");
        assert_eq!(failure.details, json!({"what": "the restore", "reason": "a thread panicked"}));
        assert!(
            failure
                .told()
                .starts_with("safelight: the restore was interrupted: a thread panicked\nNext: try again")
        );
    }
}
