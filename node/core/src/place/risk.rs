//! The chance, per year, that photos are lost: from the holdings that count now, for people to read.
//!
//! Three causes that are never mixed. **Hardware and sites**: drives die, sites burn, sectors cannot be read any more when
//! they are needed. **Departure**: a site without a studio vanishes unannounced; what that adds. **Common cause**: software
//! faults, ransomware, a lost phrase; no layout helps, so it is an assumption beside the figures ([`COMMON_CAUSE_PER_YEAR`]).
//!
//! The model and its limits are described and checked in the package `simulations`.

use std::collections::{BTreeMap, BTreeSet};

use super::frequency::frequency;
use super::loss::{DAYS_A_YEAR, Hazards, LossRates, hazard};
use super::survive::Spread;
use super::{RollView, Topology, shard_room};

/// Assumed yearly probability of a common-cause loss, which no layout prevents.
pub const COMMON_CAUSE_PER_YEAR: f64 = 1e-3;

/// More than this chance per year calls for a word.
pub const WORRYING_RISK_PER_YEAR: f64 = 1e-3;

/// How fast lost shards are taken to be made up for: a household's uplink, four fifths of it.
pub const UPLINK_MBIT: f64 = 20.0;
const UPLINK_USED: f64 = 0.8;

/// Detection and scrub intervals, in days.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Care {
    /// Until a dead drive is noticed and its repair begins.
    pub notice_drive: f64,
    /// Until a site that does not answer is given up.
    pub notice_site: f64,
    /// Between two readings of everything.
    pub scrub: f64,
}

/// The chance, per year, that something is lost.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Risk {
    /// By drives and sites that fail, and sectors that cannot be read.
    pub hardware_and_sites: f64,
    /// The risk added by sites that vanish unannounced.
    pub departure: f64,
}

impl Risk {
    /// Both together.
    pub fn total(&self) -> f64 {
        self.hardware_and_sites + self.departure
    }
}

/// All that the risk of some rolls depends on. It holds for the topology that it was made with, whatever room that has.
#[derive(Debug, Clone, Default)]
pub struct Exposure {
    spreads: BTreeSet<Spread>,
    /// Bytes on each unit.
    stored: Vec<u64>,
}

impl Exposure {
    pub fn of(topology: &Topology, rolls: &[RollView]) -> Self {
        Self {
            spreads: rolls.iter().map(|roll| Spread::new(topology, roll)).collect(),
            stored: bytes_by_unit(topology, rolls),
        }
    }

    /// The same for rolls that only take room, and whose own risk nobody asks for.
    pub fn load_of(topology: &Topology, rolls: &[RollView]) -> Self {
        Self { spreads: BTreeSet::new(), stored: bytes_by_unit(topology, rolls) }
    }

    pub fn sum<'a>(parts: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut all = Self::default();
        for Self { spreads, stored } in parts {
            for spread in spreads {
                if !all.spreads.contains(spread) {
                    all.spreads.insert(spread.clone());
                }
            }
            all.stored.resize(stored.len(), 0);
            all.stored.iter_mut().zip(stored).for_each(|(sum, bytes)| *sum = sum.saturating_add(*bytes));
        }
        all
    }
}

/// Works out risks over one topology. Rolls that lie alike fail together: they count once, and what is asked for again
/// is remembered.
pub struct Risks<'a> {
    topology: &'a Topology,
    rates: LossRates,
    /// With and without departures.
    hazards: [Hazards; 2],
    /// Bytes on each unit.
    stored: Vec<u64>,
    spreads: Vec<Spread>,
    known: BTreeMap<Spread, usize>,
    answers: BTreeMap<BTreeSet<usize>, Option<Frequencies>>,
}

/// How often a year the first of some rolls is lost, with and without departures.
#[derive(Debug, Clone, Copy)]
struct Frequencies {
    /// Fewer than k shards are left.
    lost: [f64; 2],
    /// No more than k are left, beyond [`Self::lost`]: everything must be read, and nobody can spare a sector.
    bare: [f64; 2],
    /// Shards that are read then.
    reads: usize,
    /// Shards to be read of rolls that have none to spare as it is.
    bare_now: usize,
}

impl<'a> Risks<'a> {
    /// For the library that `rolls` are.
    pub fn new(topology: &'a Topology, care: Care, rolls: &[RollView]) -> Self {
        Self::with_load(topology, care, Exposure::load_of(topology, rolls))
    }

    /// For a library that takes so much room.
    pub fn with_load(topology: &'a Topology, care: Care, Exposure { mut stored, .. }: Exposure) -> Self {
        stored.resize(topology.units().len(), 0);
        let mut at_place = vec![0u64; topology.places().len()];
        for (unit, bytes) in topology.units().iter().zip(&stored) {
            at_place[unit.place] = at_place[unit.place].saturating_add(*bytes);
        }
        let fullest = |bytes: &[u64]| copy_days(bytes.iter().copied().max().unwrap_or(0));
        let rates = LossRates {
            drive_repair_days: care.notice_drive + fullest(&stored),
            site_repair_days: care.notice_site + fullest(&at_place),
            scrub_days: care.scrub,
            ..LossRates::default()
        };
        Self::with_rates(topology, rates, stored)
    }

