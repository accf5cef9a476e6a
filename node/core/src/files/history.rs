//! A folder, or any other history of the journal, at one moment.

use std::collections::BTreeMap;

use safelight_proto::id::{HistoryId, NodeId};
use safelight_proto::journal::{Change, Item, Moment, Subject};

/// All that a history has at one moment, by key.
pub type Tree = BTreeMap<Vec<u8>, Item>;

/// One history, without its changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct History {
    pub id: HistoryId,
    pub studio: NodeId,
    pub subject: Subject,
    pub folder: Vec<u8>,
    pub began_ms: u64,
    /// Sorted by number.
    pub moments: Vec<Mark>,
}

/// One moment, without its changes. See [`Moment`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    pub number: u64,
    pub time_ms: u64,
    pub continued: bool,
    pub pins: u64,
    /// How many there are.
    pub changes: u64,
}

impl Mark {
    pub fn of(moment: &Moment) -> Self {
        let Moment { number, time_ms, continued, pins, .. } = *moment;
        Self { number, time_ms, continued, pins, changes: moment.changes.len() as u64 }
    }
}

impl History {
    /// The history that a moment belongs to, with no moments yet.
    pub fn of(studio: NodeId, moment: &Moment) -> Self {
        let Moment { subject, began_ms, .. } = *moment;
        Self {
            id: moment.history(studio),
            studio,
            subject,
            folder: moment.folder.clone(),
            began_ms,
            moments: Vec::new(),
        }
    }

    /// The last whole moment up to a time.
    pub fn at(&self, time_ms: u64) -> Option<Mark> {
        self.moments.iter().rev().find(|mark| !mark.continued && mark.time_ms <= time_ms).copied()
    }

    /// Whether a moment before this one is lost, so that its changes are missing.
    pub fn has_gaps(&self, until: Mark) -> bool {
        self.moments.partition_point(|mark| mark.number <= until.number) as u64 != until.number
    }
}

/// Of several histories, the one that tells best how things were at a time.
pub fn latest_at<'a>(
    histories: impl IntoIterator<Item = &'a History>,
    time_ms: u64,
) -> Option<(&'a History, Mark)> {
    histories
        .into_iter()
        .filter_map(|history| Some((history, history.at(time_ms)?)))
        .max_by_key(|(_, mark)| mark.time_ms)
}

/// The same for each folder of each studio, the latest first.
pub fn folders_at<'a>(
    histories: impl IntoIterator<Item = &'a History>,
    time_ms: u64,
) -> Vec<(&'a History, Mark)> {
    let mut by_folder: BTreeMap<_, Vec<&History>> = BTreeMap::new();
    for history in histories.into_iter().filter(|history| history.subject.is_folder()) {
        by_folder.entry((history.studio, &history.folder)).or_default().push(history);
    }
    let mut folders: Vec<_> =
        by_folder.into_values().filter_map(|histories| latest_at(histories, time_ms)).collect();
    folders.sort_by_key(|(_, mark)| std::cmp::Reverse(mark.time_ms));
    folders
}

/// Collects the tree of one moment from changes. Those of one key come in the order of their moments.
#[derive(Debug)]
pub struct Replay {
    moment: u64,
    tree: Tree,
}

impl Replay {
    /// Up to the moment of this number.
    pub fn until(moment: u64) -> Self {
        Self { moment, tree: Tree::new() }
    }

    pub fn apply(&mut self, moment: u64, (key, item): Change) {
        match item {
            _ if moment > self.moment => {}
            Some(item) => drop(self.tree.insert(key, item)),
            None => drop(self.tree.remove(&key)),
        }
    }

    pub fn finish(self) -> Tree {
        self.tree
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
pub fn parts(changes: Vec<Change>, most_bytes: usize) -> Vec<Vec<Change>> {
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
