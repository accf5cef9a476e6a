//! `notify`: how people are told unasked. What is told, and when, is decided in [`crate::alerts`].

use std::sync::Arc;

use safelight_common::units::rfc3339;
use safelight_common::{
    Exit, Explain, Failure, Notice, Outcome, Reporter, Step, blocking, notice, wall_millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::alerts::message::Message;
use crate::alerts::notifier::{AddError, WayState, is_all_safe};
use crate::alerts::pace;
use crate::alerts::send::send;
use crate::alerts::ways::{How, MAX_WAYS, Way};
use crate::app::App;
use crate::status;

/// Adds a way to reach people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyAdd {
    /// What to call it; its kind when left out.
    #[serde(default)]
    pub name: Option<String>,
    /// The way.
    pub how: How,
}

impl Action for NotifyAdd {
    type Document = NotifyDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NotifyDoc>, Failure> {
        self.how.check().map_err(not_a_way)?;
        let adder = Arc::clone(app);
        let added = blocking(move || {
            let target = self.how.target(&adder.engine.library_id, &adder.me());
            adder.notifier.add(self.name.as_deref(), self.how, target)
        });
        let way = added.await.map_err(|error| match error {
            AddError::TooMany => NotifyError::TooManyWays { most: MAX_WAYS }.into(),
            AddError::Name(reason) => NotifyError::NotAWay { reason }.into(),
            AddError::Disk(error) => Failure::caused(error, |reason| NotifyError::NotKept { reason }),
        })?;
        Ok(Outcome::done(list(app, |state| state.way.name == way.name)))
    }
}

/// Lists the ways.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyList {}

impl Action for NotifyList {
    type Document = NotifyDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NotifyDoc>, Failure> {
        Ok(Outcome::done(list(app, |_| true)))
    }
}

/// Forgets a way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyRemove {
    /// Its name.
    pub name: String,
}

impl Action for NotifyRemove {
    type Document = NotifyDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NotifyDoc>, Failure> {
        let (remover, name) = (Arc::clone(app), self.name.clone());
        let removed = blocking(move || remover.notifier.remove(&name)).await;
        match removed.map_err(|error| Failure::caused(error, |reason| NotifyError::NotKept { reason }))? {
            Some(_) => Ok(Outcome::done(list(app, |_| true))),
            None => Err(no_such_way(app, self.name)),
        }
    }
}

/// Sends a message to see whether it arrives.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyTest {
    /// One way only.
    pub name: Option<String>,
}

impl Action for NotifyTest {
    type Document = NotifyTestDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NotifyTestDoc>, Failure> {
        let mut ways = app.notifier.ways();
        ways.retain(|way| self.name.as_ref().is_none_or(|name| *name == way.name));
        if ways.is_empty() {
            return Err(self.name.map_or_else(|| NotifyError::NoWays.into(), |name| no_such_way(app, name)));
        }
        let look = status::snapshot(app, status::Shoots::All).await?;
        let me = app.engine.me;
        let safe = is_all_safe(&look);
        let from = app.engine.core.ask(move |node| node.name_of(&me)).await?;
        let tests = ways.iter().map(|way| test(app, way, &from, safe));
        let tests: Vec<TestDoc> = futures::future::join_all(tests).await;
        let arrived = tests.iter().all(|test| test.arrived);
        Ok(Outcome::judged(arrived, NotifyTestDoc { tests }))
    }
}

async fn test(app: &App, way: &Way, from: &str, safe: bool) -> TestDoc {
    let message = Message::test(getrandom::u64().unwrap_or_default(), wall_millis(), from);
    let result = match way.how {
        // Whoever gets it would take it for a sign that all is safe.
        How::Ping { .. } if !safe => Err("no ping was sent, because not all photos are safe".into()),
        _ => send(&way.how, &message).await,
    };
    if result.is_ok() {
        app.notifier.note_test(way, wall_millis());
    }
    TestDoc { name: way.name.clone(), to: way.how.shown(), arrived: result.is_ok(), reason: result.err() }
}

fn list(app: &App, wanted: impl Fn(&WayState) -> bool) -> NotifyDoc {
    let states = app.notifier.states(wall_millis(), &pace::pace(&app.engine.store));
    let document = |state: WayState| WayDoc {
        name: state.way.name,
        kind: state.way.how.word().to_owned(),
        to: state.way.how.shown(),
        arrived: state.delivery.arrived.map(rfc3339),
        failing_since: state.delivery.failing_since.map(rfc3339),
        reason: state.delivery.reason,
        waiting: state.waiting,
    };
    NotifyDoc { ways: states.into_iter().filter(wanted).map(document).collect() }
}

/// The message keeps the code of `why`, by which a form finds the field.
fn not_a_way(why: Notice) -> Failure {
    let failure = NotifyError::NotAWay { reason: why.to_string() }.into();
    Failure { message: why.then(&notice!("; nothing was changed")), ..failure }
}

fn no_such_way(app: &App, name: String) -> Failure {
    let known: Vec<String> = app.notifier.ways().into_iter().map(|way| way.name).collect();
    NotifyError::NoSuchWay { name, known: known.join(", ") }.into()
}

/// `notify list`; after `notify add` the new way, after `notify remove` those that are left.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyDoc {
    /// The ways.
    pub ways: Vec<WayDoc>,
}

/// One way to reach people, without its secrets.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct WayDoc {
    /// What it is called.
    pub name: String,
    /// `desktop`, `mail`, `ntfy`, `webhook` or `ping`.
    pub kind: String,
    /// Where it leads.
    pub to: String,
    /// When something last arrived: RFC 3339, UTC; null when nothing did.
    pub arrived: Option<String>,
    /// Since when nothing arrives; null while all is well.
    pub failing_since: Option<String>,
    /// Why.
    pub reason: Option<Notice>,
    /// Events that are still to be told by it.
    pub waiting: u64,
}

/// `notify test`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NotifyTestDoc {
    /// One for each way.
    pub tests: Vec<TestDoc>,
}

/// How one test went.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TestDoc {
    /// The way.
    pub name: String,
    /// Where it leads.
    pub to: String,
    /// The other side took the message.
    pub arrived: bool,
    /// Why it did not; null when it did.
    pub reason: Option<Notice>,
}

/// What can go wrong with ways to reach people.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum NotifyError {
    #[error("{reason}; nothing was changed")]
    NotAWay { reason: String },
    #[error("you have the maximum of {most} alerts; nothing was changed")]
    TooManyWays { most: usize },
    #[error("there is no alert called '{name}'. Your alerts are: {known}")]
    NoSuchWay { name: String, known: String },
    #[error("no alerts are set up yet")]
    NoWays,
    #[error("Safelight cannot write to its data folder: {reason}")]
    NotKept { reason: String },
}

impl Explain for NotifyError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotAWay { .. } => Step::AddAlert.into(),
            Self::TooManyWays { .. } => notice!("remove one first: {}", Step::RemoveAlert),
            Self::NoSuchWay { .. } => Step::Alerts.into(),
            Self::NoWays => notice!("choose how: {}", Step::AddAlert),
            Self::NotKept { .. } => "check the drive that Safelight's data folder is on".into(),
        })
    }

    fn exit(&self) -> Exit {
        if matches!(self, Self::NotAWay { .. }) { Exit::Usage } else { Exit::Failed }
    }
}
