//! What a node knows: all that more than one of its duties needs.
//!
//! Everybody may read it, and `view/` answers questions about it. It changes when a record comes in or is said
//! (`records/`), when who belongs to the library changes (`membership/`), and when something is found out (`facts/`).

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha20Rng;
use rand_core::{Rng, SeedableRng};
use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::record::Record;

use crate::event::{Measure, Memory, Question, Shard};
use crate::manifest::Manifest;
use crate::node::Identity;
use crate::node::facts::ground::Ground;
use crate::node::facts::inbox::Inbox;
use crate::node::facts::ledger::Ledger;
use crate::node::facts::memory::Age;
use crate::node::facts::presence::Presence;
use crate::node::facts::process::ThisProcess;
use crate::node::facts::room::Promised;
use crate::node::facts::shoots::Names;
use crate::settings::Settings;
use crate::time::{Clock, Now};

#[derive(Debug)]
pub struct State {
    pub(super) identity: Identity,
    pub(super) me: NodeId,
    pub(super) process: ThisProcess,
    pub(super) settings: Settings,
    /// When the last event came in.
    pub(super) now: Now,
    pub(super) clock: Clock,
    pub(super) rng: ChaCha20Rng,

    /// All records.
    pub(super) manifest: Manifest,
    /// What lies on this node's open volumes.
    pub(super) ledger: Ledger,
    /// What outlives a restart beside the records.
    pub(super) memory: Memory,
    pub(super) age: Age,

    /// The members within reach.
    pub(super) connected: BTreeSet<NodeId>,
    pub(super) presence: Presence,
    /// Members whose whole set of records was taken in at least once since this node started.
    pub(super) heard_out: BTreeSet<NodeId>,
    /// Connected members whose records have not been fetched since they connected. A few failed tries remove a member, too.
    pub(super) unheard: BTreeSet<NodeId>,

    /// The volumes that rolls are planned with, and what was found out about them.
    pub(super) ground: Ground,
    pub(super) shoots: Names,
    pub(super) inbox: Inbox,
    pub(super) promised: Promised,
    /// Claims that fail every proof, by volume and roll: since when, as far as this node has seen, steady milliseconds.
    pub(super) failing: BTreeMap<VolumeId, BTreeMap<RollId, u64>>,
    /// Since when each of this node's volumes is nearly full, steady milliseconds.
    pub(super) nearly_full: BTreeMap<VolumeId, u64>,
    /// How much is dead of rolls that do not show all their files.
    pub(super) measured: BTreeMap<RollId, Measure>,
    /// Rolls whose shards could not be made several times: their layout may be to blame.
    pub(super) unmakeable: BTreeSet<RollId>,
    /// Rolls of which something is to be made, brought, moved, given up or proven, here or elsewhere.
    pub(super) unsettled: BTreeSet<RollId>,

    pub(super) changes: Changes,
    questions: u64,
}

/// What is to be looked at again, for something bears on it that has changed.
#[derive(Debug, Default)]
pub(super) struct Changes {
    /// These rolls, before the step ends.
    pub(super) rolls: BTreeSet<RollId>,
    /// What is deleted, before the step ends.
    pub(super) deletions: bool,
    /// The volumes that stay, at the next tick.
    pub(super) volumes: bool,
    /// Who belongs to the library: the gate is to know.
    pub(super) members: bool,
    /// This node has said something new.
    pub(super) said: bool,
}

impl State {
    pub(super) fn new(identity: Identity, records: impl IntoIterator<Item = Record>, seed: [u8; 32]) -> Self {
        let mut manifest = Manifest::new(identity.library);
        manifest.load(records);
        let rolls = manifest.rolls().map(|(roll, _)| roll.roll).collect();
        Self {
            me: NodeId(identity.key.verifying_key().to_bytes()),
            identity,
            process: ThisProcess::new(&seed),
            settings: Settings::default(),
            now: Now::default(),
            clock: Clock::default(),
            rng: ChaCha20Rng::from_seed(seed),
            manifest,
            ledger: Ledger::default(),
            memory: Memory::default(),
            age: Age::default(),
            connected: BTreeSet::new(),
            presence: Presence::default(),
            heard_out: BTreeSet::new(),
            unheard: BTreeSet::new(),
            ground: Ground::default(),
            shoots: Names::default(),
            inbox: Inbox::default(),
            promised: Promised::default(),
            failing: BTreeMap::new(),
            nearly_full: BTreeMap::new(),
            measured: BTreeMap::new(),
            unmakeable: BTreeSet::new(),
            unsettled: BTreeSet::new(),
            changes: Changes { rolls, deletions: true, ..Changes::default() },
            questions: 0,
        }
    }

    /// This node's id.
    pub fn id(&self) -> NodeId {
        self.me
    }

    /// The records and what they say.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// What its owner has set.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The members within reach.
    pub fn connected(&self) -> &BTreeSet<NodeId> {
        &self.connected
    }

    /// What lies on this node's open volumes.
    pub fn ledger(&self) -> &BTreeMap<VolumeId, BTreeMap<Hash, Shard>> {
        self.ledger.volumes()
    }

    /// The key that opens roll keys, on a studio.
    pub fn reading_key(&self) -> Option<&[u8; 32]> {
        self.identity.reading_key.as_ref()
    }

    /// Others are within reach than before, which decides who sees to what. Of a roll that rests nobody has to.
    pub(super) fn look_at_unsettled(&mut self) {
        self.changes.volumes = true;
        self.changes.rolls.extend(self.unsettled.iter().copied());
    }

    /// Every roll is to be looked at again.
    pub(super) fn look_at_all(&mut self) {
        self.changes.deletions = true;
        self.changes.volumes = true;
        self.changes.rolls.extend(self.manifest.rolls().map(|(roll, _)| roll.roll));
    }

    /// A number for a question to another node that was never used before.
    pub(super) fn next_question(&mut self) -> Question {
        self.questions += 1;
        Question(self.questions)
    }

    /// Random bytes for an id.
    pub(super) fn draw(&mut self) -> [u8; 32] {
        let mut bytes = [0; 32];
        self.rng.fill_bytes(&mut bytes);
        bytes
    }

    /// A number below `bound`, for spreading things out; not for secrets.
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        // The bias of a remainder is of no matter where bounds are far below 2^64.
        self.rng.next_u64() % bound.max(1)
    }
}
