//! Headers and footers of shards. The input is a block, which is parsed as it is and with its checksum mended.
#![no_main]

use safelight_proto::shard::{BLOCK, Footer, ShardId, shard_len, units_of_len};

/// Offset of the checksum in a block.
const CHECKSUM: usize = BLOCK - 48;

fn check(block: &[u8; BLOCK]) {
    if let Ok(id) = ShardId::from_block(block) {
        assert_eq!(ShardId::from_block(&id.to_block()), Ok(id));
        // `salvage` does this with the length of a file.
        let len = u64::from_le_bytes(*id.wrapped_key.first_chunk().expect("80 bytes")) >> 1;
        assert!(units_of_len(len, id.unit).is_none_or(|units| shard_len(units, id.unit) == len));
    }
    if let Ok(footer) = Footer::from_block(block) {
        assert_eq!(Footer::from_block(&footer.to_block()), Ok(footer));
        assert_eq!(units_of_len(footer.geometry().shard_len(), footer.id.unit), Some(footer.units));
        let last = footer.shape.segment(footer.shape.segments() - 1).expect("a roll has a catalog");
        assert!(last.last && last.sealed_range().end == footer.shape.sealed_len());
    }
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let mut block = std::array::from_fn(|at| bytes.get(at).copied().unwrap_or_default());
    check(&block);
    let checksum = blake3::hash(&block[..CHECKSUM]);
    block[CHECKSUM..][..32].copy_from_slice(checksum.as_bytes());
    check(&block);
});
