//! Where literal copies go: the same sets of drives for every roll of a shoot.
//!
//! A set lies within one site and holds one copy of each roll, mostly all of them on one drive. Where that is full, the next
//! rolls go to another drive of the site, which belongs to the set from then on. Whoever plans a roll of a shoot, at its
//! ingest or its repair, looks at where all the others lie or are to lie, and so comes to the same sets.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Media, Rule};

use super::media::{MediaSet, spans_media};
use super::{MAX_N, Topology, shard_room};

/// Choices of first drives that are compared.
const MAX_CHOICES: usize = 20_000;
/// Of these so many are tried with all rolls, the most promising first.
const MAX_TRIES: usize = 64;

/// One roll of a shoot of which literal copies are asked for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Whole {
    /// Bytes of its sealed stream.
    pub sealed_len: u64,
    /// The volumes that hold all of it, or are to.
    pub on: BTreeSet<VolumeId>,
}

/// For each of the rolls of a shoot the volumes of its copies, such that together they meet `rule`; nothing where they find no
/// room. Copies that are there stay, and as few bytes as can be are written for the others.
pub fn literal_copies(topology: &Topology, rule: &Rule, rolls: &[Whole]) -> Option<Vec<Vec<VolumeId>>> {
    let free: Vec<u64> = (0..topology.units().len()).map(|unit| topology.roomiest(unit).free).collect();
    let rolls: Vec<OnUnits> = rolls.iter().map(|roll| OnUnits::new(topology, roll)).collect();
    let (_, chosen) = Search { topology, rule }.choose(&free, &rolls)?;
    let volume =
        |roll: &OnUnits, unit: usize| roll.on.get(&unit).copied().unwrap_or(topology.roomiest(unit).id);
    Some(
        rolls
            .iter()
            .zip(chosen)
            .map(|(roll, on)| on.into_iter().map(|at| volume(roll, at)).collect())
            .collect(),
    )
}

/// The sets of a shoot, each with its drives.
pub(super) type Sets = Vec<Vec<usize>>;

/// A roll with the drives that hold all of it, or are to, and the volume on each.
#[derive(Debug, Clone, Default)]
pub(super) struct OnUnits {
    /// Bytes of one copy on its volume.
    pub shard: u64,
    pub on: BTreeMap<usize, VolumeId>,
}

impl OnUnits {
    pub fn new(topology: &Topology, roll: &Whole) -> Self {
        let on = roll.on.iter().filter_map(|volume| Some((topology.unit_of(*volume)?, *volume)));
        Self { shard: shard_room(roll.sealed_len, 1), on: on.collect() }
    }

    /// A roll that lies nowhere yet.
    pub fn nowhere(sealed_len: u64) -> Self {
        Self { shard: shard_room(sealed_len, 1), on: BTreeMap::new() }
    }
}

/// A drive that a set may begin with.
struct First {
    unit: usize,
    place: usize,
    media: MediaSet,
    own: bool,
    /// Bytes of rolls that lie nowhere at its place: it takes no fewer to make a set there.
    least: u64,
    /// Room for this shoot, as a power of two: what is written moves nobody's choice.
    room: u32,
}

/// How good a choice is: fewest bytes, most sites, most of them with a studio, most room; then the lowest drives.
type Rank = (u64, Reverse<usize>, Reverse<usize>, Reverse<u32>, Vec<usize>);

pub(super) struct Search<'a> {
    pub topology: &'a Topology,
    pub rule: &'a Rule,
}

