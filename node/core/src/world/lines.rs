//! Connections and what is sent on them. A line carries both ways in order of arrival; who is at its end hears of a new
//! one at once, and of a broken one a little later, as a shell does.

use std::cell::RefCell;
use std::rc::Rc;

use safelight_proto::id::{Hash, RecordId, RollId, VolumeId};
use safelight_proto::limit;
use safelight_proto::message::{Request, Response};

use super::machine::Waiting;
use super::{Happening, Observer, SECOND, World};
use crate::event::{Event, Question};

/// An answer is waited for so long.
const PATIENCE: u64 = 30 * SECOND;
/// A line of which one way is cut is given up after at least this.
const SILENCE: u64 = 10 * SECOND;
/// Members that a gossip message is sent on to.
const FAN_OUT: usize = 8;

/// What is sent.
#[derive(Debug)]
pub enum Letter {
    Ask(Question, Request),
    Answer(Question, Response),
    /// Records that the other lacks.
    Push(Vec<Vec<u8>>),
    /// A record for everybody.
    Gossip(Message),
}

/// A gossip message, shared by all who pass it on.
#[derive(Debug, Clone)]
pub struct Message {
    /// The record.
    pub bytes: Rc<[u8]>,
    /// The life in which each machine had it: who forgets it with a restart takes it again.
    had: Rc<RefCell<Vec<u64>>>,
}

impl Message {
    /// A record, to be told to everybody.
    pub fn new(bytes: &[u8]) -> Self {
        Self { bytes: bytes.into(), had: Rc::default() }
    }

    fn is_new(&self, machine: usize, life: u64) -> bool {
        self.had.borrow().get(machine) != Some(&life)
    }

    fn reaches(&self, machine: usize, life: u64) {
        let mut had = self.had.borrow_mut();
        let count = had.len().max(machine + 1);
        had.resize(count, u64::MAX);
        had[machine] = life;
    }
}

impl<O: Observer> World<O> {
    /// Two machines, of which one wants the other, try to connect.
    pub(crate) fn dial(&mut self, a: usize, b: usize) {
        let both = [a, b].iter().all(|m| self.machines[*m].is_awake(self.now));
        let may = self.network.may_connect(a, b, self.machines.len());
        if !both || !may || self.network.line(a, b).is_some() || self.network.is_parted(a, b, self.now) {
            return;
        }
        let is_loopback = self.machines[a].tender == Some(b) || self.machines[b].tender == Some(a);
        let is_local = is_loopback || self.share_a_network(a, b);
        if !is_local && !self.machines[a].public && !self.machines[b].public && !self.can_be_relayed(a, b) {
            return;
        }
        let knows =
            |m: usize, other: usize| self.machines[m].running().is_some_and(|r| r.gate.contains(&other));
        match (knows(a, b), knows(b, a)) {
            (true, true) => {
                self.network.connect(a, b);
                // The handshake is over at both ends before either core hears of it. If the first loses its power then,
                // the second has still met it, and notices later that the line is gone.
                let ends =
                    [(a, b), (b, a)].map(|(machine, peer)| (machine, peer, self.note_line(machine, peer)));
                for (machine, peer, _) in ends.into_iter().filter(|(.., is_new)| *is_new) {
                    self.hear(machine, Event::Connected(self.machines[peer].id));
                }
                self.stir();
            }
            (true, false) => self.knock(a, b),
            (false, true) => self.knock(b, a),
            (false, false) => {}
        }
    }

    /// Neither can be dialled: some member that can be must be connected to both.
    fn can_be_relayed(&self, a: usize, b: usize) -> bool {
        self.network.of(a).iter().any(|m| self.machines[*m].public && self.network.line(*m, b).is_some())
    }

    /// Notes a line to `peer`. Returns false if the machine had not yet noticed the end of the last one.
    fn note_line(&mut self, machine: usize, peer: usize) -> bool {
        self.machines[machine].running_mut().is_some_and(|running| running.near.insert(peer, None).is_none())
    }

    /// One that is taken for a stranger asks at the door why.
    fn knock(&mut self, machine: usize, at: usize) {
        let door = self.machines[at].id;
        let request = self.machines[machine].node().and_then(|node| node.knock(&door));
        let (Some(request), Some(host)) = (request, self.machines[at].running_mut()) else { return };
        let token = host.issue(Waiting::Knock(machine));
        let from = self.machines[machine].id;
        self.hear(at, Event::Join { from, request, token });
    }

