//! What a studio keeps at hand and can make again: files in its home, sealed, since a home may land in a cloud drive.
//!
//! Nothing here is fsynced. What a power cut has damaged does not open, and counts as missing.

pub mod albums;
pub mod recent;
pub(crate) mod sheets;
pub(crate) mod windows;

use std::collections::BTreeSet;
use std::io::Read;
use std::path::PathBuf;
use std::{fs, io};

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use safelight_platform::device::Space;

use self::albums::Albums;
use self::sheets::OpenSheets;
use self::windows::Windows;

/// So much of the home's disk is left for what matters more; a tenth of a small one.
const LEFT_FREE_BYTES: u64 = 5_000_000_000;

/// Blocks. That of a vault keeps nothing.
pub struct Cache {
    folder: PathBuf,
    key: Option<LessSafeKey>,
    // What is being looked at is kept in memory.
    pub(super) albums: Albums,
    pub(super) sheets: OpenSheets,
    pub(super) windows: Windows,
}

impl Cache {
    /// The folder is made when it is needed.
    pub fn new(folder: PathBuf, reading_key: Option<&[u8; 32]>) -> Self {
        let key = reading_key.map(|secret| blake3::derive_key("safelight cache v1", secret));
        Self {
            folder,
            key: key.and_then(|key| UnboundKey::new(&AES_256_GCM, &key).ok()).map(LessSafeKey::new),
            albums: Albums::default(),
            sheets: OpenSheets::default(),
            windows: Windows::default(),
        }
    }

    pub fn has_room(&self) -> bool {
        let space = self.folder.parent().and_then(|home| Space::of(home).ok());
        space.is_some_and(|space| space.free > LEFT_FREE_BYTES.min(space.total / 10))
    }

    /// Keeps bytes under a name where there is room; whether it did.
    pub fn put(&self, name: &str, bytes: &[u8]) -> bool {
        self.has_room()
            && self.write(name, bytes).inspect_err(|error| tracing::debug!(%error, "not cached")).is_ok()
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let key = self.key.as_ref().ok_or(io::ErrorKind::Unsupported)?;
        let (mut nonce, mut sealed) = ([0; NONCE_LEN], bytes.to_vec());
        getrandom::fill(&mut nonce).map_err(|error| io::Error::other(error.to_string()))?;
        key.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(name), &mut sealed)
            .map_err(|_| io::ErrorKind::FileTooLarge)?;
        sealed.extend(nonce);
        if !self.folder.is_dir() {
            fs::create_dir(&self.folder)?;
        }
        fs::write(self.folder.join(name), sealed)
    }

    /// What is kept under a name, read into `buffer`.
    pub fn get<'a>(&self, name: &str, buffer: &'a mut Vec<u8>) -> Option<&'a [u8]> {
        buffer.clear();
        fs::File::open(self.folder.join(name)).and_then(|mut file| file.read_to_end(buffer)).ok()?;
        let (sealed, nonce) = buffer.split_last_chunk_mut()?;
        let opened =
            self.key.as_ref()?.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(name), sealed);
        opened.ok().map(|plain| &*plain)
    }

    /// Removes what is not `wanted`, and gives the names of the rest.
    pub fn keep_only(&self, wanted: impl Fn(&str) -> bool) -> BTreeSet<String> {
        let files = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let names = files.filter_map(|file| file.file_name().into_string().ok());
        names.filter(|name| wanted(name) || fs::remove_file(self.folder.join(name)).is_err()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_whole_opens_and_only_with_the_key() {
        let home = tempfile::tempdir().unwrap();
        let (folder, buffer) = (home.path().join("cache"), &mut Vec::new());
        let cache = Cache::new(folder.clone(), Some(&[1; 32]));
        cache.write("a", b"Smith wedding").unwrap();
        assert_eq!(cache.get("a", buffer), Some(&b"Smith wedding"[..]));
        assert_eq!(Cache::new(folder.clone(), Some(&[2; 32])).get("a", buffer), None);
        let sealed = fs::read(folder.join("a")).unwrap();
        assert!(!sealed.windows(5).any(|part| part == b"Smith"));
        fs::write(folder.join("b"), &sealed).unwrap();
        fs::write(folder.join("a"), &sealed[1..]).unwrap();
        assert!(cache.get("a", buffer).is_none() && cache.get("b", buffer).is_none());
        assert_eq!(cache.keep_only(|name| name == "b"), ["b".to_owned()].into());
    }
}
