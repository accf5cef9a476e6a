//! For how long a studio has known each roll, in its own running time. Unlike a date, that is right whatever any clock shows.

use std::collections::BTreeMap;

use safelight_proto::id::NodeId;
use safelight_proto::record::Hlc;

/// Sightings are merged as they age, so that an age is too low by this part of it at most.
const PRECISION_DIVISOR: u64 = 16;

/// Times are milliseconds of running time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Arrivals {
    pub running_ms: u64,
    /// For each author, ascending: the timestamp of its newest roll, and when that was first seen. An author's timestamps only grow.
    pub sightings: BTreeMap<NodeId, Vec<(Hlc, u64)>>,
}

impl Arrivals {
    /// Notes the timestamp of the newest roll that is known of an author now.
    pub fn note(&mut self, author: NodeId, newest: Hlc) {
        let sightings = self.sightings.entry(author).or_default();
        if sightings.last().is_some_and(|(last, _)| *last >= newest) {
            return;
        }
        sightings.push((newest, self.running_ms));
        for at in (1..sightings.len() - 1).rev() {
            let after = sightings[at + 1].1;
            if after.saturating_sub(sightings[at - 1].1)
                <= self.running_ms.saturating_sub(after) / PRECISION_DIVISOR
            {
                sightings.remove(at);
            }
        }
    }

    /// For how long a roll has been known at least.
    pub fn age_ms(&self, author: NodeId, timestamp: Hlc) -> u64 {
        let mut sightings = self.sightings.get(&author).into_iter().flatten();
        let first = sightings.find(|(newest, _)| *newest >= timestamp);
        first.map_or(0, |(_, seen_ms)| self.running_ms.saturating_sub(*seen_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ages_are_never_too_high_and_few_sightings_keep_them_close() {
        let author = NodeId([1; 32]);
        let mut arrivals = Arrivals::default();
        for second in 0..=20_000 {
            arrivals.running_ms = second * 1000;
            arrivals.note(author, Hlc(second));
        }
        for second in 0..=20_000 {
            let age = (20_000 - second) * 1000;
            assert!((age - age / PRECISION_DIVISOR..=age).contains(&arrivals.age_ms(author, Hlc(second))));
        }
        assert!(arrivals.sightings[&author].len() < 300);
        assert_eq!(arrivals.age_ms(NodeId([2; 32]), Hlc(1)), 0, "an early date makes no roll old");
    }
}
