//! Change notification between the owner of some state and those who wait for it.

use tokio::sync::watch;

/// Counts the changes of some state, and wakes its subscribers. Clones are the same signal.
#[derive(Debug, Clone, Default)]
pub struct Signal(watch::Sender<u64>);

impl Signal {
    /// Call it after the change. Never blocks.
    pub fn raise(&self) {
        self.0.send_modify(|count| *count += 1);
    }

    /// How often it was raised.
    pub fn count(&self) -> u64 {
        *self.0.borrow()
    }

    /// Subscribe before reading the state, so that no change falls in between.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.0.subscribe()
    }
}
