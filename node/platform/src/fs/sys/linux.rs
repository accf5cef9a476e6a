//! Linux: `O_DIRECT`, `fadvise`, `fallocate` and `syncfs`.

use std::fs::{File, Metadata};
use std::io;
use std::num::NonZeroU64;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Advice, FallocateFlags, OFlags, fadvise, fallocate, fcntl_getfl, fcntl_setfl};
use rustix::io::Errno;

use super::open_without_waiting;

pub fn sync(file: &File) -> io::Result<()> {
    file.sync_all()
}

pub fn flushes_drive(file: &File) -> io::Result<bool> {
    sync(file).map(|()| true)
}

pub fn sync_many(top: &Path, _paths: impl Iterator<Item = PathBuf>) -> io::Result<()> {
    Ok(rustix::fs::syncfs(File::open(top)?)?)
}

pub fn drop_cache(file: &File) -> io::Result<()> {
    Ok(fadvise(file, 0, None, Advice::DontNeed)?)
}

pub fn forget(file: &File, bytes: Range<u64>) {
    // It is advice: where it is not taken, only room in memory is lost.
    let _ = fadvise(file, bytes.start, NonZeroU64::new(bytes.end - bytes.start), Advice::DontNeed);
}

pub fn prefetch(path: &Path) -> io::Result<()> {
    Ok(fadvise(open_without_waiting(path)?, 0, None, Advice::WillNeed)?)
}

pub fn bypass_cache(file: &File, bypass: bool) -> io::Result<bool> {
    let flags = fcntl_getfl(file)?;
    if flags.contains(OFlags::DIRECT) == bypass {
        return Ok(bypass);
    }
    match fcntl_setfl(file, flags ^ OFlags::DIRECT) {
        Err(Errno::INVAL) if bypass => Ok(false),
        other => other.map(|()| bypass).map_err(io::Error::from),
    }
}

pub fn needs_alignment(file: &File) -> io::Result<bool> {
    Ok(fcntl_getfl(file)?.contains(OFlags::DIRECT))
}

pub fn allocate(file: &File, part: Range<u64>) -> io::Result<bool> {
    fallocate(file, FallocateFlags::empty(), part.start, part.end - part.start)?;
    Ok(file.metadata()?.blocks() * 512 >= part.end)
}

pub fn is_fault_of_medium(error: &io::Error) -> bool {
    // What Linux makes of what a drive says, and of checksums that are wrong.
    const FAULTS: [Errno; 6] =
        [Errno::IO, Errno::NODATA, Errno::REMOTEIO, Errno::ILSEQ, Errno::BADMSG, Errno::UCLEAN];
    Errno::from_io_error(error).is_some_and(|errno| FAULTS.contains(&errno))
}

/// Linux has no mark for files whose content is elsewhere.
pub fn is_placeholder(_meta: &Metadata) -> bool {
    false
}

pub fn is_closed_for_privacy(_error: &io::Error) -> bool {
    false
}
