//! macOS: `statfs(2)` tells the file system, and `diskutil` the disks under it.

use std::ffi::{CString, c_char};
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{io, ptr};

use rustix::fs::{StatFs, fstatfs, statfs};

use super::diskutil::disks_under;
use super::{Device, Space};
use crate::path::{existing, from_vec};
use crate::tool::output_of;

const DISKUTIL: &str = "/usr/sbin/diskutil";
const VOLUMES: &str = "/Volumes";
/// File systems with Windows' rules for names.
const WINDOWS: [&str; 4] = ["msdos", "exfat", "ntfs", "smbfs"];
/// File systems whose files have rights of their own.
const WITH_RIGHTS: [&str; 3] = ["apfs", "hfs", "nfs"];
/// Room for mounts that come while they are listed.
const SPARE_MOUNTS: usize = 16;

pub fn device_of(path: &Path) -> io::Result<Device> {
    let (stat, filesystem) = (statfs(path)?, path.metadata()?.dev());
    let source = text(&stat.f_mntfromname);
    if !has_flag(&stat, libc::MNT_LOCAL) {
        return Ok(Device::on_server(filesystem, &source));
    }
    let ask =
        |verb: &str, device: &str| output_of(Command::new(DISKUTIL).args([verb, "-plist", device])).ok();
    let disks = source.starts_with("/dev/").then(|| disks_under(&source, &ask)).flatten();
    Ok(Device {
        volatile: kind(&stat) == "tmpfs",
        ..Device::on_disks(filesystem, &disks.unwrap_or_default())
    })
}

/// Volume attributes are asked of the mount point. For a home folder that is the data volume, although its path starts at `/`.
#[expect(unsafe_code, reason = "rustix has no `getattrlist`")]
pub fn file_system_id(path: &Path) -> Option<String> {
    #[repr(C)]
    #[derive(Default)]
    struct Answer {
        length: u32,
        uuid: [u8; 16],
    }
    let stat = statfs(path).ok().filter(|stat| has_flag(stat, libc::MNT_LOCAL))?;
    let point = CString::new(bytes(&stat.f_mntonname)).ok()?;
    let mut request = libc::attrlist {
        bitmapcount: libc::ATTR_BIT_MAP_COUNT,
        reserved: 0,
        commonattr: 0,
        volattr: libc::ATTR_VOL_INFO | libc::ATTR_VOL_UUID,
        dirattr: 0,
        fileattr: 0,
        forkattr: 0,
    };
    let mut answer = Answer::default();
    // SAFETY: the path ends with a NUL, and the call writes at most the given size of `answer`.
    let result = unsafe {
        libc::getattrlist(
            point.as_ptr(),
            (&raw mut request).cast(),
            (&raw mut answer).cast(),
            size_of::<Answer>(),
            0,
        )
    };
    let is_known = result == 0 && answer.length as usize == size_of::<Answer>() && answer.uuid != [0; 16];
    is_known.then(|| data_encoding::HEXLOWER.encode(&answer.uuid))
}

pub fn is_on_partial_mount(_path: &Path) -> bool {
    false
}

pub fn keeps_birth_times(_path: &Path) -> bool {
    true
}

pub fn keeps_change_times(path: &Path) -> io::Result<bool> {
    Ok(!["msdos", "exfat"].contains(&kind(&statfs(path)?).as_str()))
}

/// Here only a mount changes the device number.
pub fn is_mount_point(_folder: &Path) -> bool {
    true
}

/// `statvfs` counts blocks in 32 bits here.
pub fn space_of(path: &Path) -> io::Result<Space> {
    let stat = statfs(path)?;
    let unit = u64::from(stat.f_bsize);
    Ok(Space { free: stat.f_bavail.saturating_mul(unit), total: stat.f_blocks.saturating_mul(unit) })
}

pub fn keeps_rights(file: &File) -> io::Result<bool> {
    Ok(WITH_RIGHTS.contains(&kind(&fstatfs(file)?).as_str()))
}

pub fn has_windows_names(path: &Path) -> io::Result<bool> {
    Ok(WINDOWS.contains(&kind(&statfs(path)?).as_str()))
}

pub fn label(_path: &Path) -> Option<String> {
    None
}

pub fn mount_folders() -> Vec<(PathBuf, usize)> {
    vec![(VOLUMES.into(), 1)]
}

pub fn unmount(folder: &Path) -> Result<(), String> {
    output_of(Command::new(DISKUTIL).arg("unmount").arg(folder)).map(drop)
}

pub fn is_persistent(path: &Path) -> bool {
    statfs(existing(path)).is_ok_and(|stat| kind(&stat) != "tmpfs")
}

pub fn shares() -> Vec<(PathBuf, String)> {
    in_finder()
        .iter()
        .filter(|stat| !has_flag(stat, libc::MNT_LOCAL))
        .map(|stat| (point(stat), text(&stat.f_mntfromname)))
        .collect()
}

pub fn mounted() -> Vec<PathBuf> {
    [PathBuf::from("/")].into_iter().chain(in_finder().iter().map(point)).collect()
}

pub fn removable() -> Vec<(PathBuf, String)> {
    // Each medium gets a new file in /dev.
    let mark =
        |stat: &StatFs| Path::new(&text(&stat.f_mntfromname)).metadata().map_or(0, |device| device.ino());
    let local = in_finder().into_iter().filter(|stat| has_flag(stat, libc::MNT_LOCAL));
    local.map(|stat| (point(&stat), format!("{} {}", mark(&stat), stat.f_blocks))).collect()
}

/// The mounts that Finder shows beside the system's own. A server that hangs is not asked.
#[expect(unsafe_code, reason = "rustix has no `getfsstat`")]
fn in_finder() -> Vec<StatFs> {
    let mut all: Vec<StatFs> = Vec::new();
    // SAFETY: without a buffer it only counts. With one it writes no more than it is told, and says how many.
    unsafe {
        let room = usize::try_from(libc::getfsstat(ptr::null_mut(), 0, libc::MNT_NOWAIT)).unwrap_or(0)
            + SPARE_MOUNTS;
        all.reserve(room);
        let written =
            libc::getfsstat(all.as_mut_ptr(), (room * size_of::<StatFs>()) as i32, libc::MNT_NOWAIT);
        all.set_len(usize::try_from(written).unwrap_or(0).min(room));
    }
    all.retain(|stat| point(stat).starts_with(VOLUMES) && !has_flag(stat, libc::MNT_DONTBROWSE));
    all
}

fn has_flag(stat: &StatFs, flag: i32) -> bool {
    stat.f_flags & flag.cast_unsigned() != 0
}

fn kind(stat: &StatFs) -> String {
    text(&stat.f_fstypename)
}

fn point(stat: &StatFs) -> PathBuf {
    from_vec(bytes(&stat.f_mntonname)).into()
}

fn text(field: &[c_char]) -> String {
    String::from_utf8_lossy(&bytes(field)).into_owned()
}

fn bytes(field: &[c_char]) -> Vec<u8> {
    field.iter().map(|byte| *byte as u8).take_while(|byte| *byte != 0).collect()
}
