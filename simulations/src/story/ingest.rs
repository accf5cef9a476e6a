//! A card is taken in, as the shell's ingest does it.

use std::collections::{BTreeMap, BTreeSet};

use safelight_core::code::unit_for;
use safelight_core::event::{Event, Shard};
use safelight_core::place::stage;
use safelight_core::place::{LossRates, Plan, Planner, Topology, VolumeView};
use safelight_core::world::World;
use safelight_core::world::dice::Dice;
use safelight_core::world::drive::File;
use safelight_proto::id::{CodingId, Hash, RollId, ShootId, VolumeId};
use safelight_proto::record::{Body, Coding, Layout, Roll};
use safelight_proto::shard::{Geometry, StreamShape, padded};

use super::Load;
use crate::checkers::simulation::Simulation;

/// Where a roll goes.
struct Placement {
    plan: Plan,
    unit: u32,
    /// Bytes of a shard.
    length: u64,
    /// The volume of the machine that each shard is written to now, if it is.
    staged: Vec<Option<VolumeId>>,
}

impl Simulation {
    /// Photos come in on a running machine, or on this one if it runs. Whether it took them.
    pub(super) fn ingest(
        &mut self,
        only: Option<usize>,
        load: &Load,
        shoot: Option<ShootId>,
        dice: &mut Dice,
    ) -> bool {
        let runs = |m: &usize| {
            let machine = &self.machines[*m];
            only.is_none_or(|only| only == *m)
                && machine.node().is_some_and(|node| !node.is_removed())
                && !machine.stolen
                && !machine.lies
                && machine.tender.is_none()
                && machine.paused_until <= self.now
        };
        let all: Vec<usize> = (0..self.machines.len()).filter(runs).collect();
        let Some(machine) = dice.pick(&all).copied() else { return false };
        let files = dice.spread(load.files.0, load.files.1);
        let bytes = files * dice.spread(load.file_bytes.0, load.file_bytes.1);
        let rank = if load.is_archive { 1 + dice.below(100) as u32 } else { 0 };
        self.write_roll(machine, shoot, (files, bytes), Vec::new(), rank, dice)
    }

    /// Whether a roll with so many files and bytes found room.
    pub(super) fn write_roll(
        &mut self,
        machine: usize,
        shoot: Option<ShootId>,
        (files, bytes): (u64, u64),
        joins: Vec<RollId>,
        archive_rank: u32,
        dice: &mut Dice,
    ) -> bool {
        let shape = StreamShape { data_bytes: padded(bytes), catalog_bytes: padded(files * 200) };
        let Some(Placement { plan, unit, length, staged }) = self.place_roll(machine, shoot, shape) else {
            return false;
        };
        let (roll, coding) = (RollId(dice.bytes()), CodingId(dice.bytes()));
        let shards: Vec<Hash> = (0..plan.n).map(|_| Hash(dice.bytes())).collect();
        let catalog = Hash(dice.bytes());
        let body = Roll {
            roll,
            shoot: shoot.unwrap_or(ShootId(dice.bytes())),
            shoot_name: vec![],
            references: BTreeSet::new(),
            data_bytes: shape.data_bytes,
            catalog_bytes: shape.catalog_bytes,
            sealed_hash: Hash(dice.bytes()),
            wrapped_key: [0; 80],
            catalog_hash: catalog,
            files,
            bytes,
            replaces: None,
            joins,
            archive_rank,
        };
        let bodies = vec![
            Body::from(body),
            Body::Coding(Coding {
                roll,
                coding,
                k: plan.k,
                unit,
                shard_bytes: length,
                shards: shards.clone(),
            }),
            Body::Layout(Layout { roll, coding, volumes: plan.assignment.clone(), levels: false }),
        ];
        self.book.enter(&bodies);
        let mut placed = Vec::new();
        for (index, (volume, hash)) in (0u8..).zip(staged.iter().zip(&shards)) {
            let Some(volume) = volume else { continue };
            let file = File { roll, coding, index, bytes: length, intact: true, synced: true };
            self.place(*volume, *hash, file);
            placed.push((*volume, Shard { hash: *hash, bytes: length, roll, coding, index, staged: false }));
        }
        self.machines[machine].home.catalogs.insert(catalog);
        self.keep_originals(machine, roll);
        self.store(machine, roll, Event::Stored { bodies, shards: placed, catalog });
        true
    }

