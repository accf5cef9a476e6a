//! Windows: unbuffered handles, flushes through handles that may write, and locks that keep nobody from reading.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::fs::{File, Metadata, TryLockError};
use std::io;
use std::ops::Range;
use std::os::windows::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::os::windows::io::AsRawHandle;
use std::path::{Path, PathBuf};

use windows_sys::Win32::Foundation::{
    ERROR_ACCESS_DENIED, ERROR_CRC, ERROR_DATA_CHECKSUM_ERROR, ERROR_DEVICE_HARDWARE_ERROR,
    ERROR_DISK_CORRUPT, ERROR_FILE_CORRUPT, ERROR_INVALID_FUNCTION, ERROR_IO_DEVICE, ERROR_LOCK_VIOLATION,
    ERROR_NOT_SUPPORTED, ERROR_READ_FAULT, ERROR_SECTOR_NOT_FOUND, ERROR_SEEK, ERROR_SHARING_VIOLATION,
    ERROR_WRITE_FAULT, GENERIC_READ,
};
use windows_sys::Win32::Storage::FileSystem::{
    BY_HANDLE_FILE_INFORMATION, FILE_APPEND_DATA, FILE_ATTRIBUTE_OFFLINE,
    FILE_ATTRIBUTE_RECALL_ON_DATA_ACCESS, FILE_ATTRIBUTE_RECALL_ON_OPEN, FILE_BASIC_INFO,
    FILE_FLAG_BACKUP_SEMANTICS, FILE_FLAG_NO_BUFFERING, FILE_READ_ATTRIBUTES, FILE_SHARE_DELETE,
    FILE_SHARE_READ, FILE_SHARE_WRITE, FILE_WRITE_ATTRIBUTES, FILE_WRITE_DATA, FileBasicInfo,
    GetFileInformationByHandle, GetFileInformationByHandleEx, LOCKFILE_EXCLUSIVE_LOCK,
    LOCKFILE_FAIL_IMMEDIATELY, LockFileEx, ReOpenFile,
};
use windows_sys::Win32::System::IO::OVERLAPPED;

pub use super::owner_only::open_file as open_private;
use crate::win32::{check, is_one_of, own};

/// No call empties the cache of a file that is open, so every read that is to prove something is unbuffered.
pub const DROPS_CACHE: bool = false;
/// Windows counts 100 ns from 1601. So many of them had passed in 1970.
const TICKS_UNTIL_1970: i64 = 116_444_736_000_000_000;

pub fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.seek_read(buffer, offset)
}

pub fn write_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<usize> {
    file.seek_write(bytes, offset)
}

/// Reads of a file that go past the cache. That is a property of a handle, so this opens a second one.
pub struct Uncached<'a> {
    file: &'a File,
    unbuffered: Option<File>,
}

impl<'a> Uncached<'a> {
    pub fn of(file: &'a File) -> Self {
        Self { file, unbuffered: None }
    }

    pub fn read_at(&mut self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let unbuffered = match &self.unbuffered {
            Some(unbuffered) => unbuffered,
            None => {
                let (file, shared) =
                    (self.file.as_raw_handle(), FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE);
                // SAFETY: `file` is open, and the new handle is ours alone.
                let handle = unsafe { own(ReOpenFile(file, GENERIC_READ, shared, FILE_FLAG_NO_BUFFERING)) };
                self.unbuffered.insert(handle.map_err(refusal)?.into())
            }
        };
        unbuffered.seek_read(buffer, offset)
    }
}

/// A second handle that is refused says nothing of the bytes, so it must not pass for damage.
fn refusal(error: io::Error) -> io::Error {
    if is_fault_of_medium(&error) {
        return error;
    }
    tracing::warn!(%error, "a file cannot be read past this computer's memory");
    io::Error::new(io::ErrorKind::InvalidInput, error)
}

/// Opens a file or a folder with just these rights.
fn open_for(path: &Path, rights: u32) -> io::Result<File> {
    File::options().access_mode(rights).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path)
}

pub fn sync(file: &File) -> io::Result<()> {
    file.sync_all()
}

pub fn flushes_drive(file: &File) -> io::Result<bool> {
    sync(file).map(|()| true)
}

/// A flush needs one of two rights to write. At the top of a drive people have only the second: to add folders.
pub fn sync_path(path: &Path) -> io::Result<()> {
    let file = open_for(path, FILE_WRITE_DATA).or_else(|_| open_for(path, FILE_APPEND_DATA))?;
    match file.sync_all() {
        // Shares flush no folders: their server has done a change when it answers.
        Err(error) if is_one_of(&error, &[ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED]) && path.is_dir() => {
            Ok(())
        }
        synced => synced,
    }
}

/// Only an administrator may flush a whole volume.
pub fn sync_many(top: &Path, paths: impl Iterator<Item = PathBuf>) -> io::Result<()> {
    for path in paths {
        match sync_path(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            synced => synced?,
        }
    }
    sync_path(top)
}

/// See [`DROPS_CACHE`].
pub fn drop_cache(_file: &File) -> io::Result<()> {
    Ok(())
}

/// Windows takes no such advice.
pub fn forget(_file: &File, _bytes: Range<u64>) {}

/// Opening is what takes long here, since the virus scanner reads the file then.
pub fn prefetch(path: &Path) -> io::Result<()> {
    File::open(path).map(drop)
}

/// An open handle cannot be switched. Writes go through the cache and are flushed.
pub fn bypass_cache(_file: &File, _bypass: bool) -> io::Result<bool> {
    Ok(false)
}

