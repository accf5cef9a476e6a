//! A card cannot edit: other bytes under a known name are another reading of the file, and never replace a sound one.

use safelight_proto::catalog::Entry;

use super::decide::is_frame;
use super::endings::split;
use super::shelf::{Arrival, File, Shelf};
use super::traits::Traits;

/// FAT and exFAT keep local time, so a card's dates shift by multiples of this with the time zone.
const ZONE_STEP_NS: u64 = 15 * 60 * 1_000_000_000;
const MAX_ZONE_SHIFT_NS: u64 = 26 * 4 * ZONE_STEP_NS;

/// How a file from a card relates to a sound one that the shoot got earlier under the same path and date.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mismatch {
    /// The file may be the copy in the camera's other slot, which can differ in its metadata.
    OtherCopy,
    /// Both are readings of one file, so one of them is wrong.
    OtherReading,
}

impl Shelf {
    /// Compares a file from a card with the shoot's earlier files. The entry needs no capture time.
    pub fn mismatch(&self, entry: &Entry) -> Option<Mismatch> {
        let path = entry.path_bytes();
        let files = self.candidates(split(path).0).filter_map(|stem| self.holder(stem, path));
        let versions = files.flat_map(|file| &file.versions).filter(|version| !version.is_hidden);
        let earlier =
            versions.take_while(|version| version.hash != entry.hash).map(|version| &version.traits);
        let compare = |old: &Traits| {
            let is_same_source = old.source == entry.details.source && old.modified_ns == entry.modified_ns;
            if is_same_source || old.head == entry.head {
                Some(Mismatch::OtherReading)
            } else {
                (old.bytes == entry.bytes).then_some(Mismatch::OtherCopy)
            }
        };
        // A reading that is longer than an earlier one completes it.
        earlier
            .filter(|old| !old.is_edit && !old.is_damaged && old.bytes >= entry.bytes)
            .filter(|old| is_same_date(old.modified_ns, entry.modified_ns))
            .filter_map(compare)
            .max()
    }
}

impl File {
    /// Whether an arrival with new content has to be a file of its own, so that this one keeps its name and its working copies.
    pub(super) fn is_protected_from(&self, arrival: &Arrival<'_>) -> bool {
        let new = &arrival.traits;
        if !new.is_from_card {
            return new.is_damaged && new.bytes == 0 && !new.is_edit;
        }
        let readings = || self.versions.iter().map(|version| &version.traits).filter(|old| !old.is_edit);
        let has_kept_date =
            new.modified_ns.is_some() && readings().any(|old| old.modified_ns == new.modified_ns);
        if !is_frame(&self.name) {
            // Cameras rewrite the indexes of a video card, whose files must keep their names.
            return has_kept_date && !arrival.is_explicit;
        }
        // People also import folders in which they work. There a save gives the file a new date.
        let was_saved = !has_kept_date && readings().any(|old| old.source == new.source);
        new.is_damaged || !(was_saved || self.latest().traits.is_damaged)
    }

    /// Whether an arrival is a sound reading of the very file whose latest reading is damaged.
    pub(super) fn is_repaired_by(&self, arrival: &Arrival<'_>) -> bool {
        let before = self.versions.iter().rfind(|version| version.hash != arrival.hash);
        let new = &arrival.traits;
        before.map(|version| &version.traits).is_some_and(|old| {
            new.is_from_card
                && !new.is_damaged
                && old.is_damaged
                && !old.is_edit
                && old.is_same_capture(new) != Some(false)
                && is_same_date(old.modified_ns, new.modified_ns)
        })
    }
}

/// Whether two modification times are equal but for a change of time zone.
fn is_same_date(one: Option<i64>, other: Option<i64>) -> bool {
    let shift = one.zip(other).map(|(one, other)| one.abs_diff(other));
    shift.is_some_and(|shift| shift <= MAX_ZONE_SHIFT_NS && shift.is_multiple_of(ZONE_STEP_NS))
}
