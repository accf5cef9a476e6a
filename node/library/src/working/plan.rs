//! Which files of a shoot the working folder lacks, and where each belongs. Looks at the folder, and changes nothing.

use std::collections::{HashMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::Content;
use safelight_core::files::{is_litter, split};
use safelight_platform::fs::times::Times;
use safelight_proto::id::Hash;
use safelight_store::db::working::{Presence, WorkingFile};
use safelight_store::{Store, StoreError};

use super::as_path;
use crate::listing::Listed;
use crate::listing::kind::Kind;
use crate::naming::{NamedGroup, Rules, Stems, caseless};
use crate::restore::files::{Part, parts};

/// Selects and names the files of a working copy.
pub struct WorkingCopyOptions {
    pub rules: Rules,
    /// Only files of these contents.
    pub only: Option<HashSet<Hash>>,
    /// Also those that people have removed there.
    pub again: bool,
}

/// One file for the working folder.
pub struct Placing {
    /// As it will be recorded, but for the time of its last change.
    pub record: WorkingFile,
    /// Where its bytes lie, for each time that it was taken in.
    pub places: Vec<Vec<Part>>,
    /// Those of the folder, unless it had its own.
    pub rights: Option<u32>,
    /// Whether it gets the date of its record.
    pub has_date: bool,
    /// What lies there now: this very file, or another version of it.
    pub found: Option<Hash>,
}

impl Placing {
    pub fn needs_copy(&self) -> bool {
        self.found != Some(self.record.content.hash)
    }
}

/// Plans the working copy of a shoot's `files`, including earlier versions. `names` are the shoot's, the present one first. Blocks.
pub fn plan(
    store: &Store,
    folder: &Path,
    names: &[String],
    files: Vec<Listed<'_>>,
    wish: &WorkingCopyOptions,
) -> Result<Vec<Placing>, StoreError> {
    let shoot = names[0].as_str();
    // A file that was moved to this shoot keeps the copy that it had in the other.
    let was_moved =
        |file: &Listed<'_>| file.places.iter().any(|place| place.entry.details.moved_from.is_some());
    let own: HashMap<Hash, bool> = files.iter().map(|file| (file.entry().hash, was_moved(file))).collect();
    let copies = store.working_files(|copy| {
        own.get(&copy.content.hash).is_some_and(|moved| *moved || names.contains(&copy.shoot))
    })?;
    let mut planner = Planner {
        folder,
        shoot,
        wish,
        files: &files,
        versions: HashMap::new(),
        by_path: copies.iter().map(|copy| (caseless(&copy.path), copy)).collect(),
        by_name: copies.iter().map(|copy| ((copy.content.hash, copy.name.as_slice()), copy)).collect(),
        by_hash: copies.iter().map(|copy| (copy.content.hash, copy)).collect(),
    };
    // The other of two edits is never replaced.
    files
        .iter()
        .filter(|file| file.is_earlier || file.version_of.is_none())
        .for_each(|file| planner.versions.entry(file.latest_path()).or_default().push(file.entry().hash));
    let (mut stems, mut taken, mut placings) = (Stems::default(), TakenStems::default(), Vec::new());
    for group in wish.rules.groups(shoot, &files) {
        let (photo, ending) = (&files[group.files[0].0], &group.files[0].1);
        if photo.version_of.is_some()
            || is_litter(photo.path)
            || !group.files.iter().any(|(at, _)| planner.is_wished(&files[*at]))
        {
            continue;
        }
        let stem = match planner.copy_in(&group) {
            Some(copy) if copy.presence != Presence::There && !wish.again => continue,
            Some(copy) => {
                // The files of a video card differ in all that is below its root.
                let mut roots = group.files.iter().filter(|(_, below)| below.starts_with(b"/"));
                roots
                    .find_map(|(_, below)| copy.path.strip_suffix(below.as_slice()))
                    .unwrap_or(split(&copy.path).0)
                    .to_vec()
            }
            None => stems.claim(&group.stem, |stem| {
                !taken.has(&folder.join(as_path(stem)))
                    || planner.version_at(photo, &[stem, ending].concat()).is_some()
            }),
        };
        placings.extend(planner.placings(&group, &stem));
    }
    let mut paths = HashSet::new();
    placings.retain(|placing| paths.insert(placing.record.path.clone()));
    Ok(placings)
}

struct Planner<'p, 'a> {
    folder: &'p Path,
    shoot: &'p str,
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

    fn placings(&self, group: &NamedGroup, stem: &[u8]) -> Vec<Placing> {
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
            let entry = file.entry();
            let record = WorkingFile {
                path,
                content: Content::of(entry),
                times: Times { modified_ns: entry.modified_ns.unwrap_or(0), changed_ns: 0 },
                presence: Presence::There,
                shoot: self.shoot.to_owned(),
                name: file.path.to_vec(),
                is_guest: copy.map_or(is_beside_guest, |copy| copy.is_guest),
            };
            let places = file.places.iter().map(|place| parts(place.roll, place.entry)).collect();
            Some(Placing { record, places, rights: None, has_date: entry.modified_ns.is_some(), found })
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
