//! Fault tolerance of a roll: the smallest set of drives, media or sites whose loss leaves no coding with k shards.

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Media, Site};

use super::{CodingView, RollView, Topology};

/// Steps of one search; past them only what is proven is claimed. A real roll takes a few hundred.
const MAX_STEPS: u32 = 200_000;

/// Drives of one roll that are looked at; holdings on further ones do not count, which errs on the safe side.
const MAX_DRIVES: usize = 128;

/// A loss that destroys files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FatalLoss {
    /// Nothing: they cannot be read as it is.
    Unreadable,
    Sites(Vec<Site>),
    /// Every volume of these media.
    Media(Vec<Media>),
    Volumes(Vec<VolumeId>),
}

/// The drives of one roll as bits, and for each coding the drives of every distinct shard.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Spread {
    /// The topology's unit of each bit.
    units: Vec<usize>,
    /// k, and the holders of each distinct shard.
    codings: Vec<(usize, Vec<u128>)>,
}

/// The least that must be lost: the groups, or how many losses are proven to be survived.
pub(super) struct Weakest {
    /// Any so many groups may be lost.
    pub survives: usize,
    /// Not even the loss of nothing is survived.
    pub unreadable: bool,
    /// The groups whose loss is fatal, by position; empty when the search was given up.
    pub fatal: Vec<usize>,
}

impl Spread {
    /// Only holdings on known volumes count, and one shard counts once however often it is held.
    pub fn new(topology: &Topology, roll: &RollView) -> Self {
        // Coding, index and unit of each holding.
        let mut held = Vec::with_capacity(roll.codings.iter().map(|coding| coding.holdings.len()).sum());
        for (coding, view) in roll.codings.iter().enumerate() {
            for holding in &view.holdings {
                held.extend(topology.unit_of(holding.volume).map(|unit| (coding, holding.index, unit)));
            }
        }
        let mut units: Vec<usize> = held.iter().map(|(.., unit)| *unit).collect();
        units.sort_unstable();
        units.dedup();
        units.truncate(MAX_DRIVES);
        held.sort_unstable();
        let empty = |view: &CodingView| (usize::from(view.k.max(1)), Vec::with_capacity(view.holdings.len()));
        let mut codings: Vec<_> = roll.codings.iter().map(empty).collect();
        for shard in held.chunk_by(|a, b| a.0 == b.0 && a.1 == b.1) {
            let bits = shard.iter().filter_map(|(.., unit)| units.binary_search(unit).ok());
            let holders = bits.fold(0u128, |holders, bit| holders | 1 << bit);
            if holders != 0 {
                codings[shard[0].0].1.push(holders);
            }
        }
        Self { units, codings }
    }

    /// Whether some coding has as many distinct shards as it needs.
    pub fn readable(&self) -> bool {
        self.alive(0)
    }

    /// Whether some coding has so many distinct shards more than it needs.
    pub fn has_beyond(&self, more: usize) -> bool {
        self.codings.iter().any(|(k, holders)| holders.len() >= k + more)
    }

    /// Shards that are read to rebuild it, at most.
    pub fn reads(&self) -> usize {
        self.codings.iter().map(|(k, _)| *k).max().unwrap_or(0)
    }

    /// This roll with one of its codings alone.
    pub fn only(&self, coding: usize) -> Self {
        Self { units: self.units.clone(), codings: vec![self.codings[coding].clone()] }
    }

    /// Whether the roll is still there without the units that `lost` names.
    pub fn survives(&self, lost: impl Fn(usize) -> bool) -> bool {
        self.alive(self.mask(lost))
    }

    /// The bits of the units that `chosen` names.
    pub fn mask(&self, chosen: impl Fn(usize) -> bool) -> u128 {
        let bits = self.units.iter().enumerate().filter(|(_, unit)| chosen(**unit));
        bits.fold(0, |mask, (bit, _)| mask | 1 << bit)
    }

    /// The units that hold anything.
    pub fn units(&self) -> &[usize] {
        &self.units
    }

    /// k, and the holders of each distinct shard by their places in [`Self::units`], of every coding.
    pub fn codings(&self) -> &[(usize, Vec<u128>)] {
        &self.codings
    }

    fn alive(&self, lost: u128) -> bool {
        self.codings.iter().any(|(k, holders)| holders.iter().filter(|h| **h & !lost != 0).count() >= *k)
    }

    /// Whether it survives the loss of any `losses` of the `groups`, as far as [`MAX_STEPS`] can tell.
    pub fn survives_any(&self, groups: &[u128], losses: usize) -> bool {
        let mut search = Search { spread: self, groups, steps: 0, chosen: Vec::new() };
        !search.fatal(0, 0, losses) && search.steps <= MAX_STEPS
    }

    /// The smallest set of `groups` whose loss is fatal. Exact unless [`MAX_STEPS`] ends it.
    pub fn weakest(&self, groups: &[u128]) -> Weakest {
        if !self.readable() {
            return Weakest { survives: 0, unreadable: true, fatal: Vec::new() };
        }
        let touched = |group: u128| -> usize {
            self.codings.iter().map(|(_, h)| h.iter().filter(|h| **h & group != 0).count()).sum()
        };
        let mut order: Vec<usize> = (0..groups.len()).collect();
        order.sort_by_cached_key(|at| std::cmp::Reverse(touched(groups[*at])));
        let groups: Vec<u128> = order.iter().map(|at| groups[*at]).collect();
        let mut search = Search { spread: self, groups: &groups, steps: 0, chosen: Vec::new() };
        for size in 1..=groups.len() {
            let fatal = search.fatal(0, 0, size);
            if fatal || search.steps > MAX_STEPS {
                let mut fatal: Vec<usize> = search.chosen.iter().map(|at| order[*at]).collect();
                fatal.sort_unstable();
                return Weakest { survives: size - 1, unreadable: false, fatal };
            }
        }
        // Losing every group leaves something: only when drives are in no group.
        Weakest { survives: groups.len(), unreadable: false, fatal: Vec::new() }
    }
}

struct Search<'a> {
    spread: &'a Spread,
    groups: &'a [u128],
    steps: u32,
    chosen: Vec<usize>,
}

impl Search<'_> {
    /// Whether `left` more groups from `from` on can be fatal beyond `lost`; `chosen` then names all of them.
    fn fatal(&mut self, lost: u128, from: usize, left: usize) -> bool {
        if !self.spread.alive(lost) {
            return true;
        }
        self.steps += 1;
        if left == 0 || self.steps > MAX_STEPS || !self.within_reach(lost, from, left) {
            return false;
        }
        for at in from..self.groups.len() {
            self.chosen.push(at);
            if self.fatal(lost | self.groups[at], at + 1, left - 1) {
                return true;
            }
            self.chosen.pop();
        }
        false
    }

    /// Necessary: for every coding, the `left` groups that touch most of its shards touch enough of them.
    fn within_reach(&self, lost: u128, from: usize, left: usize) -> bool {
        self.spread.codings.iter().all(|(k, holders)| {
            let touch = |group: &u128| holders.iter().filter(|h| **h & !lost & group != 0).count();
            let Some(spare) = touch(&u128::MAX).checked_sub(*k) else { return true };
            if left == 1 {
                return self.groups[from..].iter().any(|group| touch(group) > spare);
            }
            let mut touched: Vec<usize> = self.groups[from..].iter().map(touch).collect();
            touched.sort_unstable_by(|a, b| b.cmp(a));
            touched.iter().take(left).sum::<usize>() > spare
        })
    }
}
