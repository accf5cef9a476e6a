//! Plans the repair of one roll.

use std::collections::BTreeSet;

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::Rule;

use super::complete::{TRIES, TRIES_FOR_LESS, complete};
use crate::place::{self, CodingView, Holding, LossRates, Plan, Planner, RollView, Topology, shard_room};

/// Stands in a layout for a shard that is wanted nowhere: no volume has this id.
pub const NOWHERE: VolumeId = VolumeId([0; 16]);

/// One coding of a roll, by what stays of it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stock {
    /// Shards that rebuild the roll.
    pub k: u8,
    /// For each index of the coding: the volumes that stay and hold its shard.
    pub held: Vec<BTreeSet<VolumeId>>,
    /// For each index where it is wanted now, [`NOWHERE`] or beyond the end where it is not.
    pub wanted: Vec<VolumeId>,
    /// Whether shards beyond the last index may be made: their hashes need an author who is believed.
    pub may_grow: bool,
}

impl Stock {
    /// Whether a shard is wanted on a volume that does not stay.
    fn is_short(&self, topology: &Topology) -> bool {
        self.wanted.iter().any(|volume| *volume != NOWHERE && topology.volume(*volume).is_none())
    }
}

/// One roll, as far as its repair is concerned.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RollCondition {
    pub roll: RollId,
    /// Bytes of its sealed stream.
    pub sealed_len: u64,
    /// Its codings. At least one can be read, else nothing helps.
    pub codings: Vec<Stock>,
    /// Which of them its layout is for.
    pub laid_out: Option<usize>,
    /// Some of what its layout wants finds no room there, or none of it can be made: that is left out of
    /// [`Stock::wanted`]. What is left of the layout has to do by itself: what else is held is on its way out.
    pub void: bool,
    /// Whether a new coding may be made.
    pub may_recode: bool,
}

/// The planned repair of a roll.
#[derive(Debug, Clone, PartialEq)]
pub enum Repair {
    /// Its layout is as good as any.
    Stays,
    /// Shards of one of its codings on these volumes, by index.
    Complete {
        /// The coding, by its place in [`RollCondition::codings`].
        coding: usize,
        /// The volume for each index; more of them than before when it grows.
        volumes: Vec<VolumeId>,
    },
    /// Another coding, on other volumes.
    Recode(Plan),
}

impl Repair {
    /// Whether it takes shards that no coding of the roll in `condition` lists yet.
    pub fn makes_new(&self, condition: &RollCondition) -> bool {
        match self {
            Self::Stays => false,
            Self::Complete { coding, volumes } => {
                condition.codings.get(*coding).is_none_or(|stock| volumes.len() > stock.held.len())
            }
            Self::Recode(_) => true,
        }
    }

    /// The volumes that a shard of the roll in `condition` is put on that they do not hold, once for each shard, and the room that one
    /// takes.
    pub fn added(&self, condition: &RollCondition) -> (Vec<VolumeId>, u64) {
        match self {
            Self::Stays => (Vec::new(), 0),
            Self::Complete { coding, volumes } => {
                let Some(stock) = condition.codings.get(*coding) else { return (Vec::new(), 0) };
                let held = |at: usize| stock.held.get(at).is_some_and(|on| on.contains(&volumes[at]));
                let new = (0..volumes.len()).filter(|at| volumes[*at] != NOWHERE && !held(*at));
                (new.map(|at| volumes[at]).collect(), shard_room(condition.sealed_len, stock.k))
            }
            Self::Recode(plan) => (plan.assignment.clone(), shard_room(condition.sealed_len, plan.k)),
        }
    }
}

/// The least that makes the roll meet `rule` on the volumes of `topology`, or comes nearest to it; never a step back.
///
/// Of the ways that meet the rule the one that writes the fewest bytes is taken. Deterministic, so that two caretakers
/// who know the same plan the same. `planner` is for `rule` over `topology`; building one takes longer than asking it.
pub fn plan(
    topology: &Topology,
    planner: &mut Planner,
    rule: &Rule,
    rates: &LossRates,
    condition: &RollCondition,
) -> Repair {
    if let Some(repair) = plan_whole(topology, planner, rule, rates, condition) {
        return repair;
    }
    let fresh = if condition.may_recode { planner.plan(condition.sealed_len).ok() } else { None };
    for less in lesser(rule) {
        if wish_meets(topology, &less, condition) {
            return Repair::Stays;
        }
        if let Some((_, repair)) = by_adding(topology, &less, rates, condition, TRIES_FOR_LESS) {
            return repair;
        }
        let reached = |plan: &Plan| {
            let reached = plan.reached;
            reached.copies >= less.copies && reached.media >= less.media && reached.offsite >= less.offsite
        };
        if let Some(plan) = fresh.clone().filter(reached) {
            return Repair::Recode(plan);
        }
    }
    Repair::Stays
}

