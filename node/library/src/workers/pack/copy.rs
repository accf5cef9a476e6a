//! Plaintext on its way from the old roll into the new one: cut to what is kept, hashed file by file, in bounded memory.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::Failure;
use safelight_proto::id::Hash;

use super::outline::Kept;
use crate::ingest::stream::{Fault, Stream};
use crate::restore::passes::Piece;

/// See the module's documentation. The reading goes on in another thread, so it is shared.
#[derive(Clone)]
pub struct Copy(Arc<Mutex<State>>);

struct State {
    /// None once it has failed, or is finished.
    stream: Option<Stream>,
    fault: Option<Fault>,
    /// What is still to come.
    wanted: VecDeque<Range<u64>>,
    /// Parts of files that are checked, by where they begin, with the number of the file.
    parts: VecDeque<(Range<u64>, usize)>,
    files: Vec<File>,
}

/// A file that is checked.
struct File {
    hasher: Option<Box<blake3::Hasher>>,
    left: u64,
    hash: Hash,
}

impl Copy {
    /// Nothing has come yet.
    pub fn new(kept: &Kept, stream: Stream) -> Self {
        let file = |(parts, hash): (&Vec<(u64, u64)>, &Hash)| File {
            hasher: None,
            left: parts.iter().map(|(start, end)| end - start).sum(),
            hash: *hash,
        };
        let numbered = kept.checks.keys().enumerate();
        let mut parts: Vec<(Range<u64>, usize)> = numbered
            .flat_map(|(number, parts)| parts.iter().map(move |(start, end)| (*start..*end, number)))
            .collect();
        parts.sort_by_key(|(part, _)| part.start);
        Self(Arc::new(Mutex::new(State {
            stream: Some(stream),
            fault: None,
            wanted: kept.stretches.iter().cloned().collect(),
            parts: parts.into(),
            files: kept.checks.iter().map(file).collect(),
        })))
    }

    /// What to read next, some `most` bytes of it. Nothing when all has come.
    pub fn next(&self, most: u64) -> Vec<Piece> {
        let mut left = most;
        let mut pieces = Vec::new();
        for wanted in &self.0.lock().wanted {
            if left == 0 {
                break;
            }
            let plain = wanted.start..wanted.end.min(wanted.start.saturating_add(left));
            left -= plain.end - plain.start;
            pieces.push(Piece { job: 0, plain });
        }
        pieces
    }

    /// Takes plaintext of the old roll, which comes in order. Whether to go on. Blocks.
    pub fn take(&self, offset: u64, bytes: &[u8]) -> bool {
        let mut state = self.0.lock();
        let end = offset + bytes.len() as u64;
        while let Some(wanted) = state.wanted.front().cloned().filter(|wanted| wanted.start < end) {
            if wanted.start < offset {
                // It begins somewhere else than where the last one ended: that is asked for again.
                return false;
            }
            let stop = wanted.end.min(end);
            let cut = &bytes[(wanted.start - offset) as usize..(stop - offset) as usize];
            if let Err(fault) = state.add(wanted.start, cut) {
                state.fault = Some(fault);
                state.stream = None;
                return false;
            }
            match state.wanted.front_mut() {
                Some(front) if stop < front.end => front.start = stop,
                _ => drop(state.wanted.pop_front()),
            }
        }
        true
    }

    /// Whether all went well so far.
    pub fn check(&self) -> Result<(), Fault> {
        self.0.lock().fault.take().map_or(Ok(()), Err)
    }

    /// The stream with all that is kept in it.
    pub fn finish(&self) -> Result<Stream, Fault> {
        self.check()?;
        let mut state = self.0.lock();
        let whole = state.wanted.is_empty() && state.files.iter().all(|file| file.left == 0);
        state.stream.take().filter(|_| whole).ok_or_else(|| stop("the data was incomplete"))
    }
}

impl State {
    fn add(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Fault> {
        self.hash(offset, bytes)?;
        let stream = self.stream.as_mut().ok_or_else(|| stop("it went on after it had failed"))?;
        stream.write(bytes)
    }

    /// Gives the bytes to the files that they are of.
    fn hash(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Fault> {
        let end = offset + bytes.len() as u64;
        for (part, number) in self.parts.iter().take_while(|(part, _)| part.start < end) {
            let (from, to) = (part.start.max(offset), part.end.min(end));
            if from < to {
                self.files[*number].take(&bytes[(from - offset) as usize..(to - offset) as usize])?;
            }
        }
        while self.parts.front().is_some_and(|(part, _)| part.end <= end) {
            self.parts.pop_front();
        }
        Ok(())
    }
}

impl File {
    fn take(&mut self, bytes: &[u8]) -> Result<(), Fault> {
        self.left = self.left.saturating_sub(bytes.len() as u64);
        let hasher = self.hasher.get_or_insert_default();
        hasher.update(bytes);
        if self.left > 0 {
            return Ok(());
        }
        let hash: Option<Hash> = self.hasher.take().map(|hasher| hasher.finalize().into());
        if hash == Some(self.hash) { Ok(()) } else { Err(stop("a file does not match its checksum")) }
    }
}

fn stop(why: &str) -> Fault {
    Fault::Stop(Failure::new(why))
}
