//! `salvage`: photos come back from bare drives.

use super::history::TimeArgs;
use safelight_library::folders::FolderChoice;
use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::phrase::parse_phrase;
use safelight_common::Failure;
use safelight_library::naming::template::Template;
use safelight_library::salvage::{Wanted, salvage as read_drives};

use super::args::GlobalArgs;
use super::here::attend;
use super::output::Shown;
use super::phrase;
use super::restore::{note_owner, page};

/// `salvage`
#[derive(Debug, Args)]
#[command(
    after_help = "Example: safelight salvage /media/drive1 /media/drive2 --phrase-file phrase.txt --to /photos/back"
)]
pub struct SalvageArgs {
    /// The drives, or copies of them
    #[arg(required = true, value_name = "DIR", value_hint = ValueHint::DirPath)]
    dirs: Vec<PathBuf>,
    /// The recovery phrase; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: PathBuf,
    /// The destination folder; existing files are never overwritten
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    to: PathBuf,
    /// A template for the names of folders and files; see `safelight naming --help`
    #[arg(long, value_name = "TEMPLATE")]
    name_template: Option<Template>,
    #[command(flatten)]
    time: TimeArgs,
    /// Restore this working, watched or imported folder with its own paths, instead of shoots
    #[arg(long, value_name = "FOLDER", conflicts_with = "name_template", value_parser = super::values::folder)]
    folder: Option<String>,
    /// All such folders, each in a folder of its own
    #[arg(long, conflicts_with_all = ["folder", "name_template"])]
    folders: bool,
}

pub fn salvage(args: SalvageArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let SalvageArgs { dirs, phrase_file, to, name_template, time: TimeArgs { as_of }, folder, folders } =
        args;
    let wanted = match folders || folder.is_some() {
        true => Wanted::Folders(FolderChoice { folder, from: None, as_of }),
        false => Wanted::Shoots(name_template.clone(), as_of),
    };
    let phrase = parse_phrase(&phrase::read(&phrase_file)?)?;
    let outcome = attend(global.patience(), |reporter| {
        name_template.iter().for_each(|template| reporter.notice(template.explained()));
        read_drives(&dirs, &phrase, &to, &wanted, reporter)
    })?;
    Ok(Shown::new(outcome.encode(), page).with(|document| note_owner(document, &to)))
}
