//! A cluster in virtual time: machines that run the real core, drives, and the network between them.
//!
//! What the daemon's shell does is modelled here: it commits a step's writes before it lets the effects out, it places
//! shards durably before it says so, it checks every byte it reads. Photo bytes are not there: a file on a drive knows
//! which shard it was made to be, and whether it still is that.

pub mod book;
pub mod bucket;
pub mod dice;
pub mod drive;
pub mod home;
pub mod lines;
pub mod machine;
pub mod network;
pub mod trace;

mod calm;
mod carry;
mod effects;
mod keep;
mod local;
mod observer;
mod power;
mod queue;
mod remake;
mod unreadable;
mod uplink;

use std::collections::BTreeMap;

use ed25519_dalek::SigningKey;
use safelight_proto::id::{LibraryId, NodeId, VolumeId};
use safelight_proto::record::{Body, Record};

use self::book::Book;
use self::carry::Job;
use self::dice::Dice;
use self::drive::Drive;
use self::home::SharedRecords;
use self::lines::Letter;
use self::machine::Machine;
use self::network::Network;
pub use self::observer::Observer;
use self::queue::Queue;
use self::trace::{TICKED, Trace, kind_of};
use crate::event::{Committed, Event, Write};
use crate::node::Node;

/// Milliseconds in a second, an hour, a day.
pub const SECOND: u64 = 1_000;
pub const HOUR: u64 = 3_600 * SECOND;
/// See [`SECOND`].
pub const DAY: u64 = 24 * HOUR;

/// A tick comes this soon while something happens.
const MIN_TICK_GAP_MS: u64 = 500;
/// While nothing happens, the gap between two ticks grows to this.
pub const MAX_TICK_GAP_MS: u64 = 6 * HOUR;
/// The gap is this part of the time for which nothing has happened.
const QUIET_TIME_PER_GAP: u64 = 2;

#[derive(Debug)]
enum Happening {
    /// Time passes for a node; only if this is still its turn.
    Tick(usize, u64),
    /// Something is told to a node, if it still lives the same life.
    Tell(usize, u64, Event),
    /// A message arrives over the line with this number.
    Arrive { from: usize, to: usize, line: u64, letter: Letter },
    /// Two machines try to connect.
    Dial(usize, usize),
    /// A machine notices that its line to another is gone, so many milliseconds after it ended.
    Part(usize, u64, usize, u64),
    /// A line whose one way is cut is given up.
    Break(usize, usize),
    /// A transfer comes to its end.
    Done(u64),
    /// A machine starts.
    Boot(usize),
    /// The kernel writes back what was not synced.
    WriteBack(VolumeId),
    /// The story goes on.
    Act(usize),
}

/// What has happened, as far as whoever lets time pass wants to know.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Happened {
    /// Time passed for the node of a machine.
    Tick(usize),
    /// The story is to go on with this act.
    Act(usize),
    /// Anything else.
    Other,
}

/// How the modelled shell breaks its word, to see whether anybody notices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Flaw {
    /// A shard is said to be durable before it is synced.
    SkippedSync,
    /// Effects go out before the writes of their step are durable.
    LateCommit,
    /// What is read is taken for what its name says.
    UncheckedRead,
    /// Shards are never read again.
    NoScrub,
}

/// Where in a commit a machine's power goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// Before the writes are durable.
    Before,
    /// After they are, before the first effect.
    After,
    /// Among the effects.
    Amid,
}

/// A machine's power goes at a step that is yet to come.
#[derive(Debug, Clone, Copy)]
pub struct PowerCut {
    /// After so many steps that write something.
    pub steps: u32,
    pub moment: Moment,
    /// When it comes back, after that: milliseconds.
    pub back: u64,
}

