//! What is recorded together, and what an ingest comes to.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use safelight_common::{Content, Notice};
use safelight_proto::catalog::{Catalog, Details, Entry, Extent, Repeat};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::{EXTENTS_MAX, REFERENCES};

use super::Shoot;
use super::beside::NamedTogether;
use super::document::{IngestSourceDoc, RollDoc, TakenDoc};
use super::known::{Known, Listed, NamedContent};
use super::stream::{Stream, Written};
use super::survey::Source;
use super::suspects::Suspect;
use super::thumbnails::Thumbnails;
use crate::restore::document::FailedFileDoc;
use crate::tally::{Fate, FileTally};

/// Most bytes of a catalog in the making.
const CATALOG_MOST: u64 = 32 * 1024 * 1024;

/// Bytes that an extent takes in a catalog, at most.
const EXTENT: u64 = 64;

/// Sources that a batch remembers for every file that a roll may have.
const SOURCES: usize = 4;

/// What came of the files so far.
#[derive(Debug, Default)]
pub struct Tally {
    /// Files stored now.
    pub new: u64,
    /// Files that the library had.
    pub known: u64,
    /// Bytes of the files stored now.
    pub bytes: u64,
    /// Files that were not taken in.
    pub failed: Vec<FailedFileDoc>,
    /// Stored files whose reading looks wrong.
    pub suspects: Vec<Suspect>,
    /// The [`ReadingId::file`](safelight_common::ReadingId::file) of the other photos, films and sidecars.
    pub whole: Vec<u64>,
    /// Files with the path, date and length of an earlier one, and other content.
    pub other_copies: u64,
    /// Rolls written.
    pub rolls: Vec<RollDoc>,
    /// What each named path came to, once all is done.
    pub sources: Vec<IngestSourceDoc>,
    /// Names of system litter that was left out.
    pub left_out: BTreeSet<&'static str>,
    /// All files that were left out, by rule.
    pub by_rule: FileTally,
    /// Known files that were not read.
    pub passed_over: Vec<Content>,
    /// Photos that were new to this shoot but not to the library: one for each roll that stores any.
    pub from_elsewhere: BTreeMap<RollId, Content>,
    /// The other files that the library has now.
    pub files: Vec<TakenFile>,
    /// Files taken in and not taken in, by the place of the named path that they belong to.
    by_root: BTreeMap<usize, (u64, u64)>,
}

/// A file that the library has now.
#[derive(Debug)]
pub struct TakenFile {
    /// The place of the named path that it belongs to.
    pub root: usize,
    pub hash: Hash,
    /// It is a picture or a film.
    pub is_frame: bool,
    /// Its line in a report, where one was asked for.
    pub line: Option<Box<TakenDoc>>,
}

impl Tally {
    /// Adds what came of one batch.
    pub fn add(&mut self, other: Self) {
        self.new += other.new;
        self.known += other.known;
        self.bytes += other.bytes;
        self.failed.extend(other.failed);
        self.suspects.extend(other.suspects);
        self.whole.extend(other.whole);
        self.other_copies += other.other_copies;
        self.rolls.extend(other.rolls);
        self.sources.extend(other.sources);
        self.from_elsewhere.extend(other.from_elsewhere);
        self.files.extend(other.files);
        for (root, (taken, failed)) in other.by_root {
            let all = self.by_root.entry(root).or_default();
            *all = (all.0 + taken, all.1 + failed);
        }
    }

    /// Every file, by what became of it.
    pub fn of_files(&self) -> FileTally {
        let mut files = self.by_rule.clone();
        files.count(Fate::Stored, self.new);
        files.count(Fate::Known, self.known);
        files.count(Fate::Failed, self.failed.len() as u64);
        files
    }

    /// Notes that a file of named path `root` is in the library now.
    pub fn took(&mut self, root: usize) {
        self.by_root.entry(root).or_default().0 += 1;
    }

    /// Notes a file of named path `root` that was not taken in.
    pub fn fail_in(&mut self, root: usize, path: impl Into<String>, error: impl Into<Notice>) {
        self.lack(root);
        self.fail(path, error);
    }

    /// Counts a failed file for named path `root`.
    pub fn lack(&mut self, root: usize) {
        self.by_root.entry(root).or_default().1 += 1;
    }

    /// Files of named path `root`: taken in, and not taken in.
    pub fn of_root(&self, root: usize) -> (u64, u64) {
        self.by_root.get(&root).copied().unwrap_or_default()
    }

    /// Notes a file that was not taken in.
    pub fn fail(&mut self, path: impl Into<String>, error: impl Into<Notice>) {
        self.failed.push(FailedFileDoc { path: path.into(), error: error.into() });
    }
}

#[derive(Default)]
pub struct Batch {
    /// The roll being written; none before the first byte.
    pub stream: Option<Stream>,
    /// Rolls that are full, and carry the beginning of a file that is still being read.
    pub full: Vec<Written>,
    /// Such rolls that are recorded already, to make room for the rest of their file.
    pub early: Vec<RollId>,
    /// Entries of the catalog in the making.
    pub entries: Vec<Entry>,
    pub thumbnails: Thumbnails,
    /// Files that need no entry, and are told of for the names of others.
    repeats: Vec<Repeat>,
    /// What the files come to once this is recorded.
    pub tally: Tally,
    /// The files, to be read again should it fail.
    pub sources: Vec<Source>,
    /// Their bytes, as the walk found them.
    pub source_bytes: u64,
    /// What came in last before them, should they be read again.
    pub before: NamedTogether,
    references: BTreeSet<RollId>,
    entry_bytes: u64,
    /// Length and beginning of each file.
    heads: HashSet<(u64, [u8; 16])>,
    /// The first file of each content.
    by_hash: HashMap<Hash, usize>,
    by_name: HashMap<NamedContent, usize>,
}

