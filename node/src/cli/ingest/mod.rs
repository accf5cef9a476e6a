//! `ingest`: photos are taken in.

mod archive;
mod cards;
mod report;
pub(crate) mod text;

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::eject::{Ejected, unmount};
use safelight_common::screen::tell;
use safelight_common::units::plain;
use safelight_common::{Exit, Failure, Outcome};
use safelight_library::ingest::document::IngestDoc;
use safelight_library::ingest::options::Options;
use safelight_library::ingest::preview::IngestPreview;
use safelight_library::ingest::{Ingest, Wait};
use safelight_library::naming::template::Template;
use serde::{Deserialize, Serialize};

use super::args::GlobalArgs;
use super::client::read;
use super::home::absolute;
use super::output::Shown;
use super::{complete, values};

/// `ingest`
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  safelight ingest                          all cards that are plugged in\n  \
                        safelight ingest /media/card --shoot \"Smith wedding\" --wait safe\n  \
                        safelight ingest /archive --shoot-per-folder"
)]
pub struct IngestArgs {
    /// Cards, folders, files [default: the memory cards that are plugged in]
    #[arg(value_name = "PATH", value_hint = ValueHint::AnyPath)]
    paths: Vec<PathBuf>,
    /// Their shoot, new or existing
    #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// For an archive: each folder in PATH becomes a shoot, newest first. Folders named after years or months are searched
    /// for shoots. An interrupted import continues where it stopped
    #[arg(long, requires = "paths", conflicts_with_all = ["shoot", "name_template", "dry_run", "report", "eject"])]
    shoot_per_folder: bool,
    /// Leave out photos that are already in another shoot, such as last week's job on the card [default without --shoot]
    #[arg(long, conflicts_with_all = ["shoot_per_folder", "dry_run"])]
    only_new: bool,
    /// Read the cards twice, and compare: for a card, reader or cable that you do not trust. Takes twice the time
    #[arg(long)]
    verify_source: bool,
    /// When to finish: once stored on this computer, or once fully backed up
    #[arg(long, value_enum, default_value_t = Wait::Stored)]
    wait: Wait,
    /// Eject the cards once everything is copied and verified
    #[arg(long)]
    eject: bool,
    /// Write a report into this folder: text, JSON and ASC MHL
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    report: Option<PathBuf>,
    /// Correct the clock of a camera, named by a part of its name or its serial number: R6=+1h. Files are not changed
    #[arg(long, value_name = "BODY=+TIME", value_parser = clock)]
    clock: Vec<(String, i64)>,
    /// For {client} in names
    #[arg(long, value_name = "NAME", value_parser = values::name)]
    client: Option<String>,
    /// For {photographer} in names [default: who the camera says]
    #[arg(long, value_name = "NAME", value_parser = values::name)]
    photographer: Option<String>,
    /// The template for names in the working folder; see `safelight naming --help`
    #[arg(long, value_name = "TEMPLATE")]
    name_template: Option<Template>,
    /// Do not copy the files to the working folder
    #[arg(long, conflicts_with = "name_template")]
    no_working_copy: bool,
    /// Show what the files would be called in the working folder, and store nothing
    #[arg(long, conflicts_with_all = ["report", "eject"])]
    dry_run: bool,
}

/// A camera, and the seconds to add to its dates.
fn clock(text: &str) -> Result<(String, i64), String> {
    let read = || {
        let (body, shift) = text.rsplit_once('=').filter(|(body, _)| !body.trim().is_empty())?;
        let sign = if shift.starts_with('-') { -1 } else { 1 };
        let span = values::duration(shift.strip_prefix(['+', '-'])?).ok()?;
        let seconds = u32::try_from(span.as_secs()).ok()?;
        Some((body.trim().to_owned(), sign * i64::from(seconds)))
    };
    read().ok_or_else(|| "give the camera and its clock correction, such as R6=+1h or Z8=-2m30s".into())
}

/// What the node has done, and this command after it.
#[derive(Serialize, Deserialize)]
struct Done {
    #[serde(flatten)]
    ingest: IngestDoc,
    /// The folder of the report.
    report: Option<String>,
    ejected: Vec<Ejected>,
}

pub fn ingest(args: IngestArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let IngestArgs { paths, shoot, shoot_per_folder, wait, report, .. } = args;
    let mut options = Options {
        only_new: args.only_new,
        verify_source: args.verify_source,
        clocks: args.clock.into_iter().collect(),
        client: args.client,
        photographer: args.photographer,
        name_template: args.name_template,
        no_working_copy: args.no_working_copy,
        list_files: report.is_some(),
        ..Options::default()
    };
    if shoot_per_folder {
        return archive::ingest(&paths, wait, options, global);
    }
    if shoot.is_none() && !global.asks() {
        let message = "name the cards or folders to import, and their shoot; nothing was stored";
        return Err(Failure::usage(message).next("safelight ingest CARD --shoot NAME"));
    }
    let (paths, cards) = match paths.is_empty() {
        true => cards::find(&global.client()?, global)?,
        false => (paths.iter().map(|path| absolute(path)).collect::<Result<_, _>>()?, Vec::new()),
    };
    let shoot = match shoot {
        Some(shoot) => shoot,
        None => {
            let client = global.client()?;
            let cards = if cards.is_empty() { cards::among(&client, &paths)? } else { cards };
            options.only_new = true;
            options.earlier_jobs = cards::ask_for_split(&client, &cards)?;
            cards::ask_name(&client, &cards, !options.earlier_jobs.is_empty())?
        }
    };
    let request = Ingest { paths, shoot, wait, by_listing: false, options };
    match args.dry_run {
        true => global.ask(IngestPreview { ingest: request }, text::preview),
        false => take_in(request, report, args.eject, global),
    }
}

fn take_in(
    request: Ingest,
    reports: Option<PathBuf>,
    eject: bool,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    if let Some(Err(error)) = reports.as_ref().map(std::fs::create_dir_all) {
        let message = format!("the folder for the report cannot be made: {error}; nothing was stored");
        return Err(Failure::usage(message));
    }
    let outcome = global.perform(request.clone().into())?;
    let exit = outcome.exit;
    let ingest: IngestDoc = read(outcome)?;
    let report = reports.map(|folder| report::write(&folder, &ingest)).transpose();
    let report =
        report.inspect_err(|error| tell(&format!("safelight: the report cannot be written: {error}")));
    let cards = request.paths.iter().zip(&ingest.sources).filter(|(_, card)| eject && card.problem.is_none());
    let ejected: Vec<Ejected> = cards.map(|(path, _)| unmount(path.as_path())).collect();
    let is_well = exit == Exit::Done && report.is_ok() && ejected.iter().all(|card| card.problem.is_none());
    let report = report.ok().flatten().map(|folder| folder.display().to_string());
    Ok(Shown::new(Outcome::judged(is_well, Done { ingest, report, ejected }).encode(), page))
}

fn page(done: &Done) -> String {
    let mut text = text::page(&done.ingest);
    text.extend(done.report.as_ref().map(|folder| format!("The report is in {}\n", plain(folder))));
    text.extend(done.ejected.iter().map(super::eject::report));
    text
}
