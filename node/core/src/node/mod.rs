//! A node as a state machine: each event yields the writes to commit and the effects to run afterwards.
//!
//! [`State`] holds the records and the local facts (`facts/`), and answers queries (`view/`). Background work is split into
//! duties (`duties/`), which know nothing of each other: the router in this file calls them in a fixed order.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::message::Request;
use safelight_proto::record::Record;

use crate::event::{Event, InviteState, Memory, Newcomer, Shard, Step, Want};
use crate::manifest::trash_whole_roll;
use crate::settings::Settings;
use crate::time::Now;

mod duties;
mod facts;
mod state;
mod view;

pub use self::facts::replacements::Replacement;
pub use self::state::{Identity, State};
pub use self::view::forecast::{Forecast, Load, Lowest, Queued, Route, WhatIf, Why};
pub use self::view::health::TurnedAway;
pub use self::view::inbox::Backlog;
pub use self::view::meetings::Meeting;
pub use self::view::members::Condition;
pub use self::view::order::Rank;
pub use self::view::packing::{Packing, Sparse};
pub use self::view::reach::RECENT_ANSWER_MS;
pub use self::view::supply::Viewpoint;
pub use self::view::verdict::{Finding, VisibleDrives};
pub use self::view::volumes::TRUST_PERIOD_MS;

use self::duties::{
    admission, audit, catalogs, exchange, forget, join, level, pack, repair, surplus, transfer, trash, twin,
};
use self::state::Writer;

/// The state machine of one node. Dereferences to its read-only [`State`].
#[derive(Debug)]
pub struct Node {
    state: State,
    router: Router,
}

/// Owns the duties, and passes events and results between them.
#[derive(Debug, Default)]
struct Router {
    invites: admission::Invites,
    exchange: exchange::Exchange,
    catalogs: catalogs::Catalogs,
    transfer: transfer::Transfer,
    audits: audit::Audits,
    repairs: repair::Repairs,
    levelling: level::Levelling,
    surplus: surplus::Surplus,
    trash: trash::Trash,
    packs: pack::Packs,
    joins: join::Joins,
    forgetting: forget::Forgetting,
    twin: twin::Twin,
    /// Set by the first tick, when the volumes that were present at the start are open.
    started: bool,
}

impl Node {
    /// Creates a node from the contents of its store. `seed` feeds all random choices. The step only opens the gate.
    pub fn new(
        identity: Identity,
        records: impl IntoIterator<Item = Record>,
        invites: BTreeMap<Hash, InviteState>,
        catalogs: BTreeSet<Hash>,
        seed: [u8; 32],
    ) -> (Self, Step) {
        let (mut state, mut step) = (State::new(identity, records, seed), Step::default());
        Writer::new(&mut state, &mut step).update_gate();
        let (invites, catalogs) = (admission::Invites::new(invites), catalogs::Catalogs::new(catalogs));
        (Self { state, router: Router { invites, catalogs, ..Router::default() } }, step)
    }

    /// Restores the persisted state. Call it before the first event.
    pub fn remember(&mut self, memory: Memory) {
        Writer::new(&mut self.state, &mut Step::default()).restore(memory);
    }

    /// The shards that layouts want on this node's volumes and that are not there yet.
    pub fn wants(&self) -> impl Iterator<Item = &Want> {
        self.router.transfer.wants()
    }

    /// The shards that this node's volumes lack and that cannot be brought or made out of what is within reach, with the
    /// members that would have to come back for it.
    pub fn stuck(&self) -> (usize, BTreeSet<NodeId>) {
        self.router.transfer.stuck(&self.state)
    }

    /// Shards of so many bytes or more find no room on this volume of this node; zero while it takes all.
    pub fn refuses(&self, volume: &VolumeId) -> u64 {
        self.router.transfer.refuses(volume)
    }

    /// Rolls that wait for this node to make them whole; not those for which nothing can be done as things are.
    pub fn repairs_waiting(&self) -> impl Iterator<Item = &RollId> {
        self.router.repairs.waiting()
    }

    /// Catalogs of known rolls that this node does not keep yet.
    pub fn missing_catalogs(&self) -> usize {
        self.router.catalogs.missing()
    }

    /// Whether this is one of those.
    pub fn lacks_catalog(&self, hash: &Hash) -> bool {
        self.router.catalogs.lacks(hash)
    }

    /// The invite of this secret's hash, if it was given out here.
    pub fn invited(&self, invite: &Hash) -> Option<&InviteState> {
        self.router.invites.get(invite)
    }

    pub fn has_invited(&self) -> bool {
        self.router.invites.has_invites()
    }

    /// The studios that wait for their owner's word at `now`, in milliseconds since 1970, each by its invite.
    pub fn newcomers(&self, now: u64) -> impl Iterator<Item = (&Hash, &Newcomer)> {
        self.router.invites.newcomers(now)
    }

