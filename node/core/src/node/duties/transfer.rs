//! Shards on their way: what this node's volumes are to hold and do not hold yet, and who has it.
//!
//! Holders pull. The layout is the wish, the puller's holding is the receipt, and the stager frees what it staged once
//! that receipt is believed. So there is no transfer to lose: after any crash the same wish stands.

use std::collections::BTreeSet;

use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};

use crate::event::{Effect, PullError, Shard, Want};
use crate::node::state::{Context, State};
use crate::time::Now;

mod refusal;
mod staging;
mod wants;

use self::refusal::Refusals;
use self::staging::review_staging;
use self::wants::Wants;

/// Wants that are looked at in one step, so that many that must wait do not slow down all else.
const MAX_LOOKS: usize = 64;

/// A failed pull is tried again after this long, milliseconds, doubled with every failure.
const RETRY_MS: u64 = 1_000;
const MAX_RETRY_MS: u64 = 60_000;
const OFF_HOURS_RETRY_MS: u64 = 5_000;
const NO_ROOM_RETRY_MS: u64 = 5_000;
const VOLUME_RETRY_MS: u64 = 15_000;

#[derive(Debug, Default)]
pub(crate) struct Transfer {
    wants: Wants,
    refusals: Refusals,
}

impl Transfer {
    pub(crate) fn wants(&self) -> impl Iterator<Item = &Want> {
        self.wants.iter()
    }

    pub(crate) fn is_wanted(&self, state: &State, volume: &VolumeId, hash: &Hash) -> bool {
        let on_volume = self.wants.iter().filter(|want| want.volume == *volume);
        on_volume.filter_map(|want| state.shard_of(want)).any(|(of, _)| of == *hash)
    }

    /// Schedules a retry of the pulls from a peer that disconnected.
    pub(crate) fn part(&mut self, peer: &NodeId, now: Now) {
        self.wants.part(peer, now.steady + RETRY_MS);
    }

    /// Which of this node's open volumes are to hold a shard of `roll` that they lack. One that is staged where it is
    /// wanted by now is there to stay. Of a roll that may go nothing more is brought, and nothing to a leaving volume.
    pub(crate) fn review(&mut self, cx: &mut Context<Self>, roll: RollId) {
        let (mut wanted, mut staged) = (BTreeSet::new(), Vec::new());
        let laid_out = cx.manifest().laid_out(&roll);
        if let Some((layout, coding)) = laid_out.filter(|_| !cx.is_dead(&roll)) {
            let whole = cx.whole_copy(&roll);
            let beyond = whole
                .iter()
                .map(|want| (want.index, (&want.volume, &coding.shards[usize::from(want.index)])));
            for (index, (volume, hash)) in
                (0u8..).zip(layout.volumes.iter().zip(&coding.shards)).chain(beyond)
            {
                match cx.shards().get(volume, hash).copied() {
                    Some(shard) if shard.staged && !staged.contains(&(*volume, shard)) => {
                        staged.push((*volume, shard))
                    }
                    None if cx.shards().is_open(volume)
                        && !cx.is_leaving(volume)
                        && !cx.inbox_stops(&roll, volume) =>
                    {
                        wanted.insert(Want { volume: *volume, roll, coding: layout.coding, index });
                    }
                    _ => {}
                }
            }
        }
        staged.into_iter().for_each(|(volume, shard)| cx.unstage(volume, shard));
        for want in self.wants.set(roll, &wanted) {
            self.forget_parts(cx, &want);
        }
        review_staging(cx, roll);
    }

    pub(crate) fn close(&mut self, volume: &VolumeId) {
        self.refusals.remove(volume);
        self.wants.close(volume);
    }

    pub(crate) fn pulled(&mut self, cx: &mut Context<Self>, want: Want, outcome: Result<(), PullError>) {
        match outcome {
            Ok(()) => {
                self.wants.remove(&want);
                if let Some((hash, bytes)) = cx.shard_of(&want) {
                    self.found_room(&want.volume, bytes);
                    let Want { volume, roll, coding, index } = want;
                    let shard = Shard { hash, bytes, roll, coding, index, staged: false };
                    cx.keep(volume, shard);
                }
            }
            Err(error) => {
                let jitter = cx.random_below(RETRY_MS);
                if !self.wants.has(&want) {
                    self.forget_parts(cx, &want);
                    return;
                }
                let backoff =
                    RETRY_MS.saturating_mul(2 << self.wants.failures(&want).min(5)).min(MAX_RETRY_MS);
                let wait = match error {
                    PullError::Source => backoff,
                    PullError::Volume => VOLUME_RETRY_MS,
                    // Its volume says when it may try again.
                    PullError::Full => 0,
                };
                self.wants.fail(&want, cx.now().steady + wait + jitter);
                if let (PullError::Full, Some((_, bytes))) = (error, cx.shard_of(&want)) {
                    self.found_no_room(cx, want, bytes);
                }
            }
        }
    }

