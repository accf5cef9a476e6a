//! Which code a roll gets, which volume each shard is meant for, and where on this node it is staged until it is there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::units;
use safelight_core::code::unit_for;
use safelight_core::node::Node;
use safelight_core::place::{LossRates, Planner, Topology, VolumeView, Whole, stage};
use safelight_drive::FsVolume;
use safelight_engine::Engine;
use safelight_engine::driver::Stopped;
use safelight_proto::id::{ShootId, VolumeId};
use safelight_proto::shard::{Geometry, StreamShape, padded};
use safelight_proto::vocabulary::{Rule, Site};

/// A stopover is used once no other drive here has so many bytes free.
const STOPOVER_BELOW: u64 = 64 << 20;

/// Volumes as they are now: all for the planner, this node's own for staging.
pub struct PlacementContext {
    /// What to plan with, one after the other: only the room that takes shards at once, then also the room where they wait until
    /// a studio accepts them, then also the room of who does not answer now. Those that are the same are there once.
    topologies: Vec<Topology>,
    /// This node's open volumes, with the room they have.
    own: BTreeMap<VolumeId, (Arc<FsVolume>, u64)>,
    rule: Rule,
    site: Site,
    /// Bytes of files that come after this roll. Shards beyond one whole copy leave room for them.
    pub coming: u64,
    /// The rolls of the shoot so far, where literal copies are asked for: they belong together.
    shoot: Vec<Whole>,
    is_absence_short: bool,
}

/// How large a roll is to become at most.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Size {
    /// Bytes of files.
    pub data: u64,
    /// Bytes of its catalog.
    pub catalog: u64,
}

impl Size {
    fn shape(self) -> StreamShape {
        StreamShape { data_bytes: padded(self.data), catalog_bytes: padded(self.catalog + 8) }
    }
}

/// The decision for one roll.
#[derive(Debug)]
pub struct Placement {
    /// Its size at most.
    pub size: Size,
    /// Its layout meets the rule.
    pub meets: bool,
    /// Shards that rebuild it.
    pub k: u8,
    /// Bytes of a unit.
    pub unit: u32,
    /// Bytes of a shard at most.
    pub shard_bytes: u64,
    /// The volume that each shard is meant for.
    pub layout: Vec<VolumeId>,
    /// The volume of this node where each shard is written now. One without is made later, by a node that has room.
    pub staged: Vec<Option<Arc<FsVolume>>>,
}

/// Not even the smallest roll finds room for one whole copy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "not enough room: the connected backup drives have {} free, and one copy needs {}. Plug in or add another \
     drive, or make room",
    units::bytes(*.room),
    units::bytes(*.needed)
)]
pub struct NoRoom {
    /// Bytes that one copy of the smallest roll takes.
    pub needed: u64,
    /// Bytes free on this node's volumes.
    pub room: u64,
}

impl PlacementContext {
    /// The ground as it is now, with live room for this node's own volumes, less what is on its way to each; `avoid` takes
    /// nothing.
    pub async fn now(engine: &Engine, rule: Rule, avoid: &BTreeSet<VolumeId>) -> Result<Self, Stopped> {
        let known = |node: &Node| {
            let topology = node.staying();
            let silent = topology.volumes().iter().filter(|view| !node.is_near(&view.node));
            let silent: BTreeMap<VolumeId, u64> = silent.map(|view| (view.id, u64::MAX)).collect();
            let is_short = topology.volumes().iter().all(|view| !node.is_long_away(&view.node));
            (topology, node.reserved_bytes().clone(), silent, node.inbox_room(), is_short)
        };
        let (known, promised, silent, inbox_room, is_absence_short) = engine.core.ask(known).await?;
        let me = engine.me;
        let mut own = engine.rooms().await?;
        own.retain(|volume, _| !avoid.contains(volume));
        let (rule, stopovers) = engine.core.ask(move |node| (node.aim(rule), node.stopovers())).await?;
        let most_room = |is_stopover: bool| {
            own.iter()
                .filter(|(id, _)| stopovers.volume(**id).is_some() == is_stopover)
                .map(|(_, (_, room))| *room)
                .max()
        };
        if most_room(false) >= most_room(true).min(Some(STOPOVER_BELOW)) {
            own.retain(|id, _| stopovers.volume(*id).is_none());
        }
        let live = |view: &VolumeView| {
            let free = match own.get(&view.id) {
                Some((_, room)) => *room,
                // Its own volumes that are not open take nothing now.
                None if view.node == me => 0,
                None => view.free,
            };
            let free = free.saturating_sub(promised.get(&view.id).copied().unwrap_or(0));
            VolumeView { free, ..view.clone() }
        };
        let all = Topology::new(known.volumes().iter().chain(stopovers.volumes()).map(live));
        let answering = all.clone().less_room(&silent);
        let beyond =
            |view: &VolumeView| Some((view.id, view.free.saturating_sub(*inbox_room.get(&view.id)?)));
        let closed = answering.volumes().iter().filter_map(beyond).collect();
        let mut topologies = vec![answering.clone().less_room(&closed), answering, all];
        topologies.dedup_by(|next, before| next.volumes() == before.volumes());
        Ok(Self {
            topologies,
            own,
            rule,
            site: engine.site.clone(),
            coming: 0,
            shoot: Vec::new(),
            is_absence_short,
        })
    }

