//! Vaults are not believed: what one says it holds is put to the proof, at once and then once in every period.
//!
//! A claim's first proof asks for some of each of its shards, and whoever asked says what came of it. Later ones ask for some of
//! one shard. They come as if a hand went round a dial once in a period, past the rolls in the order of their ids: where it
//! stands the clock tells, so that a node that starts knows what it missed without a record for each roll and period. A
//! passed one is only said when a volume has not been heard of for a while.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RecordId, RollId, VolumeId};
use safelight_proto::record::{self, Body};

use crate::event::Effect;
use crate::manifest::Holdings;
use crate::node::state::{Context, State};

mod claims;

use self::claims::{
    Place, Stage, audit_period, claims_of_vaults, is_auditor, is_known, missed_or_next, shards_on,
    unheard_of, until_hand,
};

const MAX_AUDITS_IN_FLIGHT: usize = 8;
const MAX_CLAIMS_PER_STEP: usize = 64;
const GROUPS_PER_PROOF: u64 = 4;
const GROUP_BYTES: u64 = 16 * 1024;

/// A volume is said to prove what it holds once in this part of the period.
const SIGNS_A_PERIOD: u64 = 8;

const FIRST_AUDIT_RETRY_MS: u64 = 3_000;

/// Retry delay after a failed proof, as the drive may only have been unplugged, or when a holder does not answer any
/// more. Doubled every time.
const RETRY_LATER_MS: u64 = 60_000;
const MAX_RETRY_MS: u64 = 3_600_000;

/// A holder within reach that had given a proof, and then no answer so often, some three hours, has failed.
const MAX_SILENCES: u32 = 8;

#[derive(Debug, Default)]
pub(crate) struct Audits {
    turns: BTreeMap<Place, Turn>,
    /// Scheduled claims, first proofs before all others.
    line: BTreeSet<(Stage, u64, Place)>,
    under_way: usize,
}

#[derive(Debug)]
struct Turn {
    claim: RecordId,
    stage: Stage,
    /// The claimed shards, each with its length.
    shards: Vec<(Hash, u64)>,
    /// Of so many of these, from the first on, the first proof is still to come.
    unproven: usize,
    waits: Waits,
    /// Questions without a proof that stands, since the last one with it.
    failures: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Waits {
    /// For this time, steady milliseconds.
    Time(u64),
    /// For the proof of this shard.
    Proof(Hash),
    /// For somebody to come within reach, or news of its roll: its holder is away, or another node audits it.
    News,
}

impl Audits {
    /// Everybody is due anew: the period is another one.
    pub(crate) fn restart(&mut self) {
        (self.turns, self.line, self.under_way) = Default::default();
    }

    fn put(&mut self, place: Place, turn: Turn) {
        self.remove(&place);
        let waits = turn.waits;
        self.turns.insert(place, Turn { waits: Waits::News, ..turn });
        self.wait(&place, waits);
    }

    fn remove(&mut self, place: &Place) {
        self.wait(place, Waits::News);
        self.turns.remove(place);
    }

    /// Schedules the parked claims, after a peer connected.
    pub(crate) fn look_again(&mut self, now: u64) {
        let waits = self.turns.iter().filter(|(_, turn)| turn.waits == Waits::News);
        for place in waits.map(|(place, _)| *place).collect::<Vec<Place>>() {
            self.wait(&place, Waits::Time(now));
        }
    }

    /// Skips a claim that another node audits. A first proof waits for whoever comes or goes; later ones have another turn soon enough.
    fn pass_over(&mut self, place: &Place, next: u64) {
        let first = self.turns.get(place).is_some_and(|turn| turn.stage == Stage::First);
        self.wait(place, if first { Waits::News } else { Waits::Time(next) });
    }

    fn schedule_repeat(&mut self, place: &Place, next: u64) {
        self.wait(place, Waits::News);
        if let Some(turn) = self.turns.get_mut(place) {
            turn.stage = Stage::Again;
        }
        self.wait(place, Waits::Time(next));
    }

