//! Files as streams of checked bytes, made from the pieces while somebody takes them.
//!
//! A stream reads a window at a time, across as many files as fit into it. Between two readings it holds no
//! thread, drive or connection. The faster it is taken, the larger its windows, and the next is read while one is sent.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use safelight_common::{Failure, NodeError};
use safelight_proto::id::Hash;
use tokio::sync::Mutex;
use tokio_util::task::AbortOnDropHandle;

use crate::cache::albums::AlbumFile;
use crate::cache::windows::Window;
use crate::context::Library;
use crate::restore::error::RestoringError;
use crate::restore::slices::{Slice, SliceReader};

const SMALLEST_WINDOW: u64 = 128 << 10;
const FIRST_WINDOW: u64 = 1 << 20;
const LARGEST_WINDOW: u64 = 8 << 20;
/// Files in one window.
const WINDOW_FILES: usize = 256;
/// A window that was read and sent within this time was too small.
const WINDOW_TIME: Duration = Duration::from_secs(2);
/// How long pieces that are out of reach are waited for, and how often they are looked for.
const PATIENCE: Duration = Duration::from_secs(20);
const GLANCE: Duration = Duration::from_millis(250);

pub type ByteStream = BoxStream<'static, Result<Bytes, Failure>>;

/// These bytes of a file, as far as it has them. Every byte has passed its seal; a whole file ends only if its hash is right.
pub fn bytes(library: &Arc<Library>, file: &AlbumFile, range: Range<u64>) -> ByteStream {
    joined(library, std::iter::once(slice(file, range)))
}

/// Describes a byte range of a file for [`joined`].
pub fn slice(file: &AlbumFile, range: Range<u64>) -> Slice {
    let range = range.start..range.end.min(file.entry.bytes);
    let hash = (range == (0..file.entry.bytes)).then_some(file.entry.hash);
    Slice { places: Arc::clone(&file.places), range, hash }
}

/// One slice after the other. No chunk has bytes of two.
pub fn joined(library: &Arc<Library>, slices: impl Iterator<Item = Slice> + Send + 'static) -> ByteStream {
    let course = Box::new(Course {
        library: Arc::clone(library),
        reader: Arc::new(Mutex::new(SliceReader::new(&library.engine))),
        near: VecDeque::new(),
        far: Box::new(slices.filter(|slice| !slice.range.is_empty()).fuse()),
        hasher: blake3::Hasher::new(),
        window: None,
        ahead: None,
        size: FIRST_WINDOW,
        since: Instant::now(),
    });
    let next =
        |mut course: Box<Course>| async move { Ok(course.chunk().await?.map(|chunk| (chunk, course))) };
    stream::try_unfold(course, next).boxed()
}

type Reading = AbortOnDropHandle<Result<Window, Failure>>;

/// How far a stream is.
struct Course {
    library: Arc<Library>,
    reader: Arc<Mutex<SliceReader>>,
    /// What is still to be sent: as far as it was looked at, and the rest.
    near: VecDeque<Slice>,
    far: Box<dyn Iterator<Item = Slice> + Send>,
    /// Of what was sent of the first slice.
    hasher: blake3::Hasher,
    window: Option<Window>,
    ahead: Option<Reading>,
    /// Of the next window.
    size: u64,
    /// When the last window ended.
    since: Instant,
}

impl Course {
    async fn chunk(&mut self) -> Result<Option<Bytes>, Failure> {
        loop {
            if let Some(chunk) = self.window.as_mut().and_then(Window::take) {
                self.advance(&chunk)?;
                return Ok(Some(chunk));
            }
            self.end_window();
            let Some(reading) = self.ahead.take().or_else(|| self.read_after(0)) else { return Ok(None) };
            let window = reading.await.map_err(|error| NodeError::broke_off("reading photos", error))??;
            if self.size > FIRST_WINDOW {
                self.ahead = self.read_after(window.left);
            }
            self.window = Some(window);
        }
    }

    fn advance(&mut self, chunk: &[u8]) -> Result<(), RestoringError> {
        let slice = self.near.front_mut().expect("only what is near is read");
        slice.range.start += chunk.len() as u64;
        if slice.hash.is_some() {
            self.hasher.update(chunk);
        }
        if slice.range.is_empty() {
            if slice.hash.is_some_and(|hash| hash != Hash::from(self.hasher.finalize())) {
                return Err(RestoringError::NotReadableNow { reason: "its hash differs".into() });
            }
            self.hasher.reset();
            self.near.pop_front();
        }
        Ok(())
    }

    fn end_window(&mut self) {
        let Some(window) = self.window.take() else { return };
        let was_lost = window.left > 0;
        if was_lost {
            self.ahead = None;
        }
        let wanted =
            if was_lost || self.since.elapsed() > WINDOW_TIME { self.size / 2 } else { self.size * 2 };
        let share = (self.library.cache.windows.room() / 2).clamp(FIRST_WINDOW, LARGEST_WINDOW);
        (self.size, self.since) = (wanted.clamp(SMALLEST_WINDOW, share), Instant::now());
    }

    /// Begins to read the window behind the next `skip` bytes; nothing where the stream ends there.
    fn read_after(&mut self, mut skip: u64) -> Option<Reading> {
        let (mut slices, mut bytes, mut at) = (Vec::new(), 0, 0);
        while bytes < self.size && slices.len() < WINDOW_FILES {
            if at == self.near.len() {
                self.near.extend(self.far.next());
            }
            let Some(slice) = self.near.get(at) else { break };
            let start = (slice.range.start + skip).min(slice.range.end);
            let end = (start + self.size - bytes).min(slice.range.end);
            if start < end {
                slices.push(Slice { range: start..end, ..slice.clone() });
            }
            skip -= start - slice.range.start;
            bytes += end - start;
            at += 1;
        }
        let reading = read(Arc::clone(&self.library), Arc::clone(&self.reader), slices, bytes);
        (bytes > 0).then(|| AbortOnDropHandle::new(tokio::spawn(reading)))
    }
}

async fn read(
    library: Arc<Library>,
    reader: Arc<Mutex<SliceReader>>,
    slices: Vec<Slice>,
    bytes: u64,
) -> Result<Window, Failure> {
    let (mut reader, mut waited) = (reader.lock().await, Duration::ZERO);
    loop {
        let turn = library.cache.windows.turn(bytes).await;
        match reader.read(&library.engine, &slices).await? {
            Ok(chunks) => return Ok(library.cache.windows.keep(chunks)),
            Err(obstacle) if obstacle.hope && waited < PATIENCE => drop(turn),
            Err(obstacle) => {
                return Err(Failure::caused(obstacle.why, |reason| RestoringError::NotReadableNow {
                    reason,
                }));
            }
        }
        tokio::time::sleep(GLANCE).await;
        waited += GLANCE;
    }
}
