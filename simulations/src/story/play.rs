//! Plays a story and tells what came of it.

use std::collections::BTreeMap;

use safelight_core::world::dice::Dice;
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::id::RollId;

use super::faults::Sequel;
use super::{Act, Fault, Recovery, Story, What};
use crate::caught::caught;
use crate::checkers::Violation;
use crate::checkers::simulation::Simulation;
use crate::mutant::Mutant;

/// A fault that cannot strike is tried again so often, each time a while later.
const TRIES: u32 = 3;
/// Faults that can strike whenever some machine runs.
const ANYTIME: [Fault; 4] = [Fault::Crash, Fault::PowerCut, Fault::Pause, Fault::Swizzle];
/// When all is mended, the nodes have so many rounds of reconciliation to agree.
const ROUNDS: u64 = 10;
/// A round, at the longest.
const ROUND: u64 = 30 * SECOND;
/// Rolls that are looked at at a time.
const LOOKED_AT: usize = 24;

/// What came of a story.
#[derive(Debug)]
pub struct Outcome {
    pub seed: u64,
    /// Events that nodes took in.
    pub events: u64,
    /// Virtual time that passed, milliseconds.
    pub span: u64,
    /// A hash of all that happened.
    pub trace_hash: String,
    /// What must never be, and was.
    pub violations: Vec<Violation>,
    /// Faults that struck, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Rolls that were stored.
    pub rolls: u64,
    /// Rounds until all agreed, at the end.
    pub rounds: u64,
    /// The timeline, if it was asked for.
    pub timeline: Vec<String>,
}

/// Plays a story; with a planted bug where there is one.
pub fn play(story: &Story, mutant: Option<Mutant>, timeline: bool) -> Outcome {
    finish(Play::new(story, mutant, timeline))
}

/// Plays a story with its timeline, in which one roll is followed: where its shards come and go.
pub fn follow(story: &Story, roll: &str) -> Outcome {
    let mut play = Play::new(story, None, true);
    play.world.trace.followed = Some(roll.to_lowercase());
    finish(play)
}

fn finish(mut play: Play) -> Outcome {
    let story = play.story;
    let rounds = caught(|| play.all());
    let Play { world: mut simulation, faults, .. } = play;
    let rounds = rounds.unwrap_or_else(|said| {
        simulation.report("panic", said);
        0
    });
    let kinds = simulation.trace.kinds();
    simulation.log(|| kinds);
    let world = simulation.world;
    let rolls = world.book.rolls.values().filter(|entry| entry.acknowledged.is_some()).count() as u64;
    Outcome {
        seed: story.seed,
        events: world.trace.events(),
        span: world.now,
        trace_hash: world.trace.hash(),
        violations: world.observer.violations,
        faults,
        rolls,
        rounds,
        timeline: world.trace.into_lines(),
    }
}

struct Play<'a> {
    story: &'a Story,
    world: Simulation,
    acts: Vec<Act>,
    faults: BTreeMap<&'static str, u64>,
    tries: BTreeMap<usize, u32>,
    dice: Dice,
}

impl<'a> Play<'a> {
    fn new(story: &'a Story, mutant: Option<Mutant>, timeline: bool) -> Self {
        let mut world = Simulation::new(story.seed, mutant, timeline);
        (world.network.loss, world.network.doubling, world.network.delay) =
            (story.loss, story.doubling, story.delay);
        world.network.sparse = story.sparse;
        let mut dice = Dice::new(story.seed, "setup");
        for place in &story.places {
            world.set_up(place, story.settings, &mut dice);
        }
        match story.established {
            true => world.establish(),
            false => world.found(0),
        }
        for (number, act) in story.acts.iter().enumerate() {
            world.plan_act(act.at, number);
        }
        Self { story, world, acts: story.acts.clone(), faults: BTreeMap::new(), tries: BTreeMap::new(), dice }
    }

    /// The whole story. How many rounds it took until all agreed, at its end.
    fn all(&mut self) -> u64 {
        self.acts();
        let rounds = self.mend();
        self.world.check_expectations(&self.story.expect, rounds, &self.faults);
        rounds
    }

    fn acts(&mut self) {
        while let Some(number) = self.world.run(self.story.end) {
            if !self.world.observer.violations.is_empty() {
                return;
            }
            self.act(number);
        }
    }

