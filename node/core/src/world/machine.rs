//! One machine: a node's key and home, its clock, its power and its line to the world.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use ed25519_dalek::SigningKey;
use safelight_proto::id::{Hash, NodeId, VolumeId};
use safelight_proto::vocabulary::{Role, Site};

use super::home::Home;
use super::lines::Message;
use crate::event::{Question, Token};
use crate::node::Node;
use crate::settings::Settings;
use crate::time::Now;

/// When virtual time begins, milliseconds since 1970.
pub const EPOCH: u64 = 1_800_000_000_000;

#[derive(Debug)]
pub struct Machine {
    /// Its node's key.
    pub key: SigningKey,
    pub id: NodeId,
    /// What people call it.
    pub name: String,
    /// The site that it is declared to stand at.
    pub site: Site,
    /// Where it really stands, once it has been taken somewhere.
    pub place: Option<Site>,
    /// What its node is.
    pub role: Role,
    /// What its owner has set.
    pub settings: Settings,
    /// What survives a power cut.
    pub home: Home,
    /// Whether it runs.
    pub power: Power,
    /// How far its clock on the wall is off, milliseconds.
    pub skew: i64,
    /// It was off at some time: what it said then may stand above what others say later.
    pub skewed: bool,
    /// Others can dial it.
    pub public: bool,
    /// Bytes a second that it can send.
    pub uplink: u64,
    /// When what it sends now will be sent.
    pub uplink_free: u64,
    /// Bytes that it has sent.
    pub sent: u64,
    /// Bytes that have come of unfinished shards.
    pub partial: BTreeMap<Hash, u64>,
    /// It stands still until then.
    pub paused_until: u64,
    /// It claims to have what it threw away.
    pub lies: bool,
    /// It is in a thief's hands.
    pub stolen: bool,
    /// He sits at it: it promises what it has not got, and never looks what is there.
    pub thief: bool,
    /// It is the node of a bucket, and runs in the process of that machine.
    pub tender: Option<usize>,
    /// How often it was started.
    pub life: u64,
}

/// Whether a machine runs.
#[derive(Debug)]
pub enum Power {
    /// Its node runs.
    On(Box<Running>),
    /// It is off, and may come back.
    Off,
    /// It never comes back.
    Gone,
}

/// What a power cut takes along.
#[derive(Debug)]
pub struct Running {
    pub node: Node,
    /// When it was started, in virtual time.
    pub booted: u64,
    /// Its latest sleep, which may not be over yet.
    pub sleep: Range<u64>,
    /// How long all its sleeps last together.
    pub(super) slept: u64,
    /// The members that it knows: machines that it talks to.
    pub gate: BTreeSet<usize>,
    pub open: BTreeSet<VolumeId>,
    /// Who waits for the core.
    pub waiting: BTreeMap<Token, Waiting>,
    /// Machines that the core takes for connected; those whose line broke, by when it will notice.
    pub near: BTreeMap<usize, Option<u64>>,
    /// Machines that the core takes to be on its local network.
    pub(super) neighbours: BTreeSet<usize>,
    /// The tick that counts: older ones were moved.
    pub turn: u64,
    /// When that is.
    pub tick_at: u64,
    tokens: u64,
}

/// Someone who waits for the core.
#[derive(Debug, Clone)]
pub enum Waiting {
    /// A member, for an answer.
    Answer {
        /// Which machine.
        to: usize,
        question: Question,
    },
    /// A newcomer at the door.
    Newcomer(usize),
    /// One who has the phrase, at the door of a survivor.
    Rescuer(usize),
    /// A member that is taken for a stranger, and asks why.
    Knock(usize),
    /// The network, for a judgement of a gossip message from a machine.
    Gossip(usize, Message),
}

impl Machine {
    /// A machine that is off, has no home yet, and can be reached over a line that is never full.
    pub fn new(key: SigningKey, name: String, site: Site, role: Role) -> Self {
        Self {
            id: NodeId(key.verifying_key().to_bytes()),
            key,
            name,
            site,
            place: None,
            role,
            settings: Settings::default(),
            home: Home::default(),
            power: Power::Off,
            skew: 0,
            skewed: false,
            public: true,
            uplink: u64::MAX,
            uplink_free: 0,
            sent: 0,
            partial: BTreeMap::new(),
            paused_until: 0,
            lies: false,
            stolen: false,
            thief: false,
            tender: None,
            life: 0,
        }
    }

    pub fn real_place(&self) -> &Site {
        self.place.as_ref().unwrap_or(&self.site)
    }

    /// Its node, while it runs.
    pub fn running(&self) -> Option<&Running> {
        match &self.power {
            Power::On(running) => Some(running),
            _ => None,
        }
    }

    /// The same, to change it.
    pub fn running_mut(&mut self) -> Option<&mut Running> {
        match &mut self.power {
            Power::On(running) => Some(running),
            _ => None,
        }
    }

    /// The core of its node, while it runs.
    pub fn node(&self) -> Option<&Node> {
        self.running().map(|running| &running.node)
    }

    /// What its clocks say at a moment of virtual time.
    pub fn clocks(&self, now: u64) -> Now {
        let steady = self.running().map_or(0, |running| running.uptime(now));
        Now { wall: EPOCH.saturating_add(now).saturating_add_signed(self.skew), steady }
    }

    pub fn is_asleep(&self, now: u64) -> bool {
        self.running().is_some_and(|running| running.sleep.contains(&now))
    }

    /// Whether it runs and does not sleep.
    pub fn is_awake(&self, now: u64) -> bool {
        self.running().is_some() && !self.is_asleep(now)
    }
}

impl Running {
    /// A node that just started.
    pub fn new(node: Node, now: u64) -> Self {
        Self {
            node,
            booted: now,
            sleep: 0..0,
            slept: 0,
            gate: BTreeSet::new(),
            open: BTreeSet::new(),
            waiting: BTreeMap::new(),
            near: BTreeMap::new(),
            neighbours: BTreeSet::new(),
            turn: 0,
            tick_at: now,
            tokens: 0,
        }
    }

    /// How long it has been awake since it was started: its steady clock.
    pub fn uptime(&self, now: u64) -> u64 {
        now.max(self.sleep.end) - self.booted - self.slept
    }

    /// When it was started or last woke up; while it sleeps, when it will wake.
    pub fn awake_since(&self) -> u64 {
        self.booted.max(self.sleep.end)
    }

    /// A token for someone who waits.
    pub fn issue(&mut self, waiting: Waiting) -> Token {
        self.tokens += 1;
        self.waiting.insert(Token(self.tokens), waiting);
        Token(self.tokens)
    }
}
