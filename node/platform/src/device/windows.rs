//! Windows: from a path to its volume, and from that to physical disks. Nothing here needs an administrator.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::fs::File;
use std::mem::offset_of;
use std::os::windows::fs::OpenOptionsExt;
use std::os::windows::io::AsRawHandle;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{env, io, ptr, thread};

use windows_sys::Win32::Storage::FileSystem::{
    FILE_READ_ATTRIBUTES, GetDiskFreeSpaceExW, GetDriveTypeW, GetLogicalDrives, GetVolumeInformationW,
    GetVolumeNameForVolumeMountPointW, GetVolumePathNameW, IOCTL_VOLUME_GET_VOLUME_DISK_EXTENTS,
};
use windows_sys::Win32::System::IO::DeviceIoControl;
use windows_sys::Win32::System::Ioctl::{
    DEVICE_SEEK_PENALTY_DESCRIPTOR, DISK_EXTENT, DRIVE_LAYOUT_INFORMATION_EX, FSCTL_DISMOUNT_VOLUME,
    FSCTL_LOCK_VOLUME, IOCTL_DISK_GET_DRIVE_LAYOUT_EX, IOCTL_STORAGE_CHECK_VERIFY2,
    IOCTL_STORAGE_EJECT_MEDIA, IOCTL_STORAGE_MEDIA_REMOVAL, IOCTL_STORAGE_QUERY_PROPERTY,
    STORAGE_DEVICE_DESCRIPTOR, StorageDeviceProperty, StorageDeviceSeekPenaltyProperty, VOLUME_DISK_EXTENTS,
};
use windows_sys::Win32::System::SystemServices::{FILE_PERSISTENT_ACLS, FILE_READ_ONLY_VOLUME};
use windows_sys::Win32::System::WindowsProgramming::{
    DRIVE_FIXED, DRIVE_RAMDISK, DRIVE_REMOTE, DRIVE_REMOVABLE,
};

use super::disk::Disk;
use super::{Device, Space, descriptors};
use crate::path::{canonical, existing};
use crate::win32::{check, text, wide};

/// Enough for the layout of a disk with 128 partitions.
const ANSWER_BYTES: usize = 32 << 10;
/// Explorer and virus scanners have files of a card open for a moment.
const LOCK_TRIES: usize = 20;
const LOCK_PAUSE: Duration = Duration::from_millis(250);

const _: () = assert!(
    descriptors::FIRST_EXTENT == offset_of!(VOLUME_DISK_EXTENTS, Extents)
        && descriptors::EXTENT_BYTES == size_of::<DISK_EXTENT>()
        && descriptors::REMOVABLE == offset_of!(STORAGE_DEVICE_DESCRIPTOR, RemovableMedia)
        && descriptors::VENDOR == offset_of!(STORAGE_DEVICE_DESCRIPTOR, VendorIdOffset)
        && descriptors::PRODUCT == offset_of!(STORAGE_DEVICE_DESCRIPTOR, ProductIdOffset)
        && descriptors::SERIAL == offset_of!(STORAGE_DEVICE_DESCRIPTOR, SerialNumberOffset)
        && descriptors::BUS == offset_of!(STORAGE_DEVICE_DESCRIPTOR, BusType)
        && descriptors::SEEK_PENALTY == offset_of!(DEVICE_SEEK_PENALTY_DESCRIPTOR, IncursSeekPenalty)
        && descriptors::TABLE_ID == offset_of!(DRIVE_LAYOUT_INFORMATION_EX, Anonymous)
);

/// A volume that has a medium, by the folder that it is mounted at.
struct Volume {
    /// Ends with a backslash.
    root: String,
    kind: u32,
    label: String,
    serial: u32,
    flags: u32,
}

impl Volume {
    /// The root of the volume that `path` is on.
    fn root_of(path: &Path) -> io::Result<String> {
        let path = wide(canonical(path)?);
        let mut root = vec![0; path.len() + 1];
        // SAFETY: the path ends with a NUL, and the buffer has the length that is told.
        check(unsafe { GetVolumePathNameW(path.as_ptr(), root.as_mut_ptr(), root.len() as u32) })?;
        Ok(text(&root))
    }

