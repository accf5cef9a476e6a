//! Decides whether a directory is the recorded folder. Absent is not empty, and the same path is not the same folder.

use safelight_proto::journal::{FileItem, Presence};
use serde::{Deserialize, Serialize};

use crate::disk::Stat;
use crate::scan::Scan;
use crate::tree::Edits;
use crate::wanted::on_another_drive;

const SECOND_NS: u64 = 1_000_000_000;
/// Time zones differ by multiples of this, up to [`MAX_ZONE_SHIFT_NS`].
const ZONE_STEP_NS: u64 = 15 * 60 * SECOND_NS;
const MAX_ZONE_SHIFT_NS: u64 = 26 * 3600 * SECOND_NS;
const FAT_ROUNDING_NS: u64 = 2 * SECOND_NS;

/// The result of comparing two things that may not be known.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Sameness {
    Same,
    Different,
    #[default]
    Unknown,
}

impl Sameness {
    fn of<T>(one: Option<T>, other: Option<T>, is_same: impl FnOnce(T, T) -> bool) -> Self {
        match one.zip(other).map(|(one, other)| is_same(one, other)) {
            Some(true) => Self::Same,
            Some(false) => Self::Different,
            None => Self::Unknown,
        }
    }

    /// Compares birth times. FAT stores local time, so they move with daylight saving and travel.
    pub fn of_births(one_ns: Option<i64>, other_ns: Option<i64>) -> Self {
        Self::of(one_ns, other_ns, |one, other| is_zone_shift(one.abs_diff(other), 0))
    }
}

/// The UUID or volume serial number of a drive's file system, if the system reports one. A file-by-file clone has another.
///
/// Ask [`Self::compare`] whether two drives are the same: `==` also holds for two unknown ids.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriveId {
    file_system: Option<String>,
}

impl DriveId {
    pub fn new(file_system: Option<String>) -> Self {
        Self { file_system }
    }

    pub fn is_known(&self) -> bool {
        self.file_system.is_some()
    }

    pub fn as_text(&self) -> Option<&str> {
        self.file_system.as_deref()
    }

    pub fn compare(&self, other: &Self) -> Sameness {
        Sameness::of(self.file_system.as_ref(), other.file_system.as_ref(), |one, other| one == other)
    }
}

/// A directory where the folder may be, compared with the folder's records.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sighting {
    pub drive: Sameness,
    /// Only a hint, for telling directories on one drive apart: cloning programs copy birth times.
    pub birth: Sameness,
    /// Nothing is mounted where the folder's drive belongs, so the directory is on the drive below.
    pub is_beneath: bool,
    /// Safelight's own folder is in it, a person has just named it, or it has most of the probes under other names.
    pub is_marked: bool,
    pub is_empty: bool,
    /// Recorded files that were looked for.
    pub probes: usize,
    /// Probes that were found by name.
    pub hits: usize,
    /// Probes that also have their recorded length and date.
    pub matches: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Identity {
    Same,
    /// A stand-in, such as a clone. Files that differ there count as missing, not as edits.
    Replacement,
    /// A directory with other files, and nothing of the folder.
    Stranger,
    /// The folder is not there, as when its drive is not mounted.
    Absent,
}

impl Sighting {
    /// Judges a directory at the folder's own path.
    pub fn identity(self) -> Identity {
        let is_familiar = self.hits > 0 || self.is_marked;
        let is_same_directory = match self.birth {
            Sameness::Same => true,
            Sameness::Different => false,
            Sameness::Unknown => !self.is_beneath && (is_familiar || self.probes == 0),
        };
        if self.drive != Sameness::Different && is_same_directory {
            Identity::Same
        } else if self.is_beneath && !self.has_most_files() {
            // An export to the usual path creates such a directory.
            Identity::Absent
        } else if is_familiar {
            Identity::Replacement
        } else if self.is_empty {
            Identity::Absent
        } else {
            Identity::Stranger
        }
    }

    /// Whether this is the folder, on its drive under another name. That takes more proof, since a backup of it must not be
    /// written to. The files have to agree, too: some makers give many drives one serial number.
    pub fn is_moved(self) -> bool {
        self.drive == Sameness::Same
            && match self.birth {
                Sameness::Same => self.matches > 0 || self.is_marked,
                Sameness::Different => false,
                Sameness::Unknown => self.has_most_files(),
            }
    }

