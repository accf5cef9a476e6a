//! Checks the verdict that people see, and the actions that it clears, against the real world:
//!
//! 1. Photos that are called safe survive the loss of any one real place, except for reliance that the assessment names.
//! 2. The same holds after any cleared action.
//!
//! The truth is cheap to compute and an assessment is not. So a computer is asked only the questions to which "yes" would be
//! false. News takes time: a false answer is reported once it has been given for longer than [`NEWS`].

mod leavers;
mod shell;
mod truth;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Bound::{Excluded, Unbounded};

use safelight_core::place::RollView;
use safelight_core::safety::{Assessment, Silent};
use safelight_core::world::HOUR;
use safelight_core::world::book::Wish;
use safelight_core::world::trace::clock;
use safelight_proto::id::RollId;
use safelight_proto::vocabulary::Site;

pub use self::shell::Shell;
use self::truth::{Originals, Truth, has_three_copies};
use super::lying;
use super::simulation::Simulation;
use super::told::{MINUTE, NEWS};

/// The interval between questions that were answered truly. It doubles while the story has no act.
const MIN_ASK_INTERVAL_MS: u64 = 10 * MINUTE;
const MAX_ASK_INTERVAL_MS: u64 = 6 * HOUR;
/// The rolls whose real state is examined in one step. Larger libraries take turns.
const MAX_EXAMINED: usize = 64;
/// Of those that would not survive, so many are asked about in one step, besides the ones with a false answer.
const MAX_ASKED: usize = 3;

/// A reassuring answer of the program.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    Safe(RollId),
    MayFormat(RollId),
    MayFree(RollId),
    LibraryIsSafe,
    MayErase,
    MayWipe(usize),
}

impl Claim {
    fn roll(self) -> Option<RollId> {
        match self {
            Self::Safe(roll) | Self::MayFormat(roll) | Self::MayFree(roll) => Some(roll),
            Self::LibraryIsSafe | Self::MayErase | Self::MayWipe(_) => None,
        }
    }
}

/// The state of the questioning of one computer.
#[derive(Debug, Default)]
pub struct Hearing {
    asked_at: u64,
    /// The next turn begins after this roll.
    last_asked: Option<RollId>,
    false_since: BTreeMap<Claim, u64>,
}

/// One step's questions to one computer.
struct Examiner<'a> {
    simulation: &'a Simulation,
    machine: usize,
    shell: Shell<'a>,
    truth: Truth<'a>,
}

impl Simulation {
    /// Questions a computer. Call it just after its tick, when its node knows the time.
    pub fn prove_verdicts(&mut self, machine: usize) {
        let mut hearing = self.observer.hearings.remove(&machine).unwrap_or_default();
        if !self.can_be_asked(machine) {
            return;
        }
        let interval = if hearing.false_since.is_empty() {
            hearing.asked_at.saturating_sub(self.last_act).clamp(MIN_ASK_INTERVAL_MS, MAX_ASK_INTERVAL_MS)
        } else {
            MINUTE
        };
        if hearing.asked_at + interval <= self.now {
            let found = Examiner::new(self, machine).false_claims(&mut hearing);
            hearing.asked_at = self.now;
            hearing.false_since.retain(|claim, _| found.contains_key(claim));
            for (claim, why) in found {
                let since = *hearing.false_since.entry(claim).or_insert(self.now);
                if since + NEWS < self.now {
                    hearing.false_since.remove(&claim);
                    self.report("proof", format!("since {} machine {machine} says {why}", clock(since)));
                }
            }
        }
        self.observer.hearings.insert(machine, hearing);
    }

    /// Green must be reachable: after the quiet weeks at the end, every studio calls `protected` rolls safe.
    pub(super) fn check_green(&mut self, studios: &[usize], protected: &[RollId]) {
        let found = studios.iter().find_map(|studio| {
            let shell = self.shell(*studio)?;
            let shown = protected.iter().copied().filter(|roll| shell.shows(*roll));
            let rolls = Vec::from_iter(shown.take(MAX_EXAMINED));
            let assessment = shell.assess(&rolls);
            let mut shoots = rolls.iter().zip(assessment.shoots());
            let roll = shoots.find(|(_, shoot)| !shoot.verdict().is_safe()).map(|(roll, _)| roll);
            (!assessment.verdict().is_safe()).then(|| {
                let details = roll.map(|roll| format!("roll {}: {}", roll.short(), self.opinions(roll)));
                let concerns = assessment.concerns();
                format!("machine {studio} raises a false alarm: {concerns:?} {}", details.unwrap_or_default())
            })
        });
        if let Some(what) = found {
            self.report("green", what);
        }
    }
}

impl<'a> Examiner<'a> {
    fn new(simulation: &'a Simulation, machine: usize) -> Self {
        let shell = simulation.shell(machine).expect("only running machines are asked");
        Self { simulation, machine, shell, truth: Truth::new(simulation, machine) }
    }

