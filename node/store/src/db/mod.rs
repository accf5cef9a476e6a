//! What a node must not forget, in one redb database of its home: who it is, records, ledger, invites, settings.
//!
//! Every commit is fsynced before it returns; [`Committed`] is given out for nothing else. Only this module names redb.

pub mod backlog;
mod database;
pub mod files;
pub mod folders;
pub(crate) mod identity;
pub mod jobs;
mod journal;
pub mod landing;
mod later_setups;
pub mod links;
mod objects;
pub mod pending;
mod rows;
pub mod scrubs;
mod settings;
#[cfg(test)]
mod tests;
mod trash;

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use redb::{
    Key, ReadOnlyTable, ReadTransaction, ReadableTable, ReadableTableMetadata, TableDefinition, TableError,
    Value, WriteTransaction,
};
use safelight_common::{Failure, NodeError};
use safelight_common::{SecretKey, Signal};
use safelight_core::event::{Committed, InviteState, Shard, Step, Write};
use safelight_platform::fs::reserve::{self, Reserve};
use safelight_platform::fs::{durable, file};
use safelight_proto::id::{Hash, IdError, RecordId, VolumeId};
use safelight_proto::record::{Record, RecordError};

use self::database::{Database, WORTH_SHRINKING};
use self::identity::Identity;
use self::rows::{InviteRow, ShardRow};
use self::settings::{SETTINGS, Settings};
use crate::keys::KeysError;

/// So much must be free before what found no room is tried again.
const ROOM_AGAIN: u64 = 4 << 20;
/// Layout of the tables; a home of a later version is refused. In version 1 the node's keys were among them.
const VERSION: u8 = 2;

const META: TableDefinition<&str, &[u8]> = TableDefinition::new("meta");
const RECORDS: TableDefinition<&[u8; 32], &[u8]> = TableDefinition::new("records");
const LEDGER: TableDefinition<(&[u8; 16], &[u8; 32]), &[u8]> = TableDefinition::new("ledger");
const INVITES: TableDefinition<&[u8; 32], &[u8]> = TableDefinition::new("invites");
const VOLUMES: TableDefinition<&[u8; 16], &[u8]> = TableDefinition::new("volumes");

