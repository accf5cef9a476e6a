//! `phrase check`: whether people still have the sheet with the recovery phrase.
//!
//! A studio does not keep the phrase. It keeps slow hashes of two sets of three words, and asks for one of them in turn. Whoever
//! steals the studio and breaks both has 66 of 256 bits, which opens nothing.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use ring::pbkdf2;
use safelight_core::seal::RecoveryPhrase;
use safelight_proto::vocabulary::Role;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::blobs::blocking;
use crate::commands::Action;
use crate::commands::failure::{Explain, Failure, NodeError};
use crate::commands::outcome::Outcome;
use crate::commands::phrase::{parse_phrase, phrase_of};
use crate::commands::reporter::Reporter;
use crate::commands::rights::studio_only;
use crate::commands::typed::PhraseText;
use crate::driver::wall_millis;
use crate::settings;
use crate::shell::Shell;
use crate::store::Store;
use crate::units::rfc3339;

/// Words that are asked for at once.
pub const ASKED: usize = 3;
/// Sets of words that are asked for in turn.
const SETS: usize = 2;
/// Rounds that make each guess slow.
const ROUNDS: NonZeroU32 = NonZeroU32::new(200_000).expect("not zero");
/// Where the store keeps the hashes, the last check, and since when it is waited for.
const QUIZ: &str = "phrase.quiz";
const CHECKED: &str = "phrase.checked";
const SINCE: &str = "phrase.since";

/// Three words, by their hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Set {
    /// Which words, from 0.
    places: Vec<usize>,
    /// Hex.
    salt: String,
    hash: String,
}

impl Set {
    fn hash(&self, words: &[&str]) -> Zeroizing<[u8; 32]> {
        let mut hash = Zeroizing::new([0; 32]);
        let text = Zeroizing::new(words.join(" ").to_lowercase());
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, self.salt.as_bytes(), text.as_bytes(), &mut *hash);
        hash
    }

    fn fits(&self, words: &[&str]) -> bool {
        // Hashes of hashes: the time it takes says nothing.
        blake3::hash(HEXLOWER.encode(&*self.hash(words)).as_bytes()) == blake3::hash(self.hash.as_bytes())
    }
}

/// Chooses the words to ask for, and keeps their hashes. Blocks.
fn keep(store: &Store, phrase: &RecoveryPhrase) -> Result<(), Failure> {
    let refused = |error: getrandom::Error| NodeError::System { reason: error.to_string() };
    let text = phrase.words();
    let words: Vec<&str> = text.split(' ').collect();
    let (mut sets, mut left) = (Vec::new(), (0..words.len()).collect::<Vec<usize>>());
    for _ in 0..SETS {
        let mut places = Vec::new();
        for _ in 0..ASKED {
            let random = getrandom::u64().map_err(refused)?;
            places.push(left.swap_remove((random % left.len() as u64) as usize));
        }
        places.sort_unstable();
        let mut salt = [0; 16];
        getrandom::fill(&mut salt).map_err(refused)?;
        let set = Set { salt: HEXLOWER.encode(&salt), hash: String::new(), places };
        let asked: Vec<&str> = set.places.iter().map(|place| words[*place]).collect();
        sets.push(Set { hash: HEXLOWER.encode(&*set.hash(&asked)), ..set });
    }
    let text = serde_json::to_string(&sets).map_err(|error| NodeError::broke_off("keeping hashes", error))?;
    Ok(store.set(QUIZ, &text)?)
}

/// The same for a home that was just made. Without it the first check asks for all the words.
pub async fn prepare(database: PathBuf, phrase: &RecoveryPhrase) {
    let words = PhraseText::new(&phrase.words());
    let kept = blocking(move || keep(&Store::open(&database)?, &parse_phrase(&words)?));
    if let Err(error) = kept.await {
        tracing::debug!("the first check of the phrase will ask for all of it: {error}");
    }
}

fn sets(store: &Store) -> Vec<Set> {
    store.setting(QUIZ).and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
}

