//! The BLAKE3 tree of a shard in a bucket. Only the hashes of its 128 KiB blocks are stored: a sixteenth of an outboard, so a
//! proof can download all of it. The hashes within a block come out when the block is checked.

use std::ops::Range;

use blake3::hazmat::{ChainingValue, HasherExt, Mode, merge_subtrees_non_root, merge_subtrees_root};
use safelight_drive::{GROUP, Groups};
use safelight_proto::id::Hash;

pub(crate) const BLOCK_BYTES: u64 = 128 * 1024;
pub(crate) const HASH_BYTES: usize = blake3::OUT_LEN;

/// Length of the stored tree. A shard of one block has none.
pub(crate) fn stored_len(shard_bytes: u64) -> u64 {
    if shard_bytes > BLOCK_BYTES { shard_bytes.div_ceil(BLOCK_BYTES) * HASH_BYTES as u64 } else { 0 }
}

/// The stored tree for `bytes`, which begin at `offset` of their shard.
pub(crate) fn block_hashes(offset: u64, bytes: &[u8]) -> Vec<u8> {
    hashes(offset, bytes, BLOCK_BYTES).concat()
}

fn hashes(offset: u64, bytes: &[u8], each: u64) -> Vec<ChainingValue> {
    let hash = |(piece, index): (&[u8], u64)| {
        blake3::Hasher::new().set_input_offset(offset + index * each).update(piece).finalize_non_root()
    };
    bytes.chunks(each as usize).zip(0..).map(hash).collect()
}

/// Hashes from the leaves up to a single one. The last of an odd number moves up as it is.
struct Levels(Vec<Vec<ChainingValue>>);

impl Levels {
    fn over(leaves: Vec<ChainingValue>) -> Self {
        let parent = |pair: &[ChainingValue]| {
            pair.get(1).map_or(pair[0], |right| merge_subtrees_non_root(&pair[0], right, Mode::Hash))
        };
        let above = |level: &Vec<_>| (level.len() > 1).then(|| level.chunks(2).map(parent).collect());
        Self(std::iter::successors(Some(leaves), above).collect())
    }

    /// Appends the pairs from the top down to `leaf`, without those that were on the way to the leaf `before`.
    fn append_path(&self, leaf: u64, before: Option<u64>, out: &mut Vec<u8>) {
        for (height, level) in self.0.iter().enumerate().rev() {
            let parent = leaf >> (height + 1);
            if before.is_none_or(|before| before >> (height + 1) != parent)
                && let Some(pair) = level.get(2 * parent as usize..2 * parent as usize + 2)
            {
                out.extend_from_slice(pair.as_flattened());
            }
        }
    }
}

/// A tree that was checked against the hash of its shard.
pub(crate) struct Tree {
    pub hash: Hash,
    pub len: u64,
    blocks: Levels,
}

impl Tree {
    pub(crate) fn new(hash: Hash, len: u64, stored: &[u8]) -> Option<Self> {
        let blocks = Levels::over(stored.as_chunks().0.to_vec());
        let top = blocks.0.iter().rev().nth(1);
        let is_right =
            top.is_none_or(|top| Hash::from(merge_subtrees_root(&top[0], &top[1], Mode::Hash)) == hash);
        (is_right && stored.len() as u64 == stored_len(len)).then_some(Self { hash, len, blocks })
    }

    pub(crate) fn bytes_of(&self, blocks: Range<u64>) -> Range<u64> {
        blocks.start * BLOCK_BYTES..(blocks.end * BLOCK_BYTES).min(self.len)
    }
}

/// Makes the bao stream of some groups out of whole blocks.
pub(crate) struct Encoder<'a> {
    tree: &'a Tree,
    groups: &'a Groups,
    before: Option<u64>,
}

impl<'a> Encoder<'a> {
    pub(crate) fn new(tree: &'a Tree, groups: &'a Groups) -> Self {
        Self { tree, groups, before: None }
    }

    /// The runs of blocks to push, in order.
    pub(crate) fn runs(&self) -> Vec<Range<u64>> {
        let blocks = |groups: &Range<u64>| {
            groups.start * GROUP / BLOCK_BYTES..(groups.end * GROUP).div_ceil(BLOCK_BYTES)
        };
        Groups::from_ranges(self.groups.ranges().iter().map(blocks)).ranges().to_vec()
    }

    /// Appends what the stream has of `block`. Appends nothing and returns false if `bytes` are not that block.
    pub(crate) fn push(&mut self, block: u64, bytes: &[u8], out: &mut Vec<u8>) -> bool {
        let inner = Levels::over(hashes(block * BLOCK_BYTES, bytes, GROUP));
        let is_right = match self.tree.blocks.0[0].get(block as usize) {
            Some(expected) => inner.0.last().is_some_and(|top| top[..] == [*expected]),
            None => Hash::of(bytes) == self.tree.hash,
        };
        if !is_right {
            return false;
        }
        if self.before.is_none() {
            out.extend(self.tree.len.to_le_bytes());
        }
        self.tree.blocks.append_path(block, self.before.replace(block), out);
        let (first, mut before) = (block * BLOCK_BYTES / GROUP, None);
        for (group, index) in bytes.chunks(GROUP as usize).zip(0..) {
            if self.groups.touches(&(first + index..first + index + 1)) {
                inner.append_path(index, before.replace(index), out);
                out.extend_from_slice(group);
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use safelight_drive::{stream_len, verify_stream};

    use super::*;

    proptest! {
        #[test]
        fn any_groups_make_a_bao_stream_and_no_wrong_byte_passes(
            count in 1..100u64,
            short in prop_oneof![Just(0), 0..GROUP],
            asked in prop::collection::vec((0..100u64, 1..20u64), 1..5),
            flip in any::<usize>(),
        ) {
            let len = count * GROUP - short;
            let mut shard = vec![0; len as usize];
            blake3::Hasher::new().finalize_xof().fill(&mut shard);
            let (hash, mut stored) = (Hash::of(&shard), block_hashes(0, &shard));
            stored.truncate(stored_len(len) as usize);
            let tree = Tree::new(hash, len, &stored).unwrap();
            let groups = Groups::from_ranges(asked.iter().map(|(at, n)| at % count..at % count + n)).within(len);
            let (mut encoder, mut stream) = (Encoder::new(&tree, &groups), Vec::new());
            for block in encoder.runs().into_iter().flatten() {
                let right = shard.chunks(BLOCK_BYTES as usize).nth(block as usize).unwrap();
                let mut wrong = right.to_vec();
                wrong[flip % right.len()] ^= 1;
                prop_assert!(!encoder.push(block, &wrong, &mut stream) && encoder.push(block, right, &mut stream));
            }
            prop_assert_eq!(stream.len() as u64, stream_len(len, &groups));
            verify_stream(hash, len, &groups, &stream[..], |_, _| Ok(())).unwrap();
            if let Some(at) = flip.checked_rem(stored.len()) {
                stored[at] ^= 1;
                prop_assert!(Tree::new(hash, len, &stored).is_none());
            }
        }
    }
}
