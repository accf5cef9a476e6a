//! Which files of a shoot the working folder lacks, and where each belongs. Looks at the folder, and changes nothing.

use std::collections::{HashMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::Content;
use safelight_core::files::proof::Proof;
use safelight_core::files::{is_litter, split, with_mark};
use safelight_platform::fs::times::Times;
use safelight_proto::id::{FileId, Hash};
use safelight_store::db::working::{Presence, WorkingFile};
use safelight_store::{Store, StoreError};

use super::as_path;
use super::origin::last_name;
use crate::listing::Listed;
use crate::listing::earlier::{Earlier, Versions};
use crate::listing::kind::Kind;
use crate::naming::{NamedGroup, Rules, Stems, caseless};
use crate::restore::files::{Part, parts, places_of};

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
    /// What lies there now: this very file, or what it was saved over.
    pub found: Option<Hash>,
    /// What can stand in for it, the oldest first.
    pub earlier: Vec<Earlier>,
    /// The file that it stands in for, and how that is told.
    pub stands_in_for: Option<(WorkingFile, String)>,
}

impl Placing {
    pub fn needs_copy(&self) -> bool {
        self.found != Some(self.record.content.hash)
    }

    /// This file, or else for an empty path its newest version that is not known to be `unreadable`.
    pub fn readable(mut self, unreadable: &HashSet<Hash>) -> Option<Self> {
        if !self.places.is_empty() && !unreadable.contains(&self.record.content.hash) {
            return Some(self);
        }
        self.earlier.retain(|version| !unreadable.contains(&version.content.hash));
        let version = self.earlier.pop().filter(|_| self.found.is_none())?;
        let told = version.told(&String::from_utf8_lossy(&self.record.path));
        let times = Times { modified_ns: version.modified_ns.unwrap_or(0), changed_ns: 0 };
        Some(Self {
            record: WorkingFile { content: version.content, times, ..self.record.clone() },
            places: places_of(&version),
            has_date: version.modified_ns.is_some(),
            stands_in_for: Some((self.record, told)),
            ..self
        })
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
    let planner = Planner {
        folder,
        shoot,
        wish,
        files: &files,
        contents: &own,
        versions: Versions::of(&files),
        saved_over: saved_over(&files),
        by_path: copies.iter().map(|copy| (caseless(&copy.path), copy)).collect(),
        by_name: copies.iter().map(|copy| ((copy.content.hash, copy.name.clone()), copy)).collect(),
        by_hash: copies.iter().map(|copy| (copy.content.hash, copy)).collect(),
    };
    let (mut stems, mut taken, mut placings) = (Stems::default(), TakenStems::default(), Vec::new());
    for group in wish.rules.groups(shoot, &files) {
        let (photo, ending) = (&files[group.files[0].0], &group.files[0].1);
        if is_litter(photo.path) || !group.files.iter().any(|(at, _)| planner.is_wished(&files[*at])) {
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
                let path = [stem, ending].concat();
                (!taken.has(&folder.join(as_path(stem))) && !planner.is_reserved(&path))
                    || planner.content_at(&path).is_some_and(|found| planner.may_replace(photo, found))
            }),
        };
        placings.extend(planner.placings(&group, &stem));
    }
    let mut paths = HashSet::new();
    placings.retain(|placing| paths.insert(placing.record.path.clone()));
    Ok(placings)
}

/// For the last save of each file, the contents that it was saved over, the newest first.
fn saved_over(files: &[Listed<'_>]) -> HashMap<(FileId, Hash), Vec<Hash>> {
    let mut all: HashMap<_, Vec<Hash>> = HashMap::new();
    let mut files = Vec::from_iter(files);
    files.sort_by_key(|file| std::cmp::Reverse(file.succession.map(|succession| succession.order)));
    for file in files {
        if let Some(last) = file.succession.and_then(|succession| succession.last_save) {
            all.entry((file.file, last)).or_default().push(file.entry().hash);
        }
    }
    all
}

struct Planner<'p, 'a> {
    folder: &'p Path,
    shoot: &'p str,
    wish: &'p WorkingCopyOptions,
    files: &'p [Listed<'a>],
    /// All that the shoot has.
    contents: &'p HashMap<Hash, bool>,
    versions: Versions<'p, 'a>,
    saved_over: HashMap<(FileId, Hash), Vec<Hash>>,
    /// The copies that were made of them.
    by_path: HashMap<String, &'p WorkingFile>,
    by_name: HashMap<(Hash, Vec<u8>), &'p WorkingFile>,
    by_hash: HashMap<Hash, &'p WorkingFile>,
}

impl<'p, 'a> Planner<'p, 'a> {
    /// Who asks for a whole shoot also gets the files that lost their name to another without being replaced by it.
    fn is_wished(&self, file: &Listed<'_>) -> bool {
        let is_discarded_sidecar =
            file.is_earlier && file.entry().details.is_edit && Kind::of(file.path) == Kind::Sidecar;
        let is_work = || self.wish.again && !is_discarded_sidecar && !file.is_replaced(Proof::Followed);
        (file.version_of.is_none() || is_work())
            && self.wish.only.as_ref().is_none_or(|only| only.contains(&file.entry().hash))
    }

    /// The content of a file, and then those that it was saved over.
    fn line(&self, file: &Listed<'_>) -> impl Iterator<Item = Hash> {
        let own = file.entry().hash;
        [own].into_iter().chain(self.saved_over.get(&(file.file, own)).into_iter().flatten().copied())
    }

