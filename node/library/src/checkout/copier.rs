//! Writes the working copy while a card is read, and reads large files back behind that.
//!
//! A staging error never fails the ingest. An unwritten file is rebuilt from the shards, and an unverified one is read back
//! by the checkout.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, channel};

use bytes::Bytes;
use parking_lot::Mutex;
use safelight_platform::device::Space;
use safelight_platform::fs::{direct, durable, file};
use safelight_proto::id::Hash;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use super::staging::{HANG_TIMEOUT, Staging};

/// Chunks, of a MiB at most, that wait to be written.
const QUEUED: usize = 16;
/// The library may need three times the room of a card on the same drive, and comes first. With less than this many times
/// its size, copies are made afterwards, from the pieces.
const ROOM_FACTOR: u64 = 4;
/// From this length on, a file is written past the page cache, and is worth an fsync of its own.
const LARGE_BYTES: u64 = 2 << 20;

enum Order {
    /// A file of this length.
    Begin(u64),
    Write(Bytes),
    End(Hash),
    Finish,
}

/// The default writes nothing.
#[derive(Default)]
pub struct Copier {
    writer: Option<(mpsc::Sender<Order>, Arc<Staging>)>,
    /// Set once the checkout takes over the staging folder. A read-back that ends later no longer counts.
    is_finished: Arc<Mutex<bool>>,
}

impl Copier {
    /// For so many bytes in all.
    pub fn start(staging: Arc<Staging>, bytes: u64) -> Self {
        let (orders, queue) = mpsc::channel(QUEUED);
        let is_finished = Arc::default();
        let into = Arc::clone(&staging);
        let until = Arc::clone(&is_finished);
        let thread = std::thread::Builder::new().name("working copy".into()).spawn(move || {
            if let Err(error) = write(&into, bytes, queue, until) {
                tracing::debug!(%error, "the working copy is not written while the card is read");
            }
        });
        Self { writer: thread.ok().map(|_| (orders, staging)), is_finished }
    }

    /// A file of `len` bytes begins. One that has not ended is dropped.
    pub fn begin(&mut self, len: u64) {
        self.send(|| Order::Begin(len));
    }

    pub fn write(&mut self, bytes: impl FnOnce() -> Bytes) {
        self.send(|| Order::Write(bytes()));
    }

    pub fn end(&mut self, hash: Hash) {
        self.send(|| Order::End(hash));
    }

    /// A whole file of `len` bytes that was just hashed, and is mostly still cached.
    pub fn copy(&mut self, path: &Path, len: u64, hash: Hash) {
        let Some(Ok(file)) = self.writer.is_some().then(|| File::open(path)) else { return };
        self.begin(len);
        loop {
            let mut bytes = Vec::new();
            match (&file).take(1 << 20).read_to_end(&mut bytes) {
                Ok(0) => return self.end(hash),
                Ok(_) => self.write(|| bytes.into()),
                Err(_) => return,
            }
        }
    }

    /// Waits until all is written.
    pub fn finish(&mut self) {
        // The queue takes these until the thread has come to the first of them, and ends.
        while self.writer.is_some() {
            self.send(|| Order::Finish);
        }
        *self.is_finished.lock() = true;
    }

    fn send(&mut self, order: impl FnOnce() -> Order) {
        let Some((orders, staging)) = &self.writer else { return };
        if Handle::current().block_on(orders.send_timeout(order(), HANG_TIMEOUT)).is_err() {
            staging.hangs.store(!orders.is_closed(), Ordering::Relaxed);
            self.writer = None;
        }
    }
}

impl Drop for Copier {
    fn drop(&mut self) {
        *self.is_finished.lock() = true;
    }
}

fn write(
    staging: &Arc<Staging>,
    bytes: u64,
    mut orders: mpsc::Receiver<Order>,
    is_finished: Arc<Mutex<bool>>,
) -> io::Result<()> {
    if Space::of(&staging.dir)?.free / ROOM_FACTOR < bytes {
        return Err(io::ErrorKind::StorageFull.into());
    }
    // Unbounded, because a slow read-back must not hold up the card. It has one hash for each large file.
    let (to_verify, copies) = channel();
    let of = Arc::clone(staging);
    std::thread::Builder::new()
        .name("copy read-back".into())
        .spawn(move || verify(&of, &copies, &is_finished))?;
    let part = staging.dir.join("part");
    let mut open = None;
    let mut written = 0;
    loop {
        match orders.blocking_recv() {
            Some(Order::Begin(len)) => {
                let file = open.insert(File::create(&part)?);
                direct::bypass_cache(file, len >= LARGE_BYTES)?;
                written = 0;
            }
            Some(Order::Write(bytes)) => {
                open.iter().try_for_each(|file| direct::write_at(file, &bytes, written))?;
                written += bytes.len() as u64;
            }
            Some(Order::End(hash)) => {
                open = None;
                // An equal file may be verified already, and must not be replaced by one that is not.
                if !staging.path(hash).exists() {
                    file::rename(&part, staging.path(hash))?;
                    if written >= LARGE_BYTES {
                        let _ = to_verify.send(hash);
                    }
                }
            }
            Some(Order::Finish) | None => return Ok(()),
        }
    }
}

fn verify(staging: &Staging, copies: &Receiver<Hash>, is_finished: &Mutex<bool>) {
    for hash in copies {
        let path = staging.path(hash);
        let is_right =
            durable::sync_file(&path).is_ok() && hash_on_drive(&path).is_ok_and(|read| read == hash);
        let is_finished = is_finished.lock();
        if *is_finished {
            return;
        }
        if is_right {
            staging.verified.lock().insert(hash);
        }
    }
}

/// Reads a file past the page cache. Blocks.
pub(super) fn hash_on_drive(path: &Path) -> io::Result<Hash> {
    let mut hasher = blake3::Hasher::new();
    direct::read_through(&File::open(path)?, |bytes| _ = hasher.update(bytes))?;
    Ok(hasher.finalize().into())
}
