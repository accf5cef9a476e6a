//! The fewest shards that make a coding meet a rule, and where to put them.
//!
//! An exhaustive search, one shard more at a time, over the drives that matter: of drives that are alike (one place, one
//! medium, as many shards of this roll) only as many as there are shards to add, the roomiest first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Media, Rule, Site};

use super::plan::{NOWHERE, RollCondition, Stock, meets, view};
use crate::place::{LossRates, MAX_N, Topology, shard_room, yearly_loss};

/// Layouts that one search for the rule looks at; past them a new coding is planned instead.
pub(super) const TRIES: usize = 8_000;
/// The same for a search for less than the rule, of which there may be several.
pub(super) const TRIES_FOR_LESS: usize = 1_000;
/// Most shards that are added to a coding.
const MAX_ADDED: usize = 8;

/// The volume for each index, when some shards can be added such that the coding alone meets `rule`; those that are held
/// stay where they are. What only waits beside another shard of the roll to be brought to where it is wanted is brought
/// elsewhere before new shards are made. Looks at no more than `tries` layouts.
pub(super) fn complete(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    condition: &RollCondition,
    stock: &Stock,
    tries: usize,
) -> Option<Vec<VolumeId>> {
    let base = base(stock);
    let waiting = waiting(stock, &base);
    let search =
        Search { topology, rule, rates, condition, stock, base, missing: Vec::new(), tries, best: None };
    let bringing = if waiting.is_empty() { None } else { search.clone().fewest(&waiting) };
    bringing.or_else(|| search.fewest(&[]))
}

/// Indexes whose shard lies where it is not wanted, on a volume that has others of the roll: it adds little there.
fn waiting(stock: &Stock, base: &[Option<VolumeId>]) -> Vec<usize> {
    let mut stays: BTreeSet<VolumeId> = BTreeSet::new();
    let wanted = |at: usize| base[at].is_some() && stock.wanted.get(at).copied() == base[at];
    stays.extend((0..base.len()).filter(|at| wanted(*at)).filter_map(|at| base[at]));
    let rest = (0..base.len()).filter(|at| !wanted(*at));
    rest.filter(|at| base[*at].is_some_and(|volume| !stays.insert(volume))).collect()
}

/// For each index one of the volumes that hold it, such that they are spread as well as may be.
fn base(stock: &Stock) -> Vec<Option<VolumeId>> {
    let mut taken: BTreeMap<VolumeId, usize> = BTreeMap::new();
    let mut base = Vec::with_capacity(stock.held.len());
    for (at, on) in stock.held.iter().enumerate() {
        let wanted = stock.wanted.get(at);
        let best = on.iter().min_by_key(|volume| {
            (taken.get(volume).copied().unwrap_or(0), Some(*volume) != wanted, **volume)
        });
        if let Some(volume) = best {
            *taken.entry(*volume).or_default() += 1;
        }
        base.push(best.copied());
    }
    base
}

/// What makes one layout better than another that takes as many shards: the estimated loss, then the room left.
type Rank = (u64, Reverse<u64>);

/// The search treats drives as interchangeable if these are equal: places, medium, shards of this roll, and whether
/// more are already wanted there.
type DriveClass<'a> = (&'a str, &'a BTreeSet<Site>, Media, usize, bool);

#[derive(Clone)]
struct Search<'a> {
    topology: &'a Topology,
    rule: &'a Rule,
    rates: &'a LossRates,
    condition: &'a RollCondition,
    stock: &'a Stock,
    /// The one volume that counts for each index.
    base: Vec<Option<VolumeId>>,
    /// Indexes that nobody holds, the first to be made again, and then those that may be put elsewhere.
    missing: Vec<usize>,
    /// Layouts that may still be looked at.
    tries: usize,
    /// The best layout so far.
    best: Option<(Rank, Vec<VolumeId>)>,
}

