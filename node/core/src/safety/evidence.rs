//! The facts that the records do not hold. No type here implements `Default`: a new field has to be filled in wherever evidence is
//! gathered, so it cannot be forgotten and pass as safe.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, RollId, ShootId, VolumeId};
use safelight_proto::record::VolumeInfo;
use safelight_proto::vocabulary::Rule;

use super::concern::{Cause, Concern, Severity};
use crate::node::{Finding, Node, VisibleDrives};
use crate::place::RollView;

/// Everything that an assessment of the library rests on, besides the node's records.
#[derive(Debug)]
pub struct Evidence<'a> {
    pub computer: &'a Computer,
    /// The drives that the shoots' [`Shards`] were evaluated with.
    pub drives: &'a VisibleDrives,
    /// All shoots of the library.
    pub shoots: Vec<Shoot<'a>>,
}

/// The state of this computer outside the core.
#[derive(Debug, Clone)]
pub struct Computer {
    pub health: Health,
    pub has_unreadable_settings: bool,
    /// Files that were handed to this computer and are not in the library.
    pub backlog: Unstored,
    /// A folder has new or changed files that are too recent for the backlog.
    pub has_new_files: bool,
    /// Files that were received from phones and browsers and are not in the library.
    pub uploads: Unstored,
    /// The working folder and the watched folders.
    pub folders: Vec<Folder>,
    /// The ransomware alarm of a folder is waiting for an answer.
    pub has_damaged_folder: bool,
    pub history: History,
    /// Drives that came from another computer, and were not searched for unknown work yet.
    pub unread_drives: BTreeSet<VolumeId>,
    /// Bytes of unknown work in the buckets that this computer hosts, by their nodes. These figures are newer than the records.
    pub unknown_bucket_bytes: BTreeMap<NodeId, u64>,
    /// See [`Cause::OrphanedBucket`]. The records of such a bucket are void, so only the studio that removed its host knows of it.
    pub has_orphaned_bucket: bool,
    pub guests: Vec<Guest>,
    /// This computer is leaving, and holds the backup of a library that is not among its guests.
    pub has_unlisted_guest: bool,
    /// The external drives of this studio's leaving volumes. Another computer may have used them, too.
    pub shared_drives: BTreeMap<VolumeId, SharedDrive>,
    /// The owner has handed this computer over to another, which fetches its folders and says when it may be wiped.
    pub is_handed_over: bool,
}

impl Computer {
    /// A node that only holds shards: a guest's vault, or a machine in a simulation.
    pub fn with_shards_only(health: Health) -> Self {
        let nothing = Unstored { files: 0, under_way: 0 };
        Self {
            health,
            has_unreadable_settings: false,
            backlog: nothing,
            has_new_files: false,
            uploads: nothing,
            folders: Vec::new(),
            has_damaged_folder: false,
            history: History {
                is_unwritable: false,
                has_unwritten_changes: false,
                recent_pages: BTreeSet::new(),
                overdue_before_ms: 0,
            },
            unread_drives: BTreeSet::new(),
            unknown_bucket_bytes: BTreeMap::new(),
            has_orphaned_bucket: false,
            guests: Vec::new(),
            has_unlisted_guest: false,
            shared_drives: BTreeMap::new(),
            is_handed_over: false,
        }
    }
}

/// Whether this computer's own knowledge can be trusted. Every assessment and every clearance depends on it.
#[derive(Debug, Clone, Copy)]
pub struct Health {
    pub has_stopped_worker: bool,
    /// The disk with the data folder has no room for new records.
    pub cannot_write: bool,
}

impl Health {
    pub(super) fn concerns(self, node: &Node) -> impl Iterator<Item = Concern> {
        // A library without any roll makes no claim that news could refute.
        let is_behind = node.is_behind() && node.manifest().rolls().next().is_some();
        let concerns = [
            self.has_stopped_worker.then_some(Cause::StoppedWorker.is(Severity::AtRisk)),
            self.cannot_write.then_some(Cause::CannotWrite.is(Severity::CatchingUp)),
            is_behind.then_some(Cause::Behind.is(Severity::CatchingUp)),
        ];
        concerns.into_iter().flatten()
    }
}

/// Files that are not in the library.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unstored {
    pub files: u64,
    /// So many of them will be stored without the owner's help.
    pub under_way: u64,
}

impl Unstored {
    /// `None` if there are no such files.
    pub fn severity(self) -> Option<Severity> {
        (self.files > 0).then(|| Severity::unless_temporary(self.files <= self.under_way))
    }
}

