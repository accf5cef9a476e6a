//! Renaming a shoot by one line in the journal, whatever its size. Lists of files stay as they are.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::Failure;
use safelight_engine::Engine;
use safelight_engine::names::Renamed;
use safelight_proto::id::ShootId;
use safelight_proto::journal::Item;

use super::Log;
use crate::shoots::{load_names, rolls_named};

/// Former names that are remembered of a shoot.
const MAX_FORMER: usize = 16;

/// Gives all that the shoot `from` has, its trash included, another name. Both are normal names.
pub async fn rename(engine: &Arc<Engine>, from: &str, into: &str) -> Result<(), Failure> {
    let (asked, name) = (Arc::clone(engine), from.to_owned());
    let ids = engine
        .core
        .ask(move |node| rolls_named(node, &asked, &name).map(|roll| roll.shoot).collect())
        .await?;
    record(engine, ids, from, into).await
}

async fn record(engine: &Arc<Engine>, ids: BTreeSet<ShootId>, from: &str, into: &str) -> Result<(), Failure> {
    let now_ms = engine.core.ask(|node| node.last_timestamp().millis()).await?;
    let change = |shoot: ShootId| {
        let (at_ms, mut former) =
            engine.names.renamed(shoot).map_or((0, Vec::new()), |old| (old.at_ms, old.former));
        former.push(from.to_owned());
        former.drain(..former.len().saturating_sub(MAX_FORMER));
        let new = Renamed { at_ms: now_ms.max(at_ms.saturating_add(1)), name: into.to_owned(), former };
        (shoot.0.to_vec(), Some(Item::Value(serde_json::to_vec(&new).expect("a name is plain JSON"))))
    };
    let changes = ids.into_iter().map(change).collect();
    Log::NAMES.record(engine, Some(Vec::new()), |_| changes).await?;
    Ok(load_names(engine).await.map(drop)?)
}

/// Puts other studios' new names to work. What this computer took in under an old name before it heard of them follows.
pub(super) async fn follow(engine: &Arc<Engine>) -> Result<(), Failure> {
    let news = load_names(engine).await?;
    let moves: BTreeSet<_> =
        news.iter().filter_map(|(_, new)| Some((new.at_ms, new.former.last()?, &new.name))).collect();
    for (_, from, into) in moves {
        let (asked, name) = (Arc::clone(engine), from.clone());
        let own = engine.core.ask(move |node| {
            let own = rolls_named(node, &asked, &name)
                .filter(|roll| node.manifest().taken_in_by(&roll.roll) == Some(asked.me));
            own.map(|roll| roll.shoot)
                .filter(|shoot| asked.names.renamed(*shoot).is_none())
                .collect::<BTreeSet<_>>()
        });
        let own = own.await?;
        if !own.is_empty() {
            record(engine, own, from, into).await?;
        }
    }
    Ok(())
}
