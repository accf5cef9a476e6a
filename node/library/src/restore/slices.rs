//! Stretches of files, read into memory: neighbours in one pass over their roll.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use bytes::Bytes;
use safelight_common::{Failure, Reporter};
use safelight_engine::Engine;
use safelight_engine::fetch::{Obstacle, SourceFailures};
use safelight_proto::id::{Hash, RollId};

use super::files::Part;
use super::passes::{Piece, runs};
use super::spread::Spread;
use super::target::Target;
use super::work::{Attempt, Sink, Work};

/// Longest chunk. Each is freed by itself, so whoever holds one holds no more.
const CHUNK_BYTES: usize = 64 << 10;

/// A stretch of a file.
#[derive(Debug, Clone)]
pub struct Slice {
    /// Where the whole file lies, for each time that it was taken in.
    pub places: Arc<[Vec<Part>]>,
    pub range: Range<u64>,
    /// Of the file, where all of it is asked for.
    pub hash: Option<Hash>,
}

/// How far a slice is.
struct Filling<'a> {
    /// Those that have not failed.
    places: &'a [Vec<Part>],
    missing: Range<u64>,
    chunks: Vec<Bytes>,
}

impl Filling<'_> {
    /// Where its next bytes lie.
    fn wants(&self) -> Option<(RollId, Range<u64>)> {
        let Range { mut start, mut end } = self.missing;
        for part in self.places.first().filter(|_| start < end)? {
            if start < part.len {
                return Some((part.roll, part.offset + start..part.offset + end.min(part.len)));
            }
            (start, end) = (start - part.len, end - part.len);
        }
        None
    }
}

/// Remembers from one reading to the next which sources have failed.
pub struct SliceReader(SourceFailures);

impl SliceReader {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self(SourceFailures::new(Arc::clone(engine), Vec::new()))
    }

    /// All bytes of the slices in their order, or what is in the way. Waits for nobody who is out of reach.
    pub async fn read(
        &mut self,
        engine: &Arc<Engine>,
        slices: &[Slice],
    ) -> Result<Result<VecDeque<Bytes>, Obstacle>, Failure> {
        let (_busy, (reporter, _reports)) = (engine.scrubs.busy(), Reporter::new(Duration::ZERO));
        let mut work = Work::new(engine, Target::Nowhere, Vec::new(), &reporter, "reading");
        std::mem::swap(&mut work.troubles, &mut self.0);
        let read = work.slices(slices).await;
        self.0 = work.troubles;
        read
    }
}

impl Work<'_> {
    async fn slices(&mut self, slices: &[Slice]) -> Result<Result<VecDeque<Bytes>, Obstacle>, Failure> {
        let mut fillings: Vec<Filling<'_>> = slices
            .iter()
            .map(|slice| Filling { places: &slice.places, missing: slice.range.clone(), chunks: Vec::new() })
            .collect();
        let mut hope = false;
        while let Some(first) = fillings.iter().position(|filling| !filling.missing.is_empty()) {
            let obstacle = match fillings[first].wants() {
                Some((roll, _)) => self.fill(roll, &mut fillings).await?,
                None => Some(misfit()),
            };
            let Some(obstacle) = obstacle else { continue };
            hope |= obstacle.hope;
            match fillings[first].places {
                [_, others @ ..] if !others.is_empty() => fillings[first].places = others,
                _ => return Ok(Err(Obstacle { hope, ..obstacle })),
            }
        }
        Ok(Ok(fillings.into_iter().flat_map(|filling| filling.chunks).collect()))
    }

    /// One pass over `roll`, for all whose next bytes lie there.
    async fn fill(
        &mut self,
        roll: RollId,
        fillings: &mut [Filling<'_>],
    ) -> Result<Option<Obstacle>, Failure> {
        let piece = |job: usize| {
            fillings[job].wants().filter(|(of, _)| *of == roll).map(|(_, plain)| Piece { job, plain })
        };
        let mut pieces: Vec<Piece> = (0..fillings.len()).filter_map(piece).collect();
        pieces.sort_by_key(|piece| piece.plain.start);
        let mut next: Vec<u64> = fillings.iter().map(|filling| filling.missing.start).collect();
        // No more comes than was asked for.
        let (into, came) = mpsc::channel();
        let attempt = self.read(roll, |reader| {
            let (runs, pieces) = runs(reader, pieces);
            let mut spread = Spread::new(pieces);
            let sink: Sink = Box::new(move |offset, bytes| {
                spread.give(offset, bytes, |job, cut| {
                    // Chunks end at round places in their file: BLAKE3 is much faster so.
                    let lead = next[job].next_multiple_of(CHUNK_BYTES as u64) - next[job];
                    let (first, rest) = cut.split_at(cut.len().min(lead as usize));
                    next[job] += cut.len() as u64;
                    let mut chunks = first.chunks(CHUNK_BYTES).chain(rest.chunks(CHUNK_BYTES));
                    chunks.all(|chunk| into.send((job, Bytes::copy_from_slice(chunk))).is_ok())
                })
            });
            (runs, sink)
        });
        let (attempt, mut has_moved) = (attempt.await?, false);
        for (job, chunk) in came.try_iter() {
            fillings[job].missing.start += chunk.len() as u64;
            fillings[job].chunks.push(chunk);
            has_moved = true;
        }
        Ok(match attempt {
            Attempt::Read if !has_moved => Some(misfit()),
            Attempt::Read | Attempt::Moved => None,
            Attempt::Not(obstacle) => Some(obstacle),
        })
    }
}

fn misfit() -> Obstacle {
    Obstacle { why: "the list of files does not fit what is stored".into(), hope: false }
}