    /// Handles an event; returns the writes to commit and the effects to run afterwards.
    pub fn handle(&mut self, event: Event, now: Now) -> Step {
        let mut step = Step::default();
        let (router, state) = (&mut self.router, &mut Writer::new(&mut self.state, &mut step));
        state.set_time(now);
        router.route(state, event);
        router.disconnect_removed(state);
        state.update_deletions();
        state.update_replacements();
        router.review(state);
        router.exchange.begin_due(&mut state.context());
        router.transfer.start_due(&mut state.context());
        router.audits.ask_due(&mut state.context());
        state.update_gate();
        state.save_presence_along();
        step
    }
}

impl Deref for Node {
    type Target = State;

    fn deref(&self) -> &State {
        &self.state
    }
}

impl Router {
    fn route(&mut self, state: &mut Writer, event: Event) {
        match event {
            Event::Configure(settings) => self.configure(state, settings),
            Event::Tick => self.tick(state),
            Event::Stopping => state.save_presence(),
            Event::Connected(peer) => self.connect(state, peer),
            Event::Disconnected(peer) => self.disconnect(state, peer, 0),
            Event::TimedOut { peer, silent_ms } => self.disconnect(state, peer, silent_ms),
            Event::Neighbour { peer, present } => state.set_neighbour(peer, present),
            Event::Asked { from, request: Request::Promise(roll), token }
                if !state.manifest().members().is_removed(&from) =>
            {
                self.surplus.promise(&mut state.context(), &roll, token);
            }
            Event::Asked { from, request, token } => {
                self.exchange.asked(&mut state.context(), from, request, token);
                state.revoke_loss(from);
            }
            Event::Answered { from, question, answer } => {
                let is_alive = answer.is_ok();
                if !self.surplus.answered(state, from, question, &answer) {
                    self.exchange.answered(&mut state.context(), from, question, answer);
                }
                if is_alive {
                    state.revoke_loss(from);
                }
            }
            Event::Gossip { bytes, token } => self.exchange.gossip(&mut state.context(), &bytes, token),
            Event::Told(records) => state.told(&records),
            Event::Join { from, request, token } => {
                self.invites.join(&mut state.context(), from, request, token)
            }
            Event::Say(bodies) => {
                state.say(bodies);
                // An arrival voids the meetings of a computer, which may still be here.
                state.publish_neighbours();
            }
            Event::SayAs(key, bodies) => state.say_as(&key, bodies),
            Event::Remove { node, authority, confirmed } => {
                state.remove_computer(node, authority.as_deref(), &confirmed)
            }
            Event::Succeed { former, authority } => state.succeed(former, &authority),
            Event::Invite(hash, invite) => self.invites.add(&mut state.context(), hash, invite),
            Event::Confirmed { invite, newcomer } => self.invites.confirm(invite, newcomer),
            Event::ReadOut(code) => self.invites.read_out(code, state.now()),
            Event::EndInvite(invite, ending) => self.invites.end(invite, ending),
            Event::Stored { bodies, shards, catalog } => {
                self.catalogs.keep(catalog);
                state.keep_new(shards, bodies);
            }
            Event::Abandoned(rolls) => self.abandon(state, rolls),
            Event::Measured(roll, measure) => state.set_measure(roll, measure),
            Event::Renamed(names) => state.rename(names),
            Event::Brought(shards) => state.keep(shards),
            Event::Pulled { want, outcome } => {
                if outcome.is_err() {
                    self.trash.leave(state, &want);
                }
                self.transfer.pulled(&mut state.context(), want, outcome);
            }
            Event::Remade { roll, outcome } => self.repairs.remade(&mut state.context(), roll, outcome),
            Event::Derived { roll, outcome } => self.transfer.derived(&mut state.context(), roll, outcome),
            Event::Audited { roll, volume, claim, hash, outcome } => {
                self.audits.audited(&mut state.context(), (roll, volume), claim, hash, outcome);
            }
            Event::Catalog { hash, kept } => self.catalogs.fetched(hash, kept, state.now()),
            Event::VolumeOpened { volume, shards } => self.open_volume(state, volume, shards),
            Event::Unrecorded { volume, hashes } => self.unrecorded(state, volume, hashes),
            Event::ReleaseBrake => {
                state.release_brake();
                self.surplus.retry_all();
            }
            Event::VolumeGone(volume) => self.close_volume(state, volume),
            Event::VolumeDied { volume, shards } => {
                state.bury(volume, shards);
                self.close_volume(state, volume);
            }
            Event::ShardRead { volume, hash } => state.confirm_shard(volume, hash),
            Event::ShardBad { volume, hash } => self.drop_bad(state, volume, hash),
            Event::ShardsUnreadable { volume, hashes } => {
                state.withdraw_unreadable(volume, &hashes);
                self.trash.unrecorded(volume, hashes);
            }
        }
    }