    /// Removes the partial download of an unwanted shard. That of a deleted roll goes with the roll.
    fn forget_parts(&self, cx: &mut Context<Self>, want: &Want) {
        if let Some((hash, _)) = cx.shard_of(want).filter(|_| !cx.is_dead(&want.roll)) {
            cx.emit(Effect::Forget(want.volume, hash));
        }
    }

    /// Counts the wanted shards that cannot be pulled or made from connected peers, and names the members they wait for.
    pub(crate) fn stuck(&self, state: &State) -> (usize, BTreeSet<NodeId>) {
        let missed: Vec<_> = self.wants.iter().filter_map(|want| missed_for(state, want)).collect();
        (missed.len(), missed.into_iter().flatten().collect())
    }

    /// Starts pulls, as many as may be under way.
    pub(crate) fn start_due(&mut self, cx: &mut Context<Self>) {
        for _ in 0..MAX_LOOKS {
            let Some(want) = self.wants.next(cx.now().steady) else { return };
            let Some((hash, bytes)) = cx.shard_of(&want) else {
                self.wants.wait_for(&want, Vec::new());
                continue;
            };
            let holders = holders_near(cx, &want, self.wants.failures(&want));
            let Some(from) = self.source(&want, &holders) else {
                self.wants.wait_for(&want, holders);
                continue;
            };
            if self.waits_for_room(&want, bytes, cx.now()) {
                self.wants.rest(&want, cx.now().steady + NO_ROOM_RETRY_MS);
            } else if from != cx.id() && !cx.may_move(&want.roll) {
                self.wants.rest(&want, cx.now().steady + OFF_HOURS_RETRY_MS);
            } else {
                self.wants.start(&want, from);
                let urgent = cx.is_endangered(&want.roll);
                cx.emit(Effect::Pull { want, hash, bytes, from, urgent });
            }
        }
    }

    /// The least busy of the `holders` that may be asked for one more; after a failure the next of them, and so on.
    fn source(&self, want: &Want, holders: &[NodeId]) -> Option<NodeId> {
        let mut free: Vec<&NodeId> = holders.iter().filter(|node| self.wants.is_free(node)).collect();
        free.sort_by_key(|node| self.wants.pulls_from(node));
        let turn = self.wants.failures(want).checked_rem(free.len())?;
        free.get(turn).map(|node| **node)
    }
}

/// The nodes within reach that hold the wanted shard on another volume. Drives that are away and claims that did not
/// prove true are left out. Downloads from a bucket cost money, so buckets join in only after as many `failures` as there are others.
fn holders_near(state: &State, want: &Want, failures: usize) -> Vec<NodeId> {
    let holdings = state.manifest().holdings(&want.roll);
    let holders = holdings.get(&want.coding).into_iter().flatten().filter(|(volume, indexes)| {
        **volume != want.volume
            && indexes.contains(&want.index)
            && !state.manifest().is_disproved(&want.roll, volume)
    });
    let there = |(volume, _): (&VolumeId, _)| {
        let (host, info) = state.manifest().volume(volume)?;
        (info.absent == 0 && state.is_near(&host)).then_some((info.bucket.is_some(), host))
    };
    let near: BTreeSet<(bool, NodeId)> = holders.filter_map(there).collect();
    let drives = near.iter().filter(|(is_bucket, _)| !is_bucket).count();
    near.into_iter().filter(|(is_bucket, _)| !is_bucket || failures >= drives).map(|(_, host)| host).collect()
}

/// Members out of reach that hold something of what `want` could be made from; nothing when it can be had now.
fn missed_for(state: &State, want: &Want) -> Option<BTreeSet<NodeId>> {
    let host = |volume: &VolumeId| state.manifest().host_of(volume).filter(|host| state.counts(host));
    let (held, mut missed) = (state.manifest().holdings(&want.roll), BTreeSet::new());
    for (coding, held) in &held {
        let mut near: BTreeSet<u8> = BTreeSet::new();
        for (volume, indexes) in held {
            match host(volume) {
                Some(host) if state.is_near(&host) => near.extend(indexes),
                Some(host) => drop(missed.insert(host)),
                None => {}
            }
        }
        let enough = state.manifest().coding(&want.roll, coding).map_or(u8::MAX, |coding| coding.k);
        if near.len() >= usize::from(enough) || (*coding == want.coding && near.contains(&want.index)) {
            return None;
        }
    }
    Some(missed)
}

#[cfg(test)]
mod tests;
