//! Builds the repair planner's input for a roll, and plans its repair on a given pool.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Coding, Layout};
use safelight_proto::vocabulary::{Rule, Urgency};

use crate::manifest::holds;
use crate::node::facts::pool::{Among, Case, Planned, Pool};
use crate::node::state::State;
use crate::node::view::rolls::sealed_len;
use crate::place::{LossRates, Planner, Topology, VolumeView, kept_free, meets};
use crate::repair::{NOWHERE, Repair, RollCondition, Stock, plan, plan_whole, wish_meets};

impl State {
    /// Whether the layout of `roll` meets its `rule` by itself on volumes that stay, and every shard that it wants is
    /// somewhere: the quick answer for almost all rolls, remembered.
    pub(crate) fn is_fine(&self, roll: &RollId, rule: Rule, pool: &mut Pool) -> bool {
        let Some(body) = self.manifest().body(roll) else { return false };
        let Some((layout, coding)) = self.wished(roll) else { return false };
        if !self.unmade(roll, pool).is_empty() || self.waits_for_the_silent(roll, pool) {
            return false;
        }
        if rule.full && !self.recall_literal_copies(body, pool) {
            return false;
        }
        let key = (rule, coding.k, self.attainable(roll, layout, coding, pool, Among::All));
        pool.is_fine(key, |all, (rule, k, volumes)| {
            let wanted = Stock { k: *k, held: vec![], wanted: volumes.clone(), may_grow: false };
            let bare = RollCondition {
                roll: *roll,
                sealed_len: sealed_len(body),
                codings: vec![wanted],
                laid_out: Some(0),
                void: false,
                may_recode: false,
            };
            wish_meets(all, rule, &bare)
        })
    }

    /// The layout of `roll` that repair works for, with its coding. One is passed over when its shards were to be made in
    /// vain, too few of them are anywhere to rebuild the roll, and another coding can: who said it made the coding up.
    pub(crate) fn wished(&self, roll: &RollId) -> Option<(&Layout, &Coding)> {
        let wished = self.manifest().laid_out(roll)?;
        if !self.trouble().is_unmakeable(roll) {
            return Some(wished);
        }
        let holdings = self.manifest().holdings(roll);
        let can = |coding: &Coding| {
            let held = holdings.get(&coding.coding).into_iter().flatten();
            let held = held.filter(|(volume, _)| {
                self.volume_counts(volume) && !self.manifest().is_disproved(roll, volume)
            });
            let indexes: BTreeSet<u8> = held.flat_map(|(_, indexes)| indexes.iter().copied()).collect();
            indexes.len() >= usize::from(coding.k)
        };
        let made_up = !can(wished.1) && self.manifest().codings(roll).into_values().any(can);
        (!made_up).then_some(wished)
    }

    /// The volumes to plan with. A roll that has lost something already and would not survive the next drive does not
    /// wait for those who are away.
    fn among(&self, roll: &RollId, pool: &Pool) -> Among {
        if self.is_endangered_on(roll, pool) { Among::Near } else { Among::All }
    }

    /// Whether a better layout is to be looked for: the present one does not meet the rule, or not until a node is back that
    /// does not answer.
    pub(crate) fn is_short(&self, rule: &Rule, condition: &RollCondition, pool: &Pool) -> bool {
        let roll = &condition.roll;
        let among = self.among(roll, pool);
        let copied = || {
            let body = self.manifest().body(roll);
            !rule.full || body.is_none_or(|body| self.has_literal_copies(body, pool, among))
        };
        let meets = wish_meets(pool.of(among), rule, condition)
            || self.meets_after_seeding(rule, condition, pool.of(among));
        !meets || self.waits_for_the_silent(roll, pool) || !copied()
    }

