//! Where the nodes of a cluster listen.

use serde_json::Value;

use super::Cluster;
use crate::words;

impl Cluster {
    /// An address of a node, as `nodes` on that node lists it.
    #[track_caller]
    pub fn address(&self, node: &str) -> String {
        self.own_entry(node)["addresses"][0].as_str().expect("an address").to_owned()
    }

    #[track_caller]
    fn own_entry(&self, node: &str) -> Value {
        let nodes = self.ask(node, &words!["nodes"]).done();
        let own = nodes["nodes"].as_array().expect("nodes").iter().find(|n| n["name"] == node);
        own.expect("its own entry").clone()
    }

    /// Tells `other` the port that `node` has since it was started again.
    #[track_caller]
    pub fn introduce(&self, node: &str, other: &str) {
        let own = self.own_entry(node);
        let port =
            own["addresses"][0].as_str().and_then(|address| address.split('/').nth(4)).expect("a port");
        // By id, since `other` learns the name only at its first sync, and `node` may have stopped before that.
        let id = own["id"].as_str().expect("an id");
        self.ask(other, &words!["nodes", "address", id, format!("127.0.0.1:{port}")]).done();
    }
}
