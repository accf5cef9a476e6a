//! Which files the library holds already: an index over the catalogs, for an ingest that meets them again.
//!
//! Derived from the catalogs alone and filled as they come in; only a studio can read them. A candidate is found by
//! length and the hash of the first MiB, and taken for known only when the whole file's hash agrees.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use redb::{ReadableTable, TableDefinition, WriteTransaction};
use safelight_proto::id::{Hash, RollId};

use super::{Result, Store, StoreError, collect, optional};

/// `length u64 BE | head 16 | file hash 32 | roll 32 | place in the catalog u32 BE`, and nothing: the key says all.
const FILES: TableDefinition<&[u8; 92], ()> = TableDefinition::new("files");
/// Catalogs whose files are all in the index, by the hash of their blob.
const INDEXED: TableDefinition<&[u8; 32], ()> = TableDefinition::new("indexed");
/// Bytes of all files of a catalog, by the hash of its blob: what everybody is told of them is rounded up.
const SIZES: TableDefinition<&[u8; 32], u64> = TableDefinition::new("sizes");

/// One file that a catalog names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownFile {
    /// Its length in bytes.
    pub bytes: u64,
    /// The first half of the BLAKE3 of its first MiB.
    pub head: [u8; 16],
    /// BLAKE3 of all of it.
    pub hash: Hash,
    /// The roll whose catalog names it.
    pub roll: RollId,
    /// Its place in that catalog.
    pub place: u32,
}

impl KnownFile {
    fn key(&self) -> [u8; 92] {
        let mut key = [0; 92];
        key[..8].copy_from_slice(&self.bytes.to_be_bytes());
        key[8..24].copy_from_slice(&self.head);
        key[24..56].copy_from_slice(&self.hash.0);
        key[56..88].copy_from_slice(&self.roll.0);
        key[88..].copy_from_slice(&self.place.to_be_bytes());
        key
    }

    fn from_key(key: &[u8; 92]) -> Result<Self> {
        let damaged = || StoreError::Damaged("file index");
        let (bytes, rest) = key.split_first_chunk::<8>().ok_or_else(damaged)?;
        let (head, rest) = rest.split_first_chunk::<16>().ok_or_else(damaged)?;
        let (hash, rest) = rest.split_first_chunk::<32>().ok_or_else(damaged)?;
        let (roll, rest) = rest.split_first_chunk::<32>().ok_or_else(damaged)?;
        let place = rest.try_into().map_err(|_| damaged())?;
        Ok(Self {
            bytes: u64::from_be_bytes(*bytes),
            head: *head,
            hash: Hash(*hash),
            roll: RollId(*roll),
            place: u32::from_be_bytes(place),
        })
    }
}

pub(super) fn create(write: &WriteTransaction) -> Result<()> {
    write.open_table(FILES)?;
    write.open_table(INDEXED)?;
    write.open_table(SIZES)?;
    Ok(())
}

impl Store {
    /// Adds the files of one catalog.
    pub fn index_files(&self, catalog: Hash, files: &[KnownFile]) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(FILES)?;
            for file in files {
                table.insert(&file.key(), ())?;
            }
            write.open_table(INDEXED)?.insert(&catalog.0, ())?;
            write.open_table(SIZES)?.insert(&catalog.0, files.iter().map(|file| file.bytes).sum::<u64>())?;
            Ok(())
        })
    }

    /// Takes out the files of rolls that are gone, and their catalogs.
    pub fn forget_files(&self, rolls: &BTreeSet<RollId>, catalogs: &BTreeSet<Hash>) -> Result<()> {
        self.db.write(|write| {
            let is_gone =
                |key: &[u8; 92]| KnownFile::from_key(key).is_ok_and(|file| rolls.contains(&file.roll));
            write.open_table(FILES)?.retain(|key, ()| !is_gone(key))?;
            let mut indexed = write.open_table(INDEXED)?;
            let mut sizes = write.open_table(SIZES)?;
            for catalog in catalogs {
                indexed.remove(&catalog.0)?;
                sizes.remove(&catalog.0)?;
            }
            Ok(())
        })
    }

    /// The rolls whose files are in the index. Reads all of it.
    pub fn indexed_rolls(&self) -> Result<BTreeSet<RollId>> {
        self.db.read(|read| {
            let mut rolls = BTreeSet::new();
            for row in read.open_table(FILES)?.iter()? {
                rolls.insert(KnownFile::from_key(row?.0.value())?.roll);
            }
            Ok(rolls)
        })
    }

    /// The catalogs whose files are in the index.
    pub fn indexed_catalogs(&self) -> Result<BTreeSet<Hash>> {
        self.db.read(|read| read.open_table(INDEXED)?.iter()?.map(|row| Ok(Hash(*row?.0.value()))).collect())
    }

    /// Bytes of all files of each catalog in the index.
    pub fn sizes(&self) -> Result<BTreeMap<Hash, u64>> {
        self.db.read(|read| {
            let Some(table) = optional(read, SIZES)? else { return Ok(BTreeMap::new()) };
            collect(&table, |catalog, bytes| Ok((Hash(*catalog), bytes)))
        })
    }

    /// Whether the files of this catalog are in the index.
    pub fn is_indexed(&self, catalog: &Hash) -> Result<bool> {
        self.db.read(|read| Ok(read.open_table(INDEXED)?.get(&catalog.0)?.is_some()))
    }

    /// Whether there are files of this length.
    pub fn has_file_of_length(&self, bytes: u64) -> Result<bool> {
        self.has_key_with_prefix(&bytes.to_be_bytes())
    }

    /// Whether there are files of this length that begin so.
    pub fn has_file_like(&self, bytes: u64, head: [u8; 16]) -> Result<bool> {
        self.has_key_with_prefix(&[&bytes.to_be_bytes()[..], &head].concat())
    }

    fn has_key_with_prefix(&self, prefix: &[u8]) -> Result<bool> {
        let bound = |fill: u8| {
            let mut key = [fill; 92];
            key[..prefix.len()].copy_from_slice(prefix);
            key
        };
        self.db.read(|read| {
            let mut rows = read.open_table(FILES)?.range::<&[u8; 92]>(&bound(0)..=&bound(0xff))?;
            Ok(rows.next().transpose()?.is_some())
        })
    }

    /// The rolls that list a file with this content.
    pub fn rolls_listing(&self, bytes: u64, hash: Hash) -> Result<BTreeSet<RollId>> {
        let bound = |fill: u8| {
            let mut key = [fill; 92];
            key[..8].copy_from_slice(&bytes.to_be_bytes());
            key
        };
        self.db.read(|read| {
            let mut rolls = BTreeSet::new();
            for row in read.open_table(FILES)?.range::<&[u8; 92]>(&bound(0)..=&bound(0xff))? {
                let file = KnownFile::from_key(row?.0.value())?;
                rolls.extend((file.hash == hash).then_some(file.roll));
            }
            Ok(rolls)
        })
    }

    /// The files that are equal to this one and come after it in the index, so many at most.
    pub fn files_equal_to(&self, file: &KnownFile, most: usize) -> Result<Vec<KnownFile>> {
        let last = KnownFile { roll: RollId([0xff; 32]), place: u32::MAX, ..*file };
        self.db.read(|read| {
            let after = (Bound::Excluded(file.key()), Bound::Included(last.key()));
            let rows = read.open_table(FILES)?.range::<&[u8; 92]>((after.0.as_ref(), after.1.as_ref()))?;
            rows.take(most).map(|row| KnownFile::from_key(row?.0.value())).collect()
        })
    }
}
