//! Joining and thinning, as the shell of a studio does them. Each roll of a shoot stands for one version of the same file.

use std::collections::BTreeMap;

use safelight_core::files::thinning::{Policy, Thinning};
use safelight_core::files::{FileList, Shelf};
use safelight_core::node::Node;
use safelight_core::world::DAY;
use safelight_core::world::dice::Dice;
use safelight_proto::catalog::{Catalog, Details, Entry};
use safelight_proto::id::{Hash, RollId, ShootId};
use safelight_proto::record::{Body, Roll, Tombstone};

use crate::checkers::simulation::Simulation;
use crate::mutant::Mutant;

impl Simulation {
    /// Writes a roll for each shoot that has small ones to join.
    pub(super) fn join_rolls(&mut self, machine: usize, dice: &mut Dice) -> Option<()> {
        let node = self.node(machine)?;
        let sum = |(files, bytes), roll: &Roll| (files + roll.files, bytes + roll.bytes);
        let plan = |(shoot, rolls)| {
            let mut joins = node.to_join(rolls);
            joins.sort_unstable();
            (shoot, joins.iter().filter_map(|roll| node.manifest().body(roll)).fold((0, 0), sum), joins)
        };
        let plans: Vec<_> = by_shoot(node.joinable()).into_iter().map(plan).collect();
        for (shoot, size, joins) in plans.into_iter().filter(|(.., joins)| !joins.is_empty()) {
            self.log(|| format!("machine {machine} joins {} rolls", joins.len()));
            self.write_roll(machine, Some(shoot), size, joins, 0, dice);
        }
        Some(())
    }

    /// Deletes the versions that were outdated more than `span` ago, but for the last of each month.
    pub(super) fn thin(&mut self, machine: usize, span: u64) -> Option<()> {
        let node = self.node(machine)?;
        let calendar = |time: u64| [1, 7, 30].map(|days| (time / DAY / days) as i64);
        let policy = Policy { all: span, daily: span, weekly: span };
        let thinning =
            Thinning { policy, now_ms: self.machines[machine].clocks(self.now).wall, calendar: &calendar };
        let shown =
            node.manifest().rolls().map(|(roll, _)| roll).filter(|roll| node.manifest().is_shown(roll));
        let of_shoot =
            |rolls: Vec<&Roll>| Mutant::awake(self.observer.mutant, || outdated(node, &rolls, &thinning));
        let rolls: Vec<RollId> = by_shoot(shown).into_values().flat_map(of_shoot).collect();
        for roll in rolls {
            if self.node(machine)?.is_gentle(&[roll]) {
                self.log(|| format!("machine {machine} thins out roll {}", roll.short()));
                self.check_thinned(roll, span);
                self.wish(machine, roll, true);
            }
        }
        Some(())
    }

    /// A tombstone names the newest roll, which is all there. Its people take that back.
    pub(super) fn entomb(&mut self, machine: usize) -> Option<()> {
        let roll = self.book.newest?;
        self.say(machine, Tombstone::of(&[roll]).map(Body::Tombstone).collect());

        Some(())
    }
}

fn by_shoot<'a>(rolls: impl IntoIterator<Item = &'a Roll>) -> BTreeMap<ShootId, Vec<&'a Roll>> {
    let mut shoots: BTreeMap<_, Vec<_>> = BTreeMap::new();
    rolls.into_iter().for_each(|roll| shoots.entry(roll.shoot).or_default().push(roll));
    shoots
}

fn outdated(node: &Node, rolls: &[&Roll], thinning: &Thinning<'_>) -> Vec<RollId> {
    let said = |roll: &Roll| node.manifest().roll_timestamp(&roll.roll).unwrap_or_default();
    let catalog = |roll: &&Roll| {
        let details = Details { source: Some(1), is_edit: true, ..Details::default() };

        let entry = Entry { details, ..Entry::new("edit.xmp", 1, Hash(roll.roll.0)) };
        Catalog {
            shoot: roll.shoot,
            shoot_name: String::new(),
            ingested_ms: said(roll).millis(),
            entries: vec![entry],
            repeats: Vec::new(),
            journal: Vec::new(),
        }
    };
    let catalogs: Vec<Catalog> = rolls.iter().map(catalog).collect();
    let list = |(roll, catalog): (&&Roll, _)| FileList {
        roll: roll.roll,
        catalog,
        taken_in: said(roll),
        deleted: None,
        hidden: None,
    };
    let lists: Vec<_> = rolls.iter().zip(&catalogs).map(list).collect();
    let known_for = |(list, _): (usize, u32)| node.is_trusted(&rolls[list].roll).then_some(u64::MAX);
    let outdated = Shelf::of(&lists, &|_| 0).outdated(&lists, thinning, known_for);
    outdated.into_iter().map(|version| RollId(version.hash.0)).collect()
}
