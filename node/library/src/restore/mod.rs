//! Restores files from shards here and on other nodes.
//!
//! ```text
//! catalogs ─▶ wanted files ─▶ passes over rolls ─▶ k feeds, stripe by stripe ─▶ open ─▶ write, check, name
//! ```
//!
//! In the order of the data: `filter` selects files, `files` locates their bytes, `together` places them in a folder that
//! has files already, and `passes` plans the reads of a roll. The engine's `fetch` streams the shards, `stretch` decodes k
//! of them, `spread` cuts the plaintext into files, and `writer` writes those. `work` goes from pass to pass: it leaves out
//! sources that failed, and waits for rolls that cannot be rebuilt yet once nothing else is left to do.

mod assemble;
mod catalogs;
pub mod document;
pub mod error;
pub mod files;
pub mod filter;
pub(crate) mod in_folders;
mod inherit;
pub(crate) mod outcome;
pub(crate) mod passes;
mod read;
pub(crate) mod rehearsal;
pub mod slices;
mod spread;
mod stretch;
pub(crate) mod tally;
pub mod target;
#[cfg(test)]
pub mod tests;
pub(crate) mod together;
pub mod work;
mod writer;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use safelight_common::{Exit, Failure, Outcome, RawPath, Reporter, runtime};
use safelight_engine::Engine;
use safelight_engine::resolve::{self, unknown_place};
use safelight_engine::rights::RightsError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::RestoreDoc;
use self::error::RestoringError;
use self::files::Folders;
use self::filter::Filter;
use self::in_folders::InFolders;
use self::target::Target;
use self::work::Work;
use crate::listing::as_of::AsOf;
use crate::naming::template::Template;
use crate::shoots::{ShootView, guess_shoot, list_shoots, report_guess, title};

/// Brings files back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Restore {
    /// One shoot, right below the folder, or all, each in a folder of its own.
    pub what: Selection,
    /// The folder to fill, absolute.
    pub to: RawPath,
    /// Only files whose path matches one of these globs.
    #[serde(default)]
    pub include: Vec<String>,
    /// No file whose path matches one of these globs.
    #[serde(default)]
    pub exclude: Vec<String>,
    /// Sites whose shards are not touched.
    #[serde(default)]
    pub without: Vec<String>,
    /// Names files and their folders by this; else they have the paths that they had on the card.
    #[serde(default)]
    pub name_template: Option<Template>,
    /// These shoots come first, in this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first: Vec<String>,
    /// Versions that a proven edit has replaced are left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub latest: bool,
    /// The latest versions at this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<AsOf>,
}

impl Restore {
    /// Every file of every shoot.
    pub fn all(to: RawPath) -> Self {
        let (include, exclude, without, first) = Default::default();
        Self {
            what: Selection::All,
            to,
            include,
            exclude,
            without,
            name_template: None,
            first,
            latest: false,
            as_of: None,
        }
    }
}

/// Restores files while scrubs give way. The outcome asks for attention if a file failed.
pub async fn restore(
    engine: &Arc<Engine>,
    request: Restore,
    reporter: &Reporter,
) -> Result<Outcome<RestoreDoc>, Failure> {
    let _busy = engine.scrubs.busy();
    let document = restore_files(engine, request, reporter).await?;
    Ok(Outcome::judged(document.files_failed.is_empty(), document))
}

pub async fn restore_files(
    engine: &Arc<Engine>,
    request: Restore,
    reporter: &Reporter,
) -> Result<RestoreDoc, Failure> {
    restore_with(engine, request, InFolders::default(), reporter).await
}

