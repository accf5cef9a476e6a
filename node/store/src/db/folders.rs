//! The recorded trees of this computer's folders, and which of their changes the journal lacks.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;

use redb::{ReadableTable, TableDefinition, WriteTransaction};
use safelight_common::RawPath;
use safelight_folders::jobs::regrouping::Disturbed;
use safelight_folders::scan::{Filter, Recorded};
use safelight_folders::tree::{Edits, Tree, join, published};
use safelight_folders::whereabouts::DriveId;
use safelight_proto::id::Hash;
use safelight_proto::journal::{Change, FileItem, Item, Presence};
use serde::{Deserialize, Serialize};

use super::backlog::Sample;
use super::journal::item;
use super::{Result, Store, StoreError, collect, optional};

/// A [`FolderState`] as JSON, by the folder's id.
const FOLDERS: TableDefinition<&[u8], &str> = TableDefinition::new("folders");
/// Items, by the folder's id followed by their key.
const TREES: TableDefinition<&[u8], &[u8]> = TableDefinition::new("folder trees");
/// The same as the next moment has them; empty for none.
const UNPUBLISHED: TableDefinition<&[u8], &[u8]> = TableDefinition::new("folder changes");

const ID_BYTES: usize = 8;

/// A folder of this computer. It comes from the path that the folder was added under, and stays when its drive gets another name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FolderId(pub(super) [u8; ID_BYTES]);

impl FolderId {
    pub fn of(path: &Path) -> Self {
        let path: std::path::PathBuf = path.components().collect();
        let hash = Hash::of(path.as_os_str().as_encoded_bytes());
        Self(std::array::from_fn(|at| hash.0[at]))
    }

    pub(super) fn row(self, key: &[u8]) -> Vec<u8> {
        [&self.0, key].concat()
    }
}

/// What is known of a folder besides its tree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FolderState {
    pub path: RawPath,
    /// `None` before it was first seen.
    pub place: Option<Place>,
    /// Where it was before another took its path.
    pub displaced: Option<Place>,
    /// History and id of the moment that the unpublished changes apply to.
    pub head: Option<([u8; 16], u64)>,
    /// Moments of other branches that the tree has taken in.
    pub merged: Vec<u64>,
    /// History and moment of a lost computer's folder that this one goes on from.
    pub follows: Option<([u8; 16], u64)>,
    /// The moment of this time is to be pinned.
    pub pin_ms: Option<u64>,
    /// About how many files were seen and wait to be stored. At least one until the folder was scanned after it came back.
    #[serde(default)]
    pub pending_files: u64,
    /// The mount points inside the folder below which some of those files lie.
    #[serde(default)]
    pub pending_mounts: Vec<Vec<u8>>,
    /// Written by versions before 0.12.0. Read it through [`Store::pending_work`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) pending_samples: Vec<Sample>,
    /// Its own drive, or one that replaces that, was last seen without it. Unplugging that drive does not bring it back.
    #[serde(default)]
    pub is_deleted: bool,
    /// This state was restored from a backup, so `pending_files` and `pending_mounts` are unknown.
    #[serde(default)]
    pub is_outdated: bool,
    /// The drives that are, or were, mounted inside the folder.
    #[serde(default)]
    pub inner_drives: Vec<InnerDrive>,
    /// For a folder on a share, the digests of the other studios' folders that have the same files.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub same_on_share: BTreeSet<[u8; 32]>,
    /// The shoots whose photos have moved or left, and that have yet to follow.
    #[serde(default, skip_serializing_if = "Disturbed::is_empty")]
    pub disturbed_shoots: Disturbed,
}

impl FolderState {
    /// The position in `inner_drives` of the drive that `path` lies on. `None` for the folder's own drive.
    pub fn inner_drive_of(&self, path: &[u8]) -> Option<usize> {
        let drives = self.inner_drives.iter().enumerate();
        let above = drives.filter(|(_, drive)| {
            path.strip_prefix(&drive.point[..]).is_some_and(|rest| rest.starts_with(b"/"))
        });
        above.max_by_key(|(_, drive)| drive.point.len()).map(|(at, _)| at)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InnerDrive {
    /// Its mount point, as a path in the folder's tree.
    pub point: Vec<u8>,
    pub place: Place,
    pub is_mounted: bool,
}

/// Where a folder was last seen.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Place {
    /// Without links.
    pub top: RawPath,
    /// Where its drive was mounted.
    pub drive: RawPath,
    /// `None` in a record of an earlier version, until the folder is seen again.
    #[serde(default)]
    pub drive_id: Option<DriveId>,
    pub is_share: bool,
    /// The drives below it, as a volume's record names them.
    #[serde(default)]
    pub device: Option<String>,
    pub drive_born_ns: Option<i64>,
    pub born_ns: Option<i64>,
    pub seen_ms: u64,
    /// The ids of the volumes, of any computer, that were on its external drive or share then.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<[u8; 16]>,
}

impl Store {
    pub fn folders(&self) -> Result<Vec<FolderState>> {
        self.db.read(|read| {
            let Some(table) = optional(read, FOLDERS)? else { return Ok(Vec::new()) };
            collect(&table, |_, text| state_of(text))
        })
    }