    fn act(&mut self, number: usize) {
        let act = self.acts[number].clone();
        let tries = self.tries.get(&number).copied().unwrap_or(0);
        let mut dice = Dice::new(act.salt + u64::from(tries), "act");
        let is_fault = matches!(act.what, What::Fault(_));
        let world = &mut self.world;
        let done = match act.what {
            What::Join(machine) | What::Replace(machine) => {
                self.newcomer(machine, matches!(act.what, What::Replace(_)), &mut dice)
            }
            What::Ingest(rolls) => (0..rolls).all(|_| world.ingest(None, &self.story.load, None, &mut dice)),
            What::Delete => world.delete(true, &mut dice),
            What::Undelete => world.delete(false, &mut dice),
            What::RetireDrive => world.retire_drive(&mut dice),
            What::DeclareLost(machine) => {
                world.household.is_forgetful || world.declare_lost(machine, &mut dice)
            }
            What::Remove(machine) => world.remove(machine, &mut dice),
            What::AdoptBuckets => world.adopt_buckets(&mut dice),
            What::UndeleteAll => world.undelete_all(&mut dice),
            What::Backup => {
                if let Some(machine) = dice.pick(&(0..world.machines.len()).collect::<Vec<_>>()).copied() {
                    let home = world.machines[machine].home.clone();
                    world.backups.insert(machine, home);
                }
                true
            }
            What::PlugIn(volume) => {
                world.plug_in(volume);
                true
            }
            What::Look => {
                self.look(&mut dice);
                true
            }
            What::Fault(fault) => {
                let sequel = world.strike(fault, &mut dice);
                self.follow(Some(fault.word()), sequel, &mut dice)
            }
            What::Life(life) => {
                let sequel = world.live(&life, &mut dice);
                self.follow(None, sequel, &mut dice)
            }
            What::Recovery(step) => {
                let sequel = world.recover(step, &mut dice);
                self.follow(matches!(step, Recovery::Fire { .. }).then_some("studio-fire"), sequel, &mut dice)
            }
            What::Deed(deed) => {
                let sequel = world.do_deed(&deed, &mut dice);
                self.follow(deed.fault(), sequel, &mut dice)
            }
        };
        if !done {
            self.try_again(number, is_fault, &mut dice);
        }
    }

    /// What could not be done now perhaps can later. In the place of a fault that cannot strike in this story another does.
    fn try_again(&mut self, number: usize, is_fault: bool, dice: &mut Dice) {
        let tries = self.tries.entry(number).or_default();
        *tries += 1;
        let at = self.world.now + self.dice.spread(HOUR, 5 * DAY);
        if *tries <= TRIES && at < self.story.end {
            self.world.plan_act(at, number);
        } else if is_fault && let Some(fault) = dice.pick(&ANYTIME).copied() {
            let sequel = self.world.strike(fault, dice);
            self.follow(Some(fault.word()), sequel, dice);
        }
    }

    /// A fault has struck, or something else was done, if there is a sequel: that follows.
    fn follow(&mut self, fault: Option<&'static str>, sequel: Option<Sequel>, dice: &mut Dice) -> bool {
        let Some(sequel) = sequel else { return false };
        if let Some(fault) = fault {
            *self.faults.entry(fault).or_default() += 1;
        }
        for (after, what) in sequel {
            let at = self.world.now + after;
            self.acts.push(Act { at, what, salt: dice.below(u64::MAX / 2) });
            self.world.plan_act(at, self.acts.len() - 1);
        }
        true
    }

    /// A machine of the story joins; or one like it, in the place of one that is gone.
    fn newcomer(&mut self, machine: usize, instead: bool, dice: &mut Dice) -> bool {
        if !instead {
            return self.world.join(machine, dice);
        }
        if self.world.studios().is_empty() {
            return false;
        }
        let places = &self.story.places;
        let place = &places[machine % places.len()];
        // A computer takes the place of a computer.
        let place = place.bucket.map_or(place, |bucket| &places[bucket.tender]);
        let newcomer = self.world.set_up(place, self.story.settings, dice);
        if let Some(new) = self.world.machines[newcomer].home.volumes.first().copied() {
            self.world.note_replacement(machine, new);
        }
        self.world.join(newcomer, dice)
    }

    fn look(&mut self, dice: &mut Dice) {
        let mut rolls: Vec<RollId> = self.world.book.rolls.keys().copied().collect();
        dice.shuffle(&mut rolls);
        rolls.truncate(LOOKED_AT);
        self.world.look_at_verdicts(&rolls);
        self.world.check_loss();
    }

    /// All faults end, everybody comes home, and there is time. How many rounds it took until all agreed.
    fn mend(&mut self) -> u64 {
        if !self.world.observer.violations.is_empty() {
            return 0;
        }
        self.world.heal(&mut self.dice);
        // Lines are made, and what was under way comes to its end.
        let mut end = self.world.now + 2 * ROUND;
        self.world.pass(end);
        let mut rounds = 0;
        while rounds < ROUNDS {
            rounds += 1;
            end += ROUND;
            self.world.pass(end);
            if self.world.agrees() {
                break;
            }
        }
        self.world.check_agreement();
        if self.story.ends_agreed {
            return rounds;
        }
        let grace = self.story.settings.grace_node + self.story.settings.scrub_period;
        let until = self.world.now + grace + 10 * DAY;
        self.world.pass(until);
        self.world.stir();
        self.world.pass(until + HOUR);
        self.world.check_end();
        rounds
    }
}