    pub(crate) fn has_unproven(&self, roll: &RollId) -> bool {
        let mut turns = self.turns.range((*roll, VolumeId([0; 16]))..=(*roll, VolumeId([0xff; 16])));
        turns.any(|(_, turn)| turn.stage == Stage::First)
    }

    /// The one place that changes what a claim waits for.
    fn wait(&mut self, place: &Place, waits: Waits) {
        let Some(turn) = self.turns.get_mut(place) else { return };
        match std::mem::replace(&mut turn.waits, waits) {
            Waits::Time(due) => _ = self.line.remove(&(turn.stage, due, *place)),
            Waits::Proof(_) => self.under_way -= 1,
            Waits::News => {}
        }
        match waits {
            Waits::Time(due) => _ = self.line.insert((turn.stage, due, *place)),
            Waits::Proof(_) => self.under_way += 1,
            Waits::News => {}
        }
    }

    /// The first in line whose time has come, while more may be asked.
    fn next(&self, now: u64) -> Option<Place> {
        let first = |stage| {
            let after = self.line.range((stage, 0, (RollId([0; 32]), VolumeId([0; 16])))..);
            after.take(1).find(|(of, due, _)| *of == stage && *due <= now)
        };
        let (.., place) = first(Stage::First).or_else(|| first(Stage::Again))?;
        (self.under_way < MAX_AUDITS_IN_FLIGHT).then_some(*place)
    }

    /// Puts what vaults claim of `roll` now in line, and takes out what they do no more.
    pub(crate) fn review(&mut self, state: &State, roll: RollId, holdings: &Holdings) {
        let mut claims = claims_of_vaults(state, roll, holdings);
        let known = self.turns.range((roll, VolumeId([0; 16]))..=(roll, VolumeId([0xff; 16])));
        let known = known.map(|(place, turn)| (*place, (turn.stage, turn.claim), turn.waits));
        for (place, claim, waits) in known.collect::<Vec<_>>() {
            // The hashes change under a claim when a thief's forged coding falls.
            let has_other_shards =
                || shards_on(state, &place).is_some_and(|shards| shards != self.turns[&place].shards);
            if claims.get(&place) != Some(&claim) || has_other_shards() {
                self.remove(&place);
                continue;
            }
            claims.remove(&place);
            if waits == Waits::News {
                self.wait(&place, Waits::Time(state.now().steady));
            }
        }
        for (place, (stage, claim)) in claims {
            // A claim may come before the coding that says what it is a claim to; with that it is looked at again.
            let Some(shards) = shards_on(state, &place) else { continue };
            let (unproven, wait) = match stage {
                Stage::First => (shards.len(), 0),
                Stage::Again => (0, missed_or_next(state, &place)),
            };
            let waits = Waits::Time(state.now().steady + wait);
            self.put(place, Turn { claim, stage, shards, unproven, waits, failures: 0 });
        }
    }

    /// Asks for the proofs that are due, as many as may be under way.
    pub(crate) fn ask_due(&mut self, cx: &mut Context<Self>) {
        for _ in 0..MAX_CLAIMS_PER_STEP {
            let Some(place) = self.next(cx.now().steady) else { return };
            let (roll, volume) = place;
            if cx.manifest().host_of(&volume).is_none_or(|host| !is_auditor(cx, host, &roll)) {
                self.pass_over(&place, cx.now().steady + until_hand(cx, &roll));
                continue;
            }
            // A drive in a bank box, or a node that is away, has not failed.
            let there = cx.manifest().volume(&volume).filter(|(_, info)| info.absent == 0);
            let of = there.map(|(host, _)| host).filter(|host| cx.connected().contains(host));
            let (Some(of), Some((claim, hash, bytes))) = (of, self.next_proof(cx, &place)) else {
                self.wait(&place, Waits::News);
                continue;
            };
            let groups = some_groups(cx, bytes);
            self.wait(&place, Waits::Proof(hash));
            cx.emit(Effect::Audit { of, roll, volume, claim, hash, bytes, groups });
        }
    }