impl Search<'_> {
    /// The best layout that adds the fewest shards; the indexes `moved` may be put elsewhere than they are.
    fn fewest(mut self, moved: &[usize]) -> Option<Vec<VolumeId>> {
        let there = self.base.iter().flatten().count().saturating_sub(moved.len());
        let nowhere = (0..self.base.len()).filter(|at| self.base[*at].is_none());
        self.missing = nowhere.chain(moved.iter().copied()).collect();
        let growth =
            if self.stock.may_grow { usize::from(MAX_N).saturating_sub(self.stock.held.len()) } else { 0 };
        let most = (self.missing.len() + growth).min(MAX_ADDED).min(usize::from(MAX_N).saturating_sub(there));
        // Where more than the floor was paid for, as many as there were; where these find no room, as many as do.
        let wanted = |at: &usize| self.stock.wanted.get(*at).is_some_and(|volume| *volume != NOWHERE);
        let paid_for = (0..self.base.len()).filter(|at| self.base[*at].is_none()).filter(wanted).count();
        let least = if self.rule.spend.is_some() { paid_for.min(most) } else { 0 };
        for added in (least..=most).chain((0..least).rev()) {
            let drives = self.drives(added);
            if self.is_hopeless(&drives, added) {
                continue;
            }
            self.add(&drives, 0, added, &mut Vec::new());
            if self.best.is_some() || self.tries == 0 {
                break;
            }
        }
        self.best.map(|(_, volumes)| volumes)
    }

    fn shard(&self) -> u64 {
        shard_room(self.condition.sealed_len, self.stock.k)
    }

    /// The drives to choose from when `added` shards are added, each with the room it has for them.
    fn drives(&self, added: usize) -> Vec<(VolumeId, u64)> {
        let held = |id: VolumeId| self.base.iter().flatten().filter(|volume| **volume == id).count();
        let mut alike: BTreeMap<DriveClass, Vec<(u64, VolumeId)>> = BTreeMap::new();
        for volume in self.topology.volumes().iter().filter(|volume| volume.free >= self.shard()) {
            let wanted = self.stock.wanted.contains(&volume.id);
            let key = (volume.site.key(), &volume.also_at, volume.media, held(volume.id), wanted);
            alike.entry(key).or_default().push((volume.free, volume.id));
        }
        let mut drives = Vec::new();
        for mut group in alike.into_values() {
            group.sort_by_key(|(free, id)| (Reverse(*free), *id));
            drives.extend(group.into_iter().take(added).map(|(free, id)| (id, free)));
        }
        drives
    }

    /// Not even as many new shards on every single drive would do: what more shards can do, fewer cannot.
    fn is_hopeless(&self, drives: &[(VolumeId, u64)], added: usize) -> bool {
        let there = self.base.iter().map(|held| held.unwrap_or(NOWHERE));
        let more = drives.iter().flat_map(|(id, _)| std::iter::repeat_n(*id, added));
        let view = view(self.stock.k, (0u16..).zip(there.chain(more)));
        !meets(self.topology, self.rule, self.condition, vec![view])
    }

    /// Tries every choice of `left` more shards on the drives from `from` on.
    fn add(&mut self, drives: &[(VolumeId, u64)], from: usize, left: usize, chosen: &mut Vec<VolumeId>) {
        if self.tries == 0 {
            return;
        }
        if left == 0 {
            self.tries -= 1;
            return self.judge(drives, chosen);
        }
        for at in from..drives.len() {
            let (id, free) = drives[at];
            let here = chosen.iter().filter(|volume| **volume == id).count() as u64;
            if free < (here + 1) * self.shard() {
                continue;
            }
            chosen.push(id);
            self.add(drives, at, left - 1, chosen);
            chosen.pop();
        }
    }

    fn judge(&mut self, drives: &[(VolumeId, u64)], chosen: &[VolumeId]) {
        let volumes = self.layout(chosen);
        let view = view(self.stock.k, (0u16..).zip(volumes.iter().copied()));
        if !meets(self.topology, self.rule, self.condition, vec![view]) {
            return;
        }
        let used: Vec<VolumeId> = volumes.iter().copied().filter(|volume| *volume != NOWHERE).collect();
        let loss = yearly_loss(self.topology, self.rates, self.stock.k, &used);
        let room = |id: &VolumeId| drives.iter().find(|(drive, _)| drive == id).map_or(0, |(_, free)| *free);
        let least = chosen.iter().map(room).min().unwrap_or(0);
        // Bit patterns of positive numbers are ordered as the numbers are.
        let rank = (loss.to_bits(), Reverse(least));
        if self.best.as_ref().is_none_or(|(best, _)| rank < *best) {
            self.best = Some((rank, volumes));
        }
    }

    /// What is held where it is, and the chosen volumes for the missing indexes, then for new ones. A shard that is
    /// wanted on a chosen volume already keeps its index, so that what is on its way arrives.
    fn layout(&self, chosen: &[VolumeId]) -> Vec<VolumeId> {
        let mut volumes: Vec<VolumeId> = self.base.iter().map(|held| held.unwrap_or(NOWHERE)).collect();
        let mut left: Vec<VolumeId> = chosen.to_vec();
        let mut open = Vec::new();
        for at in self.missing.iter().copied() {
            let wanted = self.stock.wanted.get(at).copied().unwrap_or(NOWHERE);
            match left.iter().position(|volume| *volume == wanted) {
                Some(found) => volumes[at] = left.remove(found),
                None => open.push(at),
            }
        }
        for volume in left {
            match open.first().copied() {
                Some(at) => {
                    volumes[at] = volume;
                    open.remove(0);
                }
                None => volumes.push(volume),
            }
        }
        volumes
    }
}
