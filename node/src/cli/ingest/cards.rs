//! What people leave out of `ingest`: the cards are found, and a name is proposed for the shoot.

use std::path::PathBuf;

use safelight_commands::cards::{Cards, CardsDoc};
use safelight_commands::shoots::{Shoots, ShootsDoc};
use safelight_common::screen::tell;
use safelight_common::units::{bytes, counted};
use safelight_common::{Failure, RawPath};
use safelight_core::shown::plain as quoted;
use safelight_engine::names::normal_name;
use safelight_library::cards::CardDoc;
use safelight_library::ingest::card_jobs::{CardJob, EarlierJob};
use safelight_platform::path::as_typed;

use crate::cli::args::GlobalArgs;
use crate::cli::client::{Client, read};
use crate::cli::home::absolute;
use crate::cli::progress::Display;
use crate::cli::question::{ask, ask_for, say};
use crate::cli::values;

/// The cards that are plugged in, or what a person names instead; and what is known of them.
pub fn find(client: &Client, global: &GlobalArgs) -> Result<(Vec<RawPath>, Vec<CardDoc>), Failure> {
    let mut display = Display::new();
    let found = client.perform(Cards {}.into(), |report| display.show(report));
    drop(display);
    let cards = read::<CardsDoc>(found?)?.cards;
    cards.iter().for_each(|card| tell(&told(card)));
    if !cards.is_empty() {
        return Ok((cards.iter().map(|card| card.path.clone()).collect(), cards));
    }
    if !global.asks() {
        return Err(Failure::usage("no memory card is plugged into this computer; nothing was stored")
            .next("safelight ingest FOLDER --shoot NAME"));
    }
    say("No memory card is plugged into this computer.")?;
    let there = |typed: &str| match as_typed(PathBuf::from(typed)) {
        path if path.exists() => Ok(path),
        _ => Err(format!("'{typed}' is not there. Is the card mounted?")),
    };
    Ok((vec![absolute(&ask_for("Which card or folder?", None, there)?)?], cards))
}

fn told(card: &CardDoc) -> String {
    let files = counted(card.files, "file", "files");
    let mut text = format!("Memory card {}: {files}, {}", card.path.as_path().display(), bytes(card.bytes));
    text.extend(card.cameras.iter().map(|camera| format!(", {camera}")));
    text.extend(card.looks_like.as_ref().map(|shoot| format!(". Looks like the card of \"{shoot}\"")));
    quoted(&text)
}

/// The shoot that has the photos of the newest card; else its day, and the job of the `last` shoot.
fn proposal(cards: &[CardDoc], last: Option<&str>) -> Option<String> {
    let newest = cards.iter().max_by_key(|card| (&card.day, &card.looks_like))?;
    let is_of_date = |letter: char| letter.is_ascii_digit() || "-_ ".contains(letter);
    let job = last.unwrap_or_default().trim_start_matches(is_of_date);
    let by_day = || Some(format!("{} {job}", newest.day.as_ref()?).trim_end().to_owned());
    newest.looks_like.clone().or_else(by_day)
}

/// The cards that are plugged in, if `paths` names nothing else.
pub fn among(client: &Client, paths: &[RawPath]) -> Result<Vec<CardDoc>, Failure> {
    let mut cards = read::<CardsDoc>(client.perform(Cards {}.into(), |_| {})?)?.cards;
    cards.retain(|card| paths.contains(&card.path));
    Ok(if cards.len() == paths.len() { cards } else { Vec::new() })
}

fn described(job: &CardJob) -> String {
    format!("{}, {} ({})", job.day, job.hours, counted(job.photos, "photo", "photos"))
}

/// Offers to split a single card at its pauses. Returns the jobs before the last, each with its shoot.
pub fn ask_for_split(client: &Client, cards: &[CardDoc]) -> Result<Vec<EarlierJob>, Failure> {
    let [CardDoc { jobs, .. }] = cards else { return Ok(Vec::new()) };
    let Some((_, earlier)) = jobs.split_last() else { return Ok(Vec::new()) };
    let list = String::from_iter(jobs.iter().map(|job| format!("\n  {}", described(job))));
    if !ask(
        &format!("The new photos on this card were taken hours apart:{list}"),
        "Put them into separate shoots?",
    )? {
        return Ok(Vec::new());
    }
    let named = |job: &CardJob| {
        let question = format!("What is the shoot of {} called?", described(job));
        Ok(EarlierJob {
            shoot: ask_shoot(client, &question, |_| Some(job.day.clone()))?,
            until_ms: job.until_ms,
        })
    };
    earlier.iter().map(named).collect()
}

