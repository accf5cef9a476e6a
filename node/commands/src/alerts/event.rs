//! What people are told of unasked.

use safelight_proto::id::LibraryId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::pace::Pace;

/// What can happen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Drives cannot protect a shoot as its owner wants.
    ShootAtRisk,
    /// A rehearsed loss did not bring everything back.
    DrillFailed,
    /// A drive cannot be read, or is not found.
    DriveFailing,
    /// A drive has no room left.
    DriveFull,
    /// No computer of a place answers.
    PlaceSilent,
    /// A drive is to be replaced.
    DriveOld,
    /// Nobody has looked for the sheet with the recovery phrase for long.
    PhraseUnchecked,
    /// A memory card may be formatted.
    CardSafe,
    /// Files that were handed to a computer are not in the library.
    FilesNotBackedUp,
    /// Many photos of a working or watched folder stopped being photos.
    FolderDamaged,
    /// The certificate that clients are shown has run out, or is not renewed.
    CertificateFailing,
    /// A computer cannot read some of its settings, or a part of the history.
    RecordsUnreadable,
    /// The owner of a vault wants to stop keeping the library's photos.
    HostGaveNotice,
    /// The library is at risk for a reason that no other event covers.
    LibraryAtRisk,
}

impl Kind {
    /// It happens at one moment: it is told once, and is never over.
    pub fn is_moment(self) -> bool {
        self == Self::CardSafe
    }

    /// Other computers find out, too.
    pub fn is_shared(self) -> bool {
        !matches!(
            self,
            Self::CardSafe
                | Self::FilesNotBackedUp
                | Self::FolderDamaged
                | Self::CertificateFailing
                | Self::RecordsUnreadable
                | Self::LibraryAtRisk
        )
    }

    /// Only studios find out: what a vault says of it is not true.
    pub fn is_for_studios(self) -> bool {
        matches!(self, Self::ShootAtRisk | Self::DrillFailed | Self::PhraseUnchecked | Self::HostGaveNotice)
    }

    /// Photos are in danger, or soon may be.
    pub fn is_urgent(self) -> bool {
        matches!(
            self,
            Self::ShootAtRisk
                | Self::DrillFailed
                | Self::DriveFailing
                | Self::FilesNotBackedUp
                | Self::FolderDamaged
                | Self::LibraryAtRisk
        )
    }

    /// So long it has to last before people are told, milliseconds.
    pub fn patience(self, pace: &Pace) -> u64 {
        match self {
            Self::ShootAtRisk | Self::FilesNotBackedUp | Self::LibraryAtRisk => pace.at_risk,
            Self::PlaceSilent => pace.silent,
            // Several orders are tried meanwhile.
            Self::CertificateFailing => pace.calm(),
            _ => 0,
        }
    }
}

/// Makes the fingerprints of events. Vaults see them, so those of shoots are made with a key that only studios have.
#[derive(Clone)]
pub struct Marker {
    library: [u8; 32],
    studios: [u8; 32],
}

impl Marker {
    pub fn new(library: &LibraryId, reading_key: Option<&[u8; 32]>) -> Self {
        let secret = reading_key.map_or(&[][..], |key| key.as_slice());
        let studios = blake3::derive_key("safelight events of shoots v1", &[&library.0, secret].concat());
        Self { library: blake3::derive_key("safelight events v1", &library.0), studios }
    }

    fn mark(&self, kind: Kind, about: &str) -> u64 {
        let key = if kind == Kind::ShootAtRisk { &self.studios } else { &self.library };
        let mut hasher = blake3::Hasher::new_keyed(key);
        hasher.update(&[kind as u8]).update(about.as_bytes());
        hasher.finalize().as_bytes().iter().take(8).fold(0, |mark, byte| mark << 8 | u64::from(*byte))
    }
}

/// One thing that happens, by a fingerprint that is the same on every computer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventId {
    pub kind: Kind,
    pub mark: u64,
    /// The drive's id, or the place; nothing for a shoot, whose name is not written down.
    #[serde(default)]
    pub about: String,
}

impl EventId {
    pub fn new(marker: &Marker, kind: Kind, about: &str) -> Self {
        let kept = if kind == Kind::ShootAtRisk { "" } else { about };
        Self { kind, mark: marker.mark(kind, about), about: kept.to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn studios_and_vaults_call_places_the_same_and_only_studios_know_shoots() {
        let library = LibraryId([1; 32]);
        let (studio, vault) = (Marker::new(&library, Some(&[2; 32])), Marker::new(&library, None));
        let id = |marker, kind| EventId::new(marker, kind, "Smith");
        assert_eq!(id(&studio, Kind::PlaceSilent), id(&vault, Kind::PlaceSilent));
        assert_ne!(id(&studio, Kind::PlaceSilent).mark, id(&studio, Kind::DrillFailed).mark);
        assert_ne!(id(&studio, Kind::ShootAtRisk).mark, id(&vault, Kind::ShootAtRisk).mark);
        assert_eq!(id(&studio, Kind::ShootAtRisk).about, "");
    }
}
