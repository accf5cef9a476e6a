//! Puts the library's concerns, and its reliance on silent members, into words.

use safelight_common::notice::public;
use safelight_common::units::{counted, rfc3339};
use safelight_common::{Notice, Step, Verdict, notice};
use safelight_core::node::Node;
use safelight_core::safety::{Assessment, Cause, Concern, Reliance, Severity, Silent};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::evidence::Gathered;
use super::local::Local;
use super::volumes::drive_name;
use super::{buckets, elsewhere, members, transfers, warnings};

pub const SHOOTS: &str = "shoots";
pub const BACKLOG: &str = "not-backed-up";
pub const BACKLOG_ELSEWHERE: &str = "not-backed-up-elsewhere";
pub const UPLOADS: &str = "uploads";
pub const UNREADABLE: &str = "unreadable";
pub const WORK_IN_BUCKET: &str = "work-in-bucket";
pub const WORK_ON_CARRIER: &str = "work-on-carried-drive";
pub const CUT_OFF_VAULT: &str = "cut-off-vault";

/// One reason why the library is not safe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConcernDoc {
    /// A code for programs. Later versions may add more.
    pub cause: String,
    /// The verdict that this concern alone would give.
    pub verdict: Verdict,
    /// The cause as a clause for a headline. The details and the remedy are in the shoots, `not_backed_up` or `warnings`.
    pub summary: String,
}

impl ConcernDoc {
    /// Whether it is about files that were handed to a computer and are not in the library.
    pub fn is_backlog(&self) -> bool {
        [BACKLOG, BACKLOG_ELSEWHERE].contains(&self.cause.as_str())
    }
}

/// A silent computer or an unplugged drive without which some safe shoot would not be safe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RelianceDoc {
    pub kind: RelianceKind,
    /// The name of the computer or drive, or the path of the folder.
    pub name: String,
    /// When it stops counting if it stays silent: RFC 3339, UTC.
    pub until: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum RelianceKind {
    /// A computer or a bucket.
    Node,
    Volume,
    /// The drive with the originals in a folder.
    Folder,
}

/// The concerns that lower the verdict, the worst first.
pub fn documents(assessment: &Assessment) -> Vec<ConcernDoc> {
    let lowering = assessment.concerns().iter().filter(|concern| concern.severity > Severity::Minor);
    let mut all: Vec<ConcernDoc> = lowering.map(document).collect();
    all.dedup();
    all
}

fn document(concern: &Concern) -> ConcernDoc {
    let (cause, summary) = match concern.cause {
        Cause::Shards | Cause::Originals(_) => (SHOOTS, "some shoots do not have enough backups"),
        Cause::Backlog => (BACKLOG, "some files are not backed up"),
        Cause::NewFiles => ("new-files", "new files in your folders are being backed up"),
        Cause::BacklogElsewhere(_) => {
            (BACKLOG_ELSEWHERE, "another computer has files that are not backed up")
        }
        Cause::Uploads => (UPLOADS, "files from a phone or browser are not stored yet"),
        Cause::DamagedFolder => (BACKLOG, "photos in one of your folders look damaged"),
        Cause::UnreadableSettings => {
            (UNREADABLE, "this computer cannot read some of its settings or history")
        }
        Cause::UnknownWorkInBucket(_) => {
            (WORK_IN_BUCKET, "a bucket holds work that your library does not have")
        }
        Cause::UnreadBucket(_) | Cause::OrphanedBucket => (
            "bucket-unread",
            "a bucket that no computer manages may hold work that your library does not have",
        ),
        Cause::UnknownWorkOnCarrier(_) => {
            (WORK_ON_CARRIER, "a carried drive holds work that your library does not have")
        }
        Cause::CutOffVault(_) => {
            (CUT_OFF_VAULT, "a removed computer may hold work that your library does not have")
        }
        Cause::StoppedWorker => ("worker-stopped", "part of Safelight has stopped and needs a restart"),
        Cause::CannotWrite => ("home-full", "the disk with Safelight's data folder is full"),
        Cause::Behind | Cause::ListsMissing => {
            ("syncing", "this computer is still getting the latest changes from your other computers")
        }
        Cause::UnreadDrive(_) => ("drive-unread", "a drive is still being checked"),
        Cause::HistoryUnderWay => {
            ("history-under-way", "the latest changes in your folders are still being backed up")
        }
        Cause::HistoryUnwritable | Cause::HistoryBelowRule => {
            ("history-at-risk", "the latest changes in your folders are not fully backed up")
        }
        // Only actions have these causes, and their commands explain them.
        Cause::NothingStored
        | Cause::CardIncomplete
        | Cause::DamagedFiles(_)
        | Cause::DeletedFiles(_)
        | Cause::NoRecentAnswer
        | Cause::OnLeavingDrive
        | Cause::DrivesUnchecked
        | Cause::DrivesUnconfirmed
        | Cause::OriginalsUnchecked(_)
        | Cause::OriginalsAbsent
        | Cause::OriginalsAreACopy
        | Cause::NotRetired
        | Cause::ShardsNeeded(_)
        | Cause::StandsInForOriginals(_)
        | Cause::HoldsOriginals { .. }
        | Cause::HoldsUnstoredWork { .. }
        | Cause::HoldsBacklog(_)
        | Cause::HoldsGuest { .. }
        | Cause::HoldsOtherVolume { .. }
        | Cause::MayHoldOtherVolume { .. }
        | Cause::MayHoldWorkOf { .. }
        | Cause::InventoryUnknown { .. }
        | Cause::LeaverUnconfirmed
        | Cause::ProtectsOriginals { .. }
        | Cause::HostsGuests
        | Cause::FoldersNotMoved
        | Cause::ChangesNotMoved => ("other", "something needs your attention"),
    };
    ConcernDoc { cause: cause.into(), verdict: concern.verdict().into(), summary: summary.into() }
}

