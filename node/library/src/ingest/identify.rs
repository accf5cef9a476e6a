//! Gathers the evidence by which the core decides which file of the shoot each new entry is.

use std::collections::{BTreeMap, HashMap};
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use safelight_common::{Content, Failure};
use safelight_core::files::structure::InStructure;
use safelight_core::files::{Evidence, Shelf};
use safelight_platform::fs::rights;
use safelight_platform::path::from_bytes;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{Hash, NodeId};
use walkdir::WalkDir;

use super::options::Options;
use super::preview::glance;
use super::survey::{Found, Source, sources_except};
use super::worker::Worker;
use crate::listing::kind::Kind;
use crate::listing::{Lists, clock_of};

/// The top folder of a card has no date. Systems then tell 1970, or the first day of 1980.
const NO_DATE_SECONDS: u64 = (10 * 365 + 4) * 86_400;

#[derive(Default)]
pub struct Identifier {
    /// The shoot's files, once they were needed.
    shelf: Option<Shelf>,
    /// For each video card, by its source and its root there: its root in the shoot, and its folder.
    cards: BTreeMap<(u64, Vec<u8>), (Vec<u8>, PathBuf)>,
    has_reserved: bool,
}

/// Stands for a card or folder. All cards of a camera are mounted under one name, so a folder is known by its path and by when it
/// was made. One that tells neither that nor rights is a card, and a new source each time. Blocks.
pub fn source_mark(path: &Path, ingested_ms: u64) -> u64 {
    let folder = if path.is_file() { path.parent().unwrap_or(path) } else { path };
    let made = folder
        .metadata()
        .and_then(|meta| meta.created())
        .ok()
        .and_then(|made| made.duration_since(UNIX_EPOCH).ok());
    let time = match made.filter(|made| made.as_secs() > NO_DATE_SECONDS) {
        Some(made) => made.as_nanos(),
        None if File::open(folder).is_ok_and(|folder| rights::of(&folder).is_some()) => 0,
        None => ingested_ms.into(),
    };
    first_number(&Hash::of(&[&time.to_le_bytes(), folder.as_os_str().as_encoded_bytes()].concat()).0)
}

fn first_number(bytes: &[u8; 32]) -> u64 {
    u64::from_le_bytes(std::array::from_fn(|at| bytes[at]))
}

impl Worker {
    /// A vault has none: it cannot read what the shoot has.
    pub(super) fn shelf(&mut self) -> Result<Option<&mut Shelf>, Failure> {
        if self.identifier.shelf.is_none() && self.library.engine.has_reading_key() {
            self.identifier.shelf =
                Some(self.runtime.block_on(Lists::named(&self.library.engine, &self.shoot.name))?.shelf());
        }
        Ok(self.identifier.shelf.as_mut())
    }

    /// Finds out which of the shoot's video cards a file is from, if it is from one.
    pub(super) fn meet_card(&mut self, source: &Source) -> Result<(), Failure> {
        let Some(card) = InStructure::of(source.name_bytes()).filter(|_| !self.options.are_edits) else {
            return Ok(());
        };
        let key = (self.describer.mark(source), card.home(1));
        if self.identifier.cards.contains_key(&key) || self.shelf()?.is_none() {
            return Ok(());
        }
        let depth = card.below.iter().filter(|byte| **byte == b'/').count();
        let folder = source.path.ancestors().nth(depth).unwrap_or(&source.path).to_owned();
        let Identifier { shelf, cards, .. } = &mut self.identifier;
        // Another card of this very ingest may have a root that the shelf does not know of yet.
        let is_anothers =
            |root: &[u8]| cards.values().any(|(given, other)| given == root && !is_same_card(&folder, other));
        let has =
            |below: &[u8], bytes, head| head_of(&folder.join(from_bytes(&below[1..])), bytes) == Some(head);
        let root = shelf.as_ref().map(|shelf| shelf.root_for(&card, has, is_anothers)).unwrap_or_default();
        cards.insert(key, (root, folder));
        Ok(())
    }

    /// Whether a file that the shoot has under its path is needed once more, in the folder of a further video card.
    pub(super) fn is_of_further_card(&self, source: &Source, hash: &Hash) -> bool {
        let name = self.identifier.name_of(self.describer.mark(source), source.name_bytes());
        name.zip(self.identifier.shelf.as_ref())
            .is_some_and(|(name, shelf)| name != source.name_bytes() && !shelf.has_version(&name, hash))
    }

