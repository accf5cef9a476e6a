//! `files` and `versions`: the files of a shoot.

use super::history::{self, TimeArgs};
use safelight_commands::history::FolderFiles;
use safelight_library::folders::FolderChoice;
use std::collections::BTreeSet;

use clap::Args;
use safelight_commands::files::{FileDoc, Files, FilesDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, moment, plain};

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::table;
use super::{complete, values};

/// Digits of a hash that a line shows.
const HASH_DIGITS: usize = 16;

/// `files`
#[derive(Debug, Args)]
pub struct FilesArgs {
    /// The shoot, by name or id
    #[arg(required_unless_present = "folder", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// List a working, watched or imported folder, as `history` names it
    #[arg(long, value_name = "FOLDER", conflicts_with = "shoot", value_parser = super::values::folder)]
    folder: Option<String>,
    /// With --folder: the computer that the folder is on
    #[arg(long, value_name = "COMPUTER", requires = "folder")]
    from: Option<String>,
    #[command(flatten)]
    time: TimeArgs,
}

pub fn files(args: FilesArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let FilesArgs { shoot, folder, from, time: TimeArgs { as_of } } = args;
    match shoot {
        Some(shoot) => global.ask(Files { shoot, versions_of: None, as_of }, page),
        None => global.ask(FolderFiles { choice: FolderChoice { folder, from, as_of } }, history::files),
    }
}

/// `versions`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight versions Smith IMG_0001.xmp")]
pub struct VersionsArgs {
    /// The shoot, by name or id
    #[arg(value_parser = values::shoot, add = complete::shoots())]
    shoot: String,
    /// The file, or a part of its name
    file: String,
}

pub fn versions(args: VersionsArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Files { shoot: args.shoot, versions_of: Some(args.file), as_of: None }, |document| {
        let row = |file: &FileDoc| {
            let taken_in = file.taken_in.as_deref().map(moment).unwrap_or_default();
            vec![taken_in, bytes(file.bytes), file.path.clone()]
        };
        table(&[("taken in", Left), ("size", Right), ("path", Left)], document.files.iter().map(row))
            + "To bring one back: safelight restore SHOOT --include PATH --to DIR\n"
    })
}

pub(super) fn page(document: &FilesDoc) -> String {
    let takers: BTreeSet<&str> =
        document.files.iter().filter_map(|file| file.taken_in_by.as_deref()).collect();
    // Who took them in is told of each file only where several did.
    let (head, by) = match (takers.len(), takers.first()) {
        (2.., _) => ("taken in by", String::new()),
        (_, Some(taker)) => ("", format!(", imported by {}", plain(taker))),
        (_, None) => ("", String::new()),
    };
    let row = |file: &FileDoc| {
        let taker = file.taken_in_by.clone().filter(|_| !head.is_empty()).unwrap_or_default();
        vec![bytes(file.bytes), file.hash.chars().take(HASH_DIGITS).collect(), file.path.clone(), taker]
    };
    let size: u64 = document.files.iter().map(|file| file.bytes).sum();
    let count = counted(document.files.len() as u64, "file", "files");
    let columns = [("size", Right), ("blake3", Left), ("path", Left), (head, Left)];
    let table = table(&columns, document.files.iter().map(row));
    format!("{table}{count}, {}{by}\n", bytes(size))
}
