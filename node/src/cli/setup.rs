//! `setup`: the questions that a computer needs answered, once each, and then all that follows from the answers.

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum, ValueHint};
use safelight_common::screen::tell;
use safelight_common::units::bytes;
use safelight_common::{Failure, Outcome};
use safelight_platform::process::is_root;
use safelight_store::home::Home;
use safelight_web::setup::choices::{DriveChoice, drives};

use super::args::GlobalArgs;
use super::init::{InitArgs, create};
use super::join::{JoinArgs, ask_code, enter};
use super::new_node::NewNodeArgs;
use super::output::Shown;
use super::question::{ask_for, say};
use super::service;
use crate::service::{MACHINE_HOME, Scope, Service};
use crate::setup::SetupDoc;

/// `setup`
#[derive(Debug, Args)]
#[command(after_help = "In a terminal, Safelight asks for any options that you leave out. For scripts:\n  \
 safelight setup --join SAFELIGHT-... --name toms-nas --site friend --volume /mnt/photos --start machine")]
pub struct SetupArgs {
    /// Create a new library
    #[arg(long, conflicts_with = "join")]
    new: bool,
    /// Join the library that a code of `safelight invite` is for
    #[arg(long, value_name = "CODE")]
    join: Option<String>,
    /// The node.
    #[command(flatten)]
    node: NewNodeArgs,
    /// With --new: write the recovery phrase to a new file instead of showing it
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with = "join")]
    phrase_out: Option<PathBuf>,
    /// When Safelight starts automatically: when you log in, with the computer (needs root), or never
    #[arg(long, value_name = "WHEN")]
    start: Option<Start>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Start {
    Session,
    Machine,
    No,
}

/// What becomes of this computer.
enum Way {
    New,
    Join(String),
}

const RECOVER: &str = "\
To get a library back, you need its 24 words and the address of any computer that is left.
The page from `safelight kit` has both; `safelight nodes` on that computer shows the address, too.
Turn on all computers that survived, because each may hold part of the backup.
Next: safelight recover
If you have only backup drives: safelight salvage --help
";

pub fn setup(args: SetupArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    if !global.asks() {
        check_complete(&args)?;
    }
    let SetupArgs { new, join, mut node, phrase_out, start } = args;
    // A computer that is set up already is told so before anybody answers questions.
    let usual = if is_root() { Start::Machine } else { Start::Session };
    let place = home(start.unwrap_or(usual), global)?;
    Home::check_vacant(&place)
        .map_err(|error| Failure::from(error).next("start it with: safelight service install"))?;
    // The same for one where Safelight cannot start as told.
    start.map(|start| service_for(start, global)).transpose()?;
    let way = match (new, join) {
        (true, _) => Way::New,
        (false, Some(code)) => Way::Join(code),
        (false, None) => match ask_way()? {
            Some(way) => way,
            None => return Ok(Shown::same(RECOVER.to_owned())),
        },
    };
    node.ask_who()?;
    let own = match usual {
        Start::Machine => PathBuf::from("/srv"),
        _ => std::env::home_dir().unwrap_or_default(),
    };
    let node = node.or_volumes(|| ask_drives(&drives(&own)))?;
    let start = match start {
        Some(start) => start,
        None => ask_start(usual, global)?,
    };
    let home = home(start, global)?;
    let service = service_for(start, global)?;
    let global = GlobalArgs { home: Some(home), ..global.clone() };
    let is_new = matches!(way, Way::New);
    let member = match way {
        Way::New => create(InitArgs { node, phrase_out }, &global)?,
        Way::Join(code) => enter(JoinArgs { code: Some(code), node, seeding: false }, &global)?,
    };
    let installed = service.as_ref().map(Service::install).transpose();
    let is_well = installed.is_ok();
    let service = installed.unwrap_or_else(|failure| {
        tell(&failure.told());
        None
    });
    Ok(Shown::new(Outcome::judged(is_well, SetupDoc { member, new: is_new, service }).encode(), page))
}

/// That nothing has to be asked.
fn check_complete(args: &SetupArgs) -> Result<(), Failure> {
    let mut missing = Vec::new();
    if !args.new && args.join.is_none() {
        missing.push("--new or --join CODE");
    }
    missing.extend(args.node.missing());
    if args.new && args.phrase_out.is_none() {
        missing.push("--phrase-out FILE");
    }
    if args.start.is_none() {
        missing.push("--start session|machine|no");
    }
    if missing.is_empty() {
        return Ok(());
    }
    let message = format!(
        "there is no terminal to ask in, so these options are also needed: {}; nothing was created",
        missing.join(", ")
    );
    Err(Failure::usage(message).next("safelight setup --help"))
}

