//! A file system in memory, and what a person does on it.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use folder_simulations::disk::{Disk, Found, Stat};
use folder_simulations::tree::{Path, ancestors, is_within, last_name, package, parent};
use safelight_proto::id::Hash;
use safelight_proto::journal::{FileItem, FolderItem};

use crate::story::Change;

pub const LOCK: &[u8] = b"Main.lrcat.lock";

/// A content is the number of the save that made it. Odd ones are noise.
pub type Content = u32;

#[derive(Debug, Clone, PartialEq)]
pub enum Node {
    File { content: Content, is_tagged: bool, stat: Stat },
    Folder,
    Link,
}

pub fn content_of(file: &FileItem) -> Content {
    Content::from_le_bytes(std::array::from_fn(|at| file.hash.0[at]))
}

pub fn item_of(content: Content, is_tagged: bool, stat: Stat) -> FileItem {
    let byte = |at: usize| content.to_le_bytes()[at % 4];
    let tags = Vec::from_iter(is_tagged.then(|| (b"tag".to_vec(), Vec::new())));
    stat.stamp(FileItem {
        bytes: stat.bytes,
        head: std::array::from_fn(byte),
        hash: Hash(std::array::from_fn(byte)),
        tags,
        ..FileItem::default()
    })
}

/// What no backup or wrong clock takes back.
#[derive(Default)]
pub struct Truth {
    /// Counts all that happens.
    pub ticks: u32,
    /// For each content, all that its drive had held when a person put it somewhere.
    pub knows: BTreeMap<Content, BTreeSet<Content>>,
}

impl Truth {
    pub fn tick(&mut self) -> u32 {
        self.ticks += 2;
        self.ticks
    }
}

#[derive(Clone, Default)]
pub struct Drive {
    /// By their paths as they are spelled.
    pub nodes: BTreeMap<Path, Node>,
    pub folds: bool,
    pub is_coarse: bool,
    pub born_ns: i64,
    pub in_use: BTreeSet<Path>,
    pub closed: BTreeSet<Path>,
    /// The contents that it has ever held, and what those knew.
    pub held: BTreeSet<Content>,
}

impl Disk for Drive {
    fn list(&self, folder: &[u8]) -> io::Result<Vec<(Vec<u8>, Found)>> {
        if self.closed.contains(folder) {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        let found = |node: &Node| match node {
            Node::File { stat, .. } => Found::File(*stat),
            Node::Folder => Found::Folder(FolderItem::default()),
            Node::Link => Found::Link(b"..".to_vec()),
        };
        let below = self.nodes.range(folder.to_vec()..).take_while(|(path, _)| path.starts_with(folder));
        Ok(below
            .filter(|(path, _)| parent(path) == folder)
            .map(|(path, node)| (last_name(path).to_vec(), found(node)))
            .collect())
    }
}

impl Drive {
    /// A path with the names that the drive has for its parts.
    pub fn spelled(&self, path: &[u8]) -> Path {
        let mut parts = [path].into_iter().chain(ancestors(path)).filter(|_| self.folds);
        let known = parts.find_map(|part| self.nodes.keys().find(|own| own.eq_ignore_ascii_case(part)));
        known.map_or(path.to_vec(), |known| [known, &path[known.len()..]].concat())
    }

    pub fn file(&self, path: &[u8]) -> Option<FileItem> {
        let Node::File { content, is_tagged, stat } = *self.nodes.get(&self.spelled(path))? else {
            return None;
        };
        Some(item_of(content, is_tagged, stat))
    }

    pub fn contents(&self) -> BTreeMap<Path, Content> {
        let content = |node: &Node| if let Node::File { content, .. } = node { Some(*content) } else { None };
        self.nodes
            .iter()
            .filter(|(path, _)| *path != LOCK)
            .filter_map(|(path, node)| Some((path.clone(), content(node)?)))
            .collect()
    }

    pub fn pick(&self, number: usize) -> Option<(Path, FileItem)> {
        let paths = Vec::from_iter(self.contents().into_keys().filter(|path| package(path).is_none()));
        let path = paths.get(number % paths.len().max(1))?;
        Some((path.clone(), self.file(path)?))
    }

    pub fn make_folders(&mut self, path: &[u8]) -> Option<()> {
        let path = self.spelled(path);
        let mut folders = ancestors(&path).rev().chain([&path[..]]).filter(|folder| !folder.is_empty());
        folders
            .all(|folder| *self.nodes.entry(folder.to_vec()).or_insert(Node::Folder) == Node::Folder)
            .then_some(())
    }

