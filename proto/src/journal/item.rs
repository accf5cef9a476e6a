//! What a key of a history stands for: a file, a folder, a link or a value.

use prost::Message as _;

use super::Unreadable;
use crate::catalog::RIGHTS;
use crate::id::Hash;
use crate::limit::{PATH_MAX, SHOOT_NAME_MAX};
use crate::schema;
use crate::schema::journal_item::Kind;

/// Of a folder's mode: rights, and the bits that pass on its group and guard its files.
pub const FOLDER_MODE: u32 = 0o3777;

/// Extended attributes: names and values, sorted.
pub type Tags = Vec<(Vec<u8>, Vec<u8>)>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    File(FileItem),
    Folder(FolderItem),
    /// A symbolic link, with its target.
    Link(Vec<u8>),
    /// Anything but a file, which is not there and comes back with the missing files.
    Awaited(Box<Item>),
    /// It is there and is not kept, such as a cache.
    LeftOut,
    Value(Vec<u8>),
}

/// A file by its content. Catalogs say where that lies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileItem {
    pub bytes: u64,
    pub head: [u8; 16],
    pub hash: Hash,
    pub modified_ns: i64,
    pub rights: Option<u32>,
    /// Its shoot at that time.
    pub shoot: String,
    /// Its path in that shoot.
    pub name: Vec<u8>,
    pub presence: Presence,
    /// It was brought here from the folder of another shoot.
    pub is_guest: bool,
    /// The saves that led to it, the oldest first. Empty for a file as it came from a card, or from a version before 0.7.0.
    pub lineage: Vec<Saves>,
    pub tags: Tags,
    /// Why what was saved at its path may not be meant.
    pub doubt: Option<Doubt>,
    /// Of a file that is there: its last sound state. Of any other: what lies at its path meanwhile.
    pub other: Option<Box<FileItem>>,
    /// Its time of change on this computer. Not in pages.
    pub changed_ns: Option<i64>,
    /// The run of this computer that saw it being saved; 0 for none. Not in pages.
    pub saved_in: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct FolderItem {
    pub mode: u32,
    pub tags: Tags,
    /// Another drive is mounted here.
    pub is_mount: bool,
}

