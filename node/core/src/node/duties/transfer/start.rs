//! Begins transfers in their order, each by the way that costs least.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::limit;

use super::Transfer;
use super::wants::{History, NEWS, Source, Waits};
use crate::event::{Distance, Effect, Made, Pull, Remake, Want};
use crate::node::state::{Context, State};

/// Wants that are looked at in one step, so that many that must wait do not slow down all else.
const MAX_LOOKS: usize = 64;
const NO_ROOM_RETRY_MS: u64 = 5_000;
/// A shard that waits for other pulls of its roll checks this often whether they have failed.
const ENOUGH_COMING_RETRY_MS: u64 = 1_000;
/// A shard waits so long for another node to get its roll first. That node may be slow on purpose.
const MAX_DEFERRAL_MS: u64 = 12 * 3_600_000;
/// After making shards has failed, nothing of that urgency is made for so long.
const DISTRUST_MS: u64 = 600_000;
/// Feeders that had a queue for so long are the bottleneck, and further copies come from their first holder.
const CONGESTED_AFTER_MS: u64 = 3_600_000;

impl Transfer {
    /// Starts transfers, as many as may be under way.
    pub(crate) fn start_due(&mut self, cx: &mut Context<Self>) {
        for _ in 0..MAX_LOOKS {
            let Some((want, history)) = self.wants.next(cx.now().steady) else {
                return self
                    .queued_since
                    .retain(|urgency, _| self.wants.has_queue((*urgency, Source::Derived)));
            };
            let waits = self.start(cx, want, history).unwrap_or(NEWS);
            self.wants.wait(&want, waits);
        }
    }

    /// Returns what `want` waits for next, unless that is news. The beginning of this node's hours is news of all rolls.
    fn start(&mut self, cx: &mut Context<Self>, want: Want, history: History) -> Option<Waits> {
        let (now, urgency) = (cx.now().steady, history.rank.urgency);
        let ((hash, bytes), mut holders) = (cx.shard_of(&want)?, holders_to_ask(cx, &want, history));
        if !cx.may_move(&want.roll) {
            holders.retain(|(_, node)| *node == cx.id());
        }
        let (nearest, _) = *holders.first()?;
        let may_derive = self.distrusted_until.get(&urgency).is_none_or(|until| *until <= now)
            && !self.refusals.contains_key(&want.volume)
            && cx.carried_to(&want.volume).is_none();
        if may_derive && let Some(waits) = self.derive(cx, want, history, nearest) {
            return Some(waits);
        }
        if may_derive && nearest.is_far() && self.has_enough_coming(cx, want) {
            return Some(Waits::NewsUntil(now + ENOUGH_COMING_RETRY_MS));
        }
        let lane = |(_, node): &(Distance, NodeId)| (urgency, Source::Holder(*node));
        let mut free = Vec::from_iter(holders.iter().filter(|holder| self.wants.is_free(lane(holder))));
        // The least busy; after a failure the next of them, and so on.
        free.sort_by_key(|holder| self.wants.on(lane(holder)).count());
        let Some(&(distance, from)) = history.failures.checked_rem(free.len()).map(|turn| free[turn]) else {
            return Some(Waits::Lanes(holders.iter().map(lane).collect()));
        };
        if self.waits_for_room(&want, bytes, cx.now()) {
            return Some(Waits::Time(now + NO_ROOM_RETRY_MS));
        }
        let mut feeders = Vec::new();
        if may_derive && history.deferred_since.is_none_or(|since| now < since + MAX_DEFERRAL_MS) {
            let (layout, coding) = cx.manifest().laid_out(&want.roll)?;
            let wanted = (self.wants.of_roll(want.roll).count(), coding.k);
            feeders = cx.viewpoint(cx.id()).feeders(&layout.volumes, wanted, distance);
            feeders.truncate(limit::FEEDERS);
        }
        let urgent = cx.is_endangered(&want.roll);
        cx.emit(Effect::Pull(Pull { want, hash, bytes, from, urgent, urgency, feeders }));
        Some(Waits::End((urgency, Source::Holder(from))))
    }

