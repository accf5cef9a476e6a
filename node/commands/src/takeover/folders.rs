//! The folders of the studio that this one replaces, and where each is here.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use safelight_common::{Failure, RawPath, Step};
use safelight_engine::settings::list::{NONE, WORKING_FOLDER};
use safelight_engine::settings::working_folder;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::origins::{Bequest, is_plain_copy};
use safelight_library::checkout::staging::is_marked;
use safelight_library::naming::template::Template;
use safelight_library::watches::{self, WatchSettings, WatchedFolder};
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::copy::Parts;
use super::on_drive::{self, OnDrive};
use crate::withdrawn::change_document;

/// In the set-up it has only those that are not here yet: this computer may be lost before they are.
pub(super) const KEY: &str = "former-folders";

/// The key of the user's home folder in the set-up.
pub(super) const HOME: &str = "home-folder";

/// Reads as a [`WatchedFolder`] does, also with a path of another system.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FormerFolder {
    pub path: String,
    /// `None` for the working folder.
    pub shoot: Option<String>,
    pub shoot_per_folder: bool,
    pub name_template: Option<Template>,
    /// The path that was chosen for it here.
    pub now_at: Option<RawPath>,
    /// It was not at its path at the takeover, and that path has not been protected since.
    pub was_away: bool,
    /// The time of the first takeover, milliseconds since 1970. `None` if an earlier version took it over.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken_over_ms: Option<u64>,
    /// True if this computer protected the folder, and then had its data folder restored from an earlier backup.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub was_forgotten: bool,
    /// `None` on the system drive, and in the set-ups of earlier versions.
    pub on_drive: Option<OnDrive>,
    /// The user's home folder on that computer. `None` in the set-ups of earlier versions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
}

impl FormerFolder {
    /// The working folder comes first.
    pub fn all(store: &Store) -> Vec<Self> {
        store.document(KEY)
    }

    pub(crate) fn in_setup(parts: &Parts) -> Vec<Self> {
        let working = parts
            .text(WORKING_FOLDER)
            .filter(|path| *path != NONE)
            .map(|path| Self { path: path.into(), ..Self::default() });
        let watching = parts.get::<Value>(watches::KEY).unwrap_or_default();
        let watched = watching["folders"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|one| Self::deserialize(one).ok());
        let on_drives: BTreeMap<String, OnDrive> = parts.get(on_drive::KEY).unwrap_or_default();
        let own = working.into_iter().chain(watched);
        let home: Option<String> = parts.get(HOME);
        let own =
            own.map(|one| Self { on_drive: on_drives.get(&one.path).cloned(), home: home.clone(), ..one });
        own.chain(parts.get::<Vec<Self>>(KEY).unwrap_or_default()).collect()
    }

    /// Notes it, and passes its bequest on to its path here. Blocks.
    pub(crate) fn keep(mut self, store: &Store) -> Result<(), StoreError> {
        if let Some(earlier) = Self::all(store).into_iter().find(|one| one.path == self.path) {
            self.now_at = self.now_at.or(earlier.now_at);
            self.taken_over_ms = earlier.taken_over_ms.or(self.taken_over_ms);
        }
        self.pass_bequest_on(store)?;
        change_document(store, KEY, |all: &mut Vec<Self>| {
            all.retain(|one| one.path != self.path);
            all.push(self);
            all.sort_by_key(|one| (one.shoot.is_some(), one.path.clone()));
        })
    }

    /// Blocks.
    pub(super) fn pass_bequest_on(&self, store: &Store) -> Result<(), StoreError> {
        let bequest = Bequest::of(store, Some(Path::new(&self.path))).filter(|_| self.shoot.is_some());
        match self.now_at.as_ref().zip(bequest) {
            Some((to, bequest)) => Bequest::keep(store, Some(to.as_path()), Some(bequest)),
            None => Ok(()),
        }
    }

