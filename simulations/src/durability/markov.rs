//! The exact answer: a Markov chain in continuous time, absorbed when fewer than k distinct shards are left.
//!
//! A state says of each site whether it is lost, and if not, which of its drives are dead; whatever is lost comes back
//! whole after its repair time, on average. Drives that hold the same and sites that are alike are interchangeable, so
//! states are counted up to that. With the loss of a site its dead drives are forgotten: all of it is replaced.
//!
//! From "all is well" something fails; from there either all is well again or the roll is lost. The chance and the time
//! of that are linear equations over the states, all of whose terms are positive, and Gauss-Seidel solves them in a few
//! sweeps because repairs are so much faster than failures.
//!
//! That is the chance in any year of many. In the *first* year, which begins with nothing broken, it is smaller by what
//! repairs that reach beyond its ends take away; the reference figures are for that year. It comes from the same chain by
//! uniformisation: the chain is looked at at random moments so frequent that at most one thing happens between two.

use std::collections::BTreeMap;

use super::case::{Case, Drive, Place, YEAR, yearly};

/// States that are kept. Where there are more, states with many failures at once are left out; the answer then says what
/// that can hide.
const MAX_STATES: usize = 30_000;

/// Sweeps, and the relative change at which they end.
const MAX_SWEEPS: usize = 10_000;
const SETTLED: f64 = 1e-13;

/// What the chain says.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Markov {
    /// Chance of loss per year; where states were left out, what it is at most.
    pub per_year: f64,
    /// What it is at least: the same where no state was left out.
    pub at_least: f64,
    /// Chance of loss within the first year, when nothing is broken at its beginning.
    pub first_year: f64,
    pub states: usize,
}

/// Solves the chain of `case`.
pub fn markov(case: &Case) -> Markov {
    let model = Model::new(case);
    let parts: usize = model.places.iter().map(|place| place.drives.len() + 1).sum();
    let depths = std::iter::once(parts).chain((2..parts.min(10)).rev());
    let chain = depths.into_iter().find_map(|depth| Chain::explore(&model, depth));
    let chain = chain.expect("with two failures at once there are never too many states");
    let rate = |cut_is_loss| chain.loss_rate(&model, cut_is_loss) + case.sector_rate();
    Markov {
        per_year: yearly(rate(true)),
        at_least: yearly(rate(false)),
        first_year: chain.first_year(&model, case.sector_rate()),
        states: chain.states.len(),
    }
}

/// Of each place the dead drives as bits, or that it is lost.
type State = Vec<u32>;
const LOST_PLACE: u32 = u32::MAX;

struct Model {
    places: Vec<Spot>,
    k: u32,
    unread: f64,
    drive_rate: f64,
}

/// A place with what holds shards; equal ones stand side by side.
#[derive(Debug, Clone, PartialEq)]
struct Spot {
    /// Shards and hours of repair of each drive, equal ones side by side.
    drives: Vec<(u8, f64)>,
    rate: f64,
    repair: f64,
}

impl Model {
    fn new(case: &Case) -> Self {
        let spot = |place: &Place| {
            let drive = |drive: &Drive| (drive.shards, case.drive_repair(drive));
            let mut drives: Vec<_> =
                place.drives.iter().filter(|drive| drive.shards > 0).map(drive).collect();
            drives.sort_by_key(|(shards, _)| *shards);
            Spot { drives, rate: case.place_rate(place), repair: case.place_repair(place) }
        };
        let mut places: Vec<Spot> = Vec::new();
        for spot in case.places.iter().map(spot).filter(|spot| !spot.drives.is_empty()) {
            let after = places.iter().rposition(|other| *other == spot).map_or(places.len(), |at| at + 1);
            places.insert(after, spot);
        }
        Self { places, k: case.k.into(), unread: case.unread(), drive_rate: case.drive_rate() }
    }