/// Like [`plan`], but `None` where the whole rule cannot be met.
pub fn plan_whole(
    topology: &Topology,
    planner: &mut Planner,
    rule: &Rule,
    rates: &LossRates,
    condition: &RollCondition,
) -> Option<Repair> {
    if wish_meets(topology, rule, condition) {
        return Some(Repair::Stays);
    }
    let anew = if condition.may_recode { planner.plan(condition.sealed_len).ok() } else { None };
    let anew = anew.filter(|plan| plan.meets);
    match (by_adding(topology, rule, rates, condition, TRIES), anew) {
        (Some((bytes, _)), Some(plan)) if plan_bytes(&plan) < bytes => Some(Repair::Recode(plan)),
        (Some((_, repair)), _) => Some(repair),
        (None, anew) => anew.map(Repair::Recode),
    }
}

/// Whether the roll meets `rule` with what it has on volumes that stay and what its layout wants there; of a layout that is
/// void in parts, with what is left of it. Where more than the floor was paid for, it must all be there.
pub fn wish_meets(topology: &Topology, rule: &Rule, condition: &RollCondition) -> bool {
    !lacks_what_was_paid_for(topology, rule, condition) && place::meets(topology, rule, &wish_view(condition))
}

/// Whether more than the floor was paid for, and some of it is wanted on a volume that does not stay.
pub(super) fn lacks_what_was_paid_for(topology: &Topology, rule: &Rule, condition: &RollCondition) -> bool {
    let paid_for =
        condition.laid_out.and_then(|at| condition.codings.get(at)).filter(|_| rule.spend.is_some());
    paid_for.is_some_and(|stock| stock.is_short(topology))
}

/// The roll with what it has on volumes that stay and what its layout wants there.
pub(super) fn wish_view(condition: &RollCondition) -> RollView {
    let codings = condition.codings.iter().enumerate().map(|(at, stock)| {
        let wanted = stock.wanted.iter().filter(|_| condition.laid_out == Some(at));
        let held =
            (0u16..).zip(&stock.held).flat_map(|(index, on)| on.iter().map(move |volume| (index, *volume)));
        let held = held.filter(|_| !condition.void);
        view(stock.k, held.chain((0u16..).zip(wanted.copied())))
    });
    let codings = codings.collect();
    RollView { roll: condition.roll, sealed_len: condition.sealed_len, files: 0, needs: Vec::new(), codings }
}

/// The fewest bytes that make a coding meet `rule`. Literal copies are planned as such: what completes a coding knows nothing
/// of them.
fn by_adding(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    condition: &RollCondition,
    tries: usize,
) -> Option<(u64, Repair)> {
    if rule.full {
        return None;
    }
    let ways = condition.codings.iter().enumerate().filter_map(|(coding, stock)| {
        let volumes = complete(topology, rule, rates, condition, stock, tries)?;
        let held = |at: usize| stock.held.get(at).is_some_and(|on| on.contains(&volumes[at]));
        let made = (0..volumes.len()).filter(|at| volumes[*at] != NOWHERE && !held(*at));
        let bytes = made.count() as u64 * shard_room(condition.sealed_len, stock.k);
        Some((bytes, coding, volumes))
    });
    let (bytes, coding, volumes) = ways.min_by_key(|(bytes, coding, _)| (*bytes, *coding))?;
    Some((bytes, Repair::Complete { coding, volumes }))
}

fn plan_bytes(plan: &Plan) -> u64 {
    u64::from(plan.n) * plan.shard_bytes
}

/// Whether these holdings of the roll in `condition` meet the coded clauses.
pub(super) fn meets(
    topology: &Topology,
    rule: &Rule,
    condition: &RollCondition,
    codings: Vec<CodingView>,
) -> bool {
    let view = RollView {
        roll: condition.roll,
        sealed_len: condition.sealed_len,
        files: 0,
        needs: Vec::new(),
        codings,
    };
    place::meets(topology, rule, &view)
}

/// One coding with its shards on these volumes.
pub(super) fn view(k: u8, held: impl Iterator<Item = (u16, VolumeId)>) -> CodingView {
    let somewhere = held.filter(|(_, volume)| *volume != NOWHERE);
    let holdings = somewhere.map(|(index, volume)| Holding { index, volume }).collect();
    CodingView { k, holdings, known_anywhere: 0 }
}

/// Ever less of a rule, as the planner gives it up: off-site last, media first.
fn lesser(rule: &Rule) -> impl Iterator<Item = Rule> + use<> {
    let rule = *rule;
    (0..=rule.offsite).rev().flat_map(move |offsite| {
        (1..=rule.copies).rev().flat_map(move |copies| {
            (1..=rule.media).rev().map(move |media| Rule { copies, media, offsite, ..rule })
        })
    })
}
