//! Files pass from one roll to another when they are moved, packed or relinked. These questions decide when the old one may go.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Roll};

use crate::manifest::{GIVEN_UP, Stage};
use crate::node::state::State;
use crate::node::view::consent::keeps_places;
use crate::place::{RollStanding, evaluate_roll};

impl State {
    /// Whether files that `old` lists are at least as safe when `new` lists them instead.
    pub fn can_take_over(&self, new: &RollId, old: &RollId) -> bool {
        let (Some((new, _)), Some((old, _))) = (self.manifest().roll(new), self.manifest().roll(old)) else {
            return false;
        };
        let mut added = new.references.difference(&old.references).chain([&new.roll]);
        added.all(|roll| self.is_as_safe(roll, old))
    }

    /// Silent drives count here: a laptop on the road must not conclude that `old` has nothing to lose.
    pub(crate) fn is_as_safe(&self, new: &RollId, old: &Roll) -> bool {
        let Some(new) = self.manifest().body(new) else { return false };
        let topology = self.topology_of(|_, info| self.still_exists(&info.volume));
        let rule = self.manifest().rule(Some(old.shoot));
        let [new, old] = [new, old].map(|roll| {
            evaluate_roll(
                &topology,
                &rule,
                &self.view_of(roll, &self.manifest().holdings(&roll.roll), |_| true),
            )
        });
        let is_safe = |roll: &RollStanding| roll.readable && roll.met();
        is_safe(&new) || !is_safe(&old) && keeps_places(&old, &new)
    }

    fn still_exists(&self, volume: &VolumeId) -> bool {
        let known = self.manifest().volume(volume);
        known.is_some_and(|(host, info)| info.absent != GIVEN_UP && !self.manifest().is_lost(&host))
    }

    /// Whether `roll` could not be rebuilt even if every silent drive answered again.
    pub fn is_beyond_repair(&self, roll: &RollId) -> bool {
        !self.manifest().has_enough_on(roll, |volume| self.still_exists(volume))
    }

    /// Whether `roll` was lost with a studio before enough of it had reached the others. Unlike
    /// [`Self::is_beyond_repair`], a thief cannot make this true by declaring vaults or running computers lost.
    pub(crate) fn is_stranded(&self, roll: &RollId) -> bool {
        let is_vault =
            |volume: &VolumeId| self.manifest().host_of(volume).is_none_or(|host| !self.is_studio(&host));
        let is_here = |volume: &VolumeId| self.ledger().contains_key(volume);
        let is_connected = |volume: &VolumeId| {
            self.manifest().host_of(volume).is_some_and(|host| self.connected().contains(&host))
        };
        !self.manifest().has_enough_on(roll, |volume| {
            self.still_exists(volume) || is_vault(volume) || is_here(volume) || is_connected(volume)
        })
    }

    /// The lists that this studio should try to write anew, each with the rolls that it needs and that are beyond repair.
    /// No studio leaves it to another, which may run a version that cannot. Two replacements settle like two packings.
    pub fn broken_lists(&self) -> Vec<(Roll, BTreeSet<RollId>)> {
        let broken = self.manifest().rolls().filter_map(|(roll, _)| {
            if !self.manifest().is_shown(roll) {
                return None;
            }
            let needed = roll.references.iter().chain([&roll.roll]).copied();
            let lost: BTreeSet<RollId> = needed.filter(|roll| self.is_beyond_repair(roll)).collect();
            let lacks_only_its_list = roll.data_bytes == 0
                && !self.is_readable_now(&roll.roll)
                && roll.references.iter().all(|roll| self.is_readable_now(roll));
            let is_due = (!lost.is_empty() || lacks_only_its_list)
                && self.manifest().unaccepted_from(&roll.roll).is_none();
            is_due.then(|| (roll.clone(), lost))
        });
        broken.collect()
    }

    /// A readable roll that was written to replace `roll` and waits for its turn.
    pub fn waiting_replacement(&self, roll: &RollId) -> Option<RollId> {
        let waiting = self.manifest().replacements(roll).filter(|(_, new)| new.stage == Stage::Waiting);
        waiting.map(|(new, _)| *new).find(|new| self.is_readable_now(new))
    }

    /// Whether `body` deletes something, or puts another roll in its place, that can still be rebuilt without `gone`. Then nothing
    /// is lost when it goes with who said it.
    pub fn can_be_undone(&self, body: &Body, gone: &NodeId, strangers: &BTreeSet<NodeId>) -> bool {
        let remains = |roll: &RollId| self.manifest().may_be_rebuilt(roll, gone, strangers);
        let roll = match body {
            Body::Trash(trash) => Some(trash.roll),
            Body::Tombstone(tombstone) => return tombstone.rolls().iter().any(remains),
            Body::Packed(packed) => {
                self.manifest().roll(&packed.roll).and_then(|(roll, _)| self.replaced(roll))
            }
            Body::Roll(roll) => self.replaced(roll),
            _ => None,
        };
        roll.as_ref().is_some_and(remains)
    }

    /// The roll that `roll` was packed from, unless others refer to `roll` by now.
    fn replaced(&self, roll: &Roll) -> Option<RollId> {
        let replaced = roll.replaces.as_ref().map(|replaced| replaced.roll)?;
        self.manifest().referring_to(&roll.roll).next().is_none().then_some(replaced)
    }
}
