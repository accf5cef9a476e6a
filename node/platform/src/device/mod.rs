//! What lies under a path: the medium, the drives, the room. All of it is read from Linux's own accounts.
//!
//! Two volumes that lie on one drive are lost together, so each says which drives it lies on, in one text that its node
//! tells everybody ([`Device::identity`]). [`below`] finds the disks or the server under a folder, [`drive`] says what
//! makes a disk this one and no other.

mod below;
mod drive;
mod mounts;
mod name;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rustix::fs::{StatFs, fstatfs, major, statfs, statvfs};
use safelight_proto::limit;
use safelight_proto::vocabulary::Media;

use self::below::{Below, System};
use self::drive::Identity;
use self::mounts::Mounts;
use crate::path::existing;

pub use self::name::DriveName;

/// File systems that are a server's, by the magic number of `statfs(2)`: NFS, SMB1, CIFS, SMB2, AFS, Ceph,
/// 9P.
const NETWORK: [u64; 7] = [0x6969, 0x517b, 0xff53_4d42, 0xfe53_4d42, 0x5346_414f, 0x00c3_6400, 0x0102_1997];
/// File systems that a power cut empties: tmpfs, ramfs.
const MEMORY: [u64; 2] = [0x0102_1994, 0x8584_58f6];
/// What a container writes into its own image goes with it.
const OVERLAY: u64 = 0x794c_7630;
/// What Docker and Podman leave in the root folder of a container.
const CONTAINER: [&str; 2] = [".dockerenv", "run/.containerenv"];
/// File systems with Windows' rules for names: FAT, exFAT, NTFS (two drivers), and the SMB family.
const WINDOWS: [u64; 7] = [0x4d44, 0x2011_bab0, 0x5346_544e, 0x7366_746e, 0x517b, 0xff53_4d42, 0xfe53_4d42];
/// Those of CDs and DVDs: ISO 9660 and UDF.
const DISCS: [u64; 2] = [0x9660, 0x1501_3346];
/// File systems that are programs.
const FUSE: u64 = 0x6573_5546;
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
    /// Names follow Windows' rules here: case is folded, some names and characters are refused.
    pub windows_names: bool,
    /// The kernel's number of the file system, of use only while it is mounted.
    filesystem: u64,
    /// The disks underneath by their folders in sysfs, of use only while they are plugged in.
    disks: BTreeSet<PathBuf>,
    /// What each disk, server or pool underneath is known by.
    drives: BTreeSet<Identity>,
    /// Of some of it nothing tells the drive.
    unseen: bool,
}

impl Device {
    /// Looks at the device under `path`.
    pub fn of(path: &Path) -> io::Result<Self> {
        let filesystem = fs::metadata(path)?.dev();
        let kind = kind(&statfs(path)?);
        let table = fs::read("/proc/self/mountinfo").unwrap_or_default();
        let system = System {
            root: PathBuf::from("/"),
            mounts: Mounts::parse(&String::from_utf8_lossy(&table)),
            size_of: &|path| Space::of(path).ok().map(|space| space.total),
        };
        let found = Self::seen(&system, filesystem, &path.canonicalize()?);
        Ok(Self {
            media: if NETWORK.contains(&kind) { Some(Media::Nas) } else { found.media },
            volatile: MEMORY.contains(&kind),
            windows_names: WINDOWS.contains(&kind),
            ..found
        })
    }

    /// What `system` tells of a path without symbolic links.
    fn seen(system: &System<'_>, filesystem: u64, path: &Path) -> Self {
        let Below { disks, names, remote, unseen } = system.below(filesystem, path);
        let of_disks = disks.iter().map(|disk| Identity::of(system, disk));
        let of_names = names.into_iter().map(|text| Identity { text, unique: true });
        Self {
            media: if remote { Some(Media::Nas) } else { drive::weakest(&disks) },
            volatile: false,
            windows_names: false,
            filesystem,
            drives: of_disks.chain(of_names).collect(),
            disks,
            unseen,
        }
    }

