//! When the loss of a site is to be rehearsed, and by whom: from the records, the clock and the settings alone.

use safelight_proto::journal::is_journal;
use std::collections::BTreeSet;

use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Site;

use crate::node::state::State;
use crate::place::{Topology, VolumeView};

/// After a drill that failed the next one comes after this long, milliseconds, or a period if that is shorter.
const AFTER_FAILURE_MS: u64 = 24 * 3_600_000;

/// A node that has just started has better things to do for so long, milliseconds, unless a whole period was missed.
const SETTLING_MS: u64 = 5 * 60_000;

impl State {
    /// The sites that hold something of the library: those whose loss means something.
    pub fn drill_sites(&self) -> BTreeSet<Site> {
        self.topology().volumes().iter().map(|volume| volume.site.clone()).collect()
    }

    /// The site whose loss this node is to rehearse now, the longest overdue, none of `skip`: it is a studio, the first
    /// in line for it, and the others who would be needed are within reach. Those are not waited for beyond half a
    /// period: that they are away is then what the drill has to say.
    pub fn drill_due(&self, skip: &BTreeSet<Site>) -> Option<Site> {
        let period = self.settings().drill_period;

        if period == 0 || self.is_blind() || !self.settings().within_hours || !self.am_studio() {
            return None;
        }
        let sites = self.drill_sites();
        if sites.len() < 2 {
            return None;
        }
        let settled = self.presence().running_for(self.now()) >= SETTLING_MS;
        // To say when the first photos came takes a look at every roll.
        let mut first = None;
        let mut due: Vec<(u64, Site)> = Vec::new();
        for site in sites.into_iter().filter(|site| !skip.contains(site) && self.is_first_for_drill(site)) {
            let since = self.drill_next(&site).or_else(|| {
                let standing = *first.get_or_insert_with(|| self.manifest().standing());
                (standing.files > 0).then(|| standing.oldest.millis().saturating_add(period))
            });
            let Some(over) = since.and_then(|since| self.now().wall.checked_sub(since)) else { continue };
            let time = (settled || over >= period) && (over >= period / 2 || self.all_near_but(&site));
            if time && self.travellers_can_be_spared(&site) {
                due.push((over, site));
            }
        }
        let longest = due.into_iter().max_by(|a, b| (a.0, &b.1).cmp(&(b.0, &a.1)));
        longest.map(|(_, site)| site).filter(|_| self.manifest().standing().files > 0)
    }

    /// When the next drill without `site` is due by the last one, milliseconds since 1970; nothing when there was none.
    /// One that stands in the future by a broken clock says nothing.
    fn drill_next(&self, site: &Site) -> Option<u64> {
        let past = self.manifest().drills(site).filter(|drill| self.now().is_credible(drill.at.millis()));
        let last = past.max_by_key(|drill| (drill.at, drill.author))?;
        let period = self.settings().drill_period;
        let wait = if last.drill.passed { period } else { period.min(AFTER_FAILURE_MS) };
        Some(last.at.millis().saturating_add(wait))
    }

    /// Whether this node is the one to rehearse the loss of `site`: of the studios within reach one that stands elsewhere,
    /// for it has shards of its own that it may read, then by a hash. Two that think so do no harm.
    fn is_first_for_drill(&self, site: &Site) -> bool {
        let near = self.near();
        let studios = near.filter(|node| self.is_studio(node));
        let rank = |node: &&NodeId| {
            let draw = *blake3::hash(&[site.key().as_bytes(), &node.0].concat()).as_bytes();
            (self.manifest().stands_at(node).as_ref() == Some(site), draw)
        };
        studios.min_by_key(rank) == Some(&self.id())
    }

    /// Whether all can be read without `site` though some drives lie somewhere unplugged. Where it cannot, there is nothing
    /// to rehearse until they are back: that a drive is in its bank box is no failure.
    fn travellers_can_be_spared(&self, site: &Site) -> bool {
        let topology = self.topology();
        let away =
            |view: &&VolumeView| self.manifest().volume(&view.id).is_some_and(|(_, info)| info.absent != 0);
        if topology.volumes().iter().find(away).is_none() {
            return true;
        }
        let there = topology.volumes().iter().filter(|view| view.site != *site && !away(view));
        let there = Topology::new(there.cloned());
        let standing = self
            .manifest()
            .rolls()
            .map(|(roll, _)| roll)
            .filter(|roll| self.manifest().is_shown(roll) && !is_journal(roll.shoot));
        standing.into_iter().all(|roll| self.is_readable(&roll.roll, &there))
    }

    /// Whether every node that would be needed without `site` is within reach.
    fn all_near_but(&self, site: &Site) -> bool {
        let topology = self.topology();
        let mut others = topology.volumes().iter().filter(|volume| volume.site != *site);
        others.all(|volume| self.is_near(&volume.node))
    }
}
