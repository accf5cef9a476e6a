//! Rolls that carry on the files of several small ones.
//!
//! Such a roll shows nothing until a studio gives it its turn, and deletes the small ones in the same step. To quarantine and
//! brake these are deleted like any others, since nobody but a studio can see what the new roll has in it.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Packed, Roll};
use safelight_proto::vocabulary::Role;

use super::Manifest;

impl Manifest {
    /// The rolls that join others, by a studio's word.
    pub fn joins(&self) -> impl Iterator<Item = &Roll> {
        self.index.joining.iter().filter_map(|id| self.body(id)).filter(|roll| self.is_join(roll))
    }

    fn is_join(&self, roll: &Roll) -> bool {
        !roll.joins.is_empty()
            && self.roll(&roll.roll).is_some_and(|(_, author)| self.was(&author, Role::Studio))
    }

    /// Whether `roll` joins others and never had its turn.
    pub fn awaits_turn(&self, roll: &Roll) -> bool {
        let turn = Body::Packed(Packed { roll: roll.roll, stands: true });
        self.is_join(roll) && self.packed_entry(&roll.roll).is_none_or(|said| said.body != turn)
    }

    /// The rolls that are deleted though no file went with them: others carry their files on, or they never showed any. Should the
    /// roll that joined them be lost, they are in the trash like others, and can be taken back.
    pub fn joined_away(&self) -> BTreeSet<RollId> {
        let is_gone = |id: &RollId| self.body(id).is_some_and(|roll| self.is_trashed(roll));
        let mut away = BTreeSet::new();
        for roll in self.joins() {
            if self.awaits_turn(roll) {
                away.extend(Some(roll.roll).filter(is_gone));
            } else if self.is_trashed(roll)
                || self.has_enough_on(&roll.roll, |volume| {
                    self.host_of(volume).is_some_and(|host| !self.is_lost(&host))
                })
            {
                away.extend(roll.joins.iter().copied().filter(is_gone));
            }
        }
        away
    }
}
