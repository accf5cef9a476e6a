//! Where other nodes are found beyond what they say themselves: from the invite, or by a person's word.

use std::sync::Arc;

use parking_lot::RwLock;
use safelight_net::Address;
use safelight_proto::id::NodeId;
use safelight_proto::limit;
use safelight_store::{Store, StoreError};

pub struct Hints {
    store: Arc<Store>,
    known: RwLock<Vec<Address>>,
}

impl Hints {
    /// What the home remembers.
    pub fn new(store: Arc<Store>, known: &[String]) -> Self {
        let known = known.iter().filter_map(|text| text.parse().ok()).collect();
        Self { store, known: RwLock::new(known) }
    }

    pub fn of(&self, node: &NodeId) -> Vec<Address> {
        let known = self.known.read();
        known.iter().filter(|address| address.node() == *node).cloned().collect()
    }

    /// Remembers where a node is, for good, in place of what was remembered of it. Blocks for the disk.
    pub fn remember(&self, node: NodeId, addresses: &[Address]) -> Result<(), StoreError> {
        let mut known = self.known.write();
        let others = known.iter().filter(|address| address.node() != node);
        let new: Vec<Address> = addresses.iter().chain(others).take(limit::ADDRESSES).cloned().collect();
        self.store.set_hints(&new.iter().map(ToString::to_string).collect::<Vec<_>>())?;
        *known = new;
        Ok(())
    }
}