    fn abandon(&mut self, state: &mut Writer, rolls: Vec<RollId>) {
        state.say(rolls.iter().copied().map(trash_whole_roll).collect());
        self.trash.abandon(&mut state.context(), rolls);
    }

    fn drop_bad(&mut self, state: &mut Writer, volume: VolumeId, hash: Hash) {
        state.drop_shard(volume, hash);
        // What is left of it goes with its roll.
        self.trash.unrecorded(volume, vec![hash]);
    }

    fn tick(&mut self, state: &mut Writer) {
        self.started = true;
        state.save_presence_when_due();
        state.publish_neighbours();
        self.exchange.probe_lost(state);
        self.catalogs.tick(&mut state.context());
        self.trash.tick(&mut state.context(), &mut |state, freed| self.catalogs.drop_gone(state, freed));
        self.surplus.finish_drops(&mut state.context(), |state, volume, hash| {
            self.transfer.is_wanted(state, volume, hash)
        });
        self.surplus.tick(&mut state.context());
        self.transfer.tell_refusals(&mut state.context());
        self.repairs.tick(&mut state.context());
        self.repairs.economise(&mut state.context());
        self.repairs.make_way(&mut state.context());
        self.levelling.tick(&mut state.context());
        self.packs.tick(&mut state.context());
        self.joins.tick(&mut state.context());
        let forgotten =
            self.forgetting.tick(&mut state.context(), &|state, roll| self.trash.has_strays(state, roll));
        self.catalogs
            .drop_all(state, forgotten)
            .into_iter()
            .for_each(|effect| state.context::<catalogs::Catalogs>().emit(effect));
        admission::report_cut_off(&mut state.context(), BTreeMap::new());
        self.twin.tick(&mut state.context(), |version| self.exchange.has_compared(version));
    }

    /// Has every duty review the dirty rolls. Waits for the first tick: until then each volume that opens dirties them all.
    fn review(&mut self, state: &mut Writer) {
        if !self.started {
            return state.open_names();
        }
        state.forget_copies();
        while let Some(roll) = state.next_dirty_roll() {
            let written = state.written();
            self.trash.review(&roll);
            state.review_intake(roll);
            // Changes by these three make the roll dirty again.
            state.review_claims(roll);
            self.transfer.review(&mut state.context(), roll);
            self.surplus.review(&mut state.context(), roll);
            let holdings = state.manifest().holdings(&roll);
            state.review_holdings(roll, &holdings);
            self.catalogs.review(state, roll);
            self.audits.review(state, roll, &holdings);
            if state.written() > written {
                state.forget_copies();
            }
            let fine = !state.is_dead(&roll) && state.check_fine(&roll);
            self.repairs.reroute(&mut state.context(), roll, fine);
            self.repairs.review_shoot(&mut state.context(), &roll, fine);
            self.repairs.review(&mut state.context(), roll, fine);
            let settled = (fine || state.is_dead(&roll))
                && !state.reservations().is_moved(&roll)
                && !state.shards().has_staged(&roll)
                && !self.audits.has_unproven(&roll);
            state.set_settled(roll, settled);
        }
        state.forget_copies();
    }

    fn configure(&mut self, state: &mut Writer, settings: Settings) {
        if state.settings().audit_period != settings.audit_period {
            self.audits.restart();
        }
        state.configure(settings);
    }

    fn connect(&mut self, state: &mut Writer, peer: NodeId) {
        if state.manifest().members().is_removed(&peer) {
            // It connected just before the gate closed.
            return;
        }
        state.connect(peer);
        self.exchange.meet(&mut state.context(), peer);
        self.catalogs.retry(state.now());
        self.audits.look_again(state.now().steady);
    }

    fn disconnect(&mut self, state: &mut Writer, peer: NodeId, silent_ms: u64) {
        state.disconnect(peer, silent_ms);
        self.exchange.part(peer);
        self.transfer.part(&peer, state.now());
    }

    /// Treats removed members as disconnected, without waiting for the network to say so.
    fn disconnect_removed(&mut self, state: &mut Writer) {
        let gone = |peer: &&NodeId| state.is_removed() || state.manifest().members().is_removed(peer);
        let gone: Vec<NodeId> = state.connected().iter().filter(gone).copied().collect();
        gone.into_iter().for_each(|peer| self.disconnect(state, peer, 0));
    }

    fn open_volume(&mut self, state: &mut Writer, volume: VolumeId, shards: Vec<Shard>) {
        self.transfer.recall_refusal(state, volume);
        state.open_volume(volume, shards);
    }

    fn unrecorded(&mut self, state: &mut Writer, volume: VolumeId, hashes: Vec<Hash>) {
        self.surplus.unrecorded(&mut state.context(), volume, &hashes);
        self.trash.unrecorded(volume, hashes);
    }

    fn close_volume(&mut self, state: &mut Writer, volume: VolumeId) {
        state.close_volume(&volume);
        self.trash.close(&volume);
        self.transfer.close(&volume);
    }
}

#[cfg(test)]
mod tests;
