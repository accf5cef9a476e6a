//! Observed places: computers that have met on a local network can burn together, whatever their sites are called.
//!
//! Each node lists its meetings in its node record (`state/neighbours.rs`), so all nodes come to the same result.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::NodeId;
use safelight_proto::record::{Explanation, Hlc, Visit};
use safelight_proto::vocabulary::{Media, Site};

use crate::node::state::State;
use crate::place::UnexplainedLaptop;

/// Two computers of different sites that have shared a local network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meeting {
    /// The computer that was away from its own site. If that is unknown, the one that joined the library later.
    pub visitor: NodeId,
    pub visitor_site: Site,
    pub host: NodeId,
    pub host_site: Site,
    /// The owner has not said which of the two was away, so each counts at the other's site.
    pub is_mutual: bool,
    /// The owner has confirmed that the visitor travels.
    pub is_confirmed: bool,
}

/// The strength of the evidence that a computer was the visitor in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Travelled {
    Unknown,
    /// The other computers of its site did not see the meeting. They may be the ones that were away, so this only chooses whom
    /// the owner is asked about.
    Inferred,
    Confirmed,
}

/// Pairs of nodes that have met, the lower id first.
type Pairs = BTreeSet<(NodeId, NodeId)>;

fn pair(one: NodeId, other: NodeId) -> (NodeId, NodeId) {
    (one.min(other), one.max(other))
}

impl State {
    /// The meetings that count.
    pub fn meetings(&self) -> Vec<Meeting> {
        let pairs = self.pairs_that_met();
        pairs.iter().filter_map(|(one, other)| self.meeting(*one, *other, &pairs)).collect()
    }

    /// For each portable computer, the other sites that it may be carried to. A first visit is observed too late to move any shards,
    /// and not at all if the visitor is switched off, so visits are expected until the owner says that it stays at its own site.
    pub fn expected_visits(&self) -> BTreeMap<NodeId, BTreeSet<Site>> {
        let members = self.manifest().members().iter().map(|(id, _)| *id);
        let portable = members.filter(|id| self.is_portable(id) && self.may_still_exist(id));
        portable.map(|id| (id, self.destinations(id))).filter(|(_, sites)| !sites.is_empty()).collect()
    }

    /// The laptops whose visits are expected only because the owner has not said where they go.
    pub fn unexplained_laptops(&self) -> BTreeMap<NodeId, UnexplainedLaptop> {
        let meetings = self.meetings();
        let mut expected = self.expected_visits();
        expected.retain(|id, _| !self.is_said_to_travel(id) && meetings.iter().all(|met| met.visitor != *id));
        let describe = |(id, sites): (NodeId, BTreeSet<Site>)| {
            let studios = self.other_studio_sites(id);
            let studios = if studios == sites { BTreeSet::new() } else { studios };
            (id, UnexplainedLaptop { name: self.name_of(&id), sites, studios })
        };
        expected.into_iter().map(describe).collect()
    }

    fn is_portable(&self, node: &NodeId) -> bool {
        let is_laptop = self.manifest().node(node).is_some_and(|info| info.is_laptop);
        let stays = self.manifest().arrived_at(node) != Hlc::default();
        is_laptop && !stays || self.is_said_to_travel(node)
    }

    fn is_said_to_travel(&self, node: &NodeId) -> bool {
        self.manifest().explanation(node) == Some(Explanation::Travels)
    }

    /// A site with only a NAS may be the owner's as well as a friend's. So every site but a data centre is a destination, until
    /// she has said that the computer travels and a studio or a meeting shows where to.
    fn destinations(&self, node: NodeId) -> BTreeSet<Site> {
        let manifest = self.manifest();
        let mut sites = self.other_studio_sites(node);
        let has_been_seen = || self.meetings().iter().any(|meeting| meeting.visitor == node);
        if self.is_said_to_travel(&node) && (!sites.is_empty() || has_been_seen()) {
            return sites;
        }
        let own = manifest.stands_at(&node);
        let drives = manifest.each_volume().filter(|(_, info)| info.media != Media::Cloud);
        let hosts = drives.filter_map(|(host, _)| manifest.stands_at(&host));
        sites.extend(hosts.filter(|site| own.as_ref() != Some(site)));
        sites
    }

    /// Lost studios are included: the owner still goes there when a desktop is replaced.
    fn other_studio_sites(&self, node: NodeId) -> BTreeSet<Site> {
        let manifest = self.manifest();
        let own = manifest.stands_at(&node);
        let studios = manifest.members().iter().filter(|(id, _)| self.is_studio(id));
        let sites = studios.filter_map(|(id, _)| manifest.stands_at(id));
        sites.filter(|site| own.as_ref() != Some(site)).collect()
    }

