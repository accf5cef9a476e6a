//! Verified streaming: BLAKE3 trees of shards, and ranges sent with their proofs.

pub(crate) mod pieces;
pub(crate) mod stream;
pub(crate) mod tree;

/// Longest shard, in bytes: a roll of 4 GiB at k = 1, with room to grow.
pub(crate) const MAX_SHARD: u64 = 64 << 30;
