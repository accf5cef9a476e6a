//! Literal copies: disjoint sets of drives, each within one site, each with all of a shoot.

use std::collections::BTreeSet;
use std::iter;

use safelight_proto::vocabulary::Rule;

use super::Topology;
use super::media::{MediaSet, spans_media};
use super::survive::Spread;

/// Drives of one site without all of the shoot that are tried in every combination; further ones are left out, which
/// errs on the safe side.
const MAX_PARTIAL: usize = 10;

/// The disjoint full copies of a shoot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FullCopies {
    places: Vec<usize>,
    /// What they are on. A drive with a part of the shoot belongs to a copy of its place, needed there or not: so one drive
    /// more never breaks a rule that was met.
    media: Vec<MediaSet>,
}

impl FullCopies {
    pub fn of(topology: &Topology, rolls: &[&Spread]) -> Self {
        let units = topology.units();
        let held: BTreeSet<usize> = rolls.iter().flat_map(|roll| roll.units().iter().copied()).collect();
        let whole = |set: &[usize]| rolls.iter().all(|roll| roll.survives(|unit| !set.contains(&unit)));
        let (mut places, mut media) = (Vec::new(), Vec::new());
        for place in 0..topology.places().len() {
            let here = held.iter().copied().filter(|unit| units[*unit].place == place);
            // A drive with all of the shoot is a copy by itself: that never makes them fewer.
            let (single, mut partial): (Vec<usize>, Vec<usize>) =
                here.clone().partition(|unit| whole(&[*unit]));
            partial.truncate(MAX_PARTIAL);
            let copies = single.len() + most_disjoint(&partial, &whole);
            if copies > 0 {
                places.extend(iter::repeat_n(place, copies));
                media.extend(here.map(|unit| units[unit].media));
            }
        }
        Self { places, media }
    }

    pub fn count(&self) -> usize {
        self.places.len()
    }

    /// Whether they are as many, in as many sites and on as many media as the rule says, or more.
    pub fn enough(&self, rule: &Rule) -> bool {
        let places: BTreeSet<usize> = self.places.iter().copied().collect();
        self.count() >= usize::from(rule.copies)
            && places.len() > usize::from(rule.offsite)
            && spans_media(&self.media, rule.media)
    }
}

/// How many disjoint subsets of `units` are `whole` at most, over all subsets by size of what they leave.
fn most_disjoint(units: &[usize], whole: &impl Fn(&[usize]) -> bool) -> usize {
    let members = |mask: usize| -> Vec<usize> {
        units.iter().enumerate().filter(|(at, _)| mask >> at & 1 == 1).map(|(_, unit)| *unit).collect()
    };
    let all = (1usize << units.len()) - 1;
    let mut wholes: Vec<usize> = Vec::new();
    // Ascending, so that a subset comes before what contains it: only minimal ones are kept.
    for mask in 1..=all {
        if !wholes.iter().any(|smaller| smaller & mask == *smaller) && whole(&members(mask)) {
            wholes.push(mask);
        }
    }
    fn pack(wholes: &[usize], left: usize) -> usize {
        let fit = wholes.iter().enumerate().filter(|(_, mask)| *mask & left == **mask);
        fit.map(|(at, mask)| 1 + pack(&wholes[at + 1..], left & !mask)).max().unwrap_or(0)
    }
    pack(&wholes, all)
}
