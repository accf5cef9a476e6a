//! What is deleted stays here for the quarantine, by this node's own running time, and then its room is freed.
//!
//! Nobody is asked. A roll goes from this node's volumes when all of this holds, in the very step that gives it up: it is
//! deleted ([`Manifest::dead`](crate::manifest::Manifest::dead)), no roll that stands refers to it, it has been so for
//! the whole quarantine without a break, the brake does not hold, and this node has heard of the others since it started
//! (one of them may know that it was taken back). Only time in which the node ran counts: a machine that was off for a
//! month comes back with its trash as full as it was.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RollId, VolumeId};

use crate::event::{Effect, Memory, Shard, Step, Want};
use crate::node::duties::catalogs::Catalogs;
use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;

/// The running time is written down this often while it matters; more often where the quarantine is short, but not more than
/// that.
const KEEP_TIME_EVERY_MS: u64 = 600_000;
const KEEP_TIME_LEAST_MS: u64 = 60_000;

/// Shards that are given up in one step.
pub const MAX_DROPS: usize = 64;

/// What this node is to free, beside what its memory says of deleted rolls.
#[derive(Debug, Default)]
pub(crate) struct Trash {
    /// Rolls that may go and of which nothing is left here.
    freed: BTreeSet<RollId>,
    /// Files on open volumes that the ledger does not count.
    strays: BTreeMap<VolumeId, BTreeSet<Hash>>,
}

impl Trash {
    /// Something may have come of `roll`, here too.
    pub(crate) fn review(&mut self, roll: &RollId) {
        self.freed.remove(roll);
    }

    /// There are files on a volume that the ledger does not count.
    pub(crate) fn unrecorded(&mut self, volume: VolumeId, hashes: Vec<Hash>) {
        self.strays.entry(volume).or_default().extend(hashes);
        self.freed.clear();
    }

    /// Parts of a shard may have come before the bringing of it ended.
    pub(crate) fn leave(&mut self, state: &State, want: &Want) {
        if state.is_dead(&want.roll)
            && let Some((hash, _)) = state.shard_of(want)
        {
            self.unrecorded(want.volume, vec![hash]);
        }
    }

    /// A volume is not open any more.
    pub(crate) fn close(&mut self, volume: &VolumeId) {
        self.strays.remove(volume);
    }

    /// Counts the running time, and gives up what is due.
    pub(crate) fn tick(&mut self, state: &mut State, catalogs: &mut Catalogs, step: &mut Step) {
        state.count_time();
        state.sort_deletions(step);
        let memory = &state.memory;
        let span = state.settings.quarantine.max(DAY_MS);
        let recent = |since: &u64| memory.running.saturating_sub(*since) <= span;
        let Memory { dead, surplus, met, sparse, .. } = memory;
        let hidden = sparse.values().map(|(_, since)| since);
        let matters = !surplus.is_empty() || dead.values().chain(met.values()).chain(hidden).any(recent);
        let keep_every = KEEP_TIME_EVERY_MS.min(state.settings.quarantine / 10).max(KEEP_TIME_LEAST_MS);
        if memory.running >= state.age.kept + keep_every && matters {
            state.keep_time(step);
            state.watch(step);
        }
        self.free(state, catalogs, step);
    }

    /// Gives up what is due, a bounded number of shards at a time. What may go was found out in this very step.
    fn free(&mut self, state: &mut State, catalogs: &mut Catalogs, step: &mut Step) {
        let due = self.due(state);
        // Who was shut out may be let in again: a thief at a studio can shut out anybody's vault.
        if due.is_empty() || !state.belongs() || !state.has_heard_enough() {
            return;
        }
        state.watch(step);
        if state.memory.brake.held.is_some() {
            return;
        }
        let mut dropped: Vec<(VolumeId, Shard)> = Vec::new();
        for roll in &due {
            let ours = state.ledger.of_roll(roll).take(MAX_DROPS - dropped.len());
            dropped.extend(ours.map(|(volume, shard)| (volume, *shard)));
        }
        let mut gone: Vec<(VolumeId, Hash)> = dropped.iter().map(|(v, shard)| (*v, shard.hash)).collect();
        let all = gone.len() < MAX_DROPS;
        if all {
            gone.extend(self.strays_of(state, &due));
            self.freed.extend(due.iter().copied());
        }
        state.give_up(dropped, step);
        if all {
            catalogs.drop_gone(state, &due, step);
        }
        step.effects.extend(gone.into_iter().map(|(volume, hash)| Effect::Unlink(volume, hash)));
    }

    /// Rolls whose quarantine is over and of which something may be left here.
    fn due(&self, state: &State) -> BTreeSet<RollId> {
        let is_needed =
            |roll| state.backs_a_reference(roll) || state.manifest.undoing_refusal(roll).is_some();
        let over = state.memory.dead.keys().filter(|roll| state.time_left(roll) == Some(0));
        over.filter(|roll| !self.freed.contains(roll) && !is_needed(*roll)).copied().collect()
    }

    /// Files of `due` rolls that a crash left on the volumes after the ledger had given them up.
    fn strays_of(&mut self, state: &mut State, due: &BTreeSet<RollId>) -> Vec<(VolumeId, Hash)> {
        let mut found = Vec::new();
        if self.strays.values().all(BTreeSet::is_empty) {
            return found;
        }
        for roll in due {
            for hash in state.manifest.codings(roll).values().flat_map(|coding| &coding.shards) {
                for (volume, strays) in &mut self.strays {
                    let counted = !state.ledger.is_open(volume) || state.ledger.get(volume, hash).is_some();
                    if strays.remove(hash) && !counted {
                        found.push((*volume, *hash));
                    }
                }
            }
        }
        found
    }
}
