//! The catalog blobs of all rolls, kept on every node: small files in the home, named by their hash.
//!
//! They are sealed; a vault keeps them without being able to read them, so that a studio that starts anew finds them
//! wherever it looks.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_core::restore::{CatalogBlobError, open_catalog};
use safelight_core::seal::{Opener, ReadingKey, RollKey, WrappedKey};
use safelight_platform::fs::{durable, file};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, LibraryId, RollId};
use safelight_proto::record::Roll;
use safelight_proto::shard::StreamShape;

/// Most roll keys that are kept unwrapped. Unwrapping one costs more than reading a small catalog, and each save of a file reads
/// all catalogs of its shoot.
const MAX_KEYS: usize = 4096;

/// Boxed, so that the map leaves no copy of a key behind.
type Keys = BTreeMap<(RollId, WrappedKey), Box<RollKey>>;

/// Why a catalog cannot be had.
#[derive(Debug, thiserror::Error)]
pub enum CatalogError {
    /// The disk.
    #[error("a list of files cannot be read or written: {0}")]
    Io(#[from] io::Error),
    /// Bytes that are not what their hash says.
    #[error("the list of files {0} is damaged")]
    Damaged(Hash),
    /// It does not open.
    #[error("a list of files ({roll}) does not open: {error}")]
    Sealed {
        /// The roll's first digits.
        roll: String,
        /// Why.
        error: String,
    },
}

impl From<(&Roll, CatalogBlobError)> for CatalogError {
    fn from((roll, error): (&Roll, CatalogBlobError)) -> Self {
        Self::Sealed { roll: roll.roll.short(), error: error.to_string() }
    }
}

/// The folder of sealed catalogs. Its methods block.
#[derive(Debug, Clone)]
pub struct Catalogs {
    folder: PathBuf,
    keys: Arc<Mutex<Keys>>,
}

impl Catalogs {
    /// The catalogs in `folder`, which is made if it is not there.
    pub fn open(folder: &Path) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        Ok(Self { folder: folder.to_owned(), keys: Arc::default() })
    }

    fn path(&self, hash: &Hash) -> PathBuf {
        self.folder.join(hash.to_string())
    }

    /// The catalogs that are here. What a crash left half-written is not among them.
    pub fn all(&self) -> io::Result<BTreeSet<Hash>> {
        let mut found = BTreeSet::new();
        for entry in std::fs::read_dir(&self.folder)? {
            found.extend(entry?.file_name().to_str().and_then(|name| name.parse::<Hash>().ok()));
        }
        Ok(found)
    }

    /// Keeps a blob, durably.
    pub fn keep(&self, hash: &Hash, blob: &[u8]) -> Result<(), CatalogError> {
        if Hash::of(blob) != *hash {
            return Err(CatalogError::Damaged(*hash));
        }
        Ok(durable::replace(&self.path(hash), blob)?)
    }

    /// Links all blobs into `other`, where the file system can. The node of `other` fetches the rest.
    pub fn share_with(&self, other: &Self) -> io::Result<()> {
        self.all()?.iter().for_each(|hash| drop(std::fs::hard_link(self.path(hash), other.path(hash))));
        Ok(())
    }

    /// Removes a blob, durably. One that is not here is no error.
    pub fn remove(&self, hash: &Hash) -> io::Result<()> {
        match file::remove(self.path(hash)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => durable::sync_dir(&self.folder),
        }
    }

    /// A blob, checked against its hash. A damaged one is an error like a missing one: others have it too.
    pub fn read(&self, hash: &Hash) -> Result<Vec<u8>, CatalogError> {
        let blob = std::fs::read(self.path(hash))?;
        if Hash::of(&blob) == *hash { Ok(blob) } else { Err(CatalogError::Damaged(*hash)) }
    }

    /// The opened catalog of `roll`.
    pub fn catalog(
        &self,
        library: LibraryId,
        roll: &Roll,
        key: &ReadingKey,
    ) -> Result<Catalog, CatalogError> {
        let blob = self.read(&roll.catalog_hash)?;
        let shape = StreamShape { data_bytes: roll.data_bytes, catalog_bytes: roll.catalog_bytes };
        let opener = Opener::new(&self.key_of(library, roll, key)?, library, roll.roll);
        open_catalog(blob, shape, &opener).map_err(|error| (roll, error).into())
    }

    fn key_of(&self, library: LibraryId, roll: &Roll, key: &ReadingKey) -> Result<RollKey, CatalogError> {
        let (wrapped, id) = (WrappedKey(roll.wrapped_key), roll.roll);
        if let Some(known) = self.keys.lock().get(&(id, wrapped)) {
            return Ok(RollKey::clone(known));
        }
        let opened = wrapped
            .open(key, library, id)
            .map_err(|error| CatalogError::Sealed { roll: id.short(), error: error.to_string() })?;
        let mut keys = self.keys.lock();
        if keys.len() >= MAX_KEYS {
            keys.clear();
        }
        keys.insert((id, wrapped), opened.clone().into());
        Ok(opened)
    }
}
