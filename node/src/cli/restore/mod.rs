//! `restore`: photos come back into a folder.

mod owner;

use super::history::{TimeArgs, never_kept, paths};
use safelight_library::folders::FolderChoice;
use safelight_library::folders::export::RestoreFolders;
use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, plain};
use safelight_library::naming::template::Template;
use safelight_library::restore::document::{EARLIER_VERSIONS, FailedFileDoc, RestoreDoc};
use safelight_library::restore::{Restore, Selection};
use safelight_proto::vocabulary::Site;

pub(super) use self::owner::note_owner;
use super::args::GlobalArgs;
use super::home::absolute;
use super::output::Shown;
use super::table::untold;
use super::{complete, values};

/// Files that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

/// `restore`
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  safelight restore \"Smith wedding\" --to /photos/smith\n  safelight restore --all --to /photos\n  \
                        safelight restore Smith --to /photos --include '*.CR3'\n  safelight restore --folder Photos --as-of yesterday --to /photos/yesterday"
)]
pub struct RestoreArgs {
    /// The shoot, by name or id
    #[arg(required_unless_present_any = ["all", "folder", "folders"], conflicts_with = "all", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// All shoots, each in a folder of its own
    #[arg(long)]
    all: bool,
    /// With --all: this shoot before the others; may be given several times
    #[arg(long, value_name = "SHOOT", conflicts_with = "shoot", value_parser = values::shoot, add = complete::shoots())]
    first: Vec<String>,
    /// The destination folder; existing files are never overwritten
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    to: PathBuf,
    /// Only files that match, such as '*.CR3'; may be given several times
    #[arg(long, value_name = "GLOB")]
    include: Vec<String>,
    /// Skip files that match; may be given several times
    #[arg(long, value_name = "GLOB")]
    exclude: Vec<String>,
    /// Restore as if this place were gone; may be given several times
    #[arg(long, value_name = "PLACE", value_parser = values::site)]
    without: Vec<Site>,
    /// A template for the names of folders and files; see `safelight naming --help`
    #[arg(long, value_name = "TEMPLATE")]
    name_template: Option<Template>,
    /// Leave out the versions that an edit has replaced
    #[arg(long)]
    latest: bool,
    #[command(flatten)]
    time: TimeArgs,
    /// A working, watched or imported folder with its own paths, as `history` names it
    #[arg(long, value_name = "FOLDER", group = "by_folder", conflicts_with_all = BY_SHOOT, value_parser = super::values::folder)]
    folder: Option<String>,
    /// All such folders, each in a folder of its own
    #[arg(long, group = "by_folder", conflicts_with_all = BY_SHOOT)]
    folders: bool,
    /// With --folder or --folders: the computer that they are on
    #[arg(long, value_name = "COMPUTER", requires = "by_folder")]
    from: Option<String>,
}

/// The arguments that are about shoots.
const BY_SHOOT: [&str; 5] = ["shoot", "all", "first", "without", "name_template"];

pub fn restore(args: RestoreArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    if args.folders || args.folder.is_some() {
        let choice = FolderChoice { folder: args.folder, from: args.from, as_of: args.time.as_of };
        let request = RestoreFolders {
            only: None,
            choice,
            to: absolute(&args.to)?,
            include: args.include,
            exclude: args.exclude,
        };
        return Ok(global.ask(request, page)?.with(|document| note_owner(document, &args.to)));
    }
    let request = Restore {
        latest: args.latest,
        as_of: args.time.as_of,
        what: args.shoot.map_or(Selection::All, Selection::Shoot),
        to: absolute(&args.to)?,
        name_template: args.name_template,
        first: args.first,
        include: args.include,
        exclude: args.exclude,
        without: args.without.iter().map(|site| site.name().to_owned()).collect(),
    };
    Ok(global.ask(request, page)?.with(|document| note_owner(document, &args.to)))
}

/// What came back, and how to open it where only another user can.
pub(super) fn page(document: &RestoreDoc) -> String {
    came_back(document) + &hand_over(document)
}

pub(super) fn hand_over(document: &RestoreDoc) -> String {
    document.hand_over.as_deref().map_or_else(String::new, |text| format!("{}\n", plain(text)))
}

pub(super) fn came_back(document: &RestoreDoc) -> String {
    let seconds = document.seconds;
    let files = counted(document.files, "file", "files");
    let all = if document.files_failed.is_empty() { "All " } else { "" };
    let size = bytes(document.bytes);
    let mut text = format!("{all}{files} came back ({size}) in {seconds:.1} s, each one checked.\n");
    if document.files_kept > 0 {
        let kept = counted(document.files_kept, "file was", "files were");
        text.push_str(&format!("{kept} already there, and not changed.\n"));
    }
    let heading = |count| format!("{} did not come back", counted(count, "file", "files"));
    text.push_str(&failed(&document.files_failed, heading));
    text.push_str(&paths(EARLIER_VERSIONS, &document.earlier_versions));
    if !document.earlier_versions.is_empty() {
        text.push_str(
            "If a missing drive or computer comes back, move these files away and restore again.\n",
        );
    }
    for renamed in document.renamed.iter().take(MAX_TOLD) {
        text.push_str(&format!("  {} was written as {}\n", plain(&renamed.path), plain(&renamed.written_as)));
    }
    if document.renamed.len() > MAX_TOLD {
        text.push_str(&format!("  and {} more under other names\n", document.renamed.len() - MAX_TOLD));
    }
    text.push_str(&never_kept(&document.left_out));
    let sources = document.sources.iter();
    let sources: Vec<_> =
        sources.map(|source| format!("{} from {}", bytes(source.bytes), plain(&source.site))).collect();
    if !sources.is_empty() {
        text.push_str(&format!("Read {}.\n", sources.join(", ")));
    }
    text
}

/// Files that failed, under a heading; nothing where none did.
pub(super) fn failed(files: &[FailedFileDoc], heading: impl Fn(u64) -> String) -> String {
    if files.is_empty() {
        return String::new();
    }
    let mut text = format!("{}:\n", heading(files.len() as u64));
    for file in files.iter().take(MAX_TOLD) {
        text.push_str(&format!("  {}: {}\n", plain(&file.path), plain(&file.error)));
    }
    text.extend(untold(files.len(), MAX_TOLD));
    text
}
