//! `people`: who may sign in to this computer's dashboard.

use std::sync::Arc;

use safelight_common::{Exit, Explain, Failure, Notice, Outcome, PhraseText, Reporter, Step, notice};
use safelight_proto::limit::NAME_BYTES;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accounts::{Person, Role, passwords};
use crate::action::Action;
use crate::app::App;
use crate::withdrawn;

const MAX_PEOPLE: usize = 100;
pub const MIN_PASSWORD_CHARS: usize = 10;

/// Lets a person sign in. A known one gets the new role and password, and is signed out everywhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleAdd {
    pub name: String,
    pub role: Role,
    pub password: PhraseText,
}

/// Lists who may sign in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleList {}

/// Shuts a person out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleRemove {
    pub name: String,
}

/// `people`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PeopleDoc {
    pub people: Vec<PersonDoc>,
}

/// Somebody who may sign in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PersonDoc {
    pub name: String,
    pub role: Role,
}

impl PeopleAdd {
    /// The person as they are kept.
    pub async fn person(self) -> Result<Person, Failure> {
        let name = self.name.trim().to_owned();
        // WebDAV programs put a colon between name and password.
        if name.is_empty() || name.len() > NAME_BYTES || name.contains(|c: char| c.is_control() || c == ':') {
            return Err(PeopleError::NotAPerson { most_bytes: NAME_BYTES }.into());
        }
        if self.password.as_str().chars().count() < MIN_PASSWORD_CHARS {
            return Err(PeopleError::ShortPassword { least: MIN_PASSWORD_CHARS }.into());
        }
        let password_hash = passwords::hash(self.password.as_str().into()).await?;
        Ok(Person { name, role: self.role, password_hash })
    }
}

impl Action for PeopleAdd {
    type Document = PeopleDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<PeopleDoc>, Failure> {
        let person = self.person().await?;
        let mut ends_password = false;
        let added = app.people.change(|roster| {
            ends_password = roster.remove(&person.name);
            if roster.people.len() >= MAX_PEOPLE {
                return Err(PeopleError::TooManyPeople { most: MAX_PEOPLE }.into());
            }
            roster.people.push(person);
            Ok(())
        });
        added.await?;
        if ends_password {
            withdrawn::tell_if_stuck(&app.engine, reporter).await?;
        }
        PeopleList {}.perform(app, reporter).await
    }
}

impl Action for PeopleList {
    type Document = PeopleDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<PeopleDoc>, Failure> {
        let roster = app.people.now().await;
        let people =
            roster.people.iter().map(|person| PersonDoc { name: person.name.clone(), role: person.role });
        Ok(Outcome::done(PeopleDoc { people: people.collect() }))
    }
}

impl Action for PeopleRemove {
    type Document = PeopleDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<PeopleDoc>, Failure> {
        let removed = app.people.change(|roster| match roster.remove(&self.name) {
            true => Ok(()),
            false => Err(PeopleError::NoSuchPerson { name: self.name }.into()),
        });
        removed.await?;
        withdrawn::tell_if_stuck(&app.engine, reporter).await?;
        PeopleList {}.perform(app, reporter).await
    }
}

/// Why a person is not added or removed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum PeopleError {
    #[error("a name must have 1 to {most_bytes} bytes and no colon")]
    NotAPerson { most_bytes: usize },
    #[error("a password needs {least} characters or more")]
    ShortPassword { least: usize },
    #[error("up to {most} people can sign in on this computer")]
    TooManyPeople { most: usize },
    #[error("nobody is called '{name}' here")]
    NoSuchPerson { name: String },
}

impl Explain for PeopleError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NotAPerson { .. } => "choose another name".into(),
            Self::ShortPassword { .. } => "three or four words make a good password".into(),
            Self::TooManyPeople { .. } | Self::NoSuchPerson { .. } => {
                notice!("to see who can sign in: {}", Step::People)
            }
        })
    }

    fn exit(&self) -> Exit {
        Exit::Usage
    }
}
