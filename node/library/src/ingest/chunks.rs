//! Reads a file chunk by chunk, and shares each with the threads that hash, seal and copy it.

use std::sync::mpsc::{SyncSender, sync_channel};

use bytes::Bytes;
use safelight_platform::fs::direct::{BLOCK, Block};
use safelight_proto::catalog::Extent;

use super::file::Trouble;
use super::reading::{Hashers, Reading};
use super::stream::no_thread;
use super::worker::Worker;

/// A file up to this length stays in the page cache until its thumbnail is made.
const CACHED_BYTES: u64 = 256 << 20;
/// Chunks that wait to be hashed. The card stands still for these at the end of each file.
const QUEUED_CHUNKS: usize = 4;

impl Worker {
    /// Writes the `first` bytes of a file, which are hashed already, and reads and writes the rest. Returns where they lie.
    pub(super) fn write(
        &mut self,
        reading: &mut Reading,
        hasher: &mut Hashers,
        first: &[u8],
    ) -> Result<Vec<Extent>, Trouble> {
        let mut extents = Vec::new();
        self.check_cancelled()?;
        self.write_chunk(aligned_copy(first), reading.len(), &mut extents)?;
        if first.len() as u64 == reading.len() {
            return Ok(extents);
        }
        std::thread::scope(|threads| {
            let (to_hasher, chunks) = sync_channel::<Bytes>(QUEUED_CHUNKS);
            let hash = move || chunks.iter().for_each(|chunk| hasher.update(&chunk));
            std::thread::Builder::new()
                .name("hasher".into())
                .spawn_scoped(threads, hash)
                .map_err(no_thread)?;
            self.write_rest(reading, first.len() as u64, &to_hasher, &mut extents)
        })?;
        Ok(extents)
    }

    fn write_rest(
        &mut self,
        reading: &mut Reading,
        mut done: u64,
        to_hasher: &SyncSender<Bytes>,
        extents: &mut Vec<Extent>,
    ) -> Result<(), Trouble> {
        while done < reading.len() {
            self.check_cancelled()?;
            let rest = reading.len() - done;
            let len = rest.min(BLOCK as u64) as usize;
            let mut block = Block::take();
            reading.fill(&mut block[..len])?;
            if reading.len() > CACHED_BYTES {
                reading.let_go();
            }
            let chunk = Bytes::from_owner(block).slice(..len);
            // The hasher ends early only by a panic, which its scope passes on.
            let _ = to_hasher.send(chunk.clone());
            self.write_chunk(chunk, rest, extents)?;
            done += len as u64;
            self.report(done);
        }
        Ok(())
    }

    fn write_chunk(&mut self, chunk: Bytes, rest: u64, extents: &mut Vec<Extent>) -> Result<(), Trouble> {
        self.copier.write(|| chunk.clone());
        self.write_plain(chunk, rest, extents)
    }

    /// Writes the first `bytes` of the `rest` of a file uncompressed, and begins a new roll where one is full.
    pub(super) fn write_plain(
        &mut self,
        mut bytes: Bytes,
        mut rest: u64,
        extents: &mut Vec<Extent>,
    ) -> Result<(), Trouble> {
        while !bytes.is_empty() {
            let Some(stream) = self.batch.stream.as_mut().filter(|stream| stream.room() > 0) else {
                self.next_roll(extents, rest)?;
                continue;
            };
            let len = stream.room().min(bytes.len() as u64);
            match extents.last_mut().filter(|last| last.roll.is_none() && last.inflated.is_none()) {
                Some(last) => last.len += len,
                None => extents.push(Extent::plain(None, stream.position(), len)),
            }
            stream.write_shared(bytes.split_to(len as usize))?;
            rest -= len;
        }
        Ok(())
    }
}

/// A whole block is copied to aligned memory, so that the working copy can be written past the page cache.
fn aligned_copy(bytes: &[u8]) -> Bytes {
    if bytes.len() != BLOCK {
        return Bytes::copy_from_slice(bytes);
    }
    let mut block = Block::take();
    block.copy_from_slice(bytes);
    Bytes::from_owner(block)
}
