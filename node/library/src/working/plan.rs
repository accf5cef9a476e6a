//! Which files of a shoot the working folder lacks, and where each belongs. Looks at the folder, and changes nothing.

use std::collections::{HashMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::Content;
use safelight_core::restore::names::split;
use safelight_proto::id::Hash;
use safelight_store::db::working::{Presence, WorkingFile};
use safelight_store::{Store, StoreError};

use super::as_path;
use crate::listing::Listed;
use crate::listing::kind::Kind;
use crate::naming::{NamedGroup, Rules, Stems, caseless};

/// Selects and names the files of a working copy.
pub struct WorkingCopyOptions {
    pub rules: Rules,
    /// Only files of these contents.
    pub only: Option<HashSet<Hash>>,
    /// Also those that people have removed there.
    pub again: bool,
}

/// One file for the working folder.
pub struct Placing<'a> {
    pub file: Listed<'a>,
    /// Below the folder.
    pub path: Vec<u8>,
    /// What lies there now: this very file, or an earlier version of it.
    pub found: Option<Hash>,
    /// It goes beside a [guest](WorkingFile::is_guest).
    pub is_guest: bool,
}

impl Placing<'_> {
    pub fn needs_copy(&self) -> bool {
        self.found != Some(self.file.entry().hash)
    }
}

/// Plans the working copy of a shoot's `files`, including earlier versions. Blocks.
pub fn plan<'a>(
    store: &Store,
    folder: &Path,
    shoot: &str,
    files: Vec<Listed<'a>>,
    wish: &WorkingCopyOptions,
) -> Result<Vec<Placing<'a>>, StoreError> {
    // A file that was moved to this shoot keeps the copy that it had in the other.
    let was_moved =
        |file: &Listed<'_>| file.places.iter().any(|place| place.entry.details.moved_from.is_some());
    let own: HashMap<Hash, bool> = files.iter().map(|file| (file.entry().hash, was_moved(file))).collect();
    let copies = store.working_files(|copy| {
        own.get(&copy.content.hash).is_some_and(|moved| *moved || copy.shoot == shoot)
    })?;
    let mut planner = Planner {
        folder,
        wish,
        files: &files,
        versions: HashMap::new(),
        by_path: copies.iter().map(|copy| (caseless(&copy.path), copy)).collect(),
        by_name: copies.iter().map(|copy| ((copy.content.hash, copy.name.as_slice()), copy)).collect(),
        by_hash: copies.iter().map(|copy| (copy.content.hash, copy)).collect(),
    };
    files
        .iter()
        .for_each(|file| planner.versions.entry(file.latest_path()).or_default().push(file.entry().hash));
    let (mut stems, mut taken, mut placings) = (Stems::default(), TakenStems::default(), Vec::new());
    for group in wish.rules.groups(shoot, &files) {
        let (photo, ending) = (&files[group.files[0].0], &group.files[0].1);
        if photo.is_earlier || !group.files.iter().any(|(at, _)| planner.is_wished(&files[*at])) {
            continue;
        }
        let stem = match planner.copy_in(&group) {
            Some(copy) if copy.presence != Presence::There && !wish.again => continue,
            Some(copy) => split(&copy.path).0.to_vec(),
            None => stems.claim(&group.stem, |stem| {
                !taken.has(&folder.join(as_path(stem)))
                    || planner.version_at(photo, &[stem, ending].concat()).is_some()
            }),
        };
        placings.extend(planner.placings(&group, &stem));
    }
    let mut paths = HashSet::new();
    placings.retain(|placing| paths.insert(placing.path.clone()));
    Ok(placings)
}

struct Planner<'p, 'a> {
    folder: &'p Path,
    wish: &'p WorkingCopyOptions,
    files: &'p [Listed<'a>],
    /// The contents that each path of the shoot has had.
    versions: HashMap<Vec<u8>, Vec<Hash>>,
    /// The copies that were made of them.
    by_path: HashMap<String, &'p WorkingFile>,
    by_name: HashMap<(Hash, &'p [u8]), &'p WorkingFile>,
    by_hash: HashMap<Hash, &'p WorkingFile>,
}

impl<'p, 'a> Planner<'p, 'a> {
    fn is_wished(&self, file: &Listed<'_>) -> bool {
        self.wish.only.as_ref().is_none_or(|only| only.contains(&file.entry().hash))
    }

    /// The copy of any version of a file. Only a photo is known by its content alone: many sidecars are equal.
    fn copy_of(&self, file: &Listed<'_>) -> Option<&'p WorkingFile> {
        let versions = || self.versions.get(file.path).into_iter().flatten();
        let named = versions()
            .find_map(|hash| self.by_name.get(&(*hash, file.path)).map(|copy| caseless(&copy.path)));
        let equal =
            || versions().find_map(|hash| self.by_hash.get(hash)).filter(|_| Kind::of(file.path).is_frame());
        named.and_then(|path| self.by_path.get(&path)).or_else(equal).copied()
    }

    /// The copy beside which the rest of a group belongs, however people have moved and renamed it.
    fn copy_in(&self, group: &NamedGroup) -> Option<&'p WorkingFile> {
        let copies = group.files.iter().filter_map(|(at, _)| self.copy_of(&self.files[*at]));
        copies.min_by_key(|copy| copy.presence != Presence::There)
    }

    /// What is at `path`, if it is a version of `file`.
    fn version_at(&self, file: &Listed<'_>, path: &[u8]) -> Option<Hash> {
        let found = Content::read(&self.folder.join(as_path(path))).ok()?.hash;
        self.versions.get(file.path)?.contains(&found).then_some(found)
    }

    fn placings(&self, group: &NamedGroup, stem: &[u8]) -> Vec<Placing<'a>> {
        let is_beside_guest = self.copy_in(group).is_some_and(|copy| copy.is_guest);
        let placing = |(at, ending): &(usize, Vec<u8>)| {
            let (file, beside) =
                (Some(&self.files[*at]).filter(|file| self.is_wished(file))?, [stem, ending].concat());
            let copy = self.by_path.get(&caseless(&beside)).copied().or_else(|| self.copy_of(file));
            let path = copy.map_or(beside, |copy| copy.path.clone());
            let is_there = || self.folder.join(as_path(&path)).symlink_metadata().is_ok();
            if copy.is_some_and(|copy| copy.content.hash == file.entry().hash)
                && (!self.wish.again || is_there())
            {
                return None;
            }
            // Anything else at that path is somebody's edit. It stays, and becomes the latest version.
            let found = if is_there() { Some(self.version_at(file, &path)?) } else { None };
            Some(Placing {
                file: file.clone(),
                path,
                found,
                is_guest: copy.map_or(is_beside_guest, |copy| copy.is_guest),
            })
        };
        group.files.iter().filter_map(placing).collect()
    }
}

/// Stems that files have, by folder. A stranger's sidecar takes a stem, too: editors would apply it to the new photo.
#[derive(Default)]
struct TakenStems(HashMap<PathBuf, HashSet<String>>);

impl TakenStems {
    fn has(&mut self, stem: &Path) -> bool {
        let (Some(folder), Some(stem)) = (stem.parent(), stem.file_name()) else { return false };
        let stems = self.0.entry(folder.to_owned()).or_insert_with(|| {
            let files = fs::read_dir(folder).into_iter().flatten().flatten();
            files.map(|file| caseless(split(file.file_name().as_encoded_bytes()).0)).collect()
        });
        stems.contains(&caseless(stem.as_encoded_bytes()))
    }
}
