//! The room that files take in their rolls, where they may share bytes. Pure.

use std::ops::Range;

use safelight_proto::catalog::{Entry, Extent};
use safelight_proto::id::RollId;

/// Those of a file and its thumbnail.
pub fn extents_of(entry: &Entry) -> impl Iterator<Item = &Extent> {
    entry.extents.iter().chain(&entry.details.thumbnail)
}

/// Where extents lie, sorted, with what touches or overlaps taken together.
pub fn stretches(extents: impl Iterator<Item = Extent>) -> Vec<(Option<RollId>, Range<u64>)> {
    let mut all: Vec<_> = extents.map(|extent| (extent.roll, extent.range())).collect();
    all.sort_by_key(|(roll, range)| (*roll, range.start));
    all.dedup_by(|(roll, range), (last_roll, last)| {
        let touches = roll == last_roll && range.start <= last.end;
        if touches {
            last.end = last.end.max(range.end);
        }
        touches
    });
    all
}

/// Bytes that extents take, each counted once.
pub fn covered_bytes(extents: impl Iterator<Item = Extent>) -> u64 {
    stretches(extents).into_iter().map(|(_, stretch)| stretch.end - stretch.start).sum()
}
