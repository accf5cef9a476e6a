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

use super::batch::Batch;
use super::open_shelf::OpenShelf;
use super::options::Options;
use super::preview::glance;
use super::survey::{Found, Source, sources_except};
use super::worker::Worker;
use crate::listing::clock_of;
use crate::listing::kind::Kind;

/// The top folder of a card has no date. Systems then tell 1970, or the first day of 1980.
const NO_DATE_SECONDS: u64 = (10 * 365 + 4) * 86_400;

#[derive(Default)]
pub struct Identifier {
    /// The shoot's files, once they were needed.
    shelf: Option<OpenShelf>,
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
    /// A shelf that has all files which the one at `path` can depend on. A vault has none: it cannot read what the shoot has.
    pub(super) fn shelf(&mut self, path: &[u8]) -> Result<Option<&Shelf>, Failure> {
        self.load_shelf()?;
        let Some(open) = &mut self.identifier.shelf else { return Ok(None) };
        turn_to(open, path, &self.batch)?;
        Ok(Some(&open.shelf))
    }

    fn load_shelf(&mut self) -> Result<(), Failure> {
        let engine = &self.library.engine;
        if self.identifier.shelf.is_none() && engine.has_reading_key() {
            let section_files = self.settings.roll_files.div_ceil(2);
            let loading = OpenShelf::of(engine, &self.shoot.name, self.expected.files, section_files);
            self.identifier.shelf = Some(self.runtime.block_on(loading)?);
        }
        Ok(())
    }

    /// Finds out which of the shoot's video cards a file is from, if it is from one.
    pub(super) fn meet_card(&mut self, source: &Source) -> Result<(), Failure> {
        let Some(card) = InStructure::of(source.name_bytes()).filter(|_| !self.options.are_edits) else {
            return Ok(());
        };
        let key = (self.describer.mark(source), card.home(1));
        if self.identifier.cards.contains_key(&key) || self.shelf(source.name_bytes())?.is_none() {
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
        let root =
            shelf.as_ref().map(|open| open.shelf.root_for(&card, has, is_anothers)).unwrap_or_default();
        cards.insert(key, (root, folder));
        Ok(())
    }

    /// Whether a file that the shoot has under its path is needed once more, in the folder of a further video card.
    pub(super) fn is_of_further_card(&mut self, source: &Source, hash: &Hash) -> Result<bool, Failure> {
        let name = self.identifier.name_of(self.describer.mark(source), source.name_bytes());
        let Some(name) = name.filter(|name| name != source.name_bytes()) else { return Ok(false) };
        Ok(self.shelf(&name)?.is_some_and(|shelf| !shelf.has_version(&name, hash)))
    }

    /// Records in a list which file each entry is.
    pub(super) fn identify(&mut self, catalog: &mut Catalog) -> Result<(), Failure> {
        self.load_shelf()?;
        let Some(mut open) = self.identifier.shelf.take() else { return Ok(()) };
        let has_dates = catalog.entries.iter().any(|entry| entry.details.taken.is_some());
        if has_dates
            && self.done.files < self.expected.files
            && !std::mem::replace(&mut self.identifier.has_reserved, true)
        {
            let times = self.times_of_all(&mut open, catalog)?;
            open.shelf.reserve_numbers(times);
        }
        catalog.entries.iter().try_for_each(|entry| open.open(entry.path_bytes()))?;
        catalog.repeats.iter().try_for_each(|repeat| open.open(repeat.path_bytes()))?;
        let paths = self
            .batch
            .sources
            .iter()
            .map(|source| ((self.describer.mark(source), source.name_bytes()), source.path.as_path()));
        let evidence =
            Gathered { identifier: &self.identifier, options: &self.options, paths: paths.collect() };
        open.shelf.take_in(catalog, writer_of(&self.library.engine.me), &evidence, &clock_of);
        self.identifier.shelf = Some(open);
        Ok(())
    }

    /// The list that was identified last is not recorded.
    pub(super) fn forget_identities(&mut self) {
        (self.identifier.shelf, self.identifier.has_reserved) = (None, false);
    }

    /// The times of all new files of an ingest that needs several rolls, from their beginnings: numbers go by time, whichever card or
    /// roll a photo is in.
    fn times_of_all(&self, open: &mut OpenShelf, first: &Catalog) -> Result<Vec<TimedFile>, Failure> {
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
        let mut times = Vec::new();
        for source in all.take_while(|_| !self.reporter.is_cancelled()) {
            let name = source.name_bytes();
            turn_to(open, name, &self.batch)?;
            if open.shelf.has_like(name, source.len)
                || self.settings.of_other_shoots.contains_key(&source.path)
            {
                continue;
            }
            let mark = Some(describer.mark(&source));
            let time = read.get(&(mark, name)).copied();
            let time = time.or_else(|| Some(clock_of(&glance(&source, &mut describer, &self.reporter)?)));
            times.extend(time.map(|time| (time, mark, name.to_vec())));
        }
        Ok(times)
    }
}

/// The time of a file, the mark of its source, and its path there.
type TimedFile = (i64, Option<u64>, Vec<u8>);

fn turn_to(open: &mut OpenShelf, path: &[u8], batch: &Batch) -> Result<(), Failure> {
    // The lists of full rolls are on the shelf before they are recorded.
    if batch.full.is_empty() {
        open.make_room_for(path)?;
    }
    open.open(path)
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
