//! Local state that is persisted beside the records.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::vocabulary::Rule;

/// Persisted retention state: quarantines, promises, the brake, and when peers last answered.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Memory {
    /// How long it has run, in all its life, milliseconds. Time off is not in it.
    pub running: u64,
    /// The rolls that may go, by how long it had run when it first saw them so.
    pub dead: BTreeMap<RollId, u64>,
    /// The rolls that show some of their files and not all, each with a mark of what it shows, and by how long the node had
    /// run when it first saw that so. Kept on studios.
    pub sparse: BTreeMap<RollId, (Hash, u64)>,
    pub brake: Brake,
    /// The rolls that would survive less without what is surplus of them here, by how long it had run when that was first so.
    pub weakened: BTreeMap<RollId, u64>,
    /// Recently weakened rules of shoots or the library, each with the running time at which it ended.
    pub former_rules: BTreeMap<Option<ShootId>, (Rule, u64)>,
    /// Shards that no layout wants where they lie, by how long it had run when that was first so. One that is in no
    /// ledger was given up, and its file may still be there after a crash.
    pub surplus: BTreeMap<(VolumeId, Hash), u64>,
    /// Shards that it has promised to keep, and until which running time.
    pub promised: BTreeMap<(VolumeId, Hash), u64>,
    /// The members, by how long it had run when it first heard of each.
    pub met: BTreeMap<NodeId, u64>,
    /// The members that have ever answered it.
    pub heard: BTreeMap<NodeId, Heard>,
}

/// When a member last answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Heard {
    /// How long this node had run then, milliseconds.
    pub running: u64,
    /// By this node's clock, milliseconds since 1970.
    pub wall: u64,
    /// The member was connected when this was written.
    pub near: bool,
}

/// The brake of one node: against a mistake or a thief who gets rid of everything.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Brake {
    /// Why it holds, when it does.
    pub held: Option<MassDeletion>,
    /// The running time of the last release: the owner has approved all earlier deletions.
    pub released: u64,
}

/// Size of the recently deleted or weakened rolls, against the size of the library.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MassDeletion {
    /// Files of these rolls.
    pub files: u64,
    pub bytes: u64,
    /// Files of the library before.
    pub of_files: u64,
    pub of_bytes: u64,
}

/// The owner's decisions on the records of a node that is removed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Confirmed {
    /// Nodes that it had let in or removed, and that do not belong to the library. All others do.
    pub strangers: BTreeSet<NodeId>,
    /// Keeps its deletions. Otherwise they are undone, as far as the data is still there.
    pub deletions: bool,
}

/// How much of a roll is dead: of the bytes that files of its own catalog take in its own stream those of files that it
/// does not show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Measure {
    /// Identifies the set of files that the roll showed when it was measured.
    pub mark: Hash,
    /// Dead bytes.
    pub dead: u64,
    /// All bytes.
    pub of: u64,
}
