//! A checkout's writes on a drive in memory, with a mishap between any two of them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};

use folder_simulations::disk::{Stat, Writer};
use folder_simulations::tree::{Path, is_within, parent};
use safelight_proto::journal::{FileItem, FolderItem};

use crate::drive::{Content, Drive, Node, Truth, content_of};
use crate::story::Mishap;

pub struct Hands<'a> {
    pub drive: &'a mut Drive,
    truth: &'a mut Truth,
    mishap: &'a Mishap,
    steps: usize,
    /// No system can compare and remove in one call, so a person's change does not come between these two.
    has_just_verified: bool,
    pub staged: BTreeSet<Content>,
    prepared: BTreeMap<Path, FileItem>,
    /// What was removed or overwritten, and where.
    pub destroyed: Vec<(Path, Content)>,
}

fn require(condition: bool, otherwise: ErrorKind) -> io::Result<()> {
    if condition { Ok(()) } else { Err(otherwise.into()) }
}

impl<'a> Hands<'a> {
    pub fn new(drive: &'a mut Drive, truth: &'a mut Truth, mishap: &'a Mishap) -> Self {
        let (steps, has_just_verified, staged, prepared, destroyed) = Default::default();
        Self { drive, truth, mishap, steps, has_just_verified, staged, prepared, destroyed }
    }

    pub fn has_crashed(&self) -> bool {
        matches!(self.mishap, Mishap::Crash(after) if self.steps > *after)
    }

    /// Lets the mishap happen if it is time. Gives the path as the drive spells it, unless it cannot be used.
    pub fn step(&mut self, path: &[u8]) -> io::Result<Path> {
        if !std::mem::take(&mut self.has_just_verified) {
            if let Mishap::Change(after, change) = self.mishap
                && *after == self.steps
            {
                self.drive.change(change, self.truth);
            }
            self.steps += 1;
        }
        let path = self.drive.spelled(path);
        let is_closed = self.drive.closed.iter().any(|folder| is_within(parent(&path), folder));
        require(
            !(self.has_crashed() || is_closed || self.drive.in_use.contains(&path)),
            ErrorKind::PermissionDenied,
        )
        .map(|()| path)
    }

    fn create(&mut self, path: &[u8], replaces: bool) -> io::Result<Path> {
        let path = self.step(path)?;
        require(
            !matches!(self.mishap, Mishap::FullDisk(after) if self.steps > *after),
            ErrorKind::StorageFull,
        )?;
        require(
            parent(&path).is_empty() || self.drive.nodes.get(parent(&path)) == Some(&Node::Folder),
            ErrorKind::NotFound,
        )?;
        require(replaces || !self.drive.nodes.contains_key(&path), ErrorKind::AlreadyExists).map(|()| path)
    }

    fn take(&mut self, path: &[u8], is_it: impl Fn(&Node) -> bool) -> io::Result<()> {
        let path = self.step(path)?;
        require(self.drive.nodes.get(&path).is_some_and(is_it), ErrorKind::NotFound)?;
        require(!self.drive.nodes.keys().any(|other| parent(other) == path), ErrorKind::DirectoryNotEmpty)?;
        self.drive.nodes.remove(&path);
        Ok(())
    }

    fn destroy(&mut self, path: Path) {
        if let Some(Node::File { content, .. }) = self.drive.nodes.remove(&path) {
            self.destroyed.push((path, content));
        }
    }
}

impl Writer for Hands<'_> {
    fn verify(&mut self, path: &[u8], file: &FileItem, seen: Stat) -> io::Result<()> {
        let path = self.step(path)?;
        self.has_just_verified =
            self.drive.file(&path).is_some_and(|now| now.hash == file.hash && seen.matches(&now));
        require(self.has_just_verified, ErrorKind::InvalidData)
    }

    fn remove(&mut self, path: &[u8]) -> io::Result<()> {
        self.step(path).map(|path| self.destroy(path))
    }

    fn recycle(&mut self, path: &[u8], file: &FileItem) -> io::Result<()> {
        self.remove(path).map(|()| _ = self.staged.insert(content_of(file)))
    }

    fn set_aside(&mut self, path: &[u8]) -> io::Result<()> {
        self.take(path, |_| true)
    }

    fn remove_folder(&mut self, path: &[u8]) -> io::Result<()> {
        self.take(path, |node| *node == Node::Folder)
    }

    fn remove_link(&mut self, path: &[u8]) -> io::Result<()> {
        self.take(path, |node| *node == Node::Link)
    }

    fn make_folder(&mut self, path: &[u8], _like: Option<&FolderItem>) -> io::Result<FolderItem> {
        let path = self.create(path, true)?;
        require(self.drive.make_folders(&path).is_some(), ErrorKind::NotADirectory)
            .map(|()| FolderItem::default())
    }

    fn make_link(&mut self, path: &[u8], _target: &[u8]) -> io::Result<()> {
        self.create(path, false).map(|path| _ = self.drive.nodes.insert(path, Node::Link))
    }

    fn prepare(&mut self, files: &[(&[u8], &FileItem)]) {
        let staged = files.iter().filter(|(_, file)| self.staged.contains(&content_of(file)));
        self.prepared = staged.map(|(path, file)| (path.to_vec(), (*file).clone())).collect();
    }

    fn put(&mut self, path: &[u8], replaces: bool) -> io::Result<Stat> {
        let to = self.create(path, replaces)?;
        let file = self.prepared.remove(path).ok_or(ErrorKind::NotFound)?;
        self.destroy(to.clone());
        Ok(self.drive.write(&to, &file, self.truth).ok_or(ErrorKind::IsADirectory)?)
    }

    fn touch(&mut self, path: &[u8], like: &FileItem) -> io::Result<Stat> {
        let path = self.step(path)?;
        Ok(self.drive.write(&path, like, self.truth).ok_or(ErrorKind::IsADirectory)?)
    }
}