impl Search<'_> {
    /// Copies that the rule takes at least; where more may be spent, as many as that buys first.
    fn counts(&self) -> impl Iterator<Item = usize> + use<> {
        let Rule { copies, media, offsite, spend, .. } = *self.rule;
        let least = copies.max(media).max(offsite.saturating_add(1));
        let most = spend.map_or(least, |percent| u8::try_from(percent / 100).unwrap_or(MAX_N).min(MAX_N));
        (least..=most.max(least)).rev().map(usize::from)
    }

    /// Sets that hold all `rolls`, and for each of these the drives of its copies, one in each set.
    pub fn choose(&self, free: &[u64], rolls: &[OnUnits]) -> Option<(Sets, Vec<Vec<usize>>)> {
        self.counts().find_map(|count| {
            let mut choices = self.choices(free, rolls, count);
            choices.sort_unstable();
            let mut best: Option<(u64, Sets, Vec<Vec<usize>>)> = None;
            for (least, .., first) in choices.into_iter().take(MAX_TRIES) {
                if best.as_ref().is_some_and(|(written, ..)| *written <= least) {
                    break;
                }
                if let Some(filled) = self.fill(free, rolls, first)
                    && best.as_ref().is_none_or(|(written, ..)| filled.0 < *written)
                {
                    best = Some(filled);
                }
            }
            best.map(|(_, sets, chosen)| (sets, chosen))
        })
    }

    /// The sets that begin with these drives once all `rolls` are in them, with the bytes that are written for it.
    fn fill(
        &self,
        free: &[u64],
        rolls: &[OnUnits],
        first: Vec<usize>,
    ) -> Option<(u64, Sets, Vec<Vec<usize>>)> {
        let mut sets: Sets = first.into_iter().map(|unit| vec![unit]).collect();
        let (mut free, mut written, mut all) = (free.to_vec(), 0u64, Vec::with_capacity(rolls.len()));
        for roll in rolls {
            let chosen = self.next(&mut sets, &free, roll)?;
            for unit in chosen.iter().filter(|unit| !roll.on.contains_key(unit)) {
                free[*unit] = free[*unit].saturating_sub(roll.shard);
                written = written.saturating_add(roll.shard);
            }
            all.push(chosen);
        }
        Some((written, sets, all))
    }

    /// A drive for one more roll in each set, such that sites and media are enough. Sets grow where they have to.
    pub fn next(&self, sets: &mut Sets, free: &[u64], roll: &OnUnits) -> Option<Vec<usize>> {
        let mut chosen = Vec::with_capacity(sets.len());
        if !self.go_on(sets, free, roll, &mut chosen) {
            return None;
        }
        for (set, unit) in sets.iter_mut().zip(&chosen) {
            if !set.contains(unit) {
                set.push(*unit);
            }
        }
        Some(chosen)
    }

    /// Chooses a drive for each further set: where the roll lies, then one of the set, then another of its site.
    fn go_on(&self, sets: &Sets, free: &[u64], roll: &OnUnits, chosen: &mut Vec<usize>) -> bool {
        let units = self.topology.units();
        let Some(set) = sets.get(chosen.len()) else {
            return self.enough(chosen.iter().map(|unit| (units[*unit].place, units[*unit].media)))
                && self.survives_visits(chosen);
        };
        let Some(place) = set.first().map(|unit| units[*unit].place) else { return false };
        let taken = |unit: &usize| sets.iter().flatten().chain(&*chosen).any(|other| other == unit);
        let others = (0..units.len()).filter(|unit| units[*unit].place == place && !taken(unit));
        let mut fit: Vec<(bool, bool, Reverse<u64>, usize)> = set
            .iter()
            .map(|unit| (false, *unit))
            .chain(others.map(|unit| (true, unit)))
            .filter(|(_, unit)| roll.on.contains_key(unit) || free[*unit] >= roll.shard)
            .map(|(grows, unit)| (!roll.on.contains_key(&unit), grows, Reverse(free[unit]), unit))
            .collect();
        fit.sort_unstable();
        for (.., unit) in fit {
            chosen.push(unit);
            if self.go_on(sets, free, roll, chosen) {
                return true;
            }
            chosen.pop();
        }
        false
    }

    /// Whether one of the copies on `chosen` is left also where a drive is lost with a place that it only visits.
    fn survives_visits(&self, chosen: &[usize]) -> bool {
        if chosen.iter().all(|unit| self.topology.units()[*unit].also_at.is_empty()) {
            return true;
        }
        let counts: Vec<(usize, u8)> = chosen.iter().map(|unit| (*unit, 1)).collect();
        let spare = u8::try_from(chosen.len() - 1).unwrap_or(u8::MAX);
        self.topology.spares(&counts, self.rule.offsite, spare)
    }

    fn enough(&self, drives: impl Iterator<Item = (usize, MediaSet)>) -> bool {
        let (places, media): (BTreeSet<usize>, Vec<MediaSet>) = drives.unzip();
        places.len() > usize::from(self.rule.offsite) && spans_media(&media, self.rule.media)
    }

    /// Every choice of `count` first drives at enough sites and of enough media, with its rank.
    fn choices(&self, free: &[u64], rolls: &[OnUnits], count: usize) -> Vec<Rank> {
        let (firsts, mut found) = (self.firsts(free, rolls, count), Vec::new());
        self.add_choices(&firsts, 0, count, &mut Vec::new(), &mut found);
        found
    }

    /// Drives that sets may begin with: of those of one place and medium the best few.
    fn firsts(&self, free: &[u64], rolls: &[OnUnits], count: usize) -> Vec<First> {
        let units = self.topology.units();
        let (mut here, mut at_place) = (vec![0u64; units.len()], vec![0u64; self.topology.places().len()]);
        let mut all = 0u64;
        for roll in rolls {
            all = all.saturating_add(roll.shard);
            roll.on.keys().for_each(|unit| here[*unit] = here[*unit].saturating_add(roll.shard));
            let places: BTreeSet<usize> = roll.on.keys().map(|unit| units[*unit].place).collect();
            places.iter().for_each(|place| at_place[*place] = at_place[*place].saturating_add(roll.shard));
        }
        let least = rolls.iter().map(|roll| roll.shard).min().unwrap_or(0);
        type ByRoom = (Reverse<u64>, Reverse<u64>, usize);
        let mut alike: BTreeMap<(usize, MediaSet), Vec<ByRoom>> = BTreeMap::new();
        for unit in (0..units.len()).filter(|unit| here[*unit] > 0 || free[*unit] >= least) {
            let key = (units[unit].place, units[unit].media);
            alike.entry(key).or_default().push((Reverse(here[unit]), Reverse(free[unit]), unit));
        }
        let mut firsts: Vec<First> = Vec::new();
        for ((place, media), mut drives) in alike {
            drives.sort_unstable();
            firsts.extend(drives.into_iter().take(count).map(|(.., unit)| First {
                unit,
                place,
                media,
                own: self.topology.places()[place].own,
                least: all.saturating_sub(at_place[place]),
                room: free[unit].saturating_add(here[unit]).checked_ilog2().unwrap_or(0),
            }));
        }
        firsts.sort_unstable_by_key(|first| {
            (first.least, Reverse(here[first.unit]), Reverse(first.room), first.unit)
        });
        firsts
    }

    fn add_choices(
        &self,
        firsts: &[First],
        from: usize,
        count: usize,
        chosen: &mut Vec<usize>,
        found: &mut Vec<Rank>,
    ) {
        let of = || chosen.iter().map(|at| &firsts[*at]);
        let places: BTreeSet<usize> = of().map(|first| first.place).collect();
        let media: BTreeSet<Media> = of().map(|first| first.media.first()).collect();
        let left = count - chosen.len();
        let hopeless = places.len() + left <= usize::from(self.rule.offsite)
            || media.len() + left < usize::from(self.rule.media);
        if hopeless || found.len() >= MAX_CHOICES {
            return;
        }
        if left == 0 {
            let own: BTreeSet<usize> = of().filter(|first| first.own).map(|first| first.place).collect();
            let least = of().fold(0u64, |sum, first| sum.saturating_add(first.least));
            let room = of().map(|first| first.room).sum();
            let mut units: Vec<usize> = of().map(|first| first.unit).collect();
            units.sort_unstable();
            found.push((least, Reverse(places.len()), Reverse(own.len()), Reverse(room), units));
            return;
        }
        for at in from..firsts.len() {
            chosen.push(at);
            self.add_choices(firsts, at + 1, count, chosen, found);
            chosen.pop();
        }
    }
}
