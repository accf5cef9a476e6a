//! Linux: all is read from the kernel's own accounts. [`below`] finds the disks or the server under a folder, [`drive`] says
//! what makes a disk this one and no other.

mod below;
mod drive;
mod id;
mod mounts;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use rustix::fs::{StatFs, fstatfs, major, statfs, statvfs};
use safelight_proto::vocabulary::Media;

use self::below::{Below, System};
use self::mounts::Mounts;
use super::{Device, Identity, Space};
use crate::path::existing;
use crate::tool::output_of;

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
const WINDOWS: [u64; 7] = [FAT, EXFAT, 0x5346_544e, 0x7366_746e, 0x517b, 0xff53_4d42, 0xfe53_4d42];
const FAT: u64 = 0x4d44;
const EXFAT: u64 = 0x2011_bab0;
/// Those of CDs and DVDs: ISO 9660 and UDF.
const DISCS: [u64; 2] = [0x9660, 0x1501_3346];
/// File systems that are programs.
const FUSE: u64 = 0x6573_5546;
/// Folders in which drives are usually mounted, and how many levels deep: `/media/USER/DRIVE`.
const MOUNT_FOLDERS: [(&str, usize); 4] = [("/media", 2), ("/run/media", 2), ("/mnt", 1), ("/Volumes", 1)];

pub fn device_of(path: &Path) -> io::Result<Device> {
    let filesystem = fs::metadata(path)?.dev();
    let kind = kind(&statfs(path)?);
    let size_of = |path: &Path| space_of(path).ok().map(|space| space.total);
    let system = System { root: PathBuf::from("/"), mounts: mounts(), size_of: &size_of };
    let found = seen(&system, filesystem, &path.canonicalize()?);
    Ok(Device {
        media: if NETWORK.contains(&kind) { Some(Media::Nas) } else { found.media },
        volatile: MEMORY.contains(&kind),
        ..found
    })
}

/// What `system` tells of a path without symbolic links.
fn seen(system: &System<'_>, filesystem: u64, path: &Path) -> Device {
    let Below { disks, names, remote, unseen } = system.below(filesystem, path);
    let of_disks = disks.iter().map(|disk| drive::identity(system, disk));
    let of_names = names.into_iter().map(|text| Identity { text, unique: true });
    Device {
        media: if remote {
            Some(Media::Nas)
        } else {
            super::weakest(disks.iter().filter_map(|disk| drive::medium(disk)))
        },
        volatile: false,
        filesystem,
        drives: of_disks.chain(of_names).collect(),
        disks,
        unseen,
        has_distant_server: false,
    }
}

pub fn file_system_id(path: &Path) -> Option<String> {
    let system = System { root: PathBuf::from("/"), mounts: mounts(), size_of: &|_| None };
    id::of(&system, &path.canonicalize().ok()?)
}

/// The kernel's exFAT driver dates the top folder by the mount, and in some versions any folder by the last rename into it.
pub fn keeps_birth_times(path: &Path) -> bool {
    statfs(path).is_ok_and(|stat| kind(&stat) != EXFAT)
}

/// FUSE on a disk may be exFAT.
pub fn keeps_change_times(path: &Path) -> io::Result<bool> {
    let kind = kind(&statfs(path)?);
    let is_on_disk = major(path.metadata()?.dev()) != 0;
    Ok(!([FAT, EXFAT].contains(&kind) || kind == FUSE && is_on_disk))
}

pub fn is_on_partial_mount(path: &Path) -> bool {
    mounts().of(path).is_some_and(|mount| mount.root != "/")
}

/// A btrfs subvolume has a device number of its own without being in the table.
pub fn is_mount_point(folder: &Path) -> bool {
    let mounts = mounts();
    mounts.is_empty() || folder.canonicalize().is_ok_and(|folder| mounts.has(&folder))
}

fn mounts() -> Mounts {
    Mounts::parse(&String::from_utf8_lossy(&fs::read("/proc/self/mountinfo").unwrap_or_default()))
}

/// The magic number of a file system. `f_type` differs in width and sign between architectures; they all fit 32 bits.
fn kind(stat: &StatFs) -> u64 {
    stat.f_type as u64 & 0xffff_ffff
}

pub fn keeps_rights(file: &File) -> io::Result<bool> {
    Ok(has_rights(kind(&fstatfs(file)?), major(file.metadata()?.dev()) != 0))
}

/// Whether files have rights on a file system of that kind, which lies on a disk of this machine or does not.
fn has_rights(kind: u64, on_disk: bool) -> bool {
    !is_of_windows(kind, on_disk) && !DISCS.contains(&kind)
}

/// FUSE on a disk is exFAT or NTFS. Without a disk it is mostly a pool or another computer's folder.
fn is_of_windows(kind: u64, on_disk: bool) -> bool {
    WINDOWS.contains(&kind) || (kind == FUSE && on_disk)
}

pub fn has_windows_names(path: &Path) -> io::Result<bool> {
    Ok(is_of_windows(kind(&statfs(path)?), major(path.metadata()?.dev()) != 0))
}

pub fn label(_path: &Path) -> Option<String> {
    None
}

pub fn mount_folders() -> Vec<(PathBuf, usize)> {
    MOUNT_FOLDERS.map(|(folder, depth)| (folder.into(), depth)).into()
}

pub fn unmount(folder: &Path) -> Result<(), String> {
    // `umount` hands what a desktop has mounted over to that desktop's service.
    output_of(Command::new("umount").arg(folder)).map(drop)
}

/// Nothing in a container lasts for certain: whoever makes it anew may keep only some of its folders.
pub fn is_persistent(path: &Path) -> bool {
    let kind = statfs(existing(path)).map(|stat| kind(&stat));
    !is_container(Path::new("/"), std::process::id())
        && kind.is_ok_and(|kind| kind != OVERLAY && !MEMORY.contains(&kind))
}

pub fn mounted() -> Vec<PathBuf> {
    mounts().of_people().into_iter().map(Path::to_owned).collect()
}

pub fn shares() -> Vec<(PathBuf, String)> {
    mounts().of_kinds(&below::NETWORK).map(|mount| (mount.point.clone(), mount.number.clone())).collect()
}

pub fn removable() -> Vec<(PathBuf, String)> {
    let mounts = mounts();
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

pub fn space_of(path: &Path) -> io::Result<Space> {
    let stat = statvfs(path)?;
    let unit = stat.f_frsize;
    Ok(Space { free: stat.f_bavail.saturating_mul(unit), total: stat.f_blocks.saturating_mul(unit) })
}
