//! Shards that the layout does not want any more where they lie: what a repair, a move or another coding left over.
//!
//! They count, and serve, until they go; and they go only when all of this holds, in the very step that gives them up:
//! they were surplus for this node's whole quarantine without a break, by its own running time; others that it has known
//! for as long have just promised to keep what the roll needs; with that and what the layout wants here, and with nothing
//! else, the roll meets its rule, or all that it meets with the surplus counted in (`view/consent.rs` says which rule,
//! and what stays until the owner agrees); and this node has promised nobody to keep them. What is promised is what the
//! layout wants where it lies, so two that drop at once never rely on each other's surplus. When in doubt they stay.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::limit;
use safelight_proto::message::{Request, Response};

use crate::event::{Effect, Question, Shard, Token};
use crate::node::state::{Context, State};

mod safety;

use self::safety::{is_enough, may_be_dropped, wants};

const SCAN_INTERVAL_MS: u64 = 5_000;
const MAX_ROUNDS_IN_FLIGHT: usize = 16;
const MAX_JUDGED_PER_SCAN: usize = 1_000;

/// Answers are waited for so long, and relied on no longer, milliseconds.
const ANSWER_WAIT_MS: u64 = 20_000;

/// A promise holds for the giver's quarantine, but no shorter than this: longer than anybody relies on it.
const SHORTEST_PROMISE_MS: u64 = 3 * ANSWER_WAIT_MS;

/// A roll whose surplus could not go is asked about again after this long, or the quarantine where that is shorter.
const RETRY_MS: u64 = 3_600_000;

#[derive(Debug, Default)]
pub(crate) struct Surplus {
    rounds: BTreeMap<RollId, Round>,
    /// Rolls that are not asked about before this time.
    later: BTreeMap<RollId, u64>,
    /// Rolls of which something is surplus here, or was, and something changed.
    unjudged: BTreeSet<RollId>,
    /// Shards that were given up, and whose files were still there when their volume was opened.
    left_behind: BTreeSet<(VolumeId, Hash)>,
    look_due: u64,
}

#[derive(Debug, Default)]
struct Round {
    unanswered: BTreeMap<Question, NodeId>,
    promised: BTreeSet<(VolumeId, Hash)>,
    until: u64,
}

impl Surplus {
    pub(crate) fn retry_all(&mut self) {
        self.later.clear();
    }

    /// Which shards of `roll` on this node became surplus, and which are wanted again.
    pub(crate) fn review(&mut self, cx: &mut Context<Self>, roll: RollId) {
        let is_live_here = cx.shards().of_roll(&roll).next().is_some() && !cx.is_dead(&roll);
        let layout = is_live_here.then(|| cx.manifest().laid_out(&roll)).flatten().map(|(layout, _)| layout);
        let known = &cx.memory().surplus;
        let (extras, mut changed) = (cx.extras(&roll), Vec::new());
        for (volume, shard) in cx.shards().of_roll(&roll) {
            let is_extra = extras
                .iter()
                .any(|want| (want.volume, want.coding, want.index) == (volume, shard.coding, shard.index));
            let surplus = layout.is_some_and(|layout| !wants(layout, &volume, shard));
            let surplus = surplus
                && !is_extra
                && !cx.is_inherited(shard)
                && cx.carried_to(&volume).is_none()
                && !cx.is_leaving(&volume);
            if surplus != known.contains_key(&(volume, shard.hash)) {
                changed.push(((volume, shard.hash), surplus));
            }
        }
        if !changed.is_empty() {
            cx.save_time();
        }
        for (place, surplus) in changed {
            cx.set_surplus(place, surplus);
        }
        if cx.memory().weakened.contains_key(&roll) || cx.has_surplus(&roll) {
            self.unjudged.insert(roll);
        }
    }

    /// Notes which of the shards that were given up on `volume` are among its `strays`, and forgets the others.
    pub(crate) fn unrecorded(&mut self, cx: &mut Context<Self>, volume: VolumeId, strays: &[Hash]) {
        let rows = cx.memory().surplus.range((volume, Hash([0; 32]))..=(volume, Hash([0xff; 32])));
        let given_up = rows.map(|(place, _)| *place).filter(|(on, hash)| cx.shards().get(on, hash).is_none());
        for (volume, hash) in given_up.collect::<Vec<_>>() {
            if strays.contains(&hash) {
                self.left_behind.insert((volume, hash));
            } else {
                cx.set_surplus((volume, hash), false);
            }
        }
    }

    /// Unlinks what a crash left behind, unless it is wanted again. Waits for the others' news: this home may have been
    /// restored from a backup that is older than the shard's return.
    pub(crate) fn finish_drops(
        &mut self,
        cx: &mut Context<Self>,
        is_wanted: impl Fn(&State, &VolumeId, &Hash) -> bool,
    ) {
        // What is wanted is known only when all rolls are reviewed.
        if self.left_behind.is_empty() || cx.unsettled().is_none() || !cx.has_heard_enough() {
            return;
        }
        for (volume, hash) in std::mem::take(&mut self.left_behind) {
            if !cx.shards().is_open(&volume) || cx.shards().get(&volume, &hash).is_some() {
                continue;
            }
            if !is_wanted(cx, &volume, &hash) {
                cx.emit(Effect::Unlink(volume, hash));
            }
            cx.set_surplus((volume, hash), false);
        }
    }