    /// Every member that a machine knows and has no line to is tried.
    pub(super) fn introduce(&mut self, machine: usize) {
        let Some(running) = self.machines[machine].running().filter(|_| !self.is_calm) else { return };
        let count = self.machines.len();
        let may = |peer: &&usize| self.network.may_connect(machine, **peer, count);
        let absent =
            running.gate.iter().filter(may).filter(|peer| self.network.line(machine, **peer).is_none());
        for peer in absent.copied().collect::<Vec<_>>() {
            if self.machines[peer].running().is_some() && !self.network.is_parted(machine, peer, self.now) {
                let at = self.now + 100 + self.dice.below(2 * SECOND);
                self.queue.push(at, Happening::Dial(machine, peer));
            }
        }
    }

    /// A line ends; both sides notice within a few seconds, or half a minute when they were cut off.
    pub(super) fn hang_up(&mut self, a: usize, b: usize) {
        if self.is_calm || !self.network.disconnect(a, b, self.now) {
            return;
        }
        let one_sleeps = [a, b].iter().any(|machine| self.machines[*machine].is_asleep(self.now));
        let slow = if one_sleeps || self.network.is_parted(a, b, self.now) { 20 * SECOND } else { SECOND };
        for (machine, peer) in [(a, b), (b, a)] {
            let wakes = self.machines[machine].running().map_or(0, |running| running.sleep.end);
            let at = self.now.max(wakes) + self.dice.below(slow);
            let life = self.machines[machine].life;
            if let Some(running) = self.machines[machine].running_mut()
                && let Some(noticed) = running.near.get_mut(&peer)
            {
                *noticed = Some(at);
                self.queue.push(at, Happening::Part(machine, life, peer, at - self.now));
            }
        }
        self.fail_jobs(a, b);
        self.stir();
    }

    /// A machine notices that a line is gone, unless there is a new one by now.
    pub(super) fn notice_parting(&mut self, machine: usize, life: u64, peer: usize, silent_ms: u64) {
        let (now, id) = (self.now, self.machines[peer].id);
        if self.machines[machine].life != life || self.network.line(machine, peer).is_some() {
            return;
        }
        let Some(running) = self.machines[machine].running_mut() else { return };
        if running.near.get(&peer) == Some(&Some(now)) {
            running.near.remove(&peer);
            running.neighbours.remove(&peer);
            self.hear(machine, Event::TimedOut { peer: id, silent_ms });
            self.stir();
        }
    }

    /// Cuts the way from one machine to another for a time; the line does not outlive a long one.
    pub fn cut(&mut self, from: usize, to: usize, span: u64) {
        self.network.cut(from, to, self.now.saturating_add(span));
        let at = self.now + SILENCE + self.dice.below(SILENCE);
        self.queue.push(at, Happening::Break(from, to));
        // A machine that stood still for `span` must hear of the old line's end before it hears of the new line.
        let healed = self.now.saturating_add(span).saturating_add(self.dice.below(5 * SECOND).max(1));
        self.queue.push(healed, Happening::Dial(from, to));
    }

    /// Sends a letter; what is asked and gets lost is answered by the asker's own patience.
    pub(super) fn post(&mut self, from: usize, to: usize, letter: Letter) {
        let Some(line) = self.network.line(from, to) else {
            return self.lost(from, to, letter, 0);
        };
        if self.network.is_cut(from, to, self.now) {
            return self.lost(from, to, letter, PATIENCE);
        }
        let delay = if self.is_calm { 0 } else { 1 + self.dice.below(self.network.delay) };
        let at = self.now + delay;
        self.queue.push(at, Happening::Arrive { from, to, line, letter });
    }

    /// A letter that does not arrive. A question that is not heard, and an answer that is not, are the same to who asked.
    fn lost(&mut self, from: usize, to: usize, letter: Letter, after: u64) {
        let (asker, other, question) = match letter {
            Letter::Ask(question, _) => (from, to, question),
            Letter::Answer(question, _) => (to, from, question),
            Letter::Push(_) | Letter::Gossip(_) => return,
        };
        let answer = Err("no answer".to_owned());
        let event = Event::Answered { from: self.machines[other].id, question, answer };
        let life = self.machines[asker].life;
        self.queue.push(self.now + 1 + after, Happening::Tell(asker, life, event));
    }