/// When the phrase was last checked here, milliseconds since 1970; zero for never.
pub fn checked_here(store: &Store) -> u64 {
    store.setting(CHECKED).and_then(|at| at.parse().ok()).unwrap_or_default()
}

/// Asks which words to type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PhraseQuestion {}

impl Action for PhraseQuestion {
    type Document = QuestionDoc;

    async fn perform(
        self,
        shell: &Arc<Shell>,
        _reporter: &Reporter,
    ) -> Result<Outcome<QuestionDoc>, Failure> {
        studio_only(shell, "check the recovery phrase")?;
        let set = sets(&shell.store).into_iter().next();
        let places = set.map(|set| set.places.iter().map(|place| *place as u64 + 1).collect());
        Ok(Outcome::done(QuestionDoc { places: places.unwrap_or_default() }))
    }
}

/// Which words to type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QuestionDoc {
    /// Their numbers on the sheet, from 1; none where all of them are needed once.
    pub places: Vec<u64>,
}

/// Checks words that were typed: those asked for, or all of them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PhraseCheck {
    /// With spaces between them.
    pub words: PhraseText,
}

impl Action for PhraseCheck {
    type Document = PhraseDoc;

    async fn perform(self, shell: &Arc<Shell>, _reporter: &Reporter) -> Result<Outcome<PhraseDoc>, Failure> {
        studio_only(shell, "check the recovery phrase")?;
        let checker = Arc::clone(shell);
        blocking(move || check(&checker, &self.words)).await?;
        // The others are to know, and whoever waits for it.
        shell.desk.bell.notify_one();
        Ok(Outcome::done(state(shell).await?.unwrap_or_default()))
    }
}

fn check(shell: &Shell, typed: &PhraseText) -> Result<(), Failure> {
    let words: Vec<&str> = typed.words().collect();
    let mut sets = sets(&shell.store);
    if words.len() == ASKED && !sets.is_empty() {
        if !sets[0].fits(&words) {
            return Err(CheckError::WrongWords.into());
        }
        // The next time others are asked for.
        sets.rotate_left(1);
        let text =
            serde_json::to_string(&sets).map_err(|error| NodeError::broke_off("keeping hashes", error))?;
        shell.store.set(QUIZ, &text)?;
    } else {
        keep(&shell.store, &phrase_of(typed, shell)?)?;
    }
    Ok(shell.store.set(CHECKED, &wall_millis().to_string())?)
}

/// When the phrase was last checked, on any studio; nothing on a vault.
pub async fn state(shell: &Arc<Shell>) -> Result<Option<PhraseDoc>, Failure> {
    if shell.reading_key.is_none() {
        return Ok(None);
    }
    let said = shell.core.ask(|node| {
        let studios = node.manifest().members().iter().filter(|(_, member)| member.role == Role::Studio);
        studios.filter_map(|(id, _)| node.manifest().node(id)).map(|info| info.phrase_checked).max()
    });
    let (now, here) = (wall_millis(), checked_here(&shell.store));
    let last = said.await?.unwrap_or_default().min(now).max(here);
    let waiter = Arc::clone(shell);
    let since = if last > 0 { last } else { blocking(move || since(&waiter.store, now)).await };
    let period = settings::phrase_period(&shell.store);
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
    pub fn warning(&self) -> Option<String> {
        self.due.then(|| {
            "Do you still have the sheet with your 24 words? After a fire only they bring your photos back. Take it and \
             type: safelight phrase check. Keep it in another building than the studio. If it is gone, the page on keys \
             and trust says how to get new words while this studio still runs"
                .to_owned()
        })
    }
}

/// Why a check failed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum CheckError {
    #[error("these are not the words that were asked for. Your photos are safe as long as this studio runs")]
    WrongWords,
}

impl Explain for CheckError {
    fn next(&self) -> Option<String> {
        Some(
            "look at the numbers beside the words and try again: safelight phrase check. If the sheet is of another \
             library or gone, get new words while this studio still runs"
                .into(),
        )
    }
}
