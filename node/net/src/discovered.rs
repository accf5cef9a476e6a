//! Nodes that link-local discovery (mDNS) has found. Multicast does not cross routers, so they are in the same building.

use std::collections::BTreeMap;

use libp2p::Multiaddr;
use safelight_proto::id::NodeId;

use crate::address::{Address, ip_of};

/// Discovery is not authenticated, so anybody on the network can add entries.
const MAX_NODES: usize = 1024;
const MAX_ADDRESSES: usize = 32;

#[derive(Default)]
pub(super) struct Discovered(BTreeMap<NodeId, Entry>);

#[derive(Default)]
struct Entry {
    addresses: Vec<Multiaddr>,
    /// The node has disconnected since. An entry lives for six minutes, in which the node may have been carried away.
    is_stale: bool,
}

impl Discovered {
    pub fn add(&mut self, node: NodeId, address: Multiaddr) {
        if self.0.len() >= MAX_NODES && !self.0.contains_key(&node) {
            return;
        }
        let entry = self.0.entry(node).or_default();
        entry.is_stale = false;
        if entry.addresses.len() < MAX_ADDRESSES {
            entry.addresses.push(address);
        }
    }

    pub fn expire(&mut self, node: &NodeId, address: &Multiaddr) {
        let Some(entry) = self.0.get_mut(node) else { return };
        entry.addresses.retain(|other| other != address);
        if entry.addresses.is_empty() {
            self.0.remove(node);
        }
    }

    pub fn on_disconnected(&mut self, node: &NodeId) {
        if let Some(entry) = self.0.get_mut(node) {
            entry.is_stale = true;
        }
    }

    /// Whether `node`, connected over `link`, is on the local network. libp2p renews entries without an event, so after a
    /// reconnection only a local link shows that the entry still holds.
    pub fn is_local(&self, node: &NodeId, link: &Address) -> bool {
        self.0.get(node).is_some_and(|entry| {
            let is_at_found_address = entry.addresses.iter().any(|found| ip_of(found) == ip_of(link.place()));
            !entry.is_stale || !link.is_relayed() && (is_at_found_address || link.is_near())
        })
    }
}
