//! The library's shoots, as far as decisions about jobs need them.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;

use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, Item};

use crate::history::Keys;
use crate::lineage::id;
use crate::names::normal_name;
use crate::tree::{Path, Tree, files, is_frame};

/// The length of a file, and the digest of its first megabyte.
pub type Fingerprint = (u64, [u8; 16]);

pub type Lookup<'a, T, E> = Pin<Box<dyn Future<Output = Result<T, E>> + Send + 'a>>;

/// Looks up shoots on demand, because a decision needs only a few of them and cannot know which beforehand.
pub trait Shoots<E>: Sync {
    /// The shoot that has this name now.
    fn named<'a>(&'a self, name: &'a str) -> Lookup<'a, Option<Shoot>, E>;

    /// The shoots that show the content of `file`.
    fn holding<'a>(&'a self, file: &'a FileItem) -> Lookup<'a, Vec<Holder>, E>;

    /// The keys of all folders that have ever had one of these contents.
    fn keys_with(&self, contents: BTreeSet<Hash>) -> Lookup<'_, Keys, E>;

    /// Waits briefly for the file lists of shoots that another studio has just begun.
    fn catch_up(&self) -> Lookup<'_, (), E>;

    /// Reads the beginnings of files in the folder that is being recorded. Unreadable ones are left out.
    fn fingerprints(&self, paths: Vec<Path>) -> Lookup<'_, Vec<Fingerprint>, E>;
}

/// A shoot that shows some content.
#[derive(Debug, Clone)]
pub struct Holder {
    pub shoot: String,
    /// The content can be rebuilt now, and is in no parcel that may still be refused.
    pub is_readable: bool,
}

pub struct Shoot {
    pub title: String,
    /// Its present and former names.
    pub names: BTreeSet<String>,
    /// All versions, without the files that are moving to another shoot.
    pub files: Vec<ShootFile>,
}

pub struct ShootFile {
    pub path: Path,
    /// The path of its latest version, which records have as their `name`.
    pub name: Path,
    pub fingerprint: Fingerprint,
    pub hash: Hash,
    pub is_earlier: bool,
    /// The file was ingested from a card directly into this shoot, so the owner typed the shoot's name.
    pub is_from_card: bool,
}

impl Shoot {
    /// All versions of its photos and films.
    pub fn photos(&self) -> impl Iterator<Item = &ShootFile> {
        self.files.iter().filter(|file| is_frame(&file.path))
    }

    pub fn photo_contents(&self) -> BTreeSet<Hash> {
        self.photos().map(|photo| photo.hash).collect()
    }
}

/// Tells which records are of one shoot. A record keeps the name that its shoot had before a rename, a merge or a split.
#[derive(Clone)]
pub struct Members {
    /// Its name, and those that it had.
    pub names: BTreeSet<String>,
    /// The contents that the shoot shows, each with whether it came from another shoot.
    pub contents: BTreeMap<Hash, bool>,
    /// For the contents that came from another shoot, the names of the other shoots that have them, too.
    pub also_in: BTreeMap<Hash, BTreeSet<String>>,
    /// The ids of files that another folder has recorded under this shoot. See [`Self::add_split_off`].
    pub ids: BTreeSet<u64>,
}

impl Members {
    /// Adds the files of `own` that another folder has since split off from this shoot or into it, so that a fetch moves them here,
    /// too. `keys` are those of their contents.
    pub fn add_split_off(&mut self, own: &Tree, keys: &Keys) {
        let unsure = files(own).map(|(_, file)| file).filter(|file| !self.has(file));
        let was_ours = BTreeMap::from_iter(unsure.map(|file| (id(file), self.is_named_by(file))));
        for file in
            keys.values().flat_map(BTreeMap::values).filter_map(|past| past.last()?.1.as_ref()?.file())
        {
            match (was_ours.get(&id(file)), self.is_named_by(file)) {
                (Some(true), false) => _ = self.contents.insert(file.hash, true),
                (Some(false), true) => _ = self.ids.insert(id(file)),
                _ => {}
            }
        }
    }

    /// Whether a record names the shoot, even if that does not have its content.
    pub fn is_named_by(&self, file: &FileItem) -> bool {
        self.names.contains(&normal_name(&file.shoot))
    }

    pub fn has(&self, file: &FileItem) -> bool {
        let is_of_another = || {
            self.also_in.get(&file.hash).is_some_and(|names| names.contains(&normal_name(&file.shoot)))
                && !self.is_named_by(file)
                && !self.ids.contains(&id(file))
        };
        self.may_have(file) && !is_of_another()
    }

    /// The same, but a record counts even if another shoot with its content and its shoot's name could have it. Many shoots were
    /// "untitled folder" once.
    pub fn may_have(&self, file: &FileItem) -> bool {
        self.contents.get(&file.hash).is_some_and(|was_moved| *was_moved || self.is_named_by(file))
    }

    pub fn has_item(&self, item: &Item) -> bool {
        item.file()
            .is_some_and(|file| self.has(file) || file.other.as_ref().is_some_and(|other| self.has(other)))
    }
}
