//! What a record can say: one type for each kind, in terms of the vocabulary.

use std::collections::BTreeSet;

use super::adoption::Adopt;
use super::node::NodeInfo;
use super::{BucketInfo, Hlc, Tombstone, Trash, VolumeFault};
use crate::id::{CodingId, Hash, NodeId, RecordId, RollId, ShootId, VolumeId};
use crate::vocabulary::{Media, Role, Rule, Site};

/// What a record says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// The authority founds the library.
    Founding(Founding),
    /// A node is let in.
    Admit(Admit),
    /// A studio node may admit vaults.
    Delegate(Delegate),
    /// A node tells its name and addresses.
    Node(Box<NodeInfo>),
    /// A node tells of one of its volumes.
    Volume(Box<VolumeInfo>),
    /// A batch of files was sealed.
    Roll(Box<Roll>),
    /// A roll was erasure-coded.
    Coding(Coding),
    /// Where the shards of a coding are wanted.
    Layout(Layout),
    /// What shards of a roll a volume holds, fsynced and verified.
    Holding(Holding),
    /// A node has asked another for proof of a holding.
    Audit(Audit),
    /// The protection asked for.
    Rule(RuleInfo),
    /// How long silent nodes and sites are expected back.
    Grace(Grace),
    /// A node was declared lost, or found again.
    Lost(Lost),
    /// How much its author knows.
    Head(Head),
    /// Files of a roll are deleted, or taken back.
    Trash(Trash),
    /// Nothing is left of these rolls, so their records may be forgotten.
    Tombstone(Tombstone),
    /// Every shard on a volume was verified.
    Scrubbed(Scrubbed),
    /// A node or a volume is to be emptied and leave.
    Retired(Retired),
    /// A node stands elsewhere while it is filled.
    Seeding(Seeding),
    /// The loss of a site was rehearsed.
    Drill(Drill),
    /// A node belongs to the library no more.
    Remove(Remove),
    /// Records of removed nodes are to stand.
    Adopt(Adopt),
    /// A roll that was packed anew stands in for another.
    Packed(Packed),
}

/// The library's public reading key, signed by the authority.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Founding {
    /// X25519 public key that roll keys are wrapped to.
    pub reading_public: [u8; 32],
}

/// Lets a node in, with its role, at its site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Admit {
    pub node: NodeId,
    pub role: Role,
    /// Where it stands.
    pub site: Site,
}

/// Lets a studio node admit vaults in the authority's place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delegate {
    pub node: NodeId,
}

/// A node's own words about one of its volumes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VolumeInfo {
    pub volume: VolumeId,
    /// On what kind of medium.
    pub media: Media,
    /// Bytes it offers in all.
    pub capacity: u64,
    /// Bytes of that still free.
    pub free: u64,
    /// Its own site while it travels; else its node's.
    pub site: Option<Site>,
    /// Identity of the drive or filesystem below it: two volumes with one identity fail together.
    pub device: String,
    /// Identity of the machine it hangs on: two sites with one identity burn together.
    pub host: String,
    /// Device and host identities are not to be compared (a demonstration on one machine).
    pub trust_declared: bool,
    /// When it was made, milliseconds since 1970; zero where that is not known.
    pub since: u64,
    /// Since when its node cannot find it, milliseconds since 1970; zero while it is there.
    pub absent: u64,
    /// Shards of so many bytes or more find no room on it, whatever is free; zero while none was turned away.
    pub refuses: u64,
    /// Of what one vault took in and no studio accepted, so many bytes come to it; zero where it says nothing of that.
    pub inbox: u64,
    /// Bytes on it that are not asked for there any more, and stay until its owner agrees.
    pub waits: u64,
    /// It came from another computer, and may hold work that the library does not know.
    pub has_strays: bool,
    /// On a vault: changes whenever the set of those unknown rolls does. Zero if unknown.
    pub strays_mark: u64,
    /// It only carries shards to this site.
    pub carried_to: Option<Site>,
    /// Set if it is a storage bucket.
    pub bucket: Option<BucketInfo>,
    pub fault: Option<VolumeFault>,
    /// While it is absent: a time at which this node still had it, milliseconds since 1970. Zero if unknown.
    pub last_seen: u64,
    /// Other volumes of the library that its node has found on the same file system.
    pub same_drive_as: BTreeSet<VolumeId>,
    /// The volume is on a share whose server is not on its node's local network, and the owner has not said where that server is.
    pub has_distant_server: bool,
}

impl From<NodeInfo> for Body {
    fn from(info: NodeInfo) -> Self {
        Self::Node(Box::new(info))
    }
}

impl From<VolumeInfo> for Body {
    fn from(info: VolumeInfo) -> Self {
        Self::Volume(Box::new(info))
    }
}

impl From<Roll> for Body {
    fn from(roll: Roll) -> Self {
        Self::Roll(Box::new(roll))
    }
}

/// An immutable batch of sealed files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Roll {
    pub roll: RollId,
    /// The shoot it belongs to.
    pub shoot: ShootId,
    /// The shoot's name, sealed to the library.
    pub shoot_name: Vec<u8>,
    /// Every roll its catalog refers to.
    pub references: BTreeSet<RollId>,
    /// Plain length of the data part of its stream.
    pub data_bytes: u64,
    /// Plain length of the catalog part.
    pub catalog_bytes: u64,
    /// BLAKE3 of the sealed stream.
    pub sealed_hash: Hash,
    /// The roll key, wrapped to the library.
    pub wrapped_key: [u8; 80],
    /// BLAKE3 of the catalog blob.
    pub catalog_hash: Hash,
    /// Files its catalog names.
    pub files: u64,
    /// Their lengths, summed and rounded up as the parts are; exact where an earlier version said it.
    pub bytes: u64,
    /// The roll that it was packed anew from.
    pub replaces: Option<Replaced>,
    /// The small rolls whose files it carries on, sorted.
    pub joins: Vec<RollId>,
    /// Zero for cards and edits. Of earlier work the higher ones are newer; it is no date.
    pub archive_rank: u32,
}

