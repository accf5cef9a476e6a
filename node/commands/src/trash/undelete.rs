//! `undelete`: photos come back from the trash.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_engine::rights;
use safelight_library::catalogs::{local_catalogs, wait_for_catalogs};
use safelight_library::deletions::CHANGE_LOCK;
use safelight_library::listing::Listing;
use safelight_library::shoots::{find_shoot, shoots_of};
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Roll, Trash};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::choose::{choose, everything, is_among, pieces_of_taken_back};
use super::document::UndeletionDoc;
use super::error::TrashError;
use super::moved;
use crate::action::Action;
use crate::app::App;

/// Takes a shoot, or some of its files, back from the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Undelete {
    /// The shoot.
    pub shoot: String,
    /// Paths or globs as `trash` lists them; all that is deleted when there are none.
    #[serde(default)]
    pub paths: Vec<String>,
}

impl Action for Undelete {
    type Document = UndeletionDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<UndeletionDoc>, Failure> {
        let (engine, Self { shoot, paths }) = (&app.engine, self);
        rights::studio_only(engine, "restore anything from the trash")?;
        let _one = CHANGE_LOCK.lock().await;
        let (reader, moved) = (Arc::clone(engine), moved::moved(engine).await?);
        let is_named = !paths.is_empty();
        let asked = engine.core.ask(move |node| {
            let joined = node.manifest().joined_away();
            let all = shoots_of(node, &reader.names, |roll| !joined.contains(&roll.roll));
            let mut found = find_shoot(&all, &shoot)?;
            found.deleted.retain(|roll, places| {
                places.retain(|place| is_named || !is_among(&moved, roll, *place));
                !places.is_empty()
            });
            let manifest = node.manifest();
            let stands = found.rolls.iter().any(|roll| manifest.is_shown(roll));
            let deleted = |roll: &Roll| {
                found.deleted.contains_key(&roll.roll) || (roll.files == 0 && manifest.is_trashed(roll))
            };
            let rolls: Vec<Roll> = found.rolls.iter().filter(|roll| deleted(roll)).cloned().collect();
            // What nobody holds anything of is in no trash any more. It is told of where nothing else is left.
            let held: Vec<Roll> =
                rolls.iter().filter(|roll| node.stored_bytes(&roll.roll) > 0).cloned().collect();
            found.rolls = if stands || !held.is_empty() { held } else { rolls };
            let gone = found.rolls.iter().filter(|roll| !can_come_back(node, roll)).map(|roll| roll.roll);
            let gone: BTreeSet<RollId> = gone.collect();
            Ok::<_, Failure>((found, gone))
        });
        let (found, gone) = asked.await??;
        let name = found.name.clone().unwrap_or_default();
        if found.rolls.is_empty() {
            return Err(TrashError::NothingDeleted { shoot: name }.into());
        }
        if found.rolls.iter().all(|roll| gone.contains(&roll.roll)) {
            // Its lists of files may be gone, too.
            return Err(TrashError::Erased { shoot: name }.into());
        }
        let lists = match paths.is_empty() {
            true => local_catalogs(engine, &found.rolls).await?,
            false => wait_for_catalogs(engine, &found.rolls, reporter).await?,
        };
        let (mut chosen, missing) = match paths.is_empty() {
            true => (everything(&found, &lists), Vec::new()),
            false => {
                let rolls: BTreeSet<RollId> = found.rolls.iter().map(|roll| roll.roll).collect();
                let deleted =
                    |roll: &RollId, place| rolls.contains(roll) && is_among(&found.deleted, roll, place);
                let listing = Listing::of(engine, &found, lists).await?;
                choose(&found, &listing, &paths, deleted)?
            }
        };
        missing.iter().for_each(|missing| reporter.notice(missing));
        let gone_files = chosen.give_up(&gone);
        if chosen.places.is_empty() || (chosen.files == 0 && gone_files > 0) {
            return Err(TrashError::Erased { shoot: name }.into());
        }
        let (pieces, places) = (pieces_of_taken_back(&found, &chosen), chosen.only_places());
        let said = engine.core.ask(move |node| node.manifest().undeleting(&places)).await?;
        let piece = |roll| Body::Trash(Trash::new(roll, false, BTreeSet::new()));
        let bodies = said.into_iter().map(Body::Trash).chain(pieces.into_iter().map(piece)).collect();
        engine.core.settle(Event::Say(bodies)).await?;
        let document =
            UndeletionDoc { shoot: found.name, files: chosen.files, bytes: chosen.bytes, gone_files };
        Ok(Outcome::judged(gone_files == 0 && missing.is_empty(), document))
    }
}

/// Whether `roll` and all that it refers to can still be rebuilt from what is known anywhere.
pub(crate) fn can_come_back(node: &Node, roll: &Roll) -> bool {
    let known = |view: safelight_core::place::RollView| {
        view.codings.iter().any(|coding| coding.known_anywhere >= u16::from(coding.k))
    };
    let referred = |id| node.manifest().roll(id).is_some_and(|(roll, _)| known(node.roll_view(roll)));
    known(node.roll_view(roll)) && roll.references.iter().all(referred)
}
