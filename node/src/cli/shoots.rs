//! `shoots`: the list of them, and asking which one is meant.

use safelight_commands::Command;
use safelight_commands::shoots::{DatedShootDoc, Shoots, ShootsDoc};
use safelight_common::units::{bytes, counted, plain, short};
use safelight_common::{Failure, Verdict};
use serde_json::Value;

use super::args::GlobalArgs;
use super::output::Shown;
use super::question::{ask_for, say};
use super::table::Align::{Left, Right};
use super::table::table;

/// Where requests name shoots.
const SHOOT_FIELDS: [&str; 4] = ["/shoot", "/what/shoot", "/first/shoot", "/into"];

pub fn shoots(global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Shoots {}, page)
}

pub(super) fn page(document: &ShootsDoc) -> String {
    if document.shoots.is_empty() {
        return "No shoots yet. To import photos: safelight ingest CARD --shoot NAME\n".into();
    }
    let row = |DatedShootDoc { shoot, first_taken, last_taken, .. }: &DatedShootDoc| {
        let mut days: Vec<&str> =
            [first_taken, last_taken].into_iter().flatten().filter_map(|at| at.split('T').next()).collect();
        days.dedup();
        vec![
            name_or_sealed(shoot.name.as_deref()),
            days.join(" to "),
            counted(shoot.files, "file", "files"),
            bytes(shoot.bytes),
            bytes(shoot.stored_bytes),
            verdict_words(shoot.verdict).to_owned(),
            short(&shoot.id),
        ]
    };
    let head = [
        ("shoot", Left),
        ("taken", Left),
        ("files", Right),
        ("size", Right),
        ("on all drives", Right),
        ("", Left),
        ("id", Left),
    ];
    table(&head, document.shoots.iter().map(row))
}

pub(super) fn verdict_words(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Safe { .. } => "safe",
        Verdict::CatchingUp => "being copied",
        Verdict::AtRisk => "AT RISK",
        Verdict::Lost => "LOST",
    }
}

/// A name that a vault cannot read is said so.
pub(super) fn name_or_sealed(name: Option<&str>) -> String {
    name.map_or_else(|| "(encrypted)".to_owned(), plain)
}

/// Asks which of the shoots that `failure` offers is meant, and gives the command for that one.
pub(super) fn ask_which(command: &Command, failure: Failure) -> Result<Command, Failure> {
    let candidates = failure.details["candidates"].as_array().cloned().unwrap_or_default();
    for (number, name) in (1..).zip(&candidates) {
        say(&format!("{number:3}  {}", plain(name.as_str().unwrap_or_default())))?;
    }
    let chosen = ask_for("Which shoot do you mean? Type its number, or Enter for none:", None, |typed| {
        let chosen = typed.parse::<usize>().ok().and_then(|number| candidates.get(number.checked_sub(1)?));
        let fits = chosen.is_some() || typed.is_empty();
        if fits { Ok(chosen) } else { Err("That is not one of these numbers".into()) }
    })?;
    let again = || {
        let mut request = serde_json::to_value(command).ok()?;
        let at =
            SHOOT_FIELDS.into_iter().find(|at| request.pointer(at) == Some(&failure.details["shoot"]))?;
        *request.pointer_mut(at)? = Value::clone(chosen?);
        serde_json::from_value(request).ok()
    };
    again().ok_or(failure)
}