    /// Has `want` and the others of its roll made here, if that spares the line of a `holder` so far away.
    fn derive(
        &mut self,
        cx: &mut Context<Self>,
        want: Want,
        history: History,
        holder: Distance,
    ) -> Option<Waits> {
        let (roll, now, lane) = (want.roll, cx.now().steady, (history.rank.urgency, Source::Derived));
        let coding = cx.manifest().coding(&roll, &want.coding).filter(|_| holder.is_far())?;
        let (view, mut indexes) = (cx.viewpoint(cx.id()), BTreeSet::new());
        let idle = self
            .wants
            .of_roll(roll)
            .filter(|other| self.wants.lane(other).is_none() && cx.carried_to(&other.volume).is_none());
        let mut batch =
            Vec::from_iter([want].into_iter().chain(idle).filter(|other| indexes.insert(other.index)));
        batch.truncate(view.made_at_once(batch.len()));
        let held = cx.manifest().holdings(&roll);
        let recipe = view.recipe(&roll, &held, (batch.len(), coding.k), holder, |volume| {
            cx.can_give(&roll, volume) && cx.volume_counts(volume)
        })?;
        if self.deriving(roll).next().is_some() {
            return Some(NEWS);
        }
        if !self.wants.is_free(lane) {
            let is_congested = now >= *self.queued_since.entry(lane.0).or_insert(now) + CONGESTED_AFTER_MS;
            let is_first_copy = recipe.farthest.is_far() && cx.shards().of_roll(&roll).next().is_none();
            return (!(is_congested && is_first_copy) || holder == Distance::Bucket)
                .then(|| Waits::Lanes(vec![lane]));
        }
        let remake =
            Remake::of(coding, batch.iter().map(|want| (want.index, want.volume)).collect(), Vec::new());
        let remake = Remake { urgent: cx.is_endangered(&roll), within: Some(recipe.farthest), ..remake };
        batch.iter().for_each(|want| self.wants.wait(want, Waits::End(lane)));
        cx.emit(Effect::Remake(remake));
        Some(Waits::End(lane))
    }

    /// Whether this node can make `want` itself once its running pulls of that roll end. Pulling it as well would download
    /// more than the roll's size. A bucket's node cannot read its own shards for free, so it never waits.
    fn has_enough_coming(&self, state: &State, want: Want) -> bool {
        let is_pulled = |other: &Want| matches!(self.wants.lane(other), Some((_, Source::Holder(_))));
        let pulled =
            self.wants.of_roll(want.roll).filter(|other| other.coding == want.coding).filter(is_pulled);
        let mut indexes = BTreeSet::from_iter(pulled.map(|other| other.index));
        if indexes.is_empty() || state.computer_of(state.id()) != state.id() {
            return false;
        }
        let held = state.shards().of_roll(&want.roll).filter(|(_, shard)| shard.coding == want.coding);
        indexes.extend(held.map(|(_, shard)| shard.index));
        state
            .manifest()
            .coding(&want.roll, &want.coding)
            .is_some_and(|coding| indexes.len() >= coding.k.into())
    }

    fn deriving(&self, roll: RollId) -> impl Iterator<Item = Want> {
        self.wants.of_roll(roll).filter(|want| matches!(self.wants.lane(want), Some((_, Source::Derived))))
    }

    pub(crate) fn derived(&mut self, cx: &mut Context<Self>, roll: RollId, outcome: Result<Made, String>) {
        let shards = outcome.map(|made| made.shards).unwrap_or_default();
        for want in Vec::from_iter(self.wants.of_roll(roll)) {
            match self.wants.lane(&want) {
                Some((_, Source::Holder(_))) => continue,
                Some((urgency, Source::Derived)) if shards.is_empty() && cx.may_move(&roll) => {
                    self.distrusted_until.insert(urgency, cx.now().steady + DISTRUST_MS);
                }
                Some((_, Source::Derived)) => {
                    // A shard is staged on another volume when its own is full. Making it again would end the same.
                    let staged =
                        shards.iter().find(|(on, shard)| shard.index == want.index && *on != want.volume);
                    if let Some((_, shard)) = staged {
                        self.found_no_room(cx, want, shard.bytes);
                    }
                }
                None => {}
            }
            self.wants.wait(&want, Waits::Turn);
        }
        // An earlier pull may have brought a part of them.
        shards.iter().for_each(|(volume, shard)| cx.emit(Effect::Forget(*volume, shard.hash)));
        cx.keep_new(shards, Vec::new());
    }
}

/// The nodes that can give a wanted shard now, the nearest first. Farther ones join in only after the nearer ones have failed.
pub(super) fn holders_to_ask(state: &State, want: &Want, history: History) -> Vec<(Distance, NodeId)> {
    let (holdings, view) = (state.manifest().holdings(&want.roll), state.viewpoint(state.id()));
    let holders = holdings.get(&want.coding).into_iter().flatten().filter(|(volume, indexes)| {
        **volume != want.volume && indexes.contains(&want.index) && state.can_give(&want.roll, volume)
    });
    let all = BTreeSet::from_iter(holders.filter_map(|(volume, _)| view.locate(volume)));
    let failures = history.failures_with(all.first().map(|(distance, _)| *distance));
    let farthest = all.iter().nth(failures).map_or(Distance::Bucket, |(distance, _)| *distance);
    all.into_iter().filter(|(distance, _)| *distance <= farthest).collect()
}
