//! What of a roll is kept, and where it will lie in the new one. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use safelight_proto::catalog::{Catalog, Extent};
use safelight_proto::id::Hash;
use safelight_proto::shard::padded;

/// The new roll as it will be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outline {
    /// Its list of files: that of the old one without what is left out, and with new places for the bytes.
    pub catalog: Catalog,
    /// Bytes of that list.
    pub catalog_bytes: u64,
    /// The stretches of the old roll's plaintext that are kept, in order; they neither touch nor overlap.
    pub stretches: Vec<Range<u64>>,
    pub bytes: u64,
    /// Files that lie in these stretches from their first byte to their last: where, and with what hash. Of others the
    /// seal of every segment has to do.
    pub checks: Vec<(Vec<Range<u64>>, Hash)>,
}

impl Outline {
    /// What is kept of a roll with that list of files; nothing where that cannot be.
    pub fn new(catalog: Catalog, left_out: &BTreeSet<u32>) -> Option<Self> {
        let stretches = stretches(&catalog, |place| !left_out.contains(&place));
        let mut starts = BTreeMap::new();
        let mut bytes = 0;
        for stretch in &stretches {
            starts.insert(stretch.start, bytes);
            bytes += stretch.end - stretch.start;
        }
        let own = |extent: &Extent| extent.roll.is_none();
        let moved = |extent: &Extent| -> Option<Extent> {
            let (start, new) = starts.range(..=extent.offset).next_back()?;
            Some(Extent { roll: None, offset: new + (extent.offset - start), len: extent.len })
        };
        let (mut checks, mut catalog) = (BTreeMap::new(), catalog.without(left_out));
        for entry in &mut catalog.entries {
            let parts: Vec<Range<u64>> = entry.extents.iter().map(Extent::range).collect();
            let in_order = parts.windows(2).all(|pair| pair[0].end <= pair[1].start);
            if in_order && !parts.is_empty() && entry.extents.iter().all(own) {
                let key: Vec<(u64, u64)> = parts.iter().map(|part| (part.start, part.end)).collect();
                checks.insert(key, (parts, entry.hash));
            }
            for extent in
                entry.extents.iter_mut().chain(&mut entry.details.thumbnail).filter(|extent| own(extent))
            {
                *extent = moved(extent)?;
            }
        }
        let catalog_bytes = catalog.to_plain(padded(bytes)).ok()?.len() as u64;
        let checks = checks.into_values().collect();
        Some(Self { catalog, catalog_bytes, stretches, bytes, checks })
    }
}

/// Bytes in the roll's own data that the files at these places take.
pub fn bytes(catalog: &Catalog, places: impl Fn(u32) -> bool) -> u64 {
    stretches(catalog, places).into_iter().map(|stretch| stretch.end - stretch.start).sum()
}

