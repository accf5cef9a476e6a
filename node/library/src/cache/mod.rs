//! A studio's cache of search indexes and thumbnails. Entries are encrypted, since a home may land in a cloud drive.
//!
//! Any entry may be lost at any time, and is then rebuilt from catalogs and rolls. A damaged entry counts as missing.

pub mod albums;
pub(crate) mod previews;
pub mod recent;
pub(crate) mod sheets;
mod store;
#[cfg(test)]
mod tests;
pub(crate) mod windows;

use std::collections::BTreeSet;
use std::path::PathBuf;

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use safelight_common::Signal;
use safelight_platform::device::Space;

use self::albums::Albums;
use self::previews::Previews;
use self::sheets::OpenSheets;
use self::store::BlobStore;
use self::windows::Windows;

/// Free space that the cache leaves on the home's disk; a tenth of a small disk.
const LEFT_FREE_BYTES: u64 = 5_000_000_000;

/// Encrypted entries on disk, by name. Methods block, and belong on the runtime's blocking threads.
pub struct Cache {
    store: BlobStore,
    key: Option<LessSafeKey>,
    // In-memory caches of what is being viewed.
    pub(super) albums: Albums,
    pub(super) previews: Previews,
    pub(super) sheets: OpenSheets,
    pub(super) windows: Windows,
}

impl Cache {
    /// Touches no file: the first `put` creates the folder. Without a key, as on a vault, nothing is stored.
    pub fn new(folder: PathBuf, reading_key: Option<&[u8; 32]>) -> Self {
        let key = reading_key.map(|secret| blake3::derive_key("safelight cache v1", secret));
        Self {
            store: BlobStore::new(folder),
            key: key.and_then(|key| UnboundKey::new(&AES_256_GCM, &key).ok()).map(LessSafeKey::new),
            albums: Albums::default(),
            previews: Previews::default(),
            sheets: OpenSheets::default(),
            windows: Windows::default(),
        }
    }

    /// Whether the home's disk has space for more entries.
    pub fn has_room(&self) -> bool {
        let space = self.store.folder().parent().and_then(|home| Space::of(home).ok());
        space.is_some_and(|space| space.free > LEFT_FREE_BYTES.min(space.total / 10))
    }

    /// Returns a number that changes whenever the cache in use loses all its entries. Does not block.
    pub(crate) fn generation(&self) -> u64 {
        self.discarded().count()
    }

    pub(crate) fn discarded(&self) -> &Signal {
        &self.store.discarded
    }

    /// Stores `bytes` under `name` if there is space. Returns whether they were stored.
    pub fn put(&self, name: &str, bytes: &[u8]) -> bool {
        self.has_room() && self.seal(name, bytes).is_some_and(|sealed| self.store.put(name, sealed))
    }

    /// Encrypts an entry and binds it to its name: ciphertext, tag, nonce.
    fn seal(&self, name: &str, bytes: &[u8]) -> Option<Vec<u8>> {
        let (key, mut nonce, mut sealed) = (self.key.as_ref()?, [0; NONCE_LEN], bytes.to_vec());
        getrandom::fill(&mut nonce).ok()?;
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(name), &mut sealed)
            .ok()?;
        sealed.extend(nonce);
        Some(sealed)
    }

    /// Returns the entry `name`, decrypted in `buffer`.
    pub fn get<'a>(&self, name: &str, buffer: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        let key = self.key.as_ref()?;
        *buffer = self.store.get(name)?;
        let (sealed, nonce) = buffer.split_last_chunk_mut()?;
        let opened = key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(name), sealed);
        opened.ok().map(|plain| &*plain)
    }

    /// Deletes the entries that are not `wanted` from the disk. Returns the names of the rest.
    pub fn keep_only(&self, wanted: impl Fn(&str) -> bool) -> BTreeSet<String> {
        self.store.retain(wanted)
    }
}
