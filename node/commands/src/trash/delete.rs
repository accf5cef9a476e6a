//! `delete`: photos go to the trash.

use futures::future::join_all;
use safelight_common::notice::terminal;
use safelight_common::units::{counted, sample};
use safelight_core::manifest::trash_whole_roll;
use safelight_folders::tree::{Tree, parent};
use safelight_library::checkout::account::text;
use safelight_library::checkout::contents::lost_to_histories;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::{Checkout, Manner};
use safelight_library::folders::back;
use safelight_library::folders::free::free;
use safelight_library::layout::members_of;
use safelight_proto::journal::Presence;
use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Content, Failure, Outcome, Places, Reporter, notice};
use safelight_core::event::Event;
use safelight_core::safety::{self, Clearance};
use safelight_engine::{Engine, rights};
use safelight_library::catalogs::{self, local_catalogs, wait_for_catalogs};
use safelight_library::deletions::CHANGE_LOCK;
use safelight_library::listing::{Listing, shown};
use safelight_library::shoots::{self, ShootView};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Body;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::choose::{Chosen, choose, is_among, pieces_of_deleted};
use super::document::DeletionDoc;
use super::error::TrashError;
use super::spared::{guests, spare};
use crate::action::Action;
use crate::app::App;
use crate::links::{self, recall};
use crate::takeover::others::recall_deleted;

const MAX_NAMED_COPIES: usize = 10;

/// Puts a shoot, or some of its files, into the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Delete {
    /// The shoot.
    pub shoot: String,
    /// Paths or globs as `files` lists them; all of the shoot when there are none.
    #[serde(default)]
    pub paths: Vec<String>,
    /// Their copies in this computer's working and watched folders go, too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub with_copies: bool,
}

impl Action for Delete {
    type Document = DeletionDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<DeletionDoc>, Failure> {
        let engine = &app.engine;
        rights::studio_only(engine, "delete photos")?;
        let one = CHANGE_LOCK.lock().await;
        let clearance = clear_deletion(engine).await?;
        catalogs::measure_deleted(engine).await?;
        let found = shoots::shoot_of(engine, self.shoot).await?;
        let guests = guests(app, &found, self.paths.is_empty()).await?;
        let mut is_complete = true;
        let (bodies, files, bytes, only) = if self.paths.is_empty() && guests.is_empty() {
            let rolls = found.rolls.clone();
            let records = engine.core.ask(move |node| {
                rolls.iter().map(|roll| Body::Trash(node.manifest().deleting_all(roll))).collect()
            });
            (records.await?, found.files(), found.bytes(), None)
        } else {
            let lists = wait_for_catalogs(engine, &found.rolls, reporter).await?;
            let listing = Listing::of(engine, &found, lists).await?;
            let mut named = None;
            if !self.paths.is_empty() {
                let (chosen, missing) = choose(&found, &listing, &self.paths, shown(&found))?;
                missing.iter().for_each(|missing| reporter.notice(missing));
                is_complete = missing.is_empty();
                named = Some(chosen);
            }
            let (chosen, spared) = spare(&found, &listing, named, &guests)?;
            if let Some(spared) = spared {
                reporter.notice(spared);
                is_complete = false;
            }
            tell_of_earlier_versions(&found, &listing, &chosen, reporter);
            let bodies = deleting(engine, &found, &chosen).await?;
            (bodies, chosen.files, chosen.bytes, Some(Places(chosen.only_places())))
        };
        let is_shown = shown(&found);
        let is_going = |roll: &RollId, place| {
            only.as_ref().map_or_else(|| is_shown(roll, place), |only| only.has(roll, place))
        };
        let lists = local_catalogs(engine, &found.rolls).await?;
        let lines = lists.iter().flat_map(|(roll, list)| {
            (0..).zip(&list.entries).map(move |(place, entry)| (roll, place, entry))
        });
        let contents: Vec<Content> = lines
            .filter(|(roll, place, _)| is_going(roll, *place))
            .map(|(.., entry)| Content::of(entry))
            .collect();
        let name = shoots::title(&found);
        let copies = copies_of(app, &found, is_going).await?;
        let folders = folders_with(app, &copies).await;
        let are_gone = deal_with_copies(&folders, copies, self.with_copies, reporter).await?;
        let document = discard(engine, clearance, found, bodies, (files, bytes)).await?;
        let deleted = contents.iter().map(|content| content.hash).collect();
        let lost = lost_to_histories(engine, contents).await.inspect_err(|failure| {
            reporter.notice(notice!(
                "These files may also be in the history of a folder. That could not be checked: {}",
                failure.message
            ));
        });
        for (folder, files) in lost.unwrap_or_default() {
            reporter.notice(format!(
                "{} also in the history of {folder}. Going back to an earlier day will not bring back \
                 what is deleted.",
                counted(files, "of these files is", "of these files are")
            ));
        }
        drop(one);
        withdraw_from_clients(app, &name, &deleted, reporter).await;
        if !self.with_copies || !are_gone {
            // The next `status` has to count the copies that stay.
            join_all(folders.iter().map(|(folder, _)| folder.shared.catch_up())).await;
        }
        Ok(Outcome::judged(is_complete && are_gone, document))
    }
}

