//! Evaluates holdings against a rule. Uses the shards that exist, never a layout.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::vocabulary::{Media, Rule, Site};

use super::Topology;
use super::full::FullCopies;
use super::survive::{FatalLoss, Spread, Weakest};

/// One shard on one volume, as far as it counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Holding {
    /// Index of the shard within its coding.
    pub index: u16,
    pub volume: VolumeId,
}

/// One coding of a roll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CodingView {
    /// Distinct shards that rebuild the roll.
    pub k: u8,
    /// Counting holdings only.
    pub holdings: Vec<Holding>,
    /// Distinct shards known anywhere, on absent volumes too.
    pub known_anywhere: u16,
}

/// One roll of a shoot, or a roll it references.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RollView {
    pub roll: RollId,
    /// Bytes of its sealed stream.
    pub sealed_len: u64,
    /// Files of the shoot that its catalog names.
    pub files: u64,
    /// Other rolls that hold bytes of these files.
    pub needs: Vec<RollId>,
    /// Its codings: any one of them will do.
    pub codings: Vec<CodingView>,
}

/// The first clause.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Copies {
    /// Any C-1 volumes may be lost; of a `full` rule also: the literal copies are there.
    pub met: bool,
    /// Any so many volumes may be lost.
    pub survives_volumes: u32,
}

/// The redundancy of one roll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RollStanding {
    /// The first clause, literal copies left aside: they are a matter of the whole shoot.
    pub copies: Copies,
    /// Every volume of any M-1 media may be lost.
    pub media: bool,
    /// Any S sites may be lost.
    pub offsite: bool,
    /// Whether it survives the loss of each site.
    pub sites: Vec<(Site, bool)>,
    /// Some coding has k distinct counting shards.
    pub readable: bool,
    /// Some coding has k distinct shards known anywhere.
    pub known: bool,
    /// The smallest loss that breaks a clause of the rule.
    pub culprit: Option<FatalLoss>,
}

impl RollStanding {
    /// Whether the coded clauses are met.
    pub fn met(&self) -> bool {
        self.copies.met && self.media && self.offsite
    }

    /// How many sites take the roll with them, each alone; nothing where it cannot be read as it is.
    pub fn fatal_sites(&self) -> Option<usize> {
        self.readable.then(|| self.sites.iter().filter(|(_, survives)| !survives).count())
    }

    /// Whether it survives the loss of some site that `other` does not. The two may know different sites.
    pub fn survives_a_site_fatal_to(&self, other: &Self) -> bool {
        let mut fatal = other.sites.iter().filter(|(_, survives)| !survives);
        fatal.any(|(site, _)| self.sites.iter().any(|(own, survives)| own == site && *survives))
    }

    /// Whether it survives all that it survived `before`.
    pub fn is_no_worse(&self, before: &Self) -> bool {
        let kept = |((_, before), (_, after)): (&(_, bool), &(_, bool))| *after || !*before;
        self.readable >= before.readable
            && self.copies.survives_volumes >= before.copies.survives_volumes
            && self.media >= before.media
            && self.offsite >= before.offsite
            && before.sites.iter().zip(&self.sites).all(kept)
    }
}

/// The redundancy of a shoot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    /// The first clause.
    pub copies: Copies,
    /// The second clause.
    pub media: bool,
    /// The third clause.
    pub offsite: bool,
    /// Whether all of the shoot survives the loss of each site.
    pub sites: Vec<(Site, bool)>,
    /// Every roll can be read now.
    pub readable: bool,
    /// Every roll has k shards known somewhere.
    pub known: bool,
    /// Disjoint full copies there are; counted for a `full` rule only.
    pub full_copies: Option<usize>,
    /// Files of the shoot.
    pub files: u64,
    /// The rolls that do not meet the coded clauses.
    pub lacking: Vec<RollId>,
    /// The smallest loss that breaks a clause, and the files it takes. Of equal ones: sites, media, volumes.
    pub culprit: Option<(FatalLoss, Files)>,
    /// Files in rolls of which too few shards are known anywhere.
    pub files_lost: Files,
}

