//! State that survives a restart beside the records. Each change is written in the same step.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::vocabulary::Rule;

use crate::event::{Brake, Heard, MassDeletion, Measure, Memory, Step, Write};

pub(crate) const DAY_MS: u64 = 24 * 3_600_000;

/// Owner of the [`Memory`]. Times are milliseconds of running time, unless said otherwise.
#[derive(Debug, Default)]
pub(crate) struct Persisted {
    memory: Memory,
    /// The running time as last written.
    saved: u64,
    /// The running time when the node started.
    started: u64,
    /// The steady clock when the running time was last counted.
    counted: Option<u64>,
    /// Dead bytes of the sparse rolls. Not written: the shell measures them again.
    measured: BTreeMap<RollId, Measure>,
}

impl Persisted {
    pub(crate) fn restore(&mut self, memory: Memory) {
        (self.saved, self.started) = (memory.running, memory.running);
        self.memory = memory;
    }

    pub(crate) fn memory(&self) -> &Memory {
        &self.memory
    }

    pub(crate) fn uptime(&self) -> u64 {
        self.memory.running - self.started
    }

    pub(crate) fn unsaved_time(&self) -> u64 {
        self.memory.running - self.saved
    }

    /// Adds the steady time since the last call, up to `longest_gap`.
    pub(crate) fn count_time(&mut self, now: u64, longest_gap: u64) {
        let since = self.counted.replace(now).unwrap_or(now);
        self.memory.running += now.saturating_sub(since).min(longest_gap);
    }

    pub(crate) fn save_time(&mut self, step: &mut Step) {
        self.saved = self.memory.running;
        step.writes.push(Write::Running(self.saved));
    }

    pub(crate) fn engage_brake(&mut self, mass: MassDeletion, step: &mut Step) {
        self.memory.brake.held = Some(mass);
        step.writes.push(Write::Brake(self.memory.brake));
    }

    pub(crate) fn release_brake(&mut self, step: &mut Step) {
        // Time moves on, so that no millisecond is both before and after the release.
        self.memory.running += 1;
        self.memory.brake = Brake { held: None, released: self.memory.running };
        step.writes.push(Write::Brake(self.memory.brake));
        self.save_time(step);
    }

    /// Replaces the set of dead rolls. Returns those that changed, and whether any died. A roll that is deleted again starts
    /// its quarantine over.
    pub(crate) fn set_dead(&mut self, dead: &BTreeSet<RollId>, step: &mut Step) -> (Vec<RollId>, bool) {
        let known: BTreeSet<RollId> = self.memory.dead.keys().copied().collect();
        let mut changed = Vec::new();
        for roll in known.difference(dead) {
            self.memory.dead.remove(roll);
            step.writes.push(Write::Dead(*roll, None));
            changed.push(*roll);
        }
        for roll in dead.difference(&known) {
            self.memory.dead.insert(*roll, self.memory.running);
            step.writes.push(Write::Dead(*roll, Some(self.memory.running)));
            changed.push(*roll);
        }
        (changed, !dead.is_subset(&known))
    }

    /// Replaces the set of partly deleted rolls. A roll whose mark changed starts its quarantine over.
    pub(crate) fn set_sparse(&mut self, mut marks: BTreeMap<RollId, Hash>, step: &mut Step) {
        let Memory { sparse, running, .. } = &mut self.memory;
        for (roll, _) in sparse.extract_if(.., |roll, _| !marks.contains_key(roll)) {
            step.writes.push(Write::Sparse(roll, None));
        }
        marks.retain(|roll, mark| sparse.get(roll).is_none_or(|(known, _)| known != mark));
        for (roll, mark) in &marks {
            sparse.insert(*roll, (*mark, *running));
            step.writes.push(Write::Sparse(*roll, Some((*mark, *running))));
        }
        if !marks.is_empty() {
            self.save_time(step);
        }
    }

    pub(crate) fn measure(&self, roll: &RollId, mark: &Hash) -> Option<Measure> {
        self.measured.get(roll).filter(|measure| measure.mark == *mark).copied()
    }

    pub(crate) fn set_measure(&mut self, roll: RollId, measure: Measure) {
        self.measured.retain(|roll, _| self.memory.sparse.contains_key(roll));
        self.measured.insert(roll, measure);
    }

    pub(crate) fn set_former_rule(&mut self, shoot: Option<ShootId>, rule: Rule, step: &mut Step) {
        self.memory.former_rules.insert(shoot, (rule, self.memory.running));
        step.writes.push(Write::FormerRule(shoot, rule, self.memory.running));
        self.save_time(step);
    }

    pub(crate) fn set_surplus(&mut self, place: (VolumeId, Hash), surplus: bool, step: &mut Step) {
        let since = surplus.then_some(self.memory.running);
        set(&mut self.memory.surplus, place, since);
        step.writes.push(Write::Surplus(place.0, place.1, since));
    }

    pub(crate) fn set_weakened(&mut self, roll: RollId, weakened: bool, step: &mut Step) {
        let since = weakened.then_some(self.memory.running);
        set(&mut self.memory.weakened, roll, since);
        step.writes.push(Write::Weakened(roll, since));
        self.save_time(step);
    }

    /// Promises to keep `shards` for `span`, unless they are promised for `enough` already. Forgets expired promises.
    pub(crate) fn promise(&mut self, shards: &[(VolumeId, Hash)], span: u64, enough: u64, step: &mut Step) {
        let Memory { promised, running, .. } = &mut self.memory;
        for ((volume, hash), _) in promised.extract_if(.., |_, until| until <= running) {
            step.writes.push(Write::Promise(volume, hash, None));
        }
        for place in shards {
            if promised.get(place).is_none_or(|until| *until < *running + enough) {
                promised.insert(*place, *running + span);
                step.writes.push(Write::Promise(place.0, place.1, Some(*running + span)));
            }
        }
    }

    /// Notes when a member first appeared in the records.
    pub(crate) fn meet(&mut self, node: NodeId, step: &mut Step) {
        if !self.memory.met.contains_key(&node) {
            self.memory.met.insert(node, self.memory.running);
            step.writes.push(Write::Met(node, self.memory.running));
        }
    }

    pub(crate) fn set_heard(&mut self, peer: NodeId, near: bool, wall: u64, step: &mut Step) {
        let heard = Heard { running: self.memory.running, wall, near };
        self.memory.heard.insert(peer, heard);
        step.writes.push(Write::Heard(peer, heard));
    }
}

fn set<K: Ord>(map: &mut BTreeMap<K, u64>, key: K, value: Option<u64>) {
    _ = match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}
