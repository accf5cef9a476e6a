//! `phrase`: do you still have the sheet with your 24 words?

use std::path::PathBuf;

use clap::{Subcommand, ValueHint};
use safelight_commands::phrase_check::{PhraseCheck, PhraseQuestion, QuestionDoc};
use safelight_common::{Failure, PhraseText};
use safelight_engine::phrase_quiz::PhraseDoc;
use zeroize::Zeroizing;

use super::args::GlobalArgs;
use super::client::read;
use super::output::Shown;
use super::{phrase, question};

/// `phrase`
#[derive(Debug, Subcommand)]
pub enum PhraseVerb {
    /// Type three of the words, to prove that you still have the sheet
    Check {
        /// Check all 24 words from a file instead; - reads standard input
        #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
        phrase_file: Option<PathBuf>,
    },
}

pub fn phrase(verb: PhraseVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    let PhraseVerb::Check { phrase_file } = verb;
    let words = match phrase_file {
        Some(file) => phrase::read(&file)?,
        None if !global.asks() => {
            return Err(Failure::usage("there is no terminal to type the words in")
                .next("choose a file: --phrase-file FILE"));
        }
        None => {
            let asked: QuestionDoc = read(global.client()?.perform(PhraseQuestion {}.into(), |_| {})?)?;
            type_words(&asked.places)?
        }
    };
    global.ask(PhraseCheck { words }, page)
}

/// Asks for the words with these numbers, or for all.
fn type_words(places: &[u64]) -> Result<PhraseText, Failure> {
    if places.is_empty() {
        question::say(
            "Get the sheet with your 24 words. Type all of them this time. Later checks ask for only three.",
        )?;
        return phrase::ask();
    }
    question::say("Get the sheet with your 24 words.")?;
    let mut words = Zeroizing::new(String::new());
    for place in places {
        let word = question::ask_for(&format!("Word {place}:"), None, |typed| {
            match typed.split_whitespace().count() {
                1 => Ok(Zeroizing::new(typed.to_lowercase())),
                _ => Err("Type one word".to_owned()),
            }
        })?;
        words.push_str(&word);
        words.push(' ');
    }
    Ok(PhraseText::new(&words))
}

pub(super) fn page(_: &PhraseDoc) -> String {
    "Correct. You still have your 24 words.\nKeep the sheet in a different building from your studio, so that \
     one fire cannot destroy both.\n"
        .to_owned()
}
