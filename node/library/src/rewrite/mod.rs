//! Writes a new list of files for bytes that are stored already.

pub(crate) mod relink;

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::seal::ReadingPublic;
use safelight_engine::Engine;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::limit::REFERENCES;
use safelight_proto::record::{Replaced, Roll};
use tokio::runtime::Handle;

use crate::deletions::pending::MoveError;
use crate::index;
use crate::ingest::place::{PlacementContext, Size};
use crate::ingest::stream::Stream;
use crate::ingest::{Shoot, new_rng};

/// Makes a roll that is a list and nothing else.
pub async fn store_list(
    engine: &Arc<Engine>,
    shoot: &Shoot,
    list: Catalog,
    replaces: Option<Replaced>,
) -> Result<RollId, Failure> {
    let unstored = |reason: String| MoveError::ListNotStored { reason };
    if list.references().len() > REFERENCES {
        return Err(unstored(
            "these files come from too many imports to move at once. Move them in smaller groups".into(),
        )
        .into());
    }
    let size = Size {
        data: 0,
        catalog: list.to_plain(0).map_err(|error| Failure::caused(error, unstored))?.len() as u64,
    };
    let ground =
        PlacementContext::now(engine, shoot.rule, &BTreeSet::new()).await?.beside(engine, shoot.id).await?;
    let placement = ground.place(size, 0).map_err(|error| Failure::caused(error, unstored))?;
    let (engine, shoot, runtime) = (Arc::clone(engine), shoot.clone(), Handle::current());
    blocking(move || {
        let mut written =
            Stream::start(&engine, &shoot, placement, &mut new_rng()?)?.finish(&shoot, &list, &runtime)?;
        written.roll.replaces = replaces;
        runtime.block_on(written.record(&engine))?;
        if list.journal.is_empty() {
            index::enter(&engine, written.roll.roll, written.roll.catalog_hash, &list.entries);
        }
        Ok(written.roll.roll)
    })
    .await
}

/// The shoot of `old`, for a roll that replaces it.
pub async fn shoot_for_replacement(engine: &Engine, old: &Roll, list: &Catalog) -> Result<Shoot, Failure> {
    let roll = old.clone();
    let asked = engine
        .core
        .ask(move |node| (node.rule_of(&roll), node.manifest().members().reading_public().copied()));
    let (rule, reader) = asked.await?;
    let reader = ReadingPublic(reader.ok_or_else(|| Failure::new("the library's public key is not known"))?);
    let (name, sealed_name) = (list.shoot_name.clone(), old.shoot_name.clone());
    Ok(Shoot { id: old.shoot, name, sealed_name, rule, reader, archive_rank: 0 })
}
