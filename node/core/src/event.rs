//! The interface between core and shell: events in, writes and effects out.
//!
//! Photo bytes never travel in here. The core says which shard goes where; the shell streams it.

mod invite;
mod memory;
mod shard;

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use safelight_proto::id::{Hash, NodeId, RecordId, RollId, ShootId, VolumeId};
use safelight_proto::invite::ShortCode;
use safelight_proto::message::{JoinReply, JoinRequest, Request, Response};
use safelight_proto::record::Body;
use safelight_proto::vocabulary::{Role, Rule};

pub use self::invite::{Authority, Ending, InviteState, Newcomer, StudioConsent};
pub use self::memory::{Brake, Confirmed, Heard, MassDeletion, Measure, Memory};
pub use self::shard::{Distance, Made, Pull, Remake, Shard, Want};
use crate::settings::Settings;

/// Identifies an inbound message that awaits an answer: a peer's request, a gossip message, a join.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub u64);

/// Identifies an outbound request, to match its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Question(pub u64);

/// An input from the shell to the core.
#[derive(Debug)]
pub enum Event {
    /// Some time has passed: four times a second, and every few seconds while the node is idle.
    Tick,
    /// The node is about to stop in order.
    Stopping,
    /// The owner's settings, at the start and when they change.
    Configure(Settings),
    /// A member is within reach.
    Connected(NodeId),
    /// A member is no longer within reach.
    Disconnected(NodeId),
    /// A member disconnected after `silent_ms` without any traffic. It may have been dead for that long.
    TimedOut { peer: NodeId, silent_ms: u64 },
    /// A connected member is on this node's local network, as link-local discovery shows, or is no longer.
    /// [`Event::Disconnected`] implies the latter.
    Neighbour { peer: NodeId, present: bool },
    /// A member asks: [`Request::Reconcile`] or [`Request::Push`]. The shell answers the others from its store.
    Asked { from: NodeId, request: Request, token: Token },
    /// A member answered one of our requests; an error says why it did not.
    Answered { from: NodeId, question: Question, answer: Result<Response, String> },
    /// A record came by gossip.
    Gossip { bytes: Vec<u8>, token: Token },
    /// Records that came outside an exchange: from a bucket, or from a member that takes this node for a stranger.
    Told(Vec<Vec<u8>>),
    /// A stranger wants to join.
    Join {
        /// The peer, as authenticated by the connection.
        from: NodeId,
        request: JoinRequest,
        token: Token,
    },
    /// The node itself, or its owner, says something.
    Say(Vec<Body>),
    /// The owner says something with the authority key.
    SayAs(Box<SigningKey>, Vec<Body>),
    /// The owner ends a node's membership: of a vault by this node's own word, of a studio by the authority's.
    Remove {
        node: NodeId,
        authority: Option<Box<SigningKey>>,
        /// The owner's decisions on the records of that node.
        confirmed: Confirmed,
    },
    /// This node takes over from `former`, its own old key, as signed by the authority.
    Succeed { former: NodeId, authority: Box<SigningKey> },
    /// The owner invites; the key is BLAKE3 of the secret.
    Invite(Hash, InviteState),
    /// The owner sees the short code of this newcomer on its screen: it may come in.
    Confirmed {
        /// BLAKE3 of the invite's secret.
        invite: Hash,
        /// The newcomer that the owner was asked about.
        newcomer: NodeId,
    },
    /// The owner was read a short code: the newcomer that shows it may come in. If none does, those that wait are refused.
    ReadOut(ShortCode),
    /// The owner ends a studio's invite that was not used.
    EndInvite(Hash, Ending),
    /// An ingest put shards on volumes, durably, and has this to say about them.
    Stored {
        /// Roll, coding and layout.
        bodies: Vec<Body>,
        /// The new shards. Only bytes that are fsynced and were read back.
        shards: Vec<(VolumeId, Shard)>,
        /// The catalog blob is kept too.
        catalog: Hash,
    },
    /// How much of a roll is dead: the core does not open catalogs.
    Measured(RollId, Measure),
    /// This node's ingest recorded these rolls with the beginning of a file that never got whole. They are deleted, and their room
    /// here is freed at once: the next try needs it.
    Abandoned(Vec<RollId>),
    /// The journal gives these shoots other names than their rolls do.
    Renamed(Vec<(ShootId, String)>),
    /// Shards that an added volume brought along: durable, and each read and found to be what its hash says.
    Brought(Vec<(VolumeId, Shard)>),
    /// A [`Effect::Pull`] came to its end; the shard is durable, or why not.
    Pulled { want: Want, outcome: Result<(), PullError> },
    /// An [`Effect::Remake`] came to its end: what is to be said of the new shards and where they lie, durably; or why
    /// there are none.
    Remade { roll: RollId, outcome: Result<Made, String> },
    /// The same for shards that were made in place of being pulled.
    Derived { roll: RollId, outcome: Result<Made, String> },
    /// An [`Effect::Audit`] came to its end: whether the proof held, or why there was none.
    Audited {
        roll: RollId,
        volume: VolumeId,
        /// Which claim was put to the proof: the holder may have made another meanwhile.
        claim: RecordId,
        /// Of which shard.
        hash: Hash,
        /// Whether it held; an error when the holder could not be asked.
        outcome: Result<bool, String>,
    },
    /// A catalog fetch ended; `kept` tells whether the blob is durable here.
    Catalog { hash: Hash, kept: bool },
    /// A volume of this node is open, with what the ledger says it holds.
    VolumeOpened { volume: VolumeId, shards: Vec<Shard> },
    /// On a volume that was just opened are files that the ledger does not count: whole shards, parts of some, or damaged
    /// ones.
    Unrecorded { volume: VolumeId, hashes: Vec<Hash> },
    /// The owner has looked at what was deleted here, and means it.
    ReleaseBrake,
    /// A volume of this node is not available now. Nothing on it is given up.
    VolumeGone(VolumeId),
    /// The drive of a volume has died. Should it read again, what is on it is read through before it counts.
    VolumeDied {
        volume: VolumeId,
        /// Its shards, according to this node's store.
        shards: Vec<Shard>,
    },
    /// A shard was found bad or missing. What is left of it is moved aside once this is durable, if that can be.
    ShardBad { volume: VolumeId, hash: Hash },
    /// Shards could not be read, although their files are there and may be sound. They stop counting and are wanted again, but their
    /// files stay. Each counts again after [`Event::Brought`] or [`Event::Pulled`].
    ShardsUnreadable { volume: VolumeId, hashes: Vec<Hash> },
    /// A shard was read after [`Effect::Reread`], and is sound.
    ShardRead { volume: VolumeId, hash: Hash },
}