    fn alive(&self, state: &State) -> u32 {
        let here = |(spot, dead): (&Spot, &u32)| match *dead {
            LOST_PLACE => 0,
            dead => spot
                .drives
                .iter()
                .enumerate()
                .filter(|(at, _)| dead & (1 << at) == 0)
                .map(|(_, d)| u32::from(d.0))
                .sum(),
        };
        self.places.iter().zip(state).map(here).sum()
    }

    /// The same state, told in the one way that stands for all like it.
    fn tidy(&self, mut state: State) -> State {
        for (spot, dead) in self.places.iter().zip(&mut state).filter(|(_, dead)| **dead != LOST_PLACE) {
            let mut at = 0;
            while at < spot.drives.len() {
                let alike = spot.drives[at..].iter().take_while(|drive| **drive == spot.drives[at]).count();
                let mask = ((1u32 << alike) - 1) << at;
                let down = (*dead & mask).count_ones();
                *dead = *dead & !mask | ((1u32 << down) - 1) << at;
                at += alike;
            }
        }
        let mut at = 0;
        while at < state.len() {
            let alike = self.places[at..].iter().take_while(|spot| **spot == self.places[at]).count();
            state[at..at + alike].sort_unstable();
            at += alike;
        }
        state
    }

    /// What may happen next: how often an hour, to which state, and whether it is a failure.
    fn moves(&self, state: &State) -> Vec<(f64, State, bool)> {
        let mut moves: BTreeMap<(State, bool), f64> = BTreeMap::new();
        let mut add = |place: usize, dead: u32, rate: f64, failure: bool| {
            let mut next = state.clone();
            next[place] = dead;
            *moves.entry((self.tidy(next), failure)).or_default() += rate;
        };
        for (place, (spot, dead)) in self.places.iter().zip(state).enumerate() {
            if *dead == LOST_PLACE {
                add(place, 0, 1.0 / spot.repair, false);
                continue;
            }
            add(place, LOST_PLACE, spot.rate, true);
            for (at, (_, repair)) in spot.drives.iter().enumerate() {
                let bit = 1 << at;
                match dead & bit == 0 {
                    true => add(place, dead | bit, self.drive_rate, true),
                    false => add(place, dead & !bit, 1.0 / repair, false),
                }
            }
        }
        moves.into_iter().map(|((next, failure), rate)| (rate, next, failure)).collect()
    }
}

/// Where a move leads.
#[derive(Debug, Clone, Copy)]
enum To {
    State(usize),
    Lost,
    /// To a state that was left out.
    Cut,
}

struct Chain {
    states: Vec<State>,
    /// Of each state the moves: chance among its moves, where to, and the chance that a bad sector makes it a loss.
    moves: Vec<Vec<(f64, To, f64)>>,
    /// Mean hours in each state.
    stay: Vec<f64>,
}

impl Chain {
    /// All states with at most `depth` failures at once; nothing when these are too many.
    fn explore(model: &Model, depth: usize) -> Option<Self> {
        let failed = |state: &State| -> usize {
            state.iter().map(|dead| if *dead == LOST_PLACE { 1 } else { dead.count_ones() as usize }).sum()
        };
        let start = vec![0; model.places.len()];
        let mut chain = Self { states: vec![start.clone()], moves: Vec::new(), stay: Vec::new() };
        let mut known = BTreeMap::from([(start, 0)]);
        while let Some(state) = chain.states.get(chain.moves.len()).cloned() {
            let (before, mut moves, mut all) = (model.alive(&state), Vec::new(), 0.0);
            for (rate, next, failure) in model.moves(&state) {
                let alive = model.alive(&next);
                let bare = failure && alive == model.k && before > model.k;
                let to = match known.get(&next) {
                    Some(at) => To::State(*at),
                    None if alive < model.k => To::Lost,
                    None if failed(&next) > depth => To::Cut,
                    None => {
                        known.insert(next.clone(), chain.states.len());
                        chain.states.push(next);
                        To::State(chain.states.len() - 1)
                    }
                };
                moves.push((rate, to, if bare { model.unread } else { 0.0 }));
                all += rate;
            }
            moves.iter_mut().for_each(|(rate, _, _)| *rate /= all);
            chain.moves.push(moves);
            chain.stay.push(1.0 / all);
            if chain.states.len() > MAX_STATES {
                return None;
            }
        }
        Some(chain)
    }

