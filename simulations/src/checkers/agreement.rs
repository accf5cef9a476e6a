//! Whether the nodes know the same.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::manifest::Manifest;
use safelight_core::world::machine::EPOCH;
use safelight_proto::id::RecordId;
use safelight_proto::record::{Hlc, Key};

use crate::checkers::simulation::Simulation;

/// What was said so lately need not have come everywhere, milliseconds.
const LATELY: u64 = 60_000;

impl Simulation {
    /// Whether all members that run know the same.
    pub fn agrees(&self) -> bool {
        let mut sets = self.manifests().map(|(_, manifest)| manifest.ids());
        let first = sets.next();
        sets.all(|set| Some(set) == first)
    }

    /// They know the same, but for what was said in the last moments: while shards are on their way somebody always says
    /// something.
    pub fn check_agreement(&mut self) {
        let Some((_, first)) = self.manifests().next() else { return };
        let old = self.manifests().flat_map(|(_, other)| self.long_different(first, other)).next();
        if let Some(key) = old {
            let known =
                self.manifests().map(|(machine, manifest)| format!("{machine}: {}", manifest.count()));
            let known = known.collect::<Vec<_>>().join(", ");
            self.report("convergence", format!("records differ: {known}; one of them is {key:?}"));
        }
    }

    fn manifests(&self) -> impl Iterator<Item = (usize, &Manifest)> {
        let nodes = self.members_that_run().into_iter().filter_map(|m| Some((m, self.node(m)?)));
        nodes.map(|(machine, node)| (machine, node.manifest()))
    }

    /// What the two do not know the same of, though nobody has said anything about it for a while.
    fn long_different(&self, one: &Manifest, other: &Manifest) -> Vec<Key> {
        let lacks = |here: &Manifest, there: &Manifest| -> BTreeSet<(Hlc, RecordId)> {
            here.ids().iter().filter(|id| !there.ids().contains(id)).copied().collect()
        };
        if one.ids() == other.ids() {
            return Vec::new();
        }
        let mut said: BTreeMap<Key, Hlc> = BTreeMap::new();
        for (manifest, only) in [(one, lacks(one, other)), (other, lacks(other, one))] {
            let differ = manifest.entries().filter(|(_, entry)| only.contains(&(entry.hlc, entry.id)));
            for (key, entry) in differ {
                let last = said.entry(key.clone()).or_default();
                *last = entry.hlc.max(*last);
            }
        }
        let now = EPOCH + self.now;
        let lately = now.saturating_sub(LATELY)..=now + LATELY;
        said.into_iter().filter(|(_, last)| !lately.contains(&last.millis())).map(|(key, _)| key).collect()
    }
}
