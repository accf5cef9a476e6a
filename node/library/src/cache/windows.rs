//! What was read for streams and is not sent yet, within one bound for all of them.
//!
//! Nobody waits for room: whoever took nothing for the longest time loses their window, and reads it again when they go on.
//! So a client that stands still costs the others nothing.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Bytes of all windows.
const KEPT_BYTES: u64 = 24 << 20;
/// Bytes of the windows that are being read. Reading takes about twice as much.
const READING_BYTES: u64 = 16 << 20;
/// What a reading counts as beyond its window: it begins and ends in the middle of segments.
const MARGIN_BYTES: u64 = 2 << 20;
/// A window from which nothing was taken for so long counts as room.
const IDLE: Duration = Duration::from_secs(1);

pub struct Windows {
    shelf: Arc<Mutex<Shelf>>,
    reading: Semaphore,
}

#[derive(Default)]
struct Shelf {
    kept: HashMap<u64, Kept>,
    last_number: u64,
}

struct Kept {
    chunks: VecDeque<Bytes>,
    bytes: u64,
    used: Instant,
}

/// The next bytes of one stream, as long as they are kept.
pub struct Window {
    shelf: Arc<Mutex<Shelf>>,
    number: u64,
    /// Bytes that were not taken.
    pub left: u64,
}

impl Default for Windows {
    fn default() -> Self {
        Self { shelf: Arc::default(), reading: Semaphore::new(READING_BYTES as usize) }
    }
}

impl Windows {
    /// Waits until so many bytes may be read; first come, first served.
    pub async fn turn(&self, bytes: u64) -> SemaphorePermit<'_> {
        let weight = (bytes + MARGIN_BYTES).min(READING_BYTES) as u32;
        self.reading.acquire_many(weight).await.expect("it is never closed")
    }

    /// Bytes that can be kept without taking them from a stream that moves.
    pub fn room(&self) -> u64 {
        let shelf = self.shelf.lock();
        let moving = shelf.kept.values().filter(|kept| kept.used.elapsed() < IDLE);
        KEPT_BYTES.saturating_sub(moving.map(|kept| kept.bytes).sum())
    }

    pub fn keep(&self, chunks: VecDeque<Bytes>) -> Window {
        let bytes: u64 = chunks.iter().map(|chunk| chunk.len() as u64).sum();
        let mut shelf = self.shelf.lock();
        let Shelf { kept, last_number } = &mut *shelf;
        while kept.values().map(|kept| kept.bytes).sum::<u64>() + bytes > KEPT_BYTES
            && let Some((&idlest, _)) = kept.iter().min_by_key(|(_, kept)| kept.used)
        {
            kept.remove(&idlest);
        }
        *last_number += 1;
        kept.insert(*last_number, Kept { chunks, bytes, used: Instant::now() });
        Window { shelf: Arc::clone(&self.shelf), number: *last_number, left: bytes }
    }
}

impl Window {
    /// Its next chunk; nothing at its end, or when the rest had to make room.
    pub fn take(&mut self) -> Option<Bytes> {
        let mut shelf = self.shelf.lock();
        let kept = shelf.kept.get_mut(&self.number)?;
        let chunk = kept.chunks.pop_front()?;
        self.left -= chunk.len() as u64;
        (kept.bytes, kept.used) = (self.left, Instant::now());
        Some(chunk)
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        self.shelf.lock().kept.remove(&self.number);
    }
}
