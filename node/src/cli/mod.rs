//! The command line: from words to a command, from its outcome to lines and an exit code.
//!
//! Each command has a file here, with its arguments and the text that people are shown; what it does stands in
//! `safelight_commands`. `args` lists them all, `help` groups them. `home` finds the node that is asked and `client` asks it, `here` does what needs
//! none, `question` asks people, `output`, `table` and `progress` show things.

mod args;
mod bucket;
mod client;
mod complete;
mod config;
mod demo;
mod doctor;
mod drill;
mod eject;
mod files;
mod find;
mod guests;
mod help;
mod here;
mod history;
mod home;
mod inbox;
mod ingest;
mod init;
mod invite;
mod invite_answer;
mod join;
mod kit;
mod landing;
mod links;
mod lost;
mod manual;
mod naming;
mod new_node;
mod nodes;
mod notify;
mod open;
mod output;
mod people;
mod phrase;
mod phrase_check;
mod plan;
mod previews;
mod progress;
mod qr;
mod question;
mod recover;
mod recovery_plan;
mod rekey;
mod remove;
mod restore;
mod retire;
mod rule;
mod run;
mod salvage;
mod secret;
mod self_test;
mod service;
mod setup;
mod shoot;
mod shoots;
mod status;
mod support_bundle;
mod table;
mod takeover;
#[cfg(test)]
mod tests;
mod thin;
mod trash;
mod tray;
mod values;
mod verify;
mod volume;
mod volumes;
mod watch;
mod working;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches};
use safelight_common::container::is_container;
use safelight_common::screen::tell;
use safelight_common::telemetry::{self, Detail};
use safelight_common::{Exit, Failure};

use self::args::{Cli, Verb};
use crate::run::owner::become_owner;

/// Performs the command line `args`, the program's own name first, and says how it went.
pub fn run(args: Vec<OsString>) -> ExitCode {
    complete::answer_shell();
    let matches = values::with_typed_paths(Cli::command()).try_get_matches_from(&args);
    let exit = match matches.and_then(|mut matches| Cli::from_arg_matches_mut(&mut matches)) {
        Ok(cli) => perform(cli),
        // The grouped help takes a while to make, so it is made only when it may be shown.
        Err(error) => {
            let wants_all = args.iter().any(|arg| arg == "--help" || arg == "help");
            let program = if wants_all { help::grouped() } else { help::short() };
            misunderstood(&program.try_get_matches_from(&args).err().unwrap_or(error), &args)
        }
    };
    ExitCode::from(u8::from(exit))
}

fn perform(Cli { global, verb }: Cli) -> Exit {
    let detail = if matches!(verb, Verb::Run(_) | Verb::Tray(_)) { Detail::Daemon } else { Detail::Command };
    telemetry::start(detail, global.verbose);
    let owned = if is_container() { global.home().and_then(|home| become_owner(&home)) } else { Ok(()) };
    let done = owned.and_then(|()| verb.perform(&global)).and_then(|shown| output::show(shown, global.json));
    done.unwrap_or_else(|failure| output::fail(&failure, global.json))
}

/// Help and version are answers; anything else is a usage error.
fn misunderstood(error: &clap::Error, args: &[OsString]) -> Exit {
    if !error.use_stderr() {
        return output::text(&help(error));
    }
    // Clap gave up before it could say whether --json was there.
    let json = args.iter().take_while(|arg| *arg != "--").any(|arg| arg == "--json");
    if json {
        return output::fail(&usage(error), true);
    }
    tell(error.render().to_string().trim_end());
    Exit::Usage
}

/// Help as clap writes it, in colour where that can be seen.
fn help(error: &clap::Error) -> String {
    match anstream::AutoStream::choice(&std::io::stdout()) {
        anstream::ColorChoice::Never => error.render().to_string(),
        _ => error.render().ansi().to_string(),
    }
}

fn usage(error: &clap::Error) -> Failure {
    let text = error.render().to_string();
    let message = text.split("\n\nUsage:").next().unwrap_or_default();
    let message = message.split("\n\nFor more").next().unwrap_or_default();
    let message = message.strip_prefix("error: ").unwrap_or(message).split_whitespace();
    Failure::usage(message.collect::<Vec<_>>().join(" ")).next("safelight --help")
}
