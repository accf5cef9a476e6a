//! `takeover` and `lockout`: a studio's set-up after a loss or a theft.

use clap::Args;
use safelight_commands::lockout::{Lockout, LockoutDoc};
use safelight_commands::takeover::{Takeover, TakeoverDoc};
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Notice};

use super::args::GlobalArgs;
use super::history::{TimeArgs, paths};
use super::output::Shown;

/// `takeover`
#[derive(Debug, Args)]
#[command(after_help = "`safelight recover` does this by itself where it is clear which studio is gone.")]
pub struct TakeoverArgs {
    /// The studio, by name or id [default: the one that does not answer]
    studio: Option<String>,
    /// It was stolen: leave out its links, people, alerts and certificate authority
    #[arg(long)]
    stolen: bool,
    #[command(flatten)]
    time: TimeArgs,
}

pub fn takeover(
    TakeoverArgs { studio, stolen, time }: TakeoverArgs,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    global.ask(Takeover { studio, stolen, as_of: time.as_of }, page)
}

pub(super) fn page(document: &TakeoverDoc) -> String {
    let studio = plain(&document.studio);
    match paths(&format!("Taken over from {studio}"), &document.taken)
        + &to_do("Not taken over", &document.to_do)
    {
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
            "Ended {links} and signed out {sessions}. Your photos are not touched.\n{}",
            to_do("Left for you", &done.to_do)
        )
    })
}

fn to_do(heading: &str, advice: &[Notice]) -> String {
    paths(heading, &advice.iter().map(Notice::to_string).collect::<Vec<_>>())
}
