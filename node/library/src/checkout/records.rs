//! Reads a folder's recorded tree. These methods block.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;

use safelight_common::Failure;
use safelight_folders::scan::Recorded;
use safelight_folders::tree::Tree;
use safelight_proto::id::{Hash, HistoryId};
use safelight_proto::journal::{Item, Presence};

use super::folder::Folder;

/// A folder is known by so many files, which are spread over its first records.
const PROBES: usize = 32;
const PROBED_RECORDS: usize = 4096;

impl Folder {
    /// Reads all records, and keeps the `wanted` ones.
    pub fn recorded(&self, wanted: impl FnMut(&[u8], &Item) -> bool) -> Result<Tree, Failure> {
        self.state()?;
        Ok(self.store().recorded(self.id, wanted)?)
    }

    /// The records right in one of its folders.
    pub fn recorded_in(&self, within: &[u8]) -> Result<Recorded, Failure> {
        Ok(self.store().recorded_in(self.id, within)?)
    }

    /// The records in `top` and its subfolders, at a cost that grows with those alone.
    pub fn recorded_below(&self, top: &[u8]) -> Result<Tree, Failure> {
        let mut tree = Tree::new();
        let mut queue = vec![top.to_vec()];
        while let Some(within) = queue.pop() {
            let (recorded, below) = self.recorded_in(&within)?;
            tree.extend(recorded);
            queue.extend(below);
        }
        Ok(tree)
    }

    /// The records of these contents, found through the journal's index.
    pub fn recorded_with(&self, contents: &BTreeSet<Hash>) -> Result<Tree, Failure> {
        if contents.is_empty() {
            return Ok(Tree::new());
        }
        let is_wanted = |item: &Item| item.file().is_some_and(|file| contents.contains(&file.hash));
        let Some((history, _)) = self.state()?.head else { return self.recorded(|_, item| is_wanted(item)) };
        // A change is indexed before it counts as published, so in this order none is missed.
        let unpublished = self.store().unpublished(self.id, usize::MAX)?;
        let indexed = self.store().keys_with(contents)?.remove(&HistoryId(history)).unwrap_or_default();
        let keys = indexed.keys().chain(unpublished.iter().map(|(key, _)| key));
        let mut tree = self.store().recorded_at(self.id, &Vec::from_iter(keys.map(Vec::as_slice)))?;
        tree.retain(|_, item| is_wanted(item));
        Ok(tree)
    }

    /// A number that changes with the records. Never blocks.
    pub fn revision(&self) -> u64 {
        self.shared.revision.load(Ordering::Relaxed)
    }

    pub(crate) fn probes(&self) -> Result<Tree, Failure> {
        let mut first = Vec::new();
        self.store().each_record(self.id, |path, item| {
            if item.file().is_some_and(|file| file.presence == Presence::There) {
                first.push((path.to_vec(), item));
            }
            if first.len() < PROBED_RECORDS { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        let step = first.len() / PROBES + 1;
        Ok(first.into_iter().step_by(step).collect())
    }
}