    /// Like [`Self::new`], with custom loss rates.
    pub fn at(topology: &'a Topology, rates: &LossRates, rolls: &[RollView]) -> Self {
        Self::with_rates(topology, *rates, bytes_by_unit(topology, rolls))
    }

    fn with_rates(topology: &'a Topology, rates: LossRates, stored: Vec<u64>) -> Self {
        Self {
            topology,
            hazards: [Hazards::new(&rates), Hazards::new(&LossRates { departure: 0.0, ..rates })],
            rates,
            stored,
            spreads: Vec::new(),
            known: BTreeMap::new(),
            answers: BTreeMap::new(),
        }
    }

    /// The assumed rates for drives, sites and repairs.
    pub fn rates(&self) -> &LossRates {
        &self.rates
    }

    /// The chance that any of `rolls` is lost within a year, if they stay as they are. Nothing where one of them cannot
    /// be read now: that is no matter of chance any more.
    pub fn of(&mut self, rolls: &[RollView]) -> Option<Risk> {
        self.of_exposure(&Exposure::of(self.topology, rolls))
    }

    /// See [`Self::of`].
    pub fn of_exposure(&mut self, exposure: &Exposure) -> Option<Risk> {
        let alike: BTreeSet<usize> = exposure.spreads.iter().map(|spread| self.number(spread)).collect();
        let answer = match self.answers.get(&alike) {
            Some(answer) => *answer,
            None => {
                let answer = self.frequencies(&alike);
                self.answers.insert(alike, answer);
                answer
            }
        };
        let [total, hardware] = self.chances(&answer?, self.share(&exposure.stored));
        Some(Risk { hardware_and_sites: hardware, departure: (total - hardware).max(0.0) })
    }

    fn number(&mut self, spread: &Spread) -> usize {
        self.known.get(spread).copied().unwrap_or_else(|| {
            self.known.insert(spread.clone(), self.spreads.len());
            self.spreads.push(spread.clone());
            self.spreads.len() - 1
        })
    }

    fn frequencies(&self, alike: &BTreeSet<usize>) -> Option<Frequencies> {
        let all: Vec<&Spread> = alike.iter().map(|at| &self.spreads[*at]).collect();
        if !all.iter().all(|spread| spread.has_beyond(0)) {
            return None;
        }
        let (sparing, bare): (Vec<&Spread>, Vec<&Spread>) =
            all.iter().partition(|spread| spread.has_beyond(1));
        let of =
            |hazards: &Hazards, rolls: &[&Spread], beyond| frequency(self.topology, hazards, rolls, beyond);
        let lost = self.hazards.each_ref().map(|hazards| of(hazards, &all, 0));
        let bare_later = self
            .hazards
            .each_ref()
            .map(|hazards| (of(hazards, &sparing, 1) - of(hazards, &sparing, 0)).max(0.0));
        let reads = |rolls: &[&Spread]| rolls.iter().map(|roll| roll.reads()).max().unwrap_or(0);
        Some(Frequencies { lost, bare: bare_later, reads: reads(&sparing), bare_now: reads(&bare) })
    }

    /// The part of a drive that belongs to rolls with these bytes, at most: a bad sector elsewhere does them no harm.
    fn share(&self, bytes: &[u64]) -> f64 {
        let part = |(mine, all): (&u64, &u64)| if *all == 0 { 1.0 } else { *mine as f64 / *all as f64 };
        bytes.iter().zip(&self.stored).map(part).fold(0.0, f64::max).min(1.0)
    }

    /// With unreadable sectors, and as a chance within a year.
    fn chances(&self, often: &Frequencies, share: f64) -> [f64; 2] {
        let sectors = hazard(self.rates.unreadable) * share;
        let hidden = (sectors * self.rates.scrub_days / DAYS_A_YEAR).min(1.0);
        let unread = 1.0 - (0..often.reads).fold(1.0, |all, _| all * (1.0 - hidden));
        let now = often.bare_now as f64 * sectors;
        let both = often.lost.iter().zip(&often.bare).map(|(lost, bare)| lost + bare * unread + now);
        let mut chances = both.map(|often| -(-often).exp_m1());
        [chances.next().unwrap_or(0.0), chances.next().unwrap_or(0.0)]
    }
}

/// Days that so many bytes take over the assumed uplink.
fn copy_days(bytes: u64) -> f64 {
    const DAY: f64 = 86_400.0;
    bytes as f64 * 8.0 / (UPLINK_MBIT * 1e6 * UPLINK_USED) / DAY
}

/// Bytes of the shards of `rolls` on each unit.
fn bytes_by_unit(topology: &Topology, rolls: &[RollView]) -> Vec<u64> {
    let mut stored = vec![0u64; topology.units().len()];
    for roll in rolls {
        for coding in &roll.codings {
            let bytes = shard_room(roll.sealed_len, coding.k);
            for unit in coding.holdings.iter().filter_map(|holding| topology.unit_of(holding.volume)) {
                stored[unit] = stored[unit].saturating_add(bytes);
            }
        }
    }
    stored
}