    pub fn folder(&self, id: FolderId) -> Result<Option<FolderState>> {
        Ok(self.folders()?.into_iter().find(|state| FolderId::of(state.path.as_path()) == id))
    }

    /// Changes a folder's tree and its state, durably and at once.
    pub fn change_folder(
        &self,
        id: FolderId,
        edits: &Edits,
        change: impl Fn(&mut FolderState),
    ) -> Result<()> {
        self.db.write(|write| write_edits(write, id, edits).and_then(|()| change_state(write, id, &change)))
    }

    /// The records right in one folder of a tree.
    pub fn recorded_in(&self, id: FolderId, folder: &[u8]) -> Result<Recorded> {
        self.some_recorded_in(id, folder, &|_, _| true)
    }

    pub fn some_recorded_in(&self, id: FolderId, folder: &[u8], wanted: Filter<'_>) -> Result<Recorded> {
        self.db.read(|read| {
            let (mut tree, mut below) = (Vec::new(), BTreeSet::new());
            let Some(table) = optional(read, TREES)? else { return Ok(Recorded::default()) };
            let start = id.row(&join(folder, b""));
            let mut rows = table.range(&start[..]..)?;
            while let Some((key, value)) = rows.next().transpose()? {
                let Some(name) = key.value().strip_prefix(&start[..]) else { break };
                match name.iter().position(|byte| *byte == b'/') {
                    // Skips a folder inside: '0' comes right after '/'.
                    Some(end) => {
                        below.insert(join(folder, &name[..end]));
                        rows = table.range(&[&start, &name[..end], b"0"].concat()[..]..)?;
                    }
                    None => {
                        let record = item(value.value())?.map(|item| (join(folder, name), item));
                        tree.extend(record.filter(|(path, item)| wanted(path, item)));
                    }
                }
            }
            Ok((tree.into_iter().collect(), below))
        })
    }

    /// The records that have these keys.
    pub fn recorded_at(&self, id: FolderId, keys: &[&[u8]]) -> Result<Tree> {
        self.db.read(|read| {
            let mut tree = Tree::new();
            let Some(table) = optional(read, TREES)? else { return Ok(tree) };
            for key in keys {
                if let Some(row) = table.get(&id.row(key)[..])? {
                    tree.extend(item(row.value())?.map(|item| (key.to_vec(), item)));
                }
            }
            Ok(tree)
        })
    }

    /// Shows the records of a tree in the order of their keys.
    pub fn each_record(
        &self,
        id: FolderId,
        mut each: impl FnMut(&[u8], Item) -> ControlFlow<()>,
    ) -> Result<()> {
        self.each_row(TREES, id, |key, item| item.map_or(ControlFlow::Continue(()), |item| each(key, item)))
    }

    /// The records that are `wanted`.
    pub fn recorded(&self, id: FolderId, mut wanted: impl FnMut(&[u8], &Item) -> bool) -> Result<Tree> {
        let mut all = Vec::new();
        self.each_record(id, |key, item| {
            all.extend(wanted(key, &item).then(|| (key.to_vec(), item)));
            ControlFlow::Continue(())
        })?;
        Ok(all.into_iter().collect())
    }

    pub fn has_unpublished(&self) -> Result<bool> {
        self.db.read(|read| {
            Ok(match optional(read, UNPUBLISHED)? {
                Some(table) => table.first()?.is_some(),
                None => false,
            })
        })
    }

    /// The first changes that the journal lacks, in the order of their keys.
    pub fn unpublished(&self, id: FolderId, most: usize) -> Result<Vec<Change>> {
        let mut all = Vec::new();
        self.each_row(UNPUBLISHED, id, |key, item| {
            all.push((key.to_vec(), item));
            if all.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(all)
    }

    pub fn has_unpublished_in(&self, id: FolderId) -> Result<bool> {
        Ok(!self.unpublished(id, 1)?.is_empty())
    }

    /// Notes that the journal has these changes, durably. Later changes of the same keys stay unpublished.
    pub fn note_published(
        &self,
        id: FolderId,
        changes: &[Change],
        change: impl Fn(&mut FolderState),
    ) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(UNPUBLISHED)?;
            for (key, item) in changes {
                let key = &id.row(key)[..];
                if table.get(key)?.is_some_and(|row| row.value() == encoded(item)) {
                    table.remove(key)?;
                }
            }
            change_state(write, id, &change)
        })
    }

