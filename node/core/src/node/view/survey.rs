//! Dry run of repair, roll by roll: where their shards are wanted in the end, and what goes
//! where for it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Coding, Hlc, Roll};
use safelight_proto::vocabulary::Rule;

use crate::event::Distance;
use crate::manifest::{Held, Holdings};
use crate::node::facts::pool::Pool;
use crate::node::state::State;
use crate::node::view::forecast::{Load, Route, WhatIf, Why};
use crate::node::view::levels::shift;
use crate::node::view::rolls::sealed_len;
use crate::place::{CodingView, Holding, RollView, Topology, shard_room};
use crate::repair::{Level, NOWHERE, Repair};

/// Where the shards of a roll are wanted, in the end.
pub(crate) struct Target<'a> {
    /// Nothing for a coding that there is not yet.
    coding: Option<&'a Coding>,
    k: u8,
    shard_bytes: u64,
    volumes: Vec<VolumeId>,
    /// Somebody can make the shards that nobody has.
    makable: bool,
}

impl<'a> Target<'a> {
    fn new(coding: &'a Coding, volumes: Vec<VolumeId>, makable: bool) -> Self {
        Self { coding: Some(coding), k: coding.k, shard_bytes: coding.shard_bytes, volumes, makable }
    }
}

/// Goes through the rolls and adds up what is to be done for them.
pub(crate) struct Survey<'a> {
    state: &'a State,
    pub(crate) pool: Pool,
    /// Volumes that shards can be had from, with their nodes and sites.
    sources: Topology,
    gone: &'a BTreeSet<VolumeId>,
    leaving: BTreeSet<VolumeId>,
    pub(crate) loads: BTreeMap<Route, Load>,
    /// Rolls that something is to be done for.
    pub(crate) rolls: u64,
    /// How full the volumes will be before anything is planned, which of them are nearly full, and the rolls that rest with
    /// shards on those.
    levels: BTreeMap<VolumeId, Level>,
    pressed: BTreeSet<VolumeId>,
    resting: Vec<(Hlc, RollId, Rule)>,
    /// How often the planner was asked.
    pub(crate) planned: usize,
}

impl<'a> Survey<'a> {
    pub(crate) fn new(state: &'a State, pool: Pool, counting: &Topology, what: &'a WhatIf) -> Self {
        let sources = counting.volumes().iter().filter(|view| !what.lost.contains(&view.id)).cloned();
        let own = counting.volumes().iter().map(|view| view.id).filter(|id| state.is_leaving(id));
        let levels = state.levels(&pool);
        let known = state.trouble().nearly_full();
        let pressed = levels.iter().filter(|(id, level)| level.is_nearly_full() || known.contains_key(id));
        let pressed = pressed.map(|(id, _)| *id).collect();
        Self {
            state,
            pool,
            sources: Topology::new(sources),
            gone: &what.lost,
            leaving: own.chain(what.leaving.iter().copied()).collect(),
            loads: BTreeMap::new(),
            rolls: 0,
            levels,
            pressed,
            resting: Vec::new(),
            planned: 0,
        }
    }

    /// Whether rolls that rest may have to move, too.
    pub(crate) fn has_pressed_volumes(&self) -> bool {
        !self.pressed.is_empty()
    }

