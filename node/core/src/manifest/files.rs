//! The fate of single files, each named by a roll and a place in its catalog.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Key, Packed, Trash};

use super::view::{HIGH_NODE, LOW_NODE};
use super::{Entry, Manifest};

impl Manifest {
    /// The roll that shows this file now: `roll` itself, or one packed from it. None if it was deleted or moved.
    pub fn shown_by(&self, roll: &RollId, place: u32) -> Option<RollId> {
        let shows = |(roll, place): &(RollId, u32)| match self.relative(roll) {
            Some(relative) => !relative.deleted.contains(place) && !relative.elsewhere.contains(place),
            None => {
                self.body(roll).is_some_and(|roll| !self.awaits_turn(roll))
                    && !self.deletion(roll).is_some_and(|said| said.trash.covers(*place))
            }
        };
        self.carriers(roll, place).into_iter().find(shows).map(|(roll, _)| roll)
    }

    /// Whether the volumes that `count` claim enough shards to rebuild `roll`.
    pub(crate) fn has_enough_on(&self, roll: &RollId, count: impl Fn(&VolumeId) -> bool) -> bool {
        self.holdings(roll).iter().any(|(coding, held)| {
            let shards: BTreeSet<&u8> =
                held.iter().filter(|(volume, _)| count(volume)).flat_map(|(_, shards)| shards).collect();
            self.coding(roll, coding).is_some_and(|coding| shards.len() >= usize::from(coding.k))
        })
    }

    /// The places of `roll` whose files another studio deleted, and whose shards are freed, though `list` shows them: whoever wrote
    /// `list` had not heard of it. Where `list` is `roll` itself, that is the author of its last trash record.
    pub fn erased_behind(&self, list: &RollId, roll: &RollId) -> BTreeSet<u32> {
        let unaware = match list == roll {
            true => self.relative(roll).and_then(|_| self.trash_entry(roll)).map(|entry| entry.author),
            false => self.taken_in_by(list),
        };
        let is_freed = |roll: &RollId| !self.has_enough_on(roll, |_| true);
        let (Some(unaware), Some((body, _)), true) =
            (unaware, self.roll(roll), is_freed(roll) && !self.joined_away().contains(roll))
        else {
            return BTreeSet::new();
        };
        // The trash record of a studio that refers to the roll may be a move.
        let deletes =
            |author: NodeId| author != unaware && self.ever_referring_to(roll).all(|(_, by)| by != author);
        let said: Vec<&Trash> = self
            .trash_records(roll)
            .filter(|(entry, _)| deletes(entry.author))
            .map(|(_, trash)| trash)
            .chain(
                self.deletion(roll)
                    .map(|said| said.trash)
                    .filter(|_| self.tombstones_of(roll).next().is_some()),
            )
            .collect();
        let places = 0..u32::try_from(body.files).unwrap_or(u32::MAX);
        let deleted = places.filter(|place| said.iter().any(|trash| trash.covers(*place)));
        deleted
            .filter(|place| self.carriers(roll, *place).iter().all(|(carrier, _)| is_freed(carrier)))
            .collect()
    }

    /// The record that undoes the refusal of a vault's roll, if another studio has accepted that roll.
    pub(crate) fn undoing_refusal(&self, roll: &RollId) -> Option<Trash> {
        let says = |entry: &Entry, stands| entry.body == Body::Packed(Packed { roll: *roll, stands });
        let is_refusal = |trash: &Entry| {
            self.get(&Key::Packed(*roll, trash.author))
                .is_some_and(|word| says(word, false) && word.hlc >= trash.hlc)
        };
        self.trash_entry(roll).filter(|last| is_refusal(last) && self.replaced(roll).is_none())?;
        let mut words = self.range(Key::Packed(*roll, LOW_NODE)..=Key::Packed(*roll, HIGH_NODE));
        if !words.any(|(_, word)| says(word, true)) {
            return None;
        }
        let is_there = |roll: &RollId| self.has_enough_on(roll, |_| true);
        if !is_there(roll) && !self.descendants(roll).any(is_there) {
            return None;
        }
        let deletions = self.trash_records(roll).filter(|(entry, _)| !is_refusal(entry));
        let before = deletions.max_by_key(|(entry, _)| entry.rank()).map(|(_, trash)| trash.clone());
        Some(before.unwrap_or(Trash::new(*roll, false, BTreeSet::new())))
    }

    /// Each studio's last trash record of `roll`.
    pub(super) fn trash_records(&self, roll: &RollId) -> impl Iterator<Item = (&Entry, &Trash)> {
        self.range(Key::Trash(*roll, LOW_NODE)..=Key::Trash(*roll, HIGH_NODE)).filter_map(|(_, entry)| {
            match &entry.body {
                Body::Trash(trash) => Some((entry, trash)),
                _ => None,
            }
        })
    }
}