    /// Whether `roll` falls short of its rule, and something that is wanted on a volume whose node does not answer has not
    /// come there, or is not proven to have. What is safe waits for whoever sleeps, and the archive for a day.
    fn waits_for_the_silent(&self, roll: &RollId, pool: &Pool) -> bool {
        let laid_out = if pool.silent().is_empty() { None } else { self.manifest().laid_out(roll) };
        let Some((layout, _)) = laid_out.filter(|(l, _)| l.volumes.iter().any(|v| pool.silent().contains(v)))
        else {
            return false;
        };
        let holdings = self.manifest().holdings(roll);
        let held = holdings.get(&layout.coding);
        let stands = |index: u8, volume: &VolumeId| {
            holds(held, volume, index) && self.manifest().believed(roll, volume)
        };
        let cannot_wait = |volume: &VolumeId| {
            self.manifest().host_of(volume).is_some_and(|host| self.is_long_away(&host))
                || self.rank(roll).urgency < Urgency::Archive
        };
        (0u8..)
            .zip(&layout.volumes)
            .any(|(at, v)| pool.silent().contains(v) && !stands(at, v) && cannot_wait(v))
            && self.manifest().roll(roll).is_some_and(|(body, _)| {
                let rule = self.rule_of(body);
                !meets(pool.all(), &rule, &self.roll_view(body))
                    || rule.full && !self.literal_copies_are_there(body, pool.all())
            })
    }

    pub(crate) fn is_endangered_on(&self, roll: &RollId, pool: &Pool) -> bool {
        self.has_lost(roll, |volume| pool.all().volume(*volume).is_none())
            && self.is_last_line(roll, pool.all())
    }

    /// Where the shards of a layout are wanted, but for those that are not there and find no room, or nobody who answers.
    fn attainable(
        &self,
        roll: &RollId,
        layout: &Layout,
        coding: &Coding,
        pool: &Pool,
        among: Among,
    ) -> Vec<VolumeId> {
        let mut volumes = layout.volumes.clone();
        let turned_away =
            |volume: &VolumeId| pool.refuses(volume, coding.shard_bytes) || pool.is_silent(volume, among);
        if !volumes.iter().any(turned_away) {
            return volumes;
        }
        let holdings = self.manifest().holdings(roll);
        let held = holdings.get(&coding.coding);
        for (index, volume) in (0u8..).zip(&mut volumes) {
            let there = holds(held, volume, index);
            let there = there && (!pool.is_silent(volume, among) || self.manifest().believed(roll, volume));
            if turned_away(volume) && !there {
                *volume = NOWHERE;
            }
        }
        volumes
    }

    /// Indexes that the layout wants and of which nobody who counts has the shard. One that waits for another volume on a drive
    /// that is unplugged, or may be wiped, is made again, too, if the other drives have enough for that.
    pub(crate) fn unmade(&self, roll: &RollId, pool: &Pool) -> Vec<(u8, VolumeId)> {
        let Some((layout, coding)) = self.wished(roll) else { return vec![] };
        let holdings = self.manifest().holdings(roll);
        let held = holdings.get(&coding.coding);
        // What lies here lies here, whatever others have found.
        let there =
            |volume: &VolumeId| self.shards().is_open(volume) || !self.manifest().is_disproved(roll, volume);
        let is_plugged_in =
            |volume: &VolumeId| self.manifest().volume(volume).is_none_or(|(_, info)| info.absent == 0);
        let (mut is_somewhere, mut is_at_hand) = ([false; 256], [false; 256]);
        for (volume, indexes) in held.into_iter().flatten() {
            if self.volume_counts(volume) && !pool.is_gone(volume) && there(volume) {
                for index in indexes.iter().copied().map(usize::from) {
                    is_somewhere[index] = true;
                    is_at_hand[index] |= is_plugged_in(volume) && !self.may_be_wiped(volume);
                }
            }
        }
        let is_stranded = |index: u8, to: &VolumeId| {
            !is_at_hand[usize::from(index)]
                && is_plugged_in(to)
                && is_at_hand.iter().filter(|is| **is).count() >= usize::from(coding.k)
        };
        let made = usize::from(u8::MAX).min(coding.shards.len());
        let wanted = (0u8..).zip(layout.volumes.iter().copied()).take(made);
        wanted
            .filter(|(index, volume)| {
                (!is_somewhere[usize::from(*index)] || is_stranded(*index, volume))
                    && pool.all().volume(*volume).is_some()
            })
            .collect()
    }

