//! Linux and macOS: names are looked up from the handle of their folder.

use std::ffi::{OsStr, OsString};
use std::fs::{DirBuilder, File};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use rustix::fs::{Access, AtFlags, CWD, Mode, OFlags, RawMode, RenameFlags, openat};
use rustix::io::Errno;

use crate::fs::rights::set_mode;
use crate::path::from_bytes;

const PRIVATE_FOLDER: u32 = 0o700;
const PRIVATE_FILE: RawMode = 0o600;

/// A handle that stays valid when the folder is renamed.
#[derive(Debug)]
pub struct Dir(OwnedFd);

impl Dir {
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(rustix::fs::open(path, OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())?))
    }

    /// Opens a subfolder. Returns `None` if a file or a link has that name.
    pub fn open_dir(&self, name: &OsStr) -> io::Result<Option<Self>> {
        match openat(&self.0, name, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty()) {
            Err(Errno::NOTDIR | Errno::LOOP) => Ok(None),
            opened => Ok(Some(Self(opened?))),
        }
    }

    /// Creates a subfolder that only its owner can enter.
    pub fn create_dir(&self, name: &OsStr) -> io::Result<()> {
        Ok(rustix::fs::mkdirat(&self.0, name, Mode::RWXU)?)
    }

    /// Creates a new file that only its owner can read.
    pub fn create_file(&self, name: &OsStr) -> io::Result<File> {
        self.file(name, OFlags::CREATE | OFlags::EXCL | OFlags::WRONLY, Mode::from_raw_mode(PRIVATE_FILE))
    }

    pub fn open_to_read(&self, name: &OsStr) -> io::Result<File> {
        self.file(name, OFlags::RDONLY | OFlags::NONBLOCK, Mode::empty())
    }

    pub fn open_to_write(&self, name: &OsStr) -> io::Result<File> {
        self.file(name, OFlags::WRONLY | OFlags::NONBLOCK, Mode::empty())
    }

    fn file(&self, name: &OsStr, flags: OFlags, mode: Mode) -> io::Result<File> {
        Ok(openat(&self.0, name, flags | OFlags::NOFOLLOW | OFlags::CLOEXEC, mode)?.into())
    }

    /// Creates a symbolic link, unless that very link is there.
    pub fn create_link(&self, name: &OsStr, target: &[u8]) -> io::Result<()> {
        if rustix::fs::readlinkat(&self.0, name, Vec::new()).is_ok_and(|there| there.as_bytes() == target) {
            return Ok(());
        }
        Ok(rustix::fs::symlinkat(target, &self.0, name)?)
    }

    pub fn remove_file(&self, name: &OsStr) -> io::Result<()> {
        Ok(rustix::fs::unlinkat(&self.0, name, AtFlags::empty())?)
    }

    /// Renames a file, and fails with [`io::ErrorKind::AlreadyExists`] rather than replace another.
    pub fn rename_new(&self, from: &OsStr, to: &OsStr) -> io::Result<()> {
        rename_new_in(self.0.as_fd(), from.as_ref(), to.as_ref())
    }

    /// The names in this folder, as far as it can be read.
    pub fn names(&self) -> impl Iterator<Item = OsString> + use<> {
        let entries = rustix::fs::Dir::read_from(&self.0).into_iter().flatten().flatten();
        entries.map(|entry| from_bytes(entry.file_name().to_bytes()).to_owned())
    }

    /// Adds permission bits to those that the folder has.
    pub fn add_mode(&self, bits: u32) -> io::Result<()> {
        let mode =
            Mode::from_raw_mode(rustix::fs::fstat(&self.0)?.st_mode) | Mode::from_raw_mode(bits as RawMode);
        Ok(rustix::fs::fchmod(&self.0, mode)?)
    }
}

/// Renames a file, and fails with [`io::ErrorKind::AlreadyExists`] rather than replace another.
pub fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    rename_new_in(CWD, from, to)
}

fn rename_new_in(folder: BorrowedFd<'_>, from: &Path, to: &Path) -> io::Result<()> {
    let is_lacking = |error| [Errno::NOSYS, Errno::NOTSUP, Errno::OPNOTSUPP].contains(&error);
    match rustix::fs::renameat_with(folder, from, folder, to, RenameFlags::NOREPLACE) {
        // Some network and FUSE file systems lack the flag, and say so with the words of a bad name.
        Err(error) if error == Errno::INVAL || is_lacking(error) => {}
        other => return Ok(other?),
    }
    match rustix::fs::linkat(folder, from, folder, to, AtFlags::empty()) {
        Ok(()) => return Ok(rustix::fs::unlinkat(folder, from, AtFlags::empty())?),
        Err(error) if error == Errno::PERM || is_lacking(error) => {}
        Err(error) => return Err(error.into()),
    }
    // No hard links either. Nobody else names files like ours here, so looking first is what is left.
    match rustix::fs::statat(folder, to, AtFlags::SYMLINK_NOFOLLOW) {
        Ok(_) => Err(Errno::EXIST.into()),
        Err(Errno::NOENT) => Ok(rustix::fs::renameat(folder, from, folder, to)?),
        Err(error) => Err(error.into()),
    }
}

/// Creates a folder that only its owner can enter.
pub fn create_private(folder: &Path) -> io::Result<()> {
    DirBuilder::new().mode(PRIVATE_FOLDER).create(folder)
}

/// Creates a folder for photos on their way. It is private until they get their rights.
pub fn create_for_photos(folder: &Path) -> io::Result<()> {
    create_private(folder)
}

/// Makes a folder that is there private.
pub fn close_to_others(folder: &Path) -> io::Result<()> {
    set_mode(folder, PRIVATE_FOLDER)
}

/// Fails unless this user may create files in `folder`.
pub fn check_writable(folder: &Path) -> io::Result<()> {
    Ok(rustix::fs::access(folder, Access::WRITE_OK | Access::EXEC_OK)?)
}

/// Whether the file system refused a name for its characters or its length.
pub fn is_bad_name(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::INVAL | Errno::ILSEQ | Errno::NAMETOOLONG))
}
