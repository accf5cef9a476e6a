//! Frees deleted rolls after their quarantine, counted in this node's own running time.
//!
//! Nobody is asked. A roll goes from this node's volumes when all of this holds, in the very step that gives it up: it is
//! deleted ([`Manifest::dead`](crate::manifest::Manifest::dead)), no roll that stands refers to it, it has been so for
//! the whole quarantine without a break, the brake does not hold, and this node has heard of the others since it started
//! (one of them may know that it was taken back). Only time in which the node ran counts: a machine that was off for a
//! month comes back with its trash as full as it was.
//!
//! The one exception is what this node's own ingest abandoned. It knows first-hand that no file can come back from that.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RollId, VolumeId};

use crate::event::{Effect, Memory, Shard, Want};
use crate::node::facts::memory::DAY_MS;
use crate::node::state::{Context, State};

/// The running time is saved with the presence. While it matters for a short quarantine, also so many times in that.
const SAVES_PER_QUARANTINE: u64 = 10;
const MIN_SAVE_INTERVAL_MS: u64 = 60_000;

pub const MAX_DROPS_PER_STEP: usize = 64;

/// Gives the further effects for rolls of which no shard is left here.
type OnFreed<'a> = &'a mut dyn FnMut(&State, &BTreeSet<RollId>) -> Vec<Effect>;

#[derive(Debug, Default)]
pub(crate) struct Trash {
    /// Rolls that may go and of which nothing is left here.
    freed: BTreeSet<RollId>,
    /// Files on open volumes that the ledger does not count.
    strays: BTreeMap<VolumeId, BTreeSet<Hash>>,
    /// See [`Event::Abandoned`](crate::event::Event::Abandoned).
    abandoned: BTreeSet<RollId>,
}

impl Trash {
    /// Forgets that `roll` was freed: shards of it may have arrived.
    pub(crate) fn review(&mut self, roll: &RollId) {
        self.freed.remove(roll);
    }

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

    pub(crate) fn close(&mut self, volume: &VolumeId) {
        self.strays.remove(volume);
    }

    /// Whether files of `roll` that the ledger does not count wait to be removed.
    pub(crate) fn has_strays(&self, state: &State, roll: &RollId) -> bool {
        self.strays.values().filter(|strays| !strays.is_empty()).any(|strays| {
            state
                .manifest()
                .codings(roll)
                .values()
                .flat_map(|coding| &coding.shards)
                .any(|hash| strays.contains(hash))
        })
    }

    /// Frees this node's shards of abandoned rolls. Every tick repeats it, because a volume may open later.
    pub(crate) fn abandon(&mut self, cx: &mut Context<Self>, rolls: Vec<RollId>) {
        self.abandoned.extend(rolls);
        let manifest = cx.manifest();
        self.abandoned.retain(|roll| {
            manifest.body(roll).is_some_and(|body| manifest.is_trashed(body))
                && manifest.referring_to(roll).next().is_none()
        });
        let ours = self.abandoned.iter().flat_map(|roll| cx.shards().of_roll(roll));
        let dropped: Vec<_> = ours.map(|(volume, shard)| (volume, *shard)).collect();
        cx.give_up(dropped.clone());
        dropped.into_iter().for_each(|(volume, shard)| cx.emit(Effect::Unlink(volume, shard.hash)));
    }

    /// Counts the running time and frees the rolls that are due.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>, on_freed: OnFreed) {
        cx.advance_time();
        let memory = cx.memory();
        let span = cx.settings().quarantine.max(DAY_MS);
        let recent = |since: &u64| memory.running.saturating_sub(*since) <= span;
        let Memory { dead, surplus, met, sparse, .. } = memory;
        let hidden = sparse.values().map(|(_, since)| since);
        let matters = !surplus.is_empty() || dead.values().chain(met.values()).chain(hidden).any(recent);
        let keep_every = (cx.settings().quarantine / SAVES_PER_QUARANTINE).max(MIN_SAVE_INTERVAL_MS);
        if cx.persisted().unsaved_time() >= keep_every && matters {
            cx.save_time();
            cx.check_brake();
        }
        self.abandon(cx, Vec::new());
        self.free(cx, on_freed);
    }

    /// Gives up what is due, a bounded number of shards at a time. What may go was found out in this very step.
    fn free(&mut self, cx: &mut Context<Self>, on_freed: OnFreed) {
        let due = self.due(cx);
        // Who was shut out may be let in again: a thief at a studio can shut out anybody's vault.
        if due.is_empty() || !cx.belongs() || !cx.has_heard_enough() {
            return;
        }
        cx.check_brake();
        if cx.memory().brake.held.is_some() {
            return;
        }
        let mut dropped: Vec<(VolumeId, Shard)> = Vec::new();
        for roll in &due {
            let ours = cx.shards().of_roll(roll).take(MAX_DROPS_PER_STEP - dropped.len());
            dropped.extend(ours.map(|(volume, shard)| (volume, *shard)));
        }
        let mut gone: Vec<(VolumeId, Hash)> = dropped.iter().map(|(v, shard)| (*v, shard.hash)).collect();
        let all = gone.len() < MAX_DROPS_PER_STEP;
        if all {
            gone.extend(self.strays_of(cx, &due));
            self.freed.extend(due.iter().copied());
        }
        cx.give_up(dropped);
        if all {
            on_freed(cx, &due).into_iter().for_each(|effect| cx.emit(effect));
        }
        gone.into_iter().for_each(|(volume, hash)| cx.emit(Effect::Unlink(volume, hash)));
    }

    /// Rolls whose quarantine is over and of which something may be left here.
    fn due(&self, state: &State) -> BTreeSet<RollId> {
        let is_needed = |roll| {
            is_still_referenced(state, roll)
                || state.manifest().undoing_refusal(roll).is_some()
                || state.manifest().merging_trash(roll).is_some()
        };
        let over = state.memory().dead.keys().filter(|roll| state.time_left(roll) == Some(0));
        over.filter(|roll| !self.freed.contains(roll) && !is_needed(*roll)).copied().collect()
    }

    /// Files of `due` rolls that a crash left on the volumes after the ledger had given them up.
    fn strays_of(&mut self, state: &State, due: &BTreeSet<RollId>) -> Vec<(VolumeId, Hash)> {
        let mut found = Vec::new();
        if self.strays.values().all(BTreeSet::is_empty) {
            return found;
        }
        for roll in due {
            for hash in state.manifest().codings(roll).values().flat_map(|coding| &coding.shards) {
                for (volume, strays) in &mut self.strays {
                    let counted =
                        !state.shards().is_open(volume) || state.shards().get(volume, hash).is_some();
                    if strays.remove(hash) && !counted {
                        found.push((*volume, *hash));
                    }
                }
            }
        }
        found
    }
}

/// Whether a dead roll has to stay: a standing list still points into a roll that it was packed from, and that one is
/// less safe by now.
fn is_still_referenced(state: &State, roll: &RollId) -> bool {
    let manifest = state.manifest();
    let (Some(relative), Some((roll, _))) = (manifest.relative(roll), manifest.roll(roll)) else {
        return false;
    };
    let is_needed = |old: &&RollId| manifest.referring_to(old).any(|list| !manifest.is_trashed(list));
    relative.ancestors.iter().filter(is_needed).any(|old| !state.is_as_safe(old, roll))
}

#[cfg(test)]
mod tests;
