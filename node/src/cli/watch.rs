//! `watch`: folders whose new files are taken in by themselves.

use safelight_commands::exclude::{ExcludedDoc, WatchExclude};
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
use safelight_library::watches::{CardWatch, Excluded, WatchedFolder};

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
    /// Back up everything that appears in a folder, for example from a tethered camera, a phone or an editor
    #[command(after_help = "Example: safelight watch add ~/Exports --shoot \"Exports 2026\"")]
    Add {
        /// The folder, including its subfolders
        #[arg(value_name = "FOLDER", value_hint = ValueHint::DirPath)]
        folder: PathBuf,
        /// The shoot that the files go to [default: the folder's name]
        #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Also copy them into the working folder, named by this; see `safelight naming --help`
        #[arg(long, value_name = "TEMPLATE")]
        name_template: Option<Template>,
        /// Make each job in it a separate shoot
        #[arg(long, conflicts_with_all = ["shoot", "name_template"])]
        shoot_per_folder: bool,
    },
    /// Exclude files or folders from the backup; without a pattern, list the exclusions
    #[command(after_help = "Example: safelight watch exclude ~/Photos/Scratch '*.psb' 'Proxies/'")]
    Exclude {
        /// A whole path in a working or watched folder, or a pattern as in .gitignore
        #[arg(value_name = "PATTERN")]
        patterns: Vec<String>,
        /// Back them up again
        #[arg(long, requires = "patterns")]
        remove: bool,
    },
    /// Import every memory card that is plugged in from now on
    Cards {
        /// The shoot that they go to [default: the day of the newest photo]
        #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
        /// Stop importing cards automatically
        #[arg(long, conflicts_with = "shoot")]
        off: bool,
    },
    /// Stop warning about files that are not backed up, in folders, imports and uploads. With a card's path, accept its
    /// damaged files
    LeaveOut {
        /// Files, or the folders that contain them [default: all of them]
        #[arg(value_name = "PATH", value_hint = ValueHint::AnyPath)]
        paths: Vec<PathBuf>,
    },
    /// After an alarm about damaged photos, confirm that you made the changes, so that they are backed up
    #[command(
        after_help = "If `status` reports unreadable settings or history, this command continues without those instead."
    )]
    Accept {
        /// The folder [default: all with an alarm]
        #[arg(value_name = "FOLDER", value_hint = ValueHint::DirPath)]
        folder: Option<PathBuf>,
    },
    /// List the watched folders
    List,
    /// Stop watching a folder; its files stay in the library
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
                    "Safelight has set aside what it could not read, and continues: {}.\nThis did not clear any \
                     alarm about photos.\n",
                    plain(&Vec::from_iter(done.unreadable.iter().map(Notice::as_str)).join("; "))
                ),
                true => "There is no alarm to clear.\n".into(),
                false => {
                    paths("Changes are backed up again, and the last good snapshot is kept, in", &done.folders)
                }
            })
        }
        WatchVerb::Exclude { patterns, remove } => global.ask(WatchExclude { patterns, remove }, excluded),
        WatchVerb::Add { folder, shoot, name_template, shoot_per_folder } => {
            let path = absolute(&folder)?;
            let name = label(path.as_path());
            let shoot = shoot.map_or_else(|| values::shoot(&name), Ok);
            let shoot = shoot.map_err(|_| {
                Failure::usage("name the shoot for these files")
                    .next("safelight watch add FOLDER --shoot NAME")
            })?;
            global.ask(
                WatchAdd { folder: WatchedFolder { path, shoot, name_template, shoot_per_folder } },
                page,
            )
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
            global.ask(WatchLeaveOut { paths: paths.into_iter().collect(), card_import: None }, left_out)
        }
        WatchVerb::List => global.ask(WatchList {}, page),
        WatchVerb::Remove { folder } => global.ask(WatchRemove { path: absolute(&folder)? }, page),
    }
}

fn excluded(document: &ExcludedDoc) -> String {
    let line = |one: &Excluded| {
        format!(
            "  {} in {}\n",
            plain(&one.pattern),
            one.folder.as_deref().map_or("all folders".into(), plain)
        )
    };
    let own: String = document.excluded.iter().map(line).collect();
    let heading = if own.is_empty() {
        "You have not excluded anything."
    } else {
        "Excluded from the backup by you. Earlier backups of these are kept:"
    };
    format!("{heading}\n{own}Excluded in all folders:\n  {}\n", document.always.join("\n  "))
}

fn left_out(document: &LeftOutDoc) -> String {
    let files = counted(document.files, "file is", "files are");
    let rest = not_backed_up(&document.not_backed_up);
    let mut text = String::new();
    if document.accepted > 0 {
        let accepted = counted(document.accepted, "damaged file", "damaged files");
        text += &format!(
            "Accepted {accepted}. If that was on a card, import the card again to see whether it is safe to format.\n"
        );
    }
    if document.files > 0 || document.accepted == 0 {
        text +=
            &format!("{files} left out. They are not backed up, and Safelight no longer warns about them.\n");
    }
    text + &rest
}

pub(super) fn page(document: &WatchDoc) -> String {
    let cards = document.cards.as_ref().map(|cards| {
        let shoot = cards.shoot.as_deref().map_or("a shoot named after the day".into(), plain);
        format!("Memory cards are imported when you plug them in. They go to {shoot}.\n")
    });
    if document.folders.is_empty() {
        return cards.unwrap_or("Nothing is watched. Next: safelight watch add FOLDER --shoot NAME\n".into());
    }
    let row = |WatchedDoc { folder, files, problem, missing, last_seen, now_at, .. }: &WatchedDoc| {
        let path = plain(&folder.path.as_path().display().to_string());
        let path = if now_at.is_empty() || plain(now_at) == path {
            path
        } else {
            format!("{} (added as {path})", plain(now_at))
        };
        let state = match (problem, last_seen) {
            (Some(why), _) => format!("WAITS: {}", plain(why)),
            (_, Some(time)) => format!("unplugged; backed up as last seen on {}", time.local()),
            _ if *missing > 0 => format!("{} missing", counted(*missing, "file", "files")),
            _ => "ok".into(),
        };
        vec![
            path,
            if folder.shoot_per_folder { "one for each job".into() } else { plain(&folder.shoot) },
            number(*files),
            state,
        ]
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
