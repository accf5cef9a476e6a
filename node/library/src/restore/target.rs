//! Where rebuilt files go: below a folder, or nowhere, where only their hashes are compared.

use std::io;
use std::path::{Path, PathBuf};

use safelight_common::{Check, Wanted};

use super::together::NamedFile;
use crate::destination::{Place, RestoreError, RestoreFile, RestoreTarget, Restored};

#[derive(Debug)]
pub enum Target {
    /// Below a folder.
    Folder(Box<RestoreTarget>),
    /// Nowhere: nothing is written, and every byte is hashed.
    Nowhere,
}

impl Target {
    /// Files go below `dir`, which is made if it is not there.
    pub fn folder(dir: &Path) -> Result<Self, RestoreError> {
        RestoreTarget::new(dir).map(Box::new).map(Self::Folder)
    }

    pub fn dir(&self) -> Option<&Path> {
        match self {
            Self::Folder(folder) => Some(&folder.dir),
            Self::Nowhere => None,
        }
    }

    /// Where files that belong together find their places.
    pub fn places(&self, files: &[NamedFile<'_>]) -> Vec<Place> {
        match self {
            Self::Folder(folder) => folder.places(files),
            Self::Nowhere => files.iter().map(|_| Place::Beside(0)).collect(),
        }
    }

    /// Starts a file; see [`RestoreTarget::create`].
    pub fn create(&self, path: &[u8], first: u32, wanted: Wanted) -> Result<TargetFile, RestoreError> {
        match self {
            Self::Folder(folder) => folder.create(path, first, wanted).map(TargetFile::Folder),
            Self::Nowhere => Ok(TargetFile::Nowhere(Check::new(wanted), path.to_vec())),
        }
    }

    /// Makes all names durable.
    pub fn finish(&self) -> io::Result<()> {
        match self {
            Self::Folder(folder) => folder.finish(),
            Self::Nowhere => Ok(()),
        }
    }
}

/// A file on its way.
#[derive(Debug)]
pub enum TargetFile {
    Folder(RestoreFile),
    /// Nowhere; with its path, for errors.
    Nowhere(Check, Vec<u8>),
}

impl TargetFile {
    /// Adds the next bytes. More than the file has is refused.
    pub fn write(&mut self, bytes: &[u8]) -> Result<(), RestoreError> {
        match self {
            Self::Folder(file) => file.write(bytes),
            Self::Nowhere(check, path) => check.take(bytes).map_err(|why| not_the_file(path, why)),
        }
    }

    /// Checks length and hash, and gives the file its name where it has one.
    pub fn finish(self) -> Result<Option<Restored>, RestoreError> {
        match self {
            Self::Folder(file) => file.finish().map(Some),
            Self::Nowhere(check, path) => {
                check.finish().map(|()| None).map_err(|why| not_the_file(&path, why))
            }
        }
    }
}

fn not_the_file(path: &[u8], why: &'static str) -> RestoreError {
    RestoreError::NotTheFile { path: PathBuf::from(String::from_utf8_lossy(path).into_owned()), why }
}