    /// For each computer that has been seen or is expected elsewhere, the other sites that it counts as lost with.
    pub fn visited_sites(&self) -> BTreeMap<NodeId, BTreeSet<Site>> {
        let mut visited = self.expected_visits();
        for meeting in self.meetings() {
            visited.entry(meeting.visitor).or_default().insert(meeting.host_site);
            if meeting.is_mutual {
                visited.entry(meeting.host).or_default().insert(meeting.visitor_site);
            }
        }
        visited
    }

    /// Of two nodes, the one that was admitted later.
    pub fn newer_member(&self, one: NodeId, other: NodeId) -> NodeId {
        let admitted =
            |node: NodeId| (self.manifest().members().admission(&node).map(|record| record.hlc), node);
        if admitted(one) > admitted(other) { one } else { other }
    }

    /// The latest arrival of either node. Meetings from before it are void.
    pub(crate) fn last_move(&self, one: &NodeId, other: &NodeId) -> Hlc {
        self.manifest().arrived_at(one).max(self.manifest().arrived_at(other))
    }

    /// Either side's record is enough: the other may run an earlier version.
    fn pairs_that_met(&self) -> Pairs {
        let manifest = self.manifest();
        // A computer that is gone for good could never withdraw its meetings.
        let grace = self.grace();
        let counts = |node: &NodeId, last_met: u64| {
            let is_recent = self.now().wall.abs_diff(last_met) <= grace.node.max(grace.site);
            self.may_still_exist(node)
                && (self.has_answered(node) || is_recent)
                && manifest.explanation(node) != Some(Explanation::Vpn)
        };
        let mut pairs = Pairs::new();
        for (observer, _) in manifest.members().iter() {
            for (other, met) in manifest.node(observer).into_iter().flat_map(|info| &info.neighbours) {
                let is_current =
                    met.visit != Visit::Ended && met.after_move >= self.last_move(observer, other);
                if is_current && counts(observer, met.last_met) && counts(other, met.last_met) {
                    pairs.insert(pair(*observer, *other));
                }
            }
        }
        pairs
    }

    /// The grace period of a member that has never answered runs from the day this node joined. It is ignored here, or two
    /// newcomers with the same records would see different places.
    fn may_still_exist(&self, node: &NodeId) -> bool {
        if self.has_answered(node) {
            self.counts_within(self.grace(), node)
        } else {
            self.manifest().members().get(node).is_some() && !self.manifest().is_lost(node)
        }
    }

    fn meeting(&self, one: NodeId, other: NodeId, pairs: &Pairs) -> Option<Meeting> {
        let site = |node: NodeId| self.manifest().stands_at(&node);
        if site(one) == site(other) {
            return None;
        }
        let of_one = self.travelled(one, other, pairs);
        let of_other = self.travelled(other, one, pairs);
        let visitor = match of_one.cmp(&of_other) {
            Ordering::Greater => one,
            Ordering::Less => other,
            Ordering::Equal => self.newer_member(one, other),
        };
        let host = if visitor == one { other } else { one };
        Some(Meeting {
            visitor,
            visitor_site: site(visitor)?,
            host,
            host_site: site(host)?,
            is_mutual: (of_one == Travelled::Confirmed) == (of_other == Travelled::Confirmed),
            is_confirmed: of_one.max(of_other) == Travelled::Confirmed,
        })
    }

    /// Whether `node` met `other` away from its own site. A computer of that site is a witness only if it has met `node`:
    /// one in a container's network never discovers anybody.
    fn travelled(&self, node: NodeId, other: NodeId, pairs: &Pairs) -> Travelled {
        let manifest = self.manifest();
        if self.is_said_to_travel(&node) {
            return Travelled::Confirmed;
        }
        let site = manifest.stands_at(&node);
        let members = manifest.members().iter().map(|(id, _)| *id);
        let mut witnesses = members
            .filter(|id| *id != node && manifest.stands_at(id) == site && self.may_still_exist(id))
            .peekable();
        let missed_it =
            |witness| pairs.contains(&pair(witness, node)) && !pairs.contains(&pair(witness, other));
        if witnesses.peek().is_some() && witnesses.all(missed_it) {
            Travelled::Inferred
        } else {
            Travelled::Unknown
        }
    }
}
