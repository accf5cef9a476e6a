//! Who and what does not answer.

use safelight_commands::overview::document::{LastAnswerDoc, SilentDoc, SilentKind, StatusDoc};
use safelight_common::units::{moment, plain};

/// Silent computers and drives that are told one by one.
const MAX_TOLD: usize = 5;

/// The first sentence of a computer that reaches no other.
pub fn alone(document: &StatusDoc, last: &LastAnswerDoc) -> String {
    let shoots = document.shoots.len() as u64;
    let were = match (last.safe == shoots, shoots) {
        (true, 1) => "your shoot was safe".to_owned(),
        (true, _) => format!("all {shoots} shoots were safe"),
        (false, 1) => "your shoot was not safe".to_owned(),
        (false, _) => format!("{} of {shoots} shoots were safe", last.safe),
    };
    let then =
        last.at.as_deref().map_or_else(|| "When one last did".to_owned(), |at| format!("At {}", moment(at)));
    format!(
        "NOBODY ANSWERS: this computer reaches no other. {then}, {were}.\n\
         Next: check this computer's network, or turn on another one."
    )
}

/// One line for each that is silent, and what it would mean if they never came back.
pub fn silent(document: &StatusDoc) -> String {
    let silent = &document.silent;
    if silent.is_empty() {
        return String::new();
    }
    let mut text: String = silent.iter().take(MAX_TOLD).map(line).collect();
    if silent.len() > MAX_TOLD {
        text.push_str(&format!("  and {} more\n", silent.len() - MAX_TOLD));
    }
    let safe = document.shoots.iter().filter(|shoot| shoot.verdict.is_safe());
    let (all, weaker) = (safe.clone().count(), safe.filter(|shoot| !shoot.safe_without_silent).count());
    let without = if silent.len() == 1 { "it" } else { "them" };
    match (all, weaker) {
        (0, _) => {}
        (_, 0) => text.push_str(&format!("  What is safe stays safe without {without}.\n")),
        (1, _) => text.push_str(&format!("  Without {without} your shoot would not be safe.\n")),
        (_, _) => text += &format!("  Without {without} {weaker} of {all} safe shoots would not be safe.\n"),
    }
    text
}

/// One line for each computer or drive that "safe" depends on, with the date by which it has to be back.
pub fn reliance(document: &StatusDoc) -> String {
    let all = &document.relies_on;
    let mut text: String =
        all.iter().take(MAX_TOLD).map(|one| format!("  {}\n", plain(&one.sentence()))).collect();
    if all.len() > MAX_TOLD {
        text += &format!("  and on {} more: safelight status --json\n", all.len() - MAX_TOLD);
    }
    text
}

fn line(silent: &SilentDoc) -> String {
    let name = plain(&silent.name);
    // A drive's name says whose it is.
    let place = match silent.kind {
        SilentKind::Node if silent.site != silent.name => format!(" ({})", plain(&silent.site)),
        _ => String::new(),
    };
    match (&silent.since, silent.answered_ever) {
        (Some(since), _) => format!("  {name}{place} has not answered since {}.\n", moment(since)),
        (None, true) => format!("  {name}{place} does not answer.\n"),
        (None, false) => format!("  {name}{place} has never answered this computer.\n"),
    }
}
