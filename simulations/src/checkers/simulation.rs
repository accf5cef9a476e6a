//! A world with judges, and with what only simulations know of it.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};

use safelight_core::world::home::Home;
use safelight_core::world::{Happened, World};
use safelight_proto::id::VolumeId;

use crate::checkers::Checkers;
use crate::checkers::household::Household;
use crate::mutant::Mutant;

/// Whatever the world has can be had of it directly.
#[derive(Debug)]
pub struct Simulation {
    pub world: World<Checkers>,
    /// Copies of homes, by machine.
    pub backups: BTreeMap<usize, Home>,
    /// Drives that are unplugged, by the machine they belong to.
    pub unplugged: BTreeMap<VolumeId, usize>,
    /// When a fault last struck that keeps nodes from knowing what is so.
    pub last_trouble: u64,
    /// When the story last went on.
    pub last_act: u64,
    pub household: Household,
}

impl Deref for Simulation {
    type Target = World<Checkers>;

    fn deref(&self) -> &Self::Target {
        &self.world
    }
}

impl DerefMut for Simulation {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.world
    }
}

impl Simulation {
    /// An empty world; with a planted bug where there is one.
    pub fn new(seed: u64, mutant: Option<Mutant>, timeline: bool) -> Self {
        let mut world = World::new(seed, timeline, Checkers::new(mutant));
        world.flaw = mutant.and_then(Mutant::flaw);
        Self {
            world,
            backups: BTreeMap::new(),
            unplugged: BTreeMap::new(),
            last_trouble: 0,
            last_act: 0,
            household: Household::default(),
        }
    }

    /// Runs until `end`, or until the story is to go on: then with which act.
    pub fn run(&mut self, end: u64) -> Option<usize> {
        while let Some(happened) = self.world.next(end) {
            let World { observer, trace, machines, book, now, .. } = &mut self.world;
            if let Some(what) =
                observer.storm.check(*now, trace, machines.len() as u64, book.rolls.len() as u64)
            {
                observer.report("storm", *now, what);
            }
            if observer.is_hopeless() {
                return None;
            }
            match happened {
                Happened::Tick(machine) => {
                    self.run_workers(machine);
                    self.ask_after_tick(machine);
                    self.prove_verdicts(machine);
                }
                Happened::Act(act) => {
                    self.last_act = self.now;
                    return Some(act);
                }
                Happened::Other => {}
            }
        }
        self.world.now = end;
        None
    }

    /// Runs until `end`; what the story had in store for that time is left out.
    pub fn pass(&mut self, end: u64) {
        while self.run(end).is_some() {}
    }

    /// Something that a reader of the timeline wants to know.
    pub fn log(&mut self, text: impl FnOnce() -> String) {
        self.world.trace.tell(self.world.now, text);
    }

    /// A checker has found something.
    pub fn report(&mut self, checker: &'static str, what: String) {
        self.world.observer.report(checker, self.world.now, what);
    }
}
