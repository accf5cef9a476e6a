//! Rolls are coded anew where drives are getting full and a cheaper code protects them as well: what came in when there were
//! three drives lies there three times, and with a fourth site twice is enough.
//!
//! One roll at a time, the oldest first, by the studio that would pack it. The old shards stay until the new ones have been
//! there for a quarantine, like all that a repair leaves over; but they count as gone from the moment the new layout is said.
//! Each step saves three tenths, and none makes a roll larger, so it ends.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Rule;

use crate::node::duties::repair::Repairs;
use crate::node::facts::pool::Among;
use crate::node::state::Context;
use crate::node::view::rolls::sealed_len;
use crate::place::{LossRates, Plan, Planner};
use crate::repair::{NOWHERE, is_as_safe};

const SCAN_INTERVAL_MS: u64 = 10_000;
const MAX_ROLLS_PER_SCAN: usize = 1_024;
const MAX_PLANS_PER_SCAN: usize = 8;

/// A new code takes no more than so many percent of the room of the old one.
const MAX_PERCENT: u64 = 70;

#[derive(Debug, Default)]
pub(crate) struct Economy {
    look_due: u64,
    /// The volumes that are getting full, and the rolls still to look at for them, the newest first.
    short: BTreeSet<VolumeId>,
    waiting: Vec<RollId>,
    /// Cases for which no cheaper code was found.
    hopeless: BTreeSet<Case>,
}

/// Cache key for a cheaper code: the rule, k, where the shards are wanted, and their length roughly.
type Case = (Rule, u8, Vec<VolumeId>, Option<u32>);

impl Repairs {
    /// Has one roll coded anew where that makes room on a volume that is getting full, when there is nothing better to do.
    pub(crate) fn economise(&mut self, cx: &mut Context<Self>) {
        if self.economy.look_due > cx.now().steady || !cx.am_studio() {
            return;
        }
        self.economy.look_due = cx.now().steady + SCAN_INTERVAL_MS;

        if self.is_busy() || !cx.settings().within_hours || cx.is_blind() || cx.is_removed() {
            return;
        }
        let levels = cx.levels(cx.pool()).into_iter();
        let short: BTreeSet<VolumeId> =
            levels.filter(|(_, level)| level.is_getting_full()).map(|(id, _)| id).collect();
        if short != self.economy.short {
            let rolls = cx.manifest().rolls().map(|(roll, _)| roll.roll);
            let waiting = if short.is_empty() { Vec::new() } else { cx.newest_first(rolls) };
            self.economy = Economy { short, waiting, hopeless: BTreeSet::new(), ..self.economy };
        }
        let mut plans = MAX_PLANS_PER_SCAN;
        for _ in 0..MAX_ROLLS_PER_SCAN {
            let next = if plans == 0 { None } else { self.economy.waiting.pop() };
            let Some(roll) = next else { return };
            if let Some(plan) = self.cheaper(cx, &roll, &mut plans) {
                return self.recode(cx, &roll, plan);
            }
        }
    }

    /// A code that takes far less room for `roll`, which rests, and makes some on the volumes that are short of it.
    fn cheaper(&mut self, cx: &mut Context<Self>, roll: &RollId, plans: &mut usize) -> Option<Plan> {
        let body = cx.manifest().body(roll)?;
        let (layout, coding) = cx.manifest().laid_out(roll)?;
        let (rule, len) = (cx.rule_of(body), sealed_len(body));
        let case = (rule, coding.k, layout.volumes.clone(), coding.shard_bytes.checked_ilog2());
        let economy = &self.economy;
        let concerned = layout.volumes.iter().any(|volume| economy.short.contains(volume));
        let whole = coding.shard_bytes.saturating_mul(layout.volumes.len() as u64);
        // Literal copies are asked for as such. Whoever makes the new shards has room for all of them for a while.
        if rule.full
            || !concerned
            || economy.hopeless.contains(&case)
            || cx.packer(roll, whole) != Some(cx.id())
        {
            return None;
        }
        let waits = cx.reservations().is_moved(roll) || cx.has_enough(roll, cx.id());
        if cx.is_dead(roll) || waits || !cx.check_fine(roll) {
            return None;
        }
        *plans -= 1;
        let volumes = cx.pool().of(Among::Answering);
        let site = cx.manifest().members().get(&cx.id()).map(|member| member.site.clone());
        let rates = LossRates::default();
        let plan = Planner::new(volumes, rule, &rates, site.as_ref()).strictly().plan(len).ok();
        let (layout, coding) = cx.manifest().laid_out(roll)?;
        let is_cheaper = |plan: &Plan| {
            let before = bytes_per_volume(&layout.volumes, coding.shard_bytes);
            let after = bytes_per_volume(&plan.assignment, plan.shard_bytes);
            let all = |of: &BTreeMap<VolumeId, u64>| {
                of.values().fold(0u64, |sum, bytes| sum.saturating_add(*bytes))
            };
            let short = |of: &BTreeMap<VolumeId, u64>| -> u64 {
                self.economy.short.iter().filter_map(|volume| of.get(volume)).sum()
            };
            all(&after).saturating_mul(100) <= all(&before).saturating_mul(MAX_PERCENT)
                && short(&after) < short(&before)
                && is_as_safe(volumes, &rule, (plan.k, &plan.assignment), (coding.k, &layout.volumes))
        };
        let plan = plan.filter(is_cheaper);
        if plan.is_none() {
            self.economy.hopeless.insert(case);
        }
        plan
    }
}

fn bytes_per_volume(volumes: &[VolumeId], bytes: u64) -> BTreeMap<VolumeId, u64> {
    let mut on: BTreeMap<VolumeId, u64> = BTreeMap::new();
    for volume in volumes.iter().filter(|volume| **volume != NOWHERE) {
        let sum = on.entry(*volume).or_default();
        *sum = sum.saturating_add(bytes);
    }
    on
}
