//! The database's file, opened again whenever it failed.
//!
//! After a failed write redb answers nothing any more until the file is closed and opened again. So a database that
//! failed is closed at once, and whoever comes next opens it: what was committed can be read though the disk is full.

use std::fs::File;
use std::io;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{RwLock, RwLockReadGuard};
use redb::backends::FileBackend;
use redb::{BackendError, ReadTransaction, ReadableDatabase, StorageBackend, WriteTransaction};
use safelight_platform::fs::direct::drop_cache;
use safelight_platform::fs::durable;
use safelight_platform::fs::reserve::{LAST_RESERVE, Reserve, is_full};

use super::{Result, StoreError};

/// Bytes of its pages that the database keeps in memory: all records are in the core anyhow.
const CACHE: usize = 8 << 20;
/// A file shorter than this is not worth the time.
pub(super) const WORTH_SHRINKING: u64 = 16 << 20;
/// Work that meets the failures of others is tried so often: more do not write at a time.
const TRIES: usize = 16;

/// See the module's documentation. Blocks.
#[derive(Debug)]
pub(super) struct Database {
    path: PathBuf,
    reserve: Arc<Reserve>,
    opened: RwLock<Opened>,
    #[cfg(feature = "test-support")]
    pub(super) no_room: Arc<std::sync::atomic::AtomicBool>,
}

#[derive(Debug, Default)]
struct Opened {
    /// None since it failed.
    database: Option<redb::Database>,
    /// How often it was opened.
    times: u64,
}

impl Database {
    /// Opens the file at `path`.
    pub(super) fn open(path: &Path, reserve: Arc<Reserve>) -> Result<Self> {
        let database = Self {
            path: path.to_owned(),
            reserve,
            opened: RwLock::default(),
            #[cfg(feature = "test-support")]
            no_room: Arc::default(),
        };
        drop(database.opened()?);
        Ok(database)
    }

    /// Reads what was committed.
    pub(super) fn read<T>(&self, work: impl Fn(&ReadTransaction) -> Result<T>) -> Result<T> {
        self.with(|database| work(&database.begin_read()?))
    }

    /// Writes in one transaction, which is durable when this returns. May do `work` twice, the first time in vain.
    pub(super) fn write(&self, work: impl Fn(&WriteTransaction) -> Result<()>) -> Result<()> {
        self.with(|database| {
            let write = database.begin_write()?;
            work(&write)?;
            Ok(write.commit()?)
        })
    }

    /// Overwrites `secrets` wherever they stand in the file: what was removed is there until its room is needed. No row has
    /// them any more, nor had one before the last commit, which is what the database may go back to.
    pub(super) fn wipe(&self, secrets: &[[u8; 32]]) -> Result<()> {
        let mut opened = self.opened.write();
        // Whoever comes next opens it again.
        opened.database = None;
        durable::wipe(&self.path, secrets).map_err(|error| StoreError::Io { path: self.path.clone(), error })
    }

    /// Bytes of the file.
    pub(super) fn length(&self) -> Result<u64> {
        let failed = |error| StoreError::Io { path: self.path.clone(), error };
        Ok(std::fs::metadata(&self.path).map_err(failed)?.len())
    }

    /// Gives room back that is free within the file, if it is much.
    pub(super) fn shrink(&self) -> Result<()> {
        let mut opened = self.opened.write();
        let Some(database) = &mut opened.database else { return Ok(()) };
        let length = self.length()?;
        if length < WORTH_SHRINKING {
            return Ok(());
        }
        let write = database.begin_write()?;
        let stats = write.stats()?;
        write.abort()?;
        if stats.allocated_pages() * stats.page_size() as u64 > length / 2 {
            return Ok(());
        }
        let shrunk = database.compact().map_err(redb::Error::from);
        if shrunk.is_err() {
            // Whoever comes next opens it again.
            opened.database = None;
        }
        Ok(shrunk.map(drop).map_err(Box::new)?)
    }