impl Standing {
    /// Whether the rule is met.
    pub fn met(&self) -> bool {
        self.copies.met && self.media && self.offsite
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Files {
    /// This many, or fewer.
    pub most: u64,
    pub exact: bool,
}

pub fn evaluate_roll(topology: &Topology, rule: &Rule, roll: &RollView) -> RollStanding {
    let known = known(roll);
    RollStanding { known, ..of_spread(topology, rule, &Spread::new(topology, roll)) }
}

/// Whether one roll meets the coded clauses: what [`evaluate_roll`] says, for those who ask a thousand times and need no
/// reasons.
pub fn meets(topology: &Topology, rule: &Rule, roll: &RollView) -> bool {
    let spread = Spread::new(topology, roll);
    let groups = Groups::of(topology, &spread);
    let survives = |masks: Vec<u128>, losses: u8| spread.survives_any(&masks, losses.into());
    spread.readable()
        && survives(groups.by_place(topology, &spread), rule.offsite)
        && survives(groups.by_media(topology, &spread), rule.media.saturating_sub(1))
        && survives(groups.by_unit(&spread), rule.copies.saturating_sub(1))
}

/// Evaluates a shoot: its rolls and all they reference. Rolls that lie alike are worked out once.
pub fn evaluate(topology: &Topology, rule: &Rule, rolls: &[RollView]) -> Standing {
    let mut standing = Standing {
        copies: Copies { met: true, survives_volumes: u32::from(rule.copies.saturating_sub(1)) },
        media: true,
        offsite: true,
        sites: sites(topology).map(|(_, site)| (site.clone(), true)).collect(),
        readable: true,
        known: true,
        full_copies: None,
        files: rolls.iter().map(|roll| roll.files).sum(),
        lacking: Vec::new(),
        culprit: None,
        files_lost: Files { most: 0, exact: true },
    };
    let spreads: Vec<Spread> = rolls.iter().map(|roll| Spread::new(topology, roll)).collect();
    let mut standings: BTreeMap<&Spread, RollStanding> = BTreeMap::new();
    for spread in &spreads {
        standings.entry(spread).or_insert_with(|| of_spread(topology, rule, spread));
    }
    let survives = standings.values().map(|roll| roll.copies.survives_volumes).min();
    standing.copies.survives_volumes = survives.unwrap_or(standing.copies.survives_volumes);
    for roll in standings.values() {
        standing.copies.met &= roll.copies.met;
        standing.media &= roll.media;
        standing.offsite &= roll.offsite;
        standing.readable &= roll.readable;
        for (all, one) in standing.sites.iter_mut().zip(&roll.sites) {
            all.1 &= one.1;
        }
    }
    for (roll, spread) in rolls.iter().zip(&spreads) {
        if !standings[spread].met() {
            standing.lacking.push(roll.roll);
        }
    }
    let lost: BTreeSet<RollId> = rolls.iter().filter(|roll| !known(roll)).map(|roll| roll.roll).collect();
    (standing.known, standing.files_lost) = (lost.is_empty(), files_in(rolls, &lost));
    let culprits = standings.values().filter_map(|roll| roll.culprit.clone());
    standing.culprit = culprits.min_by_key(|culprit| size(topology, culprit)).map(|culprit| {
        let hit = |spread: &Spread| !spread.survives(|unit| falls(topology, &culprit, unit));
        let gone = rolls.iter().zip(&spreads).filter(|(_, spread)| hit(spread)).map(|(roll, _)| roll.roll);
        (culprit.clone(), files_in(rolls, &gone.collect()))
    });
    if rule.full && !rolls.is_empty() {
        let full = FullCopies::of(topology, &standings.keys().copied().collect::<Vec<_>>());
        standing.copies.met &= full.enough(rule);
        standing.full_copies = Some(full.count());
    }
    standing
}

/// Files that are gone with these rolls: those that they name, and those that others name and that lie in them. Of these no
/// record tells how many there are.
fn files_in(rolls: &[RollView], gone: &BTreeSet<RollId>) -> Files {
    let (mut certain, mut possible) = (0u64, 0u64);
    for roll in rolls {
        if gone.contains(&roll.roll) {
            certain = certain.saturating_add(roll.files);
        } else if roll.needs.iter().any(|needed| gone.contains(needed)) {
            possible = possible.saturating_add(roll.files);
        }
    }
    Files { most: certain.saturating_add(possible), exact: possible <= 1 }
}

fn known(roll: &RollView) -> bool {
    let enough = |coding: &CodingView| {
        let mut held: Vec<u16> = coding.holdings.iter().map(|holding| holding.index).collect();
        held.sort_unstable();
        held.dedup();
        held.len().max(usize::from(coding.known_anywhere)) >= usize::from(coding.k.max(1))
    };
    roll.codings.iter().any(enough)
}

fn of_spread(topology: &Topology, rule: &Rule, spread: &Spread) -> RollStanding {
    let (held, units) = (spread.units(), topology.units());
    let groups = Groups::of(topology, spread);
    let by_unit = spread.weakest(&groups.by_unit(spread));
    let by_media = spread.weakest(&groups.by_media(topology, spread));
    let by_place = spread.weakest(&groups.by_place(topology, spread));
    let Groups { media, places } = groups;
    let met = |weakest: &Weakest, losses: u8| !weakest.unreadable && weakest.survives >= usize::from(losses);
    let copies = Copies {
        met: met(&by_unit, rule.copies.saturating_sub(1)),
        survives_volumes: u32::try_from(by_unit.survives).unwrap_or(u32::MAX),
    };
    let (media_met, offsite) = (met(&by_media, rule.media.saturating_sub(1)), met(&by_place, rule.offsite));

    let lost_sites =
        || by_place.fatal.iter().flat_map(|at| topology.places()[places[*at]].sites.clone()).collect();
    let lost_media = || by_media.fatal.iter().map(|at| media[*at]).collect();
    let volumes = |unit: usize| units[unit].volumes.iter().map(|at| topology.volumes()[*at].id);
    let lost_volumes = || by_unit.fatal.iter().flat_map(|at| volumes(held[*at])).collect();
    let failing = [
        (!offsite).then(|| (by_place.fatal.len(), FatalLoss::Sites(lost_sites()))),
        (!media_met).then(|| (by_media.fatal.len(), FatalLoss::Media(lost_media()))),
        (!copies.met).then(|| (by_unit.fatal.len(), FatalLoss::Volumes(lost_volumes()))),
    ];
    let smallest = failing.into_iter().flatten().filter(|(size, _)| *size > 0).min_by_key(|(size, _)| *size);
    let culprit = if by_unit.unreadable { Some(FatalLoss::Unreadable) } else { smallest.map(|(_, c)| c) };

    let gone = |place: usize| spread.survives(|unit| units[unit].is_lost_with(place));
    RollStanding {
        copies,
        media: media_met,
        offsite,
        sites: sites(topology).map(|(place, site)| (site.clone(), gone(place))).collect(),
        readable: !by_unit.unreadable,
        known: !by_unit.unreadable,
        culprit,
    }
}

/// What the drives of a roll have in common, and may be lost with.
struct Groups {
    media: Vec<Media>,
    places: Vec<usize>,
}

impl Groups {
    fn of(topology: &Topology, spread: &Spread) -> Self {
        let held = || spread.units().iter().map(|unit| &topology.units()[*unit]);
        let mut media: Vec<Media> = held().flat_map(|unit| unit.media.iter()).collect();
        let mut places: Vec<usize> = held().flat_map(|unit| unit.places()).collect();
        media.sort_unstable();
        media.dedup();
        places.sort_unstable();
        places.dedup();
        Self { media, places }
    }

    fn by_unit(&self, spread: &Spread) -> Vec<u128> {
        (0..spread.units().len()).map(|bit| 1 << bit).collect()
    }

    fn by_media(&self, topology: &Topology, spread: &Spread) -> Vec<u128> {
        let of = |media: &Media| spread.mask(|unit| topology.units()[unit].media.contains(*media));
        self.media.iter().map(of).collect()
    }

    fn by_place(&self, topology: &Topology, spread: &Spread) -> Vec<u128> {
        let of = |place: &usize| spread.mask(|unit| topology.units()[unit].is_lost_with(*place));
        self.places.iter().map(of).collect()
    }
}

/// Every site by name, with its place.
fn sites(topology: &Topology) -> impl Iterator<Item = (usize, &Site)> {
    let places = topology.places().iter().enumerate();
    places.flat_map(|(at, place)| place.sites.iter().map(move |site| (at, site)))
}

/// Whether `unit` is gone with the culprit.
fn falls(topology: &Topology, culprit: &FatalLoss, unit: usize) -> bool {
    let view = &topology.units()[unit];
    match culprit {
        FatalLoss::Unreadable => false,
        FatalLoss::Sites(sites) => {
            view.places().flat_map(|place| &topology.places()[place].sites).any(|site| sites.contains(site))
        }
        FatalLoss::Media(media) => media.iter().any(|media| view.media.contains(*media)),
        FatalLoss::Volumes(ids) => view.volumes.iter().any(|at| ids.contains(&topology.volumes()[*at].id)),
    }
}

/// How much must be lost, and which kind of loss is named first among equals.
fn size(topology: &Topology, culprit: &FatalLoss) -> (usize, u8) {
    let distinct = |mut numbers: Vec<Option<usize>>| {
        numbers.sort_unstable();
        numbers.dedup();
        numbers.len()
    };
    match culprit {
        FatalLoss::Unreadable => (0, 0),
        FatalLoss::Sites(sites) => (distinct(sites.iter().map(|s| topology.place_of_site(s)).collect()), 1),
        FatalLoss::Media(media) => (media.len(), 2),
        FatalLoss::Volumes(ids) => (distinct(ids.iter().map(|id| topology.unit_of(*id)).collect()), 3),
    }
}
