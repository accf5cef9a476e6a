//! A studio keeps room free for the next cards: it lays its oldest rolls out on other nodes alone, where they are as safe there.
//!
//! An ingest leaves that room alone as long as it can, so this is for drives that filled otherwise. What a roll leaves here goes as
//! surplus does.

use std::collections::BTreeMap;

use safelight_proto::id::RollId;

use super::Repairs;
use crate::node::facts::pool::{Among, Pool};
use crate::node::state::{Context, State};
use crate::place::{LossRates, Planner, Topology, kept_free};
use crate::repair::{Repair, RollCondition, is_as_safe, plan_whole};

const SCAN_INTERVAL_MS: u64 = 10_000;
/// Room is short for so long before anything is moved: a card that passes through shows in it a moment before its shards do.
const SHORT_FOR_MS: u64 = 60_000;
const MAX_PLANS_PER_SCAN: usize = 8;
/// The rolls are gone through again after this.
const RETRY_MS: u64 = 3_600_000;

#[derive(Debug, Default)]
pub(crate) struct Passage {
    look_due: u64,
    short_since: Option<u64>,
    /// The rolls still to look at, the newest first.
    waiting: Vec<RollId>,
    again_at: u64,
    /// The last roll that was moved.
    moving: Option<RollId>,
}

impl Repairs {
    /// Moves one roll off this studio while less than half of the room that it keeps free will be so.
    pub(crate) fn make_way(&mut self, cx: &mut Context<Self>) {
        let now = cx.now().steady;
        if self.passage.look_due > now || !cx.am_studio() {
            return;
        }
        self.passage.look_due = now + SCAN_INTERVAL_MS;
        if !is_short(cx) {
            self.passage = Passage { look_due: self.passage.look_due, ..Passage::default() };
            return;
        }
        let is_due = *self.passage.short_since.get_or_insert(now) + SHORT_FOR_MS <= now;
        let is_moving =
            self.passage.moving.is_some_and(|roll| cx.reservations().awaited_on(&roll).next().is_some());
        if !is_due
            || is_moving
            || self.is_busy()
            || !cx.settings().within_hours
            || cx.is_blind()
            || cx.is_removed()
        {
            return;
        }
        if self.passage.waiting.is_empty() && self.passage.again_at <= now {
            let rolls = cx.ledger().values().flat_map(BTreeMap::values).map(|shard| shard.roll);
            (self.passage.waiting, self.passage.again_at) = (cx.newest_first(rolls), now + RETRY_MS);
        }
        let others = others(cx);
        for _ in 0..MAX_PLANS_PER_SCAN {
            let Some(roll) = self.passage.waiting.pop() else { return };
            let rests =
                !cx.is_dead(&roll) && !cx.reservations().is_moved(&roll) && cx.inbox().get(&roll).is_none();
            if rests
                && cx.check_fine(&roll)
                && let Some((condition, repair)) = plan_on(cx, &roll, &others)
            {
                self.passage.moving = Some(roll);
                return self.carry_out(cx, &condition, repair);
            }
        }
    }
}

fn is_short(state: &State) -> bool {
    let own = state.ledger().keys().filter_map(|id| state.level(state.pool().all().volume(*id)?));
    let (capacity, free) = own.fold((0u64, 0u64), |(capacity, free), (_, level)| {
        (capacity.saturating_add(level.capacity), free.saturating_add(level.free))
    });
    free < kept_free(capacity) / 2
}

/// The volumes of other nodes, with the room that each can give without getting short itself.
fn others(state: &State) -> Pool {
    let all = state.pool().of(Among::Answering).volumes().iter().filter(|view| view.node != state.id());
    let spared =
        all.clone().filter_map(|view| state.level(view)).map(|(id, level)| (id, level.spared())).collect();
    let volumes = Topology::new(all.cloned()).less_room(&spared);
    Pool::new(volumes.clone(), volumes, Default::default(), state.refusing())
}

/// A layout of `roll` on `others` alone that meets the rule and survives all that the present one does.
fn plan_on(state: &State, roll: &RollId, others: &Pool) -> Option<(RollCondition, Repair)> {
    let (rule, rates) = (state.rule_of(state.manifest().body(roll)?), LossRates::default());
    let (layout, coding) = state.manifest().laid_out(roll).filter(|_| !rule.full)?;
    let condition = state.roll_condition_among(roll, state.id(), others, Among::All)?;
    let mut planner = Planner::new(others.all(), rule, &rates, None).strictly();
    let repair = plan_whole(others.all(), &mut planner, &rule, &rates, &condition)?;
    let new = match &repair {
        Repair::Stays => return None,
        Repair::Complete { coding, volumes } => (condition.codings.get(*coding)?.k, volumes.as_slice()),
        Repair::Recode(plan) => (plan.k, plan.assignment.as_slice()),
    };
    is_as_safe(state.pool().all(), &rule, new, (coding.k, &layout.volumes)).then_some((condition, repair))
}
