//! Which node plans the repairs of a roll.
//!
//! No election: all rank the nodes within reach alike (rendezvous hashing, Thaler and Ravishankar 1998) and the first
//! takes care. When it is quiet the next one does; two that both think it is their turn plan the same, and do no harm.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::VolumeInfo;

use crate::node::facts::pool::{Among, Pool};
use crate::node::state::State;
use crate::node::view::volumes::free_on;
use crate::repair::Repair;

impl State {
    /// The node that sees to `roll` now: of those within reach one that can make shards of it without fetching any, a
    /// studio before a vault, then by a hash that spreads the rolls.
    pub fn caretaker(&self, roll: &RollId) -> Option<NodeId> {
        self.caretaker_on(roll, &mut self.pool().clone())
    }

    /// The caretaker of `roll` given `pool`, which caches the plans that this takes.
    pub(crate) fn caretaker_on(&self, roll: &RollId, pool: &mut Pool) -> Option<NodeId> {
        let first = self.first_in_line(roll, pool, |_| true)?;
        // Only studios can tell which shoots are one, and so where literal copies belong. Anybody can make those that are laid out.
        let full = self.manifest().body(roll).is_some_and(|body| self.rule_of(body).full)
            && self.unmade(roll, pool).is_empty();
        match !self.is_studio(&first) && (full || self.takes_a_studio(roll, first, pool)) {
            true => self.first_in_line(roll, pool, |node| self.is_studio(node)).or(Some(first)),
            false => Some(first),
        }
    }

    /// Whether it can be this node's turn at all. Only two nodes have to plan to know more: the first in line and the first
    /// studio; the other thousand need not.
    pub(crate) fn may_see_to(&self, roll: &RollId, pool: &Pool) -> bool {
        let Some(first) = self.first_in_line(roll, pool, |_| true) else { return false };
        first == self.id()
            || !self.is_studio(&first)
                && self.am_studio()
                && self.first_in_line(roll, pool, |node| self.is_studio(node)) == Some(self.id())
    }

    /// Whether `roll` falls short and `vault` can do no more for it: it makes no shards that no coding lists.
    fn takes_a_studio(&self, roll: &RollId, vault: NodeId, pool: &mut Pool) -> bool {
        let Some((body, _)) = self.manifest().roll(roll).filter(|_| self.unmade(roll, pool).is_empty())
        else {
            return false;
        };
        let rule = self.rule_of(body);
        let Some(planned) = self.plan_on(roll, rule, vault, pool) else { return false };
        if planned.anew {
            pool.remember(&planned);
        }
        planned.repair == Repair::Stays && self.is_short(&rule, &planned.condition, pool)
    }

