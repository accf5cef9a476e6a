//! Errors of volumes. "Unavailable" never means "deleted": no error says that a shard is gone for good.

use std::io;
use std::path::{Path, PathBuf};

use safelight_common::Notice;
use safelight_platform::fs::direct::is_fault_of_medium;
use safelight_proto::id::{Hash, LibraryId, VolumeId};

use crate::groups::Groups;

/// Error from an operation on a volume.
#[derive(Debug, thiserror::Error)]
pub enum DriveError {
    /// The volume cannot be used now; its shards count as they did, and nothing was deleted.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// The volume's share of the disk is used up.
    #[error("the drive at {path} is full: {needed} bytes are needed, {room} are free")]
    Full {
        /// The volume's directory.
        path: PathBuf,
        /// Bytes asked for.
        needed: u64,
        /// Bytes of room left.
        room: u64,
    },
    /// The disk is full, or a quota of the system is used up: it did not say how much is missing.
    #[error("the disk is full: {0} could not be written")]
    DiskFull(PathBuf),
    /// The system failed at a file.
    #[error("{path}: {source}")]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The volume does not hold the shard.
    #[error("piece {0} is not on this drive")]
    NotHere(Hash),
    /// The shard is on the volume already.
    #[error("piece {0} is on this drive already")]
    AlreadyHere(Hash),
    /// Another transfer is bringing the same shard.
    #[error("shard {0} is being received already")]
    Busy(Hash),
    /// The shard's bytes are not what its hash says: it is to be quarantined and repaired.
    #[error(transparent)]
    Damaged(#[from] Damage),
    /// The read-back after a write gave another hash. The file was quarantined.
    #[error("shard {expected} was read back from the disk as {got}")]
    ReadBack {
        /// The hash it was to have.
        expected: Hash,
        got: Hash,
    },
    /// A peer's stream does not verify: the peer is broken or lying. What came before the bad group is kept.
    #[error("the data received for piece {hash} is damaged: {why}")]
    BadStream {
        /// The shard.
        hash: Hash,
        /// The verification error.
        why: String,
    },
    /// A transfer broke off; it goes on with what is missing.
    #[error("the transfer of piece {hash} was interrupted: {why}")]
    Cut {
        /// The shard.
        hash: Hash,
        /// The connection's error.
        why: String,
    },
    /// A request outside the bounds of this module.
    #[error("{0}")]
    Refused(&'static str),
}

/// Groups of a shard that are not what its hash says.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("shard {hash} is damaged in {} of its groups", bad.count())]
pub struct Damage {
    /// The shard.
    pub hash: Hash,
    /// The bad groups; all of them where it cannot be told.
    pub bad: Groups,
}

/// Reason why a volume cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// Nothing is at the path.
    #[error("{0} does not exist; mount the drive or create the folder")]
    Missing(PathBuf),
    /// The path is a file or something else.
    #[error("{0} is not a directory")]
    NotADirectory(PathBuf),
    /// An empty directory where a volume was: most likely a drive that is not mounted.
    #[error("{0} contains no Safelight backup. Check that its drive is mounted")]
    NotMounted(PathBuf),
    /// The volume's own drive is here without it.
    #[error("the drive is there, but Safelight's folder on it was erased or moved")]
    Erased,
    /// Another drive has the mount point, or the same one with new partitions.
    #[error("the drive that is now at {0} does not have this backup")]
    Displaced(PathBuf),
    /// Somebody else has removed or truncated shard files. Opening it again tells which.
    #[error("some pieces on {0} are missing or damaged, and Safelight is checking the rest")]
    LostFiles(PathBuf),
    /// The file system cannot be written.
    #[error("{0} is read-only")]
    ReadOnly(PathBuf),
    /// No permission to read or write there.
    #[error("{0} cannot be read or written by this user")]
    Denied(PathBuf),
    /// Another volume's marker is there.
    #[error("another drive seems to be mounted at {path}: it is {found}, not {expected}")]
    OtherVolume {
        /// The directory.
        path: PathBuf,
        expected: VolumeId,
        found: VolumeId,
    },
    /// Another library's volume is there.
    #[error("{path} belongs to another library ({found})")]
    OtherLibrary {
        /// The directory.
        path: PathBuf,
        /// The library it belongs to.
        found: LibraryId,
    },
    /// A volume is there where a new one was to be made.
    #[error("{path} is the drive {found} already")]
    Taken {
        /// The directory.
        path: PathBuf,
        found: VolumeId,
    },
    /// The marker cannot be read.
    #[error("the marker {path} cannot be read: {why}")]
    Marker {
        /// The marker file.
        path: PathBuf,
        /// The parse error.
        #[source]
        why: Notice,
    },
    /// The marker is of a later version of this program.
    #[error("{path} was written by a newer Safelight (format {format}); update Safelight on this computer")]
    Newer {
        /// The marker file.
        path: PathBuf,
        format: u32,
    },
    /// Another process uses it.
    #[error("{0} is in use by another Safelight process")]
    InUse(PathBuf),
    /// The marker is a duplicate of that of a volume in use.
    #[error("{path} is a copy of {original}; only one of the two can be in use")]
    Copy {
        /// The directory.
        path: PathBuf,
        /// The other one, as a person would say it.
        original: String,
    },
    /// It may be such a duplicate.
    #[error("Safelight is checking whether another computer uses the drive at {0}")]
    Unheard(PathBuf),
    /// The user ejected the drive.
    #[error("it was ejected and can be unplugged")]
    Ejected,
    /// The drive is plugged in and unreadable.
    #[error("the drive has failed: nothing on it can be read ({0})")]
    Dead(#[source] Notice),
    /// The drive went away or does not answer.
    #[error("{path} does not answer: {why}")]
    Gone {
        /// The directory.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        why: Notice,
    },
}

impl Unavailable {
    /// Whether the system answered, and the volume is not in its folder.
    pub fn is_not_found(&self) -> bool {
        matches!(
            self,
            Self::Missing(_) | Self::NotADirectory(_) | Self::NotMounted(_) | Self::OtherVolume { .. }
        )
    }
}

impl DriveError {
    /// The code of the notice about a drive that is a copy of another.
    pub const COPY: &str = "drive-is-a-copy";
    pub const ERASED: &str = "drive-erased";
    pub const DISPLACED: &str = "drive-displaced";

    /// Why a drive cannot be used, for its owner.
    pub fn notice(&self) -> Notice {
        Notice::of_error(self).coded(match self {
            Self::Unavailable(Unavailable::Copy { .. }) => Self::COPY,
            Self::Unavailable(Unavailable::Erased) => Self::ERASED,
            Self::Unavailable(Unavailable::Displaced(_)) => Self::DISPLACED,
            _ => "drive-unavailable",
        })
    }

    /// Whether there was no room.
    pub fn is_full(&self) -> bool {
        matches!(self, Self::Full { .. } | Self::DiskFull(_))
    }

    /// Whether the user that runs Safelight lacks permission.
    pub fn is_denied(&self) -> bool {
        match self {
            Self::Io { source, .. } => source.kind() == io::ErrorKind::PermissionDenied,
            Self::Unavailable(Unavailable::Denied(_)) => true,
            _ => false,
        }
    }

    /// Whether a read showed that the shard's bytes are wrong, missing or on a bad sector.
    pub fn is_damage(&self) -> bool {
        match self {
            Self::Io { source, .. } => is_fault_of_medium(source),
            Self::Damaged(_) => true,
            _ => false,
        }
    }

    /// Whether a read failed without showing that anything is wrong with the shard's bytes. A full or read-only disk fails a read
    /// that has to rebuild the outboard first.
    pub fn is_failed_read(&self) -> bool {
        matches!(self, Self::Io { .. } | Self::DiskFull(_) | Self::Unavailable(Unavailable::ReadOnly(_)))
            && !self.is_damage()
    }

    /// Sorts an I/O error at `path`: a full disk, an unavailable volume, or a fault of that file.
    pub(super) fn io(path: &Path, source: io::Error) -> Self {
        let path = path.to_owned();
        match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::DiskFull(path),
            io::ErrorKind::ReadOnlyFilesystem => Unavailable::ReadOnly(path).into(),
            io::ErrorKind::StaleNetworkFileHandle => {
                Unavailable::Gone { path, why: Notice::of_error(&source) }.into()
            }
            _ => Self::Io { path, source },
        }
    }
}

pub type Result<T> = std::result::Result<T, DriveError>;
