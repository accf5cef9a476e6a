//! What lies under a path: the medium, the drives, the room.
//!
//! Two volumes that lie on one drive are lost together, so each says which drives it lies on, in one text that its node
//! tells everybody ([`Device::identity`]). What cannot be told apart counts as one.

#[cfg(any(test, windows))]
mod descriptors;
#[cfg(any(test, not(target_os = "linux")))]
mod disk;
#[cfg(any(test, target_os = "macos"))]
mod diskutil;
mod name;
mod server;
#[cfg_attr(target_os = "linux", path = "linux/mod.rs")]
#[cfg_attr(target_os = "macos", path = "macos.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use safelight_proto::drive_identity::digits;
use safelight_proto::limit;
use safelight_proto::vocabulary::Media;

pub use self::name::DriveName;
pub(crate) use self::sys::is_mount_point;
#[cfg(windows)]
pub(crate) use self::sys::is_read_only;

/// How the text begins that lists drives; [`safelight_core::place::VolumeView::domain`] is how it is compared.
const DRIVES: &str = "disk ";
/// Bytes of one drive in that text, at most: `?` or `=`, eight digits, `+`.
const DRIVE_BYTES: usize = 10;
/// Most drives that it lists. Volumes on one larger array still list the same ones.
const MAX_DRIVES: usize = (limit::DEVICE_BYTES - DRIVES.len()) / DRIVE_BYTES;

/// The device under a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Device {
    /// The medium as far as it can be detected; `None` where nothing tells, and then it counts as `hdd`.
    pub media: Option<Media>,
    /// The file system lives in memory: nothing on it survives a power cut.
    pub volatile: bool,
    /// The system's number of the file system, of use only while it is mounted.
    filesystem: u64,
    /// The disks underneath as the system names them, of use only while they are plugged in.
    disks: BTreeSet<PathBuf>,
    /// What each disk, server or pool underneath is known by.
    drives: BTreeSet<Identity>,
    /// Of some of it nothing tells the drive.
    unseen: bool,
    /// Set only by [`Self::with_server_addresses`].
    has_distant_server: bool,
}

/// What tells a disk from others.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Identity {
    /// The same for one disk, wherever it is plugged in.
    text: String,
    /// Another disk cannot have the same.
    unique: bool,
}

impl Device {
    /// Looks at the device under `path`.
    pub fn of(path: &Path) -> io::Result<Self> {
        sys::device_of(path)
    }

    /// Whether a disk below it could not be found when it was looked at.
    pub fn is_unseen(&self) -> bool {
        self.unseen
    }

    /// Whether it can be told from the other drives of this computer.
    pub fn is_known(&self) -> bool {
        !self.unseen && self.drives.iter().all(|drive| drive.unique)
    }

    /// One text for the manifest: `disk ` and the drives underneath, joined by `+`. Two volumes of one machine that have
    /// one of them in common fail together. One that begins with `?` may stand for several that cannot be told apart but
    /// by the names that their owner gives them, which begin with `=`.
    pub fn identity(&self, named: Option<&DriveName>) -> String {
        let name = named.map(|name| format!("={}", digits(&name.key())));
        let unseen = self.unseen.then(|| "?".to_owned());
        let drive = |drive: &Identity| match drive.unique {
            true => digits(&drive.text),
            false => format!("?{}", digits(&drive.text)),
        };
        // Sorted, so that volumes on the same drives have the same text.
        let drives: BTreeSet<String> = self.drives.iter().map(drive).collect();
        let all: Vec<String> = name.into_iter().chain(unseen).chain(drives).take(MAX_DRIVES).collect();
        format!("{DRIVES}{}", all.join("+"))
    }

    /// Whether this and `other`, both looked at just now, are unmounted together.
    pub fn is_one_file_system(&self, other: &Self) -> bool {
        self.filesystem == other.filesystem
    }

