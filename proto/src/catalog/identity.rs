//! Which version of which file an entry is. What cannot be is left out: the file then gets its name when it is read.

use std::collections::BTreeMap;

use crate::id::FileId;
use crate::limit::PATH_MAX;
use crate::schema::CatalogIdentity;

/// Computers and merges that one file can have versions from.
const MAX_WRITERS: usize = 256;

/// Decided once, when a file is taken in or moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    pub file: FileId,
    /// The file that it was taken with, or itself.
    pub photo: FileId,
    /// Its path in the shoot; empty where that is the entry's path.
    pub name: Vec<u8>,
    /// The number of its photo in the shoot; 0 for none.
    pub number: u32,
    pub counts: Counts,
    /// It took the name of files that had been deleted.
    pub displaces: bool,
}

/// A version vector: for each writer, how many of its versions one version is or replaces. Unlike a pointer to the parent, it
/// still orders two versions when those between them are erased.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Counts(BTreeMap<u64, u32>);

impl Counts {
    pub fn of(&self, writer: u64) -> u32 {
        self.0.get(&writer).copied().unwrap_or(0)
    }

    pub fn with(mut self, writer: u64, count: u32) -> Self {
        self.0.insert(writer, count);
        self
    }

    /// Raises each count to that of `other`.
    pub fn join(&mut self, other: &Self) {
        for (writer, count) in &other.0 {
            self.0.insert(*writer, self.of(*writer).max(*count));
        }
    }

    /// Whether this version was made from `other`, directly or not.
    pub fn replaces(&self, other: &Self) -> bool {
        self != other && other.0.iter().all(|(writer, count)| self.of(*writer) >= *count)
    }

    /// Whether `writer` made this version, and all that lead to it.
    pub fn is_only_by(&self, writer: u64) -> bool {
        self.0.keys().eq([&writer])
    }

    /// How many versions lead to this one, itself included.
    pub fn total(&self) -> u64 {
        self.0.values().copied().map(u64::from).sum()
    }
}

impl Identity {
    /// Bytes that it takes in a catalog at most.
    pub(super) fn catalog_bytes(&self) -> usize {
        64 + self.name.len() + 13 * self.counts.0.len()
    }

    pub(super) fn to_message(&self) -> CatalogIdentity {
        CatalogIdentity {
            file: self.file.0.to_vec(),
            photo: if self.photo == self.file { Vec::new() } else { self.photo.0.to_vec() },
            name: self.name.clone(),
            number: self.number,
            writers: self.counts.0.keys().copied().collect(),
            counts: self.counts.0.values().copied().collect(),
            displaces: self.displaces,
        }
    }

    pub(super) fn from_message(message: CatalogIdentity) -> Option<Self> {
        let file = FileId::from_slice(&message.file).ok()?;
        let is_in_bounds = message.name.len() <= PATH_MAX && message.writers.len() <= MAX_WRITERS;
        is_in_bounds.then(|| Self {
            file,
            photo: FileId::from_slice(&message.photo).unwrap_or(file),
            name: message.name,
            number: message.number,
            counts: Counts(message.writers.into_iter().zip(message.counts).collect()),
            displaces: message.displaces,
        })
    }
}
