//! Which connected nodes are silent: they should have answered a ping by now, and nothing came from them.
//!
//! It takes a while until a connection counts as dead, for on a busy line answers come late. Whoever can go elsewhere need
//! not wait for that.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use safelight_proto::id::NodeId;
use tokio::time::Instant;

use crate::limits::Patience;

/// How often a wait is looked at.
pub(super) const GLANCE: Duration = Duration::from_millis(500);

/// What was heard of the connected nodes.
#[derive(Clone)]
pub(super) struct HeardPeers {
    patience: Patience,
    /// They last as long as a connection or a stream has them.
    nodes: Arc<Mutex<BTreeMap<NodeId, Weak<HeardPeer>>>>,
}

/// What was heard of one node.
#[derive(Debug)]
pub(super) struct HeardPeer {
    patience: Patience,
    last: Mutex<Last>,
}

#[derive(Debug, Clone, Copy)]
struct Last {
    heard: Instant,
    /// What the last answered ping took: long on a busy line.
    round_trip: Duration,
}

impl HeardPeers {
    pub fn new(patience: Patience) -> Self {
        Self { patience, nodes: Arc::default() }
    }

    /// The sign of a node.
    pub fn of(&self, node: &NodeId) -> Arc<HeardPeer> {
        let mut nodes = self.nodes.lock();
        if let Some(sign) = nodes.get(node).and_then(Weak::upgrade) {
            return sign;
        }
        nodes.retain(|_, sign| sign.strong_count() > 0);
        let sign = Arc::new(HeardPeer::new(self.patience));
        nodes.insert(*node, Arc::downgrade(&sign));
        sign
    }

    /// Whether the node is connected and silent.
    pub fn is_silent(&self, node: &NodeId) -> bool {
        self.silent_for(node).is_some()
    }

    /// The time since the node was last heard, if it is connected and silent.
    pub fn silent_for(&self, node: &NodeId) -> Option<Duration> {
        self.nodes.lock().get(node).and_then(Weak::upgrade)?.silent_for()
    }

    /// Returns when the node is connected and silent.
    pub async fn silence(&self, node: &NodeId) {
        while !self.is_silent(node) {
            tokio::time::sleep(GLANCE).await;
        }
    }
}

impl HeardPeer {
    fn new(patience: Patience) -> Self {
        let last = Last { heard: Instant::now(), round_trip: Duration::ZERO };
        Self { patience, last: Mutex::new(last) }
    }

    /// Something came from the node.
    pub fn heard(&self) {
        self.last.lock().heard = Instant::now();
    }

    /// The node answered a ping.
    pub fn answered(&self, round_trip: Duration) {
        *self.last.lock() = Last { heard: Instant::now(), round_trip };
    }

    pub fn is_silent(&self) -> bool {
        self.silent_for().is_some()
    }

    /// The time since the node was last heard, if an answer is overdue.
    pub fn silent_for(&self) -> Option<Duration> {
        let Last { heard, round_trip } = *self.last.lock();
        Some(heard.elapsed())
            .filter(|silence| *silence > self.patience.ping + self.patience.answer + 2 * round_trip)
    }
}

#[cfg(test)]
mod tests {
    use super::super::limits::TIMEOUTS;
    use super::*;

    const NODE: NodeId = NodeId([1; 32]);

    #[tokio::test(start_paused = true)]
    async fn a_node_is_silent_until_it_is_heard_again_or_gone() {
        let signs = HeardPeers::new(TIMEOUTS);
        assert!(!signs.is_silent(&NODE), "nobody is connected");
        let sign = signs.of(&NODE);
        tokio::time::sleep(TIMEOUTS.ping).await;
        assert!(!signs.is_silent(&NODE), "the next answer is just due");
        signs.silence(&NODE).await;
        sign.heard();
        assert!(!signs.is_silent(&NODE));
        signs.silence(&NODE).await;
        drop(sign);
        assert!(!signs.is_silent(&NODE), "its last connection is gone");
    }

    #[tokio::test(start_paused = true)]
    async fn on_a_busy_line_answers_may_take_longer() {
        let signs = HeardPeers::new(TIMEOUTS);
        let sign = signs.of(&NODE);
        sign.answered(TIMEOUTS.answer * 3);
        tokio::time::sleep(TIMEOUTS.ping + TIMEOUTS.answer * 3).await;
        assert!(!sign.is_silent());
        sign.answered(Duration::ZERO);
        tokio::time::sleep(TIMEOUTS.ping + TIMEOUTS.answer * 3).await;
        assert!(sign.is_silent());
    }
}