    /// `roll` as the planner of repairs sees it, when `by` sees to it.
    pub(crate) fn roll_condition(&self, roll: &RollId, by: NodeId, pool: &Pool) -> Option<RollCondition> {
        self.roll_condition_among(roll, by, pool, self.among(roll, pool))
    }

    pub(crate) fn roll_condition_among(
        &self,
        roll: &RollId,
        by: NodeId,
        pool: &Pool,
        among: Among,
    ) -> Option<RollCondition> {
        let (body, author) = self.manifest().roll(roll)?;
        let (holdings, layout) = (self.manifest().holdings(roll), self.wished(roll));
        let believed = self.is_studio(&by) || author == by;
        let (codings, volumes) = (self.manifest().codings(roll), pool.of(among));
        let wished = layout.map(|(layout, coding)| self.attainable(roll, layout, coding, pool, among));
        let made_up =
            self.manifest().laid_out(roll).filter(|_| layout.is_none()).map(|(layout, _)| layout.coding);
        let void = made_up.is_some()
            || layout.zip(wished.as_ref()).is_some_and(|((layout, _), wished)| layout.volumes != *wished);
        let stock = |coding: &Coding| {
            if made_up == Some(coding.coding) {
                return Stock { k: coding.k, held: vec![], wanted: vec![], may_grow: false };
            }
            let of_this = layout.filter(|(layout, _)| layout.coding == coding.coding);
            let wanted = of_this.and(wished.clone()).unwrap_or_default();
            let holders = |index: u8| -> BTreeSet<VolumeId> {
                let stays = |volume: &VolumeId| {
                    volumes.volume(*volume).is_some()
                        && !self.manifest().is_disproved(roll, volume)
                        && (!pool.is_silent(volume, among) || self.manifest().believed(roll, volume))
                };
                let held = holdings.get(&coding.coding).into_iter().flatten();
                held.filter(|(volume, held)| held.contains(&index) && stays(volume))
                    .map(|(v, _)| *v)
                    .collect()
            };
            let held = (0u8..).take(coding.shards.len()).map(holders).collect();
            Stock { k: coding.k, held, wanted, may_grow: believed }
        };
        Some(RollCondition {
            roll: *roll,
            sealed_len: sealed_len(body),
            codings: codings.values().map(|coding| stock(coding)).collect(),
            laid_out: layout.and_then(|(layout, _)| codings.keys().position(|id| *id == layout.coding)),
            void,
            may_recode: believed,
        })
    }

    /// What is to be done for `roll` under `rule` when `by` sees to it. One that waits for somebody who does not answer is
    /// laid out on the others, if they can meet the rule.
    pub(crate) fn plan_on(&self, roll: &RollId, rule: Rule, by: NodeId, pool: &Pool) -> Option<Planned> {
        let among = self.among(roll, pool);
        if among != Among::All || !self.waits_for_the_silent(roll, pool) {
            let planned = self.plan_among(roll, rule, by, pool, among)?;
            return Some(self.leaving_room_for_cards(planned, by, pool));
        }
        let first = self.plan_among(roll, rule, by, pool, Among::Answering)?;
        if first.repair != Repair::Stays {
            return Some(first);
        }
        let planned = self.plan_among(roll, rule, by, pool, among)?;
        Some(Planned { no_help_from: first.case, anew: first.anew || planned.anew, ..planned })
    }

