//! What a drive does for a scan and for a checkout. The node has a real one, and the simulator one in memory.

use std::io;
use std::sync::Arc;

use safelight_proto::journal::{FileItem, FolderItem};

/// What a listing tells of a file. A catalog and its log are one file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Stat {
    pub bytes: u64,
    pub modified_ns: i64,
    pub changed_ns: i64,
    pub rights: u32,
    /// It is a catalog, and a part of it is in its log.
    pub has_log: bool,
}

impl Stat {
    /// Whether the file is as it was recorded.
    pub fn matches(&self, file: &FileItem) -> bool {
        (file.modified_ns, file.changed_ns) == (self.modified_ns, Some(self.changed_ns))
            && (self.has_log || file.bytes == self.bytes)
    }

    /// Whether it may be a copy of the recorded file. FAT rounds dates to two seconds.
    pub fn resembles(&self, file: &FileItem) -> bool {
        (self.has_log || file.bytes == self.bytes)
            && file.modified_ns.abs_diff(self.modified_ns) <= 2_000_000_000
    }

    /// The record of a file that lies there like this.
    pub fn stamp(&self, file: FileItem) -> FileItem {
        FileItem {
            modified_ns: self.modified_ns,
            changed_ns: Some(self.changed_ns),
            rights: Some(self.rights),
            ..file
        }
    }
}

/// What has a name in a folder.
#[derive(Debug, Clone)]
pub enum Found {
    File(Stat),
    Folder(FolderItem),
    Link(Vec<u8>),
    /// A cloud has its content. Not every placeholder tells length and date.
    Evicted(Option<Stat>, &'static str),
    /// With the rule, in words that follow a number.
    LeftOut(&'static str),
    Unreadable(Arc<io::Error>),
}

pub trait Disk {
    /// The names in a folder, as the drive spells them. No link is followed.
    fn list(&self, folder: &[u8]) -> io::Result<Vec<(Vec<u8>, Found)>>;
}

/// The writes of a checkout. None of them follows a link.
pub trait Writer {
    /// Fails unless `file` lies at `path` with all its bytes, and was not touched since it was `seen`. A change is
    /// [`io::ErrorKind::InvalidData`].
    fn verify(&mut self, path: &[u8], file: &FileItem, seen: Stat) -> io::Result<()>;
    fn remove(&mut self, path: &[u8]) -> io::Result<()>;
    /// Moves a file among the staged ones.
    fn recycle(&mut self, path: &[u8], file: &FileItem) -> io::Result<()>;
    fn set_aside(&mut self, path: &[u8]) -> io::Result<()>;
    /// Fails for a folder that is not empty.
    fn remove_folder(&mut self, path: &[u8]) -> io::Result<()>;
    /// Fails for anything but a link.
    fn remove_link(&mut self, path: &[u8]) -> io::Result<()>;
    /// Makes a folder unless it is there, and gives it mode and tags. Returns it as it is then.
    fn make_folder(&mut self, path: &[u8], like: Option<&FolderItem>) -> io::Result<FolderItem>;
    fn make_link(&mut self, path: &[u8], target: &[u8]) -> io::Result<()>;
    /// Makes a durable, checked copy for each path, from the staged contents. [`Self::put`] tells of failures.
    fn prepare(&mut self, files: &[(&[u8], &FileItem)]);
    /// Gives a prepared copy its name. Unless it `replaces` a file, it fails where that name is taken.
    fn put(&mut self, path: &[u8], replaces: bool) -> io::Result<Stat>;
    /// Gives the file at `path` this date, these rights and tags.
    fn touch(&mut self, path: &[u8], like: &FileItem) -> io::Result<Stat>;
}