/// Where the files at these places, and their thumbnails, lie in the roll's own data, what touches or overlaps taken together.
fn stretches(catalog: &Catalog, places: impl Fn(u32) -> bool) -> Vec<Range<u64>> {
    let entries = (0u32..).zip(&catalog.entries).filter(|(place, _)| places(*place));
    let own = entries.flat_map(|(_, entry)| entry.extents.iter().chain(&entry.details.thumbnail));
    let own = own.filter(|extent| extent.roll.is_none());
    let mut all: Vec<Range<u64>> = own.map(Extent::range).collect();
    all.sort_by_key(|range| (range.start, range.end));
    let mut stretches: Vec<Range<u64>> = Vec::new();
    for range in all {
        match stretches.last_mut().filter(|last| range.start <= last.end) {
            Some(last) => last.end = last.end.max(range.end),
            None => stretches.push(range),
        }
    }
    stretches
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use safelight_proto::catalog::Entry;
    use safelight_proto::id::{RollId, ShootId};

    use super::*;

    const OTHER: RollId = RollId([9; 32]);

    fn entry(extents: &[(bool, u64, u64)]) -> Entry {
        let extent = |(own, offset, len): &(bool, u64, u64)| Extent {
            roll: (!own).then_some(OTHER),
            offset: *offset,
            len: *len,
        };
        let extents: Vec<Extent> = extents.iter().map(extent).collect();
        Entry {
            path: "a".into(),
            raw_path: None,
            bytes: extents.iter().map(|extent| extent.len).sum(),
            hash: Hash([1; 32]),
            head: [2; 16],
            details: Default::default(),
            modified_ns: Some(3),
            rights: Some(0o640),
            extents,
        }
    }

    fn catalog(entries: Vec<Entry>) -> Catalog {
        Catalog {
            shoot: ShootId([1; 16]),
            shoot_name: "Smith".into(),
            ingested_ms: 7,
            entries,
            repeats: vec![],
            journal: Vec::new(),
        }
    }

    /// The bytes of a roll and of another, made up so that every one tells where it is from.
    fn byte(own: bool, at: u64) -> u64 {
        at * 2 + u64::from(own)
    }

    fn content(entry: &Entry, own: impl Fn(u64) -> u64) -> Vec<u64> {
        let bytes = |extent: &Extent| {
            let at = |at| if extent.roll.is_none() { own(at) } else { byte(false, at) };
            extent.range().map(at).collect::<Vec<u64>>()
        };
        entry.extents.iter().flat_map(bytes).collect()
    }

    proptest! {
        /// Every file that is kept has the bytes that it had and all else that is known of it; and nothing else is kept.
        #[test]
        fn kept_files_stay_what_they_were(
            files in prop::collection::vec(prop::collection::vec((any::<bool>(), 0u64..200, 1u64..40), 0..4), 1..12),
            left_out in prop::collection::btree_set(0u32..12, 0..12),
        ) {
            let old = catalog(files.iter().map(|extents| entry(extents)).collect());
            let outline = Outline::new(old.clone(), &left_out).expect("in bounds");
            let stream: Vec<u64> = outline.stretches.iter().cloned().flatten().map(|at| byte(true, at)).collect();
            prop_assert_eq!(stream.len() as u64, outline.bytes);
            let kept: Vec<&Entry> = (0u32..).zip(&old.entries).filter(|(p, _)| !left_out.contains(p)).map(|(_, e)| e).collect();
            prop_assert_eq!(outline.catalog.entries.len(), kept.len());
            for (new, old) in outline.catalog.entries.iter().zip(kept) {
                prop_assert_eq!(content(new, |at| stream[at as usize]), content(old, |at| byte(true, at)));
                prop_assert_eq!(&Entry { extents: old.extents.clone(), ..new.clone() }, old);
            }
            let wanted: BTreeSet<u64> = (0u32..).zip(&old.entries).filter(|(p, _)| !left_out.contains(p))
                .flat_map(|(_, e)| e.extents.iter().filter(|x| x.roll.is_none()).flat_map(Extent::range)).collect();
            prop_assert_eq!(wanted.len() as u64, outline.bytes);
            prop_assert!(outline.stretches.windows(2).all(|pair| pair[0].end < pair[1].start));
        }
    }

    #[test]
    fn thumbnails_move_with_their_photos() {
        let at = |offset| Some(Extent { roll: None, offset, len: 3 });
        let mut files = vec![entry(&[(true, 0, 10)]), entry(&[(true, 10, 10)])];
        (files[0].details.thumbnail, files[1].details.thumbnail) = (at(20), at(23));
        let outline = Outline::new(catalog(files), &[0].into()).expect("in bounds");
        assert_eq!(outline.stretches, [10..20, 23..26]);
        assert_eq!(outline.catalog.entries[0].details.thumbnail, at(10));
    }

    #[test]
    fn files_are_checked_where_they_lie_in_one_roll_in_order() {
        let files = [
            entry(&[(true, 0, 10)]),
            entry(&[(true, 0, 10)]),
            entry(&[(false, 0, 10), (true, 20, 5)]),
            entry(&[(true, 40, 5), (true, 30, 5)]),
            entry(&[(true, 50, 5), (true, 60, 5)]),
            entry(&[]),
        ];
        let outline = Outline::new(catalog(files.to_vec()), &BTreeSet::new()).expect("in bounds");
        let ends =
            |parts: Vec<Range<u64>>| parts.iter().map(|part| (part.start, part.end)).collect::<Vec<_>>();
        let checked: Vec<Vec<(u64, u64)>> =
            outline.checks.into_iter().map(|(parts, _)| ends(parts)).collect();
        assert_eq!(checked, [vec![(0, 10)], vec![(50, 55), (60, 65)]]);
        assert_eq!(
            bytes(&catalog(files.to_vec()), |place| place < 2),
            10,
            "one picture twice takes its room once"
        );
    }
}