    fn each_row(
        &self,
        table: TableDefinition<&'static [u8], &'static [u8]>,
        id: FolderId,
        each: impl FnMut(&[u8], Option<Item>) -> ControlFlow<()>,
    ) -> Result<()> {
        // A read is tried again after the database was reopened, and goes on where it was.
        let progress = std::cell::RefCell::new((each, id.0.to_vec()));
        self.db.read(|read| {
            let Some(table) = optional(read, table)? else { return Ok(()) };
            let (each, next) = &mut *progress.borrow_mut();
            for row in table.range(&next.clone()[..]..)? {
                let (row, value) = row?;
                let Some(key) = row.value().strip_prefix(&id.0) else { break };
                if each(key, item(value.value())?).is_break() {
                    break;
                }
                next.splice(.., row.value().iter().copied().chain([0]));
            }
            Ok(())
        })
    }

    /// The records that versions before 0.7.0 kept of the working folder, or of a `watched` one.
    pub fn released_records(&self, watched: Option<&Path>) -> Result<Tree> {
        /// Flags beside the presence. Rows of `b70e840` have neither.
        const AT_HOME: u8 = 0x40;
        const GUEST: u8 = 0x80;
        self.db.read(|read| {
            let Some(table) = optional(read, Released::new(&released_table(watched)))? else {
                return Ok(Tree::new());
            };
            collect(&table, |path, (bytes, head, hash, times, flags, shoot, name)| {
                let file = FileItem {
                    bytes,
                    head: *head,
                    hash: Hash(*hash),
                    modified_ns: times.0,
                    changed_ns: Some(times.1),
                    presence: Presence::from_number((flags & !(AT_HOME | GUEST)).into()),
                    shoot: shoot.to_owned(),
                    name: name.to_vec(),
                    // Without a flag: a photo that was only recognised got its path for a name.
                    is_guest: flags & GUEST != 0 || (flags & AT_HOME == 0 && name == path),
                    ..FileItem::default()
                };
                Ok((path.to_vec(), Item::File(file)))
            })
        })
    }

    /// Adds a folder, in one transaction with the end of its [`Self::released_records`].
    pub fn add_folder(&self, path: &Path, tree: &Edits, watched: Option<&Path>) -> Result<()> {
        let id = FolderId::of(path);
        let state = FolderState {
            path: path.to_owned().into(),
            place: None,
            displaced: None,
            head: None,
            merged: Vec::new(),
            follows: None,
            pin_ms: None,
            pending_files: 0,
            pending_mounts: Vec::new(),
            pending_samples: Vec::new(),
            is_deleted: false,
            same_on_share: BTreeSet::new(),
            disturbed_shoots: Disturbed::default(),
            is_outdated: false,
            inner_drives: Vec::new(),
        };
        self.db.write(|write| {
            write.delete_table(Released::new(&released_table(watched)))?;
            write.open_table(FOLDERS)?.insert(&id.0[..], &*serde_json::json!(state).to_string())?;
            write_edits(write, id, tree)
        })
    }
}

/// Length, head, hash, times, presence with flags, shoot and name, by path.
type Released<'a> = TableDefinition<
    'a,
    &'static [u8],
    (u64, &'static [u8; 16], &'static [u8; 32], (i64, i64), u8, &'static str, &'static [u8]),
>;

fn released_table(watched: Option<&Path>) -> String {
    watched
        .map_or("working".into(), |path| format!("watched {}", Hash::of(path.as_os_str().as_encoded_bytes())))
}

fn state_of(text: &str) -> Result<FolderState> {
    serde_json::from_str(text).map_err(|_| StoreError::Damaged("state of a folder"))
}

fn encoded(item: &Option<Item>) -> Vec<u8> {
    item.as_ref().map(Item::encode).unwrap_or_default()
}

pub(super) fn change_state(
    write: &WriteTransaction,
    id: FolderId,
    change: &dyn Fn(&mut FolderState),
) -> Result<()> {
    let mut table = write.open_table(FOLDERS)?;
    let Some(mut state) = table.get(&id.0[..])?.map(|row| state_of(row.value())).transpose()? else {
        return Ok(());
    };
    change(&mut state);
    table.insert(&id.0[..], &*serde_json::json!(state).to_string())?;
    Ok(())
}

fn write_edits(write: &WriteTransaction, id: FolderId, edits: &Edits) -> Result<()> {
    let (mut trees, mut unpublished) = (write.open_table(TREES)?, write.open_table(UNPUBLISHED)?);
    for (key, new) in edits {
        let key = &id.row(key)[..];
        let old = if new.is_some() { trees.insert(key, &encoded(new)[..])? } else { trees.remove(key)? };
        let (old, new) =
            (old.map(|row| item(row.value())).transpose()?.flatten(), new.clone().map(published));
        if old.map(published) != new {
            unpublished.insert(key, &encoded(&new)[..])?;
        }
    }
    Ok(())
}
