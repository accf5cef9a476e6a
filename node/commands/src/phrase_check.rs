//! `phrase check`: whether people still have the sheet with the recovery phrase.
//!
//! A studio does not keep the phrase. It keeps slow hashes of two sets of three words, and asks for one of them in turn. Whoever
//! steals the studio and breaks both has 66 of 256 bits, which opens nothing.

use std::sync::Arc;

use safelight_common::{
    Explain, Failure, NodeError, Notice, Outcome, PhraseText, Reporter, Step, blocking, notice, wall_millis,
};
use safelight_engine::Engine;
use safelight_engine::phrase_quiz::{CHECKED_KEY, PhraseDoc, QUIZ_KEY, WORDS_ASKED, sets, state, store_quiz};
use safelight_engine::rights::studio_only;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::phrase::phrase_of;

/// Asks which words to type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PhraseQuestion {}

impl Action for PhraseQuestion {
    type Document = QuestionDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<QuestionDoc>, Failure> {
        studio_only(&app.engine, "check the recovery phrase")?;
        let set = sets(&app.engine.store).into_iter().next();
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

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<PhraseDoc>, Failure> {
        studio_only(&app.engine, "check the recovery phrase")?;
        let checker = Arc::clone(app);
        blocking(move || check(&checker.engine, &self.words)).await?;
        // The others are to know, and whoever waits for it.
        app.notifier.changed.raise();
        Ok(Outcome::done(state(&app.engine).await?.unwrap_or_default()))
    }
}

fn check(engine: &Engine, typed: &PhraseText) -> Result<(), Failure> {
    let words: Vec<&str> = typed.words().collect();
    let mut sets = sets(&engine.store);
    if words.len() == WORDS_ASKED && !sets.is_empty() {
        if !sets[0].fits(&words) {
            return Err(CheckError::WrongWords.into());
        }
        // The next time others are asked for.
        sets.rotate_left(1);
        let text =
            serde_json::to_string(&sets).map_err(|error| NodeError::broke_off("keeping hashes", error))?;
        engine.store.set(QUIZ_KEY, &text)?;
    } else {
        store_quiz(&engine.store, &phrase_of(typed, engine)?)?;
    }
    Ok(engine.store.set(CHECKED_KEY, &wall_millis().to_string())?)
}

/// Why a check failed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum CheckError {
    #[error("those words do not match. Your photos stay accessible as long as this computer works")]
    WrongWords,
}

impl Explain for CheckError {
    fn next(&self) -> Option<Notice> {
        Some(notice!(
            "check the numbers beside the words and try again: {}. If the sheet is lost or belongs to another \
             library, get new words while this computer still works",
            Step::CheckPhrase
        ))
    }
}