    fn at(root: String) -> io::Result<Self> {
        let (path, mut label, mut serial, mut flags) = (wide(&root), [0; 261], 0, 0);
        let (buffer, len, unwanted) = (label.as_mut_ptr(), label.len() as u32, ptr::null_mut());
        // SAFETY: the path ends with a NUL, the buffer has the length that is told, and null is allowed for the rest.
        check(unsafe {
            GetVolumeInformationW(
                path.as_ptr(),
                buffer,
                len,
                &mut serial,
                unwanted,
                &mut flags,
                ptr::null_mut(),
                0,
            )
        })?;
        Ok(Self { kind: kind(&root), root, label: text(&label), serial, flags })
    }

    fn of(path: &Path) -> io::Result<Self> {
        Self::at(Self::root_of(path)?)
    }

    /// The path that opens the volume itself, whatever its letter is.
    fn device(&self) -> io::Result<String> {
        let (root, mut name) = (wide(&self.root), [0; 64]);
        // SAFETY: the path ends with a NUL, and the buffer has the length that is told.
        check(unsafe {
            GetVolumeNameForVolumeMountPointW(root.as_ptr(), name.as_mut_ptr(), name.len() as u32)
        })?;
        Ok(text(&name).trim_end_matches('\\').to_owned())
    }

    fn disks(&self) -> Option<Vec<Disk>> {
        let extents = ask(&self.device().ok()?, IOCTL_VOLUME_GET_VOLUME_DISK_EXTENTS, &[]);
        let disk = |number| {
            let name = format!(r"\\.\PhysicalDrive{number}");
            // A `STORAGE_PROPERTY_QUERY` of the standard kind.
            let property = |id: i32| {
                ask(&name, IOCTL_STORAGE_QUERY_PROPERTY, [id, 0, 0].map(i32::to_le_bytes).as_flattened())
            };
            let [device, seek] = [StorageDeviceProperty, StorageDeviceSeekPenaltyProperty].map(property);
            descriptors::disk(name.clone(), &device, &seek, &ask(&name, IOCTL_DISK_GET_DRIVE_LAYOUT_EX, &[]))
        };
        Some(descriptors::disk_numbers(&extents)?.into_iter().map(disk).collect())
    }
}

/// The answer of a device to a question that needs no right to read it; empty if it gives none.
fn ask(device: &str, code: u32, input: &[u8]) -> Vec<u8> {
    let device = File::options().access_mode(FILE_READ_ATTRIBUTES).open(device);
    device.and_then(|device| control(&device, code, input, ANSWER_BYTES)).unwrap_or_default()
}

fn control(device: &File, code: u32, input: &[u8], answer_bytes: usize) -> io::Result<Vec<u8>> {
    let (mut answer, mut len) = (vec![0_u8; answer_bytes], 0);
    let from = if input.is_empty() { ptr::null() } else { input.as_ptr().cast() };
    let to = if answer.is_empty() { ptr::null_mut() } else { answer.as_mut_ptr().cast() };
    // SAFETY: the device is open and synchronous, and both buffers have the lengths that are told.
    check(unsafe {
        DeviceIoControl(
            device.as_raw_handle(),
            code,
            from,
            input.len() as u32,
            to,
            answer_bytes as u32,
            &mut len,
            ptr::null_mut(),
        )
    })?;
    answer.truncate(len as usize);
    Ok(answer)
}

fn kind(root: &str) -> u32 {
    // SAFETY: the path ends with a NUL.
    unsafe { GetDriveTypeW(wide(root).as_ptr()) }
}