    /// Whether its disks are certain to be plugged in. Nothing tells it of a server's.
    pub fn is_plugged_in(&self) -> bool {
        !self.unseen && self.media != Some(Media::Nas) && self.disks.iter().all(|disk| disk.exists())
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

    /// Whether it is certain that this and `other`, both looked at just now, are lost together.
    pub fn shares_a_drive(&self, other: &Self) -> bool {
        let mut unique = self.drives.iter().filter(|drive| drive.unique);
        self.filesystem == other.filesystem
            || !self.disks.is_disjoint(&other.disks)
            || unique.any(|drive| other.drives.contains(drive))
    }
}

/// The magic number of a file system. `f_type` differs in width and sign between architectures; they all fit 32 bits.
fn kind(stat: &StatFs) -> u64 {
    stat.f_type as u64 & 0xffff_ffff
}

/// Whether an open file has rights of its own. On a memory card it has none: the system makes them up, the same for all.
pub fn keeps_rights(file: &File) -> io::Result<bool> {
    Ok(has_rights(kind(&fstatfs(file)?), major(file.metadata()?.dev()) != 0))
}

/// Whether files have rights on a file system of that kind, which lies on a disk of this machine or does not.
fn has_rights(kind: u64, on_disk: bool) -> bool {
    // Programs show disks of Windows. What has no disk is a pool or another computer's mostly, and has rights.
    let made_up = WINDOWS.contains(&kind) || DISCS.contains(&kind) || (kind == FUSE && on_disk);
    !made_up
}

/// Folders in which drives are usually mounted, and how many levels deep: `/media/USER/DRIVE`.
pub const MOUNT_FOLDERS: [(&str, usize); 4] =
    [("/media", 2), ("/run/media", 2), ("/mnt", 1), ("/Volumes", 1)];

/// Unmounts the drive at `folder`. The error is the system's own text.
pub fn unmount(folder: &Path) -> Result<(), String> {
    // `umount` hands what a desktop has mounted over to that desktop's service.
    match std::process::Command::new("umount").arg(folder).output() {
        Ok(done) if done.status.success() => Ok(()),
        Ok(done) => Err(String::from_utf8_lossy(&done.stderr).trim().to_owned()),
        Err(error) => Err(format!("umount cannot be started: {error}")),
    }
}

/// Whether what is written at `path`, which may have to be made, outlives a restart of the machine. Nothing in a container does
/// for certain: whoever makes it anew may keep only some of its folders.
pub fn is_persistent(path: &Path) -> bool {
    let kind = statfs(existing(path)).map(|stat| kind(&stat));
    !is_container(Path::new("/"), std::process::id())
        && kind.is_ok_and(|kind| kind != OVERLAY && !MEMORY.contains(&kind))
}

/// The folders in which people's drives and shares are mounted, one for each file system.
pub fn mounted() -> Vec<PathBuf> {
    let table = fs::read("/proc/self/mountinfo").unwrap_or_default();
    let mounts = Mounts::parse(&String::from_utf8_lossy(&table));
    mounts.of_people().into_iter().map(Path::to_owned).collect()
}

/// Lists the mount points that may be memory cards, each with a mark that changes when another is put into its reader.
pub fn removable() -> Vec<(PathBuf, String)> {
    let table = fs::read("/proc/self/mountinfo").unwrap_or_default();
    let mounts = Mounts::parse(&String::from_utf8_lossy(&table));
    let marked = mounts.removable().map(|mount| {
        // The kernel numbers each medium of a disk; the ids of mounts are used again.
        let number =
            |of: &str| fs::read_to_string(format!("/sys/dev/block/{}/{of}/diskseq", mount.number)).ok();
        (
            mount.point.clone(),
            format!("{} {}", mount.id, number(".").or_else(|| number("..")).unwrap_or_default()),
        )
    });
    marked.collect()
}

/// Whether a process of this id, with this root folder, runs in a container.
fn is_container(root: &Path, process: u32) -> bool {
    process == 1 || CONTAINER.iter().any(|mark| root.join(mark).exists())
}

/// Eight digits for a text: serial numbers are nobody's business, and have any length.
fn digits(text: &str) -> String {
    let hash = blake3::derive_key("safelight drive identity v1", text.as_bytes());
    hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect()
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
        let stat = statvfs(path)?;
        let unit = stat.f_frsize;
        Ok(Self { free: stat.f_bavail.saturating_mul(unit), total: stat.f_blocks.saturating_mul(unit) })
    }
}
