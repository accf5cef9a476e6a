//! `takeover` and `lockout`: a studio's set-up after a loss or a theft.

use clap::Args;
use safelight_commands::lockout::{Lockout, LockoutDoc};
use safelight_commands::takeover::{Takeover, TakeoverDoc};
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Notice, Outcome};

use super::args::GlobalArgs;
use super::history::{TimeArgs, paths};
use super::output::Shown;
use super::recovery_plan::{self, WithPlan};

/// `takeover`
#[derive(Debug, Args)]
#[command(
    after_help = "Takes over the studio's settings, shows the plan for its folders, and asks before it continues.\n\
     `safelight recover` does the same on a new computer."
)]
pub struct TakeoverArgs {
    /// The studio, by name or id [default: the one that is offline]
    studio: Option<String>,
    /// It was stolen: leave out its links, people, alerts and certificate authority
    #[arg(long)]
    stolen: bool,
    #[command(flatten)]
    time: TimeArgs,
    /// Do not ask: restore its folders, and report it as lost if it is offline
    #[arg(long)]
    yes: bool,
}

pub fn takeover(
    TakeoverArgs { studio, stolen, time, yes }: TakeoverArgs,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    let taken = global.perform(Takeover { studio: studio.clone(), stolen, as_of: time.as_of }.into());
    let has_plan = taken
        .as_ref()
        .err()
        .is_none_or(|failure| ["no-set-up", "which-studio"].contains(&failure.code.as_str()));
    let agreed =
        if has_plan && (yes || global.asks()) { recovery_plan::agree(global, studio, yes)? } else { None };
    let Some(waiting) = agreed else { return Ok(Shown::new(taken?, page_without_plan)) };
    let mut outcome = taken.unwrap_or_else(|_| Outcome::done(serde_json::json!({})));
    recovery_plan::add_outcome(&mut outcome, global.perform(waiting.into())?);
    Ok(Shown::new(outcome, |done: &WithPlan| recovery_plan::page(&done.plan, false)))
}

fn page_without_plan(document: &TakeoverDoc) -> String {
    let has_more_text = !document.taken.is_empty() || !document.to_do.is_empty();
    let has_folder = document.working_folder.is_some() && has_more_text;
    page(document) + if has_folder { "To restore its folders: safelight takeover --yes\n" } else { "" }
}

pub(super) fn page(document: &TakeoverDoc) -> String {
    let studio = plain(&document.studio);
    match paths(&format!("Taken over from {studio}"), &document.taken)
        + &to_do("Not taken over", &document.to_do)
    {
        nothing if nothing.is_empty() && document.working_folder.is_some() => {
            format!("This computer replaces {studio}. To restore its folders: safelight takeover --yes\n")
        }
        nothing if nothing.is_empty() => {
            format!("This computer replaces {studio}, which had nothing set up.\n")
        }
        text => text,
    }
}

pub fn lockout(global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Lockout { keep_local_sessions: false }, |done: &LockoutDoc| {
        let (links, sessions) = (
            counted(done.links, "client link", "client links"),
            counted(done.sessions, "browser", "browsers"),
        );
        format!(
            "Ended {links} and signed out {sessions}. Your photos are not affected.\n{}",
            to_do("Left for you", &done.to_do)
        )
    })
}

fn to_do(heading: &str, advice: &[Notice]) -> String {
    paths(heading, &advice.iter().map(Notice::to_string).collect::<Vec<_>>())
}