    fn may_replace(&self, file: &Listed<'_>, content: Hash) -> bool {
        self.line(file).any(|own| own == content)
    }

    /// The copy of a file, or of what it was saved over. Only a photo is known by its content alone: many sidecars are equal.
    fn copy_of(&self, file: &Listed<'_>) -> Option<&'p WorkingFile> {
        let name = file.version_of.unwrap_or(file.path);
        let named = self.line(file).find_map(|hash| self.by_name.get(&(hash, name.to_vec())));
        let equal = || {
            self.line(file)
                .find_map(|hash| self.by_hash.get(&hash))
                .filter(|_| Kind::of(file.path).is_frame())
        };
        named.or_else(equal).copied()
    }

    /// The copy beside which the rest of a group belongs, however people have moved and renamed it.
    fn copy_in(&self, group: &NamedGroup) -> Option<&'p WorkingFile> {
        let copies = group.files.iter().map(|(at, _)| &self.files[*at]).filter_map(|file| {
            let names = [&group.stem, split(file.path).0].map(last_name);
            let is_named =
                |copy: &WorkingFile| names.iter().any(|name| has_stem(last_name(&copy.path), name));
            self.copy_of(file).filter(|copy| !is_older_picture(copy, file) || is_named(copy))
        });
        copies.min_by_key(|copy| copy.presence != Presence::There)
    }

    fn is_there(&self, path: &[u8]) -> bool {
        self.folder.join(as_path(path)).symlink_metadata().is_ok()
    }

    fn content_at(&self, path: &[u8]) -> Option<Hash> {
        Some(Content::read(&self.folder.join(as_path(path))).ok()?.hash)
    }

    /// Whether a file of the shoot lies at `path`, or is to come back there.
    fn is_reserved(&self, path: &[u8]) -> bool {
        self.by_path.get(&caseless(path)).is_some_and(|copy| copy.presence != Presence::Removed)
    }

    /// The path for a file that has no copy yet. Another file of the shoot that has its name stays, and it comes beside that.
    fn new_path(&self, file: &Listed<'_>, usual: Vec<u8>) -> Vec<u8> {
        let is_anothers = |path: &Vec<u8>| match self.content_at(path) {
            Some(found) => self.contents.contains_key(&found) && !self.may_replace(file, found),
            None => self.is_reserved(path),
        };
        let (stem, ending) = split(&usual);
        let marked =
            (2_u64..).map(|number| [&with_mark(stem, &format!(" (other {number})")), ending].concat());
        [usual.clone()].into_iter().chain(marked).find(|path| !is_anothers(path)).unwrap_or_default()
    }

    fn placings(&self, group: &NamedGroup, stem: &[u8]) -> Vec<Placing> {
        let is_beside_guest = self.copy_in(group).is_some_and(|copy| copy.is_guest);
        let placing = |(at, ending): &(usize, Vec<u8>)| {
            let (file, beside) =
                (Some(&self.files[*at]).filter(|file| self.is_wished(file))?, [stem, ending].concat());
            let here = self.by_path.get(&caseless(&beside)).copied();
            let copies = here.filter(|copy| self.may_replace(file, copy.content.hash)).into_iter().chain(
                self.copy_of(file).filter(|copy| !is_older_picture(copy, file) || has_stem(&copy.path, stem)),
            );
            let copy = copies.min_by_key(|copy| copy.content.hash != file.entry().hash);
            let path = copy.map_or_else(|| self.new_path(file, beside), |copy| copy.path.clone());
            if copy.is_some_and(|copy| copy.content.hash == file.entry().hash)
                && (!self.wish.again || self.is_there(&path))
            {
                return None;
            }
            // Anything else at that path is somebody's edit. It stays, and becomes the latest version.
            let found = match self.is_there(&path) {
                true => Some(self.content_at(&path).filter(|found| self.may_replace(file, *found))?),
                false => None,
            };
            let entry = file.entry();
            let record = WorkingFile {
                path,
                content: Content::of(entry),
                times: Times { modified_ns: entry.modified_ns.unwrap_or(0), changed_ns: 0 },
                presence: Presence::There,
                shoot: self.shoot.to_owned(),
                name: file.latest_path(),
                is_guest: copy.map_or(is_beside_guest, |copy| copy.is_guest),
            };
            let places = file.places.iter().map(|place| parts(place.roll, place.entry)).collect();
            let earlier = if self.wish.again { self.versions.before(file) } else { Vec::new() };
            let has_date = entry.modified_ns.is_some();
            Some(Placing { record, places, rights: None, has_date, found, earlier, stands_in_for: None })
        };
        group.files.iter().filter_map(placing).collect()
    }
}

/// Such a copy is not replaced once it was renamed or taken away from its photo: that is how people keep a look.
fn is_older_picture(copy: &WorkingFile, file: &Listed<'_>) -> bool {
    Kind::of(file.path).is_frame() && copy.content.hash != file.entry().hash
}

/// Whether a path has this stem, but for a mark that tells it from another file.
fn has_stem(path: &[u8], stem: &[u8]) -> bool {
    split(path).0.strip_prefix(stem).is_some_and(|mark| {
        let number = mark
            .strip_prefix(b" (other ")
            .or(mark.strip_prefix(b" ("))
            .and_then(|rest| rest.strip_suffix(b")"));
        mark.is_empty() || number.is_some_and(|number| number.iter().all(u8::is_ascii_digit))
    })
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