    /// Whether it is certain that this and `other`, both looked at just now, are lost together.
    pub fn shares_a_drive(&self, other: &Self) -> bool {
        let mut unique = self.drives.iter().filter(|drive| drive.unique);
        self.is_one_file_system(other)
            || !self.disks.is_disjoint(&other.disks)
            || unique.any(|drive| other.drives.contains(drive))
    }
}

/// Like [`Device::is_unseen`], for a saved [`Device::identity`].
pub fn is_unseen(identity: &str) -> bool {
    identity.strip_prefix(DRIVES).is_some_and(|drives| drives.split('+').any(|drive| drive == "?"))
}

/// The weakest medium of several: a mirror of an SSD and a USB stick is as good as the stick.
fn weakest(media: impl Iterator<Item = Media>) -> Option<Media> {
    let media: Vec<Media> = media.collect();
    [Media::Usb, Media::Hdd, Media::Ssd].into_iter().find(|medium| media.contains(medium))
}

/// Bytes of a file system.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Bytes that an unprivileged process may still write.
    pub free: u64,
    /// Bytes in all.
    pub total: u64,
}

impl Space {
    /// Asks the file system of `path`.
    pub fn of(path: &Path) -> io::Result<Self> {
        sys::space_of(path)
    }
}

/// The UUID or volume serial number of the file system at `path`. Unlike a device number it survives unplugging and renaming.
/// `None` for shares, memory, and drives that do not report one.
pub fn file_system_id(path: &Path) -> Option<String> {
    sys::file_system_id(path)
}

/// Whether the mount with `path` shows only one folder of its file system, as a bind mount into a container can. `path` has no links.
pub fn is_on_partial_mount(path: &Path) -> bool {
    sys::is_on_partial_mount(path)
}

/// Whether the birth times of folders at `path` are stable, where there are any.
pub fn keeps_birth_times(path: &Path) -> bool {
    sys::keeps_birth_times(path)
}

/// Whether every write to a file at `path` is known to show in its time of change. FAT and exFAT have no such time.
pub fn keeps_change_times(path: &Path) -> io::Result<bool> {
    sys::keeps_change_times(path)
}

/// Whether an open file has rights of its own. On a memory card it has none: the system makes them up, the same for all.
pub fn keeps_rights(file: &File) -> io::Result<bool> {
    sys::keeps_rights(file)
}

/// Whether names at `path` are known to follow Windows' rules: case is folded, some names and characters are refused.
pub fn has_windows_names(path: &Path) -> io::Result<bool> {
    sys::has_windows_names(path)
}

/// What people call the card or folder at `path`: its last name, or the label of a drive that has a letter instead.
pub fn label(path: &Path) -> String {
    let last = path.file_name().map(|name| name.to_string_lossy().into_owned());
    last.or_else(|| sys::label(path)).unwrap_or_default()
}

/// Where drives usually appear: at each of these folders, or so many levels below it.
pub fn mount_folders() -> Vec<(PathBuf, usize)> {
    sys::mount_folders()
}

/// Unmounts the drive at `folder`. The error is the system's own text.
pub fn unmount(folder: &Path) -> Result<(), String> {
    sys::unmount(folder)
}

/// Whether what is written at `path`, which may have to be made, outlives a restart of the machine.
pub fn is_persistent(path: &Path) -> bool {
    sys::is_persistent(path)
}

/// The folders in which people's drives and shares are mounted, one for each file system.
pub fn mounted() -> Vec<PathBuf> {
    sys::mounted()
}

/// The mount points of network shares. No server is asked, so this does not hang.
pub fn shares() -> Vec<PathBuf> {
    sys::shares().into_iter().map(|(point, _)| point).collect()
}

/// The same, each with a mark. On Linux a share can be unmounted while calls still hang on it, and a new mount at its place then has
/// another mark.
pub fn marked_shares() -> Vec<(PathBuf, String)> {
    sys::shares()
}

/// Lists the mount points that may be memory cards, each with a mark that changes when another is put into its reader.
pub fn removable() -> Vec<(PathBuf, String)> {
    sys::removable()
}
