//! What was used last, kept in memory within a bound.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;

/// Values that weigh `MOST` together. What somebody still uses stays beyond that: to forget it would free nothing.
pub struct Recent<K, V, const MOST: usize>(Mutex<VecDeque<(K, Arc<V>, usize)>>);

impl<K, V, const MOST: usize> Default for Recent<K, V, MOST> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: PartialEq, V, const MOST: usize> Recent<K, V, MOST> {
    /// Nothing weighs less, so that the list stays short.
    const LEAST: usize = MOST / 64;

    pub fn get(&self, key: &K) -> Option<Arc<V>> {
        let mut kept = self.0.lock();
        let at = kept.iter().position(|(known, ..)| known == key)?;
        let found = kept.remove(at)?;
        let value = Arc::clone(&found.1);
        kept.push_front(found);
        Some(value)
    }

    pub fn clear(&self) {
        self.0.lock().clear();
    }

    pub fn put(&self, key: K, value: V, weight: usize) -> Arc<V> {
        let (value, mut total) = (Arc::new(value), 0);
        let mut kept = self.0.lock();
        kept.retain(|(known, ..)| *known != key);
        kept.push_front((key, Arc::clone(&value), weight.max(Self::LEAST)));
        kept.retain(|(_, value, weight)| {
            total += weight;
            total <= MOST || Arc::strong_count(value) > 1
        });
        value
    }
}
