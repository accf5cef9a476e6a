//! Merges what studios deleted and undeleted in one roll while they were out of touch.
//!
//! Every version of Safelight goes by a roll's latest trash record, so a studio publishes the merge as a new one. Files form a
//! causal-length set: the record that has seen more deletes and undeletes of a file is right about it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::limit::PACKED_FILES;
use safelight_proto::record::{Roll, Trash, TrashHistory};

use super::Manifest;

impl Manifest {
    /// The record to publish, if the latest one of that roll lacks a concurrent change.
    pub(crate) fn merging_trash(&self, roll: &RollId) -> Option<Trash> {
        let roll = self.body(roll)?;
        let deleted = self.merged_deletions(roll).filter(|merged| *merged != self.said_deleted(roll))?;
        Some(self.trash_record(roll, deleted))
    }

    /// Marks in a new record of `author` the deletions that it only repeats from other studios.
    pub(crate) fn mark_borrowed(&self, trash: &mut Trash, author: NodeId) {
        let Some(roll) = self.body(&trash.roll) else { return };
        let mut borrowed = &self.deleted_so_far(roll) - &self.deleted_firsthand(roll, |by| by == author);
        borrowed.retain(|place| trash.covers(*place));
        if let Some(history) = &mut trash.history {
            history.borrowed = borrowed;
        }
    }

    /// The places that are deleted by all records together. None if the latest has nothing to merge with.
    pub(super) fn merged_deletions(&self, roll: &Roll) -> Option<BTreeSet<u32>> {
        let latest = self.deletion(&roll.roll).filter(|latest| latest.trash.history.is_some())?.trash;
        let mut records: Vec<_> = self.trash_records(&roll.roll).collect();
        records.sort_by_key(|(entry, _)| Reverse(entry.rank()));
        let records = records.into_iter().map(|(_, trash)| trash);
        let records: Vec<&Trash> = records.take_while(|trash| trash.history.is_some()).collect();
        if records.len() < 2 {
            return None;
        }
        // An erased file that came back would count as lost.
        let is_erased = !self.has_enough_on(&roll.roll, |_| true);
        let is_deleted =
            |place: &u32| causal_length(&records, *place) % 2 == 1 || (is_erased && latest.covers(*place));
        Some(places(roll).filter(is_deleted).collect())
    }

    /// A record by which exactly these places are deleted, and that comes after all known ones.
    pub(super) fn trash_record(&self, roll: &Roll, deleted: BTreeSet<u32>) -> Trash {
        self.keeping_record(roll, deleted, &BTreeSet::new())
    }

    /// Like [`Self::trash_record`], but counts one more undelete for the `kept` places. That outweighs a concurrent deletion of them.
    pub(super) fn keeping_record(&self, roll: &Roll, deleted: BTreeSet<u32>, kept: &BTreeSet<u32>) -> Trash {
        let history = self
            .undeletes(roll, &deleted, kept)
            .map(|undeletes| TrashHistory { undeletes, borrowed: BTreeSet::new() });
        let all = deleted.len() as u64 >= roll.files;
        Trash { roll: roll.roll, all, hidden: if all { BTreeSet::new() } else { deleted }, history }
    }

    /// None if the counts do not fit a record.
    fn undeletes(&self, roll: &Roll, deleted: &BTreeSet<u32>, kept: &BTreeSet<u32>) -> Option<Vec<u8>> {
        let known: Vec<&Trash> = self.trash_records(&roll.roll).map(|(_, trash)| trash).collect();
        let least = |place| (causal_length(&known, place) + u16::from(!deleted.contains(&place))) / 2;
        let count = |place| least(place) + u16::from(kept.contains(&place));
        let mut counts: Vec<u8> =
            places(roll).map(|place| count(place).try_into().ok()).collect::<Option<_>>()?;
        counts.truncate(counts.iter().rposition(|count| *count > 0).map_or(0, |last| last + 1));
        (1..=PACKED_FILES as u64).contains(&roll.files).then_some(counts)
    }

    /// Records that undo the deletions of `gone` where other studios' records would keep them.
    pub fn unmerging_trash(&self, gone: &NodeId) -> Vec<Trash> {
        let unmerged = |roll: &Roll| {
            self.deletion(&roll.roll)?.trash.history.as_ref()?;
            let authors = || self.trash_records(&roll.roll).map(|(entry, _)| entry.author);
            authors().find(|author| author == gone)?;
            authors().find(|author| author != gone)?;
            let before = self.said_deleted(roll);
            let deleted = &before & &self.deleted_firsthand(roll, |by| by != *gone);
            (deleted != before).then(|| self.trash_record(roll, deleted))
        };
        self.rolls().filter_map(|(roll, _)| unmerged(roll)).collect()
    }

    /// The places that the `chosen` studios deleted themselves, and that nobody has undeleted since.
    fn deleted_firsthand(&self, roll: &Roll, chosen: impl Fn(NodeId) -> bool) -> BTreeSet<u32> {
        let known: Vec<&Trash> = self.trash_records(&roll.roll).map(|(_, trash)| trash).collect();
        let mut deleted = BTreeSet::new();
        for (_, trash) in self.trash_records(&roll.roll).filter(|(entry, _)| chosen(entry.author)) {
            let is_own = |place: &u32| trash.history.as_ref().is_none_or(|it| !it.borrowed.contains(place));
            let is_current = |place: &u32| causal_length(&[trash], *place) == causal_length(&known, *place);
            deleted
                .extend(places(roll).filter(|place| trash.covers(*place)).filter(is_own).filter(is_current));
        }
        deleted
    }
}

/// The most deletes and undeletes of a file that any of the records has seen. Odd while it is deleted.
fn causal_length(records: &[&Trash], place: u32) -> u16 {
    let length = |trash: &&Trash| {
        let undeletes = trash.history.as_ref().and_then(|history| history.undeletes.get(place as usize));
        2 * u16::from(undeletes.copied().unwrap_or(0)) + u16::from(trash.covers(place))
    };
    records.iter().map(length).max().unwrap_or(0)
}

pub(super) fn places(roll: &Roll) -> std::ops::Range<u32> {
    0..u32::try_from(roll.files).unwrap_or(u32::MAX)
}
