//! Queries on the inbox: rolls from vaults that no studio has accepted yet. `facts/inbox.rs` describes the quota.

use std::collections::BTreeMap;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Packed, VolumeInfo};

use crate::node::state::State;

/// One vault's unaccepted rolls, as far as they bear on other nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Backlog {
    /// Bytes of the files that wait until a studio accepts them.
    pub waiting: u64,
    /// Some volume has, or is to have, more than half of what it takes.
    pub fills: bool,
}

impl State {
    /// Whether what `volume` lacks of `roll` does not come to it before a studio accepts the roll.
    pub fn inbox_stops(&self, roll: &RollId, volume: &VolumeId) -> bool {
        self.inbox().stops(roll, volume)
    }

    /// Whether any volume waits until a studio accepts `roll`.
    pub fn waits_in_inbox(&self, roll: &RollId) -> bool {
        self.inbox().waits(roll)
    }

    /// Whether `node` makes no new shards for `roll`: another took it in, and all volumes of `node` have as much of that
    /// vault's as they take. Where they are meant to go does not matter, for they would lie on its own volumes first.
    pub(crate) fn has_enough(&self, roll: &RollId, node: NodeId) -> bool {
        let Some(parcel) = self.inbox().get(roll).filter(|p| p.by != node && !p.urgent) else {
            return false;
        };
        let volumes = self.manifest().each_volume().filter(|(host, info)| *host == node && info.absent == 0);
        let volumes = volumes.map(|(_, info)| info.volume).filter(|volume| !self.is_leaving(volume));
        let full = |volume| self.inbox().is_full(volume, parcel.by);
        // Who has no volume lacks something else.
        self.waits_in_inbox(roll) || volumes.map(full).min() == Some(true)
    }

    /// How much more each volume of others takes of what this node takes in, before a studio accepts it: no entry where that is
    /// not limited.
    pub fn inbox_room(&self) -> BTreeMap<VolumeId, u64> {
        if self.am_studio() || !self.has_inbox() {
            return BTreeMap::new();
        }
        let limited =
            self.manifest().each_volume().filter(|(host, info)| *host != self.id() && info.inbox > 0);
        let room = |info: &VolumeInfo| self.inbox().room(info.volume, self.id()).unwrap_or(info.inbox);
        limited.map(|(_, info)| (info.volume, room(info))).collect()
    }

    /// The backlog of each vault that has a large one.
    pub fn backlogs(&self) -> BTreeMap<NodeId, Backlog> {
        let mut backlogs: BTreeMap<NodeId, Backlog> = BTreeMap::new();
        for by in self.inbox().over_half() {
            backlogs.entry(by).or_default().fills = true;
        }
        for (roll, by) in self.inbox().waiting() {
            let bytes = self.manifest().roll(roll).map_or(0, |(body, _)| self.real_bytes(body));
            let backlog = backlogs.entry(by).or_default();
            backlog.waiting = backlog.waiting.saturating_add(bytes);
        }
        backlogs
    }

    /// Builds the records that accept these rolls, skipping those accepted already.
    pub fn acceptance_records(&self, rolls: impl IntoIterator<Item = RollId>) -> Vec<Body> {
        let unaccepted = rolls.into_iter().filter(|roll| self.manifest().unaccepted_from(roll).is_some());
        unaccepted.map(|roll| Body::Packed(Packed { roll, stands: true })).collect()
    }

    /// The records to publish before this node first announces inbox quotas. The first studio that does so accepts
    /// all that vaults took in until then, for nobody could accept it before. `None` as long as it has not heard what there
    /// is.
    pub fn initial_acceptances(&self) -> Option<Vec<Body>> {
        if !self.am_studio() || self.has_inbox() {
            return Some(Vec::new());
        }
        let alone = self.manifest().members().iter().all(|(node, _)| *node == self.id());
        let knows = alone || self.has_heard_anybody();
        knows.then(|| self.acceptance_records(self.manifest().rolls().map(|(roll, _)| roll.roll)))
    }

    /// Whether any studio can accept something: one of a version that knows no inbox says nothing of it.
    pub(crate) fn has_inbox(&self) -> bool {
        self.manifest().each_volume().any(|(host, info)| info.inbox > 0 && self.is_studio(&host))
    }
}
