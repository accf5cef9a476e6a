//! One node: takes events in, and says what must be written before what is done.
//!
//! What it knows is in [`State`], which can be asked about everything (`view/`). What it does by itself is split into duties
//! (`duties/`): each owns what only it needs, looks at every roll that something changed about, and has its turn at every
//! tick. Duties know nothing of each other but what is handed to them here.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use ed25519_dalek::SigningKey;
use safelight_proto::id::{Hash, LibraryId, NodeId, RollId, VolumeId};
use safelight_proto::message::Request;
use safelight_proto::record::Record;

use crate::event::{Event, InviteState, Memory, Newcomer, Shard, Step, Want};
use crate::settings::Settings;
use crate::time::Now;

mod duties;
mod facts;
mod membership;
mod records;
mod state;
mod view;

pub use self::facts::inbox::Backlog;
pub use self::state::State;
pub use self::view::forecast::{Forecast, Load, Lowest, Route, WhatIf, Why};
pub use self::view::health::TurnedAway;
pub use self::view::members::Condition;
pub use self::view::packing::{Packing, Sparse};
pub use self::view::reach::RECENT_ANSWER_MS;
pub use self::view::verdict::{Finding, VisibleDrives};
pub use self::view::volumes::TRUST_PERIOD_MS;

use self::duties::audit::Audits;
use self::duties::catalogs::Catalogs;
use self::duties::exchange::Exchange;
use self::duties::level::Levelling;
use self::duties::pack::Packs;
use self::duties::repair::Repairs;
use self::duties::surplus::Surplus;
use self::duties::transfer::{self, Transfer};
use self::duties::trash::Trash;
use self::duties::twin::Twin;
use self::membership::admission::Invites;

/// Who this node is.
#[derive(Debug)]
pub struct Identity {
    /// Its key: signs its records, makes its PeerId.
    pub key: SigningKey,
    /// The library it belongs to.
    pub library: LibraryId,
    /// The reading key, on a studio.
    pub reading_key: Option<[u8; 32]>,
}

#[derive(Debug)]
pub struct Node {
    state: State,
    invites: Invites,
    exchange: Exchange,
    catalogs: Catalogs,
    transfer: Transfer,
    audits: Audits,
    repairs: Repairs,
    levelling: Levelling,
    surplus: Surplus,
    trash: Trash,
    packs: Packs,
    twin: Twin,
    /// There was a tick: whatever volumes were at hand at the start are open.
    started: bool,
}

impl Node {
    /// A node with what its store kept. `seed` feeds all its choices. The step only opens the gate.
    pub fn new(
        identity: Identity,
        records: impl IntoIterator<Item = Record>,
        invites: BTreeMap<Hash, InviteState>,
        catalogs: BTreeSet<Hash>,
        seed: [u8; 32],
    ) -> (Self, Step) {
        let node = Self {
            state: State::new(identity, records, seed),
            invites: Invites::new(invites),
            exchange: Exchange::default(),
            catalogs: Catalogs::new(catalogs),
            transfer: Transfer::default(),
            audits: Audits::default(),
            repairs: Repairs::default(),
            levelling: Levelling::default(),
            surplus: Surplus::default(),
            trash: Trash::default(),
            packs: Packs::default(),
            twin: Twin::default(),
            started: false,
        };
        let mut step = Step::default();
        node.state.open_gate(&mut step);
        (node, step)
    }

    /// Goes on from what the store remembers. Before the first event.
    pub fn remember(&mut self, memory: Memory) {
        self.state.remember(memory);
    }

    /// What this node's volumes are to hold and do not hold yet.
    pub fn wants(&self) -> impl Iterator<Item = &Want> {
        self.transfer.wants.iter()
    }

    /// The shards that this node's volumes lack and that cannot be brought or made out of what is within reach, with the
    /// members that would have to come back for it.
    pub fn stuck(&self) -> (usize, BTreeSet<NodeId>) {
        self.transfer.stuck(&self.state)
    }

    /// Shards of so many bytes or more find no room on this volume of this node; zero while it takes all.
    pub fn refuses(&self, volume: &VolumeId) -> u64 {
        self.transfer.refuses(volume)
    }

    /// Rolls that wait for this node to make them whole; not those for which nothing can be done as things are.
    pub fn repairs_waiting(&self) -> impl Iterator<Item = &RollId> {
        self.repairs.waiting()
    }

    /// Catalogs of known rolls that this node does not keep yet.
    pub fn missing_catalogs(&self) -> usize {
        self.catalogs.missing()
    }

