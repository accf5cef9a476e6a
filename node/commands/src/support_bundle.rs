//! `support-bundle`: how things stand, for whoever helps. No name of a shoot or file is in it, and nothing secret.
//!
//! What may be in it is chosen field by field. Notices leave out their private arguments by type. Log lines and the folders of
//! drives are plain text, so the names of shoots are taken out of every text at the end.

use std::sync::Arc;

use aho_corasick::{AhoCorasick, BuildError, MatchKind};
use safelight_common::notice::REDACTED;
use safelight_common::units::rfc3339;
use safelight_common::{Failure, NodeError, Notice, Outcome, Reporter, telemetry, wall_millis};
use safelight_library::shoots::ShootDoc;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::action::Action;
use crate::app::App;
use crate::config::ConfigGet;
use crate::notify::NotifyList;
use crate::overview::document::StatusDoc;
use crate::status;

/// Stands in texts where a shoot was named.
const HIDDEN: &str = "[a shoot]";

/// What is in a bundle, for people.
const CONTENTS: [&str; 7] = [
    "the version of Safelight",
    "this computer's settings, without passwords and addresses of people",
    "how well your photos are protected, without names of shoots",
    "the names, places and network addresses of your computers, and when they were last online",
    "the type, size, age, folder and state of your drives",
    "current transfers, and the results of restore tests",
    "the last lines of the log, if there are any",
];

/// Gathers what helps to find out what is wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SupportBundle {}

impl Action for SupportBundle {
    type Document = BundleDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<BundleDoc>, Failure> {
        let settings = ConfigGet { key: None }.perform(app, reporter).await?.document;
        let ways = NotifyList {}.perform(app, reporter).await?.document;
        // To whom messages go is nobody's business.
        let ways = ways.ways.iter().map(|way| {
            json!({"kind": way.kind, "arrived": way.arrived, "failing_since": way.failing_since, "waiting": way.waiting})
        });
        let status = status::snapshot(app, status::Shoots::All).await?;

        let names: Vec<String> = status.shoots.iter().filter_map(|shoot| shoot.name.clone()).collect();
        let broke = |error| Failure::from(NodeError::broke_off("making the bundle", error));
        let mut bundle = BundleDoc {
            settings: serde_json::to_value(settings.settings).map_err(broke)?,
            ways: ways.collect(),
            status: without_names(status).map_err(broke)?,
            log: telemetry::recent(),
            ..BundleDoc::empty()
        };
        bundle.hide(&names).map_err(|error| NodeError::broke_off("making the bundle", error))?;
        Ok(Outcome::done(bundle))
    }
}

/// `support-bundle`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BundleDoc {
    /// What is in it, in words.
    pub contents: Vec<String>,
    /// When it was made: RFC 3339, UTC.
    pub made: String,
    /// Of the program.
    pub version: String,
    /// Why the rest is missing, where Safelight did not run.
    pub problem: Option<String>,
    /// As `config` lists them.
    pub settings: Value,
    /// How messages to people get on.
    pub ways: Vec<Value>,
    /// `status`, its shoots without names.
    pub status: Value,
    /// The last lines of the log.
    pub log: Vec<String>,
}

impl BundleDoc {
    /// One that says nothing of the library.
    pub fn empty() -> Self {
        Self {
            contents: CONTENTS.map(str::to_owned).into(),
            made: rfc3339(wall_millis()),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            problem: None,
            settings: Value::Null,
            ways: Vec::new(),
            status: Value::Null,
            log: Vec::new(),
        }
    }

    fn hide(&mut self, names: &[String]) -> Result<(), BuildError> {
        let names = names.iter().map(|name| name.trim()).filter(|name| !name.is_empty());
        // A name within another would leave the rest of that one behind.
        let names = AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).build(names)?;
        hide(&mut self.status, &names);
        self.log.iter_mut().for_each(|line| *line = hidden(line, &names));
        Ok(())
    }
}

/// `status` without what speaks of single shoots, but for numbers.
fn without_names(mut status: StatusDoc) -> Result<Value, serde_json::Error> {
    let shoot = |shoot: &Arc<ShootDoc>| {
        json!({
            "files": shoot.files, "bytes": shoot.bytes, "stored_bytes": shoot.stored_bytes, "verdict": shoot.verdict,
            "rule": shoot.rule, "sites": shoot.sites, "pending_bytes": shoot.pending_bytes, "readable_now": shoot.readable_now,
            "safe_without_silent": shoot.safe_without_silent, "risk": shoot.risk,
        })
    };
    let shoots: Vec<Value> = status.shoots.iter().map(shoot).collect();
    status.shoots.clear();
    status.summary = None;
    status.not_backed_up.named.clear();
    status.damaged_folders.iter_mut().for_each(|alarm| alarm.folder = REDACTED.into());
    let codes: Value = status.warnings.iter().map(Notice::code).collect();
    for notice in
        status.warnings.iter_mut().chain(&mut status.unreadable).chain(&mut status.certificate_trouble)
    {
        *notice = notice.redacted().into();
    }
    let mut value = serde_json::to_value(status)?;
    value["shoots"] = shoots.into();
    value["warning_codes"] = codes;
    Ok(value)
}

/// Takes names out of every text below a value. Keys are ours.
fn hide(value: &mut Value, names: &AhoCorasick) {
    match value {
        Value::String(text) => *text = hidden(text, names),
        Value::Array(values) => values.iter_mut().for_each(|value| hide(value, names)),
        Value::Object(fields) => fields.values_mut().for_each(|value| hide(value, names)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn hidden(text: &str, names: &AhoCorasick) -> String {
    let mut hidden = String::new();
    names.replace_all_with(text, &mut hidden, |_, _, hidden| {
        hidden.push_str(HIDDEN);
        true
    });
    hidden
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_taken_out_of_every_text() {
        let mut bundle = BundleDoc {
            status: json!({"warnings": ["Smith wedding and Smith wait"], "volumes": [{"path": "/mnt/Smith"}], "n": 1}),
            log: vec!["Smith: full".into()],
            ..BundleDoc::empty()
        };
        bundle.hide(&["Smith".into(), "Smith wedding".into(), " ".into()]).unwrap();
        assert_eq!(
            bundle.status,
            json!({"warnings": ["[a shoot] and [a shoot] wait"], "volumes": [{"path": "/mnt/[a shoot]"}], "n": 1})
        );
        assert_eq!(bundle.log, ["[a shoot]: full"]);
    }
}
