//! Content-defined chunks, and which of them a new version shares with the one before.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use fastcdc::v2020::FastCDC;
use parking_lot::Mutex;
use safelight_proto::catalog::Extent;
use safelight_proto::id::{Hash, RollId};
use safelight_proto::limit::{EXTENTS_MAX, FRAME_BYTES};

use crate::restore::files::{Part, parts_within};

/// Chunks have this many bytes on average, and more in a file that would have more than so many of them.
const MIN_AVERAGE_BYTES: u64 = 8 << 10;
const MAX_AVERAGE_BYTES: u64 = 1 << 20;
const MAX_CHUNKS: u64 = 32_768;
/// A new version lies in at most so many rolls of earlier ones, beside its own.
pub const MAX_SHARED_ROLLS: usize = 7;
/// The rest of what an entry may have is left for frames that are cut by the end of a roll.
const MAX_RUNS: u64 = EXTENTS_MAX as u64 * 3 / 4;
/// What is new is compressed in frames of this length, and longer ones in a file that would have more than so many.
const MIN_FRAME_BYTES: u64 = 64 << 10;
const MAX_FRAMES: u64 = 256;

/// Files whose chunks are remembered; each takes 1 MiB at most, up to a length of 32 GiB.
const REMEMBERED_FILES: usize = 16;

/// The chunks of one file.
#[derive(Debug)]
pub struct Chunks {
    pub average: usize,
    /// The first half of each one's BLAKE3, and where it lies.
    all: Vec<([u8; 16], Range<u64>)>,
    /// What is not cut yet.
    rest: Vec<u8>,
}

impl Chunks {
    pub fn average_for(file_bytes: u64) -> usize {
        (file_bytes / MAX_CHUNKS).next_power_of_two().clamp(MIN_AVERAGE_BYTES, MAX_AVERAGE_BYTES) as usize
    }

    pub fn new(average: usize) -> Self {
        Self { average, all: Vec::new(), rest: Vec::new() }
    }

    pub fn push(&mut self, bytes: &[u8]) {
        self.rest.extend_from_slice(bytes);
        if self.rest.len() >= 32 * self.average {
            self.cut(4 * self.average);
        }
    }

    pub fn finish(mut self) -> Self {
        self.cut(0);
        Self { rest: Vec::new(), ..self }
    }

    /// Cuts the chunks that begin at least `ahead` bytes before the end of what has come.
    fn cut(&mut self, ahead: usize) {
        let chunks = FastCDC::new(&self.rest, self.average / 4, self.average, 4 * self.average);
        let mut done = 0;
        for chunk in chunks.take_while(|chunk| chunk.offset + ahead <= self.rest.len()) {
            let (hash, start) = (
                blake3::hash(&self.rest[done..done + chunk.length]),
                self.all.last().map_or(0, |(_, last)| last.end),
            );
            self.all
                .push((std::array::from_fn(|at| hash.as_bytes()[at]), start..start + chunk.length as u64));
            done += chunk.length;
        }
        self.rest.drain(..done);
    }

    /// What this file has of an earlier one that lies in `parts`, each with its place in this file. The first chunk is never among
    /// it: a roll without bytes of its own is taken for a move.
    pub fn shared_with(&self, earlier: &Self, parts: &[Part]) -> Vec<(u64, Extent)> {
        let by_hash: HashMap<_, _> =
            earlier.all.iter().enumerate().rev().map(|(at, (hash, _))| (hash, at)).collect();
        let (mut runs, mut next) = (Vec::<(u64, Range<u64>)>::new(), 1);
        for (hash, place) in self.all.iter().skip(1) {
            // Of equal chunks, the one that goes on from the last.
            let following =
                Some(next).filter(|at| earlier.all.get(*at).is_some_and(|(other, _)| other == hash));
            let Some(at) = following.or_else(|| by_hash.get(hash).copied()) else { continue };
            let there = earlier.all[at].1.clone();
            match runs
                .last_mut()
                .filter(|(start, run)| run.end == there.start && start + (run.end - run.start) == place.start)
            {
                Some((_, run)) => run.end = there.end,
                None => runs.push((place.start, there)),
            }
            next = at + 1;
        }
        let extents = |(start, run): (u64, Range<u64>)| {
            parts_within(parts, run.clone()).map(move |(at, part)| (start + (at - run.start), part.extent()))
        };
        runs.into_iter().flat_map(extents).collect()
    }
}

/// A stretch of a file on its way into a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Run {
    Shared(Extent),
    /// So many bytes that are written, as one frame if that pays.
    New(u64),
}