    /// The first in line of those who `may`.
    fn first_in_line(&self, roll: &RollId, pool: &Pool, may: impl Fn(&NodeId) -> bool) -> Option<NodeId> {
        // Who makes shards has room for all of them, be it for a while: who has it for whatever the roll may be coded to comes
        // first, then who has it for a shard, then who has any. Where nobody has, somebody still says what is to go where.
        let copies = self.manifest().roll(roll).map_or(1, |(body, _)| usize::from(self.rule_of(body).copies));
        let (shard, whole) = self.manifest().laid_out(roll).map_or((1, 1), |(layout, coding)| {
            let shards = layout.volumes.len().max(copies * usize::from(coding.k)) as u64;
            (coding.shard_bytes, coding.shard_bytes.saturating_mul(shards))
        });
        let mut room: BTreeMap<NodeId, (u64, u64)> = BTreeMap::new();
        for volume in pool.of(Among::Near).volumes() {
            let (most, sum) = room.entry(volume.node).or_default();
            (*most, *sum) = ((*most).max(volume.free), sum.saturating_add(volume.free));
        }
        let want_of_room = |node: &NodeId| match room.get(node) {
            Some((most, sum)) if *most >= shard && *sum >= whole => Some(0),
            Some((most, _)) if *most >= shard => Some(1),
            Some((most, _)) if *most > 0 => Some(2),
            Some(_) => Some(3),
            None => None,
        };
        // One that does not prove what it says of the roll cares for it only where nobody else can.
        let doubted = self.doubted(roll);
        let known = |node: &&NodeId| want_of_room(node).is_some() && may(node);
        let near = || self.near().filter(known);
        let trusted = near().any(|node| !doubted.contains(node));
        let all = || near().filter(|node| !trusted || !doubted.contains(node));
        let least = all().filter_map(want_of_room).min()?;
        if least > 1 {
            // The only room that is left may be what is set aside for the missing shard itself.
            let mut awaiting =
                self.unmade(roll, pool).into_iter().filter_map(|(_, volume)| self.manifest().volume(&volume));
            let has_room = |(host, info): &(NodeId, &VolumeInfo)| {
                info.absent == 0 && free_on(info) >= shard && all().any(|node| node == host)
            };
            if let Some((host, _)) = awaiting.find(has_room) {
                return Some(host);
            }
        }
        let near = all().filter(|node| want_of_room(node) == Some(least));
        let holders = self.holders_of_enough(roll);
        let first =
            *near.min_by_key(|node| (!holders.contains(node), !self.is_studio(node), draw(roll, node)))?;
        // Shards that are staged in a bucket are paid for, so its tender acts for it if it has room for one. The bucket keeps
        // its rank: versions that know no buckets must leave the roll to the same computer.
        let own = pool.of(Among::Near).volumes().iter().find(|volume| volume.node == first);
        let tender = own.and_then(|volume| self.bucket(&volume.id)).map(|bucket| bucket.tender);
        tender
            .filter(|tender| all().any(|node| node == tender) && want_of_room(tender) <= Some(1))
            .or(Some(first))
    }

    /// The nodes whose word about their shards of `roll` did not hold.
    fn doubted(&self, roll: &RollId) -> BTreeSet<NodeId> {
        let holdings = self.manifest().holdings(roll);
        let volumes = holdings.values().flat_map(|held| held.keys());
        let disproved = volumes.filter(|volume| self.manifest().is_disproved(roll, volume));
        disproved.filter_map(|volume| self.manifest().host_of(volume)).collect()
    }

    /// The studio that packs `roll` anew and says what becomes of that: of those within reach that have `room` bytes on
    /// their volumes one that can read it without fetching anything, then by the same hash.
    pub fn packer(&self, roll: &RollId, room: u64) -> Option<NodeId> {
        let volumes = self.pool().of(Among::Near).volumes();
        let free = |node: &NodeId| -> u64 {
            let own = volumes.iter().filter(|volume| volume.node == *node);
            own.map(|volume| volume.free).fold(0, u64::saturating_add)
        };
        let near = self.near();
        let studios = near.filter(|node| self.is_studio(node) && free(node) >= room);
        let holders = self.holders_of_enough(roll);
        studios.min_by_key(|node| (!holders.contains(node), draw(roll, node))).copied()
    }

    /// The nodes that each hold enough of `roll` to rebuild it.
    pub(super) fn holders_of_enough(&self, roll: &RollId) -> BTreeSet<NodeId> {
        let holdings = self.manifest().holdings(roll);
        let mut enough = BTreeSet::new();
        for coding in self.manifest().codings(roll).into_values() {
            let mut held: BTreeMap<NodeId, BTreeSet<u8>> = BTreeMap::new();
            for (volume, indexes) in holdings.get(&coding.coding).into_iter().flatten() {
                if let Some(host) = self.manifest().host_of(volume) {
                    held.entry(host).or_default().extend(indexes);
                }
            }
            let all = held.into_iter().filter(|(_, indexes)| indexes.len() >= usize::from(coding.k));
            enough.extend(all.map(|(node, _)| node));
        }
        enough
    }
}

/// Where a node stands in line for a roll.
fn draw(roll: &RollId, node: &NodeId) -> [u8; 32] {
    *blake3::hash(&[roll.0, node.0].concat()).as_bytes()
}