pub(crate) async fn restore_with(
    engine: &Arc<Engine>,
    request: Restore,
    mut in_folders: InFolders,
    reporter: &Reporter,
) -> Result<RestoreDoc, Failure> {
    let began = Instant::now();
    if !engine.has_reading_key() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let (to, without) = (request.to.as_path().to_owned(), resolve::sites(&request.without)?);
    request.name_template.iter().for_each(|template| reporter.notice(template.explained()));
    let mut filter = Filter::new(&request.include, &request.exclude);
    let sites = engine.core.ask(|node| node.sites()).await?;
    if let Some(unknown) = without.iter().find(|site| !sites.contains(site)) {
        let unknown = Failure::from(unknown_place(unknown.name(), &sites));
        return Err(Failure { exit: Exit::Usage, ..unknown });
    }
    let chosen = chosen(engine, &request.what, reporter).await?;
    let order = in_order(&chosen, &request.first, &mut in_folders.names)?;
    let _reading = engine.volumes.begin("a restore");
    let folder = to.clone();
    let (is_new, target) = runtime::blocking(move || (!folder.exists(), Target::folder(&folder))).await;
    let target =
        target.map_err(|error| Failure::caused(error, |reason| RestoringError::Target { reason }))?;
    let mut work = Work::new(engine, target, without, reporter, "restoring");
    if filter.is_empty() {
        // So that the time left is that of all shoots, from the start.
        work.tally
            .expect(chosen.iter().map(ShootView::files).sum(), chosen.iter().map(ShootView::bytes).sum());
    } else {
        // A name in one shoot is no pattern in another.
        for shoot in &chosen {
            work.look(shoot, request.as_of, &mut filter).await?;
        }
    }
    let catalogs = in_folders.catalogs();
    work.tally.expect(catalogs.len() as u64, catalogs.iter().map(|file| file.wanted.len).sum());
    work.files(catalogs).await?;
    let mut turns = Vec::new();
    for (rank, shoot, folder) in order {
        let precedence = if chosen.len() > 1 && rank == request.first.len() {
            Some(work.precedence(shoot).await?)
        } else {
            None
        };
        turns.push(((rank, Reverse(precedence)), shoot, folder));
    }
    turns.sort_by_key(|(turn, ..)| *turn);
    for (_, shoot, folder) in turns {
        let (folder, failed) =
            ((request.what == Selection::All).then_some(&*folder), work.doc.files_failed.len());
        work.shoot(shoot, folder, &request, &mut filter, &mut in_folders).await?;
        if !request.first.is_empty() && work.doc.files_failed.len() == failed {
            reporter.notice(format!("{} is back.", title(shoot)));
        }
    }
    work.files(in_folders.rest()).await?;
    if filter.found_nothing() && work.doc.files_failed.is_empty() {
        if is_new {
            // Windows removes no folder that is held open.
            drop(work);
            // Nothing is in it; where it cannot be removed it does no harm.
            let _ = runtime::blocking(move || std::fs::remove_dir(to)).await;
        }
        return Err(no_such_file(&request.what, filter.unmatched()));
    }
    if let Some(time) = request.as_of.filter(|_| work.doc.files == 0 && work.doc.files_failed.is_empty()) {
        return Err(RestoringError::NothingThen { time: time.local() }.into());
    }
    for text in filter.unmatched() {
        work.fail(text, "no file has this name or matches it as a pattern");
    }
    work.finish(began).await
}

/// The shoots with their places among the `first`, and their folders, whose names do not depend on the order.
fn in_order<'a>(
    shoots: &'a [ShootView],
    first: &[String],
    folders: &mut Folders,
) -> Result<Vec<(usize, &'a ShootView, String)>, Failure> {
    let mut ranks: BTreeMap<String, usize> = shoots.iter().map(|shoot| (title(shoot), first.len())).collect();
    for (rank, typed) in first.iter().enumerate().rev() {
        ranks.insert(
            if ranks.contains_key(typed) { typed.clone() } else { title(&guess_shoot(shoots, typed)?) },
            rank,
        );
    }
    Ok(shoots.iter().map(|shoot| (ranks[&title(shoot)], shoot, folders.name(&title(shoot)))).collect())
}

fn no_such_file<'a>(what: &Selection, asked: impl Iterator<Item = &'a str>) -> Failure {
    let asked: Vec<String> = asked.map(|text| format!("'{text}'")).collect();
    let whole = match what {
        Selection::All => "the library",
        Selection::Shoot(name) => name,
    };
    Failure::from(RestoringError::NoSuchFile { files: asked.join(" or "), whole: whole.to_owned() })
}

async fn chosen(
    engine: &Arc<Engine>,
    what: &Selection,
    reporter: &Reporter,
) -> Result<Vec<ShootView>, Failure> {
    let known = list_shoots(engine).await?;
    match what {
        Selection::All => Ok(known),
        Selection::Shoot(text) => {
            Ok(vec![guess_shoot(&known, text).inspect(|shoot| report_guess(shoot, text, reporter))?])
        }
    }
}

/// Which shoots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Selection {
    /// One.
    Shoot(String),
    /// All.
    All,
}