impl Remake {
    /// The event that tells how it went.
    pub fn ended(&self, outcome: Result<Made, String>) -> Event {
        match self.within {
            Some(_) => Event::Derived { roll: self.roll, outcome },
            None => Event::Remade { roll: self.roll, outcome },
        }
    }
}

/// Why a shard did not come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PullError {
    /// The source could not give it: another may.
    Source,
    /// This volume cannot take it (read-only, gone): later, perhaps.
    Volume,
    /// This volume has no room for it.
    Full,
    /// The source waits for its hours, or is paused.
    Closed,
    /// The source is sending the roll to one of the [`Pull::feeders`].
    FeederFirst,
    /// This node has ended the pull.
    Stopped,
}

/// A change to the store, which must be durable before any effect of the same step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Keep a record.
    PutRecord(RecordId, Arc<[u8]>),
    /// A record was superseded.
    DropRecord(RecordId),
    /// A shard lies on a volume.
    PutShard(VolumeId, Shard),
    /// A shard is given up: its file may go once this is durable.
    DropShard(VolumeId, Hash),
    /// The node has run so long, in all its life, milliseconds.
    Running(u64),
    /// Since which running time a roll may go; nothing when it may not any more.
    Dead(RollId, Option<u64>),
    /// The mark of a partly deleted roll, and the running time since which it holds; `None` removes it.
    Sparse(RollId, Option<(Hash, u64)>),
    /// How the brake stands.
    Brake(Brake),
    /// Since which running time a roll would survive less without what is surplus of it here; nothing when that is over.
    Weakened(RollId, Option<u64>),
    /// The rule that a shoot or the library had until this running time.
    FormerRule(Option<ShootId>, Rule, u64),
    /// Since which running time a shard is surplus; nothing when it is not any more.
    Surplus(VolumeId, Hash, Option<u64>),
    /// Until which running time a shard is promised to be kept; nothing when that is over.
    Promise(VolumeId, Hash, Option<u64>),
    /// At which running time a member was first heard of.
    Met(NodeId, u64),
    /// When a member last answered.
    Heard(NodeId, Heard),
    /// The library has a roll by this node that its store lacked, so the data folder was restored from a backup.
    Restored,
    /// An invite was given out or used.
    PutInvite {
        /// BLAKE3 of its secret.
        hash: Hash,
        /// The role that it grants.
        role: Role,
        /// End of its life, milliseconds since 1970.
        expires: u64,
        used_by: Option<NodeId>,
    },
}

