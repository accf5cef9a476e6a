//! Windows: a folder cannot be renamed or replaced while a handle that does not share deletion is open, so its path stays true.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::ffi::{OsStr, OsString};
use std::fs::{File, OpenOptions};
use std::os::windows::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use windows_sys::Win32::Foundation::ERROR_WRITE_PROTECT;
use windows_sys::Win32::Storage::FileSystem::{
    FILE_ADD_SUBDIRECTORY, FILE_FLAG_BACKUP_SEMANTICS, FILE_FLAG_OPEN_REPARSE_POINT, FILE_SHARE_READ,
    FILE_SHARE_WRITE, MOVEFILE_WRITE_THROUGH, MoveFileExW,
};

use crate::device::is_read_only;
use crate::fs::file::{self, patiently};
use crate::fs::sys::{self, owner_only};
use crate::win32::{check, long_path};

#[derive(Debug)]
pub struct Dir {
    path: PathBuf,
    /// Its own handle, and those of the folders that it was opened from.
    held: Vec<Arc<File>>,
}

impl Dir {
    pub fn open(path: &Path) -> io::Result<Self> {
        let handle = hold(path, 0)?;
        if !handle.metadata()?.is_dir() {
            return Err(io::ErrorKind::NotADirectory.into());
        }
        Ok(Self { path: std::path::absolute(path)?, held: vec![Arc::new(handle)] })
    }

    /// Opens a subfolder. Returns `None` if a file, a link or a junction has that name.
    pub fn open_dir(&self, name: &OsStr) -> io::Result<Option<Self>> {
        let path = self.inside(name)?;
        let handle = hold(&path, FILE_FLAG_OPEN_REPARSE_POINT)?;
        let is_folder = handle.metadata()?.is_dir();
        Ok(is_folder.then(|| Self { path, held: [&self.held[..], &[Arc::new(handle)]].concat() }))
    }

    pub fn create_dir(&self, name: &OsStr) -> io::Result<()> {
        fs::create_dir(self.inside(name)?)
    }

    pub fn create_file(&self, name: &OsStr) -> io::Result<File> {
        File::options().write(true).create_new(true).open(self.inside(name)?)
    }

    pub fn open_to_read(&self, name: &OsStr) -> io::Result<File> {
        self.file(name, File::options().read(true))
    }

    pub fn open_to_write(&self, name: &OsStr) -> io::Result<File> {
        self.file(name, File::options().write(true))
    }

    fn file(&self, name: &OsStr, options: &OpenOptions) -> io::Result<File> {
        let path = self.inside(name)?;
        let meta = path.symlink_metadata()?;
        if meta.is_symlink() || sys::is_placeholder(&meta) {
            return Err(io::Error::other("it is a link or a placeholder"));
        }
        patiently(sys::is_held, || options.open(&path))
    }

    /// Windows lets only administrators make links, and has to be told what they lead to.
    pub fn create_link(&self, _name: &OsStr, _target: &[u8]) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn remove_file(&self, name: &OsStr) -> io::Result<()> {
        file::remove(&self.inside(name)?)
    }

    pub fn rename_new(&self, from: &OsStr, to: &OsStr) -> io::Result<()> {
        rename_new(&self.inside(from)?, &self.inside(to)?)
    }

    pub fn names(&self) -> impl Iterator<Item = OsString> + use<> {
        fs::read_dir(&self.path).into_iter().flatten().flatten().map(|entry| entry.file_name())
    }

    /// Folders have the access of the one above them.
    pub fn add_mode(&self, _bits: u32) -> io::Result<()> {
        Ok(())
    }

    /// The path of a name that can mean nothing but a file right in this folder: no other folder, stream or device.
    fn inside(&self, name: &OsStr) -> io::Result<PathBuf> {
        let is_plain = !name.is_empty() && !name.as_encoded_bytes().iter().any(|byte| br"\/:".contains(byte));
        let path = self.path.join(name);
        match is_plain && name != "." && name != ".." && sys::is_reachable(&path) {
            true => Ok(path),
            false => Err(io::ErrorKind::InvalidFilename.into()),
        }
    }
}

fn hold(path: &Path, flags: u32) -> io::Result<File> {
    let mut options = File::options();
    options
        .read(true)
        .share_mode(FILE_SHARE_READ | FILE_SHARE_WRITE)
        .custom_flags(FILE_FLAG_BACKUP_SEMANTICS | flags);
    patiently(sys::is_held, || options.open(path))
}

pub fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    let (from, to) = (long_path(from)?, long_path(to)?);
    patiently(sys::may_be_held, || {
        // SAFETY: both paths end with a NUL.
        check(unsafe { MoveFileExW(from.as_ptr(), to.as_ptr(), MOVEFILE_WRITE_THROUGH) })
    })
}

pub fn create_private(folder: &Path) -> io::Result<()> {
    owner_only::create_folder(folder)
}

/// A file keeps its access when it is renamed, so this folder has that of the one which the photos are for.
pub fn create_for_photos(folder: &Path) -> io::Result<()> {
    fs::create_dir(folder)
}

pub fn close_to_others(folder: &Path) -> io::Result<()> {
    owner_only::close_folder(folder)
}

/// Asks for the right to add folders, which people also have at the top of a drive.
pub fn check_writable(folder: &Path) -> io::Result<()> {
    File::options()
        .access_mode(FILE_ADD_SUBDIRECTORY)
        .custom_flags(FILE_FLAG_BACKUP_SEMANTICS)
        .open(folder)?;
    match is_read_only(folder) {
        true => Err(io::Error::from_raw_os_error(ERROR_WRITE_PROTECT.cast_signed())),
        false => Ok(()),
    }
}

pub fn is_bad_name(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::InvalidFilename
}
