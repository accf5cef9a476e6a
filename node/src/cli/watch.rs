//! `watch`: folders whose new files are taken in by themselves.

use safelight_platform::device::label;
use safelight_platform::path::canonical;

use super::history::paths;
use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::{Subcommand, ValueHint};
use safelight_commands::watch::{
    AcceptedDoc, LeftOutDoc, WatchAccept, WatchAdd, WatchCards, WatchDoc, WatchLeaveOut, WatchList,
    WatchRemove, WatchedDoc,
};
use safelight_common::units::{counted, number, plain};
use safelight_common::{Failure, Notice};
use safelight_library::naming::template::Template;
use safelight_library::watches::{CardWatch, WatchedFolder};

use super::args::GlobalArgs;
use super::home::absolute;
use super::output::Shown;
use super::status::backlog::not_backed_up;
use super::table::Align::{Left, Right};
use super::table::table;
use super::{complete, values};

/// `watch`
#[derive(Debug, Subcommand)]
pub enum WatchVerb {
    /// Take in whatever appears in a folder: from a tethered camera, a phone, an editing program
    #[command(after_help = "Example: safelight watch add ~/Exports --shoot \"Exports 2026\"")]
    Add {
        /// The folder, with all that is in it
        #[arg(value_name = "FOLDER", value_hint = ValueHint::DirPath)]
        folder: PathBuf,
        /// The shoot that the files go to [default: the folder's name]
        #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Also copy them into the working folder, named by this; see `safelight naming --help`
        #[arg(long, value_name = "TEMPLATE")]
        name_template: Option<Template>,
    },
    /// Take in every memory card that is plugged in from now on
    Cards {
        /// The shoot that they go to [default: the day of the newest photo]
        #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Not any more
        #[arg(long, conflicts_with = "shoot")]
        off: bool,
    },
    /// Stop counting files that `status` names as not backed up: in folders, imports and uploads
    LeaveOut {
        /// Files, or folders that they lie in [default: all of them]
        #[arg(value_name = "PATH", value_hint = ValueHint::AnyPath)]
        paths: Vec<PathBuf>,
    },
    /// After an alarm about damaged photos: say that you meant the changes, so that they are taken in
    #[command(
        after_help = "While `status` names settings or history that cannot be read, it goes on without those instead."
    )]
    Accept {
        /// The folder [default: all with an alarm]
        #[arg(value_name = "FOLDER", value_hint = ValueHint::DirPath)]
        folder: Option<PathBuf>,
    },
    /// List the watched folders
    List,
    /// Watch a folder no more; what was taken in stays
    Remove {
        /// The folder
        #[arg(value_name = "FOLDER", value_hint = ValueHint::DirPath)]
        folder: PathBuf,
    },
}

pub fn watch(verb: WatchVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        WatchVerb::Accept { folder } => {
            let folder =
                folder.as_deref().map(absolute).transpose()?.map(|path| path.as_path().display().to_string());
            global.ask(WatchAccept { folder, unreadable: false }, |done: &AcceptedDoc| match done.folders.is_empty() {
                true if !done.unreadable.is_empty() => format!(
                    "What could not be read is set aside, and Safelight goes on: {}.\nNo alarm about photos was answered by this.\n",
                    plain(&Vec::from_iter(done.unreadable.iter().map(Notice::as_str)).join("; "))
                ),
                true => "There is no alarm to answer.\n".into(),
                false => {
                    paths("Changes are taken in again, and the last good moment is kept, in", &done.folders)
                }
            })
        }
        WatchVerb::Add { folder, shoot, name_template } => {
            let path = absolute(&folder)?;
            let name = label(path.as_path());
            let shoot = shoot.map_or_else(|| values::shoot(&name), Ok);
            let shoot = shoot.map_err(|_| {
                Failure::usage("say which shoot the files go to")
                    .next("safelight watch add FOLDER --shoot NAME")
            })?;
            global.ask(WatchAdd { folder: WatchedFolder { path, shoot, name_template } }, page)
        }
        WatchVerb::Cards { shoot, off } => {
            global.ask(WatchCards { cards: (!off).then_some(CardWatch { shoot }) }, page)
        }
        WatchVerb::LeaveOut { paths } => {
            // As typed, for uploads, and as the node sees it.
            let forms = paths
                .into_iter()
                .flat_map(|path| [std::path::absolute(&path).ok(), canonical(&path).ok(), Some(path)]);
            let paths: BTreeSet<String> = forms.flatten().map(|path| path.display().to_string()).collect();
            global.ask(WatchLeaveOut { paths: paths.into_iter().collect() }, left_out)
        }
        WatchVerb::List => global.ask(WatchList {}, page),
        WatchVerb::Remove { folder } => global.ask(WatchRemove { path: absolute(&folder)? }, page),
    }
}

fn left_out(document: &LeftOutDoc) -> String {
    let files = counted(document.files, "file is", "files are");
    let rest = not_backed_up(&document.not_backed_up);
    format!("{files} left out: not backed up, and no longer a reason to warn you.\n{rest}")
}

pub(super) fn page(document: &WatchDoc) -> String {
    let cards = document.cards.as_ref().map(|cards| {
        let shoot = cards.shoot.as_deref().map_or("a shoot named after the day".into(), plain);
        format!("Memory cards are taken in when you plug them in. They go to {shoot}.\n")
    });
    if document.folders.is_empty() {
        return cards.unwrap_or("Nothing is watched. Next: safelight watch add FOLDER --shoot NAME\n".into());
    }
    let row = |WatchedDoc { folder, files, problem, .. }: &WatchedDoc| {
        let path = plain(&folder.path.as_path().display().to_string());
        let state = problem.as_deref().map_or_else(|| "ok".into(), |why| format!("WAITS: {}", plain(why)));
        vec![path, plain(&folder.shoot), number(*files), state]
    };
    let rows = document.folders.iter().map(row);
    let tally = |one: &WatchedDoc| {
        format!("{}: {}\n", plain(&one.folder.path.as_path().display().to_string()), one.tally)
    };
    let tallies: String = document.folders.iter().filter(|one| one.tally.found > 0).map(tally).collect();
    table(&[("folder", Left), ("shoot", Left), ("files since the start", Right), ("", Left)], rows)
        + &tallies
        + &cards.unwrap_or_default()
}
