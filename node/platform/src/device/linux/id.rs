//! The persistent id of a file system. No single call gives it for every type, kernel and user.
//!
//! Each type always yields the same text, whichever source answers, so a drive does not look different when udev is absent.

use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::Path;

use data_encoding::HEXLOWER;
use rustix::fs::{major, minor, statvfs};

use super::below::System;
use super::mounts::Mount;

/// Types whose `f_fsid` is stored on the disk. Most others derive it from the device number, which changes with the port.
const STORED_FSID: [&str; 4] = ["ext2", "ext3", "ext4", "zfs"];
const SECTOR_BYTES: usize = 512;

/// `path` has no symbolic links.
pub(super) fn of(system: &System<'_>, path: &Path) -> Option<String> {
    // A sandbox binds folders onto themselves. Those mounts are skipped, so the id is the same outside the sandbox.
    let point = path.ancestors().find(|folder| system.mounts.has(folder) && starts_device(folder))?;
    let mount = system.mounts.of(point)?;
    let id = match mount.kind.as_str() {
        kind if STORED_FSID.contains(&kind) => format!("{:016x}", statvfs(point).ok()?.f_fsid),
        "btrfs" => btrfs_uuid(system, mount)?,
        _ => block_device_uuid(system, mount)?,
    };
    let id = id.replace('-', "").to_lowercase();
    // A bind mount or subvolume shows only a part of its file system, and can be unmounted by itself.
    let part = if mount.root == "/" { "" } else { &mount.root };
    id.contains(|digit| digit != '0').then(|| id + part)
}

fn starts_device(folder: &Path) -> bool {
    let device = |path: &Path| path.metadata().ok().map(|meta| meta.dev());
    folder.parent().is_none_or(|parent| device(parent) != device(folder))
}

fn btrfs_uuid(system: &System<'_>, mount: &Mount) -> Option<String> {
    let device = fs::canonicalize(&mount.source).ok()?;
    let name = device.file_name()?;
    let mut all = fs::read_dir(system.root.join("sys/fs/btrfs")).ok()?.flatten();
    all.find(|entry| entry.path().join("devices").join(name).exists())?.file_name().into_string().ok()
}

fn block_device_uuid(system: &System<'_>, mount: &Mount) -> Option<String> {
    let source = Some(Path::new(&mount.source)).filter(|source| source.starts_with("/dev"))?;
    let device = source.metadata().ok().filter(|meta| meta.file_type().is_block_device());
    // FUSE mounts may have a device number of their own.
    let number = match &device {
        Some(meta) => format!("{}:{}", major(meta.rdev()), minor(meta.rdev())),
        None => mount.number.clone(),
    };
    system.udev(&number, "ID_FS_UUID").or_else(|| {
        // Without udev, as in a container. Usually only root may read the device.
        let mut sector = [0; SECTOR_BYTES];
        device.and_then(|_| File::open(source).ok())?.read_exact(&mut sector).ok()?;
        in_first_sector(&sector)
    })
}

/// Reads the id with the digits in udev's order.
fn in_first_sector(sector: &[u8; SECTOR_BYTES]) -> Option<String> {
    let has = |offset: usize, magic: &[u8]| sector[offset..].starts_with(magic);
    let serial = if has(0, b"XFSB") {
        return Some(HEXLOWER.encode(&sector[32..48]));
    } else if has(3, b"EXFAT   ") {
        100..104
    } else if has(3, b"NTFS    ") {
        72..80
    } else if has(82, b"FAT32   ") {
        67..71
    } else if has(54, b"FAT") {
        39..43
    } else {
        return None;
    };
    Some(HEXLOWER.encode(&Vec::from_iter(sector[serial].iter().rev().copied())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serial_numbers_are_read_as_udev_shows_them() {
        for (magic_at, magic, serial_at) in [(3, "EXFAT   ", 100), (82, "FAT32   ", 67), (54, "FAT16   ", 39)]
        {
            let mut sector = [0; SECTOR_BYTES];
            sector[serial_at..][..4].copy_from_slice(&0x1234_abcd_u32.to_le_bytes());
            assert_eq!(in_first_sector(&sector), None);
            sector[magic_at..][..8].copy_from_slice(magic.as_bytes());
            assert_eq!(in_first_sector(&sector).as_deref(), Some("1234abcd"), "{magic}");
        }
    }
}
