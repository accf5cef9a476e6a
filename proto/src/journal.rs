//! A studio's journal: histories of its folders, of its set-up and of shoot names.
//!
//! A history is a map from keys to items, and each moment lists what changed in it. A page of the journal travels in the catalog of a
//! roll without files, so the rule, repair and `salvage` cover it, and vaults need to know nothing of it.

use prost::Message as _;

use crate::catalog::RIGHTS;
use crate::id::{Hash, HistoryId, NodeId, ShootId};
use crate::limit::{PATH_MAX, SHOOT_NAME_MAX};
use crate::schema::journal_item::Kind;
use crate::schema::{self, JournalSubject};

/// The shoot of pages about folders and shoot names.
pub const HISTORY_SHOOT: ShootId = ShootId(*b"safelight record");
/// The shoot of pages about a studio's set-up.
pub const SETUP_SHOOT: ShootId = ShootId(*b"safelight set-up");

/// Whether rolls of this shoot are pages of the journal.
pub fn is_journal(shoot: ShootId) -> bool {
    shoot == HISTORY_SHOOT || shoot == SETUP_SHOOT
}

/// Of a folder's mode: rights, and the bits that pass on its group and guard its files.
const FOLDER_MODE: u32 = 0o3777;

/// Bytes that are no page, moment or item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a part of the journal cannot be read")]
pub struct Unreadable;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    pub studio: NodeId,
    pub moments: Vec<Moment>,
}

/// What a history is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    Working,
    Watched,
    Imported,
    Setup,
    /// New names of shoots, by shoot id.
    Names,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moment {
    pub subject: Subject,
    /// The path of the folder on its studio; empty for other subjects.
    pub folder: Vec<u8>,
    /// The time of the history's first moment.
    pub began_ms: u64,
    /// From 1.
    pub number: u64,
    pub time_ms: u64,
    /// Its changes go on in the next moment.
    pub continued: bool,
    /// The number of an earlier moment that is to be kept for good; 0 for none.
    pub pins: u64,
    pub changes: Vec<Change>,
}

/// A key and what it has from now on.
pub type Change = (Vec<u8>, Option<Item>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    File(FileItem),
    /// With its mode.
    Folder(u32),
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

const SUBJECTS: [(Subject, JournalSubject); 5] = [
    (Subject::Working, JournalSubject::Working),
    (Subject::Watched, JournalSubject::Watched),
    (Subject::Imported, JournalSubject::Imported),
    (Subject::Setup, JournalSubject::Setup),
    (Subject::Names, JournalSubject::Names),
];

impl Subject {
    pub fn is_folder(self) -> bool {
        self < Self::Setup
    }
}

impl Page {
    pub fn encode(&self) -> Vec<u8> {
        let moments = self.moments.iter().map(Moment::to_message).collect();
        schema::JournalPage { studio: self.studio.0.to_vec(), moments }.encode_to_vec()
    }

    /// Moments of subjects that only a later version knows are left out.
    pub fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        let page = schema::JournalPage::decode(bytes).map_err(|_| Unreadable)?;
        let moments = page.moments.into_iter().filter_map(Moment::from_message).collect::<Result<_, _>>()?;
        Ok(Self { studio: NodeId::from_slice(&page.studio).map_err(|_| Unreadable)?, moments })
    }
}

impl Moment {
    /// The id of its history. It depends on the studio, so no studio can write into another's.
    pub fn history(&self, studio: NodeId) -> HistoryId {
        let mut hasher = blake3::Hasher::new_derive_key("safelight history id v1");
        hasher.update(&studio.0).update(&[self.subject as u8]).update(&self.began_ms.to_le_bytes());
        let hash = hasher.update(&self.folder).finalize();
        HistoryId(std::array::from_fn(|at| hash.as_bytes()[at]))
    }

    fn to_message(&self) -> schema::JournalMoment {
        let change = |(key, item): &Change| schema::JournalChange {
            key: key.clone(),
            item: item.as_ref().map(Item::to_message),
        };
        schema::JournalMoment {
            subject: SUBJECTS[self.subject as usize].1.into(),
            folder: self.folder.clone(),
            began_ms: self.began_ms,
            number: self.number,
            time_ms: self.time_ms,
            continued: self.continued,
            pins: self.pins,
            changes: self.changes.iter().map(change).collect(),
        }
    }