/// Saves of a file that followed each other in one run of one studio.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Saves {
    pub id: u64,
    pub count: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Doubt {
    pub kind: Suspicion,
    pub since_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Suspicion {
    /// Cut short, zeroed or scrambled.
    Damaged = 1,
    /// Back at a content that the library had before.
    Older = 2,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    There = 0,
    /// It went with many others, and people have not said whether that was meant.
    Missing = 1,
    /// People removed it, so it is not put back.
    Removed = 2,
    /// It was removed to free space, and comes back to this path with its shoot. Version 0.3.0 reads it as removed.
    Freed = 3,
}

impl Presence {
    pub fn from_number(number: u32) -> Self {
        match number {
            0 => Self::There,
            1 => Self::Missing,
            3 => Self::Freed,
            _ => Self::Removed,
        }
    }
}

impl Item {
    pub fn folder(mode: u32) -> Self {
        Self::Folder(FolderItem { mode, ..FolderItem::default() })
    }

    pub fn file(&self) -> Option<&FileItem> {
        if let Self::File(file) = self { Some(file) } else { None }
    }

    pub fn encode(&self) -> Vec<u8> {
        self.to_message().encode_to_vec()
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        Self::from_message(schema::JournalItem::decode(bytes).map_err(|_| Unreadable)?)
    }

    /// Bytes that it takes in a page.
    pub fn page_bytes(&self) -> usize {
        self.to_message().encoded_len()
    }

    pub(super) fn to_message(&self) -> schema::JournalItem {
        let of = |kind| schema::JournalItem { kind: Some(kind), ..Default::default() };
        match self {
            Self::File(file) => of(Kind::File(file.to_message())),
            Self::Folder(FolderItem { mode, tags, is_mount }) => {
                schema::JournalItem { tags: write_tags(tags), is_mount: *is_mount, ..of(Kind::Folder(*mode)) }
            }
            Self::Link(target) => of(Kind::Link(target.clone())),
            Self::LeftOut => of(Kind::LeftOut(true)),
            Self::Awaited(item) => schema::JournalItem { is_awaited: true, ..item.to_message() },
            Self::Value(value) => of(Kind::Value(value.clone())),
        }
    }

    /// A kind that only a later version knows is left out.
    pub(super) fn from_message(message: schema::JournalItem) -> Result<Self, Unreadable> {
        let item = match message.kind {
            Some(Kind::File(file)) => return FileItem::from_message(file).map(Self::File),
            Some(Kind::Folder(mode)) => Self::Folder(FolderItem {
                mode: mode & FOLDER_MODE,
                tags: read_tags(message.tags),
                is_mount: message.is_mount,
            }),
            Some(Kind::Link(target)) => Self::Link(target),
            Some(Kind::Value(value)) => Self::Value(value),
            Some(Kind::LeftOut(_)) | None => Self::LeftOut,
        };
        Ok(if message.is_awaited { Self::Awaited(item.into()) } else { item })
    }
}

impl Default for FileItem {
    fn default() -> Self {
        Self {
            bytes: 0,
            head: [0; 16],
            hash: Hash([0; 32]),
            modified_ns: 0,
            rights: None,
            shoot: String::new(),
            name: Vec::new(),
            presence: Presence::There,
            is_guest: false,
            lineage: Vec::new(),
            tags: Tags::new(),
            doubt: None,
            other: None,
            changed_ns: None,
            saved_in: 0,
        }
    }
}

impl FileItem {
    fn to_message(&self) -> schema::JournalFile {
        schema::JournalFile {
            bytes: self.bytes,
            head: self.head.to_vec(),
            hash: self.hash.0.to_vec(),
            modified_ns: self.modified_ns,
            rights: self.rights,
            shoot: self.shoot.clone(),
            name: self.name.clone(),
            presence: self.presence as u32,
            is_guest: self.is_guest,
            lineage: self
                .lineage
                .iter()
                .map(|&Saves { id, count }| schema::JournalSaves { id, count })
                .collect(),
            tags: write_tags(&self.tags),
            doubt: self.doubt.map_or(0, |doubt| doubt.kind as u32),
            doubted_ms: self.doubt.map_or(0, |doubt| doubt.since_ms),
            other: self.other.as_ref().map(|other| other.to_message().into()),
            changed_ns: self.changed_ns,
            saved_in: self.saved_in,
        }
    }

    fn from_message(file: schema::JournalFile) -> Result<Self, Unreadable> {
        if file.shoot.len() > SHOOT_NAME_MAX || file.name.len() > PATH_MAX {
            return Err(Unreadable);
        }
        let kind = [Suspicion::Damaged, Suspicion::Older].into_iter().find(|kind| *kind as u32 == file.doubt);
        Ok(Self {
            bytes: file.bytes,
            head: file.head.try_into().map_err(|_| Unreadable)?,
            hash: Hash::from_slice(&file.hash).map_err(|_| Unreadable)?,
            modified_ns: file.modified_ns,
            rights: file.rights.map(|rights| rights & RIGHTS),
            shoot: file.shoot,
            name: file.name,
            presence: Presence::from_number(file.presence),
            is_guest: file.is_guest,
            lineage: file.lineage.iter().map(|saves| Saves { id: saves.id, count: saves.count }).collect(),
            tags: read_tags(file.tags),
            doubt: kind.map(|kind| Doubt { kind, since_ms: file.doubted_ms }),
            other: file.other.map(|other| Self::from_message(*other).map(Box::new)).transpose()?,
            changed_ns: file.changed_ns,
            saved_in: file.saved_in,
        })
    }
}

fn write_tags(tags: &Tags) -> Vec<schema::JournalTag> {
    tags.iter().cloned().map(|(name, value)| schema::JournalTag { name, value }).collect()
}

fn read_tags(tags: Vec<schema::JournalTag>) -> Tags {
    tags.into_iter().map(|tag| (tag.name, tag.value)).collect()
}