    /// The false claims that the computer makes now, each with a description.
    fn false_claims(&self, hearing: &mut Hearing) -> BTreeMap<Claim, String> {
        let examined = self.rolls_after(hearing.last_asked);
        let reached = self.truth.reached();
        let exposed = examined.iter().copied().filter(|roll| {
            self.harm(*roll, &self.truth.shards(*roll, &reached), Some(Originals::Absent)).is_some()
        });
        let exposed = Vec::from_iter(exposed.take(MAX_ASKED));
        hearing.last_asked = exposed.get(MAX_ASKED - 1).or(examined.last()).copied();
        let again = hearing.false_since.keys().filter_map(|claim| claim.roll());
        let asked = BTreeSet::from_iter(again.filter(|roll| self.is_wanted(*roll)).chain(exposed));

        let mut found = self.false_verdicts(&Vec::from_iter(asked.iter().copied()));
        found.extend(asked.into_iter().flat_map(|roll| self.false_clearances(roll)));
        found.extend(self.false_retirements(&examined));
        found
    }

    fn rolls_after(&self, last: Option<RollId>) -> Vec<RollId> {
        let rolls = &self.simulation.book.rolls;
        let in_turn = rolls.range((last.map_or(Unbounded, Excluded), Unbounded)).chain(rolls);
        let window = in_turn.take(rolls.len().min(MAX_EXAMINED)).map(|(roll, _)| *roll);
        window.filter(|roll| self.is_wanted(*roll)).collect()
    }

    fn is_wanted(&self, roll: RollId) -> bool {
        let entry = &self.simulation.book.rolls[&roll];
        entry.wish == Wish::Kept && !entry.excused && self.shell.shows(roll)
    }

    fn false_verdicts(&self, rolls: &[RollId]) -> BTreeMap<Claim, String> {
        let mut found = BTreeMap::new();
        if !rolls.is_empty() {
            let assessment = self.shell.assess(rolls);
            for (roll, shoot) in rolls.iter().zip(assessment.shoots()) {
                if shoot.verdict().is_safe()
                    && let Some(harm) = self.harm_despite_reliance(*roll, &assessment)
                {
                    let reliance = assessment.reliance();
                    found.insert(Claim::Safe(*roll), format!("safe, relying on {reliance:?}, but {harm}"));
                }
            }
        }
        let mut folders = self.simulation.household.folders.iter();
        let unstored = folders.find(|(machine, folder)| folder.unstored > 0 && self.hears_from(**machine));
        if let Some((machine, _)) = unstored
            && self.shell.assess(&[]).verdict().is_safe()
        {
            let why = format!("the library is safe, but machine {machine} has files that are not stored");
            found.insert(Claim::LibraryIsSafe, why);
        }
        found
    }

    fn harm_despite_reliance(&self, roll: RollId, assessment: &Assessment) -> Option<Harm<'a>> {
        let reliance = assessment.reliance();
        let is_named = reliance.iter().any(|one| matches!(one.on, Silent::Folder(_)));
        let originals = self.keeps_originals(roll).then(|| self.truth.originals(roll, is_named));
        self.harm(roll, &self.truth.shards(roll, &self.truth.reached_or_named(reliance)), originals)
    }

    /// A card and freed originals cannot be had back, so these two rest on no silent drive, named or not.
    fn false_clearances(&self, roll: RollId) -> Vec<(Claim, String)> {
        let shards = self.truth.shards(roll, &self.truth.answered_lately());
        let mut found = Vec::new();
        if let Some(harm) = self.harm(roll, &shards, Some(self.truth.originals(roll, false)))
            && self.shell.may_format(roll)
        {
            found.push((Claim::MayFormat(roll), format!("a card may be formatted, but then {harm}")));
        }
        if self.keeps_originals(roll)
            && let Some(harm) = self.harm(roll, &shards, Some(Originals::Absent))
            && self.shell.may_free(roll)
        {
            found.push((Claim::MayFree(roll), format!("originals may be freed, but then {harm}")));
        }
        found
    }

    /// Describes a loss that the roll's rule promises to survive, and that takes it. Copies are counted only with `originals`:
    /// a computer cannot judge another's folder.
    fn harm(&self, roll: RollId, shards: &RollView, originals: Option<Originals>) -> Option<Harm<'a>> {
        let rule = self.shell.rule(roll);
        let place = self.truth.fatal_place(shards).filter(|_| rule.offsite > 0);
        let lacks_a_copy = || rule.originals && originals.is_some_and(|it| !has_three_copies(shards, it));
        (place.is_some() || lacks_a_copy()).then_some(Harm { simulation: self.simulation, roll, place })
    }

    fn keeps_originals(&self, roll: RollId) -> bool {
        let folder = self.simulation.household.folders.get(&self.machine);
        folder.is_some_and(|folder| folder.originals.contains_key(&roll))
    }

    /// Whether `machine` is this computer, or a connected member.
    fn hears_from(&self, machine: usize) -> bool {
        machine == self.machine || self.simulation.network.line(self.machine, machine).is_some()
    }
}

/// A roll that is lost with a `place`, or else with two drives. It is described only when it is reported.
struct Harm<'a> {
    simulation: &'a Simulation,
    roll: RollId,
    place: Option<&'a Site>,
}

impl fmt::Display for Harm<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let loss = self.place.map_or_else(|| "two drives".into(), |place| format!("the place {place}"));
        let shards = lying(&self.simulation.drives, &self.simulation.machines, self.roll);
        write!(f, "roll {} is lost with {loss}; its shards are {shards}", self.roll.short())
    }
}
