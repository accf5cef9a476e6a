//! Deletions. Only studios delete, and a roll stays while a standing one refers to it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RecordId, RollId};
use safelight_proto::record::{Body, Hlc, Key, Roll, Trash};

use super::concurrent::places;
use super::view::{HIGH_NODE, HIGH_ROLL, LOW_NODE, LOW_ROLL};
use super::{Entry, Manifest, Stage};

/// What a tombstone says of each roll that it names.
static ALL: Trash = Trash::new(LOW_ROLL, true, BTreeSet::new());

/// The last word on deleting something of a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deletion<'a> {
    /// When it was said.
    pub at: Hlc,
    pub record: RecordId,
    pub trash: &'a Trash,
}

/// The word that deletes a roll with all its files. Unlike [`Manifest::deleting_all`], it gives way to any later record.
pub fn trash_whole_roll(roll: RollId) -> Body {
    Body::Trash(Trash::new(roll, true, BTreeSet::new()))
}

impl Manifest {
    /// The latest trash record of `roll`, which may be an undelete.
    pub fn deletion(&self, roll: &RollId) -> Option<Deletion<'_>> {
        let entry = self.trash_entry(roll)?;
        match &entry.body {
            Body::Trash(trash) => Some(Deletion { at: entry.hlc, record: entry.id, trash }),
            Body::Tombstone(tombstone) if tombstone.id() != *roll => {
                Some(Deletion { at: entry.hlc, record: entry.id, trash: &ALL })
            }
            _ => None,
        }
    }

    pub(super) fn trash_entry(&self, roll: &RollId) -> Option<&Entry> {
        let own = self.last(Key::Trash(*roll, LOW_NODE)..=Key::Trash(*roll, HIGH_NODE));
        own.into_iter()
            .chain(self.tombstones_of(roll).map(|(_, entry)| entry))
            .max_by_key(|entry| entry.rank())
    }

    /// Places in the catalog of `roll` whose files the last word on this very roll deletes.
    pub(super) fn said_deleted(&self, roll: &Roll) -> BTreeSet<u32> {
        let most = u32::try_from(roll.files).unwrap_or(u32::MAX);
        match self.deletion(&roll.roll) {
            Some(deletion) if deletion.trash.all => (0..most).collect(),
            Some(deletion) => deletion.trash.hidden.range(..most).copied().collect(),
            None => BTreeSet::new(),
        }
    }

    /// Places in the catalog of `roll` whose files are deleted, and that it would bring back.
    pub fn deleted(&self, roll: &Roll) -> BTreeSet<u32> {
        match self.relative(&roll.roll) {
            Some(relative) => relative.deleted.iter().collect(),
            None => self.said_deleted(roll),
        }
    }

    /// Places in the catalog of `roll` that it does not show: their files are deleted, or another roll shows them.
    pub fn hidden(&self, roll: &Roll) -> BTreeSet<u32> {
        match self.relative(&roll.roll) {
            Some(relative) => relative.deleted.iter().chain(relative.elsewhere.iter()).collect(),
            None if self.awaits_turn(roll) => (0..u32::try_from(roll.files).unwrap_or(u32::MAX)).collect(),
            None => self.said_deleted(roll),
        }
    }

    /// Files that `roll` shows.
    pub fn files_left(&self, roll: &Roll) -> u64 {
        if let Some(relative) = self.relative(&roll.roll) {
            return roll.files - (relative.deleted.len() + relative.elsewhere.len()) as u64;
        }
        if self.awaits_turn(roll) {
            return 0;
        }
        let Some(deletion) = self.deletion(&roll.roll) else { return roll.files };
        let most = u32::try_from(roll.files).unwrap_or(u32::MAX);
        match deletion.trash.all {
            true => 0,
            false => roll.files - deletion.trash.hidden.range(..most).count() as u64,
        }
    }

    /// The stage of `roll`. One without files of its own, which carries a piece of a large file, is gone only by a
    /// word of its own.
    pub fn stage(&self, roll: &Roll) -> Stage {
        if let Some(relative) = self.relative(&roll.roll) {
            return relative.stage;
        }
        let waits = self.awaits_turn(roll);
        let all = |deletion: Deletion<'_>| {
            deletion.trash.all || (!waits && roll.files > 0 && self.files_left(roll) == 0)
        };
        match self.deletion(&roll.roll).is_some_and(all) {
            true => Stage::Gone,
            false if waits => Stage::Waiting,
            false => Stage::Shown,
        }
    }

    /// Whether all of `roll` is deleted, or carried on by others.
    pub fn is_trashed(&self, roll: &Roll) -> bool {
        self.stage(roll) == Stage::Gone
    }

    /// Whether `roll` has files to show, or pieces of such.
    pub fn is_shown(&self, roll: &Roll) -> bool {
        self.stage(roll) == Stage::Shown
    }

    /// The rolls that may go once their quarantine is over: deleted, and no roll that stands refers to them. What is
    /// referred to by several rolls of one id, all but one forged, is kept too.
    pub fn dead(&self) -> BTreeSet<RollId> {
        let mentioned = self.ever_deleted_or_packed().into_iter().filter_map(|roll| self.body(&roll));
        let referred_to =
            |roll: &Roll| self.ever_referring_to(&roll.roll).any(|(other, _)| !self.is_trashed(other));
        mentioned.filter(|roll| self.is_trashed(roll) && !referred_to(roll)).map(|roll| roll.roll).collect()
    }

    /// Every roll that a standing one refers to, in any author's version.
    pub fn referred(&self) -> BTreeSet<RollId> {
        let rolls = self.entries.rolls().filter_map(|entry| match &entry.body {
            Body::Roll(roll) => Some(roll.as_ref()),
            _ => None,
        });
        let referring = rolls.filter(|roll| !roll.references.is_empty() && !self.is_trashed(roll));
        referring.flat_map(|roll| roll.references.iter().copied()).collect()
    }

    /// Rolls that show some of their files and not all, each with a mark that changes with what it shows.
    pub fn partly_hidden(&self) -> BTreeMap<RollId, Hash> {
        let partly = self.ever_deleted_or_packed().into_iter().filter_map(|id| {
            let (roll, _) = self.roll(&id).filter(|(roll, _)| self.is_shown(roll))?;
            let mark = || match self.relative(&id) {
                Some(relative) => Some(relative.mark),
                None => self.deletion(&id).map(|deletion| Hash(deletion.record.0)),
            };
            if self.files_left(roll) == roll.files { None } else { Some((id, mark()?)) }
        });
        partly.collect()
    }

    /// Builds the record that deletes all files of `roll`.
    pub fn deleting_all(&self, roll: &Roll) -> Trash {
        self.trash_record(roll, places(roll).collect())
    }

    /// Builds the records that delete these files, in addition to those deleted before.
    pub fn deleting(&self, places: &BTreeMap<RollId, BTreeSet<u32>>) -> Vec<Trash> {
        let record = |(id, places): (&RollId, &BTreeSet<u32>)| {
            let roll = self.body(id)?;
            Some(self.trash_record(roll, &self.deleted_so_far(roll) | places))
        };
        places.iter().filter_map(record).collect()
    }

    /// Builds the records that undelete these files, in every roll that carries them as deleted.
    pub fn undeleting(&self, places: &BTreeMap<RollId, BTreeSet<u32>>) -> Vec<Trash> {
        let record = |(id, places): (&RollId, &BTreeSet<u32>)| {
            let roll = self.body(id)?;
            let deleted = &self.deleted_so_far(roll) - places;
            (self.said_deleted(roll) != deleted).then(|| self.trash_record(roll, deleted))
        };
        self.with_carriers(places).iter().filter_map(record).collect()
    }

    /// Builds the records that keep these files against deletions that are not known here yet. Files that are deleted stay so.
    pub fn keeping(&self, places: &BTreeMap<RollId, BTreeSet<u32>>) -> Vec<Trash> {
        let record = |(id, places): (&RollId, &BTreeSet<u32>)| {
            let roll = self.body(id)?;
            let deleted = self.deleted_so_far(roll);
            let kept = places - &deleted;
            (!kept.is_empty()).then(|| self.keeping_record(roll, deleted, &kept))
        };
        self.with_carriers(places).iter().filter_map(record).collect()
    }

    /// The places of these files in every roll that carries them.
    fn with_carriers(&self, places: &BTreeMap<RollId, BTreeSet<u32>>) -> BTreeMap<RollId, BTreeSet<u32>> {
        let mut carried: BTreeMap<RollId, BTreeSet<u32>> = BTreeMap::new();
        for (roll, places) in places {
            for (carrier, place) in places.iter().flat_map(|place| self.carriers(roll, *place)) {
                carried.entry(carrier).or_default().insert(place);
            }
        }
        carried
    }

    /// What a new record starts from, also before a due merge is published.
    pub(super) fn deleted_so_far(&self, roll: &Roll) -> BTreeSet<u32> {
        self.merged_deletions(roll).unwrap_or_else(|| self.said_deleted(roll))
    }

    /// Rolls that were ever deleted from, undone or not, and those that are part of a packing.
    fn ever_deleted_or_packed(&self) -> BTreeSet<RollId> {
        let trash = Key::Trash(LOW_ROLL, LOW_NODE)..=Key::Trash(HIGH_ROLL, HIGH_NODE);
        self.index
            .declared(trash)
            .filter_map(Key::roll)
            .chain(self.relatives().map(|(roll, _)| roll))
            .copied()
            .chain(self.entombed().map(|(roll, _)| roll))
            .collect()
    }
}
