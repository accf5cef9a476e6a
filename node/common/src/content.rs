//! A file by what is in it.

use std::fs::File;
use std::io;
use std::io::Read;
use std::path::Path;

use safelight_platform::fs::file::{open_without_waiting, why_not_to_read};
use safelight_proto::catalog::Entry;
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;
use safelight_proto::limit::SEGMENT;

/// Identifies a file by its content, as catalogs do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Content {
    pub bytes: u64,
    pub head: [u8; 16],
    pub hash: Hash,
}

impl Content {
    pub fn of(entry: &Entry) -> Self {
        Self { bytes: entry.bytes, head: entry.head, hash: entry.hash }
    }

    /// Reads only as much of a file as gives its head. Blocks.
    pub fn read_head(path: &Path) -> io::Result<[u8; 16]> {
        Ok(Entry::head_of(&Self::open(path)?.1))
    }

    /// A regular file, and its first MiB.
    fn open(path: &Path) -> io::Result<(File, Vec<u8>)> {
        let meta = path.symlink_metadata()?;
        if let Some(why) = why_not_to_read(path, &meta).or((!meta.is_file()).then_some("not a regular file"))
        {
            return Err(io::Error::other(why));
        }
        let (file, mut first) = (open_without_waiting(path)?, Vec::new());
        (&file).take(SEGMENT as u64).read_to_end(&mut first)?;
        Ok((file, first))
    }

    pub fn of_item(file: &FileItem) -> Self {
        Self { bytes: file.bytes, head: file.head, hash: file.hash }
    }

    /// Reads all of a file. Blocks.
    pub fn read(path: &Path) -> io::Result<Self> {
        let ((file, first), mut hasher) = (Self::open(path)?, blake3::Hasher::new());
        hasher.update(&first).update_reader(file)?;
        Ok(Self { bytes: hasher.count(), head: Entry::head_of(&first), hash: hasher.finalize().into() })
    }
}
