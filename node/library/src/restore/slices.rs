//! Stretches of files, read into memory: neighbours in one pass over their roll.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use bytes::Bytes;
use safelight_common::blocking;
use safelight_common::{Failure, Reporter};
use safelight_core::frame;
use safelight_engine::Engine;
use safelight_engine::fetch::{Obstacle, SourceFailures};
use safelight_proto::catalog::Inflated;
use safelight_proto::id::{Hash, RollId};

use super::files::{Part, parts_within};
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

/// Compressed bytes that one pass holds in memory, beside one more frame.
const FRAME_BYTES_PER_PASS: u64 = 32 << 20;

/// How far a slice is.
struct Filling<'a> {
    /// Those that have not failed.
    places: &'a [Vec<Part>],
    range: Range<u64>,
    /// What has come, by where it begins in the file.
    chunks: BTreeMap<u64, Bytes>,
}

impl Filling<'_> {
    fn gaps(&self) -> Vec<Range<u64>> {
        let (mut gaps, mut from) = (Vec::new(), self.range.start);
        for (at, len) in
            self.chunks.iter().map(|(at, chunk)| (*at, chunk.len() as u64)).chain([(self.range.end, 0)])
        {
            gaps.extend((from < at).then_some(from..at));
            from = at + len;
        }
        gaps
    }

    /// Where the missing bytes lie, each part with its place in the file.
    fn wants(&self) -> impl Iterator<Item = (u64, Part)> {
        let parts = self.places.first().map_or(&[][..], Vec::as_slice);
        self.gaps().into_iter().flat_map(|gap| parts_within(parts, gap))
    }
}

/// Bytes that one pass reads, and the slices that they are for.
struct Wanted {
    stored: Range<u64>,
    /// The number of a slice, the place in its file, and what it takes of a frame.
    takers: Vec<(usize, u64, Option<Inflated>)>,
}