/// The remedies of the concerns, the worst first. Shoots, the backlog, buckets, uploads, workers and the data folder's disk have
/// theirs in their own parts of the document.
pub fn remedies(node: &Node, gathered: &Gathered, assessment: &Assessment) -> Vec<Notice> {
    let mut all = Vec::new();
    for concern in assessment.concerns() {
        match concern.cause {
            Cause::UnreadableSettings => all.extend(warnings::unreadable(&gathered.unreadable)),
            Cause::DamagedFolder => all.extend(gathered.alarms.iter().map(|alarm| alarm.advice())),
            Cause::BacklogElsewhere(studio) => all.push(elsewhere::backlog_of(node, &studio).warning()),
            Cause::UnknownWorkOnCarrier(volume) => all.push(transfers::unknown_cargo(node, &volume)),
            Cause::UnreadBucket(volume) => all.extend(buckets::unread(node, &volume)),
            Cause::OrphanedBucket => all.extend(gathered.orphaned_buckets.iter().cloned()),
            Cause::CutOffVault(vault) => all.push(members::cut_off(node, &vault)),
            Cause::UnreadDrive(volume) => all.extend(gathered.unread_drives.get(&volume).map(|path| {
                notice!(
                    "drive-unread",
                    "{} is still being checked for work that your library does not know",
                    public(&path.display())
                )
            })),
            Cause::ListsMissing => all.push(notice!(
                "lists-missing",
                "{} not reached this computer yet. Keep your other computers on",
                public(&counted(node.missing_catalogs() as u64, "list of files has", "lists of files have"))
            )),
            Cause::HistoryUnwritable => all.extend(gathered.history_problem.iter().map(|why| {
                notice!(
                    "history-unwritten",
                    "The layout of your folders is not being backed up. The error is: {}",
                    why
                )
            })),
            Cause::HistoryUnderWay => all.push(notice!(
                "journal-catching-up",
                "Your latest folder changes are still being backed up. The photos themselves are safe"
            )),
            Cause::HistoryBelowRule => all.push(notice!(
                "journal-at-risk",
                "Your latest folder changes are not fully backed up. The photos themselves are safe. To see \
                 which drives are full or unplugged: {}",
                Step::Volumes
            )),
            _ => {}
        }
    }
    all
}

pub fn reliance(
    node: &Node,
    local: &Local,
    gathered: &Gathered,
    assessment: &Assessment,
) -> Vec<RelianceDoc> {
    let mut all = Vec::new();
    for Reliance { on, until_ms } in assessment.reliance() {
        let (kind, name) = match on {
            Silent::Computer(id) => (RelianceKind::Node, node.name_of(id)),
            // A bucket cannot be plugged in.
            Silent::Drive(id) if node.bucket(id).is_some() => (RelianceKind::Node, node.drive_name(id)),
            Silent::Drive(id) => (RelianceKind::Volume, drive_name(node, local, id)),
            Silent::Folder(folder) => {
                (RelianceKind::Folder, gathered.folders.paths[*folder].display().to_string())
            }
        };
        all.push(RelianceDoc { kind, name, until: rfc3339(*until_ms) });
    }
    all
}
