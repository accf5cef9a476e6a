//! `trash`, `delete` and `undelete`. They only publish what is deleted and what is taken back. Each node frees its own
//! shards later, after its quarantine.

pub mod choose;
pub mod contents;
pub mod delete;
pub mod document;
pub mod error;
pub mod moved;
pub mod undelete;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

use crate::browse::listing::Listing;
use crate::commands::Action;
use crate::commands::failure::{Failure, NodeError};
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::shoots::shoots_of;
use crate::commands::trash::contents::TrashContents;
use crate::commands::trash::document::TrashDoc;
use crate::shell::Shell;

/// Lists what is in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ListTrash {}

impl Action for ListTrash {
    type Document = TrashDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, _reporter: &Reporter) -> Result<Outcome<TrashDoc>, Failure> {
        list(shell).await
    }
}

/// One at a time: each reads what is deleted of a roll, and says it anew.
pub static ONE: Mutex<()> = Mutex::const_new(());

/// The command `trash`.
pub async fn list(shell: &Arc<Shell>) -> Result<Outcome<TrashDoc>, Failure> {
    let (reader, moved) = (Arc::clone(shell), moved::moved(shell).await?);
    let told = shell.core.ask(move |node| {
        let contents = contents::contents(node, &reader.names, reader.reading_key.as_ref(), &moved);
        (contents, node.settings().quarantine / 1000, node.braked().is_some())
    });
    let (TrashContents { mut whole, partly }, quarantine_seconds, braked) = told.await?;
    let rolls: Vec<Roll> = partly.iter().map(|partly| partly.roll.clone()).collect();
    let lists = named(shell, &rolls).await?;
    whole.extend(partly.iter().flat_map(|partly| partly.told(lists.get(&partly.roll.roll))));
    Ok(Outcome::done(TrashDoc { trash: whole, quarantine_seconds, braked }))
}

/// The catalogs of these rolls that are here, each file under the name that it has in its shoot.
async fn named(shell: &Arc<Shell>, rolls: &[Roll]) -> Result<BTreeMap<RollId, Catalog>, Failure> {
    let (reader, ids) = (Arc::clone(shell), rolls.iter().map(|roll| roll.roll).collect::<BTreeSet<RollId>>());
    let shoots = shell.core.ask(move |node| {
        shoots_of(node, &reader.names, reader.reading_key.as_ref(), |roll| ids.contains(&roll.roll))
    });
    let mut named = BTreeMap::new();
    for shoot in shoots.await? {
        let listing = Listing::of(shell, &shoot, readable(shell, &shoot.rolls).await?).await?;
        named.extend(listing.into_lists());
    }
    Ok(named)
}

/// The catalogs of these rolls that are here.
pub async fn readable_by_id(
    shell: &Arc<Shell>,
    ids: BTreeSet<RollId>,
) -> Result<BTreeMap<RollId, Catalog>, Failure> {
    let rolls = shell.core.ask(move |node| {
        ids.iter().filter_map(|id| Some(node.manifest().roll(id)?.0.clone())).collect::<Vec<_>>()
    });
    Ok(readable(shell, &rolls.await?).await?.into_iter().collect())
}

/// The catalogs that are here.
pub async fn readable(shell: &Arc<Shell>, rolls: &[Roll]) -> Result<Vec<(RollId, Catalog)>, Failure> {
    let (worker, rolls) = (Arc::clone(shell), rolls.to_vec());
    let read = move || {
        let key = worker.reading_key.as_ref();
        let catalog = |roll: Roll| Some((worker.catalogs.catalog(worker.library, &roll, key?).ok()?, roll));
        rolls.into_iter().filter_map(catalog).map(|(catalog, roll)| (roll.roll, catalog)).collect()
    };
    tokio::task::spawn_blocking(read)
        .await
        .map_err(|error| Failure::from(NodeError::broke_off("listing files", error)))
}