/// This computer's part of the journal.
#[derive(Debug, Clone)]
pub struct History {
    /// The last attempt to write it failed.
    pub is_unwritable: bool,
    pub has_unwritten_changes: bool,
    /// The rolls with the latest snapshots of this computer's folders.
    pub recent_pages: BTreeSet<RollId>,
    /// Any page from before this time should have reached the other places by now.
    pub overdue_before_ms: u64,
}

/// The drive that a folder lies on.
#[derive(Debug, Clone)]
pub struct Location {
    /// As in [`VolumeView::domain`](crate::place::VolumeView::domain).
    pub device: String,
    /// This computer's volumes on the same mounted file system.
    pub volumes: BTreeSet<VolumeId>,
    /// The volumes of any computer that were found on the drive when it was last searched.
    pub found_volumes: BTreeSet<VolumeId>,
    /// The drive also holds Safelight's data folder, so it is erased only when the whole computer is wiped.
    pub is_system_drive: bool,
}

impl Location {
    /// The records of this computer's volumes that were on this drive, and are not found now.
    pub fn absent_volumes<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = &'a VolumeInfo> {
        let own = node.manifest().each_volume().filter(|(host, _)| *host == node.id()).map(|(_, info)| info);
        own.filter(|info| {
            info.absent != 0 && (info.device == self.device || self.volumes.contains(&info.volume))
        })
    }
}

/// A working or watched folder.
#[derive(Debug, Clone)]
pub struct Folder {
    pub location: Location,
    pub state: FolderState,
    /// Time since all of its originals were last read and verified.
    pub unchecked_ms: u64,
    pub has_unstored_work: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FolderState {
    Present,
    /// Its drive is known, and is not mounted.
    Unplugged {
        last_seen_ms: u64,
    },
    /// Deleted, moved, or on a drive that was replaced.
    Gone,
}

/// The contents of a drive that this computer does not look after.
#[derive(Debug, Clone)]
pub struct SharedDrive {
    /// The volumes on it, of any computer or library, except those of this computer's guests.
    pub volumes: BTreeSet<VolumeId>,
    /// There are files outside of all volumes and protected folders, or the drive could not be listed.
    pub has_other_files: bool,
    /// Some of those are in this computer's backlog, such as a folder that only another studio protects.
    pub has_backlog: bool,
}

/// Another library that this computer keeps shards for.
#[derive(Debug, Clone)]
pub struct Guest {
    pub location: Location,
    /// True unless the guest is known to do without these shards.
    pub is_needed: bool,
}

#[derive(Debug)]
pub struct Shoot<'a> {
    pub ids: &'a BTreeSet<ShootId>,
    pub rule: Rule,
    pub shards: &'a Shards,
    /// One entry for each folder with files of this shoot. Empty unless the rule counts originals.
    pub originals: Vec<Originals>,
}

/// The evaluation of one shoot's shards. It is costly, so callers cache it until the shoot's records or the drives change.
#[derive(Debug, Clone)]
pub struct Shards {
    pub(super) finding: Finding,
    /// The volumes whose shards of the shoot count.
    pub(super) holders: BTreeSet<VolumeId>,
}

impl Shards {
    /// Evaluates `rolls`: those of the shoot, and all that they refer to. The shoot's `name` only appears in sentences.
    pub fn evaluate(
        node: &Node,
        drives: &VisibleDrives,
        rule: &Rule,
        name: Option<&str>,
        rolls: &[RollView],
    ) -> Self {
        let holdings = rolls.iter().flat_map(|roll| &roll.codings).flat_map(|coding| &coding.holdings);
        Self {
            finding: node.find(drives, rule, name, rolls),
            holders: holdings.map(|holding| holding.volume).collect(),
        }
    }

    pub fn finding(&self) -> &Finding {
        &self.finding
    }
}

/// One shoot's files in one folder.
#[derive(Debug, Clone, Copy)]
pub struct Originals {
    /// Position in [`Computer::folders`].
    pub folder: usize,
    pub files: u64,
    pub missing: u64,
    pub has_damaged: bool,
    pub has_unreadable: bool,
}

/// The result of asking every connected computer to look for its shard files.
#[derive(Debug, Clone)]
pub struct DriveCheck {
    /// The computers that did not confirm their drives.
    pub unconfirmed: BTreeSet<NodeId>,
    /// The subset that refused, so that waiting does not help.
    pub unable: BTreeSet<NodeId>,
}