    /// "Stored" is said when its step is durable; a machine that died in it said nothing.
    fn store(&mut self, machine: usize, roll: RollId, stored: Event) {
        let life = self.machines[machine].life;
        self.tell(machine, stored);
        if self.machines[machine].life == life
            && let World { book, now, .. } = &mut self.world
            && let Some(entry) = book.rolls.get_mut(&roll)
        {
            entry.acknowledged = Some(*now);
            book.newest = Some(roll);
            let codings = entry.codings.values().next();
            let (k, n) = codings.map_or((0, 0), |coding| (coding.k, coding.shards.len()));
            self.log(|| format!("machine {machine} takes in roll {}, {k} of {n} shards", roll.short()));
        }
        self.stir();
    }

    /// Where the shards of a roll are to go. All are read back here first: a drive that fails then is done without.
    fn place_roll(
        &mut self,
        machine: usize,
        shoot: Option<ShootId>,
        shape: StreamShape,
    ) -> Option<Placement> {
        loop {
            let placement = self.placement(machine, shoot, shape)?;
            if placement.staged.iter().flatten().all(|volume| self.can_read(machine, *volume)) {
                return Some(placement);
            }
        }
    }

    /// Nothing where not even one whole copy finds room.
    fn placement(&self, machine: usize, shoot: Option<ShootId>, shape: StreamShape) -> Option<Placement> {
        let mut room: BTreeMap<VolumeId, u64> = BTreeMap::new();
        for volume in self.machines[machine].running()?.open.iter().filter(|v| self.is_writable(machine, v)) {
            room.insert(*volume, self.drives.get(volume)?.room());
        }
        let node = self.node(machine)?;
        room.retain(|volume, _| !node.is_leaving(volume));
        let plan = self.plan_roll(machine, shoot, shape.sealed_len(), &room)?;
        let unit = unit_for(shape.sealed_len(), plan.k);
        let length = Geometry { shape, k: plan.k, unit }.shard_len();
        let staged = stage(&plan.assignment, length, room, plan.k.into(), 0);
        (staged.iter().flatten().count() >= plan.k.into()).then_some(Placement { plan, unit, length, staged })
    }

    /// A plan with those who answer. Who does not is planned for only where that makes a difference.
    fn plan_roll(
        &self,
        machine: usize,
        shoot: Option<ShootId>,
        sealed_len: u64,
        room: &BTreeMap<VolumeId, u64>,
    ) -> Option<Plan> {
        let node = self.node(machine)?;
        let live = |view: &VolumeView| {
            let free = match room.get(&view.id) {
                Some(room) => *room,
                None if view.node == node.id() => 0,
                None => view.free,
            };
            let free = free.saturating_sub(node.reserved_bytes().get(&view.id).copied().unwrap_or(0));
            VolumeView { free, ..view.clone() }
        };
        let all = Topology::new(node.staying().volumes().iter().map(live));
        let silent = all.volumes().iter().filter(|view| !node.is_near(&view.node));
        let silent: BTreeMap<VolumeId, u64> = silent.map(|view| (view.id, u64::MAX)).collect();
        let rule = node.aim(node.manifest().rule(shoot));
        let copies = shoot.filter(|_| rule.full).map(|shoot| node.literal_copies_of(shoot));
        let copies = copies.unwrap_or_default();
        let site = &self.machines[machine].site;
        let plan = |topology: &Topology| {
            let planner = Planner::new(topology, rule, &LossRates::default(), Some(site));
            planner.beside(&copies).plan(sealed_len).ok()
        };
        let sparing = node.sparing(&all.clone().less_room(&silent), sealed_len);
        if let Some(plan) = sparing.as_ref().and_then(plan).filter(|plan| plan.meets) {
            return Some(plan);
        }
        let answering = if silent.is_empty() { None } else { plan(&all.clone().less_room(&silent)) };
        if answering.as_ref().is_some_and(|plan| plan.meets) {
            return answering;
        }
        let with_all = plan(&all)?;
        Some(answering.filter(|plan| plan.reached == with_all.reached).unwrap_or(with_all))
    }
}
