//! The storage pool: the volumes that rolls are planned with, and cached plans for them.
//!
//! Repair works on the real pool. A what-if query builds a pool of its own and runs the same functions on it.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, ShootId, VolumeId};
use safelight_proto::vocabulary::{Rule, Site};

use crate::place::{Plan, Topology, VolumeView, shard_room};
use crate::repair::{Repair, RollCondition};

const MAX_CACHED_PLANS: usize = 10_000;

/// A shoot by its first id, and the roll that is to join it.
type Joined = (ShootId, Option<RollId>);

/// A layout as far as its rule cares: the rule, k, and the volume of each shard.
type Shape = (Rule, u8, Vec<VolumeId>);

/// The volumes that stay, and cached planning results for them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Pool {
    all: Topology,
    /// Of these the ones within reach, for rolls that cannot wait for anybody.
    near: Topology,
    /// Volumes that have been out of reach for a while.
    silent: BTreeSet<VolumeId>,
    /// All that stay, with no room on the silent ones. Only made where there are such.
    answering: Topology,
    /// Volumes that turn away shards of so many bytes or more.
    refusing: BTreeMap<VolumeId, u64>,
    /// Volumes that count, as long as they do, and do not stay, with whether each may be wiped already.
    leaving: BTreeMap<VolumeId, bool>,
    /// Volumes that count, and do not in this question. Empty but for questions.
    gone: BTreeSet<VolumeId>,
    /// Layouts that meet a rule by themselves, so that a thousand like rolls are judged once.
    fine: BTreeSet<Shape>,
    /// Whether shoots have their literal copies, once all that is wanted has come.
    copied: BTreeMap<Joined, bool>,
    /// Plans, shared by all rolls of one case.
    plans: BTreeMap<Case, Known>,
    /// Cases and roll sizes for which a search found nothing, on these very volumes with this very room.
    fruitless: RefCell<BTreeSet<(Case, u64)>>,
    /// What the volumes were computed from; `None` once room was taken from them.
    inputs: Option<Inputs>,
}

/// All that a node's pool follows from. Far cheaper to find than the pool, and the same at most ticks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Inputs {
    pub(crate) volumes_version: u64,
    /// In the order of the volumes' ids.
    pub(crate) volumes: Vec<VolumeStatus>,
    pub(crate) reserved: BTreeMap<VolumeId, u64>,
    pub(crate) visited: BTreeMap<NodeId, BTreeSet<Site>>,
}

/// What can change about a volume while the records of volumes and members stay the same.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct VolumeStatus {
    pub(crate) counts: bool,
    pub(crate) is_failing: bool,
    pub(crate) is_stopover: bool,
    pub(crate) is_near: bool,
    pub(crate) is_silent: bool,
}

/// The extent of a change to the volumes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Changed {
    /// Free room at most, and not by much.
    Room,
    /// Which nodes answer.
    Reach,
    /// Which volumes stay, their sites or media, or their room by much.
    Volumes,
}

/// The volumes that one roll is planned with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Among {
    All,
    /// All, but silent volumes take nothing new.
    Answering,
    /// Only volumes of connected nodes; shards on others do not count.
    Near,
}

/// Cached plans for one case.
#[derive(Debug, Clone)]
struct Known {
    /// Nothing helps rolls of so many bytes or more: for them there is no room, or no better place.
    no_help_from: u64,
    /// The repair for smaller rolls.
    helps: Option<Repair>,
}

/// Cache key of a plan: its inputs except for free room and roll size. So rolls of one case are planned once.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Case {
    pub(crate) rule: Rule,
    pub(crate) among: Among,
    /// Where the node stands that would make new shards.
    pub(crate) from: Option<Site>,
    /// Without its name and size.
    pub(crate) condition: RollCondition,
    pub(crate) leaves_room_for_cards: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Planned {
    pub(crate) condition: RollCondition,
    pub(crate) repair: Repair,
    /// Nothing where others of its shoot matter, too.
    pub(crate) case: Option<Case>,
    /// A case that was tried first, in vain.
    pub(crate) no_help_from: Option<Case>,
    /// Computed for this roll, not taken from the cache.
    pub(crate) anew: bool,
}

