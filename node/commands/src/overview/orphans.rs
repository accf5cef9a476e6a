//! Buckets that left the library with the computer that tended them. Their records count no longer, so the studio that removed it
//! remembers them.

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Step, notice, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_library::store::with_store;
use safelight_proto::id::NodeId;
use safelight_store::Store;
use serde::{Deserialize, Serialize};

use super::buckets::BucketDoc;
use crate::withdrawn::change_document;

const KEY: &str = "orphaned-buckets";
/// The reminder ends after 30 days, since the owner may not want the bucket back.
const SHOWN_MS: u64 = 30 * 24 * 3600 * 1000;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Orphan {
    name: String,
    address: String,
    /// Ids of the nodes that had run it. The record of an earlier one may count again, though it runs no more.
    former_nodes: Vec<String>,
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

/// One warning for each that is not among the library's `buckets` again.
pub(crate) fn warnings(store: &Store, buckets: &[BucketDoc]) -> Vec<Notice> {
    let is_back = |orphan: &Orphan| {
        buckets
            .iter()
            .any(|bucket| bucket.address == orphan.address && !orphan.former_nodes.contains(&bucket.node))
    };
    let mut orphans: Vec<Orphan> = store.document(KEY);
    orphans.retain(|orphan| wall_millis().saturating_sub(orphan.since_ms) < SHOWN_MS && !is_back(orphan));
    let warning = |Orphan { name, address, .. }| {
        notice!(
            "bucket-orphaned",
            "The computer that looked after the bucket {} was removed. The bucket may hold work that is nowhere else, so do not \
             delete it. Add it again: {}",
            public(&plain(&name)),
            Step::TakeBucket { address }
        )
    };
    orphans.into_iter().map(warning).collect()
}
