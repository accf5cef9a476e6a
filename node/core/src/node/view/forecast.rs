//! Forecasts for added, retired or lost volumes, and the repair work that is pending.
//!
//! The answer comes from the planner that repair uses, on the volumes that there would be; nothing is said or moved.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::{Rule, Site};

use crate::manifest::Stage;
use crate::node::facts::pool::Pool;
use crate::node::state::State;
use crate::node::view::survey::Survey;
use crate::place::{LossRates, RollView, Topology, VolumeView, evaluate};
use crate::repair::{Loss, unhealable};

/// A hypothetical change to the volumes. Volumes that are not known are ignored.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WhatIf {
    /// Volumes that there are not yet.
    pub added: Vec<VolumeView>,
    /// Volumes that are gone, with all that is on them.
    pub lost: BTreeSet<VolumeId>,
    /// Volumes that are to be emptied.
    pub leaving: BTreeSet<VolumeId>,
}

/// Why bytes move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    /// A new roll is brought to where it is wanted.
    Spread,
    /// A shard was lost or damaged.
    Remade,
    /// The shard lies on a volume that leaves.
    Moved,
    /// More shards protect the roll better.
    Better,
    /// The roll is coded anew, for other volumes than before.
    Recoded,
    /// The volume that it lies on is nearly full, and another has far more room.
    Levelled,
}

/// A way that bytes go: between two nodes, or from volume to volume of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Route {
    /// The node that sends.
    pub from: NodeId,
    /// The node that takes.
    pub to: NodeId,
    pub why: Why,
}

/// Bytes of a roll that are to go up this node's line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Queued {
    pub roll: RollId,
    pub to: NodeId,
    pub bytes: u64,
}

/// The traffic on one route.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Load {
    /// Rolls that it is about.
    pub rolls: u64,
    /// Shards, those included that are only read to make others.
    pub shards: u64,
    pub bytes: u64,
    by_roll: Vec<(RollId, u64)>,
}

impl Load {
    /// Adds a shard; those of one roll come one after the other.
    pub(crate) fn add(&mut self, bytes: u64, roll: RollId) {
        self.shards += 1;
        self.bytes = self.bytes.saturating_add(bytes);
        match self.by_roll.last_mut() {
            Some((last, sum)) if *last == roll => *sum = sum.saturating_add(bytes),
            _ => self.by_roll.push((roll, bytes)),
        }
        self.rolls = self.by_roll.len() as u64;
    }
}

/// The fault tolerance of all rolls right after the change, before any repair.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Lowest {
    /// Any so many drives may be lost; none where something cannot even be read.
    pub survives_volumes: u32,
    /// Sites of which each alone takes something with it.
    pub fatal_sites: Vec<Site>,
    /// Everything can be read then.
    pub readable: bool,
    /// Files that no shard anywhere brings back.
    pub files_lost: u64,
}

/// The predicted outcome of a [`WhatIf`].
#[derive(Debug, Clone, Default)]
pub struct Forecast {
    /// Each roll as it is now.
    pub before: BTreeMap<RollId, RollView>,
    /// Each roll when all is done.
    pub after: BTreeMap<RollId, RollView>,
    /// The volumes when all is done, with the room that is left.
    pub topology: Topology,
    /// The traffic that it takes, by route.
    pub loads: BTreeMap<Route, Load>,
    /// Rolls that something moves or is made of.
    pub rolls: u64,
    /// The protection on the way; nothing when there are no rolls.
    pub lowest: Option<Lowest>,
    /// Single losses that could not be made up for afterwards.
    pub unhealable: Vec<Loss>,
    /// How often the planner was asked: rolls that stand alike are planned once.
    pub planned: usize,
}