    /// The protected folder that goes on from it.
    pub fn here(&self, store: &Store) -> Option<PathBuf> {
        let Some(shoot) = &self.shoot else { return working_folder(store) };
        let path_of = |one: &Self| {
            one.now_at.as_ref().map_or(PathBuf::from(&one.path), |path| path.as_path().to_owned())
        };
        let all = Self::all(store);
        let taken = Vec::from_iter(all.iter().map(path_of));
        let protected = WatchSettings::protected(store);
        let namesakes = all.iter().filter(|one| {
            one.path != self.path && one.shoot == self.shoot && !protected.contains(&path_of(one))
        });
        let namesakes = Vec::from_iter(namesakes.map(|one| one.path.as_str()));
        let by_hand = WatchSettings::of(store)
            .folders
            .into_iter()
            .filter(|one| one.shoot == *shoot)
            .map(|one| one.path.as_path().to_owned());
        let by_hand = by_hand.filter(|path| {
            !taken.contains(path) && is_successor(&path.to_string_lossy(), &self.path, &namesakes)
        });
        protected.iter().filter(|path| **path == path_of(self)).cloned().chain(by_hand).next()
    }

    /// Whether the folder `here`, which [`Self::here`] named, has inherited this one's records. One that the owner has protected by
    /// hand has not.
    pub(crate) fn is_linked_to(&self, store: &Store, here: &Path) -> bool {
        let linked_path = self.now_at.as_ref().map_or(Path::new(&self.path), RawPath::as_path);
        (self.shoot.is_none() || here == linked_path) && !is_plain_copy(store, here)
    }

    /// Whether `folder`, which [`Self::here`] named, has all of this one's files. Blocks.
    pub(crate) fn has_arrived_in(self, folder: &Folder) -> Result<bool, Failure> {
        let store = folder.store();
        let watched = self.shoot.is_some().then_some(folder.path.as_path());
        let linked_path = self.now_at.as_ref().map_or(Path::new(&self.path), RawPath::as_path);
        // The owner protected a folder of the same name by hand. It knows nothing of the old one's files until it inherits them.
        if watched.is_some_and(|path| path != linked_path) {
            // The match is a guess. Once the folder's own files are recorded, inherited ones go beside them and replace none.
            let gaps = folder.library.backlog.gaps(&folder.inlet());
            if folder.library.watches.new_files() > 0 || gaps.values().any(|gap| gap.is_under_way) {
                return Ok(false);
            }
            Self { now_at: Some(folder.path.clone().into()), ..self }.keep(store)?;
        }
        // Mounting records the inherited files as missing.
        if Bequest::of(store, watched).is_some() && folder.mount(false).is_err() {
            return Ok(false);
        }
        Ok(folder.census()?.values().all(|share| share.missing == 0))
    }

    /// Whether it is at its old path. Blocks.
    pub(super) fn is_there(&self) -> bool {
        self.is_at(Path::new(&self.path))
    }

    /// Looks at its old path, and on the drive of the same name or id among the `mounts`. Blocks.
    pub(super) fn find(&self, mounts: &[PathBuf]) -> Option<PathBuf> {
        let by_id = self.on_drive.as_ref().and_then(|on_drive| {
            mounts.iter().find(|mount| on_drive.is_at(mount)).map(|mount| on_drive.below(mount))
        });
        [Some(PathBuf::from(&self.path)), on_its_drive(&self.path, mounts), by_id]
            .into_iter()
            .flatten()
            .find(|path| self.is_at(path))
    }

    pub(super) fn is_at(&self, path: &Path) -> bool {
        path.is_absolute() && if self.shoot.is_some() { path.is_dir() } else { is_marked(path) }
    }

    /// What the owner does to protect it here.
    pub(super) fn step(&self) -> Step {
        match &self.shoot {
            None => Step::WorkingFolder,
            Some(_) if self.shoot_per_folder => Step::WatchJobs { folder: self.path.clone() },
            Some(shoot) => Step::WatchFolder { shoot: shoot.clone() },
        }
    }

    /// The same, once it was found at `path`.
    pub(super) fn step_at(&self, store: &Store, path: &Path) -> Step {
        let folder = path.display().to_string();
        match self.step() {
            Step::WorkingFolder if working_folder(store).is_some() => Step::WatchJobs { folder },
            Step::WatchJobs { .. } => Step::WatchJobs { folder },
            step => step,
        }
    }

