//! An answer on its way: lines of JSON, one report each, the last one the end.

use std::collections::BTreeMap;

use safelight_common::screen::json_line;
use safelight_common::{Document, Exit, Failure, Notice, Outcome, Progress, Report, Step, known_steps};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One line of an answer. An empty line only says that the node is alive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum Line {
    /// How far the command is.
    Progress {
        /// The state of it.
        progress: Progress,
    },
    /// A sentence.
    Notice {
        /// The sentence.
        notice: Notice,
    },
    /// The last line of a command that was done.
    Done {
        /// How it was done.
        done: Outcome,
    },
    /// The last line of a command that failed.
    Error {
        /// Why.
        error: ErrorBody,
        /// Exit code for the command line.
        exit: Exit,
    },
}

/// A failure as JSON: what `--json` prints as `error`, too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ErrorBody {
    /// What happened.
    pub message: Notice,
    /// What to do next, if there is anything.
    pub next: Option<Notice>,
    /// The steps that `next` names.
    #[serde(default, deserialize_with = "known_steps", skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<Step>,
    /// What it is called, in every version; nodes of before say nothing.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub code: String,
    /// What it is about, by name.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub details: Value,
}

impl From<Failure> for ErrorBody {
    fn from(Failure { message, next, code, details, .. }: Failure) -> Self {
        let steps = next.iter().flat_map(Notice::steps).cloned().collect();
        Self { message, next, steps, code, details }
    }
}

impl ErrorBody {
    /// The failure that it tells of.
    pub fn failure(self, exit: Exit) -> Failure {
        let Self { message, next, steps, code, details } = self;
        let next = next.map(|next| match next.steps().count() {
            0 => steps.into_iter().fold(next, Notice::offering),
            _ => next,
        });
        let code = match (code.is_empty(), exit) {
            (false, _) => code,
            (true, Exit::Usage) => "usage".to_owned(),
            (true, _) => "failed".to_owned(),
        };
        Failure { message, next, exit, code, details, source: None }
    }
}

impl Line {
    /// Reads a line.
    pub fn decode(text: &str) -> serde_json::Result<Self> {
        /// Tried first: serde buffers an untagged enum, which would build a long document twice.
        #[derive(Deserialize)]
        struct Done {
            done: Outcome,
        }
        serde_json::from_str(text)
            .map(|Done { done }| Self::Done { done })
            .or_else(|_| serde_json::from_str(text))
    }

    /// The last line of an answer, as it is sent.
    pub fn last(end: Result<Outcome<Document>, Failure>) -> String {
        match end {
            Ok(done) => json_line(&BTreeMap::from([("done", done)])),
            Err(failure) => Self::from(failure).encode(),
        }
    }

    /// The line as it is sent, with its line end.
    pub fn encode(&self) -> String {
        json_line(self)
    }
}

impl From<Report> for Line {
    fn from(report: Report) -> Self {
        match report {
            Report::Progress(progress) => Self::Progress { progress },
            Report::Notice(notice) => Self::Notice { notice },
        }
    }
}

impl From<Failure> for Line {
    fn from(failure: Failure) -> Self {
        let exit = failure.exit;
        Self::Error { error: failure.into(), exit }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_there_and_back() {
        let lines = [
            (Report::Notice("hello".into()).into(), r#"{"notice":"hello"}"#),
            (
                Line::decode(&Line::last(Ok(Outcome::done(Document::new(serde_json::json!({"a": 1}))))))
                    .expect("ours"),
                r#"{"done":{"exit":0,"document":{"a":1}}}"#,
            ),
            (
                Failure::usage("no").next("yes").into(),
                r#"{"error":{"message":"no","next":"yes","code":"usage"},"exit":2}"#,
            ),
            (
                Failure::usage("no").next(Step::Trash).into(),
                r#"{"error":{"message":"no","next":"safelight trash","steps":[{"step":"trash"}],"code":"usage"},"exit":2}"#,
            ),
            (
                Report::Progress(Progress { phase: "copying".into(), files_done: 2, ..Progress::default() })
                    .into(),
                r#"{"progress":{"phase":"copying","bytes_done":0,"files_done":2}}"#,
            ),
        ];
        for (line, text) in lines {
            let line: Line = line;
            assert_eq!(line.encode(), format!("{text}\n"));
            assert_eq!(serde_json::from_str::<Line>(text).expect("ours"), line);
        }
    }
}