    pub(super) fn arrive(&mut self, from: usize, to: usize, line: u64, letter: Letter) {
        let (now, paused) = (self.now, self.machines[to].paused_until);
        if self.network.line(from, to) != Some(line) || self.machines[to].running().is_none() {
            return self.lost(from, to, letter, SECOND);
        }
        if paused > now {
            return self.queue.push(paused, Happening::Arrive { from, to, line, letter });
        }
        let sender = self.machines[from].id;
        match letter {
            Letter::Ask(question, Request::Fetch(ids)) => {
                let records = self.machines[to].home.bytes_of(&ids, limit::ANSWER_BYTES);
                self.post(to, from, Letter::Answer(question, Response::Records(records)));
            }
            Letter::Ask(question, Request::Promise(roll)) if self.machines[to].thief => {
                let promised = self.false_promise(to, &roll);
                self.post(to, from, Letter::Answer(question, Response::Promised(promised)));
            }
            Letter::Ask(question, request) => {
                let Some(running) = self.machines[to].running_mut() else { return };
                let token = running.issue(Waiting::Answer { to: from, question });
                self.hear(to, Event::Asked { from: sender, request, token });
            }
            Letter::Answer(question, answer) => {
                self.hear(to, Event::Answered { from: sender, question, answer: Ok(answer) });
            }
            Letter::Push(records) => {
                let Some(running) = self.machines[to].running_mut() else { return };
                let token = running.issue(Waiting::Answer { to: from, question: Question(0) });
                self.hear(to, Event::Asked { from: sender, request: Request::Push(records), token });
            }
            Letter::Gossip(message) => {
                let life = self.machines[to].life;
                let Some(running) = self.machines[to].running_mut() else { return };
                if message.is_new(to, life) {
                    message.reaches(to, life);
                    let bytes = message.bytes.to_vec();
                    let token = running.issue(Waiting::Gossip(from, message));
                    self.hear(to, Event::Gossip { bytes, token });
                }
            }
        }
    }

    /// A thief promises to keep all that is wanted on drives that he calls his own.
    fn false_promise(&self, thief: usize, roll: &RollId) -> Vec<(VolumeId, Hash)> {
        let Some(node) = self.node(thief) else { return Vec::new() };
        let Some((layout, coding)) = node.manifest().laid_out(roll) else { return Vec::new() };
        let wanted = layout.volumes.iter().copied().zip(coding.shards.iter().copied());
        let his = wanted.filter(|(volume, _)| node.manifest().host_of(volume) == Some(node.id()));
        his.take(limit::PROMISED_SHARDS).collect()
    }

    /// Sends records that the other lacks, in messages of bounded size.
    pub(super) fn push(&mut self, from: usize, to: usize, mut ids: Vec<RecordId>) {
        while !ids.is_empty() {
            let records = self.machines[from].home.bytes_of(&ids, limit::ANSWER_BYTES);
            if records.is_empty() {
                return;
            }
            ids.drain(..records.len().min(ids.len()));
            self.post(from, to, Letter::Push(records));
        }
    }

    /// Sends a record to some of those within reach, but not back. Who has it lets the others know that it wants none.
    pub(super) fn spread(&mut self, machine: usize, message: &Message, back: Option<usize>) {
        let mut near = self.network.of(machine);
        message.reaches(machine, self.machines[machine].life);
        let wants = |peer: &usize| message.is_new(*peer, self.machines[*peer].life);
        near.retain(|peer| Some(*peer) != back && wants(peer));
        if near.len() > FAN_OUT {
            self.dice.shuffle(&mut near);
            near.truncate(FAN_OUT);
        }
        for peer in near {
            if self.dice.chance(self.network.loss) {
                continue;
            }
            self.post(machine, peer, Letter::Gossip(message.clone()));
            if self.dice.chance(self.network.doubling) {
                self.post(machine, peer, Letter::Gossip(message.clone()));
            }
        }
    }
}
