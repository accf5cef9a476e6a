//! Completion of shoot names, while a person types.

use std::ffi::OsStr;
use std::time::Duration;

use clap::CommandFactory;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use clap_complete::env::CompleteEnv;
use safelight_commands::shoots::{Shoots, ShootsDoc};

use super::args::Cli;
use super::client::Client;
use super::values;

/// Nobody waits longer for a list while typing.
const PATIENCE: Duration = Duration::from_millis(300);

/// Answers a shell that asks what could come next, and ends this process then.
pub fn answer_shell() {
    CompleteEnv::with_factory(Cli::command).complete();
}

/// Completes the name of a shoot, from the node that runs here.
pub fn shoots() -> ArgValueCompleter {
    ArgValueCompleter::new(|typed: &OsStr| {
        let typed = typed.to_string_lossy().to_lowercase();
        let begins = |name: &String| name.to_lowercase().starts_with(&typed);
        names().unwrap_or_default().into_iter().filter(begins).map(CompletionCandidate::new).collect()
    })
}

fn names() -> Option<Vec<String>> {
    // The command line is not parsed yet, so an option --home is not known here.
    let home = std::env::var_os("SAFELIGHT_HOME").map(Into::into);
    let home = home.or_else(|| Some(std::env::home_dir()?.join(".safelight")))?;
    let answer = Client::find(&home, PATIENCE).ok()?.perform(Shoots {}.into(), |_| {}).ok()?;
    let document: ShootsDoc = serde_json::from_value(answer.document).ok()?;
    // A name that is no argument is not offered.
    Some(document.shoots.into_iter().filter_map(|dated| values::shoot(&dated.shoot.name?).ok()).collect())
}
