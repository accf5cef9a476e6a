//! What happens, since when, and what was told of it: decides which messages are due. Pure: time comes in as milliseconds since 1970.
//!
//! What was told is kept for each *target*, the fingerprint of a person's address, and shared with the other computers that reach the
//! same person. Nothing waits in a queue: what could not be sent is still due at the next look.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use safelight_proto::limit;
use safelight_proto::record::Told;
use serde::{Deserialize, Serialize};

use super::event::{EventId, Kind};
use super::pace::Pace;

/// Most events that are followed at once. More shoots at risk than these are told of as a number.
pub const MAX_EVENTS: usize = 48;

/// Of these at most so many are shoots, so that there is room for drives and places.
const MAX_SHOOTS: usize = 32;

const _: () = assert!(MAX_SHOOTS < MAX_EVENTS && MAX_EVENTS <= limit::TOLD);

/// Looks that are further apart than so many of their usual distance: the computer slept meanwhile.
const SLEPT: u64 = 4;

/// Something that stands now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    pub id: EventId,
    /// Since when, where that is known.
    pub since: Option<u64>,
}

/// Something that stands, or stood a moment ago.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Seen {
    id: EventId,
    since: u64,
    /// Since when it does not stand any more.
    gone: Option<u64>,
}

/// The last word on an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Word {
    at: u64,
    /// So many messages said that it lasts; zero where the last one said that it is over.
    times: u32,
}

/// What a message says of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    Begins,
    Lasts,
    Over,
}

/// An event that somebody is to be told of now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Due {
    pub id: EventId,
    pub phase: Phase,
    pub since: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Book {
    events: Vec<Seen>,
    told: BTreeMap<u32, BTreeMap<u64, Word>>,
    /// When the library was last looked at, and since when without a long break.
    #[serde(skip)]
    looked: u64,
    #[serde(skip)]
    awake_since: u64,
}

impl Book {
    /// Takes note that this computer runs. Called at each look, also while nobody is to be told of anything.
    pub fn stay_awake(&mut self, now: u64, pace: &Pace) {
        let slept = SLEPT * pace.look().as_millis() as u64 + pace.settle();
        if now < self.looked || now - self.looked > slept {
            self.awake_since = now;
        }
        self.looked = now;
    }

    /// Takes note of all that stands now.
    pub fn observe(&mut self, now: u64, standing: Vec<Standing>, pace: &Pace) {
        for seen in &mut self.events {
            match standing.iter().any(|standing| standing.id == seen.id) {
                true => seen.gone = None,
                false => seen.gone = seen.gone.or(Some(now)),
            }
        }
        let calm = pace.calm();
        let told = &self.told;
        let is_over = |seen: &Seen| {
            let is_told =
                told.values().filter_map(|words| words.get(&seen.id.mark)).any(|word| word.times > 0);
            let over = seen.gone.is_some_and(|gone| gone.saturating_add(calm) <= now);
            over && (!is_told || seen.id.kind.is_moment())
        };
        let (over, events): (Vec<Seen>, Vec<Seen>) = self.events.drain(..).partition(is_over);
        self.events = events;
        for own in over.iter().filter(|seen| !seen.id.kind.is_shared()) {
            self.told.values_mut().for_each(|words| {
                words.remove(&own.id.mark);
            });
        }
        for Standing { id, since } in standing {
            let is_known = self.events.iter().any(|seen| seen.id == id);
            let room = id.kind != Kind::ShootAtRisk || self.shoots() < MAX_SHOOTS;
            if !is_known && room && self.events.len() < MAX_EVENTS {
                // What was so while this node did not run is no news: others may have stood by.
                let since = since.map_or(now, |since| since.max(self.awake_since)).min(now);
                self.events.push(Seen { id, since, gone: None });
            }
        }
    }

    /// Shoots that are followed.
    pub fn shoots(&self) -> usize {
        self.events.iter().filter(|seen| seen.id.kind == Kind::ShootAtRisk).count()
    }

