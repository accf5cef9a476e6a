//! `working`: the working folder.

use clap::{Args, Subcommand};
use safelight_commands::working::{Working, WorkingDoc, WorkingStep};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, plain};
use safelight_library::watches::missing_question;
use safelight_library::working::fill::CopiedDoc;

use super::args::GlobalArgs;
use super::output::Shown;
use super::{complete, values};

/// `working`
#[derive(Debug, Args)]
#[command(after_help = "Choose the folder with: safelight config working.folder FOLDER")]
pub struct WorkingArgs {
    #[command(subcommand)]
    verb: Option<WorkingVerb>,
}

#[derive(Debug, Subcommand)]
enum WorkingVerb {
    /// Put a whole shoot there, or bring back the files that are missing
    Restore {
        /// The shoot, by name or id
        #[arg(value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
    },
    /// Say that you removed the missing files on purpose; the library keeps them
    Forget,
}

pub fn working(args: WorkingArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let first = args.verb.map(|verb| match verb {
        WorkingVerb::Restore { shoot } => shoot.map_or(WorkingStep::RestoreMissing, WorkingStep::Shoot),
        WorkingVerb::Forget => WorkingStep::ForgetMissing,
    });
    global.ask(Working { first }, page)
}

fn page(working: &WorkingDoc) -> String {
    let mut text: String = working.copied.iter().map(copied).collect();
    let files = counted(working.files, "file", "files");
    let (folder, size) = (plain(&working.folder), bytes(working.bytes));
    text += &format!("The working folder {folder} has {files} of the library ({size}).\n");
    text.extend((working.tally.found > working.tally.known).then(|| format!("{}\n", working.tally)));
    text.extend((working.missing > 0).then(|| missing_question(working.missing).text + ".\n"));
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
    if let Some(why) = &copy.problem {
        text += &format!(
            "The working copy is NOT complete: {}.\nTo complete it: safelight working restore SHOOT\n",
            plain(why)
        );
    }
    text
}