impl State {
    /// Predicts the outcome of `what`.
    pub fn forecast(&self, what: &WhatIf) -> Forecast {
        let counting = self.topology();
        let supposed = counting.volumes().iter().filter(|view| !what.lost.contains(&view.id));
        let supposed: Vec<VolumeView> = supposed.cloned().chain(what.added.iter().cloned()).collect();
        let stays = |view: &&VolumeView| !what.leaving.contains(&view.id) && !self.is_leaving(&view.id);
        let all = Topology::new(supposed.iter().filter(stays).cloned()).less_room(self.reserved_bytes());
        let added = |id: &VolumeId| what.added.iter().any(|view| view.id == *id);
        let near = |view: &&VolumeView| self.is_near(&view.node) || added(&view.id);
        let near = Topology::new(all.volumes().iter().filter(near).cloned());
        let silent = self.silent_volumes(&all).into_iter().filter(|id| !added(id)).collect();
        let pool = Pool::new(all, near, silent, self.refusing()).without(what.lost.clone());
        let mut survey = Survey::new(self, pool, &counting, what);
        let (mut rules, mut before, mut after) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        let (mut right_after, mut waiting) = (Vec::new(), BTreeSet::new());
        for (body, _) in self.manifest().rolls().filter(|(body, _)| !self.is_dead(&body.roll)) {
            let held = self.manifest().holdings(&body.roll);
            let now = self.view_of(body, &held, |volume| counting.volume(*volume).is_some());
            let rule = self.rule_of(body);
            rules.insert(body.roll, rule);
            let wish = survey.look_at(body, rule, &held);
            // What waits for its turn shows nothing: it may be lost, and nobody misses a file.
            if self.manifest().stage(body) == Stage::Waiting {
                waiting.insert(body.roll);
            } else {
                right_after.push(survey.without_what_is_gone(&now, &held));
            }
            after.insert(body.roll, survey.afterwards(body, &held, wish.as_ref()));
            before.insert(body.roll, now);
        }
        for (roll, wish) in survey.relieve() {
            if let Some((body, _)) = self.manifest().roll(&roll) {
                let held = self.manifest().holdings(&roll);
                after.insert(roll, survey.afterwards(body, &held, Some(&wish)));
            }
        }
        let Survey { pool, loads, rolls, planned, .. } = survey;
        let stand = after.iter().filter(|(roll, _)| !waiting.contains(*roll));
        let rated = stand.map(|(roll, view)| (rules.get(roll).copied().unwrap_or_default(), view));
        let unhealable = unhealable(pool.all(), &LossRates::default(), rated);
        let lowest = lowest(&Topology::new(supposed), &right_after);
        Forecast { before, after, topology: pool.all().clone(), loads, rolls, lowest, unhealable, planned }
    }

    /// The pending repair traffic, under way or still to be planned.
    pub fn work(&self) -> BTreeMap<Route, Load> {
        let (new, nothing) = (self.new_pool(), WhatIf::default());
        let is_current = self.pool().is_like(&new);
        let mut survey =
            Survey::new(self, if is_current { self.pool().clone() } else { new }, &self.topology(), &nothing);
        let bodies: Vec<&Roll> =
            match self.unsettled().filter(|_| is_current && !survey.has_pressed_volumes()) {
                Some(rolls) => rolls.iter().filter_map(|roll| self.manifest().body(roll)).collect(),
                None => self.manifest().rolls().map(|(body, _)| body).collect(),
            };
        for body in bodies.into_iter().filter(|body| !self.is_dead(&body.roll)) {
            survey.look_at(body, self.rule_of(body), &self.manifest().holdings(&body.roll));
        }
        survey.relieve();
        survey.loads
    }

    /// What of `work` goes up this node's line, in the order in which it does.
    pub fn queue(&self, work: &BTreeMap<Route, Load>) -> Vec<Queued> {
        let own = work.iter().filter(|(route, _)| route.from == self.id() && self.is_off_site(&route.to));
        let mut queue = Vec::from_iter(own.flat_map(|(route, load)| {
            load.by_roll.iter().map(|&(roll, bytes)| Queued { roll, to: route.to, bytes })
        }));
        queue.sort_by_cached_key(|queued| (self.rank(&queued.roll), queued.roll));
        queue
    }
}

impl Forecast {
    /// The rolls of a shoot before (or `after`); one that is not known counts for nothing.
    pub fn views<'a>(&self, rolls: impl IntoIterator<Item = &'a RollId>, after: bool) -> Vec<RollView> {
        let all = if after { &self.after } else { &self.before };
        let unknown =
            |roll| RollView { roll, sealed_len: 0, files: 0, needs: Vec::new(), codings: Vec::new() };
        rolls.into_iter().map(|roll| all.get(roll).cloned().unwrap_or_else(|| unknown(*roll))).collect()
    }
}

fn lowest(topology: &Topology, rolls: &[RollView]) -> Option<Lowest> {
    let standing = evaluate(topology, &Rule::default(), rolls);
    let fatal = standing.sites.iter().filter(|(_, survives)| !survives).map(|(site, _)| site.clone());
    let lowest = Lowest {
        survives_volumes: standing.copies.survives_volumes,
        fatal_sites: fatal.collect(),
        readable: standing.readable,
        files_lost: standing.files_lost.most,
    };
    (!rolls.is_empty()).then_some(lowest)
}
