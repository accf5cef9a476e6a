//! Caretaking: for every roll one node at a time sees to it that its layout is as good as the volumes allow, and that
//! every shard the layout wants can be had from somewhere.
//!
//! A roll is looked at when something about it changed, and all are when the volumes that stay have changed. Who falls
//! short waits in line, by its rank, and a few are worked on at once.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{CodingId, NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Coding, Layout};

use self::passage::Passage;
use crate::event::{Effect, Made, Remake};
use crate::node::state::{Context, State};
use crate::place::{CodingView, Plan};
use crate::repair::RollCondition;
use crate::repair::{NOWHERE, Repair};

mod economy;
mod line;
mod passage;
mod reroute;

use self::economy::Economy;
use self::line::Line;

const MAX_REMAKES_IN_FLIGHT: usize = 2;
const MAX_PLANS_PER_TICK: usize = 256;

/// After a failed remaking, milliseconds, doubled with every failure.
const RETRY_MS: u64 = 2_000;
const MAX_RETRY_MS: u64 = 600_000;

/// After so many failures a layout is passed over whose coding nobody has enough of.
const MAX_FAILURES: u32 = 3;

/// How long a roll's layout and coding are waited for: records are gossiped one by one, and arrive in any order.
const LAYOUT_GRACE_MS: u64 = 5_000;

const MIN_SCAN_INTERVAL_MS: u64 = 1_000;
const SCAN_INTERVAL_MS_PER_VOLUME: u64 = 10;

/// When nothing is new they are looked for this much more seldom: only time can have changed them.
const QUIET_FACTOR: u64 = 5;

/// Rolls for which nothing could be done are looked at again after this long, milliseconds: by and by room came back.
const RETRY_HOPELESS_MS: u64 = 600_000;

#[derive(Debug, Default)]
pub(crate) struct Repairs {
    /// When the volumes that stay were last looked at, and which version of them it was then.
    looked: Option<(u64, u64)>,
    retry_hopeless_at: u64,
    line: Line,
    /// Rolls in line whose layout or its coding is not known, and until when these are waited for.
    awaited: BTreeMap<RollId, u64>,
    economy: Economy,
    passage: Passage,
    /// Each shard is rerouted to a volume once. If that does not stand, the caretaker decides: two studios that take each
    /// other for lost would answer each other's layouts without end.
    rerouted: BTreeSet<(RollId, CodingId, u8, VolumeId)>,
    /// The nodes that not even the archive waits for.
    long_away: BTreeSet<NodeId>,
    /// Where the literal copies of rolls are or are to be, and what counts of them, when they were last looked at.
    copies: BTreeMap<RollId, (BTreeSet<VolumeId>, Vec<CodingView>)>,
}

impl Repairs {
    pub(crate) fn waiting(&self) -> impl Iterator<Item = &RollId> {
        self.line.iter()
    }

    fn is_busy(&self) -> bool {
        self.line.making() > 0 || self.line.iter().next().is_some()
    }

    /// Whether it is time to look at the volumes that stay. While rolls wait, what another said a moment ago counts: a plan
    /// on yesterday's volumes would take a newcomer for a loss.
    fn should_scan(&self, cx: &Context<Self>) -> bool {
        let (version, now) = (cx.manifest().volumes_version(), cx.now().steady);
        self.looked.is_none_or(|(at, of)| {
            let news = cx.are_volumes_dirty() || of != version;
            let volumes = cx.pool().all().volumes().len() as u64;
            let period = MIN_SCAN_INTERVAL_MS.max(volumes * SCAN_INTERVAL_MS_PER_VOLUME);
            news && self.line.is_ready(now) || now >= at + if news { period } else { QUIET_FACTOR * period }
        })
    }

    /// Puts `roll` in line when this node is its caretaker and something is to be done for it: not where it is `fine`.
    pub(crate) fn review(&mut self, cx: &mut Context<Self>, roll: RollId, fine: bool) {
        let rests = fine || cx.is_dead(&roll) || !cx.is_caretaker(&roll) || !cx.falls_short(&roll);
        if rests || cx.manifest().laid_out(&roll).is_some() {
            self.awaited.remove(&roll);
        } else {
            self.awaited.entry(roll).or_insert(cx.now().steady + LAYOUT_GRACE_MS);
        }
        if rests { self.line.leave(roll) } else { self.line.enter(roll, (cx.rank(&roll), roll)) }
    }