    /// Takes note of what another computer told `target`, a studio or a vault.
    pub fn hear(&mut self, target: u32, words: &[Told], by_studio: bool, now: u64) {
        let own = self.told.entry(target).or_default();
        let is_of_studios =
            |mark| self.events.iter().any(|seen| seen.id.mark == mark && seen.id.kind.is_for_studios());
        for word in words.iter().filter(|word| by_studio || !is_of_studios(word.event)) {
            // A clock that is ahead would keep this node silent.
            let heard = Word { at: word.at.min(now), times: word.times };
            if own.get(&word.event).is_none_or(|known| known.at < heard.at) {
                own.insert(word.event, heard);
            }
        }
        trim(own);
    }

    /// What `target` is to be told now. Nothing while more may come that belongs into the same message. What other computers know,
    /// too, is left to those that come before this one for so many milliseconds.
    pub fn due(&self, target: u32, leave_to_others: u64, now: u64, pace: &Pace) -> Vec<Due> {
        if now < self.awake_since.saturating_add(pace.settle()) {
            return Vec::new();
        }
        let (mut due, mut first) = (Vec::new(), u64::MAX);
        for seen in &self.events {
            let word = self.told.get(&target).and_then(|words| words.get(&seen.id.mark));
            let Some((at, phase)) = next(seen, word, pace) else { continue };
            let at = if seen.id.kind.is_shared() { at.saturating_add(leave_to_others) } else { at };
            if at <= now {
                first = first.min(at);
                due.push(Due { id: seen.id.clone(), phase, since: seen.since });
            }
        }
        if first.saturating_add(pace.gather()) > now { Vec::new() } else { due }
    }

    /// Takes note that `target` was told.
    pub fn note(&mut self, target: u32, told: &[Due], now: u64) {
        let words = self.told.entry(target).or_default();
        for due in told {
            let before = words.get(&due.id.mark).map_or(0, |word| word.times);
            let times = if due.phase == Phase::Over { 0 } else { before.saturating_add(1) };
            words.insert(due.id.mark, Word { at: now, times });
        }
        trim(words);
    }

    /// Whether `target` was told that the card with this number may be formatted.
    pub fn has_told_card(&self, target: u32, number: u64) -> bool {
        let about = number.to_string();
        let seen = self.events.iter().find(|seen| seen.id.kind == Kind::CardSafe && seen.id.about == about);
        seen.and_then(|seen| self.told.get(&target)?.get(&seen.id.mark)).is_some_and(|word| word.times > 0)
    }

    /// What `target` was told, for the other computers.
    pub fn told(&self, target: u32) -> Vec<Told> {
        let own =
            |mark: &u64| self.events.iter().any(|seen| seen.id.mark == *mark && !seen.id.kind.is_shared());
        let words = self.told.get(&target).into_iter().flatten().filter(|(mark, _)| !own(mark));
        words.map(|(event, word)| Told { event: *event, at: word.at, times: word.times }).collect()
    }

    /// Forgets what was told to all but `targets`: who is added anew is told anew.
    pub fn keep_only(&mut self, targets: &[u32]) {
        self.told.retain(|target, _| targets.contains(target));
    }
}

/// When there is next something to say of an event, and what.
fn next(seen: &Seen, word: Option<&Word>, pace: &Pace) -> Option<(u64, Phase)> {
    let told = word.filter(|word| word.times > 0);
    match (seen.gone, told) {
        (_, Some(_)) if seen.id.kind.is_moment() => None,
        (None, Some(word)) => Some((word.at.saturating_add(pace.distance(word.times)), Phase::Lasts)),
        (None, None) => {
            // Two computers that see it differently do not talk people's heads off.
            let again = word.map_or(0, |over| over.at.saturating_add(pace.repeat));
            Some((seen.since.saturating_add(seen.id.kind.patience(pace)).max(again), Phase::Begins))
        }
        (Some(gone), Some(_)) => Some((gone.saturating_add(pace.calm()), Phase::Over)),
        (Some(_), None) => None,
    }
}

/// Keeps the latest words, as many as a record has room for.
fn trim(words: &mut BTreeMap<u64, Word>) {
    while words.len() > limit::TOLD {
        let oldest = words.iter().min_by_key(|(_, word)| word.at).map(|(mark, _)| *mark);
        let Some(oldest) = oldest else { return };
        words.remove(&oldest);
    }
}
