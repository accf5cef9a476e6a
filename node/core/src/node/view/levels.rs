//! How full volumes are and will be, and what could be moved off them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{RollId, VolumeId};
use safelight_proto::record::Layout;
use safelight_proto::vocabulary::Rule;

use crate::manifest::{Holdings, holds};
use crate::node::facts::pool::Pool;
use crate::node::state::State;
use crate::place::{LossRates, VolumeView};
use crate::place::{Topology, kept_free};
use crate::repair::{Level, SettledRoll, relief};

impl State {
    /// How full each volume that stays will be. One that is not there, or turns shards away, is no volume to count on.
    pub(crate) fn levels(&self, pool: &Pool) -> BTreeMap<VolumeId, Level> {
        pool.all().volumes().iter().filter_map(|view| self.level(view)).collect()
    }

    pub(crate) fn level(&self, view: &VolumeView) -> Option<(VolumeId, Level)> {
        let capacity = match self.manifest().volume(&view.id) {
            Some((_, info)) if info.absent != 0 => return None,
            Some((_, info)) => info.capacity,
            None => view.free.saturating_add(view.used),
        };
        let going = self.reservations().total().going.get(&view.id).copied().unwrap_or(0);
        let free = view.free.saturating_add(going).min(capacity);
        (capacity > 0).then_some((view.id, Level { capacity, free }))
    }

    /// `topology` without the room that this studio keeps free for the next cards; nothing while a roll of so many bytes would leave
    /// that alone anyhow.
    pub fn sparing(&self, topology: &Topology, bytes: u64) -> Option<Topology> {
        let own = || topology.volumes().iter().filter(|view| view.node == self.id() && self.am_studio());
        let kept = |view: &VolumeView| {
            self.manifest().volume(&view.id).map_or(0, |(_, info)| kept_free(info.capacity))
        };
        let (free, wanted) = own().fold((0u64, bytes), |(free, wanted), view| {
            (free.saturating_add(view.free), wanted.saturating_add(kept(view)))
        });
        own().next().filter(|_| free < wanted)?;
        let spared = own().map(|view| (view.id, kept(view).saturating_sub(self.staged_bytes(&view.id))));
        Some(topology.clone().less_room(&spared.collect()))
    }

    /// Bytes that lie on a volume of this node only until others have them.
    pub fn staged_bytes(&self, volume: &VolumeId) -> u64 {
        self.shards().on(volume).filter(|shard| shard.staged).map(|shard| shard.bytes).sum()
    }

    /// Finds a move of one shard of a settled roll off `from`: its destination, the new layout, and its bytes.
    pub(crate) fn relief_on(
        &self,
        pool: &Pool,
        levels: &BTreeMap<VolumeId, Level>,
        rule: Rule,
        roll: &RollId,
        from: VolumeId,
    ) -> Option<(VolumeId, Layout, u64)> {
        let (layout, coding) = self.manifest().laid_out(roll)?;
        let (k, bytes) = (coding.k, coding.shard_bytes);
        let resting = SettledRoll { rule, k, bytes, volumes: &layout.volumes };
        let (to, volumes) = relief(pool.all(), levels, &LossRates::default(), resting, from)?;
        Some((to, Layout { volumes, levels: true, ..layout.clone() }, bytes))
    }

    /// Bytes of shards that are meant for each volume and are not there yet.
    pub fn reserved_bytes(&self) -> &BTreeMap<VolumeId, u64> {
        &self.reservations().total().coming
    }

    /// Bytes of `roll` that each volume is to have and has not.
    pub(crate) fn missing(&self, roll: &RollId, holdings: &Holdings) -> BTreeMap<VolumeId, u64> {
        let mut missing = BTreeMap::new();
        let Some((layout, coding)) = self.manifest().laid_out(roll) else { return missing };
        let held = holdings.get(&layout.coding);
        for (index, volume) in (0u8..).zip(&layout.volumes) {
            if !holds(held, volume, index) {
                let bytes: &mut u64 = missing.entry(*volume).or_default();
                *bytes = bytes.saturating_add(coding.shard_bytes);
            }
        }
        missing
    }

    pub(crate) fn newest_first(&self, rolls: impl IntoIterator<Item = RollId>) -> Vec<RollId> {
        let mut rolls = Vec::from_iter(BTreeSet::from_iter(rolls));
        rolls.sort_by_cached_key(|id| Reverse((self.manifest().roll_timestamp(id).unwrap_or_default(), *id)));
        rolls
    }
}

/// Accounts for `bytes` that move between two volumes.
pub(crate) fn shift(levels: &mut BTreeMap<VolumeId, Level>, from: VolumeId, to: VolumeId, bytes: u64) {
    levels.entry(from).and_modify(|level| level.free = level.free.saturating_add(bytes));
    levels.entry(to).and_modify(|level| level.free = level.free.saturating_sub(bytes));
}
