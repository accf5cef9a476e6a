//! The transfers under way on one node, as far as they bear on each other.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use safelight_core::event::Want;
use safelight_proto::id::{NodeId, RollId};
use tokio::sync::OwnedMutexGuard;
use tokio_util::sync::CancellationToken;

/// Each entry lasts for as long as somebody holds its value.
type Live<K, V> = BTreeMap<K, Weak<V>>;

#[derive(Default)]
pub struct Transfers {
    pulls: Mutex<Live<Want, CancellationToken>>,
    sends: Mutex<Live<(RollId, NodeId), ()>>,
    remakes: Mutex<Live<RollId, tokio::sync::Mutex<()>>>,
}

impl Transfers {
    /// Returns the token that [`Self::stop_pull`] cancels.
    pub(crate) fn begin_pull(&self, want: Want) -> Arc<CancellationToken> {
        join(&mut self.pulls.lock(), want)
    }

    pub(crate) fn stop_pull(&self, want: &Want) {
        self.pulls.lock().remove(want).and_then(|stop| stop.upgrade()).inspect(|stop| stop.cancel());
    }

    /// Notes that `roll` is being sent `to` a node, unless one of its `feeders` is getting it and that node is not.
    pub(crate) fn begin_send(&self, roll: RollId, to: NodeId, feeders: &[NodeId]) -> Option<Arc<()>> {
        let mut sends = self.sends.lock();
        let gets_it = |node: &NodeId| sends.get(&(roll, *node)).is_some_and(|send| send.strong_count() > 0);
        (gets_it(&to) || !feeders.iter().any(gets_it)).then(|| join(&mut sends, (roll, to)))
    }

    pub fn is_remaking(&self) -> bool {
        self.remakes.lock().values().any(|lock| lock.strong_count() > 0)
    }

    /// Waits until no other shards of `roll` are being made. Whoever comes second reads what the first has downloaded.
    pub async fn remaking(&self, roll: RollId) -> OwnedMutexGuard<()> {
        let lock = join(&mut self.remakes.lock(), roll);
        lock.lock_owned().await
    }
}

fn join<K: Ord, V: Default>(live: &mut Live<K, V>, key: K) -> Arc<V> {
    live.retain(|_, value| value.strong_count() > 0);
    let value = live.get(&key).and_then(Weak::upgrade).unwrap_or_default();
    live.insert(key, Arc::downgrade(&value));
    value
}
