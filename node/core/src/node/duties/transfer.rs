//! Shards on their way: what this node's volumes are to hold and do not hold yet, and who has it.
//!
//! Holders pull. The layout is the wish, the puller's holding is the receipt, and the stager frees what it staged once
//! that receipt is believed. So there is no transfer to lose: after any crash the same wish stands.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::vocabulary::Urgency;

use crate::event::{Effect, PullError, Shard, Want};
use crate::node::state::{Context, State};
use crate::time::Now;

mod refusal;
mod staging;
mod start;
mod wants;

use self::refusal::Refusals;
use self::staging::review_staging;
use self::start::holders_to_ask;
use self::wants::{Source, Waits, Wants};

/// A failed pull is tried again after this long, milliseconds, doubled with every failure.
const RETRY_MS: u64 = 1_000;
const MAX_RETRY_MS: u64 = 60_000;
const OFF_HOURS_RETRY_MS: u64 = 5_000;
const FEEDER_RETRY_MS: u64 = 30_000;
const VOLUME_RETRY_MS: u64 = 15_000;

#[derive(Debug, Default)]
pub(crate) struct Transfer {
    wants: Wants,
    refusals: Refusals,
    /// Until when shards are pulled even if they could be made here, steady milliseconds.
    distrusted_until: BTreeMap<Urgency, u64>,
    /// Since when shards have been waiting to be made here.
    queued_since: BTreeMap<Urgency, u64>,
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
            let extras = cx.extras(&roll);
            let beyond = extras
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
        for want in Vec::from_iter(self.wants.of_roll(roll).filter(|want| !wanted.contains(want))) {
            self.give_up(cx, want);
        }
        let mut rank = None;
        for want in wanted {
            self.wants.renew(want, *rank.get_or_insert_with(|| cx.rank(&roll)));
            if self.has_better_way(cx, &want) {
                cx.emit(Effect::StopPull(want));
            }
        }
        review_staging(cx, roll);
    }

    fn give_up(&mut self, cx: &mut Context<Self>, want: Want) {
        match self.wants.lane(&want) {
            // It still tells how it ends.
            Some((_, Source::Holder(_))) => cx.emit(Effect::StopPull(want)),
            _ => self.forget_parts(cx, &want),
        }
        self.wants.remove(&want);
    }

    /// Whether a shard that is being pulled has become more urgent, or has been carried to this site.
    fn has_better_way(&self, state: &State, want: &Want) -> bool {
        let (Some((urgency, Source::Holder(from))), Some(history)) =
            (self.wants.lane(want), self.wants.history(want))
        else {
            return false;
        };
        let holders = holders_to_ask(state, want, history);
        history.rank.urgency < urgency
            || !holders.is_empty()
                && holders.iter().all(|(distance, node)| !distance.is_far() && *node != from)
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
            Err(error) => self.failed(cx, want, error),
        }
    }

    fn failed(&mut self, cx: &mut Context<Self>, want: Want, error: PullError) {
        let (jitter, now) = (cx.random_below(RETRY_MS), cx.now().steady);
        let Some(history) = self.wants.history(&want) else { return self.forget_parts(cx, &want) };
        let (lane, after) = (self.wants.lane(&want), |wait: u64| Waits::Time(now + wait + jitter));
        let nearest = holders_to_ask(cx, &want, history).first().map(|(distance, _)| *distance);
        match error {
            // The late end of a pull that was given up for another way.
            _ if matches!(lane, Some((_, Source::Derived))) => {}
            PullError::Source => self.wants.fail(
                &want,
                nearest,
                after(RETRY_MS.saturating_mul(2 << history.failures.min(5)).min(MAX_RETRY_MS)),
            ),
            PullError::Volume => self.wants.fail(&want, nearest, after(VOLUME_RETRY_MS)),
            PullError::Full => {
                // Its volume says when it may try again.
                self.wants.fail(&want, nearest, after(0));
                if let Some((_, bytes)) = cx.shard_of(&want) {
                    self.found_no_room(cx, want, bytes);
                }
            }
            PullError::Closed => {
                lane.into_iter().for_each(|lane| self.wants.close_lane(lane, now + OFF_HOURS_RETRY_MS));
                self.wants.fail(&want, nearest, Waits::Turn);
            }
            PullError::FeederFirst => self.wants.defer(&want, now, now + FEEDER_RETRY_MS),
            PullError::Stopped => self.wants.wait(&want, after(0)),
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
