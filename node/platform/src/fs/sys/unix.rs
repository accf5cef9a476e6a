//! What Linux and macOS do alike.

use std::fs::{File, Metadata, TryLockError};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

use rustix::fs::{Mode, OFlags};

use super::{bypass_cache, sync};

/// After `drop_cache`, plain reads come from the medium.
pub const DROPS_CACHE: bool = true;

pub fn read_at(file: &File, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
    file.read_at(buffer, offset)
}

pub fn write_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<usize> {
    file.write_at(bytes, offset)
}

/// Reads of a file that go past the cache. They leave the file in that mode.
pub struct Uncached<'a>(&'a File);

impl<'a> Uncached<'a> {
    pub fn of(file: &'a File) -> Self {
        Self(file)
    }

    pub fn read_at(&mut self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        match bypass_cache(self.0, true)? {
            true => self.0.read_at(buffer, offset),
            false => Err(io::ErrorKind::InvalidInput.into()),
        }
    }
}

pub fn sync_path(path: &Path) -> io::Result<()> {
    sync(&File::open(path)?)
}

pub fn device_at(path: &Path) -> io::Result<u64> {
    path.metadata().map(|meta| meta.dev())
}

pub fn id_of(file: &File) -> io::Result<(u64, u64)> {
    file.metadata().map(|meta| (meta.dev(), meta.ino()))
}

pub fn id_at(path: &Path) -> io::Result<(u64, u64)> {
    path.metadata().map(|meta| (meta.dev(), meta.ino()))
}

pub fn changed_ns_of(_file: &File, meta: &Metadata) -> i64 {
    changed_ns_at(Path::new(""), meta)
}

pub fn changed_ns_at(_path: &Path, meta: &Metadata) -> i64 {
    meta.ctime().saturating_mul(1_000_000_000).saturating_add(meta.ctime_nsec())
}

pub fn open_without_waiting(path: &Path) -> io::Result<File> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    Ok(rustix::fs::open(path, flags, Mode::empty())?.into())
}

pub fn open_to_change_metadata(path: &Path) -> io::Result<File> {
    File::open(path)
}

pub fn open_private(path: &Path, must_be_new: bool) -> io::Result<File> {
    File::options()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .create_new(must_be_new)
        .mode(0o600)
        .open(path)
}

pub fn try_lock(file: &File, is_shared: bool) -> Result<(), TryLockError> {
    if is_shared { file.try_lock_shared() } else { file.try_lock() }
}

pub fn lock_of_folder(folder: &Path) -> io::Result<File> {
    File::open(folder)
}

/// No program keeps others from a file here.
pub fn is_held(_error: &io::Error) -> bool {
    false
}

pub fn may_be_held(_error: &io::Error) -> bool {
    false
}

pub fn is_reachable(_path: &Path) -> bool {
    true
}
