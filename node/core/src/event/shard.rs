//! Shards as core and shell speak of them.

use safelight_proto::id::{CodingId, Hash, NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Coding, Layout};
use safelight_proto::vocabulary::Urgency;

/// One shard on one volume of this node, as the ledger has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shard {
    /// BLAKE3 of the file.
    pub hash: Hash,
    /// Its length in bytes.
    pub bytes: u64,
    pub roll: RollId,
    pub coding: CodingId,
    /// Its index in the coding.
    pub index: u8,
    /// Kept here only until its destination volume has it. The core decides that when it is stored.
    pub staged: bool,
}

/// A shard that the layout wants on a volume of this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Want {
    pub roll: RollId,
    pub coding: CodingId,
    pub index: u8,
    pub volume: VolumeId,
}

/// A shard to be brought here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pull {
    pub want: Want,
    pub hash: Hash,
    /// Its length.
    pub bytes: u64,
    /// May be this node itself: another of its volumes has it.
    pub from: NodeId,
    /// The roll is in danger: it does not wait for anybody's hours.
    pub urgent: bool,
    pub urgency: Urgency,
    /// The holder is to refuse while it sends the same roll to one of these.
    pub feeders: Vec<NodeId>,
}

/// What it costs a node to read from a volume, the cheapest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Distance {
    /// On the same computer.
    Here,
    /// At the same site.
    Site,
    /// At another site, which has no studio.
    Vault,
    /// At another site, whose line is needed for cards.
    Studio,
    /// Downloads are paid for.
    Bucket,
}

impl Distance {
    /// Whether the bytes cross the internet.
    pub fn is_far(self) -> bool {
        self > Self::Site
    }
}

/// Shards to be made out of others of the same roll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remake {
    pub roll: RollId,
    /// The coding they are of: one that there is, or a new one.
    pub coding: CodingId,
    /// Shards of it that rebuild the roll.
    pub k: u8,
    /// Bytes of a unit; zero for a new coding, whose maker chooses.
    pub unit: u32,
    /// The hashes of the shards that the coding has already, by index: what is made again must have the same.
    pub known: Vec<Hash>,
    /// Which to make, and the volumes they are meant for.
    pub make: Vec<(u8, VolumeId)>,
    /// The roll's layout from then on.
    pub layout: Vec<VolumeId>,
    /// The roll is in danger: it does not wait for anybody's hours.
    pub urgent: bool,
    /// Set where they are made in place of being pulled: nothing is read from farther away.
    pub within: Option<Distance>,
}

/// The result of a [`Remake`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Made {
    /// See [`Remake::new_layout`].
    pub bodies: Vec<Body>,
    /// The new shards, where they lie durably.
    pub shards: Vec<(VolumeId, Shard)>,
}

impl Remake {
    /// More shards of a coding that there is, or the same again.
    pub(crate) fn of(coding: &Coding, mut make: Vec<(u8, VolumeId)>, layout: Vec<VolumeId>) -> Self {
        let Coding { roll, coding, k, unit, shards: known, .. } = coding.clone();
        make.sort_unstable();
        Self { roll, coding, k, unit, known, make, layout, urgent: false, within: None }
    }

    /// Whether it is of use without room for any shard: their hashes are new, and with these any node can make them.
    pub fn lists_new_shards(&self) -> bool {
        self.layout.len() > self.known.len()
    }

    /// The coding record with the hashes of all `shards`, if some of them are new.
    ///
    /// The shell commits this record before it makes any shard durable. After a crash in between, a listed shard is found and
    /// adopted. An unlisted one could never be read, although it may be among the last of its roll.
    pub fn new_coding(&self, unit: u32, shard_bytes: u64, shards: Vec<Hash>) -> Option<Body> {
        let Self { roll, coding, k, .. } = *self;
        let has_new = shards.len() > self.known.len();
        has_new.then_some(Body::Coding(Coding { roll, coding, k, unit, shard_bytes, shards }))
    }

    /// The layout record that places the new shards. The shell reports it with them, once they are durable.
    pub fn new_layout(&self) -> Option<Body> {
        let Self { roll, coding, .. } = *self;
        self.lists_new_shards()
            .then(|| Body::Layout(Layout { roll, coding, volumes: self.layout.clone(), levels: false }))
    }
}
