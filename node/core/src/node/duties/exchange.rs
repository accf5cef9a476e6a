//! Keeping manifests equal: reconciliation with each connected member, on meeting and every so often.

use std::collections::BTreeMap;

use safelight_proto::id::{NodeId, RecordId};
use safelight_proto::limit;
use safelight_proto::message::{Request, Response};
use safelight_proto::record::Record;

use crate::event::{Effect, Judgement, Question, Step, Token};
use crate::manifest::Merged;
use crate::node::state::State;
use crate::sync::{Next, Session, Snapshot};
use crate::time::Now;

/// Between two reconciliations with one peer, milliseconds; gossip bridges the time. Jittered by a half.
const PERIOD_MS: u64 = 20_000;

/// The same while both have the same and nothing new is said: among a thousand nodes that is most of what they do.
const QUIET_PERIOD_MS: u64 = 300_000;

/// After a failed one.
const RETRY_MS: u64 = 2_000;

/// After so many failed sessions with a peer that has just connected, verdicts and moves no longer wait for its news.
const MAX_FIRST_TRIES: u8 = 3;

/// What this node says goes out by gossip at once; a reconciliation this soon after catches whom gossip did not reach.
const FOLLOW_UP_MS: u64 = 1_000;

/// Sessions that this node has at once. What it lacks mostly all others have: it would come from each of them.
const MAX_SESSIONS: usize = 2;

/// Nothing new for so long means that what was said has arrived where it goes.
const LULL_MS: u64 = 500;

/// But where something new comes all the time nobody waits longer than this.
const LONGEST_WAIT_MS: u64 = 10_000;

/// Removals that are held back until all else of a session is here; more than people ever say.
const MAX_REMOVALS: usize = 1024;

/// The peer with the larger id waits this long for the other to begin.
const YIELD_MS: u64 = 1_500;

/// Reconciliation with every peer.
#[derive(Debug, Default)]
pub(crate) struct Exchange {
    peers: BTreeMap<NodeId, Peer>,
    /// Of the manifest as it was; taken anew when it has changed.
    snapshot: Option<(u64, Snapshot)>,
    news: News,
}

/// How records come in: steady milliseconds.
#[derive(Debug, Default)]
struct News {
    /// The manifest's version.
    version: u64,
    /// Since when one came after the other; nothing while none comes.
    since: Option<u64>,
    /// When the last one came.
    last: u64,
}

#[derive(Debug)]
struct Peer {
    /// When to begin the next session; while there is one, when it began.
    due: u64,
    /// It waits for what is on its way: see [`Exchange::begin_due`].
    patient: bool,
    /// The manifest's version when the last session was over.
    compared: Option<u64>,
    /// Sessions that have ended since it connected, well or not.
    tries: u8,
    asked: Option<(Question, Phase)>,
}

#[derive(Debug)]
enum Phase {
    Reconciling(Box<Session>),
    Fetching {
        /// What is still to be fetched.
        rest: Vec<RecordId>,
        /// Removals, which are taken in when all else is.
        removals: Vec<Record>,
    },
}

impl Exchange {
    /// A member is within reach: one of the two begins at once.
    pub(crate) fn meet(&mut self, state: &mut State, peer: NodeId) {
        self.follow_up(state);
        let due = state.now.steady + if state.me < peer { 0 } else { YIELD_MS };
        self.peers.insert(peer, Peer { due, patient: false, compared: None, tries: 0, asked: None });
    }

    /// Where this node has said something new, no session waits for long. To be called before a session is put off.
    fn follow_up(&mut self, state: &mut State) {
        if std::mem::take(&mut state.changes.said) {
            for peer in self.peers.values_mut() {
                peer.due = peer.due.min(state.now.steady + FOLLOW_UP_MS);
            }
        }
    }

    /// Some peer has something to tell that cannot wait.
    fn hurry(&mut self, now: Now) {
        for peer in self.peers.values_mut() {
            (peer.due, peer.patient) = (now.steady, false);
        }
    }

    pub(crate) fn part(&mut self, peer: NodeId) {
        self.peers.remove(&peer);
    }

    /// Whether a peer's whole set was compared with this node's since that had this version.
    pub(crate) fn has_compared(&self, version: u64) -> bool {
        self.peers.values().any(|peer| peer.compared >= Some(version))
    }

