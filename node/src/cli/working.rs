//! `working`: the working folder.

use super::history::{TimeArgs, never_kept, paths};
use clap::{Args, Subcommand};
use safelight_commands::working::{Working, WorkingDoc, WorkingRestore, WorkingStep};
use safelight_common::Failure;
use safelight_common::clutter::SET_ASIDE;
use safelight_common::units::{bytes, counted, plain, quoted};
use safelight_library::checkout::account::CopiedDoc;
use safelight_library::folders::back::ChangesDoc;
use safelight_library::folders::free::FreedDoc;
use safelight_library::restore::document::EARLIER_VERSIONS;
use safelight_library::watches::missing_question;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{complete, values};

/// `working`
#[derive(Debug, Args)]
#[command(after_help = "Choose the folder with: safelight config working.folder FOLDER")]
pub struct WorkingArgs {
    #[command(subcommand)]
    verb: Option<WorkingVerb>,
    /// Use a watched folder instead, given by its path or name
    #[arg(long, global = true, value_name = "FOLDER", value_parser = values::folder)]
    folder: Option<String>,
}

#[derive(Debug, Subcommand)]
enum WorkingVerb {
    /// Restore a whole shoot or the missing files, or go back to an earlier time
    Restore {
        /// The shoot, by name or id
        #[arg(value_parser = values::shoot, add = complete::shoots(), conflicts_with_all = ["first", "as_of", "from", "only", "dry_run"])]
        shoot: Option<String>,
        /// This shoot before the others; may be given several times
        #[arg(long, value_name = "SHOOT", value_parser = values::shoot, add = complete::shoots())]
        first: Vec<String>,
        #[command(flatten)]
        time: TimeArgs,
        /// Restore the folder as it was on this other computer
        #[arg(long, value_name = "COMPUTER")]
        from: Option<String>,
        /// Only this file or job, by its path in the folder; may be given several times
        #[arg(long, value_name = "PATH")]
        only: Vec<String>,
        /// Only show what would change
        #[arg(long)]
        dry_run: bool,
    },
    /// Free up space: remove the files of safe shoots from it, after comparing them with the library
    Free {
        /// The shoots, by name or id
        #[arg(value_name = "SHOOT", required = true, value_parser = values::shoot, add = complete::shoots())]
        shoots: Vec<String>,
        /// Only show what would be removed
        #[arg(long)]
        dry_run: bool,
        /// Accept one copy less, where originals count as a copy
        #[arg(long)]
        fewer_copies: bool,
    },
    /// Confirm that the folder is right as it is; the library keeps the missing files
    Forget,
}

pub fn working(args: WorkingArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let first = args.verb.map(|verb| match verb {
        WorkingVerb::Restore { shoot: Some(shoot), .. } => WorkingStep::Shoot(shoot),
        WorkingVerb::Restore { first, time, from, only, dry_run, .. } => {
            WorkingStep::Restore(WorkingRestore { first, as_of: time.as_of, from, only, dry_run })
        }
        WorkingVerb::Free { shoots, dry_run, fewer_copies } => {
            WorkingStep::Free { shoots, dry_run, fewer_copies }
        }
        WorkingVerb::Forget => WorkingStep::ForgetMissing,
    });
    let is_preview = matches!(first, Some(WorkingStep::Restore(WorkingRestore { dry_run: true, .. })));
    global.ask(Working { folder: args.folder, first }, if is_preview { preview } else { page })
}

const UNAVAILABLE: &str = "Deleted from the library, so they cannot be restored";

fn preview(working: &WorkingDoc) -> String {
    let Some(changes) = &working.changes else { return String::new() };
    let lists = [
        ("Would come back", &changes.added),
        ("Would be replaced by their earlier versions", &changes.replaced),
        ("Would be removed from the folder, and stay in the library", &changes.removed),
        ("Would be set aside in the folder, because the library does not have them", &changes.set_aside),
        (UNAVAILABLE, &changes.unavailable),
    ];
    match lists.map(|(heading, list)| paths(heading, list)).concat() {
        nothing if nothing.is_empty() => "No file would change.\n".into(),
        text => text + "Nothing was changed.\n",
    }
}

