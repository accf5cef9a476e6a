//! macOS: `F_FULLFSYNC`, `F_NOCACHE` and `msync`, as `fcntl(2)`, `fsync(2)` and `msync(2)` describe them.

use std::fs::{File, Metadata};
use std::ops::Range;
use std::os::macos::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{io, ptr};

use rustix::fs::{fcntl_fullfsync, fcntl_nocache, fcntl_rdadvise, fsync};
use rustix::io::{Errno, retry_on_intr};
use rustix::mm::{MapFlags, MsyncFlags, ProtFlags, mmap, msync, munmap};

use super::open_without_waiting;

/// Of `sys/stat.h`: the content is with a cloud, and reading downloads it.
const SF_DATALESS: u32 = 0x4000_0000;

pub fn sync(file: &File) -> io::Result<()> {
    flushes_drive(file).map(drop)
}

/// Plain `fsync` only hands the bytes to the drive. That is all there is where the full one is refused, as on SMB shares.
pub fn flushes_drive(file: &File) -> io::Result<bool> {
    match retry_on_intr(|| fcntl_fullfsync(file)) {
        Ok(()) => Ok(true),
        Err(Errno::NOTSUP | Errno::OPNOTSUPP | Errno::INVAL | Errno::NOTTY) => {
            Ok(retry_on_intr(|| fsync(file)).map(|()| false)?)
        }
        Err(error) => Err(error.into()),
    }
}

/// One full sync empties the drive's cache of all that was handed to it before.
pub fn sync_many(top: &Path, paths: impl Iterator<Item = PathBuf>) -> io::Result<()> {
    for path in paths {
        match File::open(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            file => fsync(file?)?,
        }
    }
    sync(&File::open(top)?)
}

/// `F_NOCACHE` still reads what is cached, so those pages are invalidated through a mapping.
#[expect(unsafe_code, reason = "maps a file")]
pub fn drop_cache(file: &File) -> io::Result<()> {
    let len = usize::try_from(file.metadata()?.len()).map_err(io::Error::other)?;
    if len == 0 {
        return Ok(());
    }
    // SAFETY: the mapping is new, is never read, and is removed before this returns.
    unsafe {
        let pages = mmap(ptr::null_mut(), len, ProtFlags::READ, MapFlags::SHARED, file, 0)?;
        let dropped = msync(pages, len, MsyncFlags::INVALIDATE);
        Ok(munmap(pages, len).and(dropped)?)
    }
}

/// macOS takes no such advice.
pub fn forget(_file: &File, _bytes: Range<u64>) {}

pub fn prefetch(path: &Path) -> io::Result<()> {
    let file = open_without_waiting(path)?;
    Ok(fcntl_rdadvise(&file, 0, file.metadata()?.len())?)
}

pub fn bypass_cache(file: &File, bypass: bool) -> io::Result<bool> {
    Ok(fcntl_nocache(file, bypass).map(|()| bypass)?)
}

/// `F_NOCACHE` takes transfers of any place and length.
pub fn needs_alignment(_file: &File) -> io::Result<bool> {
    Ok(false)
}

/// APFS copies on write, so only blocks that were written are certain to be taken.
pub fn allocate(_file: &File, _part: Range<u64>) -> io::Result<bool> {
    Ok(false)
}

pub fn is_fault_of_medium(error: &io::Error) -> bool {
    [libc::EIO, libc::EDEVERR, libc::EBADMSG].map(Some).contains(&error.raw_os_error())
}

pub fn is_placeholder(meta: &Metadata) -> bool {
    meta.st_flags() & SF_DATALESS != 0
}

/// Rights of a file give `EACCES`; the privacy settings give `EPERM`.
pub fn is_closed_for_privacy(error: &io::Error) -> bool {
    Errno::from_io_error(error) == Some(Errno::PERM)
}
