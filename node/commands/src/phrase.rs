//! The recovery phrase, as a command needs it.

use std::io;

use safelight_common::{Explain, Failure, NodeError, Notice, PhraseText};
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::Engine;
use safelight_engine::phrase_quiz::WORDS_ASKED;
use schemars::JsonSchema;
use serde::Serialize;
use zeroize::Zeroizing;

/// A new recovery phrase.
pub fn new_phrase() -> Result<PhraseText, Failure> {
    let mut entropy = Zeroizing::new([0; 32]);
    getrandom::fill(&mut *entropy)
        .map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    Ok(PhraseText::new(&RecoveryPhrase::from_entropy(*entropy).words()))
}

/// Three different places, by chance and in order.
pub fn places_to_ask(words: usize) -> io::Result<Vec<usize>> {
    let mut places: Vec<usize> = Vec::new();
    while places.len() < WORDS_ASKED.min(words) {
        let random = getrandom::u64().map_err(|e| io::Error::other(e.to_string()))?;
        let place = (random % words as u64) as usize;
        if !places.contains(&place) {
            places.push(place);
        }
    }
    places.sort_unstable();
    Ok(places)
}

/// The phrase in a text; a failure names the word that is wrong.
pub fn parse_phrase(text: &PhraseText) -> Result<RecoveryPhrase, Failure> {
    RecoveryPhrase::parse(text.as_str())
        .map_err(|error| Failure::caused(error, |reason| PhraseError::WrongPhrase { reason }))
}

/// The library that a phrase belongs to, in hex; a failure names the word that is wrong.
pub fn library_of(phrase: &PhraseText) -> Result<String, Failure> {
    Ok(parse_phrase(phrase)?.library().to_string())
}

/// The phrase in `text`, if it is this library's.
pub fn phrase_of(text: &PhraseText, engine: &Engine) -> Result<RecoveryPhrase, Failure> {
    let phrase = parse_phrase(text)?;
    if phrase.library() == engine.library_id { Ok(phrase) } else { Err(PhraseError::OtherLibrary.into()) }
}

/// What is wrong with a recovery phrase.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum PhraseError {
    #[error("{reason}; nothing was changed")]
    WrongPhrase { reason: String },
    #[error("this recovery phrase belongs to another library; nothing was changed")]
    OtherLibrary,
}

impl Explain for PhraseError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::WrongPhrase { .. } => "compare it with the words as you wrote them down".into(),
            Self::OtherLibrary => "use the phrase that was written down when this library was created".into(),
        })
    }
}