fn went_back(changes: &ChangesDoc) -> String {
    let [added, replaced, removed, aside] =
        [&changes.added, &changes.replaced, &changes.removed, &changes.set_aside]
            .map(|list| counted(list.len() as u64, "file", "files"));
    let heading = if changes.moment.is_some() { "Going back" } else { "In the folder" };
    let mut text = format!(
        "{heading}: {added} added, {replaced} replaced, {removed} taken out. The library keeps what was there.\n"
    );
    text.extend(changes.set_aside.first().map(|_| {
        format!("Moved to {SET_ASIDE} in the folder, because the library does not have them: {aside}.\n")
    }));
    text + &paths(UNAVAILABLE, &changes.unavailable)
}

fn freed(freed: &FreedDoc, working: &WorkingDoc) -> String {
    let folder = if working.is_watched {
        format!(" --folder {}", quoted(working.folder.as_ref()))
    } else {
        String::new()
    };
    let (files, size) = (counted(freed.files, "file", "files"), bytes(freed.bytes));
    let damaged = "Some files could not be rebuilt from the backup. Keep them, and check your drives: safelight verify\n";
    paths("These stay", &freed.kept)
        + if freed.not_rebuilt > 0 { damaged } else { "" }
        + &match freed.dry_run {
            true => format!("That would remove {files} and free {size}. Nothing was changed.\n"),
            false => format!(
                "Removed {files}, which frees {size}. The library keeps them.\nTo put them back: safelight \
                 working restore SHOOT{folder}\n"
            ),
        }
}

fn page(working: &WorkingDoc) -> String {
    let mut text: String =
        working.changes.iter().map(went_back).chain(working.copied.iter().map(copied)).collect();
    text.extend(working.freed.iter().map(|done| freed(done, working)));
    text += &never_kept(&working.left_out);
    text += &paths("This drive does not allow these names, so the files were renamed", &working.renamed);
    let files = counted(working.files, "file", "files");
    let (folder, size) = (plain(&working.folder), bytes(working.bytes));
    let kind = if working.is_watched { "watched" } else { "working" };
    text.extend(
        working.last_seen.map(|time| format!("Its drive is unplugged. As last seen on {}:\n", time.local())),
    );
    text += &format!("The {kind} folder {folder} has {files} that are in the library ({size}).\n");
    text.extend((working.tally.found > working.tally.known).then(|| format!("{}\n", working.tally)));
    text.extend((working.missing > 0).then(|| {
        missing_question(working.missing, working.is_watched.then_some(working.folder.as_ref())).to_string()
            + ".\n"
    }));
    text.extend(working.problem.as_ref().map(|why| format!("NOT backed up: {}\n", plain(why))));
    text
}

/// What came into the working folder; nothing where it had everything.
pub(super) fn copied(copy: &CopiedDoc) -> String {
    let mut text = String::new();
    if let Some(folder) = copy.folders.last().filter(|_| copy.files > 0) {
        let others = match copy.folders.len() as u64 - 1 {
            0 => String::new(),
            others => format!(" and {}", counted(others, "other folder", "other folders")),
        };
        let files = counted(copy.files, "file", "files");
        text += &format!("Ready to edit: {files} in {}{others}\n", plain(folder));
    }
    text += &paths(EARLIER_VERSIONS, &copy.earlier_versions);
    if copy.not_done.len() > 1 {
        text += &paths("Not done", &copy.not_done);
    }
    if let Some(why) = &copy.problem {
        text += &format!(
            "The working copy is NOT complete: {}.\nTo complete it: safelight working restore SHOOT\n",
            plain(why)
        );
    }
    text
}