    fn with<T>(&self, work: impl Fn(&redb::Database) -> Result<T>) -> Result<T> {
        let mut tries = 1;
        loop {
            match self.try_with(&work) {
                // Somebody else's work failed before this one's turn.
                Err(error) if failed_before(&error) && tries < TRIES => tries += 1,
                done => return done,
            }
        }
    }

    fn try_with<T>(&self, work: impl Fn(&redb::Database) -> Result<T>) -> Result<T> {
        let opened = self.opened()?;
        let Some(database) = &opened.database else {
            return Err(redb::StorageError::PreviousIo.into());
        };
        let (done, times) = (work(database), opened.times);
        drop(opened);
        if done.as_ref().is_err_and(|error| failed_before(error) || error.io().is_some()) {
            let mut opened = self.opened.write();
            if opened.times == times {
                opened.database = None;
            }
        }
        done
    }

    /// The database, opened again if it failed.
    fn opened(&self) -> Result<RwLockReadGuard<'_, Opened>> {
        let opened = self.opened.read();
        if opened.database.is_some() {
            return Ok(opened);
        }
        drop(opened);
        let mut opened = self.opened.write();
        if opened.database.is_none() {
            opened.database = Some(self.open_file()?);
            opened.times += 1;
        }
        drop(opened);
        Ok(self.opened.read())
    }

    fn open_file(&self) -> Result<redb::Database> {
        let io = |error| StoreError::Io { path: self.path.clone(), error };
        let file = File::options().read(true).write(true).open(&self.path).map_err(io)?;
        if file.metadata().map_err(io)?.len() == 0 {
            return Err(StoreError::Corrupt("its file is empty".into()));
        }
        // After a failed fsync the system's memory may have what the disk has not: only the disk is to be believed.
        durable::sync(&file).and_then(|()| drop_cache(&file)).map_err(io)?;
        let keep = Arc::new(AtomicU64::new(0));
        let backend = Backend {
            file: FileBackend::new(file)?,
            reserve: Arc::clone(&self.reserve),
            keep: Arc::clone(&keep),
            #[cfg(feature = "test-support")]
            no_room: Arc::clone(&self.no_room),
        };
        let database = redb::Builder::new().set_cache_size(CACHE).create_with_backend(backend)?;
        keep.store(LAST_RESERVE, Ordering::Relaxed);
        Ok(database)
    }
}

/// Whether the database only says that it failed before.
fn failed_before(error: &StoreError) -> bool {
    use redb::Error::{DatabaseClosed, PreviousIo};
    matches!(error, StoreError::Database(error) if matches!(**error, PreviousIo | DatabaseClosed))
}

/// redb's own file, which gets room from the reserve when the disk has none.
#[derive(Debug)]
struct Backend {
    file: FileBackend,
    reserve: Arc<Reserve>,
    /// So much of the reserve is not for it: nothing while the database is being opened.
    keep: Arc<AtomicU64>,
    #[cfg(feature = "test-support")]
    no_room: Arc<std::sync::atomic::AtomicBool>,
}

impl Backend {
    fn spend(&self, work: impl FnMut() -> io::Result<()>) -> io::Result<()> {
        let keep = self.keep.load(Ordering::Relaxed);
        #[cfg(feature = "test-support")]
        if keep > 0 && self.no_room.load(Ordering::Relaxed) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        self.reserve.spend(keep, work)
    }
}

type Lock<T> = std::result::Result<T, BackendError>;

impl StorageBackend for Backend {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read(offset, out)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.spend(|| self.file.set_len(len))
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.spend(|| self.file.write(offset, data))
    }

    fn sync_data(&self) -> io::Result<()> {
        // A second fsync would find nothing to do and call that durable. So the failure stands, and the next try has room.
        self.file.sync_data().inspect_err(|error| {
            if is_full(error) {
                self.reserve.give(self.keep.load(Ordering::Relaxed));
            }
        })
    }

    fn close(&self) -> io::Result<()> {
        self.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<bool> {
        self.file.try_lock_range(start, end)
    }

    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<bool> {
        self.file.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<()> {
        self.file.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<()> {
        self.file.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<()> {
        self.file.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Lock<bool> {
        self.file.query_lock_range(start, end)
    }
}
