//! Where copies lie, each under its hash, until they are checked and named: a hidden folder inside the working folder.

use std::collections::HashSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, io};

use parking_lot::Mutex;
use safelight_common::clutter::INCOMING;
use safelight_platform::fs::{dir, file};
use safelight_proto::id::Hash;

use crate::destination::random_name;

/// A working folder that takes nothing for this long does not hold up the backup any longer.
pub const HANG_TIMEOUT: Duration = Duration::from_secs(30);

/// Makes `folder` a working folder, even if it is empty and another one was at its path.
pub fn mark(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder.join(INCOMING))
}

pub fn is_marked(folder: &Path) -> bool {
    folder.join(INCOMING).is_dir()
}

/// The copies of one job; what is left of them goes with it.
pub struct Staging {
    /// The working folder.
    pub folder: PathBuf,
    pub dir: PathBuf,
    pub(super) hangs: AtomicBool,
    /// The copies that are durable and were read back already.
    pub(super) verified: Mutex<HashSet<Hash>>,
    /// Tells others that it is in use.
    _lock: File,
}

impl Staging {
    /// Also removes what killed jobs left behind. Blocks.
    pub fn new(folder: &Path) -> io::Result<Self> {
        // Between being made and being locked it looks abandoned.
        static MAKING: Mutex<()> = Mutex::new(());
        if !is_marked(folder) {
            fs::create_dir(folder.join(INCOMING))?;
        }
        let others: Vec<_> = fs::read_dir(folder.join(INCOMING))?.flatten().collect();
        let _making = MAKING.lock();
        let is_abandoned = |dir: &PathBuf| {
            dir.is_dir() && file::lock_of_folder(dir).is_ok_and(|lock| file::try_lock(&lock).is_ok())
        };
        others.iter().map(|other| other.path()).filter(is_abandoned).for_each(|dir| remove(&dir));
        let dir = folder.join(INCOMING).join(random_name());
        dir::create_for_photos(&dir)?;
        let lock = file::lock_of_folder(&dir)?;
        // Where there are no locks, nothing is taken for abandoned either.
        let _ = file::try_lock(&lock);
        Ok(Self {
            folder: folder.to_owned(),
            dir,
            hangs: AtomicBool::new(false),
            verified: Mutex::default(),
            _lock: lock,
        })
    }

    pub fn path(&self, hash: Hash) -> PathBuf {
        self.dir.join(hash.to_string())
    }

    /// Whether its drive has stopped answering.
    pub fn hangs(&self) -> bool {
        self.hangs.load(Ordering::Relaxed)
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        let dir = self.dir.clone();
        // Nobody waits for a drive that may hang. Without a thread the next job removes it.
        drop(std::thread::Builder::new().spawn(move || remove(&dir)));
    }
}

fn remove(dir: &Path) {
    if let Err(error) = fs::remove_dir_all(dir) {
        tracing::debug!(%error, "unfinished copies stay in the working folder for now");
    }
}