impl Pool {
    pub(crate) fn new(
        all: Topology,
        near: Topology,
        silent: BTreeSet<VolumeId>,
        refusing: BTreeMap<VolumeId, u64>,
    ) -> Self {
        let no_room = silent.iter().map(|volume| (*volume, u64::MAX)).collect();
        let answering = if silent.is_empty() { Topology::default() } else { all.clone().less_room(&no_room) };
        Self { all, near, silent, answering, refusing, ..Self::default() }
    }

    pub(crate) fn with_leaving(self, leaving: BTreeMap<VolumeId, bool>) -> Self {
        Self { leaving, ..self }
    }

    pub(crate) fn follows_from(&self, inputs: &Inputs) -> bool {
        self.inputs.as_ref() == Some(inputs)
    }

    /// Takes over the volumes of `new`, which follow from `inputs`, keeping the cached results that still hold.
    pub(crate) fn refresh(&mut self, mut new: Self, inputs: Inputs) -> Changed {
        new.inputs = Some(inputs);
        if self.is_like(&new) {
            if self.all.volumes() != new.all.volumes() {
                self.fruitless.get_mut().clear();
            }
            self.all = new.all;
            self.near = new.near;
            self.answering = new.answering;
            self.inputs = new.inputs;
            Changed::Room
        } else if self.has_what_stays_in(&new) {
            *self = Self { fine: std::mem::take(&mut self.fine), ..new };
            Changed::Reach
        } else {
            *self = new;
            Changed::Volumes
        }
    }

    pub(crate) fn all(&self) -> &Topology {
        &self.all
    }

    pub(crate) fn silent(&self) -> &BTreeSet<VolumeId> {
        &self.silent
    }

    pub(crate) fn is_gone(&self, volume: &VolumeId) -> bool {
        self.gone.contains(volume)
    }

    pub(crate) fn refuses(&self, volume: &VolumeId, bytes: u64) -> bool {
        self.refusing.get(volume).is_some_and(|refused| *refused <= bytes)
    }

    /// Whether layouts of `shape` meet their rule. Only a yes from `judge` is cached.
    pub(crate) fn is_fine(&mut self, shape: Shape, judge: impl FnOnce(&Topology, &Shape) -> bool) -> bool {
        self.fine.contains(&shape) || judge(&self.all, &shape) && self.fine.insert(shape)
    }

    /// Whether a shoot has its literal copies. Cached until [`Self::forget_copies`].
    pub(crate) fn has_copies(&mut self, key: Joined, judge: impl FnOnce(&Self) -> bool) -> bool {
        let has = self.copied.get(&key).copied().unwrap_or_else(|| judge(self));
        self.copied.insert(key, has);
        has
    }

    pub(crate) fn forget_copies(&mut self) {
        self.copied.clear();
    }

