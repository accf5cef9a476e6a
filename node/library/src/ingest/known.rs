//! Files that the library has already: found by length and head, proven by the whole file's hash.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Failure, Places, blocking};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_proto::catalog::{Catalog, Entry, Extent};
use safelight_proto::id::{Hash, RollId};
use safelight_proto::record::Roll;
use safelight_store::StoreError;
use safelight_store::db::files::KnownFile;
use tokio::runtime::Handle;

use super::receipts::{receipts, salted_hash, salted_head};
use super::survey::Source;
use crate::deletions::accept_roll;
use crate::deletions::pending::leaving;
use crate::listing::sections::Sections;
use crate::listing::{Place, shown};
use crate::shoots::shoot_called;

/// Catalogs kept open: files mostly come in the order in which they came before.
const OPEN: usize = 4;

/// Of many equal files (the same small sidecar beside each photo) so many are looked at, until one has bytes that can be had.
const LOOKED_AT: usize = 256;
/// So many are read from the index at once.
const AT_ONCE: usize = 16;

/// A node that has just come back waits this long at most to hear what was deleted or packed meanwhile.
const CATCH_UP: Duration = Duration::from_secs(5);
const CATCH_UP_ROUND: Duration = Duration::from_millis(50);

/// A name and what is in the file, in short: equal for equal files of the same name alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct NamedContent([u8; 16]);

impl NamedContent {
    /// What `source` would be with this content.
    pub fn new(hash: Hash, source: &Source) -> Self {
        Self::from_parts(hash, source.name_bytes())
    }

    pub fn of(entry: &Entry) -> Self {
        Self::from_parts(entry.hash, entry.path_bytes())
    }

    fn from_parts(hash: Hash, name: &[u8]) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&hash.0).update(name);
        let mut short = [0; 16];
        hasher.finalize_xof().fill(&mut short);
        Self(short)
    }
}

/// Where each file of a shoot is listed.
type Own = HashMap<NamedContent, Vec<(RollId, u32, Listed)>>;

/// A known file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Known {
    /// Where its bytes lie; every extent names its roll.
    pub extents: Vec<Extent>,
    pub thumbnail: Option<Extent>,
    pub listed: Listed,
}

/// The catalog position of a known file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Listed {
    /// Under another name, or in another shoot.
    Elsewhere,
    /// In this very shoot under this very name, which a later version has.
    Earlier,
    /// The same, and that version was made in a working folder: the card does not take the name back.
    Edited,
    /// In this very shoot under this very name: there is nothing to add.
    Here,
}

/// See the module's documentation. A vault knows only what it has taken in itself, by its [`receipts`].
pub struct KnownFiles {
    engine: Arc<Engine>,
    runtime: Handle,
    /// The shoot's normal name.
    shoot: String,
    /// Files are asked for by their names in the shoot, not on their cards.
    are_edits: bool,
    catalogs: Vec<(RollId, Arc<Catalog>)>,
    /// Whether a roll can be read, for those looked at.
    readable: BTreeMap<RollId, bool>,
    /// Which places of a catalog are deleted, for those looked at.
    hidden: BTreeMap<RollId, BTreeSet<u32>>,
    /// The files of the shoot, once somebody asked.
    own: Option<Own>,
    /// The entries that this ingest has written or recognised.
    pub taken: Places,
}

impl KnownFiles {
    /// The library as this node can read it.
    pub fn new(engine: Arc<Engine>, runtime: Handle, shoot: &str, are_edits: bool) -> Self {
        let shoot = normal_name(shoot);
        Self {
            engine,
            runtime,
            shoot,
            are_edits,
            catalogs: Vec::new(),
            readable: BTreeMap::new(),
            hidden: BTreeMap::new(),
            own: None,
            taken: Places::default(),
        }
    }

    /// Whether there are files of that length that begin so.
    pub fn has_like(&self, bytes: u64, head: [u8; 16]) -> bool {
        if !self.engine.has_reading_key() {
            return unless_unreadable(
                self.engine.store.has_file_like(0, salted_head(&self.shoot, bytes, head)),
            );
        }
        unless_unreadable(self.engine.store.has_file_like(bytes, head))
    }

    /// The file with this content whose bytes can be had: best the one in the same place. What is deleted is not among
    /// them, even while its bytes are there.
    pub fn find(
        &mut self,
        bytes: u64,
        head: [u8; 16],
        hash: Hash,
        source: &Source,
    ) -> Result<Option<Known>, Failure> {
        if !self.engine.has_reading_key() {
            let head = salted_head(&self.shoot, bytes, head);
            return self.by_receipt(head, salted_hash(&self.shoot, hash, source.name_bytes()));
        }
        let own = self.own()?.get(&NamedContent::new(hash, source)).cloned().unwrap_or_default();
        for listed in [Listed::Here, Listed::Edited, Listed::Earlier] {
            for (roll, place, _) in own.iter().filter(|(_, _, own)| *own == listed) {
                let file = KnownFile { bytes, head, hash, roll: *roll, place: *place };
                if let Some(known) = self.known(&file, listed)?
                    && (self.taken.0.contains_key(roll)
                        || self.runtime.block_on(accept_roll(&self.engine, *roll))?)
                {
                    self.taken.add(*roll, [*place]);
                    return Ok(Some(known));
                }
            }
        }
        self.anywhere(bytes, head, hash)
    }