#[derive(Debug)]
pub struct World<O = ()> {
    /// Virtual time, milliseconds.
    pub now: u64,
    /// The library's authority: the phrase in a drawer.
    pub authority: SigningKey,
    pub library: LibraryId,
    /// All machines that ever were.
    pub machines: Vec<Machine>,
    /// All drives that ever were.
    pub drives: BTreeMap<VolumeId, Drive>,
    pub network: Network,
    /// What is really so.
    pub book: Book,
    /// Who watches.
    pub observer: O,
    /// What happened.
    pub trace: Trace,
    /// Machines whose power is to go.
    pub power_cuts: BTreeMap<usize, PowerCut>,
    /// Bytes that were sent over lines to carry shards.
    pub sent: u64,
    /// How the shell breaks its word, if it does.
    pub flaw: Option<Flaw>,
    /// Nothing takes time, and nothing happens but what is said and what follows from it.
    pub is_calm: bool,
    /// What all homes have in common.
    pub shared_records: SharedRecords,
    dice: Dice,
    index: BTreeMap<NodeId, usize>,
    queue: Queue<Happening>,
    jobs: BTreeMap<u64, Job>,
    jobs_made: u64,
    /// When something last happened that may have consequences.
    stirred: u64,
    lives: u64,
}

impl<O: Observer> World<O> {
    /// An empty world.
    pub fn new(seed: u64, timeline: bool, observer: O) -> Self {
        let mut dice = Dice::new(seed, "world");
        let authority = SigningKey::from_bytes(&dice.bytes());
        let library = library_of(&authority);
        Self {
            now: 0,
            authority,
            library,
            machines: Vec::new(),
            drives: BTreeMap::new(),
            network: Network::default(),
            book: Book::default(),
            observer,
            trace: Trace::new(timeline),
            power_cuts: BTreeMap::new(),
            sent: 0,
            flaw: None,
            is_calm: false,
            shared_records: SharedRecords::default(),
            dice,
            index: BTreeMap::new(),
            queue: Queue::default(),
            jobs: BTreeMap::new(),
            jobs_made: 0,
            stirred: 0,
            lives: 0,
        }
    }

    /// A machine more, switched off. Its number.
    pub fn add_machine(&mut self, machine: Machine) -> usize {
        self.index.insert(machine.id, self.machines.len());
        self.machines.push(machine);
        self.machines.len() - 1
    }

    /// The machine of a node.
    pub fn machine_of(&self, node: &NodeId) -> Option<usize> {
        self.index.get(node).copied()
    }

    /// A node's core, while its machine runs.
    pub fn node(&self, machine: usize) -> Option<&Node> {
        self.machines.get(machine)?.node()
    }

    /// The scenario is to go on at a moment.
    pub fn plan_act(&mut self, at: u64, act: usize) {
        self.queue.push(at, Happening::Act(act));
    }

    /// Lets the next thing happen that is due until `end`.
    pub fn next(&mut self, end: u64) -> Option<Happened> {
        let (at, happening) = self.queue.pop(end)?;
        self.now = self.now.max(at);
        match happening {
            Happening::Tick(machine, turn) => {
                if self.tick(machine, turn) {
                    return Some(Happened::Tick(machine));
                }
            }
            Happening::Tell(machine, life, event) => {
                if self.machines[machine].life == life {
                    self.hear(machine, event);
                }
            }
            Happening::Arrive { from, to, line, letter } => self.arrive(from, to, line, letter),
            Happening::Dial(a, b) => self.dial(a, b),
            Happening::Part(machine, life, peer, silent_ms) => {
                self.notice_parting(machine, life, peer, silent_ms)
            }
            Happening::Break(a, b) => {
                if self.network.is_parted(a, b, self.now) {
                    self.hang_up(a, b);
                }
            }
            Happening::Done(job) => self.done(job),
            Happening::Boot(machine) => self.boot(machine),
            Happening::WriteBack(volume) => {
                if let Some(drive) = self.drives.get_mut(&volume) {
                    drive.sync();
                }
            }
            Happening::Act(act) => return Some(Happened::Act(act)),
        }
        Some(Happened::Other)
    }

    /// Tells a node something.
    pub fn tell(&mut self, machine: usize, event: Event) {
        if self.is_calm {
            self.make_so(machine, &event);
        }
        self.hear(machine, event);
        if self.is_calm {
            self.settle();
        }
    }

