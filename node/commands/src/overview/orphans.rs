//! Buckets that left the library with the computer that tended them. Their records count no longer, so the studio that removed it
//! remembers them.

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Step, notice, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use serde::{Deserialize, Serialize};

use crate::withdrawn::change_document;

const KEY: &str = "orphaned-buckets";

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Orphan {
    name: String,
    address: String,
    /// Ids of the nodes that had run it. The record of an earlier one may count again, though it runs no more.
    former_nodes: Vec<String>,
    /// Earlier versions need it to read the document.
    since_ms: u64,
}

/// Notes the buckets that go with `removed`, before its removal. Forgets a bucket that is removed itself.
pub(crate) async fn note_removal(engine: &Engine, removed: NodeId) -> Result<(), Failure> {
    let asked = engine.core.ask(move |node| {
        let own = node.manifest().each_volume().filter(|(host, _)| *host == removed);
        let given_up = own.filter_map(|(_, info)| Some(info.bucket.as_ref()?.address.clone()));
        (orphans_of(node, &removed), Vec::from_iter(given_up))
    });
    let (new, mut outdated) = asked.await?;
    outdated.extend(new.iter().map(|orphan| orphan.address.clone()));
    let change = move |all: &mut Vec<Orphan>| {
        all.retain(|orphan| !outdated.contains(&orphan.address));
        all.extend(new);
    };
    with_store(engine, move |store| change_document(store, KEY, change)).await
}

fn orphans_of(node: &Node, tender: &NodeId) -> Vec<Orphan> {
    let manifest = node.manifest();
    let orphans = manifest.each_volume().filter_map(|(host, info)| {
        let bucket = info.bucket.as_ref().filter(|bucket| bucket.tender == *tender)?;
        (!node.is_leaving(&info.volume) || node.is_missed(&info.volume)).then(|| Orphan {
            name: node.name_of(&host),
            address: bucket.address.clone(),
            former_nodes: manifest.volume_claimants(info.volume).map(|id| id.to_string()).collect(),
            since_ms: wall_millis(),
        })
    });
    orphans.collect()
}

/// The orphans that have not been added again.
async fn current(engine: &Engine) -> Result<Vec<Orphan>, Failure> {
    let mut orphans: Vec<Orphan> = engine.store.document(KEY);
    if orphans.is_empty() {
        return Ok(orphans);
    }
    let asked = engine.core.ask(move |node| {
        let is_back = |orphan: &Orphan| {
            node.manifest().each_volume().any(|(host, info)| {
                info.bucket.as_ref().is_some_and(|bucket| bucket.address == orphan.address)
                    && !orphan.former_nodes.contains(&host.to_string())
            })
        };
        orphans.retain(|orphan| !is_back(orphan));
        orphans
    });
    Ok(asked.await?)
}

/// Forgets the orphans with this name, because their owner gives them up. Returns whether there were any.
pub(crate) async fn give_up(engine: &Engine, name: &str) -> Result<bool, Failure> {
    let mut named = current(engine).await?;
    named.retain(|orphan| normal_name(&orphan.name) == normal_name(name));
    if named.is_empty() {
        return Ok(false);
    }
    let change = move |all: &mut Vec<Orphan>| all.retain(|orphan| !named.contains(orphan));
    with_store(engine, move |store| change_document(store, KEY, change)).await?;
    Ok(true)
}

/// One warning for each orphan that was neither added again nor given up.
pub(crate) async fn warnings(engine: &Engine) -> Result<Vec<Notice>, Failure> {
    let warning = |Orphan { name, address, .. }| {
        notice!(
            "bucket-orphaned",
            "The computer that managed the bucket {} was removed. The bucket may hold the only copy of some \
             work, so do not delete it. Add it again: {}. If it is gone for good, report it as lost: {}",
            public(&plain(&name)),
            Step::TakeBucket { address },
            Step::LostNode { node: name.clone() }
        )
    };
    Ok(current(engine).await?.into_iter().map(warning).collect())
}