/// Validation result for a gossip message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Judgement {
    /// Pass it on.
    Accept,
    /// Do not pass it on; nobody is to blame.
    Ignore,
    /// Its sender is to blame.
    Reject,
}

/// An action for the shell, to run once the step's writes are durable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    /// Answer a member's request.
    Reply(Token, Response),
    /// Drop the connection that this came on, with a reason.
    Drop(Token, String),
    /// Judge a gossip message.
    Judge(Token, Judgement),
    /// Answer a stranger.
    Welcome(Token, JoinReply),
    /// Tell the owner, who may want to do something about it.
    Tell(String),
    /// End this process, and tell the owner why: another that has its key was there first.
    End(String),
    /// Ask a member.
    Ask(NodeId, Question, Request),
    /// Send a member records that it lacks, from the store.
    Push(NodeId, Vec<RecordId>),
    /// Spread a record.
    Publish(Vec<u8>),
    /// The gate: these belong to the library; stay in touch with them at these addresses.
    Gate(BTreeMap<NodeId, Vec<String>>),
    /// A member is to be found at these addresses from now on.
    KeepInTouch(NodeId, Vec<String>),
    /// Bring a shard here.
    Pull(Pull),
    /// End a pull early, with [`PullError::Stopped`]. What has come stays.
    StopPull(Want),
    /// Make shards out of others.
    Remake(Remake),
    /// Ask a holder for a proof.
    Audit {
        of: NodeId,
        roll: RollId,
        volume: VolumeId,
        /// The claim that is put to the proof.
        claim: RecordId,
        /// Of which shard.
        hash: Hash,
        /// The shard's length.
        bytes: u64,
        /// Of which 16 KiB groups.
        groups: Vec<u64>,
    },
    /// Fetch a catalog blob from a peer.
    FetchCatalog { hash: Hash, from: NodeId },
    /// Remove the catalog blob of a roll that is gone for good.
    DropCatalog(Hash),
    /// Read the unconfirmed shards of a volume, until none is left.
    Reread(VolumeId),
    /// Remove a shard file that the ledger has given up, or what came of it.
    Unlink(VolumeId, Hash),
    /// Remove what came of a shard that is wanted there no longer, if it did not become whole.
    Forget(VolumeId, Hash),
    /// Tell the owner that the brake holds: too much is to go.
    Alert(MassDeletion),
}

/// Proof that the writes of a step were committed and fsynced: the key to its effects.
#[derive(Debug)]
pub struct Committed(());

impl Committed {
    /// Only a store says so, after its commit returned.
    pub fn after_fsync() -> Self {
        Self(())
    }
}

/// The result of an event: writes to commit, and effects to run afterwards.
#[derive(Debug, Default)]
#[must_use]
pub struct Step {
    pub(crate) writes: Vec<Write>,
    pub(crate) effects: Vec<Effect>,
}

impl Step {
    /// The writes to commit before any effect runs.
    pub fn writes(&self) -> &[Write] {
        &self.writes
    }

    /// Returns the effects, given proof that the writes are durable.
    pub fn release(self, _proof: Committed) -> Vec<Effect> {
        self.effects
    }
}