    /// Replaces a plan that takes the room which a studio keeps free for cards, if the other volumes can meet the rule. That room
    /// would come back only a quarantine after the shards had been moved on.
    fn leaving_room_for_cards(&self, planned: Planned, by: NodeId, pool: &Pool) -> Planned {
        let Some(case) = &planned.case else { return planned };
        let volumes = pool.of(case.among);
        let kept = self.room_kept_for_cards(volumes, planned.repair.added(&planned.condition));
        if kept.is_empty() {
            return planned;
        }
        let search = |condition: &RollCondition| {
            let nameless = RollCondition { roll: RollId([0; 32]), sealed_len: 0, ..condition.clone() };
            let case = Case { leaves_room_for_cards: true, condition: nameless, ..case.clone() };
            pool.search_once(&case, condition.sealed_len, || {
                let rest = volumes.clone().less_room(&kept);
                let rates = LossRates::default();
                let mut planner = Planner::new(&rest, case.rule, &rates, case.from.as_ref()).strictly();
                plan_whole(&rest, &mut planner, &case.rule, &rates, condition).unwrap_or(Repair::Stays)
            })
        };
        let repair = search(&planned.condition);
        // A vault cannot make further shards. It leaves the roll to the studio if that finds a way.
        let studio_finds_a_way = || {
            let mut studios = kept.keys().filter_map(|id| Some(volumes.volume(*id)?.node));
            let studio = studios.find(|studio| !self.is_studio(&by) && self.is_near(studio))?;
            let condition = self.roll_condition_among(&planned.condition.roll, studio, pool, case.among)?;
            (search(&condition) != Repair::Stays).then_some(())
        };
        if repair == Repair::Stays && studio_finds_a_way().is_none() {
            return planned;
        }
        Planned { repair, case: None, anew: true, ..planned }
    }

    /// The room that studios keep free on each volume. Empty if adding shards of `bytes` to the volumes `onto` leaves that alone.
    fn room_kept_for_cards(
        &self,
        volumes: &Topology,
        (onto, bytes): (Vec<VolumeId>, u64),
    ) -> BTreeMap<VolumeId, u64> {
        let kept = |view: &VolumeView| {
            self.manifest().volume(&view.id).map_or(0, |(_, info)| kept_free(info.capacity))
        };
        let of_node = |node: NodeId| volumes.volumes().iter().filter(move |view| view.node == node);
        let is_crowded = |node: &NodeId| {
            let shards = of_node(*node).map(|view| onto.iter().filter(|id| **id == view.id).count());
            let added = bytes.saturating_mul(shards.sum::<usize>() as u64);
            let free = of_node(*node).map(|view| view.free).fold(0, u64::saturating_add);
            free < of_node(*node).map(kept).fold(added, u64::saturating_add)
        };
        let receivers = BTreeSet::from_iter(onto.iter().filter_map(|id| Some(volumes.volume(*id)?.node)));
        let crowded = receivers.into_iter().filter(|node| self.is_studio(node) && is_crowded(node));
        crowded.flat_map(of_node).map(|view| (view.id, kept(view))).collect()
    }

    /// The same as [`Self::plan_on`] with these volumes, by its own case or by that of one that stood like it.
    fn plan_among(
        &self,
        roll: &RollId,
        rule: Rule,
        by: NodeId,
        pool: &Pool,
        among: Among,
    ) -> Option<Planned> {
        let body = self.manifest().body(roll)?;
        let condition = self.roll_condition_among(roll, by, pool, among)?;
        if rule.full {
            let copies = self.plan_copies(body, &condition, pool, among);
            let strict = (among == Among::Answering).then_some(Repair::Stays);
            if let Some(repair) = copies.or(strict) {
                return Some(Planned { condition, repair, case: None, no_help_from: None, anew: true });
            }
        }
        // Where there is no room for literal copies, the roll is at least to survive what the rule names.
        let rule = Rule { full: false, ..rule };
        let from = self.manifest().members().get(&by).map(|member| member.site.clone());
        let nameless = RollCondition { roll: RollId([0; 32]), sealed_len: 0, ..condition.clone() };
        let case = Case { rule, among, from, condition: nameless, leaves_room_for_cards: false };
        if let Some(repair) = pool.known(&case, &condition) {
            return Some(Planned { condition, repair, case: Some(case), no_help_from: None, anew: false });
        }
        let repair = pool.search_once(&case, condition.sealed_len, || {
            let volumes = pool.of(among);
            let rates = LossRates::default();
            let mut planner = Planner::new(volumes, rule, &rates, case.from.as_ref());
            match among {
                // Less than the rule is no reason to give up a node that will be back.
                Among::Answering => {
                    plan_whole(volumes, &mut planner, &rule, &rates, &condition).unwrap_or(Repair::Stays)
                }
                Among::All | Among::Near => plan(volumes, &mut planner, &rule, &rates, &condition),
            }
        });
        Some(Planned { condition, repair, case: Some(case), no_help_from: None, anew: true })
    }
}