    /// The invite of this secret's hash, if it was given out here.
    pub fn invited(&self, invite: &Hash) -> Option<&InviteState> {
        self.invites.get(invite)
    }

    /// The studios that wait for their owner's word at `now`, in milliseconds since 1970, each by its invite.
    pub fn newcomers(&self, now: u64) -> impl Iterator<Item = (&Hash, &Newcomer)> {
        self.invites.newcomers(now)
    }

    /// The one door: takes an event in, says what to write and then to do.
    pub fn handle(&mut self, event: Event, now: Now) -> Step {
        let mut step = Step::default();
        self.state.now = now;
        if self.state.presence.start(now) {
            self.state.resume_clock();
        }
        self.route(event, &mut step);
        self.part_with_strangers(&mut step);
        self.state.sort_deletions(&mut step);
        self.review(&mut step);
        self.exchange.begin_due(&mut self.state, &mut step);
        self.transfer.start_due(&mut self.state, &mut step);
        self.audits.ask_due(&mut self.state, &mut step);
        if std::mem::take(&mut self.state.changes.members) {
            self.state.open_gate(&mut step);
        }
        step
    }

    /// Hands an event to whom it concerns.
    fn route(&mut self, event: Event, step: &mut Step) {
        let state = &mut self.state;
        match event {
            Event::Configure(settings) => self.configure(settings),
            Event::Tick => self.tick(step),
            Event::Connected(peer) => self.connect(peer, step),
            Event::Disconnected(peer) => self.disconnect(peer, step),
            Event::Asked { from, request: Request::Promise(roll), token }
                if !state.manifest.members().is_removed(&from) =>
            {
                self.surplus.promise(state, &roll, token, step);
            }
            Event::Asked { from, request, token } => self.exchange.asked(state, from, request, token, step),
            Event::Answered { from, question, answer } => {
                if !self.surplus.answered(state, from, question, &answer) {
                    self.exchange.answered(state, from, question, answer, step);
                }
            }
            Event::Gossip { bytes, token } => self.exchange.gossip(state, &bytes, token, step),
            Event::Told(records) => state.told(&records, step),
            Event::Join { from, request, token } => self.invites.join(state, from, request, token, step),
            Event::Say(bodies) => state.say(bodies, step),
            Event::SayAs(key, bodies) => state.say_as(&key, bodies, step),
            Event::Remove { node, authority, confirmed } => {
                state.remove(node, authority.as_deref(), &confirmed, step);
            }
            Event::Succeed { former, authority } => state.succeed(former, &authority, step),
            Event::Invite(hash, invite) => self.invites.add(hash, invite, step),
            Event::Confirmed { invite, newcomer } => self.invites.confirm(invite, newcomer),
            Event::ReadOut(code) => self.invites.read_out(code, state.now),
            Event::EndInvite(invite, ending) => self.invites.end(invite, ending),
            Event::Stored { bodies, shards, catalog } => {
                self.catalogs.keep(catalog);
                state.keep_new(shards, bodies, step);
            }
            Event::Measured(roll, measure) => state.note_measure(roll, measure),
            Event::Brought(shards) => state.keep(shards, step),
            Event::Pulled { want, outcome } => {
                if outcome.is_err() {
                    self.trash.leave(state, &want);
                }
                self.transfer.pulled(state, want, outcome, step);
            }
            Event::Remade { roll, outcome } => self.repairs.remade(state, roll, outcome, step),
            Event::Audited { roll, volume, claim, hash, outcome } => {
                self.audits.audited(state, (roll, volume), claim, hash, outcome, step);
            }
            Event::Catalog { hash, kept } => self.catalogs.fetched(hash, kept, state.now),
            Event::VolumeOpened { volume, shards } => self.open_volume(volume, shards, step),
            Event::Unrecorded { volume, hashes } => {
                self.surplus.finish_drops(state, &self.transfer, volume, &hashes, step);
                self.trash.unrecorded(volume, hashes);
            }
            Event::ReleaseBrake => {
                state.release_brake(step);
                self.surplus.retry_all();
            }
            Event::VolumeGone(volume) => self.close_volume(volume),
            Event::VolumeDied { volume, shards } => {
                state.bury(volume, shards, step);
                self.close_volume(volume);
            }
            Event::ShardBad { volume, hash } => {
                state.drop_shard(volume, hash, step);
                // What is left of it goes with its roll.
                self.trash.unrecorded(volume, vec![hash]);
            }
        }
    }

