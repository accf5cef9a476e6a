//! Lets a vault recognise a file that it has taken in before, although it cannot read catalogs.
//!
//! Its index has only salted hashes. They confirm a file to somebody who has that file and knows the shoot's name, and show nothing
//! else.

use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, RollId};
use safelight_store::db::files::KnownFile;

/// Stands for the length and beginning of a file in `shoot`.
pub fn salted_head(shoot: &str, bytes: u64, head: [u8; 16]) -> [u8; 16] {
    let mut hasher = hasher("safelight vault receipt head v1", shoot);
    let hash = hasher.update(&bytes.to_le_bytes()).update(&head).finalize();
    std::array::from_fn(|at| hash.as_bytes()[at])
}

/// Stands for the content and name of a file in `shoot`.
pub fn salted_hash(shoot: &str, hash: Hash, name: &[u8]) -> Hash {
    hasher("safelight vault receipt file v1", shoot).update(&hash.0).update(name).finalize().into()
}

pub fn receipts(shoot: &str, roll: RollId, entries: &[Entry]) -> Vec<KnownFile> {
    let receipt = |(place, entry): (u32, &Entry)| KnownFile {
        bytes: 0,
        head: salted_head(shoot, entry.bytes, entry.head),
        hash: salted_hash(shoot, entry.hash, entry.path_bytes()),
        roll,
        place,
    };
    (0..).zip(entries).map(receipt).collect()
}

fn hasher(context: &str, shoot: &str) -> blake3::Hasher {
    let mut hasher = blake3::Hasher::new_derive_key(context);
    hasher.update(blake3::hash(shoot.as_bytes()).as_bytes());
    hasher
}