pub fn needs_alignment(_file: &File) -> io::Result<bool> {
    Ok(false)
}

/// A compressed or deduplicated folder takes blocks only for what was written.
pub fn allocate(_file: &File, _part: Range<u64>) -> io::Result<bool> {
    Ok(false)
}

fn information(file: &File) -> io::Result<BY_HANDLE_FILE_INFORMATION> {
    let mut info = BY_HANDLE_FILE_INFORMATION::default();
    // SAFETY: `file` is open, and `info` has the type that is written.
    check(unsafe { GetFileInformationByHandle(file.as_raw_handle(), &mut info) })?;
    Ok(info)
}

/// Works without a file id, which is zero for the top folder of FAT and exFAT.
pub fn device_at(path: &Path) -> io::Result<u64> {
    Ok(information(&open_for(path, FILE_READ_ATTRIBUTES)?)?.dwVolumeSerialNumber.into())
}

pub fn id_of(file: &File) -> io::Result<(u64, u64)> {
    let info = information(file)?;
    match u64::from(info.nFileIndexHigh) << 32 | u64::from(info.nFileIndexLow) {
        0 => Err(io::Error::new(io::ErrorKind::Unsupported, "this drive does not number its files")),
        index => Ok((info.dwVolumeSerialNumber.into(), index)),
    }
}

pub fn id_at(path: &Path) -> io::Result<(u64, u64)> {
    id_of(&open_for(path, FILE_READ_ATTRIBUTES)?)
}

/// Zero where it is not known, as on FAT.
pub fn changed_ns_of(file: &File, _meta: &Metadata) -> i64 {
    let mut info = FILE_BASIC_INFO::default();
    let (place, size) = ((&raw mut info).cast(), size_of::<FILE_BASIC_INFO>() as u32);
    // SAFETY: `file` is open, and `info` has the type and size of this class.
    let is_told =
        unsafe { GetFileInformationByHandleEx(file.as_raw_handle(), FileBasicInfo, place, size) } != 0;
    if is_told && info.ChangeTime > 0 { (info.ChangeTime - TICKS_UNTIL_1970).saturating_mul(100) } else { 0 }
}

pub fn changed_ns_at(path: &Path, meta: &Metadata) -> i64 {
    open_for(path, FILE_READ_ATTRIBUTES).map_or(0, |file| changed_ns_of(&file, meta))
}

/// No pipe has a name in a folder here.
pub fn open_without_waiting(path: &Path) -> io::Result<File> {
    File::open(path)
}

pub fn open_to_change_metadata(path: &Path) -> io::Result<File> {
    open_for(path, FILE_READ_ATTRIBUTES | FILE_WRITE_ATTRIBUTES)
}

/// Nobody else can read what is locked, so the lock is on one byte far behind the end of any file.
pub fn try_lock(file: &File, is_shared: bool) -> Result<(), TryLockError> {
    let flags = LOCKFILE_FAIL_IMMEDIATELY | if is_shared { 0 } else { LOCKFILE_EXCLUSIVE_LOCK };
    let mut place = OVERLAPPED::default();
    place.Anonymous.Anonymous.OffsetHigh = 1 << 30;
    // SAFETY: `file` is open and synchronous, so `place` is not used after the call.
    match check(unsafe { LockFileEx(file.as_raw_handle(), flags, 0, 1, 0, &mut place) }) {
        Err(error) if is_one_of(&error, &[ERROR_LOCK_VIOLATION]) => Err(TryLockError::WouldBlock),
        locked => locked.map_err(TryLockError::Error),
    }
}

/// A folder itself cannot be locked.
pub fn lock_of_folder(folder: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(false).open(folder.join("lock"))
}

pub fn is_held(error: &io::Error) -> bool {
    is_one_of(error, &[ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION])
}

/// Replacing or removing a file that another program has open is refused as if a right were missing.
pub fn may_be_held(error: &io::Error) -> bool {
    is_held(error) || is_one_of(error, &[ERROR_ACCESS_DENIED])
}

/// Windows drops a dot or space at the end of a name, and takes `NUL` for a device: such a path leads to something else.
pub fn is_reachable(path: &Path) -> bool {
    let is_cut = |name: &std::ffi::OsStr| {
        matches!(name.as_encoded_bytes(), [.., b'.' | b' ']) && name != "." && name != ".."
    };
    let is_device = |path: PathBuf| path.as_os_str().as_encoded_bytes().starts_with(br"\\.\");
    !path.iter().any(is_cut) && !std::path::absolute(path).is_ok_and(is_device)
}

pub fn is_fault_of_medium(error: &io::Error) -> bool {
    const FAULTS: [u32; 10] = [
        ERROR_CRC,
        ERROR_SEEK,
        ERROR_SECTOR_NOT_FOUND,
        ERROR_WRITE_FAULT,
        ERROR_READ_FAULT,
        ERROR_DATA_CHECKSUM_ERROR,
        ERROR_DEVICE_HARDWARE_ERROR,
        ERROR_IO_DEVICE,
        ERROR_FILE_CORRUPT,
        ERROR_DISK_CORRUPT,
    ];
    is_one_of(error, &FAULTS)
}

pub fn is_placeholder(meta: &Metadata) -> bool {
    const ELSEWHERE: u32 =
        FILE_ATTRIBUTE_RECALL_ON_DATA_ACCESS | FILE_ATTRIBUTE_RECALL_ON_OPEN | FILE_ATTRIBUTE_OFFLINE;
    meta.file_attributes() & ELSEWHERE != 0
}

pub fn is_closed_for_privacy(_error: &io::Error) -> bool {
    false
}
