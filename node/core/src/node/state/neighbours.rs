//! Keeps the list of members that this node has met on a local network. The node record stores and shares it.

use std::collections::BTreeMap;

use safelight_proto::id::NodeId;
use safelight_proto::limit;
use safelight_proto::record::{Body, Neighbour, NodeInfo, Visit};

use crate::node::facts::memory::DAY_MS;
use crate::node::state::{State, Writer};

/// A connected member that is not discovered for this long is elsewhere. Discovery asks every five minutes.
const APART_AFTER_MS: u64 = 15 * 60_000;

/// Longer than a holiday, after which a laptop is back on its desk.
const MEETING_RETENTION_MS: u64 = 30 * DAY_MS;

impl Writer<'_> {
    pub(crate) fn set_neighbour(&mut self, peer: NodeId, present: bool) {
        self.state.presence.set_neighbour(peer, present, self.state.now);
        self.publish_neighbours();
    }

    /// Publishes the node record if its list of neighbours is out of date.
    pub(crate) fn publish_neighbours(&mut self) {
        let published = self.manifest.node(&self.id());
        let current = self.current_neighbours();
        if published.map_or(current.is_empty(), |info| info.neighbours == current) {
            return;
        }
        let unnamed = || NodeInfo { name: self.name_of(&self.id()), ..NodeInfo::default() };
        let info = self.announced().or(published).cloned().unwrap_or_else(unnamed);
        // Publishing fills in the list.
        self.say(vec![Body::from(info)]);
    }
}

impl State {
    /// The published list, updated by the present observations.
    pub(super) fn current_neighbours(&self) -> BTreeMap<NodeId, Neighbour> {
        let published = self.manifest.node(&self.id()).map(|info| &info.neighbours);
        let known = published.into_iter().flat_map(BTreeMap::keys);
        let mut current = BTreeMap::new();
        for peer in known.chain(self.presence.neighbours()) {
            if self.manifest.members().get(peer).is_some() && current.len() < limit::NEIGHBOURS {
                let before = published.and_then(|list| list.get(peer)).copied();
                current.extend(self.updated_neighbour(peer, before).map(|met| (*peer, met)));
            }
        }
        current
    }

    fn updated_neighbour(&self, peer: &NodeId, before: Option<Neighbour>) -> Option<Neighbour> {
        let after_move = self.last_move(&self.id(), peer);
        let before = before.filter(|met| met.after_move >= after_move);
        let age = |met: &Neighbour| self.now.wall.abs_diff(met.last_met);
        if self.presence.neighbours().contains(peer) {
            let visit = match before.map(|met| met.visit) {
                None => self.kind_of_first_meeting(peer),
                Some(Visit::First) => Visit::First,
                Some(Visit::Ended | Visit::Regular) => Visit::Regular,
            };
            let unchanged = before.filter(|met| met.visit == visit && age(met) < DAY_MS);
            return unchanged.or(Some(Neighbour { last_met: self.now.wall, after_move, visit }));
        }
        // Silence ends no meeting: a computer that is switched off may still be on the same desk.
        if self.presence.apart_for(peer, self.now) < APART_AFTER_MS {
            return before;
        }
        let met = before.filter(|met| age(met) < MEETING_RETENTION_MS)?;
        Some(if met.visit == Visit::First { Neighbour { visit: Visit::Ended, ..met } } else { met })
    }

    /// The owner's own computers meet again. A vault of another site is usually just being filled, or visited.
    fn kind_of_first_meeting(&self, peer: &NodeId) -> Visit {
        let is_same_site = self.manifest.stands_at(peer) == self.manifest.stands_at(&self.id());
        if is_same_site || self.am_studio() && self.is_studio(peer) { Visit::Regular } else { Visit::First }
    }
}
