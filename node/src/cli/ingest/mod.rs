//! `ingest`: photos are taken in.

mod archive;
mod cards;

use std::path::PathBuf;

use clap::{Args, ValueHint};

use super::args::GlobalArgs;
use super::home::absolute;
use super::output::Shown;
use super::restore::failed;
use super::{complete, values};
use crate::commands::failure::Failure;
use crate::commands::ingest::document::{IngestDoc, IngestSourceDoc};
use crate::commands::ingest::{Ingest, Wait};
use crate::commands::verdict::Verdict;
use crate::units::{bytes, counted, number, plain};

/// Cards that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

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
    /// The shoot they belong to, new or known
    #[arg(long, value_name = "NAME", value_parser = values::shoot, add = complete::shoots())]
    shoot: Option<String>,
    /// For the archive of past years: each folder in PATH becomes a shoot, the newest first. Folders that are only years or
    /// months are looked into. Goes on where it stopped
    #[arg(long, requires = "paths", conflicts_with = "shoot")]
    shoot_per_folder: bool,
    /// Read the cards twice, and compare: for a card, reader or cable that you do not trust. Takes twice the time
    #[arg(long)]
    verify_source: bool,
    /// When to end: stored on this computer, or safe in several places
    #[arg(long, value_enum, default_value_t = Wait::Stored)]
    wait: Wait,
}

/// `ingest`.
pub fn ingest(args: IngestArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let IngestArgs { paths, shoot, shoot_per_folder, verify_source, wait } = args;
    if shoot_per_folder {
        return archive::ingest(&paths, wait, verify_source, global);
    }
    if shoot.is_none() && !global.asks() {
        return Err(Failure::usage(
            "say which cards or folders to take in, and the shoot they belong to; nothing was stored",
        )
        .next("safelight ingest CARD --shoot NAME"));
    }
    let (paths, proposed) = match paths.is_empty() {
        true => cards::find(&global.client()?, global)?,
        false => (paths.iter().map(|path| absolute(path)).collect::<Result<_, _>>()?, None),
    };
    let shoot = match shoot {
        Some(shoot) => shoot,
        None => cards::ask_name(&global.client()?, proposed.as_deref())?,
    };
    global.ask(Ingest { paths, shoot, wait, by_listing: false, verify_source }, page)
}

pub(super) fn page(document: &IngestDoc) -> String {
    let mut text = format!(
        "{} stored in {} ({})",
        counted(document.files_new, "new file", "new files"),
        plain(&document.shoot),
        bytes(document.bytes)
    );
    if document.files_known > 0 {
        text.push_str(&format!("; {} were in the library already", number(document.files_known)));
    }
    text.push_str(".\n");
    // Whole folders may be among them.
    text.push_str(&failed(&document.files_failed, |count| format!("Not taken in, {} in all", number(count))));
    text.push_str(match (document.stored, document.verdict) {
        (false, _) => "NOT STORED. Keep the cards.\n",
        (true, _) if document.safe_to_format => "SAFE TO FORMAT: all of it is protected. You can format the cards.\n",
        (true, Verdict::Safe) if document.sources.iter().any(|source| source.problem.is_some()) => {
            "Stored, and the shoot is safe. But do NOT format these:\n"
        }
        (true, Verdict::Safe) => {
            "Stored on this computer. Do NOT format yet: some drives that keep it have not answered lately.\n\
             Next: safelight status\n"
        }
        (true, Verdict::CatchingUp) => {
            "Stored on this computer. Do NOT format yet: it is still being copied to other places.\n"
        }
        (true, Verdict::AtRisk) => {
            "Stored on this computer. Do NOT format: it cannot be protected well enough yet.\nNext: safelight status\n"
        }
        (true, Verdict::Lost) => "Do NOT format: parts of this shoot are lost.\nNext: safelight status\n",
    });
    text + &sources(&document.sources)
}

/// Which cards have to be kept whatever the verdict, and of which nothing is missing; nothing where that is all of them.
fn sources(sources: &[IngestSourceDoc]) -> String {
    if sources.iter().all(|source| source.problem.is_none()) {
        return String::new();
    }
    let line = |source: &IngestSourceDoc| match &source.problem {
        Some(problem) => format!("  KEEP {}: {}\n", plain(&source.path), plain(problem)),
        None => {
            format!("  {}: {}, all taken in\n", plain(&source.path), counted(source.files, "file", "files"))
        }
    };
    let (keep, whole): (Vec<_>, Vec<_>) = sources.iter().partition(|source| source.problem.is_some());
    let mut text: String = keep.into_iter().chain(whole).take(MAX_TOLD).map(line).collect();
    if sources.len() > MAX_TOLD {
        text.push_str(&format!("  and {} more; --json lists them all\n", sources.len() - MAX_TOLD));
    }
    text
}
