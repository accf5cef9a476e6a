//! A volume is away only while its drive is. One that is not found although its drive is here was moved on it, deleted or formatted.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::clutter::{is_clutter, is_system_folder};
use safelight_common::{RawPath, blocking};
use safelight_drive::volumes::mounts::{BACKUP_SEARCH_DEPTH, drive_of, is_put_aside, volumes_on};
use safelight_drive::{FsVolume, Unavailable};
use safelight_platform::device::{Device, file_system_id, is_unseen};
use safelight_platform::fs::file::is_mount;
use safelight_platform::path::canonical;
use safelight_proto::id::VolumeId;
use serde::{Deserialize, Serialize};

use crate::context::Engine;

/// Where a volume was last open.
#[derive(PartialEq, Serialize, Deserialize)]
struct LastSeen {
    /// Without links.
    folder: RawPath,
    /// Where its drive was mounted.
    mount: RawPath,
    /// See [`Device::identity`].
    device: String,
    /// See [`file_system_id`]. Many USB drives have nothing else that is unique.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    file_system: Option<String>,
}

impl LastSeen {
    fn key(id: VolumeId) -> String {
        format!("drive of {id}")
    }

    fn of(engine: &Engine, id: VolumeId) -> Option<Self> {
        serde_json::from_str(&engine.store.setting(&Self::key(id))?).ok()
    }

    fn was_on(&self, device: &Device) -> bool {
        device.is_known() && device.identity(None) == self.device
    }

    /// Whether its own drive is the one that is mounted in its place. Blocks.
    fn has_its_drive(&self) -> bool {
        let mount = self.mount.as_path();
        let has_same_id = self.file_system.is_some() && self.file_system == file_system_id(mount);
        is_mount(mount) && (has_same_id || Device::of(mount).is_ok_and(|device| self.was_on(&device)))
    }

    /// Searches its drive for the volume. Blocks.
    fn search(&self, id: VolumeId) -> Option<PathBuf> {
        let mount = self.mount.as_path();
        if !self.has_its_drive() {
            return None;
        }
        let last = self.folder.as_path();
        let found = if lacks(last, id) {
            volumes_on(mount, BACKUP_SEARCH_DEPTH).remove(&id)?
        } else {
            last.to_owned()
        };
        (drive_of(&found) == mount && !is_put_aside(&found) && FsVolume::identify(&found, id).is_ok())
            .then_some(found)
    }

    /// What is mounted in its place says about the volume. Blocks.
    fn look(&self, id: VolumeId) -> Option<Unavailable> {
        let (folder, mount) = (self.folder.as_path(), self.mount.as_path());
        if !is_mount(mount) || !lacks(folder, id) || Device::of(mount).is_err() {
            return None;
        }
        // New partitions make it another device. A blank one that takes its name is this drive formatted, or its replacement.
        // Windows gives a letter, which has no parent, to any drive.
        match self.has_its_drive() || mount.parent().is_some() && is_blank(mount) {
            // Asked again, since the drive may have been unmounted for a moment.
            true => lacks(folder, id).then_some(Unavailable::Erased),
            false => Some(Unavailable::Displaced(mount.to_owned())),
        }
    }
}

/// Whether a drive is mounted at `drive` that holds nothing of its owner. Blocks.
pub fn is_blank(drive: &Path) -> bool {
    let is_the_systems = |name: &OsStr| is_clutter(name) || is_system_folder(name) || name == "lost+found";
    drive
        .read_dir()
        .is_ok_and(|mut all| all.all(|entry| entry.is_ok_and(|entry| is_the_systems(&entry.file_name()))))
        && is_mount(drive)
}

fn lacks(folder: &Path, id: VolumeId) -> bool {
    FsVolume::identify(folder, id).is_err_and(|why| why.is_not_found())
}

/// Notes the drive of a volume that was just opened.
pub(super) async fn remember(engine: &Engine, volume: &FsVolume) {
    let (id, dir, device) = (volume.id(), volume.dir().to_owned(), volume.device().identity(None));
    let seen = engine.volumes.ask(&id, move || {
        let folder = canonical(&dir).ok()?;
        let file_system = file_system_id(&folder);
        Some(LastSeen {
            mount: drive_of(&folder).to_owned().into(),
            folder: folder.into(),
            device,
            file_system,
        })
    });
    let store = Arc::clone(&engine.store);
    if let Some(seen) = seen.await.flatten()
        && LastSeen::of(engine, id).as_ref() != Some(&seen)
        && let Err(error) = blocking(move || store.keep_document(&LastSeen::key(id), &seen)).await
    {
        tracing::warn!(volume = %id, %error, "a volume's drive is noted when it is next opened");
    }
}

/// Whether the disk below a volume was not visible when the volume was last open.
pub(super) fn was_unseen(engine: &Engine, id: VolumeId) -> bool {
    LastSeen::of(engine, id).is_some_and(|last| is_unseen(&last.device))
}

/// The device identity that a volume of this computer has in its record, if one is on the file system with this id.
pub fn recorded_device(engine: &Engine, file_system: &str) -> Option<String> {
    let mut all = engine.volumes.ids().into_iter().filter_map(|id| LastSeen::of(engine, id));
    all.find(|last| last.file_system.as_deref() == Some(file_system)).map(|last| last.device)
}

/// Finds a volume whose folder was moved on its external drive.
pub(super) async fn find_moved(engine: &Engine, id: VolumeId) -> Option<PathBuf> {
    let last = LastSeen::of(engine, id).filter(|_| !engine.trust_declared)?;
    if [engine.home.mount(), Path::new("/")].contains(&last.mount.as_path()) {
        return None;
    }
    engine.volumes.ask(&id, move || last.search(id)).await?
}

/// Why a volume is found nowhere, unless its drive simply seems to be away.
pub(super) async fn explain(engine: &Engine, id: VolumeId) -> Option<Unavailable> {
    // Where folders pass for drives, the real drive says nothing about them.
    let last = LastSeen::of(engine, id).filter(|_| !engine.trust_declared)?;
    let known = engine.core.ask(move |node| {
        let (_, info) = node.manifest().volume(&id).filter(|(host, _)| *host == node.id())?;
        Some((node.missed_since(&id), info.site.is_some() || info.carried_to.is_some()))
    });
    let (missed_since, is_meant_to_travel) = known.await.ok()??;
    // It was formatted under another name, and added again.
    let is_successor = |other: &Arc<FsVolume>| {
        last.was_on(other.device()) && missed_since.is_some_and(|since| other.marker().made > since)
    };
    if engine.volumes.open().iter().any(is_successor) {
        return Some(Unavailable::Erased);
    }
    let seen = engine.volumes.ask(&id, move || last.look(id)).await?;
    seen.filter(|why| !(is_meant_to_travel && matches!(why, Unavailable::Displaced(_))))
}