impl Batch {
    /// An empty one.
    pub fn new(before: NamedTogether) -> Self {
        Self { before, ..Self::default() }
    }

    /// Whether one more file of that name, known or new, keeps all bounds.
    pub fn takes(&self, source: &Source, roll_files: usize) -> bool {
        let longest = source.entry_bytes() + Details::MOST_BYTES as u64 + EXTENT * EXTENTS_MAX as u64;
        let most = self.stream.as_ref().map_or(CATALOG_MOST, Stream::catalog_room);
        self.entries.len() + self.repeats.len() < roll_files
            && self.sources.len() < roll_files.saturating_mul(SOURCES)
            && self.entry_bytes + longest <= most
    }

    /// Whether its catalog may refer to these rolls too.
    pub fn may_refer(&self, extents: &[Extent]) -> bool {
        let fresh: BTreeSet<RollId> = extents.iter().filter_map(|extent| extent.roll).collect();
        self.references.union(&fresh).count() <= REFERENCES
    }

    /// Bytes of catalog to allow for, with so many files still to come.
    pub fn catalog_bytes(&self, files: u64, roll_files: usize) -> u64 {
        let more = files.min(roll_files.saturating_sub(self.entries.len()) as u64);
        // A longest entry, the catalog's own fields, and a common length for each other.
        self.entry_bytes + 2 * EXTENT * EXTENTS_MAX as u64 + 16 * 1024 + more * 768
    }

    /// Adds a file.
    pub fn push(&mut self, entry: Entry, source: &Source) {
        self.references.extend(entry.extents.iter().filter_map(|extent| extent.roll));
        self.entry_bytes +=
            source.entry_bytes() + EXTENT * entry.extents.len() as u64 + entry.details.catalog_bytes() as u64;
        let at = self.entries.len();
        self.heads.insert((entry.bytes, entry.head));
        self.by_hash.entry(entry.hash).or_insert(at);
        self.by_name.entry(NamedContent::of(&entry)).or_insert(at);
        self.entries.push(entry);
    }

    /// Tells of a file that the shoot has.
    pub fn tell_of(&mut self, repeat: Repeat) {
        let raw = repeat.raw_path.as_ref().map_or(0, Vec::len);
        self.entry_bytes += 2 * (repeat.path.len() + raw) as u64 + 2 * EXTENT;
        self.repeats.push(Repeat { after: self.entries.len() as u32, ..repeat });
    }

    /// Whether a file of that length that begins so is in this batch.
    pub fn has_like(&self, bytes: u64, head: [u8; 16]) -> bool {
        self.heads.contains(&(bytes, head))
    }

    /// The file with this hash in this batch, best the one of the same name. Its extents may lie in the roll being written.
    pub fn find(&self, hash: Hash, source: &Source) -> Option<Known> {
        let here = self.by_name.get(&NamedContent::new(hash, source)).map(|at| (at, Listed::Here));
        let (at, listed) = here.or_else(|| Some((self.by_hash.get(&hash)?, Listed::Elsewhere)))?;
        Some(Known {
            extents: self.entries.get(*at)?.extents.clone(),
            thumbnail: self.entries.get(*at)?.details.thumbnail,
            listed,
        })
    }

    /// The catalog of what is here.
    pub fn catalog(&mut self, shoot: &Shoot, ingested_ms: u64) -> Catalog {
        self.thumbnails.note_in(&mut self.entries);
        Catalog {
            shoot: shoot.id,
            shoot_name: shoot.name.clone(),
            ingested_ms,
            entries: std::mem::take(&mut self.entries),
            repeats: std::mem::take(&mut self.repeats),
            journal: Vec::new(),
        }
    }

    /// Whether its catalog would tell nothing.
    pub fn tells_nothing(&self) -> bool {
        self.entries.is_empty() && self.repeats.is_empty()
    }

    /// Nothing would be lost by forgetting it: no file waits to be recorded.
    pub fn is_empty(&self) -> bool {
        self.tells_nothing() && self.stream.is_none() && !self.has_pieces()
    }

    /// Whether a file in it began in an earlier roll.
    pub fn has_pieces(&self) -> bool {
        !self.full.is_empty() || !self.early.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use safelight_core::code::unit_for;
    use safelight_proto::limit::{FILE_BYTES, ROLL_BYTES, ROLL_FILES, UNIT_MAX, UNIT_MIN};
    use safelight_proto::shard::{Geometry, StreamShape, padded};

    use super::*;

    #[test]
    fn a_whole_copy_of_a_full_roll_is_a_file_that_fat32_takes() {
        // As many known files with long names as a catalog takes, and room for all the others that may still come.
        let batch = Batch { entry_bytes: CATALOG_MOST, ..Batch::default() };
        let catalog = batch.catalog_bytes(u64::MAX, ROLL_FILES);
        let shape =
            StreamShape::checked(padded(ROLL_BYTES), padded(catalog + 8)).expect("a shape that rolls have");
        for unit in [unit_for(shape.sealed_len(), 1), UNIT_MIN, UNIT_MAX] {
            let copy = Geometry::checked(shape, 1, unit).expect("a coding that rolls have").shard_len();
            assert!(copy > ROLL_BYTES && copy <= FILE_BYTES, "{copy} bytes with units of {unit}");
        }
    }
}