    pub(crate) fn watched_at(self, path: RawPath) -> Option<WatchedFolder> {
        Some(WatchedFolder {
            path,
            shoot: self.shoot?,
            name_template: self.name_template,
            shoot_per_folder: self.shoot_per_folder,
        })
    }
}

pub(super) fn names(path: &str) -> Vec<&str> {
    path.split(['/', '\\']).filter(|name| !name.is_empty()).collect()
}

/// Whether a manually added folder matches `former` better than the `namesakes`, the other old folders with the same shoot name.
/// A match inherits the old folder's records. After a wrong match, a restore would add another drive's files to this folder.
fn is_successor(path: &str, former: &str, namesakes: &[&str]) -> bool {
    let likeness = |old: &str| {
        let is_other_drive = drive_name(old).zip(drive_name(path)).is_some_and(|(old, new)| old != new);
        let ends = names(old).into_iter().rev().zip(names(path).into_iter().rev());
        (!is_other_drive).then(|| ends.take_while(|(old, new)| old == new).count())
    };
    likeness(former).is_some() && namesakes.iter().all(|other| likeness(other) < likeness(former))
}

/// The name of the external drive that a path is on, where the path tells it.
pub(super) fn drive_name(path: &str) -> Option<&str> {
    match names(path)[..] {
        ["Volumes" | "mnt", drive, ..] | ["media", _, drive, ..] | ["run", "media", _, drive, ..] => {
            Some(drive)
        }
        _ => None,
    }
}

/// Where a path of another computer is here, if its drive is among the `mounts` under the same name.
pub fn on_its_drive(path: &str, mounts: &[PathBuf]) -> Option<PathBuf> {
    let names = names(path);
    let on = |mount: &PathBuf| match mount.file_name() {
        Some(label) => Some(
            names[names.iter().position(|name| label == *name)? + 1..]
                .iter()
                .fold(mount.clone(), |above, name| above.join(name)),
        ),
        None => (cfg!(windows) && Path::new(path).starts_with(mount)).then(|| path.into()),
    };
    mounts.iter().filter(|_| in_own_folder(path, Path::new("")).is_none()).filter_map(on).next()
}

/// The same for a path in a user's own folder, which is `own` here.
pub fn in_own_folder(path: &str, own: &Path) -> Option<PathBuf> {
    match &names(path)[..] {
        _ if own.is_absolute() && Path::new(path).starts_with(own) => Some(path.into()),
        ["home" | "Users", _, below @ ..] | ["C:", "Users", _, below @ ..] => {
            Some(below.iter().fold(own.to_owned(), |above, name| above.join(name)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_follow_their_drive_and_their_user() {
        let (own, mounts) =
            (Path::new("/Users/ada"), ["/Volumes/Silver", "/Volumes/Pictures"].map(PathBuf::from));
        assert_eq!(on_its_drive("/media/old/Silver/Jobs", &mounts), Some("/Volumes/Silver/Jobs".into()));
        assert_eq!(on_its_drive("/media/old/Red/Jobs", &mounts), None);
        assert_eq!(on_its_drive("/home/old/Pictures", &mounts), None);
        assert_eq!(
            in_own_folder(r"C:\Users\Old\Pictures\Lightroom", own),
            Some(own.join("Pictures/Lightroom"))
        );
        assert_eq!(in_own_folder("/media/old/Silver", own), None);
    }

    #[test]
    fn a_folder_of_the_same_name_on_another_drive_is_no_successor() {
        let [a, b] = ["/media/old/PhotosA/Jobs", "/media/old/PhotosB/Jobs"];
        assert!(is_successor("/Volumes/PhotosB/Jobs", b, &[a]));
        assert!(!is_successor("/Volumes/PhotosB/Jobs", a, &[b]));
        assert!(!is_successor("/Volumes/PhotosB/Jobs", a, &[]));
        assert!(is_successor("/home/new/Jobs", a, &[]));
        assert!(!is_successor("/Volumes/PhotosB/Jobs", r"E:\Jobs", &[r"F:\Jobs"]), "it may be either");
        assert!(is_successor("/srv/new/2019/Jobs", "/srv/old/2019/Jobs", &["/srv/old/2024/Jobs"]));
    }
}