    /// A file that this vault has put into the shoot under the same name, and that can still be had.
    fn by_receipt(&mut self, head: [u8; 16], hash: Hash) -> Result<Option<Known>, Failure> {
        let first = KnownFile { bytes: 0, head, hash, roll: RollId([0; 32]), place: 0 };
        for file in unless_unreadable(self.engine.store.files_equal_to(&first, AT_ONCE)) {
            let stands = self.engine.core.ask(move |node| {
                let list = node.manifest().body(&file.roll).filter(|list| node.manifest().is_shown(list));
                list.is_some_and(|list| {
                    list.references.iter().chain([&file.roll]).all(|roll| is_readable(node, roll))
                })
            });
            if self.runtime.block_on(stands)? && !self.is_deleted(&file)? {
                self.taken.add(file.roll, [file.place]);
                return Ok(Some(Known { extents: Vec::new(), thumbnail: None, listed: Listed::Here }));
            }
        }
        Ok(None)
    }

    /// The same as [`Self::find`], wherever it is listed.
    pub fn anywhere(&mut self, bytes: u64, head: [u8; 16], hash: Hash) -> Result<Option<Known>, Failure> {
        let mut last = KnownFile { bytes, head, hash, roll: RollId([0; 32]), place: 0 };
        let mut looked_at = 0;
        while looked_at < LOOKED_AT {
            let equal = unless_unreadable(self.engine.store.files_equal_to(&last, AT_ONCE));
            let Some(end) = equal.last().copied() else { break };
            for file in equal {
                if !self.is_deleted(&file)? {
                    looked_at += 1;
                    if let Some(known) = self.known(&file, Listed::Elsewhere)? {
                        return Ok(Some(known));
                    }
                }
            }
            last = end;
        }
        Ok(None)
    }

    /// Takes note of a roll that this ingest has recorded.
    pub fn note(&mut self, roll: RollId, catalog: Hash, entries: &[Entry]) {
        self.taken.add(roll, 0..entries.len() as u32);
        if !self.engine.has_reading_key()
            && let Err(error) = self.engine.store.index_files(catalog, &receipts(&self.shoot, roll, entries))
        {
            tracing::warn!("these files will be stored again if they are taken in again: {error}");
        }
        let Some(own) = &mut self.own else { return };
        for (place, entry) in (0..).zip(entries) {
            add_place(own, NamedContent::of(entry), (roll, place, Listed::Here));
        }
    }

    /// Where the bytes of a known file lie; nothing when it is deleted, or they cannot be had.
    fn known(&mut self, file: &KnownFile, listed: Listed) -> Result<Option<Known>, Failure> {
        if self.is_deleted(file)? {
            return Ok(None);
        }
        let Some(catalog) = self.catalog(file.roll)? else { return Ok(None) };
        let is_it = |entry: &&Entry| entry.hash == file.hash && entry.bytes == file.bytes;
        let Some(entry) = catalog.entries.get(file.place as usize).filter(is_it) else { return Ok(None) };
        let Entry { extents, details, .. } = entry.referred_to(file.roll);
        Ok(self.are_readable(&extents)?.then_some(Known { extents, thumbnail: details.thumbnail, listed }))
    }

    /// What was readable may not be so much later.
    pub fn look_again(&mut self) {
        self.readable.clear();
        self.hidden.clear();
    }

    /// The files of the shoot.
    fn own(&mut self) -> Result<&Own, Failure> {
        let own = match self.own.take() {
            Some(own) => own,
            None => self.runtime.block_on(files_of(&self.engine, &self.shoot, self.are_edits))?,
        };
        Ok(self.own.insert(own))
    }

    /// Whether a file is deleted, by itself or with its roll.
    fn is_deleted(&mut self, file: &KnownFile) -> Result<bool, Failure> {
        let roll = file.roll;
        if let Some(hidden) = self.hidden.get(&roll) {
            return Ok(hidden.contains(&file.place));
        }
        let hidden = self.engine.core.ask(move |node| {
            let manifest = node.manifest();
            manifest.roll(&roll).map(|(roll, _)| manifest.hidden(roll)).unwrap_or_default()
        });
        let hidden = self.runtime.block_on(hidden).map_err(Failure::from)?;
        let deleted = hidden.contains(&file.place);
        self.hidden.insert(roll, hidden);
        Ok(deleted)
    }