/// Tells the copies of the files that are going. A content that the shoot goes on showing is known by its name. What people
/// have carried to another job is theirs to remove.
async fn copies_of(
    app: &App,
    shoot: &ShootView,
    is_going: impl Fn(&RollId, u32) -> bool,
) -> Result<back::Chosen, Failure> {
    let listing = Listing::of(&app.engine, shoot, Vec::new()).await?;
    let members = members_of(&app.engine, shoot, &listing).await?;
    let (going, staying): (Vec<_>, Vec<_>) = listing
        .files(shown(shoot))
        .partition(|file| file.places.iter().all(|place| is_going(&place.roll, place.number)));
    let going: BTreeSet<_> = going.iter().map(|file| (file.entry().hash, file.latest_path())).collect();
    let staying: BTreeSet<_> = staying.iter().map(|file| file.entry().hash).collect();
    Ok(Arc::new(move |_, item| {
        item.file().is_some_and(|file| {
            file.presence == Presence::There
                && !file.is_guest
                && members.has(file)
                && (!staying.contains(&file.hash) || going.contains(&(file.hash, file.name.clone())))
        })
    }))
}

/// The folders that have some of the `copies`, each with their records.
async fn folders_with(app: &App, copies: &back::Chosen) -> Vec<(Folder, Tree)> {
    let mut all = Vec::new();
    for folder in Folder::all(&app.library) {
        let chosen = Arc::clone(copies);
        let found = folder.with(move |folder| folder.recorded(|path, item| chosen(path, item))).await;
        all.extend(found.ok().filter(|found| !found.is_empty()).map(|found| (folder, found)));
    }
    all
}

/// Removes the copies in folders while the library can still rebuild them, or tells of them. Returns whether all went that were to.
async fn deal_with_copies(
    folders: &[(Folder, Tree)],
    copies: back::Chosen,
    are_to_go: bool,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    let mut checkouts = Vec::new();
    for (folder, found) in folders {
        if are_to_go {
            // Copies on an absent drive could not follow later, so that stops the delete.
            let checkout = Checkout::begin(folder, Manner::Asked, reporter).await.map_err(|failure| {
                Failure::new(notice!("nothing was deleted, because {}", failure.message))
                    .next("try again when that folder is there, or delete without the copies")
            })?;
            checkouts.push((checkout, found));
        } else {
            reporter.notice(notice!(
                "{} in {}, where they count as not backed up. Remove them there, or restore them from the trash \
                 and delete again with {}.",
                counted(found.len() as u64, "copy stays", "copies stay"),
                folder.path,
                terminal("--with-copies", "the option to remove the copies")
            ));
        }
    }
    let mut is_all = true;
    for (checkout, found) in checkouts {
        // A copy may have another name than the library's file. Of many, their folders say more.
        let named =
            found.keys().map(|path| text(if found.len() > MAX_NAMED_COPIES { parent(path) } else { path }));
        let named = Vec::from_iter(BTreeSet::from_iter(named));
        let (files, kept) = free(&checkout, Arc::clone(&copies))
            .await
            .map_or_else(|failure| (0, vec![failure.message.to_string()]), |done| (done.files, done.kept));
        if files > 0 {
            reporter.notice(notice!(
                "Removed from {}: {}, at {}.",
                checkout.mounted.folder.path,
                counted(files, "copy", "copies"),
                sample(&named)
            ));
        }
        is_all &= kept.is_empty();
        if !kept.is_empty() {
            reporter.notice(notice!(
                "Not removed: {}. To try again, undelete and delete once more.",
                sample(&kept)
            ));
        }
    }
    Ok(is_all)
}