/// The roots of the drive letters of some kinds. No drive is touched for this.
fn letters(kinds: &[u32]) -> impl Iterator<Item = String> {
    // SAFETY: it takes nothing.
    let used = unsafe { GetLogicalDrives() };
    let roots = ('A'..='Z')
        .zip(0..)
        .filter(move |(_, bit)| used >> bit & 1 == 1)
        .map(|(letter, _)| format!(r"{letter}:\"));
    roots.filter(|root| kinds.contains(&kind(root)))
}

pub fn device_of(path: &Path) -> io::Result<Device> {
    let volume = Volume::of(path)?;
    let filesystem = volume.serial.into();
    Ok(match volume.kind {
        DRIVE_REMOTE => Device::on_server(filesystem, &volume.root),
        kind => Device {
            volatile: kind == DRIVE_RAMDISK,
            ..Device::on_disks(filesystem, &volume.disks().unwrap_or_default())
        },
    })
}

/// A server makes the serial number of a share up, often from its name.
pub fn file_system_id(path: &Path) -> Option<String> {
    let volume = Volume::of(path).ok()?;
    (volume.kind != DRIVE_REMOTE && volume.serial != 0).then(|| format!("{:08x}", volume.serial))
}

pub fn is_on_partial_mount(_path: &Path) -> bool {
    false
}

pub fn keeps_birth_times(_path: &Path) -> bool {
    true
}

/// NTFS and ReFS have access control lists. FAT and exFAT have none.
pub fn keeps_change_times(path: &Path) -> io::Result<bool> {
    Ok(Volume::of(path)?.flags & FILE_PERSISTENT_ACLS != 0)
}

pub fn is_mount_point(folder: &Path) -> bool {
    Volume::root_of(folder).is_ok_and(|root| canonical(folder).is_ok_and(|folder| folder == Path::new(&root)))
}

pub fn space_of(path: &Path) -> io::Result<Space> {
    let (root, mut free, mut total) = (wide(Volume::root_of(path)?), 0, 0);
    // SAFETY: the path ends with a NUL, and null is allowed for the last.
    check(unsafe { GetDiskFreeSpaceExW(root.as_ptr(), &mut free, &mut total, ptr::null_mut()) })?;
    Ok(Space { free, total })
}

pub fn is_read_only(path: &Path) -> bool {
    Volume::of(path).is_ok_and(|volume| volume.flags & FILE_READ_ONLY_VOLUME != 0)
}

pub fn keeps_rights(_file: &File) -> io::Result<bool> {
    Ok(false)
}

pub fn has_windows_names(_path: &Path) -> io::Result<bool> {
    Ok(true)
}

/// That of a drive without a label is its letter.
pub fn label(path: &Path) -> Option<String> {
    let Volume { root, label, .. } = Volume::of(path).ok()?;
    let last = root.trim_end_matches([':', '\\']).rsplit('\\').next()?.to_owned();
    Some(if label.is_empty() { last } else { label })
}

pub fn mount_folders() -> Vec<(PathBuf, usize)> {
    letters(&[DRIVE_REMOVABLE, DRIVE_FIXED]).map(|root| (root.into(), 0)).collect()
}

pub fn unmount(folder: &Path) -> Result<(), String> {
    let eject = || {
        let volume = File::options().read(true).write(true).open(Volume::of(folder)?.device()?)?;
        let order = |code, input: &[u8]| control(&volume, code, input, 0).map(drop);
        let is_locked = || order(FSCTL_LOCK_VOLUME, &[]).inspect_err(|_| thread::sleep(LOCK_PAUSE)).is_ok();
        if !(0..LOCK_TRIES).any(|_| is_locked()) {
            return Err(io::Error::other("another program has a file on it open"));
        }
        order(FSCTL_DISMOUNT_VOLUME, &[])?;
        // Some readers cannot lock their card in, and refuse to be told to let go.
        let _ = order(IOCTL_STORAGE_MEDIA_REMOVAL, &[0]);
        order(IOCTL_STORAGE_EJECT_MEDIA, &[])
    };
    eject().map_err(|error| format!("{error}. Eject it in Explorer, or with Safely Remove Hardware"))
}

pub fn is_persistent(path: &Path) -> bool {
    Volume::of(existing(path)).is_ok_and(|volume| volume.kind != DRIVE_RAMDISK)
}

pub fn shares() -> Vec<(PathBuf, String)> {
    letters(&[DRIVE_REMOTE]).map(|root| (root.into(), String::new())).collect()
}

pub fn mounted() -> Vec<PathBuf> {
    let has_medium = |root: &String| kind(root) == DRIVE_REMOTE || Volume::at(root.clone()).is_ok();
    letters(&[DRIVE_REMOVABLE, DRIVE_FIXED, DRIVE_REMOTE]).filter(has_medium).map(PathBuf::from).collect()
}

/// Readers of CFexpress cards call them fixed drives.
pub fn removable() -> Vec<(PathBuf, String)> {
    let system = env::var("SystemDrive").unwrap_or_else(|_| "C:".to_owned()).to_uppercase();
    let others = letters(&[DRIVE_REMOVABLE, DRIVE_FIXED]).filter(|root| !root.starts_with(&system));
    let marked = |volume: Volume| {
        // Cameras give many cards one serial number. A reader counts how often its card was changed.
        let reader = volume.device().ok().filter(|_| volume.kind == DRIVE_REMOVABLE);
        let changes = reader.map(|reader| ask(&reader, IOCTL_STORAGE_CHECK_VERIFY2, &[])).unwrap_or_default();
        (volume.root.into(), format!("{:08x} {} {changes:?}", volume.serial, volume.label))
    };
    others.filter_map(|root| Volume::at(root).ok()).map(marked).collect()
}
