//! Files brought back from shards here and on other nodes.
//!
//! ```text
//! catalogs ─▶ wanted files ─▶ passes over rolls ─▶ k feeds, stripe by stripe ─▶ open ─▶ write, check, name
//! ```
//!
//! In the order of the data: [`filter`] which files of a listing are meant, [`files`] where their
//! bytes lie, [`together`] where they belong in a folder that has files already, [`passes`] what to read of a roll in one go,
//! [`sources`] where its shards are and which to take, [`feed`] one shard's units, [`stretch`] k of them made into
//! plaintext, [`spread`] cut into files, [`writer`] the disk. [`work`] goes from pass to pass: a source that fails
//! ([`trouble`]) is left out of the next one, a roll that cannot be rebuilt yet is left for later, and waited for once
//! nothing else is left to do.

mod catalogs;
pub mod document;
pub mod error;
mod feed;
pub mod files;
pub mod filter;
mod open;
mod outcome;
pub mod passes;
mod read;
pub mod rehearsal;
pub mod slices;
mod sources;
mod spread;
mod stretch;
pub mod tally;
pub mod target;
#[cfg(test)]
pub mod tests;
pub mod together;
mod trouble;
pub mod work;
pub mod writer;

pub use crate::commands::restore::feed::Fault;
pub use crate::commands::restore::feed::Feed;
pub use crate::commands::restore::feed::Spans;
pub use crate::commands::restore::open::ReadPriority;
pub use crate::commands::restore::open::open;
pub use crate::commands::restore::outcome::count;
pub use crate::commands::restore::sources::Source;
pub use crate::commands::restore::sources::roll_sources;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::commands::Action;
use crate::commands::failure::Failure;
use crate::commands::files::tell_guess;
use crate::commands::outcome::{Exit, Outcome};
use crate::commands::reporter::Reporter;
use crate::commands::restore::document::RestoreDoc;
use crate::commands::restore::error::RestoringError;
use crate::commands::restore::files::Folders;
use crate::commands::restore::filter::Filter;
use crate::commands::restore::target::Target;
use crate::commands::restore::work::Work;
use crate::commands::rights::RightsError;
use crate::commands::shoots::{ShootView, guess_shoot, shoots_now};
use crate::commands::typed::RawPath;
use crate::commands::who::{self, unknown_place};
use crate::naming::template::Template;
use crate::shell::Shell;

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
}

impl Restore {
    /// Every file of every shoot.
    pub fn all(to: RawPath) -> Self {
        let (include, exclude, without, first) = Default::default();
        Self { what: Selection::All, to, include, exclude, without, name_template: None, first }
    }
}

impl Action for Restore {
    type Document = RestoreDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<RestoreDoc>, Failure> {
        let _busy = shell.scrubs.busy();
        let document = restore_files(shell, self, reporter).await?;
        Ok(Outcome::judged(document.files_failed.is_empty(), document))
    }
}

/// Brings files back and says what came of it.
pub async fn restore_files(
    shell: &Arc<Shell>,
    request: Restore,
    reporter: &Reporter,
) -> Result<RestoreDoc, Failure> {
    let began = Instant::now();
    if shell.reading_key.is_none() {
        return Err(RightsError::VaultCannotRead.into());
    }
    let (to, without) = (request.to.as_path().to_owned(), who::sites(&request.without)?);
    request.name_template.iter().for_each(|template| reporter.notice(template.explained()));
    let mut filter = Filter::new(&request.include, &request.exclude);
    let sites = shell.core.ask(|node| node.sites()).await?;
    if let Some(unknown) = without.iter().find(|site| !sites.contains(site)) {
        let unknown = Failure::from(unknown_place(unknown.name(), &sites));
        return Err(Failure { exit: Exit::Usage, ..unknown });
    }
    let chosen = chosen(shell, &request.what, reporter).await?;
    let order = in_order(&chosen, &request.first)?;
    let _reading = shell.volumes.begin("a restore");
    let folder = to.clone();
    let (is_new, target) = work::blocking(move || (!folder.exists(), Target::folder(&folder))).await?;
    let target = target.map_err(|error| RestoringError::Target { reason: error.to_string() })?;
    let mut work = Work::new(shell, target, without, reporter, "restoring");
    if filter.is_empty() {
        // So that the time left is that of all shoots, from the start.
        work.tally
            .expect(chosen.iter().map(ShootView::files).sum(), chosen.iter().map(ShootView::bytes).sum());
    } else {
        // A name in one shoot is no pattern in another.
        for shoot in &chosen {
            work.look(shoot, &mut filter).await?;
        }
    }
    for (shoot, folder) in order {
        let (folder, failed) =
            ((request.what == Selection::All).then_some(&*folder), work.doc.files_failed.len());
        work.shoot(shoot, folder, request.name_template.as_ref(), &mut filter).await?;
        if !request.first.is_empty() && work.doc.files_failed.len() == failed {
            reporter.notice(format!("{} is back.", title(shoot)));
        }
    }
    if filter.found_nothing() && work.doc.files_failed.is_empty() {
        if is_new {
            // Nothing is in it; where it cannot be removed it does no harm.
            let _ = work::blocking(move || std::fs::remove_dir(to)).await;
        }
        return Err(no_such_file(&request.what, filter.unmatched()));
    }
    for text in filter.unmatched() {
        work.fail(text, "there is no such file: none has this name, and none matches it as a pattern");
    }
    work.finish(began).await
}

/// The shoots with their folders, whose names do not depend on the order.
fn in_order<'a>(shoots: &'a [ShootView], first: &[String]) -> Result<Vec<(&'a ShootView, String)>, Failure> {
    let mut ranks: BTreeMap<String, usize> = shoots.iter().map(|shoot| (title(shoot), first.len())).collect();
    for (rank, typed) in first.iter().enumerate().rev() {
        ranks.insert(
            if ranks.contains_key(typed) { typed.clone() } else { title(&guess_shoot(shoots, typed)?) },
            rank,
        );
    }
    let mut folders = Folders::default();
    let mut all: Vec<_> = shoots.iter().map(|shoot| (shoot, folders.name(&title(shoot)))).collect();
    all.sort_by_cached_key(|(shoot, _)| ranks[&title(shoot)]);
    Ok(all)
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
    shell: &Arc<Shell>,
    what: &Selection,
    reporter: &Reporter,
) -> Result<Vec<ShootView>, Failure> {
    let known = shoots_now(shell).await?;
    match what {
        Selection::All => Ok(known),
        Selection::Shoot(text) => {
            Ok(vec![guess_shoot(&known, text).inspect(|shoot| tell_guess(shoot, text, reporter))?])
        }
    }
}

/// What to call a shoot whose name does not open.
pub fn title(shoot: &ShootView) -> String {
    let id = || shoot.ids.first().map_or_else(String::new, |id| id.short());
    shoot.name.clone().unwrap_or_else(|| format!("shoot {}", id()))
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
