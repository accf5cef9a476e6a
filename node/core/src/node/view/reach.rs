//! The sets of drives behind verdicts: the drives that answer now, those that are expected back, and those that answered lately
//! enough to format a card by. Repairs have their own patience ([`State::counts`]).

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::VolumeInfo;

use crate::node::state::State;
use crate::place::Topology;

/// A card may be formatted by the word of nodes that answered within this time, milliseconds.
pub const RECENT_ANSWER_MS: u64 = 10 * 60_000;

impl State {
    /// Whether `volume` is there now: its node is within reach and finds it.
    pub fn answers(&self, volume: &VolumeId) -> bool {
        self.manifest().volume(volume).is_some_and(|(host, info)| self.is_there(&host, info))
    }

    fn is_there(&self, host: &NodeId, info: &VolumeInfo) -> bool {
        match *host == self.id() {
            true => self.shards().is_open(&info.volume),
            false => info.absent == 0 && self.connected().contains(host) && !self.manifest().is_lost(host),
        }
    }

    /// The volumes that are there now.
    pub fn answering(&self) -> Topology {
        self.topology_of(|host, info| self.is_there(host, info))
    }

    /// The volumes that a verdict rests on: those that are there, and those that are expected back by the library's grace
    /// times. Who has never answered this node may not exist any more, and a leaving volume that is silent may have been wiped.
    /// Trust in a silent volume ends when a possible replacement is added.
    pub fn judged(&self) -> Topology {
        // A node that is alone calls nothing safe anyway, and tells how things last stood.
        let (grace, is_alone) = (self.grace(), self.is_alone());
        self.topology_of(|host, info| {
            let may_be_gone =
                self.is_overdue(grace, host) || (!self.is_near(host) && self.is_leaving(&info.volume));
            self.has_answered(host)
                && (is_alone || !may_be_gone)
                && self.counts_within(grace, host)
                && self.is_there_or_trusted(grace, host, info)
                && !self.replacements().contains_key(&info.volume)
        })
    }

    /// The volumes by which a card may be formatted: on nodes that answered lately, and drives that were taken elsewhere on
    /// purpose. What such a drive is said to hold was verified before it left. A drive that a studio has seen since its host's last
    /// answer does not count: that answer says nothing of what was done to it there.
    pub fn answered_lately(&self) -> Topology {
        let grace = self.grace();
        let lately = |host: &NodeId| self.presence().answered_within(RECENT_ANSWER_MS, host, self.now());
        self.topology_of(|host, info| {
            *host == self.id() && self.is_there(host, info)
                || *host != self.id()
                    && info.absent == 0
                    && lately(host)
                    && self.counts_within(grace, host)
                    && self.sighted_on(*host, info).is_empty()
                || self.travels(host, info)
        })
    }

    /// Whether a studio's drive was unplugged to stand at a site of its own, and is still trusted there.
    pub(super) fn travels(&self, host: &NodeId, info: &VolumeInfo) -> bool {
        info.absent != 0
            && info.site.is_some()
            && self.is_studio(host)
            && self.has_answered(host)
            && self.is_there_or_trusted(self.grace(), host, info)
    }

    /// The volumes that were there when another node last answered.
    pub(crate) fn answered_last(&self) -> Topology {
        let away = |host: &NodeId| match *host == self.id() {
            true => None,
            false => self.has_answered(host).then(|| self.presence().away_for(host, self.now())),
        };
        let last = self.manifest().members().iter().filter_map(|(id, _)| away(id)).min().unwrap_or_default();
        let then = self.now().wall.saturating_sub(last.saturating_add(RECENT_ANSWER_MS));
        self.topology_of(|host, info| {
            let answered = away(host).is_none_or(|away| away <= last.saturating_add(RECENT_ANSWER_MS));
            let was_there = info.absent == 0 || info.absent >= then;
            self.has_answered(host) && !self.manifest().is_lost(host) && answered && was_there
        })
    }

    /// Whether `roll` can be rebuilt from what answers now.
    pub fn is_readable_now(&self, roll: &RollId) -> bool {
        self.is_readable_without(roll, &[])
    }

    /// Whether the drives that answer claim too few shards of some roll. If not, a roll that cannot be read only waits for a proof,
    /// or for the news that a shard has moved.
    pub fn lacks_shards_now(&self) -> bool {
        let mut live = self.manifest().rolls().map(|(roll, _)| &roll.roll).filter(|roll| !self.is_dead(roll));
        live.any(|roll| !self.manifest().has_enough_on(roll, |volume| self.answers(volume)))
    }

    /// Like [`Self::is_readable_now`], without the drives of these nodes.
    pub fn is_readable_without(&self, roll: &RollId, nodes: &[NodeId]) -> bool {
        let manifest = self.manifest();
        let is_left_out =
            |volume: &VolumeId| nodes.iter().any(|node| manifest.host_of(volume) == Some(*node));
        manifest.has_enough_on(roll, |volume| {
            self.answers(volume) && manifest.believed(roll, volume) && !is_left_out(volume)
        })
    }
}