    fn next_proof(&mut self, cx: &mut Context<Self>, place: &Place) -> Option<(RecordId, Hash, u64)> {
        let (unproven, all) = self.turns.get(place).map(|turn| (turn.unproven, turn.shards.len()))?;
        let next = if unproven == 0 { cx.random_below(all as u64) as usize } else { unproven - 1 };
        let turn = self.turns.get(place)?;
        let (hash, bytes) = *turn.shards.get(next)?;
        Some((turn.claim, hash, bytes))
    }

    /// A proof held, or not, or could not be had. An answer about an older claim says nothing of the present one: what the
    /// holder gave up meanwhile it need not prove, and what it took on it has not proven.
    pub(crate) fn audited(
        &mut self,
        cx: &mut Context<Self>,
        place: Place,
        claim: RecordId,
        hash: Hash,
        outcome: Result<bool, String>,
    ) {
        let (next, period) = (until_hand(cx, &place.0), audit_period(cx));
        let asked = |turn: &&mut Turn| turn.claim == claim && turn.waits == Waits::Proof(hash);
        let Some(turn) = self.turns.get_mut(&place).filter(asked) else { return };
        let later = |failures: u32| RETRY_LATER_MS.saturating_mul(1 << failures.min(6)).min(MAX_RETRY_MS);
        let (passed, wait) = match (turn.stage, outcome) {
            (Stage::First, Ok(true)) => {
                turn.unproven = turn.unproven.saturating_sub(1);
                if turn.unproven > 0 {
                    (None, 0)
                } else {
                    // Once this stands the claim has a new turn. Against a studio's word it does not, and must not be asked at once.
                    turn.failures += 1;
                    (Some(true), later(turn.failures - 1))
                }
            }
            (Stage::First, Ok(false)) => {
                turn.failures += 1;
                (Some(false), later(turn.failures - 1))
            }
            (Stage::First, Err(_)) => (None, FIRST_AUDIT_RETRY_MS),
            (Stage::Again, Ok(true)) => {
                turn.failures = 0;
                (Some(true), next)
            }
            (Stage::Again, Err(_)) if turn.failures + 1 < MAX_SILENCES => {
                turn.failures += 1;
                (None, later(turn.failures).min(period))
            }
            // Once that stands it has another turn. It may not stand: what a studio found is not outdone by a vault.
            (Stage::Again, _) => {
                turn.failures += 1;
                (Some(false), later(turn.failures))
            }
        };
        let judged = turn.stage == Stage::First && passed == Some(true);
        if judged && is_known(cx, &place, true) {
            // It stands by another's word since, so there will be no news.
            self.schedule_repeat(&place, cx.now().steady + next);
        } else {
            self.wait(&place, Waits::Time(cx.now().steady + wait));
        }
        if let Some(passed) = passed {
            publish_if_new(cx, place, claim, passed);
        }
    }
}

/// Groups at random places of a shard, few of them: who lost a hundredth of it is found out within weeks.
fn some_groups(cx: &mut Context<Audits>, bytes: u64) -> Vec<u64> {
    let groups = bytes.div_ceil(GROUP_BYTES).max(1);
    let chosen: BTreeSet<u64> = (0..GROUPS_PER_PROOF).map(|_| cx.random_below(groups)).collect();
    chosen.into_iter().collect()
}

fn publish_if_new(cx: &mut Context<Audits>, place: Place, holding: RecordId, passed: bool) {
    let (roll, volume) = place;
    let old = unheard_of(cx, &volume) >= audit_period(cx) / SIGNS_A_PERIOD;
    if !is_known(cx, &place, passed) || passed && old {
        cx.publish(vec![Body::Audit(record::Audit { roll, volume, holding, passed })]);
    }
}

#[cfg(test)]
mod tests;