    /// Losses per hour. What was left out is a loss, or as good as all well.
    fn loss_rate(&self, model: &Model, cut_is_loss: bool) -> f64 {
        if model.alive(&self.states[0]) < model.k {
            return f64::INFINITY;
        }
        let cut = if cut_is_loss { 1.0 } else { 0.0 };
        // Chance to be lost before all is well, and hours until either.
        let (mut lost, mut time) = (vec![0.0; self.states.len()], vec![0.0; self.states.len()]);
        let from = |at: usize, lost: &[f64], time: &[f64]| {
            let (mut chance, mut hours) = (0.0, self.stay[at]);
            for (part, to, unread) in &self.moves[at] {
                let (on, further) = match to {
                    To::Lost => (1.0, 0.0),
                    To::Cut => (cut, 0.0),
                    To::State(0) => (0.0, 0.0),
                    To::State(next) => (lost[*next], time[*next]),
                };
                chance += part * (unread + (1.0 - unread) * on);
                hours += part * (1.0 - unread) * further;
            }
            (chance, hours)
        };
        for _ in 0..MAX_SWEEPS {
            let mut change: f64 = 0.0;
            for at in (1..self.states.len()).rev() {
                let (chance, hours) = from(at, &lost, &time);
                let moved =
                    |new: f64, old: f64| if new == old { 0.0 } else { (new - old).abs() / new.max(old) };
                change = change.max(moved(chance, lost[at])).max(moved(hours, time[at]));
                (lost[at], time[at]) = (chance, hours);
            }
            if change < SETTLED {
                break;
            }
        }
        let (chance, hours) = from(0, &lost, &time);
        chance / hours
    }

    /// The chance to be lost within the first year; `sectors` are losses per hour in the first state.
    fn first_year(&self, model: &Model, sectors: f64) -> f64 {
        if model.alive(&self.states[0]) < model.k {
            return 1.0;
        }
        // As often an hour as the busiest state has events.
        let often = self.stay.iter().map(|hours| 1.0 / hours).fold(0.0, f64::max) + sectors;
        let mean = often * YEAR;
        let (mut here, mut lost, mut answer) = (vec![0.0; self.states.len()], 0.0, 0.0);
        here[0] = 1.0;
        // The chance of so many looks in a year, from its logarithm: it begins far below what a float can hold.
        let mut looks_log = -mean;
        for looks in 1i32.. {
            answer += looks_log.exp() * lost;
            if f64::from(looks) > mean && looks_log < SETTLED.ln() - 20.0 {
                break;
            }
            looks_log += (mean / f64::from(looks)).ln();
            lost += self.look(often, sectors, &mut here);
        }
        answer
    }

    /// Moves the chances on by one look, and what of them is lost by it.
    fn look(&self, often: f64, sectors: f64, here: &mut Vec<f64>) -> f64 {
        let (mut next, mut lost) = (vec![0.0; here.len()], here[0] * sectors / often);
        next[0] -= lost;
        for (at, chance) in here.iter().enumerate() {
            let moved = chance / (self.stay[at] * often);
            next[at] += chance - moved;
            for (part, to, unread) in &self.moves[at] {
                match to {
                    To::State(to) => {
                        lost += moved * part * unread;
                        next[*to] += moved * part * (1.0 - unread);
                    }
                    To::Lost | To::Cut => lost += moved * part,
                }
            }
        }
        *here = next;
        lost
    }
}