/// The roll that another was packed anew from. What is not left out is carried on, in its order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Replaced {
    pub roll: RollId,
    /// Places in its catalog whose files were deleted.
    pub left_out: BTreeSet<u32>,
}

/// One way in which a roll is erasure-coded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Coding {
    pub roll: RollId,
    pub coding: CodingId,
    /// Shards needed.
    pub k: u8,
    /// Bytes of a unit.
    pub unit: u32,
    /// Bytes of each shard.
    pub shard_bytes: u64,
    /// BLAKE3 of each shard, by index.
    pub shards: Vec<Hash>,
}

/// A wish: which volume is to hold which shard of a coding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    pub roll: RollId,
    pub coding: CodingId,
    /// The volume for each index.
    pub volumes: Vec<VolumeId>,
    /// It was said to relieve a volume that is nearly full.
    pub levels: bool,
}

/// A signed statement: this volume holds these shards of this roll, fsynced and verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holding {
    pub roll: RollId,
    pub volume: VolumeId,
    /// Indexes by coding, sorted. No map: there is mostly one, and every node keeps all holdings in memory.
    pub held: Vec<(CodingId, BTreeSet<u8>)>,
}

/// What came of asking for proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Audit {
    /// Of a shard of which roll.
    pub roll: RollId,
    pub volume: VolumeId,
    /// The very claim that was put to the proof: a later claim asks for a proof of its own.
    pub holding: RecordId,
    /// Whether the proof held.
    pub passed: bool,
}

/// The rule of the library, or of one shoot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleInfo {
    /// One shoot, or all that have no rule of their own.
    pub shoot: Option<ShootId>,
    pub rule: Rule,
}

/// How long nodes that do not answer are expected back, for all verdicts in the library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Grace {
    /// While others of its site answer, milliseconds.
    pub node: u64,
    /// While nobody of its site does, milliseconds.
    pub site: u64,
}

impl Grace {
    /// Such a record is the rule of a shoot that does not exist: versions that know nothing of it keep it and pass it on.
    pub const SHOOT: ShootId = ShootId(*b"safelight grace!");
}

impl Default for Grace {
    fn default() -> Self {
        const HOUR: u64 = 3_600_000;
        Self { node: 24 * HOUR, site: 14 * 24 * HOUR }
    }
}

/// Whether a node is given up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lost {
    pub node: NodeId,
    /// Given up, or back.
    pub lost: bool,
}

/// A node's measure of its own manifest, so that another can tell how fresh a picture is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Head {
    /// Records it holds.
    pub records: u64,
    /// Order-free fingerprint of their ids.
    pub fingerprint: [u8; 32],
    /// The [`FORMAT`](crate::limit::FORMAT) of its author; 0 before version 0.4.0.
    pub format: u32,
}

/// Whether a roll that was packed anew has its turn: it shows what it carries on of the roll that it replaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Packed {
    pub roll: RollId,
    /// It has; else it is given up, for others carry on what it does.
    pub stands: bool,
}

/// Every shard on a volume was read and verified by its node; the record's time says when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scrubbed {
    pub volume: VolumeId,
    /// Shards that were read.
    pub shards: u64,
    /// Shards that were bad, and moved aside.
    pub bad: u64,
}

/// A node or a volume that is to be emptied and leave, or stays after all.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Retired {
    pub what: Leaver,
    /// It leaves, or it stays.
    pub retired: bool,
}

/// What can leave.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Leaver {
    /// A node with all its volumes.
    Node(NodeId),
    Volume(VolumeId),
}

/// Where a node stands while it is filled, before it moves to its own site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Seeding {
    pub node: NodeId,
    /// Where; nothing once it has moved.
    pub at: Option<Site>,
    /// The owner's explanation for its meetings with computers of other sites.
    pub explanation: Option<Explanation>,
}

impl Seeding {
    /// States that `node` is filled at `site`, or with `None` that it has arrived at its own.
    pub fn new(node: NodeId, site: Option<Site>) -> Self {
        Self { node, at: site, explanation: None }
    }
}

/// Why a computer shares a local network with computers of other sites.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Explanation {
    /// The node is used at several sites.
    Travels,
    /// The network is a VPN, and says nothing about where it is.
    Vpn,
}

/// A rehearsed recovery: files were rebuilt without the shards of a site; the record's time says when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drill {
    /// The site whose shards were not touched.
    pub without: Site,
    /// Every file was rebuilt and identical, and no shard that was met on the way was bad.
    pub passed: bool,
    /// Every file that stood was to be rebuilt; else a sample of them.
    pub all: bool,
    /// Files that were to be rebuilt.
    pub files: u64,
    /// Files that stood.
    pub of_files: u64,
    /// Bytes of the files that were rebuilt and identical, rounded up in the same way.
    pub bytes: u64,
    /// Files that were not, and bad shards that were met.
    pub failed: u64,
    /// Rolls that stood.
    pub rolls: u64,
    /// When the latest of these rolls was said: what came later is not covered.
    pub newest: Hlc,
}

/// Ends a node's membership for good: its key never returns, and nothing it says counts but what was adopted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remove {
    pub node: NodeId,
}
