//! Reads from the journal where the files of a folder have been, for a merge.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::Failure;
use safelight_folders::history::{History, Keys};
use safelight_folders::merge::Timeline;
use safelight_proto::id::{Hash, HistoryId};

use super::folder::Folder;
use super::origins::own_history;

/// A file is traced back through this many moves that had edits between them. One that is further behind keeps its path.
const MAX_EARLIER_PATHS: usize = 8;

/// The journal's records of some contents, from all folders.
pub struct Timelines<'a> {
    folder: &'a Folder,
    keys: Keys,
    histories: Vec<History>,
}

impl<'a> Timelines<'a> {
    /// For a merge into `folder`. Blocks.
    pub fn read(folder: &'a Folder, contents: &BTreeSet<Hash>) -> Result<Self, Failure> {
        let mut keys = Keys::new();
        let mut traced = BTreeSet::new();
        let mut next = contents.clone();
        for _ in 0..MAX_EARLIER_PATHS {
            if next.is_empty() {
                break;
            }
            let found = folder.store().keys_with(&next)?;
            traced.append(&mut next);
            // A file that was edited after a move is at its former path only under an earlier content.
            let states = found.values().flat_map(BTreeMap::values).flatten();
            next.extend(
                states
                    .filter_map(|(_, item)| Some(item.as_ref()?.file()?.hash))
                    .filter(|hash| !traced.contains(hash)),
            );
            for (history, more) in found {
                keys.entry(history).or_default().extend(more);
            }
        }
        let histories = folder.store().histories(|history| keys.contains_key(&history.id), usize::MAX)?;
        Ok(Self { folder, keys, histories })
    }

    /// The timeline of the merge's target folder, without the history that it inherited from other studios. Blocks.
    pub fn own(&self) -> Result<Timeline, Failure> {
        let me = self.folder.library.engine.me;
        let head = match self.folder.state()?.head {
            Some((history, moment)) => Some((HistoryId(history), moment)),
            None => own_history(self.folder.store(), me, &self.folder.path)?.map(|last| (last.id, u64::MAX)),
        };
        Ok(self.up_to(head, |history| history.studio == me))
    }

    pub fn of(&self, history: HistoryId, moment: u64) -> Timeline {
        self.up_to(Some((history, moment)), |_| true)
    }

    /// The timeline that ends at a moment, through the histories that its own goes on from, as long as they `count`.
    fn up_to(&self, mut end: Option<(HistoryId, u64)>, counts: impl Fn(&History) -> bool) -> Timeline {
        let mut unvisited = Vec::from_iter(self.histories.iter().filter(|history| counts(history)));
        let mut chain = Vec::new();
        while let Some((id, moment)) = end {
            let Some(history) = unvisited.extract_if(.., |history| history.id == id).next() else { break };
            chain.push((history, history.line(moment).ids));
            end = history.follows;
        }
        let moments = chain.iter().rev().flat_map(|(history, line)| {
            history.moments.iter().filter(|mark| line.contains(&mark.id)).map(|mark| (history.id, mark))
        });
        let mut steps = BTreeMap::new();
        let mut step = 0;
        for (history, mark) in moments {
            steps.insert((history, mark.id), step);
            // The parts of a large moment are one step.
            step += usize::from(!mark.continued);
        }
        let mut changes = Vec::new();
        for (history, _) in &chain {
            for (key, past) in &self.keys[&history.id] {
                let on_line =
                    past.iter().filter_map(|(moment, item)| Some((steps.get(&(history.id, *moment))?, item)));
                changes.extend(on_line.map(|(step, item)| (*step, key, item.as_ref())));
            }
        }
        Timeline::new(changes)
    }
}