/// The data folder that fits the way in which Safelight starts.
fn home(start: Start, global: &GlobalArgs) -> Result<PathBuf, Failure> {
    match (&global.home, start) {
        (None, Start::Machine) => Ok(Path::new(MACHINE_HOME).to_owned()),
        _ => global.home(),
    }
}

/// The service that is to start Safelight, if this user may install it here.
fn service_for(start: Start, global: &GlobalArgs) -> Result<Option<Service>, Failure> {
    let scope = match start {
        Start::No => return Ok(None),
        Start::Session => Scope::Session,
        Start::Machine => Scope::Machine,
    };
    let service = Service::new(scope, &home(start, global)?)?;
    service.check()?;
    Ok(Some(service))
}

/// Nothing for somebody who wants to recover.
fn ask_way() -> Result<Option<Way>, Failure> {
    say(
        "What do you want to do?\n  1  Create a new library\n  2  Join a library, with a code\n  3  Get a lost library back",
    )?;
    let chosen = ask_for("1, 2 or 3:", Some("1"), |typed| match typed {
        "1" | "2" | "3" => Ok(typed.to_owned()),
        _ => Err("Type 1, 2 or 3".into()),
    })?;
    Ok(match chosen.as_str() {
        "1" => Some(Way::New),
        "2" => Some(Way::Join(ask_code()?)),
        _ => None,
    })
}

fn ask_drives(choices: &[DriveChoice]) -> Result<Vec<String>, Failure> {
    say("Which drives should hold the backup? Safelight uses one folder on each and changes nothing else.")?;
    for (at, DriveChoice { folder, space, media }) in choices.iter().enumerate() {
        let kind = media.map_or_else(String::new, |media| format!(", {media}"));
        say(&format!("  {}  {}  ({} free{kind})", at + 1, folder.display(), bytes(space.free)))?;
    }
    let (question, usual) = match choices.is_empty() {
        true => ("No writable drive was found. Type a folder:", None),
        false => ("Type one or more numbers, such as 1 2, or another folder:", Some("1")),
    };
    ask_for(question, usual, |typed| chosen(typed, choices))
}

/// The folders that an answer means.
fn chosen(typed: &str, choices: &[DriveChoice]) -> Result<Vec<String>, String> {
    let numbers: Result<Vec<usize>, _> =
        typed.split([' ', ',']).filter(|part| !part.is_empty()).map(str::parse).collect();
    match numbers {
        Ok(mut numbers) if !numbers.is_empty() => {
            numbers.sort_unstable();
            numbers.dedup();
            let folder =
                |number: &usize| Some(choices.get(number.checked_sub(1)?)?.folder.display().to_string());
            let folders: Option<Vec<_>> = numbers.iter().map(folder).collect();
            folders.ok_or_else(|| format!("Choose a number from 1 to {}", choices.len()))
        }
        Ok(_) => Err("A folder is needed".into()),
        Err(_) => Ok(vec![super::values::folder(typed)?]),
    }
}

fn ask_start(usual: Start, global: &GlobalArgs) -> Result<Start, Failure> {
    let question = match usual {
        Start::Machine => "Should Safelight start with this computer? Yes or no:",
        _ => "Should Safelight start when you log in? Yes or no:",
    };
    if let Err(failure) = service_for(usual, global) {
        say(&format!("Safelight cannot start automatically here: {failure}."))?;
        return Ok(Start::No);
    }
    ask_for(question, Some("yes"), |typed| match typed.to_lowercase().as_str() {
        "y" | "yes" => Ok(usual),
        "n" | "no" => Ok(Start::No),
        _ => Err("Type yes or no".into()),
    })
}

fn page(document: &SetupDoc) -> String {
    let mut text = match document.new {
        true => "Your library is ready, with this computer as its first studio.\n".to_owned(),
        false => "This computer belongs to the library now.\n".to_owned(),
    };
    match &document.service {
        Some(service) => text.push_str(&service::page(service)),
        None => text.push_str("Next: safelight run\n"),
    }
    if document.new {
        text.push_str(
            "\nKeep the 24 words on paper, away from this computer. Without them, you cannot recover \
             anything.\nYour photos also need an off-site copy. To add a second place: safelight invite\n",
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use safelight_platform::device::Space;

    #[test]
    fn drives_are_chosen_by_numbers_or_by_a_folder() {
        let choice = |folder: &str| DriveChoice {
            folder: folder.into(),
            space: Space { free: 1, total: 1 },
            media: None,
        };
        let choices = [choice("/a/Safelight"), choice("/b/Safelight")];
        let chosen = |typed| chosen(typed, &choices);
        assert_eq!(chosen("2, 1 2"), Ok(vec!["/a/Safelight".into(), "/b/Safelight".into()]));
        assert_eq!(chosen("'/my drive/x'"), Ok(vec!["/my drive/x".into()]));
        assert!(chosen("3").is_err() && chosen("0").is_err() && chosen("").is_err());
    }
}
