//! `eject`: memory cards are unmounted. By the person's own command, not the node: whoever mounted a card may unmount it.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::eject::{Ejected, unmount};
use safelight_common::units::plain;
use safelight_common::{Failure, Outcome};
use safelight_library::cards::plugged_in;
use serde::{Deserialize, Serialize};

use super::output::Shown;

/// `eject`
#[derive(Debug, Args)]
pub struct EjectArgs {
    /// The cards [default: all that are plugged in]
    #[arg(value_name = "CARD", value_hint = ValueHint::DirPath)]
    cards: Vec<PathBuf>,
}

#[derive(Serialize, Deserialize)]
struct EjectDoc {
    cards: Vec<Ejected>,
}

pub fn eject(EjectArgs { mut cards }: EjectArgs) -> Result<Shown, Failure> {
    if cards.is_empty() {
        cards.extend(plugged_in().into_iter().map(|(folder, _)| folder));
    }
    if cards.is_empty() {
        return Err(Failure::new("no memory card is plugged into this computer"));
    }
    let cards: Vec<Ejected> = cards.iter().map(|card| unmount(card)).collect();
    let outcome = Outcome::judged(cards.iter().all(|card| card.problem.is_none()), EjectDoc { cards });
    Ok(Shown::new(outcome.encode(), |done: &EjectDoc| done.cards.iter().map(report).collect()))
}

pub fn report(card: &Ejected) -> String {
    match &card.problem {
        None => format!("You can remove {} now.\n", plain(&card.path)),
        Some(why) => format!("{} was NOT ejected: {}\n", plain(&card.path), plain(why)),
    }
}