    fn tick(&mut self, step: &mut Step) {
        let state = &mut self.state;
        self.started = true;
        state.note_presence(step);
        state.find_again(step);
        self.catalogs.tick(state, step);
        self.trash.tick(state, &mut self.catalogs, step);
        self.surplus.tick(state, step);
        self.transfer.tell_refusals(state, step);
        self.repairs.tick(state, step);
        self.repairs.economise(state, step);
        self.levelling.tick(state, step);
        self.packs.tick(state, step);
        self.twin.tick(state, &self.exchange, step);
    }

    /// Has every duty look at the rolls that something changed about. Until the first tick that is all of them, with each
    /// volume that opens: they wait for the last.
    fn review(&mut self, step: &mut Step) {
        if !self.started {
            return;
        }
        let state = &mut self.state;
        // What was found out about whole shoots holds as long as nothing changes.
        state.ground.copied.clear();
        while let Some(roll) = state.changes.rolls.pop_first() {
            let writes = step.writes.len();
            self.trash.review(&roll);
            state.meet_shoot(&roll, step);
            state.keep_accepted(roll, step);
            state.review_inbox(roll);
            state.accept_the_rest(roll, step);
            // What these two change makes the roll one to look at again.
            self.transfer.review(state, roll, step);
            self.surplus.review(state, roll, step);
            let holdings = state.manifest.holdings(&roll);
            state.review_room(roll, &holdings);
            self.catalogs.review(state, roll);
            self.audits.review(state, roll, &holdings);
            state.review_failing(roll, &holdings);
            if step.writes.len() > writes {
                state.ground.copied.clear();
            }
            let fine = !state.is_dead(&roll) && state.note_fine(&roll);
            self.repairs.review_shoot(state, &roll, fine);
            self.repairs.review(state, roll, fine);
            let rests = (fine || state.is_dead(&roll))
                && !state.is_moved(&roll)
                && !state.has_staged(&roll)
                && !self.audits.has_unproven(&roll);
            match rests {
                true => state.unsettled.remove(&roll),
                false => state.unsettled.insert(roll),
            };
        }
        state.ground.copied.clear();
    }

    fn configure(&mut self, settings: Settings) {
        if self.state.settings.audit_period != settings.audit_period {
            self.audits.restart();
        }
        self.state.settings = settings;
        self.state.look_at_all();
    }

    fn connect(&mut self, peer: NodeId, step: &mut Step) {
        let state = &mut self.state;
        if state.manifest.members().is_removed(&peer) {
            // It came a moment before the gate was closed to it.
            return;
        }
        if state.connected.insert(peer) {
            state.unheard.insert(peer);
        }
        state.hear(peer, step);
        state.find_again(step);
        self.exchange.meet(state, peer);
        self.catalogs.retry(state.now);
        self.audits.look_again(state.now.steady);
        state.look_at_unsettled();
    }

    fn disconnect(&mut self, peer: NodeId, step: &mut Step) {
        self.state.connected.remove(&peer);
        self.state.unheard.remove(&peer);
        self.state.part(peer, step);
        self.exchange.part(peer);
        self.transfer.wants.part(&peer, self.state.now.steady + transfer::RETRY_MS);
        self.state.look_at_unsettled();
    }

    /// Who was removed is no longer within reach, whatever the network says yet.
    fn part_with_strangers(&mut self, step: &mut Step) {
        let (state, members) = (&self.state, self.state.manifest.members());
        let gone = |peer: &&NodeId| state.is_removed() || members.is_removed(peer);
        let gone: Vec<NodeId> = state.connected.iter().filter(gone).copied().collect();
        for peer in gone {
            self.disconnect(peer, step);
        }
    }

    fn open_volume(&mut self, volume: VolumeId, shards: Vec<Shard>, step: &mut Step) {
        let rolls: BTreeSet<RollId> = shards.iter().map(|shard| shard.roll).collect();
        self.state.look_at_all();
        self.state.ledger.open(volume, shards);
        self.transfer.recall_refusal(&self.state, volume);
        // A crash between the ledger and the records, or a restored record store: the ledger is the truth.
        self.state.declare(volume, rolls, step);
    }

    fn close_volume(&mut self, volume: VolumeId) {
        self.state.ledger.close(&volume);
        self.trash.close(&volume);
        self.transfer.close(&volume);
    }
}

/// Whatever a node knows it can be asked itself.
impl Deref for Node {
    type Target = State;

    fn deref(&self) -> &State {
        &self.state
    }
}

#[cfg(test)]
mod tests;