    /// Whether these are its volumes, at the same places and with about as much room, the same ones turn shards away, and the
    /// same nodes answer.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        self.has_what_stays_in(other) && alike(&self.near, &other.near) && self.silent == other.silent
    }

    /// Like [`Self::is_like`], ignoring which nodes answer.
    fn has_what_stays_in(&self, other: &Self) -> bool {
        alike(&self.all, &other.all) && (&self.refusing, &self.leaving) == (&other.refusing, &other.leaving)
    }

    /// Supposes that the shards on `gone` are lost.
    pub(crate) fn without(self, gone: BTreeSet<VolumeId>) -> Self {
        Self { gone, ..self }
    }

    pub(crate) fn of(&self, among: Among) -> &Topology {
        match among {
            Among::All => &self.all,
            Among::Answering if self.silent.is_empty() => &self.all,
            Among::Answering => &self.answering,
            Among::Near => &self.near,
        }
    }

    /// Whether nothing new is put on `volume` among these, for its node does not answer.
    pub(crate) fn is_silent(&self, volume: &VolumeId, among: Among) -> bool {
        among == Among::Answering && self.silent.contains(volume)
    }

    /// Remembers a plan for rolls that stand like its own.
    pub(crate) fn remember(&mut self, planned: &Planned) {
        let bytes = planned.condition.sealed_len;
        if let Some(case) = &planned.no_help_from {
            self.note(case, bytes, &Repair::Stays);
        }
        if let Some(case) = &planned.case {
            self.note(case, bytes, &planned.repair);
        }
    }

    fn note(&mut self, case: &Case, bytes: u64, repair: &Repair) {
        if self.plans.len() >= MAX_CACHED_PLANS {
            return;
        }
        let known = self.plans.entry(case.clone()).or_insert(Known { no_help_from: u64::MAX, helps: None });
        match repair {
            Repair::Stays => known.no_help_from = known.no_help_from.min(bytes),
            repair => known.helps = Some(repair.clone()),
        }
    }

    /// Looks up the cached repair for a roll of `case`.
    pub(crate) fn known(&self, case: &Case, condition: &RollCondition) -> Option<Repair> {
        let known = self.plans.get(case)?;
        if condition.sealed_len >= known.no_help_from {
            return Some(Repair::Stays);
        }
        let repair = known.helps.as_ref().filter(|repair| self.has_room(condition, repair))?;
        Some(match repair {
            Repair::Recode(plan) => {
                Repair::Recode(Plan { shard_bytes: shard_room(condition.sealed_len, plan.k), ..plan.clone() })
            }
            other => other.clone(),
        })
    }

    /// Runs `search` for a roll of `bytes`, unless it found nothing before and nothing has changed. Such searches are the
    /// dearest, and rolls that cannot be helped are retried for as long as a drive is missing.
    pub(crate) fn search_once(&self, case: &Case, bytes: u64, search: impl FnOnce() -> Repair) -> Repair {
        let key = (case.clone(), bytes);
        if self.fruitless.borrow().contains(&key) {
            return Repair::Stays;
        }
        let repair = search();
        let mut fruitless = self.fruitless.borrow_mut();
        if repair == Repair::Stays && fruitless.len() < MAX_CACHED_PLANS {
            fruitless.insert(key);
        }
        repair
    }

    /// Drops the cached plans, which miss room that came back gradually.
    pub(crate) fn forget_plans(&mut self) {
        self.plans.clear();
    }

    /// Uses room for one shard of `bytes` on each of `volumes`.
    pub(crate) fn take_room(&mut self, volumes: &[VolumeId], bytes: u64) {
        self.inputs = None;
        self.fruitless.get_mut().clear();
        for volume in volumes {
            self.all.use_room(*volume, bytes);
            self.near.use_room(*volume, bytes);
            self.answering.use_room(*volume, bytes);
        }
        let full = |id: &VolumeId| self.all.volume(*id).is_some_and(|view| view.free < bytes);
        if volumes.iter().any(full) {
            // What was planned for others like this one has no room any more.
            self.plans.clear();
        }
    }

    fn has_room(&self, condition: &RollCondition, repair: &Repair) -> bool {
        let (added, bytes) = repair.added(condition);
        let mut wanted: BTreeMap<VolumeId, u64> = BTreeMap::new();
        for volume in added {
            *wanted.entry(volume).or_default() += bytes;
        }
        wanted.iter().all(|(id, bytes)| self.all.volume(*id).is_some_and(|view| view.free >= *bytes))
    }
}

fn alike(old: &Topology, new: &Topology) -> bool {
    fn rough(view: &VolumeView) -> impl PartialEq + use<'_> {
        let VolumeView { id, node, role, site, also_at, media, domain, host, trust_declared, .. } = view;
        let drive = (domain, &view.same_drive_as, &view.maybe_same_drive_as);
        (id, node, role, site, also_at, media, drive, host, trust_declared, view.free.checked_ilog2())
    }
    let same = |a: &VolumeView, b: &VolumeView| rough(a) == rough(b);
    let (old, new) = (old.volumes(), new.volumes());
    old.len() == new.len() && old.iter().zip(new).all(|(a, b)| same(a, b))
}

#[cfg(test)]
mod tests;
