//! `trash`, `delete` and `undelete`. They only publish what is deleted and what is taken back. Each node frees its own
//! shards later, after its quarantine.

pub(crate) mod choose;
mod contents;
pub mod delete;
pub mod document;
pub(crate) mod doubles;
pub mod error;
pub(crate) mod moved;
mod spared;
pub mod undelete;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_engine::Engine;
use safelight_library::catalogs::local_catalogs;
use safelight_library::listing::Listing;
use safelight_library::shoots::shoots_of;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::contents::TrashContents;
use self::document::TrashDoc;
use crate::action::Action;
use crate::app::App;

/// Lists what is in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ListTrash {}

impl Action for ListTrash {
    type Document = TrashDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<TrashDoc>, Failure> {
        let (reader, moved) = (Arc::clone(&app.engine), moved::moved(&app.engine).await?);
        let told = app.engine.core.ask(move |node| {
            let contents = contents::contents(node, &reader.names, &moved);
            (contents, node.settings().quarantine / 1000, node.braked().is_some())
        });
        let (TrashContents { mut whole, partly }, quarantine_seconds, braked) = told.await?;
        let rolls: Vec<Roll> = partly.iter().map(|partly| partly.roll.clone()).collect();
        let lists = named(&app.engine, &rolls).await?;
        whole.extend(partly.iter().flat_map(|partly| partly.told(lists.get(&partly.roll.roll))));
        Ok(Outcome::done(TrashDoc { trash: whole, quarantine_seconds, braked }))
    }
}

/// The catalogs of these rolls that are here, each file under the name that it has in its shoot.
async fn named(engine: &Arc<Engine>, rolls: &[Roll]) -> Result<BTreeMap<RollId, Catalog>, Failure> {
    let (reader, ids) =
        (Arc::clone(engine), rolls.iter().map(|roll| roll.roll).collect::<BTreeSet<RollId>>());
    let shoots = engine.core.ask(move |node| shoots_of(node, &reader.names, |roll| ids.contains(&roll.roll)));
    let mut named = BTreeMap::new();
    for shoot in shoots.await? {
        let listing = Listing::of(engine, &shoot, local_catalogs(engine, &shoot.rolls).await?).await?;
        named.extend(listing.into_lists());
    }
    Ok(named)
}