/// A name means one version, but whoever deletes the latest may mean the photo.
fn tell_of_earlier_versions(shoot: &ShootView, listing: &Listing, chosen: &Chosen, reporter: &Reporter) {
    let places = chosen.only_places();
    let (going, staying): (Vec<_>, Vec<_>) = listing
        .files(shown(shoot))
        .partition(|file| file.places.iter().any(|place| is_among(&places, &place.roll, place.number)));
    let paths: BTreeSet<&[u8]> = going.iter().map(|file| file.path).collect();
    let earlier = staying.into_iter().filter(|file| file.version_of.is_some_and(|path| paths.contains(path)));
    let names: Vec<String> = earlier.map(|file| file.name).collect();
    if !names.is_empty() {
        reporter.notice(format!(
            "Earlier versions stay in the shoot, and can still be restored or sent. To remove them too, delete {}.",
            sample(&names)
        ));
    }
}

/// The files are deleted whatever comes of this, so a failure is only told.
async fn withdraw_from_clients(app: &App, shoot: &str, deleted: &BTreeSet<Hash>, reporter: &Reporter) {
    let of_others = recall_deleted(app, deleted).await;
    let own = async {
        recall::follow_change(app, reporter).await?;
        for link in links::working(&app.engine).await?.iter().filter(|link| link.shoot == shoot) {
            links::tell_versions_of_deleted(app, link, reporter).await?;
        }
        Ok(())
    };
    if let Err(failure) = own.await.and(of_others) {
        reporter.notice(notice!(
            "If you sent these files to a client, they may still be open at the gateway. Safelight could not \
             check that: {}",
            failure.message
        ));
    }
}

/// The words that delete some files of a shoot.
async fn deleting(engine: &Engine, found: &ShootView, chosen: &Chosen) -> Result<Vec<Body>, Failure> {
    let (pieces, places) = (pieces_of_deleted(found, chosen), chosen.only_places());
    let said = engine.core.ask(move |node| node.manifest().deleting(&places)).await?;
    Ok(said.into_iter().map(Body::Trash).chain(pieces.into_iter().map(trash_whole_roll)).collect())
}

pub async fn clear_deletion(engine: &Engine) -> Result<Clearance, Failure> {
    let health = engine.health();
    let decision =
        engine.core.ask(move |node| safety::clear(node, health, safety::Action::DeleteShoot)).await?;
    Ok(decision.map_err(|_| TrashError::NeedsRestart)?)
}

/// Says `words` that delete so many files, and their bytes, of the shoot that was found.
pub async fn discard(
    engine: &Engine,
    _clearance: Clearance,
    found: ShootView,
    words: Vec<Body>,
    (files, bytes): (u64, u64),
) -> Result<DeletionDoc, Failure> {
    engine.core.settle(Event::Say(words)).await?;
    let rolls: BTreeSet<RollId> =
        found.rolls.iter().flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect();
    let asked = engine.core.ask(move |node| {
        let dead = rolls.iter().filter(|roll| node.is_dead(roll));
        let stored: u64 = dead.map(|roll| node.stored_bytes(roll)).sum();
        (stored, node.settings().quarantine / 1000, node.braked().is_some())
    });
    let (frees_bytes, quarantine_seconds, braked) = asked.await?;
    let (shoot, taken_in_by) = (found.name, None);
    Ok(DeletionDoc { shoot, files, bytes, frees_bytes, quarantine_seconds, braked, taken_in_by })
}