    /// Propagates a change in the literal copies of `roll`. That bears on others of its shoot, on all where it lacks some, and
    /// otherwise on those of which something is staged here.
    pub(crate) fn review_shoot(&mut self, cx: &mut Context<Self>, roll: &RollId, fine: bool) {
        let found = cx.manifest().body(roll).filter(|body| cx.rule_of(body).full);
        let Some(body) = found else { return };
        let Some(condition) = cx.roll_condition(roll, cx.id(), cx.pool()) else { return };
        let copies = (condition.copies(), cx.roll_view(body).codings);
        if self.copies.get(roll) == Some(&copies) {
            return;
        }
        let rolls: BTreeSet<RollId> =
            cx.copied_for(body).iter().flat_map(|(ids, _)| cx.rolls_of_shoot(ids)).collect();

        let others =
            rolls.into_iter().filter(|other| other != roll && (!fine || cx.shards().has_staged(other)));
        let others: Vec<RollId> = others.collect();
        self.copies.insert(*roll, copies);
        cx.mark_dirty(others);
    }

    /// Looks whether the volumes that stay have changed, and works on what waits.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        if self.should_scan(cx) {
            self.looked = Some((cx.now().steady, cx.manifest().volumes_version()));
            if cx.refresh_volumes() {
                self.line.start_over();
                cx.trouble_mut().retain_unmakeable(|roll| self.line.failures(roll) >= MAX_FAILURES);
                return;
            }
        }
        if cx.is_blind() {
            // It has just come up: what it knows may be long out of date.
            return;
        }
        if self.retry_hopeless_at <= cx.now().steady {
            self.retry_hopeless_at = cx.now().steady + RETRY_HOPELESS_MS;
            cx.pool_mut().forget_plans();
            self.line.look_again();
            let long_away = BTreeSet::from_iter(cx.silent().filter(|node| cx.is_long_away(node)));
            if !long_away.is_subset(&self.long_away) {
                cx.mark_dirty(cx.unsettled().cloned().unwrap_or_default());
            }
            self.long_away = long_away;
        }
        for _ in 0..MAX_PLANS_PER_TICK {
            let idle = self.line.making() < MAX_REMAKES_IN_FLIGHT;
            let Some(roll) = self.line.next(cx.now().steady, idle) else { return };
            if let Some(until) = self.awaited.get(&roll).filter(|until| **until > cx.now().steady) {
                self.line.rest(roll, *until);
                continue;
            }
            let unmade = cx.unmade(&roll, cx.pool());
            if unmade.is_empty() {
                self.lay_out(cx, &roll);
            } else if may_remake(cx, &roll) && self.may_make(cx, &roll) {
                self.make_missing(cx, &roll, &unmade);
            }
        }
    }

    fn may_grow(&mut self, state: &State, roll: &RollId) -> bool {
        !state.has_enough(roll, state.id()) && self.may_make(state, roll)
    }

    /// Whether shards of `roll` may be made now. If not, it waits for a free hand; or, outside of hours, for these to begin,
    /// which is news of all rolls.
    fn may_make(&mut self, state: &State, roll: &RollId) -> bool {
        let (idle, within_hours) = (self.line.making() < MAX_REMAKES_IN_FLIGHT, state.may_move(roll));
        if within_hours && !idle {
            self.line.wait_for_a_hand(*roll);
        }
        within_hours && idle
    }

    /// Says a better layout, or has the shards made that it needs first.
    fn lay_out(&mut self, cx: &mut Context<Self>, roll: &RollId) {
        let Some(planned) = cx.plan_by(roll, cx.id()) else { return };
        cx.pool_mut().remember(&planned);
        self.carry_out(cx, &planned.condition, planned.repair);
    }

    fn carry_out(&mut self, cx: &mut Context<Self>, condition: &RollCondition, repair: Repair) {
        let (roll, (on, bytes)) = (&condition.roll, repair.added(condition));
        match repair {
            // Nothing helps as things are.
            Repair::Stays => {}
            Repair::Complete { coding, volumes } => {
                let Some(coding) = cx.manifest().codings(roll).into_values().nth(coding).cloned() else {
                    return;
                };
                if volumes.len() <= coding.shards.len() {
                    cx.pool_mut().take_room(&on, bytes);
                    let layout = Layout { roll: *roll, coding: coding.coding, volumes, levels: false };
                    cx.publish(vec![Body::Layout(layout)]);
                    if cx.manifest().layout_author(roll) != Some(cx.id()) {
                        // Another speaks of the end of all time: no word is later.
                        self.line.rest(*roll, cx.now().steady + MAX_RETRY_MS);
                    }
                } else if self.may_grow(cx, roll) {
                    cx.pool_mut().take_room(&on, bytes);
                    self.grow(cx, &coding, volumes);
                }
            }
            Repair::Recode(plan) if self.may_grow(cx, roll) => self.recode(cx, roll, plan),
            Repair::Recode(_) => {}
        }
    }

    /// Has all shards of `plan` made, for a coding that there is not yet.
    fn recode(&mut self, cx: &mut Context<Self>, roll: &RollId, plan: Plan) {
        cx.pool_mut().take_room(&plan.assignment, plan.shard_bytes);
        let mut random = [0; 32];
        cx.fill_random(&mut random);
        let make = (0u8..).zip(plan.assignment.iter().copied()).collect();
        let (coding, layout) = (CodingId(std::array::from_fn(|at| random[at])), plan.assignment);
        let remake = Remake {
            roll: *roll,
            coding,
            k: plan.k,
            unit: 0,
            known: vec![],
            make,
            layout,
            urgent: false,
            within: None,
        };
        self.start(cx, remake);
    }

    /// Shards of the present layout that nobody has.
    fn make_missing(&mut self, cx: &mut Context<Self>, roll: &RollId, unmade: &[(u8, VolumeId)]) {
        let Some((layout, coding)) = cx.manifest().laid_out(roll) else { return };
        let remake = Remake::of(coding, unmade.to_vec(), layout.volumes.clone());
        self.start(cx, remake);
    }

    /// More shards of a coding than there were.
    fn grow(&mut self, cx: &mut Context<Self>, coding: &Coding, volumes: Vec<VolumeId>) {
        let more = (0u8..).zip(volumes.iter().copied()).skip(coding.shards.len());
        let make = more.filter(|(_, volume)| *volume != NOWHERE).collect();
        self.start(cx, Remake::of(coding, make, volumes));
    }

    fn start(&mut self, cx: &mut Context<Self>, remake: Remake) {
        let remake = Remake { urgent: cx.is_endangered(&remake.roll), ..remake };
        self.line.start(remake.roll);
        cx.emit(Effect::Remake(remake));
    }

    pub(crate) fn remade(&mut self, cx: &mut Context<Self>, roll: RollId, outcome: Result<Made, String>) {
        match outcome {
            Ok(Made { bodies, shards }) => {
                self.line.succeed(roll);
                cx.trouble_mut().retain_unmakeable(|other| *other != roll);
                cx.keep_new(shards, bodies);
            }
            Err(_) => {
                let jitter = cx.random_below(RETRY_MS);
                let failures = self.line.fail(roll);
                if failures >= MAX_FAILURES {
                    cx.trouble_mut().mark_unmakeable(roll);
                }
                let wait = RETRY_MS.saturating_mul(1 << failures.min(10)).min(MAX_RETRY_MS);
                self.line.rest(roll, cx.now().steady + wait + jitter);
            }
        }
        cx.mark_dirty([roll]);
    }
}

/// Whether shards that are gone are made again: of what waits in the inbox only by the vault that took it in.
fn may_remake(state: &State, roll: &RollId) -> bool {
    !state.waits_in_inbox(roll) || state.manifest().taken_in_by(roll) == Some(state.id())
}
