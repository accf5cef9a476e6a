//! Literal copies of one roll, brought to the volumes on which its shoot has them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::Rule;

use super::plan::{NOWHERE, Repair, RollCondition, Stock, lacks_what_was_paid_for, wish_view};
use crate::place::{
    LossRates, MAX_N, Plan, Reached, RollView, Topology, Whole, evaluate, literal_copies, shard_room,
    yearly_loss,
};

impl RollCondition {
    /// The coding whose every shard is a whole copy, where there is one: that of the layout, else the one with most copies.
    fn copied(&self) -> Option<usize> {
        let whole = (0..self.codings.len()).filter(|at| self.codings[*at].k == 1);
        whole.min_by_key(|at| (self.laid_out != Some(*at), Reverse(on(&self.codings[*at]).len()), *at))
    }

    /// The volumes on which the layout wants a whole copy; where it wants none, those that hold one.
    fn wanted_copies(&self) -> Vec<VolumeId> {
        let laid_out =
            self.copied().filter(|at| self.laid_out == Some(*at)).map(|at| &self.codings[at].wanted);
        match laid_out {
            Some(wanted) => wanted.iter().copied().filter(|volume| *volume != NOWHERE).collect(),
            None => self.copies().into_iter().collect(),
        }
    }

    /// The volumes that hold a whole copy, or are to.
    pub fn copies(&self) -> BTreeSet<VolumeId> {
        self.copied().map(|at| on(&self.codings[at])).unwrap_or_default()
    }
}

/// Whether a shoot has the literal copies that `rule` asks for, once all that is wanted has come.
pub fn has_copies(topology: &Topology, rule: &Rule, shoot: &[RollCondition]) -> bool {
    let views: Vec<RollView> = shoot.iter().map(wish_view).collect();
    evaluate(topology, rule, &views).met()
}

/// The volumes that the roll `at` of a shoot belongs on: where it is wanted now, if that will do, else where all of the shoot
/// finds room; nothing where it does not. All who plan a roll of a shoot look at all of its rolls, and so come to the same.
pub fn copies_in(
    topology: &Topology,
    rule: &Rule,
    shoot: &[RollCondition],
    at: usize,
) -> Option<Vec<VolumeId>> {
    let condition = shoot.get(at)?;
    if !lacks_what_was_paid_for(topology, rule, condition) && has_copies(topology, rule, shoot) {
        return Some(condition.wanted_copies());
    }
    let whole =
        |condition: &RollCondition| Whole { sealed_len: condition.sealed_len, on: condition.copies() };
    let rolls: Vec<Whole> = shoot.iter().map(whole).collect();
    literal_copies(topology, rule, &rolls)?.into_iter().nth(at)
}

fn on(stock: &Stock) -> BTreeSet<VolumeId> {
    let wanted = stock.wanted.iter().filter(|volume| **volume != NOWHERE);
    stock.held.iter().flatten().chain(wanted).copied().collect()
}

/// Plans a repair that brings a copy of the roll to each of `volumes`, and wants none elsewhere; nothing where that takes shards that may not
/// be made. What is there stays, what is on its way arrives, and copies that are elsewhere are brought before new ones are made.
pub fn copies_on(
    topology: &Topology,
    rates: &LossRates,
    condition: &RollCondition,
    volumes: &[VolumeId],
) -> Option<Repair> {
    let Some(coding) = condition.copied() else {
        let made = condition.may_recode.then(|| Plan {
            k: 1,
            n: volumes.len() as u8,
            assignment: volumes.to_vec(),
            meets: true,
            reached: Reached { copies: volumes.len() as u8, media: 1, offsite: 0 },
            yearly_loss: yearly_loss(topology, rates, 1, volumes),
            shard_bytes: shard_room(condition.sealed_len, 1),
        });
        return made.map(Repair::Recode);
    };
    let stock = &condition.codings[coding];
    let mut layout = vec![NOWHERE; stock.held.len()];
    let mut left: BTreeSet<VolumeId> = volumes.iter().copied().collect();
    let wanted = |at: usize| stock.wanted.get(at).copied().unwrap_or(NOWHERE);
    for (at, place) in layout.iter_mut().enumerate() {
        let there = stock.held[at].iter().filter(|volume| left.contains(volume));
        if let Some(volume) = there.min_by_key(|volume| (**volume != wanted(at), **volume)).copied() {
            left.remove(&volume);
            *place = volume;
        }
    }
    for (at, place) in layout.iter_mut().enumerate() {
        if *place == NOWHERE && left.remove(&wanted(at)) {
            *place = wanted(at);
        }
    }
    let mut spare: Vec<usize> = (0..layout.len()).filter(|at| layout[*at] == NOWHERE).collect();
    spare.sort_by_key(|at| stock.held[*at].is_empty());
    let mut spare = spare.into_iter();
    for volume in left {
        match spare.next() {
            Some(at) => layout[at] = volume,
            None if stock.may_grow && layout.len() < usize::from(MAX_N) => layout.push(volume),
            None => return None,
        }
    }
    let same = condition.laid_out == Some(coding)
        && (0..layout.len().max(stock.wanted.len()))
            .all(|at| layout.get(at).copied().unwrap_or(NOWHERE) == wanted(at));
    Some(if same { Repair::Stays } else { Repair::Complete { coding, volumes: layout } })
}
