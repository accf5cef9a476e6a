//! Divides a large shoot into sections, so that its files need not all be in memory at once.
//!
//! Names and versions are decided among the files of one folder, so a section is a run of whole folders. Only the numbers of photos
//! concern the whole shoot. A shoot can therefore be divided if every number is recorded, and no two computers have recorded the same.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use safelight_proto::catalog::{Catalog, Identity};

use super::clips::{Clips, PROXIES};
use super::decide::is_numbered;
use super::structure::InStructure;

/// Stands for the folders of all video cards, because the root of one depends on the others. No real folder has this path.
const VIDEO_CARDS: &[u8] = b"/";

/// Some results of [`folder_of`].
pub type Section = BTreeSet<Vec<u8>>;

/// The folder with which the file at `path` has to be listed. That of a clip includes its subfolders and proxies.
pub fn folder_of(path: &[u8]) -> &[u8] {
    if InStructure::of(path).is_some() {
        return VIDEO_CARDS;
    }
    if let Some(clip) = Clips::default().folder_of(path) {
        return &path[..path.len() - clip.below.len()];
    }
    let folder = &path[..path.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1)];
    folder.strip_suffix(PROXIES).unwrap_or(folder)
}

/// Tells which lists of a shoot have the files of each folder. Lists are known by their numbers.
#[derive(Debug, Default)]
pub struct Outline {
    folders: BTreeMap<Vec<u8>, Folder>,
    highest_number: u32,
}

#[derive(Debug, Default)]
struct Folder {
    entries: usize,
    lists: BTreeSet<usize>,
}

impl Outline {
    pub fn add(&mut self, list: usize, catalog: &Catalog) {
        for (path, identity) in identities(catalog) {
            let folder = self.folders.entry(folder_of(path).to_vec()).or_default();
            folder.entries += 1;
            folder.lists.insert(list);
            self.highest_number = self.highest_number.max(identity.map_or(0, |identity| identity.number));
        }
    }

    pub fn highest_number(&self) -> u32 {
        self.highest_number
    }

    /// The folder `first` and those after it, until they have `entries` or one is in `except`.
    pub fn section_from(&self, first: &[u8], entries: usize, except: &Section) -> Section {
        let mut section = Section::from([first.to_vec()]);
        if !self.folders.contains_key(first) {
            return section;
        }
        let mut total = 0;
        for (path, folder) in self.folders.range(first.to_vec()..) {
            if total >= entries || except.contains(path) {
                break;
            }
            total += folder.entries;
            section.insert(path.clone());
        }
        section
    }

    /// All folders, in sections of about so many `entries`.
    pub fn sections(&self, entries: usize) -> Vec<Section> {
        let mut sections: Vec<Section> = Vec::new();
        for path in self.folders.keys() {
            if sections.last().is_none_or(|last| !last.contains(path)) {
                sections.push(self.section_from(path, entries, &Section::new()));
            }
        }
        sections
    }

    pub fn lists_with(&self, section: &Section) -> BTreeSet<usize> {
        let folders = section.iter().filter_map(|path| self.folders.get(path));
        folders.flat_map(|folder| &folder.lists).copied().collect()
    }
}

/// Drops the entries and repeats outside of `section`. Returns the places that the remaining entries had.
pub fn narrow(catalog: &mut Catalog, section: &Section) -> Vec<u32> {
    let mut places = Vec::new();
    let mut place = 0;
    catalog.entries.retain(|entry| {
        let is_inside = section.contains(folder_of(entry.path_bytes()));
        places.extend(is_inside.then_some(place));
        place += 1;
        is_inside
    });
    catalog.entries.shrink_to_fit();
    catalog.repeats.retain(|repeat| section.contains(folder_of(repeat.path_bytes())));
    places
}

/// Finds out whether a shoot's sections, each on a shelf of its own, give the same files as the whole shoot. It keeps 40 bytes of each entry.
#[derive(Debug, Default)]
pub struct Divisibility {
    /// The digest of each entry's photo, with its number and the digest of its folder.
    photos: Vec<(u64, (u32, u64))>,
    /// The digests of each entry's name and file.
    names: Vec<(u64, u64)>,
    has_undecided: bool,
    has_shown: bool,
}

impl Divisibility {
    /// `hidden` is the number of entries that the list does not show.
    pub fn add(&mut self, catalog: &Catalog, hidden: usize) {
        self.has_shown |= catalog.entries.len() > hidden;
        for (path, identity) in identities(catalog) {
            let Some(identity) = identity else {
                self.has_undecided = true;
                return;
            };
            let name = if identity.name.is_empty() { path } else { &identity.name };
            // How a name that is not UTF-8 is shown depends on all other names.
            self.has_undecided |= str::from_utf8(name).is_err()
                || folder_of(name) != folder_of(path)
                || (identity.number == 0 && is_numbered(name));
            self.photos.push((digest(identity.photo), (identity.number, digest(folder_of(path)))));
            self.names.push((digest(name), digest(identity.file)));
        }
    }

    pub fn is_divisible(self) -> bool {
        let numbered = self.photos.iter().filter(|(_, (number, _))| *number > 0);
        let numbers = Vec::from_iter(numbered.map(|(photo, (number, _))| (*number, *photo)));
        // A shoot of which all was deleted counts from 1 again.
        let restarts = !self.has_shown && !self.photos.is_empty();
        !self.has_undecided
            && !restarts
            && has_one_value_for_each_key(numbers)
            && has_one_value_for_each_key(self.photos)
            && has_one_value_for_each_key(self.names)
    }
}

fn identities(catalog: &Catalog) -> impl Iterator<Item = (&[u8], Option<&Identity>)> {
    let entries = catalog.entries.iter().map(|entry| (entry.path_bytes(), entry.details.identity.as_ref()));
    entries.chain(catalog.repeats.iter().map(|repeat| (repeat.path_bytes(), repeat.identity.as_ref())))
}

fn digest(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn has_one_value_for_each_key<K: Ord, V: Ord>(mut pairs: Vec<(K, V)>) -> bool {
    pairs.sort_unstable();
    pairs.windows(2).all(|pair| pair[0].0 != pair[1].0 || pair[0].1 == pair[1].1)
}
