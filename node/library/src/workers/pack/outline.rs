//! What of a roll is kept, and where it will lie in the new one. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use safelight_proto::catalog::Catalog;
use safelight_proto::catalog::Entry;
use safelight_proto::id::Hash;
use safelight_proto::id::RollId;
use safelight_proto::shard::padded;

use crate::extents::{covered_bytes, extents_of, stretches};

/// The new roll as it will be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outline {
    /// Its list of files, with new places for the bytes that are copied.
    pub catalog: Catalog,
    /// Bytes of that list.
    pub catalog_bytes: u64,
    /// What is copied, in the order in which it will lie.
    pub sources: BTreeMap<RollId, Kept>,
    pub bytes: u64,
}

/// What is kept of one roll.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Kept {
    /// Stretches of its plaintext, in order; they neither touch nor overlap.
    pub stretches: Vec<Range<u64>>,
    /// Files that lie in these stretches as they are, from their first byte to their last: where, and with what hash. Of others the
    /// seal of every segment has to do.
    pub checks: BTreeMap<Vec<(u64, u64)>, Hash>,
}

impl Outline {
    /// For a list whose extents all name their rolls, with a copy of the bytes that lie in those that are `copied`; nothing where
    /// that cannot be.
    pub fn new(mut catalog: Catalog, copied: &[RollId]) -> Option<Self> {
        let (mut sources, mut starts, mut bytes) = (BTreeMap::<RollId, Kept>::new(), BTreeMap::new(), 0);
        for (roll, stretch) in stretches(catalog.entries.iter().flat_map(extents_of).copied()) {
            let Some(roll) = roll.filter(|roll| copied.contains(roll)) else { continue };
            starts.insert((roll, stretch.start), bytes);
            bytes += stretch.end - stretch.start;
            sources.entry(roll).or_default().stretches.push(stretch);
        }
        for entry in &mut catalog.entries {
            if let Some(kept) = plainly_in(entry).and_then(|roll| sources.get_mut(&roll)) {
                kept.checks.insert(
                    entry.extents.iter().map(|extent| (extent.offset, extent.range().end)).collect(),
                    entry.hash,
                );
            }
            for extent in entry.extents.iter_mut().chain(&mut entry.details.thumbnail) {
                let Some(roll) = extent.roll.take_if(|roll| copied.contains(roll)) else { continue };
                let ((_, start), new) = starts.range(..=(roll, extent.offset)).next_back()?;
                extent.offset = new + (extent.offset - start);
            }
        }
        let catalog_bytes = catalog.to_plain(padded(bytes)).ok()?.len() as u64;
        Some(Self { catalog, catalog_bytes, sources, bytes })
    }
}

/// The list of `roll` without some places, and with every extent naming its roll.
pub fn carried_on(roll: RollId, catalog: Catalog, left_out: &BTreeSet<u32>) -> Catalog {
    let mut catalog = catalog.without(left_out);
    catalog.entries.iter_mut().for_each(|entry| *entry = entry.referred_to(roll));
    catalog
}

/// The one roll in which all of a file lies, in order and as it is.
fn plainly_in(entry: &Entry) -> Option<RollId> {
    let roll = entry.extents.first()?.roll;
    let in_order = entry.extents.windows(2).all(|pair| pair[0].range().end <= pair[1].offset);
    roll.filter(|_| {
        in_order && entry.extents.iter().all(|extent| extent.roll == roll && extent.inflated.is_none())
    })
}

/// Bytes in the roll's own data that the files at these places take.
pub fn bytes(catalog: &Catalog, places: impl Fn(u32) -> bool) -> u64 {
    let entries = (0u32..).zip(&catalog.entries).filter(|(place, _)| places(*place));
    covered_bytes(
        entries.flat_map(|(_, entry)| extents_of(entry)).filter(|extent| extent.roll.is_none()).copied(),
    )
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use safelight_proto::catalog::Extent;
    use safelight_proto::id::ShootId;

    use super::*;

    const OTHER: RollId = RollId([9; 32]);
    const OWN: RollId = RollId([1; 32]);

    fn packed(catalog: Catalog, left_out: &BTreeSet<u32>) -> (Outline, Kept) {
        let outline = Outline::new(carried_on(OWN, catalog, left_out), &[OWN]).expect("in bounds");
        let kept = outline.sources.get(&OWN).cloned().unwrap_or_default();
        (outline, kept)
    }

    fn entry(extents: &[(bool, u64, u64)]) -> Entry {
        let extent =
            |(own, offset, len): &(bool, u64, u64)| Extent::plain((!own).then_some(OTHER), *offset, *len);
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
            let (outline, Kept { stretches, .. }) = packed(old.clone(), &left_out);
            let stream: Vec<u64> = stretches.iter().cloned().flatten().map(|at| byte(true, at)).collect();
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
            prop_assert!(stretches.windows(2).all(|pair| pair[0].end < pair[1].start));
        }
    }

    #[test]
    fn thumbnails_move_with_their_photos() {
        let at = |offset| Some(Extent::plain(None, offset, 3));
        let mut files = vec![entry(&[(true, 0, 10)]), entry(&[(true, 10, 10)])];
        (files[0].details.thumbnail, files[1].details.thumbnail) = (at(20), at(23));
        let (outline, Kept { stretches, .. }) = packed(catalog(files), &[0].into());
        assert_eq!(stretches, [10..20, 23..26]);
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
        let checked = Vec::from_iter(packed(catalog(files.to_vec()), &BTreeSet::new()).1.checks.into_keys());
        assert_eq!(checked, [vec![(0, 10)], vec![(50, 55), (60, 65)]]);
        assert_eq!(
            bytes(&catalog(files.to_vec()), |place| place < 2),
            10,
            "one picture twice takes its room once"
        );
    }
}
