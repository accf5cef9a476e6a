//! A set of places in a catalog, kept as ranges: a roll may have tens of thousands of files, and most share one fate.

use std::ops::Range;

/// Ascending ranges that are neither empty nor adjacent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Places(Vec<Range<u32>>);

impl Places {
    /// Adds places that come after all others.
    pub(super) fn push(&mut self, places: Range<u32>) {
        match self.0.last_mut() {
            Some(last) if last.end == places.start => last.end = places.end,
            _ => self.0.push(places),
        }
    }

    pub fn contains(&self, place: &u32) -> bool {
        self.0
            .get(self.0.partition_point(|range| range.end <= *place))
            .is_some_and(|range| range.contains(place))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.0.iter().map(|range| range.len()).sum()
    }

    pub fn iter(&self) -> impl Iterator<Item = u32> {
        self.0.iter().cloned().flatten()
    }
}