    /// Records in a list which file each entry is.
    pub(super) fn identify(&mut self, catalog: &mut Catalog) -> Result<(), Failure> {
        if self.shelf()?.is_none() {
            return Ok(());
        }
        let Some(mut shelf) = self.identifier.shelf.take() else { return Ok(()) };
        let has_dates = catalog.entries.iter().any(|entry| entry.details.taken.is_some());
        if has_dates
            && self.done.files < self.expected.files
            && !std::mem::replace(&mut self.identifier.has_reserved, true)
        {
            shelf.reserve_numbers(self.times_of_all(&shelf, catalog));
        }
        let paths = self
            .batch
            .sources
            .iter()
            .map(|source| ((self.describer.mark(source), source.name_bytes()), source.path.as_path()));
        let evidence =
            Gathered { identifier: &self.identifier, options: &self.options, paths: paths.collect() };
        shelf.take_in(catalog, writer_of(&self.library.engine.me), &evidence, &clock_of);
        self.identifier.shelf = Some(shelf);
        Ok(())
    }

    /// The list that was identified last is not recorded.
    pub(super) fn forget_identities(&mut self) {
        (self.identifier.shelf, self.identifier.has_reserved) = (None, false);
    }

    /// The times of all new files of an ingest that needs several rolls, from their beginnings: numbers go by time, whichever card or
    /// roll a photo is in.
    fn times_of_all(&self, shelf: &Shelf, first: &Catalog) -> Vec<(i64, Option<u64>, Vec<u8>)> {
        let read: HashMap<_, _> = first
            .entries
            .iter()
            .map(|entry| ((entry.details.source, entry.path_bytes()), clock_of(entry)))
            .collect();
        let mut describer = self.describer.another();
        let walked =
            sources_except(&self.paths, &self.settings.except).filter_map(|(_, found)| match found {
                Found::File(source) => Some(source),
                _ => None,
            });
        let all = self
            .settings
            .files
            .iter()
            .flatten()
            .cloned()
            .chain(walked.take_while(|_| self.settings.files.is_none()));
        let time = |source: Source| {
            let key = (Some(describer.mark(&source)), source.name_bytes());
            let is_new = !shelf.has_like(key.1, source.len)
                && !self.settings.of_other_shoots.contains_key(&source.path);
            let time = read.get(&key).copied().or_else(|| {
                Some(clock_of(&is_new.then(|| glance(&source, &mut describer, &self.reporter))??))
            });
            Some((time.filter(|_| is_new)?, key.0, key.1.to_vec()))
        };
        all.take_while(|_| !self.reporter.is_cancelled()).filter_map(time).collect()
    }
}

impl Identifier {
    /// The name in the shoot of a file on a video card.
    fn name_of(&self, source: u64, path: &[u8]) -> Option<Vec<u8>> {
        let card = InStructure::of(path)?;
        Some([&self.cards.get(&(source, card.home(1)))?.0, card.below].concat())
    }
}

struct Gathered<'a> {
    identifier: &'a Identifier,
    options: &'a Options,
    paths: HashMap<(u64, &'a [u8]), &'a Path>,
}

impl Evidence for Gathered<'_> {
    fn name(&self, source: Option<u64>, path: &[u8]) -> Option<Vec<u8>> {
        self.identifier.name_of(source?, path)
    }

    fn parent(&self, path: &[u8]) -> Option<Hash> {
        self.options.parents.get(path).copied()
    }

    fn is_retagged(&self, path: &[u8]) -> bool {
        self.options.retagged.contains(path)
    }

    fn is_one_drive(&self) -> bool {
        self.options.drive_mark.is_some()
    }

    fn is_new(&self, path: &[u8]) -> bool {
        self.options.new_names.contains(path)
    }

    fn saved_over(&self, path: &[u8], content: Hash) -> Option<Hash> {
        self.options.saved_over.get(&(path.to_vec(), content)).copied()
    }

    fn continues(&self, source: Option<u64>, path: &[u8], (bytes, hash): (u64, Hash)) -> bool {
        let Some(Ok(file)) = source.and_then(|source| self.paths.get(&(source, path))).map(File::open) else {
            return false;
        };
        blake3::Hasher::new()
            .update_reader(file.take(bytes))
            .is_ok_and(|start| hash == start.finalize().into())
    }
}

/// The head of the file at `path`, if it has this length.
fn head_of(path: &Path, bytes: u64) -> Option<[u8; 16]> {
    path.metadata().ok().filter(|meta| meta.len() == bytes).and_then(|_| Content::read_head(path).ok())
}

/// Whether two video cards begin with the same film, as those in the two slots of a camera do.
fn is_same_card(one: &Path, other: &Path) -> bool {
    let mut files = WalkDir::new(one).sort_by_file_name().into_iter().flatten();
    files.find(|file| Kind::of(file.file_name().as_encoded_bytes()) == Kind::Video).is_some_and(|film| {
        let (bytes, twin) = (
            film.metadata().map_or(0, |meta| meta.len()),
            other.join(film.path().strip_prefix(one).unwrap_or(one)),
        );
        head_of(film.path(), bytes).is_some_and(|head| head_of(&twin, bytes) == Some(head))
    })
}

/// What stands for a node in version vectors.
pub(crate) fn writer_of(node: &NodeId) -> u64 {
    first_number(&node.0).max(1)
}