    /// Takes in what another node says to all, and whether it is passed on.
    pub(crate) fn gossip(&mut self, state: &mut State, bytes: &[u8], token: Token, step: &mut Step) {
        let merged = match state.is_news_of_removal(bytes) {
            true => {
                self.hurry(state.now);
                Ok(Merged::New)
            }
            false => state.accept(bytes, step),
        };
        let judgement = match merged {
            Ok(Merged::New) => Judgement::Accept,
            // Who passes on the words of a removed node may not know yet.
            Ok(Merged::Known | Merged::Stale | Merged::Waiting | Merged::Void) => Judgement::Ignore,
            Ok(Merged::Refused(_)) | Err(_) => Judgement::Reject,
        };
        step.effects.push(Effect::Judge(token, judgement));
    }

    /// Begins the sessions that are due. While records keep coming those who have just met do not wait, but the others do, a
    /// little: what comes is on its way to everybody, and would be found missing on one side or the other.
    pub(crate) fn begin_due(&mut self, state: &mut State, step: &mut Step) {
        self.follow_up(state);
        let (version, news) = (state.manifest.version(), &mut self.news);
        if news.version != version {
            if news.since.is_none() {
                // Who was calm is not any more.
                let soon = state.now.steady + PERIOD_MS;
                self.peers.values_mut().for_each(|peer| peer.due = peer.due.min(soon));
            }
            *news = News { version, since: news.since.or(Some(state.now.steady)), last: state.now.steady };
        } else if news.last + LULL_MS <= state.now.steady {
            news.since = None;
        }
        let since = news.since;
        let begins = |peer: &Peer| match since.filter(|_| peer.patient) {
            Some(since) => peer.due.max(since) + LONGEST_WAIT_MS,
            None => peer.due,
        };
        let due = self.peers.iter();
        let due = due.filter(|(_, peer)| peer.asked.is_none() && begins(peer) <= state.now.steady);
        let mut due: Vec<_> = due.map(|(id, peer)| (state.has_heard(id), peer.due, *id)).collect();
        due.sort_unstable();
        // Who is slow to answer keeps nobody waiting.
        let held_up = |peer: &&Peer| peer.asked.is_some() && state.now.steady < peer.due + YIELD_MS;
        let under_way = self.peers.values().filter(held_up).count();
        for (.., peer) in due.into_iter().take(MAX_SESSIONS.saturating_sub(under_way)) {
            let (session, message) = Session::begin(self.snapshot(state));
            self.ask(state, peer, Request::Reconcile(message), Phase::Reconciling(Box::new(session)), step);
            if let Some(peer) = self.peers.get_mut(&peer) {
                (peer.due, peer.patient) = (state.now.steady, true);
            }
        }
    }

    fn ask(&mut self, state: &mut State, to: NodeId, request: Request, phase: Phase, step: &mut Step) {
        let question = state.next_question();
        if let Some(peer) = self.peers.get_mut(&to) {
            peer.asked = Some((question, phase));
            step.effects.push(Effect::Ask(to, question, request));
        }
    }

    /// The set as it is; made once for all peers until the set changes.
    fn snapshot(&mut self, state: &mut State) -> Snapshot {
        let version = state.manifest.version();
        match &self.snapshot {
            Some((of, snapshot)) if *of == version => snapshot.clone(),
            _ => {
                let snapshot = Snapshot::of(state.manifest.ids());
                self.snapshot = Some((version, snapshot.clone()));
                snapshot
            }
        }
    }

    /// A member asks for what this node knows, or tells what it knows itself.
    pub(crate) fn asked(
        &mut self,
        state: &mut State,
        from: NodeId,
        request: Request,
        token: Token,
        step: &mut Step,
    ) {
        let effect = match request {
            _ if state.manifest.members().is_removed(&from) => {
                Effect::Reply(token, Response::Refused("this computer was removed from the library".into()))
            }
            Request::Reconcile(message) => match self.snapshot(state).answer(&message) {
                Ok(answer) => {
                    // The other compares the sets already: ours can wait its time.
                    self.postpone(state, from);
                    Effect::Reply(token, Response::Reconcile(answer))
                }
                Err(error) => Effect::Drop(token, error.to_string()),
            },
            Request::Push(records) => match state.take_all(&records, step) {
                Ok(removals) => {
                    state.take_each(removals, step);
                    Effect::Reply(token, Response::Accepted)
                }
                Err(reason) => Effect::Drop(token, reason),
            },
            _ => Effect::Reply(token, Response::Refused("asked of the wrong part".into())),
        };
        step.effects.push(effect);
    }

