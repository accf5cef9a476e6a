//! Performs what the core asks for: every effect becomes a task of its own, or an answer to someone who waits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use safelight_core::event::{Effect, Event, Judgement, Token};
use safelight_net::{Address, ReplyHandle, Verdict, VerdictHandle};
use safelight_proto::id::{Hash, NodeId, VolumeId};
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::context::Engine;
use crate::driver::Perform;
use crate::holder::Holder;
use crate::transfer;
use crate::workers::{errands, remake, scrub};

/// Someone who waits for the core.
pub enum Waiting {
    /// A member or stranger, for an answer.
    Reply(NodeId, ReplyHandle),
    /// The network, for a judgement of a gossip message.
    Verdict(VerdictHandle),
}

/// Who waits, by token.
#[derive(Default)]
pub struct Tokens(Mutex<(u64, BTreeMap<Token, Waiting>)>);

impl Tokens {
    /// A token for someone who waits. The core answers every token, so none is left behind.
    pub fn issue(&self, waiting: Waiting) -> Token {
        let mut tokens = self.0.lock();
        tokens.0 += 1;
        let token = Token(tokens.0);
        tokens.1.insert(token, waiting);
        token
    }

    fn take(&self, token: Token) -> Option<Waiting> {
        self.0.lock().1.remove(&token)
    }
}

/// The core's hands.
pub struct EffectRunner {
    engine: Arc<Engine>,
    tokens: Arc<Tokens>,
    runtime: Handle,
    kept: BTreeMap<NodeId, Vec<String>>,
    give_way: watch::Sender<Option<String>>,
}

impl EffectRunner {
    /// Hands that work on `runtime`; `hints` are addresses to try beside those that members announce. Through `give_way` they
    /// say why the node has to end.
    pub fn new(
        engine: Arc<Engine>,
        tokens: Arc<Tokens>,
        runtime: Handle,
        give_way: watch::Sender<Option<String>>,
    ) -> Self {
        Self { engine, tokens, runtime, kept: BTreeMap::new(), give_way }
    }

    fn reply(&self, token: Token, bytes: Vec<u8>) {
        if let Some(Waiting::Reply(_, reply)) = self.tokens.take(token) {
            reply.send(Bytes::from(bytes));
        }
    }

    /// Opens the gate to all members and keeps in touch with them; new addresses replace old ones.
    fn gate(&mut self, members: BTreeMap<NodeId, Vec<String>>) {
        let net = &self.engine.net;
        net.set_members(members.keys().copied().collect::<BTreeSet<_>>());
        for node in self.kept.keys().filter(|node| !members.contains_key(*node)) {
            net.forget(*node);
        }
        self.kept.retain(|node, _| members.contains_key(node));
        members.into_iter().for_each(|(node, addresses)| self.keep_in_touch(node, addresses));
    }

    fn keep_in_touch(&mut self, node: NodeId, addresses: Vec<String>) {
        if self.kept.get(&node) != Some(&addresses) {
            // What a node says of its addresses is its own affair; what cannot be dialled is left out.
            let announced = addresses.iter().filter_map(|text| text.parse::<Address>().ok());
            let announced = announced.filter(|address| address.node() == node);
            self.engine.net.keep(node, announced.chain(self.engine.hints.of(&node)).collect());
            self.kept.insert(node, addresses);
        }
    }

    fn unlink(&self, volume: VolumeId, hash: Hash) {
        let Some(holder) = Holder::of(&self.engine, &volume) else { return };
        // At once, before an effect that comes later may bring the same shard back.
        holder.release(hash);
        self.runtime.spawn(holder.remove_released(hash));
    }

    fn forget(&self, volume: VolumeId, hash: Hash) {
        let Some(holder) = Holder::of(&self.engine, &volume) else { return };
        self.runtime.spawn(holder.forget(hash));
    }

    fn drop_catalog(&self, hash: Hash) {
        let engine = Arc::clone(&self.engine);
        self.runtime.spawn_blocking(move || {
            if let Err(error) = engine.catalogs.remove(&hash) {
                tracing::warn!(%hash, "a list of deleted files could not be removed: {error}");
            }
        });
    }
}

impl Perform for EffectRunner {
    fn turn_away(&mut self, token: Token) {
        // Who is dropped without an answer asks again, or hears it from another.
        drop(self.tokens.take(token));
    }

    fn perform(&mut self, effect: Effect) {
        let engine = Arc::clone(&self.engine);
        match effect {
            Effect::Reply(token, response) => self.reply(token, response.encode()),
            Effect::Welcome(token, reply) => self.reply(token, reply.encode()),
            Effect::Tell(text) => tracing::warn!("{text}"),
            Effect::End(why) => drop(self.give_way.send_replace(Some(why))),
            Effect::Drop(token, reason) => {
                if let Some(Waiting::Reply(from, _)) = self.tokens.take(token) {
                    engine.net.disconnect(from, reason);
                }
            }
            Effect::Judge(token, judgement) => {
                if let Some(Waiting::Verdict(handle)) = self.tokens.take(token) {
                    handle.give(match judgement {
                        Judgement::Accept => Verdict::Accept,
                        Judgement::Ignore => Verdict::Ignore,
                        Judgement::Reject => Verdict::Reject,
                    });
                }
            }
            Effect::Gate(members) => self.gate(members),
            Effect::KeepInTouch(node, addresses) => self.keep_in_touch(node, addresses),
            Effect::Ask(to, question, request) => {
                self.runtime.spawn(errands::ask(engine, to, question, request));
            }
            Effect::Push(to, ids) => drop(self.runtime.spawn(errands::push(engine, to, ids))),
            Effect::Publish(bytes) => {
                // Nobody listening is no fault: reconciliation brings it to them.
                self.runtime.spawn(async move { drop(engine.net.publish(Bytes::from(bytes)).await) });
            }
            Effect::Pull(pull) => {
                let stop = engine.transfers.begin_pull(pull.want);
                self.runtime.spawn(transfer::pull(engine, pull, stop));
            }
            Effect::StopPull(want) => engine.transfers.stop_pull(&want),
            Effect::Remake(what) => drop(self.runtime.spawn(remake::remake(engine, what))),
            Effect::Audit { of, roll, volume, claim, hash, bytes, groups } => {
                let done = move |outcome| Event::Audited { roll, volume, claim, hash, outcome };
                self.runtime.spawn(errands::audit(engine, of, volume, (hash, bytes), groups, done));
            }
            Effect::FetchCatalog { hash, from } => {
                self.runtime.spawn(errands::fetch_catalog(engine, hash, from));
            }
            Effect::DropCatalog(hash) => self.drop_catalog(hash),
            Effect::Alert(mass) => tracing::error!(
                files = mass.files,
                of = mass.of_files,
                "too much is to go at once: the brake holds, this node gives up nothing until its owner says so"
            ),
            Effect::Reread(volume) => {
                self.runtime.spawn(scrub::read_unconfirmed(engine, volume));
            }
            Effect::Forget(volume, hash) => self.forget(volume, hash),
            Effect::Unlink(volume, hash) => self.unlink(volume, hash),
        }
    }
}
