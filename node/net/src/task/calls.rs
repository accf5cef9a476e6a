//! Connections to whoever answers at an address: a newcomer that cannot get through to this node, and waits to be called.

use std::collections::BTreeSet;

use libp2p::Multiaddr;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::swarm::{self, ConnectionId};
use safelight_proto::id::NodeId;
use tokio::sync::oneshot;

use super::{Task, explain};
use crate::handle::DialError;

/// Ways to one address that are tried at once.
pub(super) struct Call {
    under_way: BTreeSet<ConnectionId>,
    reasons: Vec<String>,
    done: oneshot::Sender<Result<NodeId, DialError>>,
}

impl Task {
    pub(super) fn call(&mut self, places: Vec<Multiaddr>, done: oneshot::Sender<Result<NodeId, DialError>>) {
        let mut call = Call { under_way: BTreeSet::new(), reasons: Vec::new(), done };
        for place in places {
            let options = DialOpts::unknown_peer_id().address(place).build();
            let id = options.connection_id();
            match self.swarm.dial(options) {
                Ok(()) => drop(call.under_way.insert(id)),
                Err(error) => call.reasons.push(explain(&error).to_string()),
            }
        }
        self.calls.push(call);
        self.end_failed_calls();
    }

    /// Somebody answers.
    pub(super) fn on_call_answered(&mut self, id: ConnectionId, node: NodeId) {
        if let Some(at) = self.calls.iter().position(|call| call.under_way.contains(&id)) {
            // Whoever called may have stopped waiting.
            let _ = self.calls.swap_remove(at).done.send(Ok(node));
        }
    }

    pub(super) fn on_call_failed(&mut self, id: ConnectionId, error: &swarm::DialError) {
        if let Some(call) = self.calls.iter_mut().find(|call| call.under_way.contains(&id)) {
            call.under_way.remove(&id);
            match explain(error) {
                DialError::Unreachable { reasons } => call.reasons.extend(reasons),
                other => call.reasons.push(other.to_string()),
            }
        }
        self.end_failed_calls();
    }

    fn end_failed_calls(&mut self) {
        for call in self.calls.extract_if(.., |call| call.under_way.is_empty()) {
            let _ = call.done.send(Err(DialError::Unreachable { reasons: call.reasons }));
        }
    }
}
