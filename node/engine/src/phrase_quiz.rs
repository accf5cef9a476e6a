//! Stored hashes by which a few words of the recovery phrase are checked, and when that was last done.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use ring::pbkdf2;
use safelight_common::notice::terminal;
use safelight_common::units::rfc3339;
use safelight_common::{Failure, NodeError, Notice, Step, blocking, notice, wall_millis};
use safelight_core::seal::RecoveryPhrase;
use safelight_proto::vocabulary::Role;
use safelight_store::Store;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::context::Engine;
use crate::settings;

/// Words that are asked for at once.
pub const WORDS_ASKED: usize = 3;

/// Sets of words that are asked for in turn.
const SETS: usize = 2;

/// Rounds that make each guess slow.
const ROUNDS: NonZeroU32 = NonZeroU32::new(200_000).expect("not zero");

/// Store keys of the hashes, the time of the last check, and the time since which one is due.
pub const QUIZ_KEY: &str = "phrase.quiz";

pub const CHECKED_KEY: &str = "phrase.checked";

const SINCE: &str = "phrase.since";

/// Three words, by their hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WordSet {
    /// Which words, from 0.
    pub places: Vec<usize>,
    /// Hex.
    salt: String,
    hash: String,
}

impl WordSet {
    fn hash(&self, words: &[&str]) -> Zeroizing<[u8; 32]> {
        let mut hash = Zeroizing::new([0; 32]);
        let text = Zeroizing::new(words.join(" ").to_lowercase());
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, self.salt.as_bytes(), text.as_bytes(), &mut *hash);
        hash
    }

    pub fn fits(&self, words: &[&str]) -> bool {
        // Hashes of hashes: the time it takes says nothing.
        blake3::hash(HEXLOWER.encode(&*self.hash(words)).as_bytes()) == blake3::hash(self.hash.as_bytes())
    }
}

/// Chooses the words to ask for, and keeps their hashes. Blocks.
pub fn store_quiz(store: &Store, phrase: &RecoveryPhrase) -> Result<(), Failure> {
    let refused = |error: getrandom::Error| NodeError::System { reason: error.to_string() };
    let text = phrase.words();
    let words: Vec<&str> = text.split(' ').collect();
    let (mut sets, mut left) = (Vec::new(), (0..words.len()).collect::<Vec<usize>>());
    for _ in 0..SETS {
        let mut places = Vec::new();
        for _ in 0..WORDS_ASKED {
            let random = getrandom::u64().map_err(refused)?;
            places.push(left.swap_remove((random % left.len() as u64) as usize));
        }
        places.sort_unstable();
        let mut salt = [0; 16];
        getrandom::fill(&mut salt).map_err(refused)?;
        let set = WordSet { salt: HEXLOWER.encode(&salt), hash: String::new(), places };
        let asked: Vec<&str> = set.places.iter().map(|place| words[*place]).collect();
        sets.push(WordSet { hash: HEXLOWER.encode(&*set.hash(&asked)), ..set });
    }
    let text = serde_json::to_string(&sets).map_err(|error| NodeError::broke_off("keeping hashes", error))?;
    Ok(store.set(QUIZ_KEY, &text)?)
}

/// The same for a home that was just made. Without it the first check asks for all the words.
pub async fn prepare(database: PathBuf, phrase: &RecoveryPhrase) {
    let copy = RecoveryPhrase::parse(&phrase.words()).expect("a phrase parses its own words");
    let kept = blocking(move || store_quiz(&Store::open(&database)?, &copy));
    if let Err(error) = kept.await {
        tracing::debug!("the first check of the phrase will ask for all of it: {error}");
    }
}

pub fn sets(store: &Store) -> Vec<WordSet> {
    store.setting(QUIZ_KEY).and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// When the phrase was last checked here, milliseconds since 1970; zero for never.
pub(crate) fn checked_here(store: &Store) -> u64 {
    store.setting(CHECKED_KEY).and_then(|at| at.parse().ok()).unwrap_or_default()
}

/// Returns when the phrase was last checked on any studio; `None` on a vault.
pub async fn state(engine: &Arc<Engine>) -> Result<Option<PhraseDoc>, Failure> {
    if !engine.has_reading_key() {
        return Ok(None);
    }
    let said = engine.core.ask(|node| {
        let studios = node.manifest().members().iter().filter(|(_, member)| member.role == Role::Studio);
        studios.filter_map(|(id, _)| node.manifest().node(id)).map(|info| info.phrase_checked).max()
    });
    let (now, here) = (wall_millis(), checked_here(&engine.store));
    let last = said.await?.unwrap_or_default().min(now).max(here);
    let waiter = Arc::clone(engine);
    let since = if last > 0 { last } else { blocking(move || since(&waiter.store, now)).await };
    let period = settings::phrase_period(&engine.store);
    let due = !period.is_zero() && Duration::from_millis(now.saturating_sub(since)) >= period;
    Ok(Some(PhraseDoc { checked: (last > 0).then(|| rfc3339(last)), due }))
}

/// Since when a first check is waited for. Blocks the first time.
fn since(store: &Store, now: u64) -> u64 {
    let known = store.setting(SINCE).and_then(|since| since.parse().ok());
    known.unwrap_or_else(|| {
        if let Err(error) = store.set(SINCE, &now.to_string()) {
            tracing::debug!("the first check of the phrase is counted from a later start: {error}");
        }
        now
    })
}

/// Whether people still have the recovery phrase.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PhraseDoc {
    /// When they last proved it: RFC 3339, UTC; null for never.
    pub checked: Option<String>,
    /// It is time to do so again.
    pub due: bool,
}

impl PhraseDoc {
    /// What `status` says when it is time.
    pub fn warning(&self) -> Option<Notice> {
        self.due.then(|| {
            notice!(
                "phrase-due",
                "Do you still have the sheet with your 24 words? After a fire, you cannot recover your photos \
                 without it. Take the sheet and {} {}. Keep it in a different building from your studio. If it \
                 is lost, the manual's page on keys and trust explains how to get new words while this computer \
                 still works",
                terminal("type:", "choose"),
                Step::CheckPhrase
            )
        })
    }
}