/// What the slices lack of `roll`, in its order. A frame is read once for all of them.
fn wanted_of(roll: RollId, fillings: &[Filling<'_>]) -> Vec<Wanted> {
    let (mut all, mut frame_bytes) = (BTreeMap::<_, Vec<_>>::new(), 0);
    for (number, filling) in fillings.iter().enumerate() {
        for (at, part) in filling.wants().filter(|(_, part)| part.roll == roll) {
            let key = (part.offset, part.len, part.inflated.is_some());
            if key.2 && !all.contains_key(&key) {
                if frame_bytes > FRAME_BYTES_PER_PASS {
                    continue;
                }
                frame_bytes += part.len;
            }
            all.entry(key).or_default().push((number, at, part.inflated));
        }
    }
    all.into_iter()
        .map(|((offset, len, _), takers)| Wanted { stored: offset..offset + len, takers })
        .collect()
}

impl Wanted {
    /// The chunks that what `came` of it gives, each with its slice and its place in the file. Blocks.
    fn chunks(&self, came: Vec<Bytes>) -> Vec<(usize, u64, Bytes)> {
        let is_frame = self.takers.iter().any(|(.., inflated)| inflated.is_some());
        let frame = is_frame.then(|| frame::decompress(&came.concat())).flatten().unwrap_or_default();
        let mut chunks = Vec::new();
        for (number, mut at, inflated) in self.takers.iter().copied() {
            let own = inflated.map_or_else(
                || came.clone(),
                |part| cut_up(at, frame.get(part.range()).unwrap_or_default()).collect(),
            );
            for chunk in own {
                at += chunk.len() as u64;
                chunks.push((number, at - chunk.len() as u64, chunk));
            }
        }
        chunks
    }
}

/// Chunks end at round places in their file, where BLAKE3 is much faster. `at` is that of the first byte.
fn cut_up(at: u64, bytes: &[u8]) -> impl Iterator<Item = Bytes> {
    let (first, rest) =
        bytes.split_at(bytes.len().min((at.next_multiple_of(CHUNK_BYTES as u64) - at) as usize));
    first.chunks(CHUNK_BYTES).chain(rest.chunks(CHUNK_BYTES)).map(Bytes::copy_from_slice)
}

/// Remembers from one reading to the next which sources have failed.
pub struct SliceReader(SourceFailures);

impl SliceReader {
    pub fn new(engine: &Arc<Engine>) -> Self {
        Self(SourceFailures::new(Arc::clone(engine), Vec::new(), None))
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
    /// A range of one file. Waits for it as long as the caller has patience.
    pub async fn slice(&mut self, slice: Slice) -> Result<Vec<u8>, Failure> {
        loop {
            match self.slices(std::slice::from_ref(&slice)).await? {
                Ok(chunks) => return Ok(Vec::from(chunks).concat()),
                Err(obstacle) if obstacle.hope && self.pause(obstacle.is_outage).await? => {}
                Err(obstacle) => return Err(Failure::new(obstacle.why)),
            }
        }
    }

    pub(super) async fn slices(
        &mut self,
        slices: &[Slice],
    ) -> Result<Result<VecDeque<Bytes>, Obstacle>, Failure> {
        let mut fillings: Vec<Filling<'_>> = slices
            .iter()
            .map(|slice| Filling {
                places: &slice.places,
                range: slice.range.clone(),
                chunks: BTreeMap::new(),
            })
            .collect();
        let mut hope = false;
        while let Some(first) = fillings.iter().position(|filling| !filling.gaps().is_empty()) {
            self.check_cancelled()?;
            let next = fillings[first].wants().next();
            let obstacle = match next {
                Some((_, part)) => self.fill(part.roll, &mut fillings).await?,
                None => Some(misfit()),
            };
            let Some(obstacle) = obstacle else { continue };
            hope |= obstacle.hope;
            match fillings[first].places {
                [_, others @ ..] if !others.is_empty() => fillings[first].places = others,
                _ => return Ok(Err(Obstacle { hope, ..obstacle })),
            }
        }
        Ok(Ok(fillings.into_iter().flat_map(|filling| filling.chunks.into_values()).collect()))
    }

    /// One pass over `roll`, for all that lack bytes of it.
    async fn fill(
        &mut self,
        roll: RollId,
        fillings: &mut [Filling<'_>],
    ) -> Result<Option<Obstacle>, Failure> {
        let wanted = wanted_of(roll, fillings);
        let pieces =
            wanted.iter().enumerate().map(|(job, one)| Piece { job, plain: one.stored.clone() }).collect();
        let mut next: Vec<u64> = wanted.iter().map(|one| one.takers[0].1).collect();
        // No more comes than was asked for.
        let (into, came) = mpsc::channel();
        let attempt = self.read(roll, |reader| {
            let (runs, pieces) = runs(reader, pieces);
            let mut spread = Spread::new(pieces);
            let sink: Sink = Box::new(move |offset, bytes| {
                spread.give(offset, bytes, |job, cut| {
                    let at = next[job];
                    next[job] += cut.len() as u64;
                    cut_up(at, cut).all(|chunk| into.send((job, chunk)).is_ok())
                })
            });
            (runs, sink)
        });
        let attempt = attempt.await?;
        let chunks = blocking(move || {
            let mut of_each = vec![Vec::new(); wanted.len()];
            came.try_iter().for_each(|(job, chunk)| of_each[job].push(chunk));
            wanted.iter().zip(of_each).flat_map(|(one, came)| one.chunks(came)).collect::<Vec<_>>()
        })
        .await;
        let has_moved = !chunks.is_empty();
        chunks.into_iter().for_each(|(number, at, chunk)| drop(fillings[number].chunks.insert(at, chunk)));
        Ok(match attempt {
            Attempt::Read if !has_moved => Some(misfit()),
            Attempt::Read | Attempt::Moved => None,
            Attempt::Not(obstacle) => Some(obstacle),
        })
    }
}

fn misfit() -> Obstacle {
    Obstacle::new("the list of files does not match the stored data", false)
}