    /// Notes what is to be done for one roll, and says where its shards are wanted in the end.
    pub(crate) fn look_at(&mut self, body: &Roll, rule: Rule, held: &Holdings) -> Option<Target<'a>> {
        let state = self.state;
        let laid_out = state.manifest().laid_out(&body.roll);
        let now = laid_out.map(|(layout, coding)| Target::new(coding, layout.volumes.clone(), false));
        let fine = state.is_fine(&body.roll, rule, &mut self.pool);
        let read = if fine { None } else { self.readable(&body.roll, held) };
        let by = read.and_then(|_| state.caretaker_on(&body.roll, &mut self.pool));
        let target = match by {
            Some(by) => self.plan(body, rule, by, now.as_ref()).or(now),
            None => now,
        };
        let target = Target { makable: by.is_some(), ..target? };
        let moved = self.tally(body, &target, held, by.zip(read));
        self.rolls += u64::from(moved);
        if fine && !moved && target.volumes.iter().any(|volume| self.pressed.contains(volume)) {
            self.resting.push((
                state.manifest().roll_timestamp(&body.roll).unwrap_or_default(),
                body.roll,
                rule,
            ));
        }
        Some(target)
    }

    /// Relieves the volumes that are nearly full, as their nodes will, once every roll was looked at; says which rolls are
    /// wanted otherwise for it.
    pub(crate) fn relieve(&mut self) -> Vec<(RollId, Target<'a>)> {
        let (mut levels, state) = (std::mem::take(&mut self.levels), self.state);
        levels.retain(|id, _| !self.pool.refuses(id, u64::MAX) || self.pressed.contains(id));
        for (id, level) in state.levels(&self.pool) {
            levels.entry(id).and_modify(|before| before.free = level.free);
        }
        self.resting.sort_unstable();
        let mut targets = Vec::new();
        let mut resting = std::mem::take(&mut self.resting);
        for from in std::mem::take(&mut self.pressed) {
            let relieved =
                |levels: &BTreeMap<VolumeId, Level>| levels.get(&from).is_none_or(|l| l.is_relieved());
            resting.retain(|(_, roll, rule)| {
                if relieved(&levels) {
                    return true;
                }
                let found = state.relief_on(&self.pool, &levels, *rule, roll, from);
                let laid_out = state.manifest().laid_out(roll);
                let (Some((to, layout, bytes)), Some((_, coding))) = (found, laid_out) else { return true };
                shift(&mut levels, from, to, bytes);
                self.pool.take_room(&[to], bytes);
                let host = |id: VolumeId| self.pool.all().volume(id).map(|view| view.node);
                if let (Some(from), Some(to)) = (host(from), host(to)) {
                    self.loads.entry(Route { from, to, why: Why::Levelled }).or_default().add(bytes, *roll);
                    self.rolls += 1;
                }
                targets.push((*roll, Target::new(coding, layout.volumes, false)));
                false
            });
        }
        targets
    }

    /// A coding of which there are shards enough.
    fn readable(&self, roll: &RollId, held: &Holdings) -> Option<&'a Coding> {
        let codings = self.state.manifest().codings(roll);
        codings.into_values().find(|coding| self.at_hand(coding, held).len() >= usize::from(coding.k))
    }

    /// The shards of a coding that can be had, each with the volumes that have it.
    fn at_hand(&self, coding: &Coding, held: &Holdings) -> BTreeMap<u8, Vec<VolumeId>> {
        let mut there: BTreeMap<u8, Vec<VolumeId>> = BTreeMap::new();
        for (volume, indexes) in held.get(&coding.coding).into_iter().flatten() {
            if self.sources.volume(*volume).is_some()
                && !self.state.manifest().is_disproved(&coding.roll, volume)
            {
                indexes.iter().for_each(|index| there.entry(*index).or_default().push(*volume));
            }
        }
        there
    }

    /// A better layout than `now`, where there is one; uses the room that it takes.
    fn plan(&mut self, body: &Roll, rule: Rule, by: NodeId, now: Option<&Target<'_>>) -> Option<Target<'a>> {
        let planned = self.state.plan_on(&body.roll, rule, by, &self.pool)?;
        if planned.anew {
            self.planned += 1;
            self.pool.remember(&planned);
        }
        let (mut on, bytes) = planned.repair.added(&planned.condition);
        let target = match planned.repair {
            Repair::Stays => return None,
            Repair::Complete { coding, volumes } => {
                let coding = self.state.manifest().codings(&body.roll).into_values().nth(coding)?;
                // Room for what is on its way already is set aside.
                if now.and_then(|now| now.coding).is_some_and(|old| old.coding == coding.coding) {
                    let old = now.map(|now| now.volumes.as_slice()).unwrap_or_default();
                    let known = |id: &VolumeId| {
                        let at = volumes.iter().position(|volume| volume == id);
                        at.is_some_and(|at| old.get(at) == Some(id))
                    };
                    on.retain(|id| !known(id));
                }
                Target::new(coding, volumes, true)
            }
            Repair::Recode(plan) => {
                let shard_bytes = shard_room(sealed_len(body), plan.k);
                Target { coding: None, k: plan.k, shard_bytes, volumes: plan.assignment, makable: true }
            }
        };
        self.pool.take_room(&on, bytes);
        Some(target)
    }

    /// Adds up what it takes to fulfil `target`; whether that is anything.
    fn tally(
        &mut self,
        body: &Roll,
        target: &Target<'a>,
        held: &Holdings,
        maker: Option<(NodeId, &'a Coding)>,
    ) -> bool {
        let at_hand = target.coding.map(|coding| self.at_hand(coding, held)).unwrap_or_default();
        let (mut made, mut routes) = (Vec::new(), Vec::new());
        for (index, volume) in (0u8..).zip(&target.volumes).filter(|(_, volume)| **volume != NOWHERE) {
            let holders = at_hand.get(&index).map(Vec::as_slice).unwrap_or_default();
            let full = self.pool.refuses(volume, target.shard_bytes);
            let waits = full || self.state.inbox_stops(&body.roll, volume);
            let Some(to) = self.pool.all().volume(*volume).filter(|_| !waits && !holders.contains(volume))
            else {
                continue;
            };
            let (to, why) = (to.node, self.why(body, target.coding, index, held, holders));
            match self.nearest(holders, to) {
                Some(from) => routes.push(Route { from, to, why }),
                None => made.push((to, why)),
            }
        }
        if let (Some((by, read)), Some(&(_, why))) = (maker, made.first()) {
            for from in self.read_from(read, held, by) {
                self.add(Route { from, to: by, why }, read.shard_bytes, body.roll);
            }
            routes.extend(made.into_iter().map(|(to, why)| Route { from: by, to, why }));
        }
        self.deliver(body.roll, target, held, &mut routes);
        !routes.is_empty()
    }

    /// Adds one shard for each of `routes`, or what its receiver reads to make that from nearer ones.
    fn deliver(&mut self, roll: RollId, target: &Target<'a>, held: &Holdings, routes: &mut [Route]) {
        routes.sort_by_key(|route| route.to);
        let mut served = Vec::new();
        for batch in routes.chunk_by(|one, next| one.to == next.to) {
            let (first, wanted) = (batch[0], (batch.len(), target.k));
            let view = self.state.viewpoint(first.to);
            let holder = if self.state.computer_of(first.from) == first.from {
                view.distance(&first.from)
            } else {
                Distance::Bucket
            };
            let is_usable = |volume: &VolumeId| {
                self.sources.volume(*volume).is_some() && self.state.can_give(&roll, volume)
            };
            if let Some(recipe) = view.recipe(&roll, held, wanted, holder, is_usable) {
                let others = recipe.from.iter().copied().filter(|from| *from != first.to);
                for from in others.chain(std::iter::repeat(first.to)).take(batch.len()) {
                    self.add(Route { from, ..first }, target.shard_bytes, roll);
                }
            } else {
                let feeder = view
                    .feeders(&target.volumes, wanted, holder)
                    .into_iter()
                    .find(|node| served.contains(node));
                for route in batch {
                    self.add(
                        Route { from: feeder.unwrap_or(route.from), ..*route },
                        target.shard_bytes,
                        roll,
                    );
                }
            }
            served.push(first.to);
        }
    }

    /// The other nodes that `by` reads shards from to make new ones, one for each shard that it has not itself.
    fn read_from(&self, coding: &Coding, held: &Holdings, by: NodeId) -> Vec<NodeId> {
        let at_hand = self.at_hand(coding, held);
        let mut nearest: Vec<NodeId> =
            at_hand.values().filter_map(|holders| self.nearest(holders, by)).collect();
        nearest.sort_by_key(|from| (*from != by, !self.state.is_near(from), *from));
        nearest.truncate(coding.k.into());
        nearest.retain(|from| *from != by);
        nearest
    }

    /// The node that a shard comes from: the taker itself, one at its site, one within reach, any.
    fn nearest(&self, holders: &[VolumeId], to: NodeId) -> Option<NodeId> {
        let site = |node: NodeId| {
            let of = |topology: &Topology| {
                topology.volumes().iter().find(|view| view.node == node).map(|view| view.site.clone())
            };
            of(&self.sources).or_else(|| of(self.pool.all()))
        };
        let here = site(to);
        let views = holders.iter().filter_map(|volume| self.sources.volume(*volume));
        let first = views.min_by_key(|view| {
            let near = self.state.is_near(&view.node);
            (view.node != to, Some(&view.site) != here.as_ref(), !near, view.node)
        });
        first.map(|view| view.node)
    }

    /// Why a volume is to get a shard that `holders` have.
    fn why(
        &self,
        body: &Roll,
        coding: Option<&Coding>,
        index: u8,
        held: &Holdings,
        holders: &[VolumeId],
    ) -> Why {
        let Some(coding) = coding else { return Why::Recoded };
        let manifest = self.state.manifest();
        let had = |(volume, indexes): (&VolumeId, &BTreeSet<u8>)| {
            indexes.contains(&index) && self.sources.volume(*volume).is_none()
        };
        let was_lost = held.get(&coding.coding).is_some_and(|held| held.iter().any(had));
        if holders.is_empty() {
            return if usize::from(index) < coding.shards.len() { Why::Remade } else { Why::Better };
        }
        if holders.iter().all(|volume| self.leaving.contains(volume)) {
            return Why::Moved;
        }
        // It waits where it was made, and what it was made for is what the records tell.
        let author = manifest.roll(&body.roll).map(|(_, author)| author);
        match manifest.codings(&body.roll).len() {
            _ if was_lost => Why::Remade,
            _ if manifest.layout(&body.roll).is_some_and(|layout| layout.levels) => Why::Levelled,
            1 if manifest.layout_author(&body.roll) == author => Why::Spread,
            1 => Why::Better,
            _ => Why::Recoded,
        }
    }

    fn add(&mut self, route: Route, bytes: u64, roll: RollId) {
        self.loads.entry(route).or_default().add(bytes, roll);
    }

    /// A roll when what was supposed has just happened: what is gone is known nowhere any more.
    pub(crate) fn without_what_is_gone(&self, now: &RollView, held: &Holdings) -> RollView {
        let mut view = now.clone();
        for (coding, id) in view.codings.iter_mut().zip(self.state.manifest().codings(&now.roll).keys()) {
            coding.known_anywhere = self.known(held.get(id)).len() as u16;
            coding.holdings.retain(|one| !self.gone.contains(&one.volume));
        }
        view
    }

    /// A roll when `target` is fulfilled, what leaves has left, and vaults have proven what they hold.
    pub(crate) fn afterwards(&self, body: &Roll, held: &Holdings, target: Option<&Target<'a>>) -> RollView {
        let manifest = self.state.manifest();
        let wanted = |target: &Target<'a>| -> Vec<Holding> {
            let there = (0u16..).zip(target.volumes.iter().copied());
            let there = there.filter(|(_, volume)| self.pool.all().volume(*volume).is_some());
            there.map(|(index, volume)| Holding { index, volume }).collect()
        };
        let mut codings = Vec::new();
        for (id, coding) in manifest.codings(&body.roll) {
            let (mut holdings, at_hand) = (Vec::new(), self.at_hand(coding, held));
            for (index, volumes) in &at_hand {
                let stay = volumes.iter().filter(|volume| self.pool.all().volume(**volume).is_some());
                holdings.extend(stay.map(|volume| Holding { index: (*index).into(), volume: *volume }));
            }
            let mut known = self.known(held.get(&id));
            if let Some(target) = target.filter(|target| target.coding.is_some_and(|of| of.coding == id)) {
                // What nobody can make any more stays a wish.
                let can_be = |one: &Holding| target.makable || at_hand.contains_key(&(one.index as u8));
                holdings.extend(wanted(target).into_iter().filter(can_be));
                holdings.sort_unstable();
                holdings.dedup();
            }
            known.extend(holdings.iter().map(|one| one.index as u8));
            codings.push(CodingView { k: coding.k, holdings, known_anywhere: known.len() as u16 });
        }
        if let Some(target) = target.filter(|target| target.coding.is_none()) {
            let holdings = wanted(target);
            codings.push(CodingView { k: target.k, known_anywhere: holdings.len() as u16, holdings });
        }
        let files = manifest.files_left(body);
        RollView { roll: body.roll, sealed_len: sealed_len(body), files, needs: Vec::new(), codings }
    }

    /// Indexes of a coding that are known anywhere, present or not.
    fn known(&self, held: Option<&Held>) -> BTreeSet<u8> {
        let there = held.into_iter().flatten().filter(|(volume, _)| !self.gone.contains(volume));
        there.flat_map(|(_, indexes)| indexes.iter().copied()).collect()
    }
}
