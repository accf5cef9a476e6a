//! The moments of a history. Parents order them, and clocks only label them.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{HistoryId, NodeId};
use safelight_proto::journal::{Ancestry, Change, Item, Moment, Subject};

use crate::tree::Tree;

/// The states that one key has had, each with the id of its moment, the oldest first.
pub type Past = Vec<(u64, Option<Item>)>;

/// The pasts of some keys, by history.
pub type Keys = BTreeMap<HistoryId, BTreeMap<Vec<u8>, Past>>;

/// One history, without its changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct History {
    pub id: HistoryId,
    pub studio: NodeId,
    pub subject: Subject,
    pub folder: Vec<u8>,
    pub began_ms: u64,
    /// See [`Ancestry::follows`].
    pub follows: Option<(HistoryId, u64)>,
    /// See [`Ancestry::has_jobs`].
    pub has_jobs: bool,
    /// Sorted by [`order`].
    pub moments: Vec<Mark>,
}

/// One moment, without its changes. See [`Moment`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    pub id: u64,
    /// The id of the moment that it builds on; 0 for none.
    pub parent: u64,
    pub time_ms: u64,
    pub continued: bool,
    pub pins: u64,
    /// How many there are.
    pub changes: u64,
}

/// Sorts ids of moments so that each comes after its parent. The first part is the moment's number.
pub fn order(id: u64) -> (u64, u64) {
    (if id >> 32 == 0 { id } else { id >> 32 }, id)
}

impl Mark {
    pub fn of(moment: &Moment) -> Self {
        let Moment { number, time_ms, continued, pins, ancestry, .. } = *moment;
        let parent = ancestry.map_or(number - 1, |ancestry| ancestry.parent);
        Self { id: moment.id(), parent, time_ms, continued, pins, changes: moment.changes.len() as u64 }
    }

    pub fn number(self) -> u64 {
        order(self.id).0
    }
}

/// A moment and all that it builds on.
#[derive(Debug, Clone, Default)]
pub struct Line {
    pub ids: BTreeSet<u64>,
    /// One of them is lost, so its changes are missing.
    pub has_gaps: bool,
}

impl History {
    /// The history that a moment belongs to, with no moments yet.
    pub fn of(studio: NodeId, moment: &Moment) -> Self {
        let Moment { subject, began_ms, ancestry, .. } = *moment;
        Self {
            id: moment.history(studio),
            studio,
            subject,
            folder: moment.folder.clone(),
            began_ms,
            follows: ancestry.and_then(|ancestry| ancestry.follows),
            has_jobs: ancestry.map_or(subject != Subject::Watched, |ancestry| ancestry.has_jobs),
            moments: Vec::new(),
        }
    }

    fn whole(&self) -> impl DoubleEndedIterator<Item = Mark> + Clone {
        self.moments.iter().filter(|mark| !mark.continued).copied()
    }

    /// The whole moment that was dated last up to a time. After all dates, the last in order.
    pub fn at(&self, time_ms: u64) -> Option<Mark> {
        if self.whole().all(|mark| mark.time_ms < time_ms) {
            return self.whole().next_back();
        }
        self.whole().filter(|mark| mark.time_ms <= time_ms).max_by_key(|mark| mark.time_ms)
    }

    /// The line that ends at this id. For a moment that is not here, the one before it in order stands in.
    pub fn line(&self, mut id: u64) -> Line {
        let (mut line, mut before) = (Line::default(), &self.moments[..]);
        while id != 0 {
            let end = before.partition_point(|mark| order(mark.id) <= order(id));
            let found = before[..end].split_last();
            // A version before 0.7.0 has indexed moments by their numbers.
            line.has_gaps |= found.is_none_or(|(mark, _)| mark.id != id && mark.id != order(id).0);
            let Some((mark, rest)) = found else { break };
            line.ids.insert(mark.id);
            (id, before) = (mark.parent, rest);
        }
        line
    }

    /// The last moments of the branches that none of the `known` moments builds on.
    pub fn tips_beside(&self, known: &[u64]) -> Vec<u64> {
        let is_here =
            |id: &&u64| self.moments.binary_search_by_key(&order(**id), |mark| order(mark.id)).is_ok();
        let mut covered: BTreeSet<u64> =
            known.iter().filter(is_here).flat_map(|id| self.line(*id).ids).collect();
        let mut tips = Vec::new();
        for mark in self.whole().rev() {
            if !covered.contains(&mark.id) {
                covered.extend(self.line(mark.id).ids);
                tips.push(mark.id);
            }
        }
        tips
    }

    /// The moment that applies `changes` to `parent`, in parts of at most `most_bytes`. It comes after every branch.
    pub fn next(
        &self,
        parent: u64,
        changes: Vec<Change>,
        time_ms: u64,
        pins: u64,
        most_bytes: usize,
    ) -> Vec<Moment> {
        self.chain(parent, parts(changes, most_bytes), time_ms, pins, false)
    }

    /// The same for a moment whose further changes follow later. It does not count until [`Self::next`] has ended it.
    pub fn next_parts(
        &self,
        parent: u64,
        changes: Vec<Change>,
        time_ms: u64,
        most_bytes: usize,
    ) -> Vec<Moment> {
        self.chain(parent, parts(changes, most_bytes), time_ms, 0, true)
    }