    /// A member wants to drop shards of `roll`: what the layout wants on this node's volumes is kept from now on,
    /// whatever the layout says later. The answer goes out when that is durable.
    pub(crate) fn promise(&mut self, cx: &mut Context<Self>, roll: &RollId, token: Token) {
        let layout = cx.manifest().laid_out(roll).map(|(layout, _)| layout).filter(|_| !cx.is_dead(roll));
        let kept = cx.shards().of_roll(roll).filter(|(volume, shard)| {
            layout.is_some_and(|layout| !shard.staged && wants(layout, volume, shard))
                && !cx.is_leaving(volume)
        });
        let kept: Vec<(VolumeId, Hash)> =
            kept.map(|(volume, shard)| (volume, shard.hash)).take(limit::PROMISED_SHARDS).collect();
        let span = cx.settings().quarantine.max(SHORTEST_PROMISE_MS);
        // Repeated requests must not cost a write each.
        cx.promise(&kept, span, span / 2 + SHORTEST_PROMISE_MS / 2);
        cx.emit(Effect::Reply(token, Response::Promised(kept)));
    }

    /// Begins to ask about what is due, and decides where nobody else will answer.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>) {
        let over =
            |_: &RollId, round: &mut Round| round.unanswered.is_empty() || round.until <= cx.now().steady;
        for (roll, round) in Vec::from_iter(self.rounds.extract_if(.., over)) {
            self.decide(cx, roll, &round);
        }
        if self.look_due > cx.now().steady {
            return;
        }
        self.look_due = cx.now().steady + SCAN_INTERVAL_MS.min(cx.settings().quarantine);
        cx.meet_members();
        self.judge(cx);
        if !cx.belongs() || cx.memory().surplus.is_empty() || !cx.has_heard_enough() || cx.braked().is_some()
        {
            return;
        }
        let due = self.rolls_with_due_surplus(cx);
        if !due.is_empty() {
            cx.check_brake();
        }
        for roll in due {
            if self.rounds.len() >= MAX_ROUNDS_IN_FLIGHT || cx.braked().is_some() {
                break;
            }
            self.request_promises(cx, roll);
        }
    }

    /// Finds out of which rolls less would be survived without what is surplus here, as far as it is to be kept elsewhere: the
    /// brake counts them like deleted ones.
    fn judge(&mut self, cx: &mut Context<Self>) {
        if self.unjudged.is_empty() {
            return;
        }
        let guard = cx.guard();
        for roll in std::iter::from_fn(|| self.unjudged.pop_first()).take(MAX_JUDGED_PER_SCAN) {
            let weakened = cx.would_be_weakened(&roll, &guard);
            if weakened != cx.memory().weakened.contains_key(&roll) {
                cx.set_weakened(roll, weakened);
            }
        }
    }

    fn rolls_with_due_surplus(&self, state: &State) -> BTreeSet<RollId> {
        let due = state.memory().surplus.keys().filter(|place| may_be_dropped(state, place));
        let rolls = due.filter_map(|(volume, hash)| state.shards().get(volume, hash)).map(|shard| shard.roll);
        let waits = |roll: &RollId| {
            self.rounds.contains_key(roll)
                || self.later.get(roll).is_some_and(|due| *due > state.now().steady)
        };
        rolls.filter(|roll| !waits(roll)).collect()
    }

    /// Asks everybody who is to keep shards of `roll` whether they do.
    fn request_promises(&mut self, cx: &mut Context<Self>, roll: RollId) {
        let Some((layout, _)) = cx.manifest().laid_out(&roll) else { return };
        let hosts = layout.volumes.iter().filter_map(|volume| cx.manifest().host_of(volume));
        let known = |node: &NodeId| {
            let since = cx.memory().met.get(node);
            since.is_some_and(|since| since.saturating_add(cx.settings().quarantine) <= cx.memory().running)
        };
        let asked: BTreeSet<NodeId> =
            hosts.filter(|host| cx.connected().contains(host) && known(host)).collect();
        let mut round = Round { until: cx.now().steady + ANSWER_WAIT_MS, ..Round::default() };
        for peer in asked {
            let question = cx.next_question();
            round.unanswered.insert(question, peer);
            cx.emit(Effect::Ask(peer, question, Request::Promise(roll)));
        }
        self.rounds.insert(roll, round);
    }

    /// Whether this was the answer to a question of ours about a promise, and takes it in.
    pub(crate) fn answered(
        &mut self,
        state: &State,
        from: NodeId,
        question: Question,
        answer: &Result<Response, String>,
    ) -> bool {
        let asked = self.rounds.values_mut().find(|round| round.unanswered.get(&question) == Some(&from));
        let Some(round) = asked else { return false };
        round.unanswered.remove(&question);
        if let Ok(Response::Promised(shards)) = answer {
            // Nobody can vouch for a drive that is elsewhere.
            let is_there = |(volume, _): &&(VolumeId, Hash)| {
                state.manifest().volume(volume).is_some_and(|(host, info)| host == from && info.absent == 0)
            };
            round.promised.extend(shards.iter().filter(is_there));
        }
        true
    }

    /// Ends a round: what may go goes.
    fn decide(&mut self, cx: &mut Context<Self>, roll: RollId, round: &Round) {
        let due = cx.shards().of_roll(&roll).filter(|(v, s)| may_be_dropped(cx, &(*v, s.hash)));
        let due: Vec<(VolumeId, Shard)> = due.map(|(volume, shard)| (volume, *shard)).collect();
        if due.is_empty() || cx.braked().is_some() {
            return;
        }
        if !is_enough(cx, &roll, &round.promised) {
            self.later.retain(|_, due| *due > cx.now().steady);
            self.later.insert(roll, cx.now().steady + RETRY_MS.min(cx.settings().quarantine));
            return;
        }
        cx.give_up(due.clone());
        // Until the volume is opened again the rows stay, and say whose files a crash may have left.
        due.iter().for_each(|(volume, shard)| cx.emit(Effect::Unlink(*volume, shard.hash)));
    }
}
