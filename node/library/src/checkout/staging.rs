//! Where copies lie, each under its hash, until they are checked and named: a hidden folder inside the working folder.

use std::fs::File;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, io};

use parking_lot::Mutex;
use safelight_common::clutter::INCOMING;
use safelight_platform::device::Space;
use safelight_platform::fs::{dir, file};
use safelight_proto::id::Hash;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use crate::destination::random_name;

/// A working folder that takes nothing for this long does not hold up the backup any longer.
pub const PATIENCE: Duration = Duration::from_secs(30);
/// Reads, of a MiB at most, that wait to be written.
const QUEUED: usize = 16;
/// The library may need three times the room of a card on the same drive, and comes first. With less than this many times
/// its size, copies are made afterwards, from the pieces.
const ROOM_FACTOR: u64 = 4;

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
    hangs: AtomicBool,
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
        Ok(Self { folder: folder.to_owned(), dir, hangs: AtomicBool::new(false), _lock: lock })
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

enum Order {
    Begin,
    Write(Vec<u8>),
    End(Hash),
    Finish,
}

/// Writes what an ingest reads, on a thread of its own. It never fails the ingest: what it has not written is missing in the
/// staging folder, and is rebuilt from the pieces. The default writes nothing.
#[derive(Default)]
pub struct Copier(Option<(mpsc::Sender<Order>, Arc<Staging>)>);

impl Copier {
    /// For so many bytes in all.
    pub fn start(staging: Arc<Staging>, bytes: u64) -> Self {
        let ((orders, queue), into) = (mpsc::channel(QUEUED), Arc::clone(&staging));
        let thread = std::thread::Builder::new().name("working copy".into()).spawn(move || {
            if let Err(error) = write(&into, bytes, queue) {
                tracing::debug!(%error, "the working copy is not written while the card is read");
            }
        });
        Self(thread.ok().map(|_| (orders, staging)))
    }

    /// A file begins. One that has not ended is dropped.
    pub fn begin(&mut self) {
        self.send(|| Order::Begin);
    }

    pub fn write(&mut self, bytes: &[u8]) {
        self.send(|| Order::Write(bytes.to_vec()));
    }

    pub fn end(&mut self, hash: Hash) {
        self.send(|| Order::End(hash));
    }

    /// A whole file that was just hashed, and is mostly still cached.
    pub fn copy(&mut self, path: &Path, hash: Hash) {
        let Some(Ok(file)) = self.0.is_some().then(|| File::open(path)) else { return };
        self.begin();
        loop {
            let mut bytes = Vec::new();
            match (&file).take(1 << 20).read_to_end(&mut bytes) {
                Ok(0) => return self.end(hash),
                Ok(_) => self.send(|| Order::Write(bytes)),
                Err(_) => return,
            }
        }
    }

    /// Waits until all is written.
    pub fn finish(&mut self) {
        // The queue takes these until the thread has come to the first of them, and ends.
        while self.0.is_some() {
            self.send(|| Order::Finish);
        }
    }

    fn send(&mut self, order: impl FnOnce() -> Order) {
        let Some((orders, staging)) = &self.0 else { return };
        if Handle::current().block_on(orders.send_timeout(order(), PATIENCE)).is_err() {
            staging.hangs.store(!orders.is_closed(), Ordering::Relaxed);
            self.0 = None;
        }
    }
}

fn write(staging: &Staging, bytes: u64, mut orders: mpsc::Receiver<Order>) -> io::Result<()> {
    if Space::of(&staging.dir)?.free / ROOM_FACTOR < bytes {
        return Err(io::ErrorKind::StorageFull.into());
    }
    let (part, mut file) = (staging.dir.join("part"), None);
    loop {
        match orders.blocking_recv() {
            Some(Order::Begin) => file = Some(File::create(&part)?),
            Some(Order::Write(bytes)) => file.iter_mut().try_for_each(|file| file.write_all(&bytes))?,
            Some(Order::End(hash)) => {
                file = None;
                file::rename(&part, staging.path(hash))?;
            }
            Some(Order::Finish) | None => return Ok(()),
        }
    }
}
