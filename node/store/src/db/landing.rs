//! Files that were sent to this node and are not in the library yet, and what its landing folders list.

use std::ops::Bound;

use redb::{ReadTransaction, ReadableTable, ReadableTableMetadata, TableDefinition, TableError};
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::{Result, Store, StoreError, collect};

/// As JSON, by their ids.
const ARRIVALS: TableDefinition<u128, &[u8]> = TableDefinition::new("arrivals");
/// Date; and of a file its id, length and hash.
type Columns = (u64, Option<(u128, u64, [u8; 32])>);
/// By folder and name.
const DROPPED: TableDefinition<(&str, &str), Columns> = TableDefinition::new("dropped");

/// A file that is being sent, or waits to be taken in.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Arrival {
    pub route: Route,
    /// Its path in the shoot.
    pub name: String,
    /// Its length when it is whole.
    pub bytes: u64,
    /// Of the bytes as they came; unknown if the node restarted in the middle of them.
    pub hash: Option<[u8; 32]>,
    /// Its date, as the sender has it.
    pub modified_ms: u64,
    /// When its last bytes came.
    pub received_ms: u64,
    pub stage: Stage,
}

impl Arrival {
    /// Bytes of it that are durable.
    pub fn offset(&self) -> u64 {
        if let Stage::Partial(offset) = self.stage { offset } else { self.bytes }
    }
}

/// Origin and target shoot of received files. Files with one route are ingested together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    pub origin: Origin,
    pub shoot: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    Browser { person: String },
    Folder { folder: String, naming: Option<String> },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// So many bytes of it are durable.
    Partial(u64),
    /// Whole, under a name that its sender is about to change.
    Unnamed,
    Whole,
    /// A system's own file, which it may want to read back. It is never taken in.
    Clutter,
}

/// An entry in the listing of a landing folder.
#[derive(Debug, Clone, Copy)]
pub struct Dropped {
    pub modified_ms: u64,
    /// Nothing for a folder.
    pub file: Option<DroppedFile>,
}

#[derive(Debug, Clone, Copy)]
pub struct DroppedFile {
    /// Of its [`Arrival`], which is gone once it is taken in.
    pub id: u128,
    pub bytes: u64,
    pub hash: Hash,
}

/// Paths begin with the landing folder.
#[derive(Debug)]
pub enum Change {
    Keep(u128, Box<Arrival>),
    Forget(u128),
    List(String, Dropped),
    Unlist(String),
}

fn key(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

fn dropped((modified_ms, file): Columns) -> Dropped {
    Dropped { modified_ms, file: file.map(|(id, bytes, hash)| DroppedFile { id, bytes, hash: Hash(hash) }) }
}

impl Store {
    /// The tables are made with the first file.
    fn read_landing<T: Default>(&self, work: impl Fn(&ReadTransaction) -> Result<T>) -> Result<T> {
        self.db.read(|read| match read.open_table(ARRIVALS) {
            Err(TableError::TableDoesNotExist(_)) => Ok(T::default()),
            _ => work(read),
        })
    }

    pub fn arrivals(&self) -> Result<Vec<(u128, Arrival)>> {
        self.read_landing(|read| {
            let damaged = |_| StoreError::Damaged("note of a received file");
            let table = read.open_table(ARRIVALS)?;
            collect(&table, |id, json| Ok((id, serde_json::from_slice(json).map_err(damaged)?)))
        })
    }

    pub fn dropped(&self, path: &str) -> Result<Option<Dropped>> {
        self.read_landing(|read| {
            Ok(read.open_table(DROPPED)?.get(key(path))?.map(|row| dropped(row.value())))
        })
    }

    /// What a folder lists behind the name `after`, so many at most.
    pub fn dropped_in(&self, folder: &str, after: &str, most: usize) -> Result<Vec<(String, Dropped)>> {
        let next_folder = format!("{folder}\0");
        self.read_landing(|read| {
            let names = (Bound::Excluded((folder, after)), Bound::Excluded((next_folder.as_str(), "")));
            let rows = read.open_table(DROPPED)?.range::<(&str, &str)>(names)?.take(most).map(|row| {
                let (key, columns) = row?;
                Ok((key.value().1.to_owned(), dropped(columns.value())))
            });
            rows.collect()
        })
    }

    /// Goes through the files of all landing folders, each with its path.
    pub fn fold_dropped<T: Default>(&self, each: impl Fn(&mut T, String, DroppedFile)) -> Result<T> {
        self.read_landing(|read| {
            let mut result = T::default();
            for row in read.open_table(DROPPED)?.iter()? {
                let (key, columns) = row?;
                if let ((folder, name), Some(file)) = (key.value(), dropped(columns.value()).file) {
                    each(&mut result, format!("{folder}/{name}"), file);
                }
            }
            Ok(result)
        })
    }

    /// Files and folders in all landing folders.
    pub fn dropped_count(&self) -> Result<u64> {
        self.read_landing(|read| Ok(read.open_table(DROPPED)?.len()?))
    }

    /// All of the changes or none, durably.
    pub fn change_landing(&self, changes: &[Change]) -> Result<()> {
        self.db.write(|write| {
            let (mut arrivals, mut listed) = (write.open_table(ARRIVALS)?, write.open_table(DROPPED)?);
            for change in changes {
                match change {
                    Change::Keep(id, arrival) => {
                        let json = serde_json::to_vec(arrival).expect("an arrival is plain JSON");
                        arrivals.insert(id, json.as_slice())?;
                    }
                    Change::Forget(id) => drop(arrivals.remove(id)?),
                    Change::List(path, Dropped { modified_ms, file }) => {
                        let file = file.map(|file| (file.id, file.bytes, file.hash.0));
                        listed.insert(key(path), (*modified_ms, file))?;
                    }
                    Change::Unlist(path) => drop(listed.remove(key(path))?),
                }
            }
            Ok(())
        })
    }
}
