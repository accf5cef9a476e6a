//! `delete`: photos go to the trash.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_core::event::Event;
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Trash};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::browse::listing::{Listing, shown};
use crate::commands::failure::Failure;
use crate::commands::files::catalogs;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::shoots::ShootView;
use crate::commands::trash::ONE;
use crate::commands::trash::choose::{Chosen, choose, pieces_of_deleted};
use crate::commands::trash::document::DeletionDoc;
use crate::commands::{Action, files, rights, shoots};
use crate::shell::Shell;

/// Puts a shoot, or some of its files, into the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Delete {
    /// The shoot.
    pub shoot: String,
    /// Paths or globs as `files` lists them; all of the shoot when there are none.
    #[serde(default)]
    pub paths: Vec<String>,
}

impl Action for Delete {
    type Document = DeletionDoc;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<DeletionDoc>, Failure> {
        delete(shell, self.shoot, self.paths, reporter).await
    }
}

/// The command `delete`.
pub(super) async fn delete(
    shell: &Arc<Shell>,
    shoot: String,
    paths: Vec<String>,
    reporter: &Reporter,
) -> Result<Outcome<DeletionDoc>, Failure> {
    rights::studio_only(shell, "delete photos")?;
    let _one = ONE.lock().await;
    files::measure_deleted(shell).await?;
    let found = shoots::shoot_of(shell, shoot).await?;
    let (bodies, files, bytes, all_found) = match paths.is_empty() {
        true => {
            let rolls = found.rolls.iter().map(|roll| whole(roll.roll));
            (rolls.collect(), found.files(), found.bytes(), true)
        }
        false => {
            let listing = Listing::of(shell, &found, catalogs(shell, &found.rolls, reporter).await?).await?;
            let (chosen, missing) = choose(&found, &listing, &paths, shown(&found))?;
            missing.iter().for_each(|missing| reporter.notice(missing));
            (deleting(shell, &found, &chosen).await?, chosen.files, chosen.bytes, missing.is_empty())
        }
    };
    let document = discard(shell, found, bodies, (files, bytes)).await?;
    Ok(if all_found { Outcome::done(document) } else { Outcome::attention(document) })
}

/// The words that delete some files of a shoot.
async fn deleting(shell: &Shell, found: &ShootView, chosen: &Chosen) -> Result<Vec<Body>, Failure> {
    let (pieces, places) = (pieces_of_deleted(found, chosen), chosen.only_places());
    let said = shell.core.ask(move |node| node.manifest().deleting(&places)).await?;
    Ok(said.into_iter().map(Body::Trash).chain(pieces.into_iter().map(whole)).collect())
}

/// The word that deletes a roll with all its files.
pub fn whole(roll: RollId) -> Body {
    Body::Trash(Trash { roll, all: true, hidden: BTreeSet::new() })
}

/// Says `words` that delete so many files, and their bytes, of the shoot that was found.
pub async fn discard(
    shell: &Shell,
    found: ShootView,
    words: Vec<Body>,
    (files, bytes): (u64, u64),
) -> Result<DeletionDoc, Failure> {
    shell.core.settle(Event::Say(words)).await?;
    let rolls: BTreeSet<RollId> =
        found.rolls.iter().flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect();
    let asked = shell.core.ask(move |node| {
        let dead = rolls.iter().filter(|roll| node.is_dead(roll));
        let stored: u64 = dead.map(|roll| node.stored_bytes(roll)).sum();
        (stored, node.settings().quarantine / 1000, node.braked().is_some())
    });
    let (frees_bytes, quarantine_seconds, braked) = asked.await?;
    let (shoot, taken_in_by) = (found.name, None);
    Ok(DeletionDoc { shoot, files, bytes, frees_bytes, quarantine_seconds, braked, taken_in_by })
}