    /// Not before this node has heard the other since they met: what the other sends is what it finds missing here, and whether that
    /// was all is known to its side alone. Postponed again and again, a recovery would wait for ever.
    fn postpone(&mut self, state: &mut State, peer: NodeId) {
        if !state.has_heard(&peer) || state.unheard.contains(&peer) {
            return;
        }
        self.follow_up(state);
        let due = state.now.steady + self.pause(state, &peer);
        if let Some(peer) = self.peers.get_mut(&peer).filter(|peer| peer.asked.is_none()) {
            peer.due = due;
        }
    }

    /// How long to wait after a session with `peer`.
    fn pause(&mut self, state: &mut State, peer: &NodeId) -> u64 {
        let version = state.manifest.version();
        let peer = self.peers.get_mut(peer);
        let calm = peer.is_some_and(|peer| peer.compared.replace(version) == Some(version));
        let period = if calm { QUIET_PERIOD_MS } else { PERIOD_MS };
        period / 2 + state.below(period)
    }

    /// A member answered a question of a session, or did not.
    pub(crate) fn answered(
        &mut self,
        state: &mut State,
        from: NodeId,
        question: Question,
        answer: Result<Response, String>,
        step: &mut Step,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let Some((_, phase)) = peer.asked.take_if(|(asked, _)| *asked == question) else { return };
        let done = match (phase, answer) {
            (Phase::Reconciling(session), Ok(Response::Reconcile(message))) => {
                self.reconciled(state, from, session, &message, step)
            }
            (Phase::Fetching { rest, removals }, Ok(Response::Records(records))) => {
                self.fetched(state, from, rest, removals, &records, step)
            }
            _ => Some(RETRY_MS),
        };
        self.follow_up(state);
        if let (Some(wait), Some(peer)) = (done, self.peers.get_mut(&from)) {
            (peer.due, peer.tries) = (state.now.steady + wait, peer.tries.saturating_add(1));
            if peer.tries >= MAX_FIRST_TRIES {
                state.unheard.remove(&from);
            }
        }
    }

    /// Goes on with a session. When it is over: how long to wait before the next.
    fn reconciled(
        &mut self,
        state: &mut State,
        from: NodeId,
        mut session: Box<Session>,
        message: &[u8],
        step: &mut Step,
    ) -> Option<u64> {
        match session.step(message) {
            Ok(Next::Send(message)) => {
                self.ask(state, from, Request::Reconcile(message), Phase::Reconciling(session), step);
                None
            }
            Ok(Next::Done { mut have, need }) => {
                if !have.is_empty() {
                    state.removals_last(&mut have);
                    step.effects.push(Effect::Push(from, have));
                }
                self.fetch(state, from, need, Vec::new(), step)
            }
            Err(_) => Some(RETRY_MS),
        }
    }

    fn fetch(
        &mut self,
        state: &mut State,
        from: NodeId,
        rest: Vec<RecordId>,
        removals: Vec<Record>,
        step: &mut Step,
    ) -> Option<u64> {
        if rest.is_empty() {
            state.take_each(removals, step);
            state.heard_out.insert(from);
            state.unheard.remove(&from);
            return Some(self.pause(state, &from));
        }
        let asked = rest[..rest.len().min(limit::FETCH_IDS)].to_vec();
        self.ask(state, from, Request::Fetch(asked), Phase::Fetching { rest, removals }, step);
        None
    }

    /// Takes in an answer to a fetch and asks for what did not fit into it.
    fn fetched(
        &mut self,
        state: &mut State,
        from: NodeId,
        mut rest: Vec<RecordId>,
        mut removals: Vec<Record>,
        records: &[Vec<u8>],
        step: &mut Step,
    ) -> Option<u64> {
        let before = rest.len();
        let taken = state.take_all(records, step);
        let failed = taken.is_err();
        removals.extend(taken.unwrap_or_default());
        // Whoever cannot send the rest must not keep a removal from being heard of.
        if failed || records.is_empty() || removals.len() > MAX_REMOVALS {
            state.take_each(std::mem::take(&mut removals), step);
        }
        if failed {
            return Some(PERIOD_MS);
        }
        // Answers come in the order asked; what came is at the front. A record that the peer has lost meanwhile
        // must not be asked for for ever.
        rest.drain(..records.len().min(before));
        if records.is_empty() { Some(RETRY_MS) } else { self.fetch(state, from, rest, removals, step) }
    }
}