    fn catalog(&mut self, roll: RollId) -> Result<Option<Arc<Catalog>>, Failure> {
        if let Some(at) = self.catalogs.iter().position(|(open, _)| *open == roll) {
            let found = self.catalogs.remove(at);
            let catalog = Arc::clone(&found.1);
            self.catalogs.push(found);
            return Ok(Some(catalog));
        }
        let record: Option<Roll> = self
            .runtime
            .block_on(
                self.engine.core.ask(move |node| node.manifest().roll(&roll).map(|(roll, _)| roll.clone())),
            )
            .map_err(Failure::from)?;
        let (Some(record), Some(key)) = (record, &self.engine.reading_key) else { return Ok(None) };
        match self.engine.catalogs.catalog(self.engine.library_id, &record, key) {
            Ok(catalog) => {
                let catalog = Arc::new(catalog);
                if self.catalogs.len() == OPEN {
                    self.catalogs.remove(0);
                }
                self.catalogs.push((roll, Arc::clone(&catalog)));
                Ok(Some(catalog))
            }
            Err(error) => {
                tracing::warn!("a catalog cannot be read, its files are stored anew: {error}");
                Ok(None)
            }
        }
    }

    /// Whether every roll among `extents` can be read.
    fn are_readable(&mut self, extents: &[Extent]) -> Result<bool, Failure> {
        for roll in extents.iter().filter_map(|extent| extent.roll) {
            let readable = match self.readable.get(&roll) {
                Some(known) => *known,
                None => {
                    let asked = self.engine.core.ask(move |node| is_readable(node, &roll));
                    let readable = self.runtime.block_on(asked).map_err(Failure::from)?;
                    self.readable.insert(roll, readable);
                    readable
                }
            };
            if !readable {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

async fn catch_up(engine: &Engine) -> Result<(), Failure> {
    let deadline = tokio::time::Instant::now() + CATCH_UP;
    while !engine.core.ask(|node| node.has_synced_with_all()).await? && tokio::time::Instant::now() < deadline
    {
        tokio::time::sleep(CATCH_UP_ROUND).await;
    }
    Ok(())
}

/// The files of a shoot, none if there is no such shoot yet.
async fn files_of(engine: &Arc<Engine>, shoot: &str, are_edits: bool) -> Result<Own, Failure> {
    catch_up(engine).await?;
    let mut own = Own::new();
    let Some(shoot) = shoot_called(engine, shoot).await? else { return Ok(own) };
    let leaving = leaving(&engine.store);
    let mut sections = Sections::of(engine, &shoot).await?;
    while let Some(lists) = sections.next().await? {
        let listing = blocking(move || lists.listing()).await;
        let edited = listing.files(shown(&shoot)).filter(|file| file.entry().details.is_edit);
        let edited: BTreeSet<&[u8]> = edited.map(|file| file.path).collect();
        // An edit that goes back to an earlier version is listed anew, with its date.
        for file in listing
            .files(|roll, place| !leaving.has(roll, place))
            .filter(|file| !(are_edits && file.version_of.is_some()))
        {
            let listed = match file.is_earlier {
                true if edited.contains(file.latest_path().as_slice()) => Listed::Edited,
                true => Listed::Earlier,
                false => Listed::Here,
            };
            for Place { roll, number, entry, .. } in file.places {
                let name = if are_edits { file.path } else { entry.path_bytes() };
                add_place(&mut own, NamedContent::from_parts(entry.hash, name), (roll, number, listed));
            }
        }
    }
    Ok(own)
}

fn add_place(own: &mut Own, file: NamedContent, place: (RollId, u32, Listed)) {
    // Most files have one place, and a first push would make room for four.
    own.entry(file).or_insert_with(|| Vec::with_capacity(1)).push(place);
}

/// Files are stored anew where the index cannot tell whether they are known.
fn unless_unreadable<T: Default>(read: Result<T, StoreError>) -> T {
    read.unwrap_or_else(|error| {
        tracing::error!("the index of known files cannot be read, files are stored anew: {error}");
        T::default()
    })
}

/// Whether the roll is kept for some shoot, and can be rebuilt from what answers now. A drive in a drawer may never
/// come back, and the card that is at hand now will be formatted.
fn is_readable(node: &Node, roll: &RollId) -> bool {
    let manifest = node.manifest();
    // The files of a shoot that was renamed lie in rolls that are only referred to.
    let is_referred_to = || manifest.referring_to(roll).any(|other| !manifest.is_trashed(other));
    manifest.roll(roll).is_some_and(|(record, _)| !manifest.is_trashed(record) || is_referred_to())
        && node.is_readable_now(roll)
}
