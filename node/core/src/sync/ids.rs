//! The set that reconciliation compares: time and id of every standing record, in that order.
//!
//! A library has hundreds of thousands of them, and each change of one makes another set to compare. So it is kept in chunks
//! that its snapshots share: to take one costs a pointer for each chunk.

use std::sync::Arc;

use negentropy::{Bound, Error, Id, Item, NegentropyStorageBase};
use safelight_proto::id::RecordId;
use safelight_proto::record::Hlc;

use super::sum::Sum;

/// Most ids in a chunk, which is halved then.
const CHUNK: usize = 512;

#[derive(Debug, Clone, Default)]
pub struct Ids {
    /// None is empty; each one's ids are greater than those of the one before.
    chunks: Vec<Arc<Chunk>>,
    len: usize,
    sum: Sum,
}

#[derive(Debug, Clone, Default)]
struct Chunk {
    ids: Vec<(Hlc, RecordId)>,
    sum: Sum,
}

impl Chunk {
    fn of(ids: Vec<(Hlc, RecordId)>) -> Self {
        Self { sum: ids.iter().map(|(_, id)| id).sum(), ids }
    }
}

impl Ids {
    /// An order-free fingerprint of the set: the sum of all ids, as 32-byte little-endian numbers.
    pub fn sum(&self) -> [u8; 32] {
        self.sum.to_bytes()
    }

    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// All of them, in order.
    pub fn iter(&self) -> impl Iterator<Item = &(Hlc, RecordId)> {
        self.chunks.iter().flat_map(|chunk| &chunk.ids)
    }

    /// Whether this one is among them.
    pub fn contains(&self, id: &(Hlc, RecordId)) -> bool {
        self.chunks.get(self.chunk_of(id)).is_some_and(|chunk| chunk.ids.binary_search(id).is_ok())
    }

    /// The chunk in which it is, or would be.
    fn chunk_of(&self, id: &(Hlc, RecordId)) -> usize {
        let starts = |chunk: &Arc<Chunk>| chunk.ids.first().is_some_and(|first| first <= id);
        self.chunks.partition_point(starts).saturating_sub(1)
    }

    pub(crate) fn insert(&mut self, id: (Hlc, RecordId)) {
        let at = self.chunk_of(&id);
        if self.chunks.is_empty() {
            self.chunks.push(Arc::default());
        }
        let chunk = Arc::make_mut(&mut self.chunks[at]);
        let Err(place) = chunk.ids.binary_search(&id) else { return };
        chunk.ids.insert(place, id);
        (chunk.sum, self.sum) = (chunk.sum.with(&id.1), self.sum.with(&id.1));
        self.len += 1;
        if chunk.ids.len() > CHUNK {
            let upper = Chunk::of(chunk.ids.split_off(CHUNK / 2));
            // New records come last, so the lower half mostly stays as it is.
            chunk.ids.shrink_to_fit();
            chunk.sum = chunk.ids.iter().map(|(_, id)| id).sum();
            self.chunks.insert(at + 1, Arc::new(upper));
        }
    }

    pub(crate) fn remove(&mut self, id: &(Hlc, RecordId)) {
        let at = self.chunk_of(id);
        let Some(Ok(place)) = self.chunks.get(at).map(|chunk| chunk.ids.binary_search(id)) else { return };
        let chunk = Arc::make_mut(&mut self.chunks[at]);
        chunk.ids.remove(place);
        (chunk.sum, self.sum) = (chunk.sum.without(&id.1), self.sum.without(&id.1));
        self.len -= 1;
        if chunk.ids.is_empty() {
            self.chunks.remove(at);
        }
    }
}

impl PartialEq for Ids {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl Eq for Ids {}

impl FromIterator<(Hlc, RecordId)> for Ids {
    fn from_iter<I: IntoIterator<Item = (Hlc, RecordId)>>(ids: I) -> Self {
        let mut all = Self::default();
        ids.into_iter().for_each(|id| all.insert(id));
        all
    }
}

/// The set as it was at one moment, each id with its number.
#[derive(Debug)]
pub(super) struct Numbered {
    ids: Ids,
    /// Number and sum of all ids before each chunk.
    starts: Vec<(usize, Sum)>,
}

impl Numbered {
    pub(super) fn new(ids: Ids) -> Self {
        let starts = ids.chunks.iter().scan((0, Sum::default()), |next, chunk| {
            let start = *next;
            *next = (start.0 + chunk.ids.len(), start.1.and(chunk.sum));
            Some(start)
        });
        Self { starts: starts.collect(), ids }
    }

    pub(super) fn ids(&self) -> &Ids {
        &self.ids
    }

    /// The time of an id some hundreds before the last, then those of ids four times as far back, and so on.
    pub(super) fn times(&self) -> impl Iterator<Item = Hlc> {
        let back = std::iter::successors(Some(1usize), |back| back.checked_mul(4));
        let chunks = back.map_while(|back| self.ids.chunks.get(self.ids.chunks.len().checked_sub(back)?));
        chunks.filter_map(|chunk| chunk.ids.first().map(|(time, _)| *time))
    }

    /// Number and sum of the ids from before `time`.
    pub(super) fn before(&self, time: Hlc) -> (usize, Sum) {
        let bound = (time, RecordId([0; 32]));
        let at = self.ids.chunk_of(&bound);
        let Some((chunk, (start, sum))) = self.ids.chunks.get(at).zip(self.starts.get(at)) else {
            return (0, Sum::default());
        };
        let earlier = &chunk.ids[..chunk.ids.partition_point(|id| *id < bound)];
        (start + earlier.len(), sum.and(earlier.iter().map(|(_, id)| id).sum()))
    }