    fn from_message(message: schema::JournalMoment) -> Option<Result<Self, Unreadable>> {
        let (subject, _) = SUBJECTS.into_iter().find(|(_, known)| *known == message.subject())?;
        let change = |change: schema::JournalChange| match change.key.len() {
            1..=PATH_MAX => Ok((change.key, change.item.map(Item::from_message).transpose()?)),
            _ => Err(Unreadable),
        };
        let changes: Result<_, _> = message.changes.into_iter().map(change).collect();
        let schema::JournalMoment { folder, began_ms, number, time_ms, continued, pins, .. } = message;
        if number == 0 || folder.len() > PATH_MAX {
            return Some(Err(Unreadable));
        }
        Some(changes.map(|changes| Self {
            subject,
            folder,
            began_ms,
            number,
            time_ms,
            continued,
            pins,
            changes,
        }))
    }
}

impl Item {
    pub fn encode(&self) -> Vec<u8> {
        self.to_message().encode_to_vec()
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Unreadable> {
        Self::from_message(schema::JournalItem::decode(bytes).map_err(|_| Unreadable)?)
    }

    /// Bytes that it takes in a page at most.
    pub fn page_bytes(&self) -> usize {
        match self {
            Self::File(file) => 112 + file.shoot.len() + file.name.len(),
            Self::Value(value) => 16 + value.len(),
            Self::Folder(_) | Self::LeftOut => 16,
        }
    }

    fn to_message(&self) -> schema::JournalItem {
        let kind = match self {
            Self::File(file) => Kind::File(schema::JournalFile {
                bytes: file.bytes,
                head: file.head.to_vec(),
                hash: file.hash.0.to_vec(),
                modified_ns: file.modified_ns,
                rights: file.rights,
                shoot: file.shoot.clone(),
                name: file.name.clone(),
                presence: file.presence as u32,
                is_guest: file.is_guest,
            }),
            Self::Folder(mode) => Kind::Folder(*mode),
            Self::LeftOut => Kind::LeftOut(true),
            Self::Value(value) => Kind::Value(value.clone()),
        };
        schema::JournalItem { kind: Some(kind) }
    }

    /// A kind that only a later version knows is left out.
    fn from_message(message: schema::JournalItem) -> Result<Self, Unreadable> {
        Ok(match message.kind {
            Some(Kind::File(file)) if file.shoot.len() > SHOOT_NAME_MAX || file.name.len() > PATH_MAX => {
                return Err(Unreadable);
            }
            Some(Kind::File(file)) => Self::File(FileItem {
                bytes: file.bytes,
                head: file.head.try_into().map_err(|_| Unreadable)?,
                hash: Hash::from_slice(&file.hash).map_err(|_| Unreadable)?,
                modified_ns: file.modified_ns,
                rights: file.rights.map(|rights| rights & RIGHTS),
                shoot: file.shoot,
                name: file.name,
                presence: Presence::from_number(file.presence),
                is_guest: file.is_guest,
            }),
            Some(Kind::Folder(mode)) => Self::Folder(mode & FOLDER_MODE),
            Some(Kind::Value(value)) => Self::Value(value),
            Some(Kind::LeftOut(_)) | None => Self::LeftOut,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn page() -> Page {
        let file = FileItem {
            bytes: 5,
            head: [2; 16],
            hash: Hash([3; 32]),
            modified_ns: -4,
            rights: Some(0o640),
            shoot: "Smith".into(),
            name: b"1.NEF".to_vec(),
            presence: Presence::Missing,
            is_guest: true,
        };
        let items = [
            Some(Item::File(file)),
            Some(Item::Folder(0o2775)),
            Some(Item::LeftOut),
            Some(Item::Value(vec![7])),
            None,
        ];
        let changes = (b'a'..).map(|key| vec![key]).zip(items).collect();
        let moment = Moment {
            subject: Subject::Watched,
            folder: b"/p".to_vec(),
            began_ms: 8,
            number: 2,
            time_ms: 9,
            continued: true,
            pins: 1,
            changes,
        };
        Page { studio: NodeId([1; 32]), moments: vec![moment] }
    }

    #[test]
    fn a_page_keeps_its_bytes_and_its_history_its_id() {
        let frozen = include_str!("../golden/journal.txt");
        let (bytes, id) =
            (data_encoding::HEXLOWER.encode(&page().encode()), page().moments[0].history(page().studio));
        assert_eq!(format!("{bytes}\n{id}\n"), frozen);
        assert_eq!(Page::decode(&page().encode()), Ok(page()));
    }

    proptest! {
        #[test]
        fn a_damaged_page_is_read_without_a_panic(at in 0usize..150, byte: u8) {
            let mut bytes = page().encode();
            bytes[at] = byte;
            if let Ok(page) = Page::decode(&bytes) {
                prop_assert_eq!(Page::decode(&page.encode()), Ok(page));
            }
        }
    }
}