/// Asks what the shoot of the cards is called, or that of the last job if the card `is_split`.
pub fn ask_name(client: &Client, cards: &[CardDoc], is_split: bool) -> Result<String, Failure> {
    match cards.first().and_then(|card| card.jobs.last()).filter(|_| is_split) {
        Some(job) => ask_shoot(client, &format!("What is the shoot of {} called?", described(job)), |_| {
            Some(job.day.clone())
        }),
        None => ask_shoot(client, "What is the shoot called?", |last| proposal(cards, last)),
    }
}

/// `propose` gets the name of the last shoot. A name that differs from a known one by a slip of the hand is asked about: a shoot in
/// two halves is hard to find.
fn ask_shoot(
    client: &Client,
    question: &str,
    propose: impl FnOnce(Option<&str>) -> Option<String>,
) -> Result<String, Failure> {
    let known = read::<ShootsDoc>(client.perform(Shoots {}.into(), |_| {})?)?.shoots;
    let last = known.iter().max_by_key(|known| &known.last_taken).and_then(|last| last.shoot.name.as_deref());
    let name = ask_for(question, propose(last).as_deref(), values::shoot)?;
    let known: Vec<String> = known.into_iter().filter_map(|known| known.shoot.name).collect();
    let Some(known) = meant(&name, &known) else { return Ok(name) };
    let situation = format!("There is a shoot called \"{}\".", quoted(known));
    Ok(if ask(&situation, "Do these photos belong to it?")? { known.clone() } else { name })
}

/// The known shoot that somebody seems to mean who typed `name`. Other digits are another shoot, as in dates.
fn meant<'a>(name: &str, known: &'a [String]) -> Option<&'a String> {
    let letters = |name: &str| -> String {
        normal_name(name).to_lowercase().chars().filter(|letter| letter.is_alphanumeric()).collect()
    };
    let digits = |name: &str| -> String { name.chars().filter(char::is_ascii_digit).collect() };
    if known.iter().any(|known| normal_name(known) == normal_name(name)) {
        return None;
    }
    let typed = letters(name);
    let slips = |known: &String| strsim::damerau_levenshtein(&typed, &letters(known));
    let most = typed.chars().count() / 5;
    let alike = known.iter().filter(|known| digits(known) == digits(name) && slips(known) <= most);
    alike.min_by_key(|known| slips(known))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_of_the_hand_is_noticed_and_another_day_is_not() {
        let known = ["Smith wedding", "2026-12-19 Jones", "Eva"].map(str::to_owned);
        let found = |name| meant(name, &known).map(String::as_str);
        for typed in ["smith wedding", "Smith Weding", "Smiht wedding", "Smith-Wedding", "SMITH WEDDING "] {
            assert_eq!(found(typed), Some("Smith wedding"), "{typed}");
        }
        assert_eq!(found("2026-12-19 Jone"), Some("2026-12-19 Jones"));
        for typed in ["Smith wedding", "Smith portraits", "2026-12-20 Jones", "Eve", "Eva 2"] {
            assert_eq!(found(typed), None, "{typed}");
        }
    }

    #[test]
    fn a_card_is_told_in_one_line_and_proposes_its_shoot() {
        let card = CardDoc {
            path: PathBuf::from("/media/anna/EOS").into(),
            files: 1204,
            bytes: 61_200_000_000,
            day: Some("2026-11-22".into()),
            cameras: ["Canon EOS R6".into()].into(),
            looks_like: None,
            jobs: Vec::new(),
        };
        assert_eq!(told(&card), "Memory card /media/anna/EOS: 1,204 files, 61 GB, Canon EOS R6");
        let known = CardDoc { looks_like: Some("Jones".into()), ..card.clone() };
        assert_eq!(proposal(&[card], Some("2026-11-21 Smith")).as_deref(), Some("2026-11-22 Smith"));
        assert_eq!(proposal(&[known], Some("Smith")).as_deref(), Some("Jones"));
    }
}
