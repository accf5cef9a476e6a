//! What is on its way to other nodes, and how far it is.

use std::collections::BTreeMap;

use safelight_core::node::Node;
use safelight_library::pending::pending_bytes;
use safelight_net::meter::Sent;
use safelight_proto::id::{NodeId, RollId};

use super::document::TransferDoc;

/// The transfers that `status` lists: to each other node that waits for something.
pub fn transfers(
    node: &Node,
    sent: &BTreeMap<NodeId, Sent>,
    rolls: impl IntoIterator<Item = RollId>,
) -> Vec<TransferDoc> {
    pending_bytes(node, sent, rolls)
        .into_iter()
        .filter(|(peer, _)| *peer != node.id())
        .map(|(peer, left)| {
            let (done, rate) = sent.get(&peer).map_or((0, 0.0), |sent| (sent.bytes, sent.rate));
            TransferDoc {
                peer: peer.to_string(),
                bytes_done: done,
                bytes_total: done + left,
                eta_seconds: (rate > 0.0).then(|| (left as f64 / rate).ceil() as u64),
            }
        })
        .collect()
}
