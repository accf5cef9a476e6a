//! `history`, and the options with which other commands name a folder or a time.

use clap::Args;
use safelight_commands::history::{FolderFilesDoc, FolderHistory, HistoriesDoc, HistoryDoc, MomentDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, moment, number, plain};
use safelight_library::folders::FolderChoice;
use safelight_library::listing::as_of::AsOf;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::{table, untold};

/// Paths that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

#[derive(Debug, Args)]
pub struct TimeArgs {
    /// As it was at this time: 2026-11-21, "2026-11-21 14:30", yesterday or "2h ago"
    #[arg(long, value_name = "TIME")]
    pub as_of: Option<AsOf>,
}

/// `history`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight history Photos --as-of yesterday")]
pub struct HistoryArgs {
    /// List the snapshots of this folder, given by its path or name
    #[arg(value_parser = super::values::folder)]
    folder: Option<String>,
    /// Only the folders of this computer
    #[arg(long, value_name = "COMPUTER")]
    from: Option<String>,
    #[command(flatten)]
    time: TimeArgs,
}

pub fn history(
    HistoryArgs { folder, from, time }: HistoryArgs,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    let page = if folder.is_some() { moments } else { folders };
    global.ask(FolderHistory { choice: FolderChoice { folder, from, as_of: time.as_of } }, page)
}

fn folders(document: &HistoriesDoc) -> String {
    if document.folders.is_empty() {
        return "No folder has a history yet. Safelight keeps one for the working folder, watched folders and imported archives.\n".into();
    }
    let row = |one: &HistoryDoc| {
        let last = one.moments.first().map(|moment| moment.time.local()).unwrap_or_default();
        vec![one.computer.clone(), one.kind.clone(), one.since.local(), last, one.folder.clone()]
    };
    table(
        &[("computer", Left), ("kind", Left), ("since", Left), ("last change", Left), ("folder", Left)],
        document.folders.iter().map(row),
    ) + "To list its snapshots: safelight history FOLDER\nTo restore one: safelight restore --folder FOLDER --as-of TIME --to DIR\n"
}

fn moments(document: &HistoriesDoc) -> String {
    let row = |moment: &MomentDoc| {
        let pin = if moment.pinned { "the last good snapshot before an alarm" } else { "" };
        vec![moment.time.local(), number(moment.changes), pin.into()]
    };
    let one = |history: &HistoryDoc| {
        let rows =
            table(&[("moment", Left), ("changes", Right), ("", Left)], history.moments.iter().map(row));
        format!(
            "{} on {}, since {}\n{rows}",
            plain(&history.folder),
            plain(&history.computer),
            history.since.local()
        )
    };
    document.folders.iter().map(one).collect::<String>()
        + "To list its files: safelight files --folder FOLDER --as-of TIME\nTo take the working folder back: safelight working restore --as-of TIME\n"
}

pub(super) fn files(document: &FolderFilesDoc) -> String {
    let rows =
        document.files.iter().map(|file| vec![bytes(file.bytes), moment(&file.modified), file.path.clone()]);
    let (count, size) = (
        counted(document.files.len() as u64, "file", "files"),
        bytes(document.files.iter().map(|file| file.bytes).sum()),
    );
    format!(
        "{}{count}, {size}\n{}",
        table(&[("size", Right), ("date", Left), ("path", Left)], rows),
        never_kept(&document.left_out)
    )
}

pub(super) fn never_kept(left_out: &[String]) -> String {
    paths("Not backed up, because they are caches, system files or excluded by you", left_out)
}

/// Paths under a heading; nothing where there are none.
pub(super) fn paths(heading: &str, paths: &[String]) -> String {
    let lines = paths.iter().take(MAX_TOLD).map(|path| format!("  {}\n", plain(path)));
    paths
        .first()
        .map(|_| format!("{heading}:\n"))
        .into_iter()
        .chain(lines)
        .chain(untold(paths.len(), MAX_TOLD))
        .collect()
}