/// Why the store cannot serve.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The database failed: mostly the disk below it.
    #[error("Safelight's database failed: {0}")]
    Database(#[from] Box<redb::Error>),
    /// Its checksums do not hold, or its file is no database.
    #[error(
        "Safelight's database is damaged ({0}). The photos on your drives are not harmed. Check this disk and move the data folder \
         away; then recover the library on a studio, or join it again on any other computer, and name the same drives"
    )]
    Corrupt(String),
    /// A file operation beside the database failed.
    #[error("{}: {error}", path.display())]
    Io {
        path: PathBuf,
        /// What went wrong.
        #[source]
        error: std::io::Error,
    },
    /// The node's keys, beside the database.
    #[error(transparent)]
    Keys(#[from] KeysError),
    /// A row is not what was written.
    #[error("Safelight's database holds a damaged {0}")]
    Damaged(&'static str),
    /// A record in it is no record.
    #[error("Safelight's database holds a damaged record: {0}")]
    Record(#[from] RecordError),
    /// Written by another version.
    #[error("the data folder was made by another version of Safelight (format {0})")]
    Version(u8),
}

impl StoreError {
    /// What the system said, where it is to blame.
    fn io(&self) -> Option<&std::io::Error> {
        match self {
            Self::Io { error, .. } | Self::Keys(KeysError::Io { error, .. }) => Some(error),
            Self::Database(error) => match &**error {
                redb::Error::Io(error) => Some(error),
                _ => None,
            },
            _ => None,
        }
    }

    /// Whether the disk is full, and nothing else is wrong.
    pub fn is_full(&self) -> bool {
        self.io().is_some_and(reserve::is_full)
    }
}

impl From<IdError> for StoreError {
    fn from(_: IdError) -> Self {
        Self::Damaged("identifier")
    }
}

macro_rules! from_redb {
    ($($error:ty),*) => {$(
        impl From<$error> for StoreError {
            fn from(error: $error) -> Self {
                match error.into() {
                    redb::Error::Corrupted(why) => Self::Corrupt(why),
                    redb::Error::Io(why) if matches!(why.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) => {
                        Self::Corrupt(why.to_string())
                    }
                    error => Self::Database(Box::new(error)),
                }
            }
        }
    )*};
}
from_redb!(redb::DatabaseError, redb::TransactionError, TableError, redb::StorageError, redb::CommitError);

type Result<T> = std::result::Result<T, StoreError>;

/// The node's database. Its methods block, so async code calls them on a blocking thread.
#[derive(Debug)]
pub struct Store {
    db: Database,
    home: PathBuf,
    reserve: Arc<Reserve>,
    settings: RwLock<Settings>,
    /// Keeps their writes in order.
    changing_settings: Mutex<()>,
    /// Counts the changes of settings and links.
    settings_changed: Signal,
    journal_changed: Signal,
    pub(crate) studio_key: OnceLock<SecretKey>,
}

impl Store {
    /// Makes the database of a new home, with the node's identity and first records. Nothing is at `path` until all of
    /// it is durable: the file is made under another name and renamed.
    pub fn create(
        path: &Path,
        identity: &Identity,
        records: &[Record],
        volumes: &[(VolumeId, PathBuf)],
    ) -> Result<()> {
        let io = |error| StoreError::Io { path: path.to_owned(), error };
        let folder = home_of(path);
        // Its name begins as the database's does: by that a home that broke off is known.
        let draft = path.with_extension("redb.new");
        match file::remove(&draft) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(io(error)),
            _ => {}
        }
        let db = redb::Database::create(&draft)?;
        let write = db.begin_write()?;
        {
            identity::create(folder, &write, identity)?;
            let mut table = write.open_table(RECORDS)?;
            for record in records {
                table.insert(&record.id.0, &*record.bytes)?;
            }
            let mut table = write.open_table(VOLUMES)?;
            for (volume, path) in volumes {
                table.insert(&volume.0, path.as_os_str().as_encoded_bytes())?;
            }
            write.open_table(SETTINGS)?;
            write.open_table(LEDGER)?;
            write.open_table(INVITES)?;
            files::create(&write)?;
            scrubs::create(&write)?;
            trash::create(&write)?;
        }
        write.commit()?;
        drop(db);
        durable::sync_file(&draft).map_err(io)?;
        file::rename(&draft, path).map_err(io)?;
        durable::sync_dir(folder).map_err(io)
    }

    /// Opens the database of a home.
    pub fn open(path: &Path) -> Result<Self> {
        let reserve = Arc::new(Reserve::of(path));
        // redb trusts a file that was closed cleanly, and panics at a page that is not what it expects.
        let opened = catch_unwind(AssertUnwindSafe(|| {
            let db = Database::open(path, Arc::clone(&reserve))?;
            db.read(Settings::load).map(|settings| (db, settings))
        }));
        let (db, settings) = opened.map_err(|_| StoreError::Corrupt("a page cannot be read".into()))??;
        let store = Self {
            db,
            home: home_of(path).to_owned(),
            reserve,
            settings: RwLock::new(settings),
            changing_settings: Mutex::default(),
            settings_changed: Signal::default(),
            journal_changed: Signal::default(),
            studio_key: OnceLock::new(),
        };
        match store.version()? {
            1..=VERSION => Ok(store),
            other => Err(StoreError::Version(other)),
        }
    }

    /// Gives room on the disk back that was needed for what is gone. For when nobody else uses it: it may take seconds.
    pub fn shrink(&self) -> Result<()> {
        self.db.shrink()
    }

    /// The same, unless the file is as long and has about as many records as when this was last done: finding out reads all of it.
    pub fn shrink_if_changed(&self) -> Result<()> {
        const KEY: &str = "last-shrinking";
        let records = self.db.read(|read| Ok(read.open_table(RECORDS)?.len()?))?;
        let (length_then, records_then): (u64, u64) = self.document(KEY);
        let length = self.db.length()?;
        if length < WORTH_SHRINKING || (length == length_then && records >= records_then / 4 * 3) {
            return Ok(());
        }
        self.shrink()?;
        self.keep_document(KEY, &(self.db.length()?, records))
    }

    /// The room that is kept for it on its disk.
    pub fn reserve(&self) -> &Arc<Reserve> {
        &self.reserve
    }

    /// Whether its disk has room again, as far as can be told.
    pub fn has_room(&self) -> bool {
        self.reserve.space().is_ok_and(|space| space.free >= ROOM_AGAIN)
    }

    /// Has every write find the disk full, or not any more.
    #[cfg(feature = "test-support")]
    pub fn set_full(&self, full: bool) {
        self.db.no_room.store(full, std::sync::atomic::Ordering::Relaxed);
    }

    /// All records. They were verified before they were written.
    pub fn records(&self) -> Result<Vec<Record>> {
        self.db.read(|read| collect(&read.open_table(RECORDS)?, |_, bytes| Ok(Record::trusted(bytes)?)))
    }

    /// The bytes of those of `ids` that are there, in their order, up to `most` bytes in all but at least one.
    pub fn record_bytes(&self, ids: &[RecordId], most: usize) -> Result<Vec<Vec<u8>>> {
        self.db.read(|read| {
            let table = read.open_table(RECORDS)?;
            let mut found: Vec<Vec<u8>> = Vec::new();
            let mut total = 0;
            for id in ids {
                if let Some(bytes) = table.get(&id.0)? {
                    let bytes = bytes.value();
                    if total + bytes.len() > most && !found.is_empty() {
                        break;
                    }
                    total += bytes.len();
                    found.push(bytes.to_vec());
                }
            }
            Ok(found)
        })
    }

    /// The node's volumes and where they were when they were added.
    pub fn volumes(&self) -> Result<BTreeMap<VolumeId, PathBuf>> {
        let path = |bytes: &[u8]| PathBuf::from(safelight_platform::path::from_bytes(bytes));
        self.db.read(|read| collect(&read.open_table(VOLUMES)?, |id, at| Ok((VolumeId(*id), path(at)))))
    }

    /// Adds a volume, durably, or notes that it is at another place now.
    pub fn add_volume(&self, volume: VolumeId, path: &Path) -> Result<()> {
        self.db.write(|write| {
            write.open_table(VOLUMES)?.insert(&volume.0, path.as_os_str().as_encoded_bytes())?;
            Ok(())
        })
    }

    /// What the ledger says lies on `volume`.
    pub fn shards(&self, volume: &VolumeId) -> Result<Vec<Shard>> {
        self.db.read(|read| {
            let all = (&volume.0, &[0; 32])..=(&volume.0, &[0xff; 32]);
            let rows = read.open_table(LEDGER)?.range(all)?.map(|row| {
                let (key, value) = row?;
                ShardRow::decode(Hash(*key.value().1), value.value())
            });
            rows.collect()
        })
    }

    /// The invites that this node gave out. A studio's authority is not among what is kept.
    pub fn invites(&self) -> Result<BTreeMap<Hash, InviteState>> {
        self.db.read(|read| {
            collect(&read.open_table(INVITES)?, |hash, row| Ok((Hash(*hash), InviteRow::decode(row)?)))
        })
    }

    /// Raised whenever a setting, a document or a link has changed.
    pub fn settings_changed(&self) -> &Signal {
        &self.settings_changed
    }

    /// Raised whenever pages of the journal were indexed.
    pub fn journal_changed(&self) -> &Signal {
        &self.journal_changed
    }

    /// Makes the writes of steps durable, in their order, in one transaction; gives the key to the effects of each. After a
    /// failure the same steps may be tried again: whatever of them came to the disk before, the outcome is the same.
    pub fn commit(&self, steps: &[Step]) -> Result<Vec<Committed>> {
        if steps.iter().any(|step| !step.writes().is_empty()) {
            self.db.write(|write| keep(write, steps))?;
        }
        Ok(steps.iter().map(|_| Committed::after_fsync()).collect())
    }
}

/// A table that may be missing: it is made with its first row, or the home is from before there was such a table.
fn optional<K: Key, V: Value>(
    read: &ReadTransaction,
    table: TableDefinition<K, V>,
) -> Result<Option<ReadOnlyTable<K, V>>> {
    match read.open_table(table) {
        Err(TableError::TableDoesNotExist(_)) => Ok(None),
        other => Ok(Some(other?)),
    }
}

/// What `each` makes of the key and value of every row.
fn collect<K: Key + 'static, V: Value + 'static, T, C: FromIterator<T>>(
    table: &ReadOnlyTable<K, V>,
    each: impl for<'a> Fn(K::SelfType<'a>, V::SelfType<'a>) -> Result<T>,
) -> Result<C> {
    table.iter()?.map(|row| row.map(|(key, value)| each(key.value(), value.value()))?).collect()
}

/// The folder of the database at `path`.
fn home_of(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}

fn keep(write: &WriteTransaction, steps: &[Step]) -> Result<()> {
    let mut records = write.open_table(RECORDS)?;
    let mut ledger = write.open_table(LEDGER)?;
    let mut invites = write.open_table(INVITES)?;
    for step in steps.iter().flat_map(|step| step.writes()) {
        match step {
            Write::PutRecord(id, bytes) => drop(records.insert(&id.0, &**bytes)?),
            Write::DropRecord(id) => drop(records.remove(&id.0)?),
            Write::PutShard(volume, shard) => {
                let row = ShardRow::encode(shard);
                ledger.insert((&volume.0, &shard.hash.0), row.as_slice())?;
            }
            Write::DropShard(volume, hash) => drop(ledger.remove((&volume.0, &hash.0))?),
            Write::PutInvite { hash, role, expires, used_by } => {
                let row = InviteRow::encode(*role, *expires, *used_by);
                invites.insert(&hash.0, row.as_slice())?;
            }
            other => trash::keep(write, other)?,
        }
    }
    Ok(())
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        if error.is_full() {
            return NodeError::HomeFull.into();
        }
        match error {
            StoreError::Keys(_) => Failure::caused(error, |reason| NodeError::Keys { reason }),
            _ => Failure::caused(error, |reason| NodeError::Database { reason }),
        }
    }
}
