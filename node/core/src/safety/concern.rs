//! Concerns, and the verdict that follows from them.

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::Rule;

use super::originals::OriginalsFault;
use crate::place;

/// The verdict that people see, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    Safe(Assessed),
    CatchingUp,
    AtRisk,
    Lost,
}

/// Proof that a verdict was derived from concerns. The field is private, so no other module can claim [`Verdict::Safe`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Assessed(());

impl Verdict {
    pub(super) fn of<'a>(concerns: impl IntoIterator<Item = &'a Concern>) -> Self {
        match concerns.into_iter().map(|concern| concern.severity).max() {
            None | Some(Severity::Minor) => Self::Safe(Assessed(())),
            Some(Severity::CatchingUp) => Self::CatchingUp,
            Some(Severity::AtRisk) => Self::AtRisk,
            Some(Severity::Lost) => Self::Lost,
        }
    }

    pub fn is_safe(self) -> bool {
        matches!(self, Self::Safe(_))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Leaves the verdict safe, but can block an action.
    Minor,
    /// Ends by itself.
    CatchingUp,
    /// Needs the owner.
    AtRisk,
    Lost,
}

impl Severity {
    /// `None` if the shards meet their rule.
    pub(super) fn of_shards(verdict: place::Verdict) -> Option<Self> {
        match verdict {
            place::Verdict::Safe => None,
            place::Verdict::CatchingUp => Some(Self::CatchingUp),
            place::Verdict::AtRisk => Some(Self::AtRisk),
            place::Verdict::Lost => Some(Self::Lost),
        }
    }

    pub(super) fn unless_temporary(is_temporary: bool) -> Self {
        if is_temporary { Self::CatchingUp } else { Self::AtRisk }
    }
}

/// One reason why photos may not be safe, or why an action has to wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Concern {
    pub cause: Cause,
    pub severity: Severity,
}

impl Concern {
    pub fn verdict(&self) -> Verdict {
        Verdict::of([self])
    }
}

/// Folders and guests are named by their position in [`Computer`](super::Computer).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    // The health of this computer.
    /// A panic ended a background worker, so nobody knows what is left undone.
    StoppedWorker,
    /// The disk with the data folder is full, so recent events are not recorded.
    CannotWrite,
    /// This computer is connected again, and has not yet received what happened meanwhile.
    Behind,
    /// Some file lists have not arrived, so their files cannot be found or restored by name here.
    ListsMissing,
    UnreadableSettings,

    // Stored photos.
    /// The shards do not meet their rule, or cannot be read now.
    Shards,
    /// The rule counts originals as a copy, and they are not one.
    Originals(OriginalsFault),

    // Work that the library does not have.
    /// Files that were handed to this computer.
    Backlog,
    /// Files were saved in a folder moments ago, and are stored once they have stopped changing.
    NewFiles,
    /// Files that were handed to another studio.
    BacklogElsewhere(NodeId),
    /// Files that were received from phones and browsers.
    Uploads,
    /// Many photos in a folder were damaged, and its changes are held back until the owner decides.
    DamagedFolder,
    /// A drive came from another computer, and has not been searched for unknown work yet.
    UnreadDrive(VolumeId),
    UnknownWorkInBucket(VolumeId),
    /// No computer is expected to read this bucket again, so nobody knows what was last written there.
    UnreadBucket(VolumeId),
    /// A bucket left the library with the removed computer that hosted it, and was neither added again nor given up.
    OrphanedBucket,
    UnknownWorkOnCarrier(VolumeId),
    /// A vault was admitted only by a studio that has been removed.
    CutOffVault(NodeId),

    // The journal, which records folders, shoot names and the set-up.
    HistoryUnwritable,
    HistoryUnderWay,
    HistoryBelowRule,

    // Only for a card, or for originals that are to be freed.
    NothingStored,
    /// Some of the card was not read or not stored.
    CardIncomplete,
    /// So many files of the card look damaged, and the owner has not accepted them.
    DamagedFiles(u64),
    /// So many files of the card were deleted from the library since it was read.
    DeletedFiles(u64),
    /// The rule is met only with drives that have not answered in the last minutes.
    NoRecentAnswer,
    /// The rule is met only with a drive that is being retired.
    OnLeavingDrive,
    /// The drives have not been checked for this question yet.
    DrivesUnchecked,
    /// The rule is met only with computers that did not confirm their drives.
    DrivesUnconfirmed,
    /// The card needs its originals under this rule, and nobody has looked for them yet.
    OriginalsUnchecked(Rule),
    /// Some files of the card are in no folder that counts as a copy.
    OriginalsAbsent,
    /// The originals are one of the shoot's copies, and the owner has not accepted one copy less.
    OriginalsAreACopy,

    // Only for a drive that is to be erased, or a computer that is to be wiped.
    /// The owner has not retired it, so new shards may arrive at any time.
    NotRetired,
    /// The library still needs shards on this volume, or cannot rule out unknown work there.
    ShardsNeeded(VolumeId),
    /// The volume holds the copy that some missing or damaged originals are not.
    StandsInForOriginals(VolumeId),
    /// The volume's drive also holds a folder with originals that count as a copy.
    HoldsOriginals {
        volume: VolumeId,
        folder: usize,
    },
    /// The volume's drive also holds a folder with work that is not stored.
    HoldsUnstoredWork {
        volume: VolumeId,
        folder: usize,
    },
    /// The drive has files that are in the backlog, outside of this computer's folders.
    HoldsBacklog(VolumeId),
    /// The volume's drive also holds shards of a guest who needs them.
    HoldsGuest {
        volume: VolumeId,
        guest: usize,
    },
    /// The volume's drive also holds a volume of another computer, or of another library.
    HoldsOtherVolume {
        volume: VolumeId,
        other: VolumeId,
    },
    /// One of the two volumes is on a share that the other's computer may serve from the same drive.
    MayHoldOtherVolume {
        volume: VolumeId,
        other: VolumeId,
    },
    /// The volume's drive holds files that this computer does not protect, and they may be unstored work of that studio.
    MayHoldWorkOf {
        volume: VolumeId,
        studio: NodeId,
    },
    /// Another computer has not confirmed that it needs no folder or guest on the volume's drive.
    InventoryUnknown {
        volume: VolumeId,
        computer: NodeId,
    },
    /// The computer has not confirmed that the library has all of its files.
    LeaverUnconfirmed,
    /// The computer protects a folder whose originals count as a copy, and no other takes that over.
    ProtectsOriginals {
        folder: usize,
    },
    /// The computer keeps backups for guests.
    HostsGuests,
    /// Some folders of the old computer have not fully arrived on the one that replaces it.
    FoldersNotMoved,
    /// The old computer's last changes have not been taken over.
    ChangesNotMoved,
}

impl Cause {
    pub(super) fn is(self, severity: Severity) -> Concern {
        Concern { cause: self, severity }
    }
}
