//! Rolls of which much is dead, and what is to be said of those that replace them.

use std::collections::BTreeSet;

use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::limit::PACKED_FILES;
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;

use crate::event::Measure;
use crate::manifest::Stage;
use crate::node::state::State;
use crate::place::{Topology, evaluate_roll, meets};

/// A roll is packed anew when more than this part of its bytes is dead, percent.
const DEAD_PERCENT: u64 = 30;

/// How it stands with the packing of a roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Packing {
    /// This node is to do it now.
    Due,
    /// Another studio is to do it.
    By(NodeId),
    /// The new roll is there, and does not meet its rule yet.
    Spreading(RollId),
    /// The deletion can be undone for so long of this node's running time, milliseconds.
    Quarantine(u64),
    /// The roll does not meet its rule itself: repair comes first.
    Repair,
    /// With it more would be gone within a day than the brake lets pass.
    Brake,
    /// No studio within reach has the room.
    Room,
    /// Outside the transfer hours.
    Hours,
    /// This node has not heard of the others since it started.
    Silence,
}

/// A roll of which much is dead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sparse {
    pub roll: RollId,
    pub measure: Measure,
    pub packing: Packing,
}

impl State {
    /// Rolls of which this node does not know how much is dead, with the places that they do not show.
    pub fn unmeasured(&self) -> Vec<(Roll, BTreeSet<u32>, Hash)> {
        let sparse = self.memory().sparse.iter();
        let unknown = sparse.filter(|(roll, (mark, _))| self.persisted().measure(roll, mark).is_none());
        let told = unknown.filter_map(|(roll, (mark, _))| {
            let roll = self.manifest().body(roll)?;
            Some((roll.clone(), self.manifest().hidden(roll), *mark))
        });
        told.collect()
    }

    /// The rolls of which much is dead, and what becomes of them; none that others refer to, for what they show is not
    /// all there is to them.
    pub fn sparse(&self) -> Vec<Sparse> {
        let mut found = Vec::new();
        let sparse = self.memory().sparse.iter();
        let measured = sparse
            .filter_map(|(roll, (mark, since))| Some((roll, self.persisted().measure(roll, mark)?, *since)));
        let dead: Vec<_> = measured.filter(|(_, measure, _)| is_much(measure)).collect();
        if dead.is_empty() {
            return found;
        }
        let (topology, referred) = (self.topology(), self.manifest().referred());
        for (id, measure, since) in dead.into_iter().filter(|(roll, ..)| !referred.contains(*roll)) {
            let Some(roll) = self.manifest().body(id) else { continue };
            if roll.files <= PACKED_FILES as u64 {
                let packing = self.packing(roll, Some(since), &topology);
                found.push(Sparse { roll: *id, measure, packing });
            }
        }
        found
    }

    /// The rolls that only others' references keep from being packed or freed, each with the bytes that this would free, and with those
    /// others. Once these are packed with a copy of what they need, the roll is let go. Only what this node can pack now is given.
    pub fn pinned(&self) -> Vec<(RollId, u64, Vec<Roll>)> {
        let (manifest, topology) = (self.manifest(), self.topology());
        let freed = |roll: &Roll| match self.memory().sparse.get(&roll.roll) {
            Some((mark, since)) => {
                let is_over = since + self.settings().quarantine <= self.memory().running;
                self.persisted()
                    .measure(&roll.roll, mark)
                    .filter(|measure| is_over && is_much(measure))
                    .map(|measure| measure.dead)
            }
            None => Some(roll.data_bytes).filter(|_| roll.files > 0 && manifest.is_trashed(roll)),
        };
        let pinned = manifest.referred().into_iter().filter_map(|id| {
            let freed = freed(manifest.body(&id)?)?;
            let others: Vec<Roll> =
                manifest.referring_to(&id).filter(|other| !manifest.is_trashed(other)).cloned().collect();
            Some((id, freed, others))
        });
        // A list without bytes of its own is a move, which needs whole files.
        let may_copy = |other: &Roll| {
            other.data_bytes > 0
                && manifest.is_shown(other)
                && self.is_trusted(&other.roll)
                && self.awaited(&other.roll, &topology).is_none()
        };
        pinned.filter(|(.., others)| others.iter().all(may_copy)).collect()
    }

    /// Whether this node may pack `roll` now, however little of it is dead.
    pub fn may_pack(&self, roll: &Roll) -> bool {
        self.packing(roll, None, &self.topology()) == Packing::Due && self.is_gentle(&[roll.roll])
    }

    /// The roll that this node is to pack now, and the places that it leaves out: the one with most to win, none of `skip`.
    pub fn pack_due(&self, skip: &BTreeSet<RollId>) -> Option<(Roll, BTreeSet<u32>)> {
        let due = self.sparse().into_iter();
        let due = due.filter(|sparse| sparse.packing == Packing::Due && !skip.contains(&sparse.roll));
        let most = due.max_by_key(|sparse| (sparse.measure.dead, sparse.roll))?;
        let roll = self.manifest().body(&most.roll)?;
        Some((roll.clone(), self.manifest().hidden(roll)))
    }

    /// Whether a roll that was made to replace `roll` is still of use.
    pub fn may_replace(&self, roll: &RollId) -> bool {
        let shown = self.manifest().roll(roll).is_some_and(|(roll, _)| self.manifest().is_shown(roll));
        shown && self.awaited(roll, &self.topology()).is_none()
    }

    fn packing(&self, roll: &Roll, since: Option<u64>, topology: &Topology) -> Packing {
        if let Some(awaited) = self.awaited(&roll.roll, topology) {
            return Packing::Spreading(awaited);
        }
        let left = since
            .map_or(0, |since| (since + self.settings().quarantine).saturating_sub(self.memory().running));
        let laid_out = self.manifest().laid_out(&roll.roll);
        let room = laid_out
            .map_or(0, |(layout, coding)| coding.shard_bytes.saturating_mul(layout.volumes.len() as u64));
        match self.packer(&roll.roll, room) {
            _ if left > 0 => Packing::Quarantine(left),
            _ if self.is_blind() => Packing::Silence,
            _ if !self.meets(&roll.roll, topology) => Packing::Repair,
            _ if self.would_brake(&[roll.roll]) => Packing::Brake,
            None => Packing::Room,
            Some(other) if other != self.id() => Packing::By(other),
            Some(_) if !self.settings().within_hours => Packing::Hours,
            Some(_) => Packing::Due,
        }
    }

    /// A roll that was made to replace `roll`, waits for its turn, and can be read.
    fn awaited(&self, roll: &RollId, topology: &Topology) -> Option<RollId> {
        let mut waiting = self.manifest().replacements(roll).filter(|(_, new)| new.stage == Stage::Waiting);
        waiting.find(|(new, _)| self.is_readable(new, topology)).map(|(new, _)| *new)
    }

    /// Whether `roll` meets its rule by what is held.
    pub(crate) fn meets(&self, roll: &RollId, topology: &Topology) -> bool {
        self.manifest()
            .body(roll)
            .is_some_and(|roll| meets(topology, &self.rule_of(roll), &self.roll_view(roll)))
    }

    pub(crate) fn is_readable(&self, roll: &RollId, topology: &Topology) -> bool {
        let view = self.manifest().body(roll).map(|roll| self.roll_view(roll));
        view.is_some_and(|view| evaluate_roll(topology, &Rule::default(), &view).readable)
    }
}

fn is_much(measure: &Measure) -> bool {
    u128::from(measure.dead) * 100 > u128::from(measure.of) * u128::from(DEAD_PERCENT)
}
