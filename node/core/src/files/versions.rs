//! What storing, joining and thinning have to know of the versions on a shelf.

use std::collections::BTreeMap;

use safelight_proto::catalog::Identity;
use safelight_proto::id::Hash;

use super::shelf::{File, Shelf};
use super::{Place, split};

/// A shorter file shares no bytes with the version before: it is not worth a second roll to depend on.
pub const MIN_SHARING_BYTES: u64 = 128 << 10;

/// The content of a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stored {
    pub bytes: u64,
    pub head: [u8; 16],
    pub hash: Hash,
}

impl Shelf {
    /// The version that a file at `path` most likely was made from. With a `source`, `path` is one there, and the file must have come
    /// from it before: another camera's `IMG_0001` is no version.
    pub fn version_before(&self, path: &[u8], source: Option<u64>) -> Option<Stored> {
        let is_from = |file: &&File| file.versions.iter().any(|version| version.traits.source == source);
        let mut files = self.candidates(split(path).0).filter_map(|stem| self.holder(stem, path));
        let file = if source.is_some() { files.find(is_from) } else { self.holder(split(path).0, path) };
        let latest = Some(file?.latest()).filter(|latest| !latest.is_hidden)?;
        Some(Stored { bytes: latest.traits.bytes, head: latest.traits.head, hash: latest.hash })
    }

    /// What each entry is, with its whole name, whether that was recorded or guessed.
    pub fn identities(&self) -> BTreeMap<Place, Identity> {
        let mut identities = BTreeMap::new();
        for (number, file) in self.files.iter().enumerate() {
            for version in &file.versions {
                let identity = self.identity(number, &[], version.counts.clone(), false);
                identities.extend(version.places.iter().map(|place| (*place, identity.clone())));
            }
        }
        identities
    }

    /// Lets the version before stand in for each that was thinned out or deleted.
    pub fn skip_hidden_versions(&mut self) {
        for file in self.files.iter_mut().filter(|file| !file.is_hidden()) {
            file.versions.retain(|version| !version.is_hidden);
        }
    }
}
