//! Who may use this computer's dashboard, and which browsers are signed in. Of passwords and cookies only hashes are kept.

pub mod passwords;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::{Failure, NodeError, Token, blocking, wall_millis};
use safelight_proto::id::Hash;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::withdrawn::{self, Mark};

pub(crate) const KEY: &str = "people";
/// A browser stays signed in for so long.
pub const SESSION_SECONDS: u64 = 30 * 24 * 3600;
/// Browsers of one person; with one more the oldest is signed out.
const MAX_SESSIONS: usize = 20;
/// How long a code of `safelight open` holds, and how many do at once.
const CODE_MILLIS: u64 = 5 * 60 * 1000;
const MAX_CODES: usize = 16;
/// Names of removed people that are remembered.
const MAX_REMOVED: usize = 1000;

#[derive(Clone, Serialize, Deserialize)]
pub struct Person {
    pub name: String,
    pub role: Role,
    pub password_hash: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Session {
    cookie_hash: String,
    /// Nobody, where it began with `safelight open`.
    pub person: Option<String>,
    expires_ms: u64,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Roster {
    pub people: Vec<Person>,
    sessions: Vec<Session>,
    /// The names that were removed here, the latest first. No takeover adds them, whatever password they had elsewhere.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    removed: Vec<String>,
}

impl Roster {
    /// Phones begin a name with a capital, so case does not count.
    pub fn person(&self, name: &str) -> Option<&Person> {
        self.people.iter().find(|person| person.name.to_lowercase() == name.trim().to_lowercase())
    }

    /// Removes a person and signs their browsers out; whether there was one.
    pub fn remove(&mut self, name: &str) -> bool {
        let Some(name) = self.person(name).map(|person| person.name.clone()) else { return false };
        self.people.retain(|person| person.name != name);
        self.sessions.retain(|session| session.person.as_ref() != Some(&name));
        self.removed.retain(|known| *known != name);
        self.removed.insert(0, name);
        self.removed.truncate(MAX_REMOVED);
        true
    }

    /// The marks of the sessions that another computer may have a copy of.
    pub(crate) fn session_marks(&self) -> impl Iterator<Item = Mark> {
        self.sessions
            .iter()
            .filter(|session| session.person.is_some())
            .map(|session| Mark::of(&session.cookie_hash))
    }

    /// Those, and the marks of the passwords.
    pub(crate) fn marks(&self) -> BTreeSet<Mark> {
        self.people.iter().map(|person| Mark::of(&person.password_hash)).chain(self.session_marks()).collect()
    }

    /// Removes the people and sessions that have these marks.
    pub(crate) fn withdraw(&mut self, marks: &BTreeSet<Mark>) {
        self.people.retain(|person| !marks.contains(&Mark::of(&person.password_hash)));
        let is_known = |name: &String| self.people.iter().any(|person| person.name == *name);
        self.sessions.retain(|session| {
            !marks.contains(&Mark::of(&session.cookie_hash)) && session.person.as_ref().is_none_or(is_known)
        });
    }

    pub fn session(&self, cookie: &str) -> Option<&Session> {
        let (hash, now) = (hashed(cookie), wall_millis());
        self.sessions.iter().find(|session| session.cookie_hash == hash && now < session.expires_ms)
    }

    pub fn sign_in(&mut self, cookie: &str, person: Option<String>) {
        let (now, mut theirs) = (wall_millis(), 0);
        self.sessions.retain(|session| {
            theirs += usize::from(session.person == person);
            now < session.expires_ms && (session.person != person || theirs < MAX_SESSIONS)
        });
        let expires_ms = now + SESSION_SECONDS * 1000;
        self.sessions.insert(0, Session { cookie_hash: hashed(cookie), person, expires_ms });
    }

    /// What another computer can take over: a session without a person is one of this computer's own browser.
    pub fn portable(&self) -> Self {
        Self {
            people: self.people.clone(),
            sessions: self.sessions.iter().filter(|session| session.person.is_some()).cloned().collect(),
            removed: Vec::new(),
        }
    }

    /// Adds the people of another roster that were never known here, with their sessions.
    pub fn adopt(&mut self, mut other: Self) {
        for name in self.people.iter().map(|known| &known.name).chain(&self.removed) {
            other.remove(name);
        }
        self.people.append(&mut other.people);
        self.sessions.append(&mut other.sessions);
    }

    /// Signs all browsers out, or all but this computer's own; how many.
    pub fn sign_all_out(&mut self, keep_local: bool) -> usize {
        self.sessions.extract_if(.., |session| !keep_local || session.person.is_some()).count()
    }

    pub fn sign_out(&mut self, cookie: &str) {
        self.sessions.retain(|session| session.cookie_hash != hashed(cookie));
    }
}

fn hashed(cookie: &str) -> String {
    Hash::of(cookie.as_bytes()).to_string()
}

/// A secret for a cookie or a code.
pub fn new_secret() -> Result<Token, Failure> {
    Token::random().map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))
}

