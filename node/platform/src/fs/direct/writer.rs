//! Writing on a thread of its own, so that drives work side by side and one that hangs keeps nobody waiting.

use std::fs::File;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;
use std::{fmt, io};

use super::{BLOCK, Block, bypass_cache, write_at};
use crate::fs::sys;

/// Whoever waits for a drive asks this often whether that still makes sense.
const GLANCE: Duration = Duration::from_millis(500);

/// Whether the drive that somebody waits for is still in use.
pub type StillInUse = Arc<dyn Fn() -> bool + Send + Sync>;

/// Runs `work` on a thread of its own and returns its result: a drive may keep a call for ever. When the drive is not in use
/// any more, nobody waits for it, and the thread stays behind until the system lets go of it.
pub fn wait_for<T: Send + 'static>(
    goes_on: &StillInUse,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let (done, outcome) = channel();
    let thread = std::thread::Builder::new().name("drive".into()).spawn(move || {
        // Whoever waited may have gone.
        let _ = done.send(work());
    })?;
    match next(&outcome, goes_on)? {
        Some(outcome) => Ok(outcome),
        None => match thread.join() {
            Err(panic) => std::panic::resume_unwind(panic),
            Ok(()) => Err(ended()),
        },
    }
}

/// What comes next from a thread that works with a drive; nothing once it has ended.
fn next<T>(from: &Receiver<T>, goes_on: &StillInUse) -> io::Result<Option<T>> {
    loop {
        match from.recv_timeout(GLANCE) {
            Ok(next) => return Ok(Some(next)),
            Err(RecvTimeoutError::Disconnected) => return Ok(None),
            Err(RecvTimeoutError::Timeout) if goes_on() => {}
            Err(RecvTimeoutError::Timeout) => {
                return Err(io::Error::new(io::ErrorKind::TimedOut, "the drive does not answer any more"));
            }
        }
    }
}

/// A new file that is written once, from front to back. Its blocks are written by a thread of its own, so that drives work
/// side by side: without the cache nobody else would write while the next block is made. Holds two blocks.
pub struct Writer {
    file: Arc<File>,
    block: Block,
    filled: usize,
    /// Where the block goes in the file.
    at: u64,
    /// None before the first block is full.
    behind: Option<BlockWriter>,
    goes_on: StillInUse,
}

impl Writer {
    /// A writer at the beginning of an empty file, which waits for its drive as long as that `goes_on`.
    pub fn new(file: File, goes_on: StillInUse) -> io::Result<Self> {
        bypass_cache(&file, true)?;
        Ok(Self { file: Arc::new(file), block: Block::take(), filled: 0, at: 0, behind: None, goes_on })
    }

    /// Appends bytes. What goes wrong with earlier ones may be told here.
    pub fn write_all(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let (now, rest) = bytes.split_at(bytes.len().min(BLOCK - self.filled));
            self.block[self.filled..][..now.len()].copy_from_slice(now);
            self.filled += now.len();
            bytes = rest;
            if self.filled == BLOCK {
                self.hand_over()?;
            }
        }
        Ok(())
    }

    /// The length of the file's beginning that is certainly written, though not durable. A multiple of [`BLOCK`].
    pub fn written(&self) -> u64 {
        // The last block that was handed over may still be on its way.
        self.at.saturating_sub(BLOCK as u64)
    }

    /// Writes what is left, and returns when bytes and length are durable. Nothing can follow.
    pub fn finish(&mut self) -> io::Result<()> {
        if let Some(behind) = &mut self.behind {
            behind.end()?;
        }
        let (file, filled, at) = (Arc::clone(&self.file), self.filled, self.at);
        let last = std::mem::replace(&mut self.block, Block::take());
        let finish = move || write_at(&file, &last[..filled], at).and_then(|()| sys::sync(&file));
        wait_for(&self.goes_on, finish)?
    }

    fn hand_over(&mut self) -> io::Result<()> {
        let behind = match &mut self.behind {
            Some(behind) => behind,
            none => none.insert(BlockWriter::start(Arc::clone(&self.file), Arc::clone(&self.goes_on))?),
        };
        let Some(empty) = next(&behind.empty, &self.goes_on)? else { return Err(behind.why()) };
        let full = std::mem::replace(&mut self.block, empty);
        if behind.send(full, self.at).is_err() {
            return Err(behind.why());
        }
        (self.at, self.filled) = (self.at + BLOCK as u64, 0);
        Ok(())
    }
}

impl fmt::Debug for Writer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Writer({} bytes)", self.at + self.filled as u64)
    }
}

/// The thread that writes blocks.
struct BlockWriter {
    /// One at most waits here: there are but two blocks.
    full: Option<Sender<(Block, u64)>>,
    /// It ends with the thread.
    empty: Receiver<Block>,
    thread: Option<JoinHandle<io::Result<()>>>,
    goes_on: StillInUse,
}

impl BlockWriter {
    fn start(file: Arc<File>, goes_on: StillInUse) -> io::Result<Self> {
        let ((full, incoming), (used, empty)) = (channel(), channel());
        // The second block: one is filled while the other is written.
        used.send(Block::take()).map_err(|_| ended())?;
        let work = move || write_blocks(&file, &incoming, used);
        let thread = std::thread::Builder::new().name("shard-write".into()).spawn(work)?;
        Ok(Self { full: Some(full), empty, thread: Some(thread), goes_on })
    }

    fn send(&self, block: Block, at: u64) -> io::Result<()> {
        let full = self.full.as_ref().ok_or_else(ended)?;
        full.send((block, at)).map_err(|_| ended())
    }

    /// Waits until everything is written. It takes nothing more.
    fn end(&mut self) -> io::Result<()> {
        self.full = None;
        let Some(thread) = self.thread.take() else { return Err(ended()) };
        while next(&self.empty, &self.goes_on)?.is_some() {}
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    /// Why it takes no more.
    fn why(&mut self) -> io::Error {
        self.end().err().unwrap_or_else(ended)
    }
}

impl Drop for BlockWriter {
    fn drop(&mut self) {
        // Nobody asks any more what became of the bytes, only that nothing is written from now on.
        let _ = self.end();
    }
}

fn write_blocks(file: &File, incoming: &Receiver<(Block, u64)>, used: Sender<Block>) -> io::Result<()> {
    for (block, at) in incoming {
        write_at(file, &block, at)?;
        // Nobody waits for the last ones.
        let _ = used.send(block);
    }
    Ok(())
}

fn ended() -> io::Error {
    io::Error::other("a file was written on after it had failed")
}
