//! The state that all duties share, and the only two ways to change it.
//!
//! [`State`] is read-only outside this module: `view/` adds queries through its accessors. The event router changes it with
//! a [`Writer`]; a duty gets a [`Context`], which offers only the changes that this duty was granted.

use safelight_proto::id::RollId;
use safelight_proto::id::ShootId;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use ed25519_dalek::SigningKey;
use rand_chacha::ChaCha20Rng;
use rand_core::SeedableRng;
use safelight_proto::id::{Hash, LibraryId, NodeId, VolumeId};
use safelight_proto::record::{Hlc, NodeInfo, Record};

use crate::event::{Measure, Memory, Shard, Step};
use crate::manifest::Manifest;
use crate::node::facts::dirty::{Dirty, Topic};
use crate::node::facts::inbox::Inbox;
use crate::node::facts::ledger::Ledger;
use crate::node::facts::memory::Persisted;
use crate::node::facts::pool::Pool;
use crate::node::facts::presence::Presence;
use crate::node::facts::process::ThisProcess;
use crate::node::facts::replacements::{Replacement, Replacements};
use crate::node::facts::room::Reservations;
use crate::node::facts::shoots::Names;
use crate::node::facts::trouble::Trouble;
use crate::settings::Settings;
use crate::time::{Clock, Now};

mod context;
mod holdings;
mod merge;
mod neighbours;
mod peers;
mod removal;
mod retention;
mod review;
mod say;
mod successor;
mod witness;

pub(crate) use self::context::{Context, grant};

/// A node's keys and library.
#[derive(Debug)]
pub struct Identity {
    /// Signs the node's records and determines its id.
    pub key: SigningKey,
    pub library: LibraryId,
    /// The reading key, on a studio.
    pub reading_key: Option<[u8; 32]>,
}

/// Read-only view of a node: the replicated records and its local facts.
#[derive(Debug)]
pub struct State {
    local: Local,
    settings: Settings,
    now: Now,
    manifest: Manifest,
    derived: Derived,
    ledger: Ledger,
    persisted: Persisted,
    presence: Presence,
    process: ThisProcess,
    pool: Pool,
    replacements: Replacements,
    trouble: Trouble,
    dirty: Dirty,
}

/// This node's identity, and its sources of timestamps, random numbers and request ids.
#[derive(Debug)]
struct Local {
    identity: Identity,
    id: NodeId,
    clock: Clock,
    rng: ChaCha20Rng,
    questions: u64,
}

/// Indexes over the manifest, updated when a roll is reviewed.
#[derive(Debug, Default)]
struct Derived {
    shoot_names: Names,
    inbox: Inbox,
    reservations: Reservations,
}

impl State {
    pub(super) fn new(identity: Identity, records: impl IntoIterator<Item = Record>, seed: [u8; 32]) -> Self {
        let mut manifest = Manifest::new(identity.library);
        manifest.load(records);
        let mut dirty = Dirty::default();
        dirty.mark_rolls(manifest.rolls().map(|(roll, _)| roll.roll));
        dirty.mark(Topic::Deletions);
        dirty.mark(Topic::Members);
        let (id, rng) = (NodeId(identity.key.verifying_key().to_bytes()), ChaCha20Rng::from_seed(seed));
        Self {
            local: Local { identity, id, clock: Clock::default(), rng, questions: 0 },
            settings: Settings::default(),
            now: Now::default(),
            manifest,
            derived: Derived::default(),
            ledger: Ledger::default(),
            persisted: Persisted::default(),
            presence: Presence::default(),
            process: ThisProcess::new(&seed),
            pool: Pool::default(),
            replacements: Replacements::default(),
            trouble: Trouble::default(),
            dirty,
        }
    }

    /// This node's id.
    pub fn id(&self) -> NodeId {
        self.local.id
    }

    /// What `roll` calls its shoot, if this node can read that.
    pub fn shoot_name(&self, roll: &RollId) -> Option<&str> {
        self.derived.shoot_names.said.get(roll)?.as_deref()
    }

    /// The rolls that call their shoot so, but for outer spaces and Unicode form.
    pub fn rolls_saying(&self, name: &str) -> BTreeSet<RollId> {
        self.derived.shoot_names.rolls_saying(name)
    }

    /// Whether this node has the reading key.
    pub fn can_read(&self) -> bool {
        self.reading_key().is_some()
    }

    /// The merged records.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// The owner's settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The connected members.
    pub fn connected(&self) -> &BTreeSet<NodeId> {
        self.presence.connected()
    }

    /// The silent volumes that may have been replaced. No verdict rests on them.
    pub fn replacements(&self) -> &BTreeMap<VolumeId, Replacement> {
        self.replacements.all()
    }

