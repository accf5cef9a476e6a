//! `delete`, `trash`, `undelete`.

use std::time::Duration;

use clap::Args;
use safelight_commands::trash::ListTrash;
use safelight_commands::trash::delete::Delete;
use safelight_commands::trash::document::{DeletedDoc, DeletionDoc, TrashDoc, UndeletionDoc};
use safelight_commands::trash::undelete::Undelete;
use safelight_common::Failure;
use safelight_common::units::{about, bytes, counted, moment, number, plain};
use safelight_core::shown::last_word;

use super::args::GlobalArgs;
use super::output::Shown;
use super::shoots::name_or_sealed;
use super::table::Align::{self, Left, Right};
use super::table::table;
use super::{complete, values};

/// What to do about a brake that holds.
const BRAKED: &str = "A lot was deleted at once, so this computer erases nothing until you confirm.\nIf you \
 meant all of it: safelight config brake release\n";

/// `delete`, `undelete`
#[derive(Debug, Args)]
pub struct DeleteArgs {
    /// The shoot, by name or id
    #[arg(value_parser = values::shoot, add = complete::shoots())]
    shoot: String,
    /// Only these files, as `files` lists them, or patterns such as '*.xmp'
    #[arg(value_name = "PATH")]
    paths: Vec<String>,
}

/// `delete`
#[derive(Debug, Args)]
pub struct DeleteWithCopies {
    #[command(flatten)]
    args: DeleteArgs,
    /// Also remove their copies in this computer's working and watched folders
    #[arg(long)]
    with_copies: bool,
}

pub fn delete(
    DeleteWithCopies { args, with_copies }: DeleteWithCopies,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    global.ask(Delete { shoot: args.shoot, paths: args.paths, with_copies }, deleted)
}

pub fn undelete(args: DeleteArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Undelete { shoot: args.shoot, paths: args.paths }, undeleted)
}

pub fn trash(global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(ListTrash {}, page)
}

pub(super) fn deleted(document: &DeletionDoc) -> String {
    let name = name_or_sealed(document.shoot.as_deref());
    let (files, size) = (counted(document.files, "file", "files"), bytes(document.bytes));
    let mut text = match document.taken_in_by.as_deref().map(plain) {
        Some(vault) => {
            format!("Refused {files} ({size}) that {vault} imported into {name}. They are in the trash.\n")
        }
        None => format!("Deleted {files} of {name} ({size}).\n"),
    };
    let time = about(Duration::from_secs(document.quarantine_seconds));
    text.push_str(&match document.frees_bytes {
        0 => {
            "Nothing is erased yet. The space is shared with other photos, so it is freed later.\n".to_owned()
        }
        freed => format!(
            "Nothing is erased yet. That happens after {time}, and frees {} on all drives.\n",
            bytes(freed)
        ),
    });
    let shoot = document.shoot.as_deref().map_or_else(|| "SHOOT".to_owned(), last_word);
    text.push_str(&format!(
        "To restore all deleted files of this shoot until then: safelight undelete {shoot}\n"
    ));
    if document.braked {
        text.push_str(BRAKED);
    }
    text
}

pub(super) fn undeleted(document: &UndeletionDoc) -> String {
    let name = name_or_sealed(document.shoot.as_deref());
    let files = counted(document.files, "file is", "files are");
    let mut text = format!("{files} back in {name} ({}).\n", bytes(document.bytes));
    if document.gone_files > 0 {
        let gone = number(document.gone_files);
        text += &format!("{gone} more are erased for good, because their time in the trash had ended.\n");
    }
    text + "Next: safelight status\n"
}

pub(super) fn page(document: &TrashDoc) -> String {
    let mut text = match document.trash.is_empty() {
        true => "The trash is empty.\n".to_owned(),
        false => table(&HEAD, document.trash.iter().map(row)),
    };
    if document.trash.iter().any(|line| line.stays.is_none()) {
        text += "To restore a shoot until then: safelight undelete SHOOT\nOnly time in which Safelight runs counts.\n";
    }
    if document.braked {
        text.push_str(BRAKED);
    }
    text
}

const HEAD: [(&str, Align); 6] = [
    ("shoot", Left),
    ("files", Left),
    ("size", Right),
    ("takes", Right),
    ("deleted", Left),
    ("erased here", Left),
];

fn row(line: &DeletedDoc) -> Vec<String> {
    let erased = match (&line.stays, line.running_seconds_left) {
        (Some(why), _) => why.to_string(),
        (None, Some(0)) => "now".into(),
        (None, Some(seconds)) => format!("in {}", about(Duration::from_secs(seconds))),
        (None, None) => String::new(),
    };
    vec![
        name_or_sealed(line.shoot.as_deref()),
        line.path.clone().unwrap_or_else(|| counted(line.files, "file", "files")),
        line.bytes.map(bytes).unwrap_or_default(),
        bytes(line.stored_bytes),
        moment(&line.deleted),
        erased,
    ]
}
