//! A studio's journal: histories of its folders, of its set-up and of shoot names.
//!
//! A history is a map from keys to items, and each moment lists what changed in it. A page of the journal travels in the catalog of a
//! roll without files, so the rule, repair and `salvage` cover it, and vaults need to know nothing of it.

mod item;

use prost::Message as _;

pub use self::item::{Doubt, FOLDER_MODE, FileItem, FolderItem, Item, Presence, Saves, Suspicion, Tags};
use crate::id::{HistoryId, NodeId, ShootId};
use crate::limit::PATH_MAX;
use crate::schema::{self, JournalSubject};

/// The shoot of pages about folders and shoot names.
pub const HISTORY_SHOOT: ShootId = ShootId(*b"safelight record");
/// The shoot of pages about a studio's set-up.
pub const SETUP_SHOOT: ShootId = ShootId(*b"safelight set-up");

/// Whether rolls of this shoot are pages of the journal.
pub fn is_journal(shoot: ShootId) -> bool {
    shoot == HISTORY_SHOOT || shoot == SETUP_SHOOT
}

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
    /// Without it, the moment builds on the one with the number before.
    pub ancestry: Option<Ancestry>,
}

/// What a moment of a folder builds on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ancestry {
    /// Tells it from other moments of its number.
    pub hash: u32,
    /// The id of the moment that its changes apply to; 0 for none.
    pub parent: u64,
    /// The history and moment that this history goes on from.
    pub follows: Option<(HistoryId, u64)>,
    /// Each job in the folder is a shoot.
    pub has_jobs: bool,
}

/// A key and what it has from now on.
pub type Change = (Vec<u8>, Option<Item>);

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
    /// Unique in its history, also among branches.
    pub fn id(&self) -> u64 {
        self.ancestry.map_or(self.number, |ancestry| self.number << 32 | u64::from(ancestry.hash))
    }

    /// Sets the hash of its ancestry, from its parent and all else in it.
    pub fn hashed(mut self) -> Self {
        let hash = blake3::hash(&self.to_message().encode_to_vec());
        if let Some(ancestry) = &mut self.ancestry {
            ancestry.hash = u32::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]));
        }
        self
    }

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
            ancestry: self.ancestry.map(|Ancestry { hash, parent, follows, has_jobs }| {
                let (follows, follows_moment) =
                    follows.map(|(id, at)| (id.0.to_vec(), at)).unwrap_or_default();
                schema::JournalAncestry { hash, parent, follows, follows_moment, has_jobs }
            }),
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
        let ancestry = message.ancestry.map(|told| Ancestry {
            hash: told.hash,
            parent: told.parent,
            follows: HistoryId::from_slice(&told.follows).ok().map(|id| (id, told.follows_moment)),
            has_jobs: told.has_jobs,
        });
        if !(1..=u32::MAX.into()).contains(&number) || folder.len() > PATH_MAX {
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
            ancestry,
        }))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::id::Hash;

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
            ..FileItem::default()
        };
        let items = [
            Some(Item::File(file)),
            Some(Item::folder(0o2775)),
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
            ancestry: None,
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

    #[test]
    fn lineage_tags_links_and_ancestry_keep_their_bytes() {
        let tags = vec![(b"user.a".to_vec(), vec![1])];
        let file = FileItem {
            lineage: vec![Saves { id: 4, count: 5 }],
            tags: tags.clone(),
            doubt: Some(Doubt { kind: Suspicion::Older, since_ms: 6 }),
            other: Some(Box::default()),
            ..FileItem::default()
        };
        let folder = Item::Folder(FolderItem { mode: 0o700, tags, is_mount: true });
        let items = [Item::File(file), Item::Awaited(folder.into()), Item::Link(b"../a".to_vec())];
        let mut page = page();
        page.moments[0].changes = items.map(|item| (b"a".to_vec(), Some(item))).into();
        let follows = Some((HistoryId([7; 16]), 8));
        page.moments[0].ancestry = Some(Ancestry { hash: 9, parent: 1, follows, has_jobs: true });
        let bytes = data_encoding::HEXLOWER.encode(&page.encode());
        assert_eq!(bytes, include_str!("../golden/trees.txt").trim());
        assert_eq!(Page::decode(&page.encode()), Ok(page));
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