    /// The shards on this node's open volumes.
    pub fn ledger(&self) -> &BTreeMap<VolumeId, BTreeMap<Hash, Shard>> {
        self.ledger.volumes()
    }

    /// The key that opens roll keys, on a studio.
    pub fn reading_key(&self) -> Option<&[u8; 32]> {
        self.local.identity.reading_key.as_ref()
    }

    /// The latest known record timestamp; this node's wall clock may be behind it.
    pub fn last_timestamp(&self) -> Hlc {
        self.local.clock.last()
    }

    /// Whether `info` is the node record that this process last published.
    pub fn has_announced(&self, info: &NodeInfo) -> bool {
        self.process.announced() == Some(info)
    }

    /// The node record that this process last published, without what the core adds to it.
    pub(crate) fn announced(&self) -> Option<&NodeInfo> {
        self.process.announced()
    }

    /// Grows with every change that bears on a roll.
    pub fn serial(&self) -> u64 {
        self.dirty.serial()
    }

    /// The rolls that anything has changed for since [`Self::serial`] was so; nothing where that may be any of them.
    pub fn changed_since(&self, serial: u64) -> Option<BTreeSet<RollId>> {
        self.dirty.marked_since(serial)
    }

    /// The rolls with shards still to be made, moved, dropped or audited; nothing while that is not known of all.
    pub(super) fn unsettled(&self) -> Option<&BTreeSet<RollId>> {
        self.dirty.unsettled()
    }

    pub(super) fn library(&self) -> LibraryId {
        self.local.identity.library
    }

    /// The time of the latest event.
    pub(crate) fn now(&self) -> Now {
        self.now
    }

    /// The connected members and this node.
    pub(super) fn near(&self) -> impl Iterator<Item = &NodeId> {
        self.connected().iter().chain([&self.local.id])
    }

    pub(super) fn shards(&self) -> &Ledger {
        &self.ledger
    }

    pub(super) fn persisted(&self) -> &Persisted {
        &self.persisted
    }

    pub(super) fn memory(&self) -> &Memory {
        self.persisted.memory()
    }

    pub(super) fn presence(&self) -> &Presence {
        &self.presence
    }

    pub(super) fn pool(&self) -> &Pool {
        &self.pool
    }

    pub(super) fn trouble(&self) -> &Trouble {
        &self.trouble
    }

    pub(super) fn shoot_names(&self) -> &Names {
        &self.derived.shoot_names
    }

    pub(super) fn inbox(&self) -> &Inbox {
        &self.derived.inbox
    }

    pub(super) fn reservations(&self) -> &Reservations {
        &self.derived.reservations
    }

    fn mark_all(&mut self) {
        self.dirty.mark(Topic::Deletions);
        self.dirty.mark(Topic::Volumes);
        self.dirty.mark_rolls(self.manifest.rolls().map(|(roll, _)| roll.roll));
    }

    /// Runs a query that fills the planning caches. It must use the given caches: the state has none meanwhile.
    fn with_pool<T>(&mut self, query: impl FnOnce(&Self, &mut Pool) -> T) -> T {
        let mut pool = std::mem::take(&mut self.pool);
        let answer = query(self, &mut pool);
        self.pool = pool;
        answer
    }
}

/// Changes the state during one step, and adds the resulting writes and effects to that step.
pub(super) struct Writer<'a> {
    state: &'a mut State,
    step: &'a mut Step,
}

impl<'a> Writer<'a> {
    pub(super) fn new(state: &'a mut State, step: &'a mut Step) -> Self {
        Self { state, step }
    }

    pub(super) fn restore(&mut self, memory: Memory) {
        self.state.presence.restore(&memory);
        self.state.persisted.restore(memory);
    }

    pub(super) fn set_time(&mut self, now: Now) {
        self.state.now = now;
        if self.state.presence.start(now) {
            self.resume_clock();
        }
    }

    pub(super) fn configure(&mut self, settings: Settings) {
        self.state.settings = settings;
        self.state.mark_all();
    }

    pub(super) fn rename(&mut self, names: Vec<(ShootId, String)>) {
        for (shoot, name) in names {
            self.state.derived.shoot_names.insert(shoot, Some(name));
        }
    }

    pub(super) fn set_measure(&mut self, roll: RollId, measure: Measure) {
        self.state.persisted.set_measure(roll, measure);
    }

    /// The number of writes in this step so far.
    pub(super) fn written(&self) -> usize {
        self.step.writes.len()
    }
}

impl Deref for Writer<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        self.state
    }
}

#[cfg(test)]
pub(super) mod testing;