    /// Puts a file at a path, over any that is there.
    pub fn write(&mut self, path: &[u8], file: &FileItem, truth: &mut Truth) -> Option<Stat> {
        self.make_folders(parent(path))?;
        let (path, content) = (self.spelled(path), content_of(file));
        if self.nodes.get(&path) == Some(&Node::Folder) {
            return None;
        }
        let (modified_ns, changed_ns) = match self.is_coarse {
            true => (file.modified_ns / 2_000_000_000 * 2_000_000_000, 0),
            false => (file.modified_ns, truth.tick().into()),
        };
        let stat = Stat { bytes: file.bytes, modified_ns, changed_ns, ..Stat::default() };
        self.nodes
            .insert(path, Node::File { content, is_tagged: !file.tags.is_empty() && !self.is_coarse, stat });
        self.held.extend(truth.knows.get(&content).into_iter().flatten().chain([&content]));
        Some(stat)
    }

    /// The same, done by a person.
    pub fn save(&mut self, path: &[u8], file: &FileItem, truth: &mut Truth) -> Option<()> {
        truth.knows.entry(content_of(file)).or_default().extend(&self.held);
        self.write(path, file, truth).map(drop)
    }

    /// Nothing where the change cannot be made.
    pub fn change(&mut self, change: &Change, truth: &mut Truth) -> Option<()> {
        let new = new_file(truth);
        match change {
            Change::Save(path) => self.save(path.as_bytes(), &new, truth),
            Change::Edit(file) => self.save(&self.pick(*file)?.0, &new, truth),
            // Without a time of change, no scan could see it.
            Change::EditInPlace(file) => {
                let (path, FileItem { modified_ns, .. }) = self.pick(*file).filter(|_| !self.is_coarse)?;
                self.save(&path, &FileItem { modified_ns, ..new }, truth)
            }
            Change::Move(file, to) => {
                let (from, file) = self.pick(*file)?;
                self.nodes.remove(&from);
                self.save(to.as_bytes(), &file, truth)
            }
            Change::Copy(file, to) => self.save(to.as_bytes(), &self.pick(*file)?.1, truth),
            Change::Swap(one, other) => {
                let (one, other) = (self.pick(*one)?, self.pick(*other)?);
                self.save(&one.0, &other.1, truth).and(self.save(&other.0, &one.1, truth))
            }
            Change::Remove(file) => self.nodes.remove(&self.pick(*file)?.0).map(drop),
            Change::Tag(file) => {
                let (path, file) = self.pick(*file)?;
                self.save(
                    &path,
                    &FileItem { tags: item_of(0, file.tags.is_empty(), Stat::default()).tags, ..file },
                    truth,
                )
            }
            Change::Link(path) => {
                self.make_folders(parent(path.as_bytes()))?;
                self.nodes.entry(self.spelled(path.as_bytes())).or_insert(Node::Link);
                Some(())
            }
            Change::MakeFolder(path) => self.make_folders(path.as_bytes()),
            Change::MoveFolder(from, to) => self.move_folder(from.as_bytes(), to.as_bytes(), truth),
            Change::RemoveFolder(folder) => {
                self.nodes.retain(|path, _| !is_within(path, folder.as_bytes()));
                Some(())
            }
            Change::Catalog(part, is_open) => {
                self.nodes.remove(format!("Main.lrcat-data/{}.sst", (part + 1) % 3).as_bytes());
                self.save(format!("Main.lrcat-data/{}.sst", part % 3).as_bytes(), &new, truth);
                self.save(b"Main.lrcat", &new_file(truth), truth);
                if *is_open { self.save(LOCK, &new, truth) } else { self.nodes.remove(LOCK).map(drop) }
            }
        }
    }

    pub fn move_folder(&mut self, from: &[u8], to: &[u8], truth: &mut Truth) -> Option<()> {
        let mut after = self.clone();
        let moved = Vec::from_iter(after.nodes.extract_if(.., |path, _| is_within(path, from)));
        after.make_folders(parent(to))?;
        let to = Some(after.spelled(to)).filter(|to| !after.nodes.contains_key(to))?;
        for (path, node) in moved {
            if let Node::File { content, .. } = node {
                truth.knows.entry(content).or_default().extend(&self.held);
            }
            after.nodes.insert([&to, &path[from.len()..]].concat(), node);
        }
        *self = after;
        Some(())
    }
}

/// A content that nobody has had. Its length tells it from others, as a drive without a time of change needs.
pub fn new_file(truth: &mut Truth) -> FileItem {
    file_of(truth.tick())
}

pub fn file_of(content: Content) -> FileItem {
    let stat = Stat {
        bytes: 1_000_000 + u64::from(content),
        modified_ns: i64::from(content) * 700_000_001,
        ..Stat::default()
    };
    item_of(content, false, stat)
}
