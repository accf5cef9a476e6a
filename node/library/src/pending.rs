//! Bytes that other nodes still wait for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use safelight_core::event::Shard;
use safelight_core::node::Node;
use safelight_net::meter::Sent;
use safelight_proto::id::{Hash, NodeId, RollId};

/// Bytes of `rolls` that each node still needs, less the parts of unfinished shards that were sent to it:
/// a shard can be gigabytes, and it counts as there only when all of it is.
pub fn pending_bytes(
    node: &Node,
    sent: &BTreeMap<NodeId, Sent>,
    rolls: impl IntoIterator<Item = RollId>,
) -> BTreeMap<NodeId, u64> {
    let rolls: BTreeSet<RollId> = rolls.into_iter().collect();
    let mut left = node.pending(rolls.iter().copied());
    for ((peer, _), part) in
        sent_in_part(node, sent).into_iter().filter(|((_, roll), _)| rolls.contains(roll))
    {
        left.entry(peer).and_modify(|bytes| *bytes = bytes.saturating_sub(part));
    }
    left
}

/// The bytes that went to each node of shards which it still waits for, by roll.
pub(crate) fn sent_in_part(node: &Node, sent: &BTreeMap<NodeId, Sent>) -> BTreeMap<(NodeId, RollId), u64> {
    let mut parts = BTreeMap::new();
    for (peer, (hash, bytes)) in
        sent.iter().flat_map(|(peer, sent)| sent.shards.iter().map(move |shard| (peer, shard)))
    {
        if let Some(shard) = held(node, hash).filter(|shard| waits(node, peer, shard)) {
            *parts.entry((*peer, shard.roll)).or_default() += shard.bytes.min(*bytes);
        }
    }
    parts
}

/// A shard that lies on this node's volumes.
fn held(node: &Node, hash: &Hash) -> Option<Shard> {
    node.ledger().values().find_map(|shards| shards.get(hash).copied())
}

/// Whether a volume of `peer` is to hold the shard, and is not believed to do so.
fn waits(node: &Node, peer: &NodeId, shard: &Shard) -> bool {
    let manifest = node.manifest();
    let Some((layout, _)) =
        manifest.laid_out(&shard.roll).filter(|(layout, _)| layout.coding == shard.coding)
    else {
        return false;
    };
    let Some(volume) = layout.volumes.get(usize::from(shard.index)) else { return false };
    let holdings = manifest.holdings(&shard.roll);
    let there = holdings.get(&shard.coding).and_then(|held| held.get(volume));
    let there = there.is_some_and(|indexes| indexes.contains(&shard.index));
    manifest.host_of(volume) == Some(*peer) && !(there && manifest.believed(&shard.roll, volume))
}

/// Tells whether a transfer goes on, by figures that change while it does.
#[derive(Default)]
pub struct Motion(Option<([u64; 2], Instant)>);

impl Motion {
    /// Pulls that failed are tried again within a minute.
    const PATIENCE: Duration = Duration::from_secs(75);

    pub fn goes_on(&mut self, figures: [u64; 2]) -> bool {
        self.0.take_if(|(last, _)| *last != figures);
        self.0.get_or_insert((figures, Instant::now())).1.elapsed() < Self::PATIENCE
    }
}
