//! Levelling: a volume that is nearly full is relieved by those that have far more room.
//!
//! Each node relieves its own volumes: it knows their room best, and while it is away nothing can be brought from them
//! anyhow. So no two nodes ever move the same shard, and nobody has to be asked. A move is a layout, a wish like any other:
//! the emptier volume pulls, and the shard that is left over goes as surplus does. It counts as gone, and what is wanted
//! somewhere as come, from the moment the layout is said, so that nothing is moved twice for the same room.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::{Body, Layout};
use safelight_proto::vocabulary::Rule;

use crate::node::facts::pool::Among;
use crate::node::state::{Context, State};
use crate::node::view::levels::shift;
use crate::repair::Level;

const SCAN_INTERVAL_MS: u64 = 5_000;

/// A volume is nearly full for so long before anything is moved: what comes and what goes shows in its room only a moment
/// later.
const FULL_FOR_MS: u64 = 15_000;

const MAX_MOVES_IN_FLIGHT: usize = 4;
const MAX_ROLLS_PER_SCAN: usize = 1_024;
const MAX_TRIES_PER_SCAN: usize = 32;

/// A roll that was moved is left alone for so long. Nothing should move it on before; but a volume may announce room that it
/// has not got.
const REST_MS: u64 = 3_600_000;

const RETRY_HOPELESS_MS: u64 = 3_600_000;

#[derive(Debug, Default)]
pub(crate) struct Levelling {
    look_due: u64,
    /// For each of its volumes that is nearly full the rolls to look at, the newest first.
    waiting: BTreeMap<VolumeId, Vec<RollId>>,
    /// Rolls that were moved, and until when they are left alone.
    moved: BTreeMap<RollId, u64>,
    /// Cases for which no move was found with the current `takers`.
    hopeless: BTreeSet<Case>,
    /// How things are: the room of those that could take something over, roughly.
    takers: Vec<(VolumeId, Option<u32>)>,
    anew_due: u64,
}

/// Cache key for moving a shard off a volume: its rough length, and the rest exactly.
type Case = (VolumeId, Rule, u8, Option<u32>, Vec<VolumeId>);

impl Levelling {
    /// Moves a few rolls off this node's volumes that are nearly full, the oldest first, when there is nothing better to do.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        let now = cx.now().steady;
        if self.look_due > now {
            return;
        }
        self.look_due = now + SCAN_INTERVAL_MS;
        let own = cx.ledger().keys().filter_map(|id| cx.level(cx.pool().all().volume(*id)?)).collect();

        cx.trouble_mut().set_levels(&own, now);
        let pressed = cx.trouble().nearly_full().iter();
        let pressed: Vec<_> =
            pressed.filter(|(_, since)| **since + FULL_FOR_MS <= now).map(|(id, _)| *id).collect();
        let waits = !cx.settings().within_hours || cx.is_blind();
        if pressed.is_empty() || waits || cx.is_removed() {
            return;
        }
        self.moved.retain(|_, until| *until > now);
        let moving = self.moved.keys().filter(|roll| is_moving(cx, roll)).count();
        let mut moves = MAX_MOVES_IN_FLIGHT.saturating_sub(moving);
        let mut takers = takers(cx, &pressed);
        self.look_anew(cx, &takers);
        for volume in pressed {
            self.relieve(cx, volume, &mut takers, &mut moves);
        }
    }

    /// Forgets the hopeless cases when the room of other volumes changes, and from time to time.
    fn look_anew(&mut self, state: &State, takers: &BTreeMap<VolumeId, Level>) {
        let pressed = |id: &VolumeId| state.trouble().nearly_full().contains_key(id);
        let others = takers.iter().filter(|(id, _)| !pressed(id));
        let others: Vec<_> = others.map(|(id, level)| (*id, level.free.checked_ilog2())).collect();
        if self.takers != others || self.anew_due <= state.now().steady {
            self.takers = others;
            self.anew_due = state.now().steady + RETRY_HOPELESS_MS;
            self.hopeless.clear();
            self.waiting.clear();
        }
    }

    /// Moves shards off `volume`, roll by roll, as far as may be now.
    fn relieve(
        &mut self,
        cx: &mut Context<Self>,
        volume: VolumeId,
        levels: &mut BTreeMap<VolumeId, Level>,
        moves: &mut usize,
    ) {
        if levels.keys().all(|id| cx.trouble().nearly_full().contains_key(id)) {
            return;
        }
        let rolls = cx.shards().on(&volume).filter(|shard| !shard.staged).map(|shard| shard.roll);
        let mut waiting = self.waiting.remove(&volume).unwrap_or_else(|| cx.newest_first(rolls));
        let mut tries = MAX_TRIES_PER_SCAN;
        for _ in 0..MAX_ROLLS_PER_SCAN {
            let done = levels.get(&volume).is_none_or(|level| level.is_relieved());
            if done || tries == 0 || *moves == 0 {
                break;
            }
            let Some(roll) = waiting.pop() else { break };
            if let Some((to, layout, bytes)) = self.relief_of(cx, &roll, volume, levels, &mut tries) {
                shift(levels, volume, to, bytes);
                *moves -= 1;
                self.moved.insert(roll, cx.now().steady + REST_MS);
                cx.publish(vec![Body::Layout(layout)]);
            }
        }
        self.waiting.insert(volume, waiting);
    }

    /// A layout of `roll` with one shard less on `volume`, where that one goes, and its bytes. Only of a roll that rests
    /// and is fine: nothing of it is on its way, missing, or wanted otherwise.
    fn relief_of(
        &mut self,
        cx: &mut Context<Self>,
        roll: &RollId,
        volume: VolumeId,
        levels: &BTreeMap<VolumeId, Level>,
        tries: &mut usize,
    ) -> Option<(VolumeId, Layout, u64)> {
        let body = cx.manifest().body(roll)?;
        let (layout, coding) = cx.manifest().laid_out(roll)?;
        let rule = cx.rule_of(body);
        let case = (volume, rule, coding.k, coding.shard_bytes.checked_ilog2(), layout.volumes.clone());
        if self.hopeless.contains(&case) || self.moved.contains_key(roll) {
            return None;
        }
        // Where it would go others may not take it yet.
        let comes = cx.reservations().awaited_on(roll).next().is_some() || cx.inbox().get(roll).is_some();
        let rests = !cx.is_dead(roll) && !comes;
        if !rests || !cx.check_fine(roll) {
            return None;
        }
        *tries -= 1;
        let found = cx.relief_on(cx.pool(), levels, rule, roll, volume);
        if found.is_none() {
            self.hopeless.insert(case);
        }
        found
    }
}

/// The volumes to be relieved, and those within reach that something could go to.
fn takers(state: &State, pressed: &[VolumeId]) -> BTreeMap<VolumeId, Level> {
    let (pool, near) = (state.pool(), state.pool().of(Among::Near));
    let may = |id: &VolumeId, level: &Level| {
        near.volume(*id).is_some() && level.could_take(1) && !pool.refuses(id, u64::MAX)
    };
    state.levels(pool).into_iter().filter(|(id, level)| pressed.contains(id) || may(id, level)).collect()
}

/// Whether something of `roll` is still to come to somebody within reach: for others nobody waits.
fn is_moving(state: &State, roll: &RollId) -> bool {
    let volumes = state.reservations().awaited_on(roll);
    volumes.filter_map(|volume| state.manifest().host_of(volume)).any(|host| state.is_near(&host))
}
