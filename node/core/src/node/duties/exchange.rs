//! Keeping manifests equal: reconciliation with each connected member, on meeting and every so often.

use std::collections::BTreeMap;

use safelight_proto::id::{NodeId, RecordId};
use safelight_proto::limit;
use safelight_proto::message::{Request, Response};
use safelight_proto::record::{Body, Key, Record};

use crate::event::{Effect, Judgement, Question, Token};
use crate::manifest::Merged;
use crate::members::Permission;
use crate::node::state::{Context, State};
use crate::sync::{Next, Session, Snapshot};
use crate::time::Now;

/// Between two reconciliations with one peer, milliseconds; gossip bridges the time. Jittered by a half.
const PERIOD_MS: u64 = 20_000;

/// The period while both are in sync and nothing is published: among a thousand nodes that is most of what they do.
const QUIET_PERIOD_MS: u64 = 300_000;

const RETRY_MS: u64 = 2_000;

/// After so many failed sessions with a peer that has just connected, verdicts and moves no longer wait for its news.
const MAX_FIRST_TRIES: u8 = 3;

/// New records go out by gossip at once; a reconciliation this soon after catches whom gossip did not reach.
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
    /// Waits for records in transit: see [`Exchange::begin_due`].
    patient: bool,
    /// The manifest's version when the last session was over.
    compared: Option<u64>,
    /// Sessions that have ended since it connected, well or not.
    tries: u8,
    /// The peer was declared lost, and has been probed since.
    probed: bool,
    asked: Option<(Question, Phase)>,
}

#[derive(Debug)]
enum Phase {
    Reconciling(Box<Session>),
    Fetching(Fetch),
}

#[derive(Debug)]
struct Fetch {
    rest: Vec<RecordId>,
    /// Held back until all other records are merged.
    removals: Vec<Record>,
}

impl Exchange {
    /// A member is within reach: one of the two begins at once.
    pub(crate) fn meet(&mut self, cx: &mut Context<Self>, peer: NodeId) {
        self.follow_up(cx);
        let due = cx.now().steady + if cx.id() < peer { 0 } else { YIELD_MS };
        self.peers
            .insert(peer, Peer { due, patient: false, compared: None, tries: 0, probed: false, asked: None });
    }

    /// Where this node has said something new, no session waits for long. To be called before a session is put off.
    fn follow_up(&mut self, cx: &mut Context<Self>) {
        if cx.take_published() {
            for peer in self.peers.values_mut() {
                peer.due = peer.due.min(cx.now().steady + FOLLOW_UP_MS);
            }
        }
    }

    fn sync_all_now(&mut self, now: Now) {
        for peer in self.peers.values_mut() {
            (peer.due, peer.patient) = (now.steady, false);
        }
    }