    /// A node hears of something at once. One that stands still hears it later; one that is off never does.
    fn hear(&mut self, machine: usize, event: Event) {
        let (now, host) = (self.now, &mut self.machines[machine]);
        if host.paused_until > now {
            let life = host.life;
            return self.queue.push(host.paused_until, Happening::Tell(machine, life, event));
        }
        let clocks = host.clocks(now);
        let kind = kind_of(&event);
        let Some(running) = host.running_mut() else { return };
        let step = self.observer.handle(&mut running.node, event, clocks);
        let version = running.node.manifest().version();
        let writes = step.writes().len() as u64;
        let cut = self.power_cut_now(machine, writes > 0);
        if cut == Some(Moment::Before) {
            return self.lose_power(machine);
        }
        O::writes(self, machine, step.writes(), kind == TICKED);
        self.tell_layouts(machine, step.writes());
        self.commit(machine, step.writes());
        let effects = step.release(Committed::after_fsync());
        self.trace.note(now, machine, [kind, writes, effects.len() as u64, version]);
        let left = if cut == Some(Moment::Amid) { effects.len() / 2 } else { effects.len() };
        if cut != Some(Moment::After) {
            effects.into_iter().take(left).for_each(|effect| self.perform(machine, effect));
        }
        if cut.is_some() {
            self.lose_power(machine);
        }
    }

    /// Tells where the shards of the roll that is followed are wanted by now.
    fn tell_layouts(&mut self, machine: usize, writes: &[Write]) {
        if self.trace.followed.is_none() {
            return;
        }
        for write in writes {
            let Write::PutRecord(_, bytes) = write else { continue };
            if let Ok(Record { body: Body::Layout(layout), author, .. }) = Record::trusted(bytes)
                && author == self.machines[machine].id
            {
                let volumes: Vec<String> = layout.volumes.iter().map(VolumeId::short).collect();
                let what = || format!("machine {machine} wants it on {}", volumes.join(", "));
                self.trace.tell_of(self.now, &layout.roll, what);
            }
        }
    }

    fn commit(&mut self, machine: usize, writes: &[Write]) {
        let (home, shared_records) = (&mut self.machines[machine].home, &mut self.shared_records);
        if self.flaw == Some(Flaw::LateCommit) {
            home.unsynced.extend_from_slice(writes);
            // What waits for long is written by the kernel.
            if home.unsynced.len() > 64 {
                let all = std::mem::take(&mut home.unsynced);
                home.commit(&all, shared_records);
            }
        } else {
            home.commit(writes, shared_records);
        }
    }

    /// The node says something, as its owner.
    pub fn say(&mut self, machine: usize, bodies: Vec<Body>) {
        self.hear(machine, Event::Say(bodies));
        self.stir();
    }

    /// Something happened that may have consequences: everybody's next tick comes soon.
    pub fn stir(&mut self) {
        if self.is_calm {
            return;
        }
        let was_calm = self.now >= self.stirred + 2 * SECOND;
        self.stirred = self.now;
        if was_calm {
            for machine in 0..self.machines.len() {
                let soon = self.now + MIN_TICK_GAP_MS + self.dice.below(MIN_TICK_GAP_MS);
                let waits = self.machines[machine].running().is_some_and(|r| r.tick_at > soon);
                if waits {
                    self.schedule_tick(machine, soon);
                }
            }
        }
    }

    fn schedule_tick(&mut self, machine: usize, at: u64) {
        let Some(running) = self.machines[machine].running_mut().filter(|_| !self.is_calm) else { return };
        let at = at.max(running.sleep.end);
        running.turn += 1;
        running.tick_at = at;
        let turn = running.turn;
        self.queue.push(at, Happening::Tick(machine, turn));
    }

    /// Time passes for a node, if it still is its turn.
    fn tick(&mut self, machine: usize, turn: u64) -> bool {
        if self.machines[machine].running().is_none_or(|running| running.turn != turn) {
            return false;
        }
        if self.machines[machine].running().is_some_and(|running| running.sleep.end == self.now) {
            self.stir();
        }
        let gap = ((self.now - self.stirred) / QUIET_TIME_PER_GAP).clamp(MIN_TICK_GAP_MS, MAX_TICK_GAP_MS);
        let at = self.now + gap + self.dice.below(gap / 8);
        self.schedule_tick(machine, at.max(self.machines[machine].paused_until));
        self.look_at_volumes(machine);
        self.introduce(machine);
        self.discover(machine);
        self.tend_bucket(machine, None);
        self.hear(machine, Event::Tick);
        true
    }
}

fn library_of(authority: &SigningKey) -> LibraryId {
    LibraryId(*blake3::hash(authority.verifying_key().as_bytes()).as_bytes())
}