    /// The same with the nodes that were there a while ago, for a roll that `may_wait`: the archive takes longer than a restart.
    pub fn with_absent(mut self, may_wait: bool) -> Self {
        if may_wait && self.is_absence_short {
            self.topologies.drain(..self.topologies.len() - 1);
        }
        self
    }

    /// The same with the computers that are being seeded at their own sites, for a roll of the archive.
    pub async fn after_seeding(mut self, engine: &Engine, is_archive: bool) -> Result<Self, Stopped> {
        if is_archive {
            let topologies = std::mem::take(&mut self.topologies);
            let moved = |node: &Node, now: Topology| node.after_seeding(&now).map_or(now, |(moved, _)| moved);
            self.topologies = engine
                .core
                .ask(move |node| topologies.into_iter().map(|now| moved(node, now)).collect())
                .await?;
        }
        Ok(self)
    }

    /// The same, first of all without the room that a studio keeps free, if a roll of this size meets the rule so.
    pub async fn sparing(mut self, engine: &Engine, size: Size) -> Result<Self, Stopped> {
        let (first, sealed) = (self.topologies[0].clone(), size.shape().sealed_len());
        let sparing = engine.core.ask(move |node| node.sparing(&first, sealed)).await?;
        if let Some(sparing) =
            sparing.filter(|topology| self.planner(topology).plan(sealed).is_ok_and(|plan| plan.meets))
        {
            self.topologies.insert(0, sparing);
        }
        Ok(self)
    }

    /// The same, for a roll of `shoot`.
    pub async fn beside(self, engine: &Engine, shoot: ShootId) -> Result<Self, Stopped> {
        let shoot = match self.rule.full {
            true => engine.core.ask(move |node| node.literal_copies_of(shoot)).await?,
            false => Vec::new(),
        };
        Ok(Self { shoot, ..self })
    }

    /// Whether any volume of this node can be written.
    pub fn is_empty(&self) -> bool {
        self.own.is_empty()
    }

    /// The best placement of a roll of this size; of a smaller one down to `least` bytes of files, where room is short.
    pub fn place(&self, wanted: Size, least: u64) -> Result<Placement, NoRoom> {
        let smaller =
            |size: &Size| (size.data > least).then(|| Size { data: (size.data / 2).max(least), ..*size });
        let mut planners = self.planners();
        for must_meet in [true, false] {
            // What has to wait for somebody is planned only where that makes a difference.
            while !must_meet && self.is_helped_by_waiting(&mut planners, wanted) {
                planners.remove(0);
            }
            for planner in &mut planners {
                let mut sizes = std::iter::successors(Some(wanted), smaller);
                if let Some(placement) = sizes.find_map(|size| self.at(planner, size, must_meet)) {
                    return Ok(placement);
                }
            }
        }
        let smallest = Size { data: wanted.data.min(least), ..wanted };
        let geometry =
            Geometry { shape: smallest.shape(), k: 1, unit: unit_for(smallest.shape().sealed_len(), 1) };
        Err(NoRoom { needed: geometry.shard_len(), room: self.own.values().map(|(_, room)| room).sum() })
    }

    /// A placement that meets the rule, of all of this size.
    pub fn place_whole(&self, size: Size) -> Option<Placement> {
        self.planners().iter_mut().find_map(|planner| self.at(planner, size, true))
    }

    /// One planner for each topology.
    fn planners(&self) -> Vec<Planner> {
        self.topologies.iter().map(|topology| self.planner(topology)).collect()
    }

    fn planner(&self, topology: &Topology) -> Planner {
        Planner::new(topology, self.rule, &LossRates::default(), Some(&self.site)).beside(&self.shoot)
    }

    /// Whether more of the rule can be met where shards have to wait than with the first planner.
    fn is_helped_by_waiting(&self, planners: &mut [Planner], size: Size) -> bool {
        let sealed = size.shape().sealed_len();
        let reached: Vec<_> =
            planners.iter_mut().map(|planner| planner.plan(sealed).ok().map(|plan| plan.reached)).collect();
        reached.windows(2).any(|pair| pair[0] != pair[1])
    }

    fn at(&self, planner: &mut Planner, size: Size, must_meet: bool) -> Option<Placement> {
        let sealed = size.shape().sealed_len();
        let plan = planner.plan(sealed).ok()?;
        if must_meet && !plan.meets {
            return None;
        }
        let unit = unit_for(sealed, plan.k);
        let shard_bytes = Geometry { shape: size.shape(), k: plan.k, unit }.shard_len();
        let room = self.own.iter().map(|(id, (_, room))| (*id, *room));
        let staged = stage(&plan.assignment, shard_bytes, room, plan.k.into(), self.coming);
        let staged: Vec<_> = staged.into_iter().map(|on| Some(Arc::clone(&self.own[&on?].0))).collect();
        let is_whole = staged.iter().flatten().count() >= plan.k.into();
        is_whole.then_some(Placement {
            size,
            meets: plan.meets,
            k: plan.k,
            unit,
            shard_bytes,
            layout: plan.assignment,
            staged,
        })
    }
}