    fn chain(
        &self,
        mut parent: u64,
        parts: Vec<Vec<Change>>,
        time_ms: u64,
        pins: u64,
        has_more: bool,
    ) -> Vec<Moment> {
        let Self { subject, began_ms, follows, has_jobs, .. } = *self;
        let first = self.moments.last().map_or(0, |last| last.number()) + 1;
        let last = first + parts.len() as u64 - 1;
        let moment = |(number, changes)| {
            let ancestry = subject.is_folder().then_some(Ancestry { hash: 0, parent, follows, has_jobs });
            let folder = self.folder.clone();
            let continued = has_more || number < last;
            let moment =
                Moment { subject, folder, began_ms, number, time_ms, continued, pins, changes, ancestry }
                    .hashed();
            parent = moment.id();
            moment
        };
        (first..).zip(parts).map(moment).collect()
    }

    /// A history that has no moment yet.
    pub fn begin(studio: NodeId, subject: Subject, folder: Vec<u8>, began_ms: u64) -> Self {
        let (time_ms, continued, pins, changes, ancestry) = Default::default();
        Self::of(
            studio,
            &Moment { subject, folder, began_ms, number: 1, time_ms, continued, pins, changes, ancestry },
        )
    }
}

/// The moment of each history at a time, the latest first, without those that another history goes on from.
fn current<'a>(histories: impl IntoIterator<Item = &'a History>, time_ms: u64) -> Vec<(&'a History, Mark)> {
    let mut all: Vec<_> =
        histories.into_iter().filter_map(|history| Some((history, history.at(time_ms)?))).collect();
    let followed: Vec<_> = all.iter().filter_map(|(history, _)| history.follows).collect();
    all.retain(|(history, mark)| !followed.contains(&(history.id, mark.id)));
    all.sort_by_key(|(_, mark)| std::cmp::Reverse(mark.time_ms));
    all
}

/// Of several histories, the one that tells best how things were at a time.
pub fn latest_at<'a>(
    histories: impl IntoIterator<Item = &'a History>,
    time_ms: u64,
) -> Option<(&'a History, Mark)> {
    current(histories, time_ms).first().copied()
}

/// The same for each folder of each studio, the latest first.
pub fn folders_at<'a>(
    histories: impl IntoIterator<Item = &'a History>,
    time_ms: u64,
) -> Vec<(&'a History, Mark)> {
    let (mut all, mut met) = (current(histories, time_ms), BTreeSet::new());
    all.retain(|(history, _)| history.subject.is_folder() && met.insert((history.studio, &history.folder)));
    all
}

/// Histories in memory, from moments in any order.
#[derive(Debug, Clone, Default)]
pub struct Histories(BTreeMap<HistoryId, (History, BTreeMap<u64, Vec<Change>>)>);

impl Histories {
    pub fn add(&mut self, studio: NodeId, moment: Moment) {
        let new = History::of(studio, &moment);
        let follows = new.follows;
        let (history, changes) = self.0.entry(new.id).or_insert((new, BTreeMap::new()));
        if let Err(at) = history.moments.binary_search_by_key(&order(moment.id()), |mark| order(mark.id)) {
            if at == history.moments.len() {
                history.follows = follows;
            }
            history.moments.insert(at, Mark::of(&moment));
            changes.insert(moment.id(), moment.changes);
        }
    }

    pub fn all(&self) -> impl Iterator<Item = &History> {
        self.0.values().map(|(history, _)| history)
    }

    pub fn tree(&self, history: HistoryId, moment: u64) -> Tree {
        let mut tree = Tree::new();
        crate::tree::apply(&mut tree, self.moments(history, moment).flatten().cloned());
        tree
    }

    /// The changes of each moment on the line that ends at `moment`, the oldest first.
    pub fn moments(&self, history: HistoryId, moment: u64) -> impl Iterator<Item = &[Change]> {
        let known = self.0.get(&history).into_iter();
        known.flat_map(move |(history, changes)| {
            history.line(moment).ids.into_iter().map(|id| &changes[&id][..])
        })
    }
}

/// What makes `now` of `before`.
pub fn changes(mut before: Tree, now: Tree) -> Vec<Change> {
    let changed = now.into_iter().filter(|(key, item)| before.remove(key).as_ref() != Some(item));
    let mut changes: Vec<Change> = changed.map(|(key, item)| (key, Some(item))).collect();
    changes.extend(before.into_keys().map(|key| (key, None)));
    changes
}

/// Cuts changes into the parts of one moment, each of at most `most_bytes` unless it is a single change. There is one part at least.
fn parts(changes: Vec<Change>, most_bytes: usize) -> Vec<Vec<Change>> {
    let (mut parts, mut part, mut bytes) = (Vec::new(), Vec::new(), 0);
    for change in changes {
        let more = 16 + change.0.len() + change.1.as_ref().map_or(0, Item::page_bytes);
        if bytes + more > most_bytes && !part.is_empty() {
            parts.push(std::mem::take(&mut part));
            bytes = 0;
        }
        bytes += more;
        part.push(change);
    }
    parts.push(part);
    parts
}