pub struct People {
    store: Arc<Store>,
    roster: Arc<tokio::sync::Mutex<Arc<Roster>>>,
    codes: Mutex<VecDeque<(Token, u64)>>,
}

impl People {
    pub fn new(store: Arc<Store>) -> Self {
        let roster = Arc::new(tokio::sync::Mutex::new(Arc::new(store.document(KEY))));
        Self { store, roster, codes: Mutex::default() }
    }

    pub async fn now(&self) -> Arc<Roster> {
        Arc::clone(&*self.roster.lock().await)
    }

    /// Changes the roster durably, or not at all. What leaves it is recorded as withdrawn.
    pub async fn change(
        &self,
        change: impl FnOnce(&mut Roster) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let (mut held, store) = (Arc::clone(&self.roster).lock_owned().await, Arc::clone(&self.store));
        let mut changed = Roster::clone(&held);
        change(&mut changed)?;
        let keep = move || {
            withdrawn::record(&store, &held.marks() - &changed.marks())?;
            store.keep_document(KEY, &changed).map(|()| *held = Arc::new(changed))
        };
        Ok(blocking(keep).await?)
    }

    /// Signs a browser in. On a full disk that holds until the next start, so that people can see what is wrong.
    pub async fn sign_in(&self, cookie: &str, person: Option<String>) {
        Arc::make_mut(&mut *self.roster.lock().await).sign_in(cookie, person);
        if let Err(failure) = self.change(|_| Ok(())).await {
            tracing::debug!(%failure, "a browser stays signed in only until the next start");
        }
    }

    /// A code that signs one browser on this computer in, as the owner.
    pub fn new_code(&self) -> Result<Token, Failure> {
        let (code, mut codes) = (new_secret()?, self.codes.lock());
        codes.push_front((code.clone(), wall_millis() + CODE_MILLIS));
        codes.truncate(MAX_CODES);
        Ok(code)
    }

    /// Uses a code up; whether it held.
    pub fn use_code(&self, given: &str) -> bool {
        let mut codes = self.codes.lock();
        let found = codes.iter().position(|(code, _)| code.accepts(given));
        found.and_then(|at| codes.remove(at)).is_some_and(|(_, until_ms)| wall_millis() < until_ms)
    }
}

/// What a person may do.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Looks at photos and downloads them
    Viewer,
    /// Also adds photos
    Assistant,
    /// Does everything
    Owner,
}

impl Role {
    pub fn word(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Assistant => "assistant",
            Self::Owner => "owner",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_end_and_nobody_pushes_out_those_of_others() {
        let mut roster = Roster::default();
        roster.sign_in("the owner's", None);
        (0..=MAX_SESSIONS).for_each(|number| roster.sign_in(&number.to_string(), Some("Ada".into())));
        let holds = |roster: &Roster, cookie| roster.session(cookie).is_some();
        assert_eq!(["the owner's", "0", "1"].map(|cookie| holds(&roster, cookie)), [true, false, true]);
        roster.sessions.iter_mut().for_each(|session| session.expires_ms = wall_millis());
        assert!(!holds(&roster, "the owner's"));
    }
}