    /// On a studio, asks connected members that were declared lost at once. Only an answer revokes the loss.
    pub(crate) fn probe_lost(&mut self, state: &State) {
        for (id, peer) in self.peers.iter_mut().filter(|(_, peer)| peer.asked.is_none()) {
            let is_lost = state.manifest().is_lost(id) && state.am_studio();
            // Only once: a loss with a forged date cannot be revoked.
            if is_lost && !peer.probed {
                peer.due = peer.due.min(state.now().steady);
                peer.patient = false;
            }
            peer.probed = is_lost;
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
    pub(crate) fn gossip(&mut self, cx: &mut Context<Self>, bytes: &[u8], token: Token) {
        let merged = Record::parse(cx.library(), bytes).map(|record| {
            if is_news_of_removal(cx, &record) {
                self.sync_all_now(cx.now());
                return Merged::New;
            }
            cx.receive(record)
        });
        let judgement = match merged {
            Ok(Merged::New) => Judgement::Accept,
            // Who passes on the words of a removed node may not know yet.
            Ok(Merged::Known | Merged::Stale | Merged::Waiting | Merged::Void) => Judgement::Ignore,
            Ok(Merged::Refused(_)) | Err(_) => Judgement::Reject,
        };
        cx.emit(Effect::Judge(token, judgement));
    }

    /// Begins the sessions that are due. While records keep coming those who have just met do not wait, but the others do, a
    /// little: what comes is on its way to everybody, and would be found missing on one side or the other.
    pub(crate) fn begin_due(&mut self, cx: &mut Context<Self>) {
        self.follow_up(cx);
        let (version, news) = (cx.manifest().version(), &mut self.news);
        if news.version != version {
            if news.since.is_none() {
                // Who was calm is not any more.
                let soon = cx.now().steady + PERIOD_MS;
                self.peers.values_mut().for_each(|peer| peer.due = peer.due.min(soon));
            }
            *news = News { version, since: news.since.or(Some(cx.now().steady)), last: cx.now().steady };
        } else if news.last + LULL_MS <= cx.now().steady {
            news.since = None;
        }
        let since = news.since;
        let begins = |peer: &Peer| match since.filter(|_| peer.patient) {
            Some(since) => peer.due.max(since) + LONGEST_WAIT_MS,
            None => peer.due,
        };
        let due = self.peers.iter();
        let due = due.filter(|(_, peer)| peer.asked.is_none() && begins(peer) <= cx.now().steady);
        let mut due: Vec<_> = due.map(|(id, peer)| (cx.has_synced_with(id), peer.due, *id)).collect();
        due.sort_unstable();
        // Who is slow to answer keeps nobody waiting.
        let held_up = |peer: &&Peer| peer.asked.is_some() && cx.now().steady < peer.due + YIELD_MS;
        let under_way = self.peers.values().filter(held_up).count();
        for (.., peer) in due.into_iter().take(MAX_SESSIONS.saturating_sub(under_way)) {
            let (session, message) = Session::begin(self.snapshot(cx));
            self.ask(cx, peer, Request::Reconcile(message), Phase::Reconciling(Box::new(session)));
            if let Some(peer) = self.peers.get_mut(&peer) {
                (peer.due, peer.patient) = (cx.now().steady, true);
            }
        }
    }

    fn ask(&mut self, cx: &mut Context<Self>, to: NodeId, request: Request, phase: Phase) {
        let question = cx.next_question();
        if let Some(peer) = self.peers.get_mut(&to) {
            peer.asked = Some((question, phase));
            cx.emit(Effect::Ask(to, question, request));
        }
    }

    /// The set as it is; made once for all peers until the set changes.
    fn snapshot(&mut self, state: &State) -> Snapshot {
        let version = state.manifest().version();
        self.snapshot.take_if(|(of, _)| *of != version);
        self.snapshot.get_or_insert_with(|| (version, Snapshot::of(state.manifest().ids()))).1.clone()
    }

    /// A member asks for what this node knows, or tells what it knows itself.
    pub(crate) fn asked(&mut self, cx: &mut Context<Self>, from: NodeId, request: Request, token: Token) {
        let effect = match request {
            _ if cx.manifest().members().is_removed(&from) => {
                Effect::Reply(token, Response::Refused("this computer was removed from the library".into()))
            }
            Request::Reconcile(message) => match self.snapshot(cx).answer(&message) {
                Ok(answer) => {
                    // The other compares the sets already: ours can wait its time.
                    self.postpone(cx, from);
                    Effect::Reply(token, Response::Reconcile(answer))
                }
                Err(error) => Effect::Drop(token, error.to_string()),
            },
            Request::Push(records) => match cx.take_all(&records) {
                Ok(removals) => {
                    cx.take_each(removals);
                    Effect::Reply(token, Response::Accepted)
                }
                Err(reason) => Effect::Drop(token, reason),
            },
            _ => Effect::Reply(token, Response::Refused("asked of the wrong part".into())),
        };
        cx.emit(effect);
    }

    /// Not before this node has heard the other since they met: what the other sends is what it finds missing here, and whether that
    /// was all is known to its side alone. Postponed again and again, a recovery would wait for ever.
    fn postpone(&mut self, cx: &mut Context<Self>, peer: NodeId) {
        if !cx.has_synced_with(&peer) || cx.presence().awaited().contains(&peer) {
            return;
        }
        self.follow_up(cx);
        let due = cx.now().steady + self.next_interval(cx, &peer);
        if let Some(peer) = self.peers.get_mut(&peer).filter(|peer| peer.asked.is_none()) {
            peer.due = due;
        }
    }

    fn next_interval(&mut self, cx: &mut Context<Self>, peer: &NodeId) -> u64 {
        let version = cx.manifest().version();
        let peer = self.peers.get_mut(peer);
        let calm = peer.is_some_and(|peer| peer.compared.replace(version) == Some(version));
        let period = if calm { QUIET_PERIOD_MS } else { PERIOD_MS };
        period / 2 + cx.random_below(period)
    }

    pub(crate) fn answered(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        question: Question,
        answer: Result<Response, String>,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let Some((_, phase)) = peer.asked.take_if(|(asked, _)| *asked == question) else { return };
        let done = match (phase, answer) {
            (Phase::Reconciling(session), Ok(Response::Reconcile(message))) => {
                self.reconciled(cx, from, session, &message)
            }
            (Phase::Fetching(fetch), Ok(Response::Records(records))) => {
                self.fetched(cx, from, fetch, &records)
            }
            _ => Some(RETRY_MS),
        };
        self.follow_up(cx);
        if let (Some(wait), Some(peer)) = (done, self.peers.get_mut(&from)) {
            (peer.due, peer.tries) = (cx.now().steady + wait, peer.tries.saturating_add(1));
            if peer.tries >= MAX_FIRST_TRIES {
                cx.end_wait(from, false);
            }
        }
    }

    /// Goes on with a session. When it is over: how long to wait before the next.
    fn reconciled(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        mut session: Box<Session>,
        message: &[u8],
    ) -> Option<u64> {
        match session.step(message) {
            Ok(Next::Send(message)) => {
                self.ask(cx, from, Request::Reconcile(message), Phase::Reconciling(session));
                None
            }
            Ok(Next::Done { mut have, need }) => {
                if !have.is_empty() {
                    removals_last(cx, &mut have);
                    cx.emit(Effect::Push(from, have));
                }
                self.fetch(cx, from, Fetch { rest: need, removals: Vec::new() })
            }
            Err(_) => Some(RETRY_MS),
        }
    }

    fn fetch(&mut self, cx: &mut Context<Self>, from: NodeId, fetch: Fetch) -> Option<u64> {
        if fetch.rest.is_empty() {
            cx.take_each(fetch.removals);
            cx.end_wait(from, true);
            return Some(self.next_interval(cx, &from));
        }
        let asked = fetch.rest.iter().take(limit::FETCH_IDS).copied().collect();
        self.ask(cx, from, Request::Fetch(asked), Phase::Fetching(fetch));
        None
    }

    /// Takes in an answer to a fetch and asks for what did not fit into it.
    fn fetched(
        &mut self,
        cx: &mut Context<Self>,
        from: NodeId,
        fetch: Fetch,
        records: &[Vec<u8>],
    ) -> Option<u64> {
        let Fetch { mut rest, mut removals } = fetch;
        let taken = cx.take_all(records);
        let failed = taken.is_err();
        removals.extend(taken.unwrap_or_default());
        // Whoever cannot send the rest must not keep a removal from being heard of.
        if failed || records.is_empty() || removals.len() > MAX_REMOVALS {
            cx.take_each(std::mem::take(&mut removals));
        }
        if failed {
            return Some(PERIOD_MS);
        }
        // Answers come in the order asked; what came is at the front. A record that the peer has lost meanwhile
        // must not be asked for for ever.
        rest.drain(..records.len().min(rest.len()));
        if records.is_empty() { Some(RETRY_MS) } else { self.fetch(cx, from, Fetch { rest, removals }) }
    }
}

/// Whether this is a removal that is new here. One that comes by gossip is passed on, and fetched with all that its author
/// adopted: alone it would make members that the removed node had let in strangers for a while, perhaps the very ones that
/// could tell the rest.
fn is_news_of_removal(state: &State, record: &Record) -> bool {
    let Body::Remove(remove) = &record.body else { return false };
    remove.node != state.id()
        && state.manifest().get(&record.key()).is_none()
        && state.manifest().members().may(&record.id, &record.author, &record.body) == Permission::Yes
}

/// Puts removals behind all else, for the same reason.
fn removals_last(state: &State, ids: &mut [RecordId]) {
    let (low, high) = (NodeId([0; 32]), NodeId([0xff; 32]));
    let removals = state.manifest().range(Key::Remove(low, low)..=Key::Remove(high, high));
    let removals: Vec<RecordId> = removals.map(|(_, entry)| entry.id).collect();
    ids.sort_by_key(|id| removals.contains(id));
}
