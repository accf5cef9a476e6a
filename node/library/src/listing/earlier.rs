//! Earlier versions, which stand in for a file that cannot be read.

use std::collections::{HashMap, HashSet};

use safelight_common::Content;
use safelight_core::files::proof::Proof;
use safelight_engine::names::normal_name;
use safelight_proto::catalog::Extent;
use safelight_proto::id::{FileId, Hash, RollId};
use safelight_proto::journal::FileItem;

use super::as_of::AsOf;
use super::{Listed, Listing};

#[derive(Debug, Clone)]
pub struct Earlier {
    pub content: Content,
    pub modified_ns: Option<i64>,
    /// Where its bytes lie, for each time that it was taken in. Every extent names its roll.
    pub places: Vec<Vec<Extent>>,
}

impl Earlier {
    fn of(file: &Listed<'_>) -> Self {
        let places = file.places.iter().map(|place| place.entry.referred_to(place.roll).extents).collect();
        Self { content: Content::of(file.entry()), modified_ns: file.entry().modified_ns, places }
    }

    /// Tells people that it lies at `path`.
    pub fn told(&self, path: &str) -> String {
        match self.modified_ns.and_then(|ns| u64::try_from(ns / 1_000_000).ok()) {
            Some(ms) => format!("{path}, as it was saved on {}", AsOf(ms).local()),
            None => path.to_owned(),
        }
    }
}

/// The earlier versions of each file of a shoot, the oldest first.
pub struct Versions<'f, 'a>(HashMap<FileId, Vec<&'f Listed<'a>>>);

impl<'f, 'a> Versions<'f, 'a> {
    pub fn of(files: &'f [Listed<'a>]) -> Self {
        let mut by_file: HashMap<FileId, Vec<&Listed<'_>>> = HashMap::new();
        for file in files.iter().filter(|file| file.is_earlier) {
            by_file.entry(file.file).or_default().push(file);
        }
        by_file.values_mut().for_each(|versions| versions.sort_by_key(|version| order(version)));
        Self(by_file)
    }

    /// The oldest first. Where saves were recorded, files that only had the same name are not among them.
    pub fn before(&self, file: &Listed<'_>) -> Vec<Earlier> {
        let line = |version: &Listed<'_>| version.entry().details.line;
        let is_before = |version: &&&Listed<'_>| {
            let is_related = match line(version).zip(line(file)) {
                Some((one, other)) => one == other,
                None => version.is_replaced(Proof::Followed) || (!file.is_earlier && line(file).is_none()),
            };
            is_related && order(version) < order(file)
        };
        self.0
            .get(&file.file)
            .into_iter()
            .flatten()
            .filter(is_before)
            .map(|version| Earlier::of(version))
            .collect()
    }
}

fn order(file: &Listed<'_>) -> Option<usize> {
    file.succession.map(|succession| succession.order)
}

/// The earlier versions of the files of folders, collected shoot by shoot.
#[derive(Default)]
pub struct EarlierInFolders {
    /// The names that each wanted content has in its shoots.
    names: HashMap<Hash, Vec<Vec<u8>>>,
    /// Files that no list shows, by shoot. A moment can reach other places before the list of its files does.
    unlisted: HashMap<String, Vec<FileItem>>,
    found: HashMap<(Hash, Vec<u8>), Vec<Earlier>>,
}

impl EarlierInFolders {
    pub fn want(&mut self, file: &FileItem, is_listed: bool) {
        match is_listed {
            true => self.names.entry(file.hash).or_default().push(file.name.clone()),
            false => self.unlisted.entry(normal_name(&file.shoot)).or_default().push(file.clone()),
        }
    }

    pub fn has_unlisted(&self) -> bool {
        !self.unlisted.is_empty()
    }

    pub fn look(&mut self, shoot: &str, listing: &Listing, is_shown: impl Fn(&RollId, u32) -> bool) {
        let files: Vec<Listed<'_>> = listing.files(is_shown).collect();
        let versions = Versions::of(&files);
        for file in files.iter().filter(|file| file.succession.is_some()) {
            let is_its =
                |name: &&Vec<u8>| **name == file.latest_path() || name.ends_with(file.entry().path_bytes());
            for name in self.names.get(&file.entry().hash).into_iter().flatten().filter(is_its) {
                self.found.insert((file.entry().hash, name.clone()), versions.before(file));
            }
        }
        let former = listing.lists.iter().map(|(_, list)| list.shoot_name.as_str());
        let names: HashSet<String> = former.chain([shoot]).map(normal_name).collect();
        let listed: HashSet<Hash> = listing.lines().map(|line| line.entry.hash).collect();
        // One that is listed and not shown was deleted, and nothing stands in for it.
        let unlisted = names.iter().filter_map(|name| self.unlisted.get(name)).flatten();
        for item in unlisted.filter(|item| !listed.contains(&item.hash)) {
            let Ok(at) = files.binary_search_by(|file| file.path.cmp(&item.name)) else { continue };
            let mut earlier = versions.before(&files[at]);
            earlier.push(Earlier::of(&files[at]));
            earlier.retain(|version| version.modified_ns <= Some(item.modified_ns));
            self.found.insert((item.hash, item.name.clone()), earlier);
        }
    }

    /// The oldest first.
    pub fn of(&self, content: Hash, name: &[u8]) -> Vec<Earlier> {
        self.found.get(&(content, name.to_vec())).cloned().unwrap_or_default()
    }
}