    /// Those from number `begin` on.
    fn from(&self, begin: usize) -> impl Iterator<Item = &(Hlc, RecordId)> {
        let at = self.starts.partition_point(|(start, _)| *start <= begin).saturating_sub(1);
        let skipped = begin - self.starts.get(at).map_or(begin, |(start, _)| *start);
        self.ids.chunks[at.min(self.ids.chunks.len())..].iter().flat_map(|chunk| &chunk.ids).skip(skipped)
    }
}

/// The last part of a set: what two compare that have the same before it.
#[derive(Debug)]
pub(super) struct Since<'a> {
    set: &'a Numbered,
    /// The number of its first.
    first: usize,
}

impl<'a> Since<'a> {
    pub(super) fn new(set: &'a Numbered, time: Hlc) -> Self {
        Self { set, first: set.before(time).0 }
    }
}

fn item((hlc, id): &(Hlc, RecordId)) -> Item {
    Item::with_timestamp_and_id(hlc.0, Id::from_byte_array(id.0))
}

impl NegentropyStorageBase for Since<'_> {
    fn size(&self) -> Result<usize, Error> {
        Ok(self.set.ids.len - self.first)
    }

    fn get_item(&self, number: usize) -> Result<Option<Item>, Error> {
        Ok((number < self.size()?).then(|| self.set.from(self.first + number).next().map(item)).flatten())
    }

    fn iterate(
        &self,
        begin: usize,
        end: usize,
        each: &mut dyn FnMut(Item, usize) -> Result<bool, Error>,
    ) -> Result<(), Error> {
        if begin > end || end > self.size()? {
            return Err(Error::BadRange);
        }
        for (number, id) in (begin..end).zip(self.set.from(self.first + begin)) {
            if !each(item(id), number)? {
                break;
            }
        }
        Ok(())
    }

    fn find_lower_bound(&self, first: usize, last: usize, value: &Bound) -> usize {
        let bound = (Hlc(value.item.timestamp), RecordId(*value.item.id.as_bytes()));
        let at = self.set.ids.chunk_of(&bound);
        let before =
            self.set.ids.chunks.get(at).map_or(0, |chunk| chunk.ids.partition_point(|id| *id < bound));
        let start = self.set.starts.get(at).map_or(0, |(start, _)| *start);
        (start + before).saturating_sub(self.first).clamp(first, last)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::LazyLock;

    use proptest::prelude::*;

    use super::*;

    fn id(number: u32) -> (Hlc, RecordId) {
        // Some of the same time.
        (Hlc(u64::from(number / 3)), RecordId(*blake3::hash(&number.to_be_bytes()).as_bytes()))
    }

    proptest! {
        #![proptest_config(crate::testing::many_draws(256))]

        #[test]
        fn it_is_the_set_that_it_should_be(steps in prop::collection::vec((any::<bool>(), 0u32..4_000), 0..4_000)) {
            static FIRST: LazyLock<Ids> = LazyLock::new(|| (0..3_000).map(id).collect());
            let mut ids = FIRST.clone();
            let mut set: BTreeSet<_> = (0..3_000).map(id).collect();
            for (comes, number) in steps {
                if comes {
                    ids.insert(id(number));
                    set.insert(id(number));
                } else {
                    ids.remove(&id(number));
                    set.remove(&id(number));
                }
                prop_assert_eq!(ids.contains(&id(number)), comes);
            }
            prop_assert_eq!(ids.len(), set.len());
            prop_assert_eq!(ids.sum(), set.iter().copied().collect::<Ids>().sum());
            prop_assert!(ids.iter().eq(set.iter()));
            prop_assert!(ids.chunks.iter().all(|chunk| !chunk.ids.is_empty() && chunk.ids.len() <= CHUNK));
            let (sorted, numbered) = (set.into_iter().collect::<Vec<_>>(), Numbered::new(ids));
            let sum = |ids: &[(Hlc, RecordId)]| ids.iter().map(|(_, id)| id).sum::<Sum>();
            for time in numbered.times().chain([0, 100, 500, 5_000].map(Hlc)) {
                let first = sorted.partition_point(|(at, _)| *at < time);
                prop_assert_eq!(numbered.before(time), (first, sum(&sorted[..first])));
                let (last, sorted) = (Since::new(&numbered, time), &sorted[first..]);
                prop_assert_eq!(last.size().expect("never fails"), sorted.len());
                for number in [0, 1, 700, sorted.len() / 2, sorted.len()] {
                    prop_assert_eq!(last.get_item(number).expect("never fails"), sorted.get(number).map(item));
                    let mut rest = Vec::new();
                    let mut each = |item, at| {
                        rest.push((at, item));
                        Ok(true)
                    };
                    let begin = number.min(sorted.len());
                    last.iterate(begin, sorted.len(), &mut each).expect("within the set");
                    prop_assert!(rest.into_iter().eq((begin..).zip(sorted[begin..].iter().map(item))));
                    let bound = Bound::from_item(&item(&id(number as u32)));
                    let lower = sorted.partition_point(|other| *other < id(number as u32));
                    prop_assert_eq!(last.find_lower_bound(0, sorted.len(), &bound), lower);
                }
            }
        }
    }
}