/// A file of `len` bytes from its first byte to its last, with as much of what is `shared` as keeps the bounds of an entry.
pub fn runs(len: u64, mut shared: Vec<(u64, Extent)>) -> Vec<Run> {
    let mut by_roll: BTreeMap<Option<RollId>, u64> = BTreeMap::new();
    shared.iter().for_each(|(_, extent)| *by_roll.entry(extent.roll).or_default() += extent.file_bytes());
    let mut rolls = Vec::from_iter(by_roll);
    rolls.sort_by_key(|(_, bytes)| std::cmp::Reverse(*bytes));
    rolls.truncate(MAX_SHARED_ROLLS);
    shared.retain(|(_, extent)| rolls.iter().any(|(roll, _)| *roll == extent.roll));
    let (frame, mut least) = ((len / MAX_FRAMES).clamp(MIN_FRAME_BYTES, FRAME_BYTES.into()), 1024);
    loop {
        shared.retain(|(_, extent)| extent.file_bytes() >= least);
        let (mut runs, mut done) = (Vec::new(), 0);
        for (start, extent) in
            shared.iter().map(|(start, extent)| (*start, Some(*extent))).chain([(len, None)])
        {
            runs.extend((done..start).step_by(frame as usize).map(|at| Run::New(frame.min(start - at))));
            runs.extend(extent.map(Run::Shared));
            done = start + extent.map_or(0, |extent| extent.file_bytes());
        }
        let extents = if fits_frames(len) { runs.len() } else { 2 * shared.len() + 1 };
        if extents as u64 <= MAX_RUNS {
            return runs;
        }
        least += least / 4;
    }
}

/// Whether the frames of a file fit into its entry. A longer one is not compressed.
pub fn fits_frames(len: u64) -> bool {
    len <= MAX_FRAMES * u64::from(FRAME_BYTES)
}

/// The chunks of the files that were saved last, which are likely to be saved again.
#[derive(Default)]
pub struct RecentChunks(Mutex<VecDeque<(Hash, Arc<Chunks>)>>);

impl RecentChunks {
    pub fn get(&self, file: Hash) -> Option<Arc<Chunks>> {
        self.0.lock().iter().find(|(hash, _)| *hash == file).map(|(_, chunks)| Arc::clone(chunks))
    }

    pub fn put(&self, file: Hash, chunks: Chunks) {
        let mut recent = self.0.lock();
        recent.truncate(REMEMBERED_FILES - 1);
        recent.push_front((file, Arc::new(chunks)));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn chunks(bytes: &[u8], step: usize) -> Chunks {
        let mut chunks = Chunks::new(Chunks::average_for(bytes.len() as u64));
        bytes.chunks(step).for_each(|part| chunks.push(part));
        chunks.finish()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(12))]

        /// Version upon version: each comes back, costs about its edits, and lies in few rolls.
        #[test]
        fn versions_come_back_at_the_cost_of_what_changed(edits in prop::collection::vec((0usize..900_000, 0usize..50, 0usize..50), 12), step in 1_000usize..700_000) {
            let mut file = vec![0; 1 << 20];
            blake3::Hasher::new().finalize_xof().fill(&mut file);
            let mut rolls = vec![file.clone()];
            let mut parts = vec![Part { roll: RollId([0; 32]), offset: 0, len: 1 << 20, inflated: None }];
            for (at, removed, added) in edits {
                let earlier = chunks(&file, 1 << 20);
                file.splice(at..at + removed, vec![7; added]);
                let (id, mut own, mut done) = (RollId([rolls.len() as u8; 32]), Vec::new(), 0);
                for run in runs(file.len() as u64, chunks(&file, step).shared_with(&earlier, &std::mem::take(&mut parts))) {
                    let extent = match run {
                        Run::Shared(extent) => extent,
                        Run::New(len) => Extent::plain(None, own.len() as u64, len),
                    };
                    own.extend(file[done..][..extent.len as usize].iter().filter(|_| extent.roll.is_none()));
                    done += extent.len as usize;
                    parts.push(Part::of(id, extent));
                }
                prop_assert!(!own.is_empty() && own.len() < 200_000);
                rolls.push(own);
                let bytes = |part: &Part| &rolls[usize::from(part.roll.0[0])][part.offset as usize..][..part.len as usize];
                prop_assert!(parts.iter().map(bytes).collect::<Vec<_>>().concat() == file);
                prop_assert!(parts.iter().map(|part| part.roll).collect::<std::collections::BTreeSet<_>>().len() <= MAX_SHARED_ROLLS + 1);
            }
        }
    }

    #[test]
    fn a_file_that_changed_all_over_keeps_the_bounds_of_an_entry() {
        let shared = (1..20_000)
            .map(|at| (at * 50_000, Extent::plain(Some(RollId([1; 32])), at * 50_000, 20_000 + at)));
        let runs = runs(1_000_000_000, shared.collect());
        let bytes = |run: &Run| match *run {
            Run::Shared(extent) => extent.len,
            Run::New(len) => len,
        };
        assert!(runs.len() as u64 <= MAX_RUNS);
        assert_eq!(runs.iter().map(bytes).sum::<u64>(), 1_000_000_000);
    }
}