    fn has_most_files(self) -> bool {
        2 * self.matches > self.probes
    }
}

/// Detects an earlier state of the folder that passes for it: a disk image, a snapshot, or a clone on a share. Returns the
/// records that mark all older and absent files as missing; none if no file went back in time.
pub fn rolled_back(scan: &Scan, is_share: bool) -> Edits {
    let present =
        |path: &[u8]| scan.stat(path).zip(scan.record(path).filter(|file| file.presence == Presence::There));
    let went_back = |(stat, file): (Stat, &FileItem)| {
        // Putting an old file back by hand moves its ctime forward. So does cloning a share, and FAT on Windows has no ctime.
        let is_ctime_useless = is_share || stat.changed_ns == 0;
        is_older(stat, file) && (is_ctime_useless || Some(stat.changed_ns) < file.changed_ns)
    };
    if !scan.changed.iter().filter_map(|path| present(path)).any(went_back) {
        return Edits::new();
    }
    let mut edits = on_another_drive(scan);
    edits.retain(|path, _| present(path).is_none_or(|(stat, file)| is_older(stat, file)));
    edits
}

fn is_older(stat: Stat, file: &FileItem) -> bool {
    stat.modified_ns < file.modified_ns
        && !is_zone_shift(stat.modified_ns.abs_diff(file.modified_ns), FAT_ROUNDING_NS)
}

/// A difference of zero counts as a shift, too.
fn is_zone_shift(difference_ns: u64, tolerance_ns: u64) -> bool {
    difference_ns <= MAX_ZONE_SHIFT_NS && (difference_ns + tolerance_ns) % ZONE_STEP_NS <= 2 * tolerance_ns
}

#[cfg(test)]
mod tests {
    use super::Sameness::{Different, Same, Unknown};
    use super::*;

    fn with_all_files(drive: Sameness, birth: Sameness) -> Sighting {
        Sighting { drive, birth, probes: 8, hits: 8, matches: 8, ..Sighting::default() }
    }

    #[test]
    fn an_unknown_id_is_neither_the_same_nor_different() {
        let [one, other, unknown] = [Some("a1"), Some("b2"), None].map(|id| DriveId::new(id.map(Into::into)));
        assert_eq!([&one, &other, &unknown].map(|id| one.compare(id)), [Same, Different, Unknown]);
        assert_eq!(unknown.compare(&unknown), Unknown);
    }

    #[test]
    fn a_clone_that_keeps_birth_times_is_never_the_folder() {
        assert_eq!(with_all_files(Different, Same).identity(), Identity::Replacement);
        assert!(!with_all_files(Different, Same).is_moved());
        assert!(!with_all_files(Unknown, Same).is_moved());
        assert!(with_all_files(Same, Same).is_moved());
    }

    #[test]
    fn on_its_own_drive_a_folder_needs_no_birth_time() {
        let seen = with_all_files(Same, Unknown);
        assert!(seen.identity() == Identity::Same && seen.is_moved());
        assert!(!Sighting { matches: 1, ..seen }.is_moved());
        assert_eq!(with_all_files(Same, Different).identity(), Identity::Replacement);
    }

    #[test]
    fn a_directory_beneath_an_unplugged_drive_replaces_the_folder_only_as_a_copy_of_it() {
        for drive in [Different, Unknown] {
            let copy = Sighting { is_beneath: true, ..with_all_files(drive, Unknown) };
            assert_eq!(copy.identity(), Identity::Replacement);
            assert_eq!(Sighting { matches: 0, is_marked: true, ..copy }.identity(), Identity::Absent);
        }
    }

    #[test]
    fn a_birth_time_survives_a_change_of_time_zone() {
        let hour = 3600 * SECOND_NS as i64;
        let compare = |shift| Sameness::of_births(Some(7), Some(7 + shift));
        assert_eq!(
            [0, hour, -hour / 2, hour + 1, 48 * hour].map(compare),
            [Same, Same, Same, Different, Different]
        );
        assert_eq!(Sameness::of_births(Some(7), None), Unknown);
    }
}
