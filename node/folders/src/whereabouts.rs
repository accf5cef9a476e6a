//! Whether what lies at a path is the recorded folder. Absent is not empty, and the same path is not the same folder.

/// What was seen at a path where the folder may be.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sighting {
    /// When the folder was made, where its drive tells. It stays when the drive gets another letter; a copy has another.
    pub born_ns: Option<i64>,
    /// It has Safelight's own folder in it, or a person has just named it.
    pub is_marked: bool,
    pub is_empty: bool,
    /// Recorded files that were looked for.
    pub probes: usize,
    /// How many of those lie there with their length and date.
    pub hits: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Identity {
    Same,
    /// It stands in for the folder, as a clone does. What differs there is missing, and no edit.
    Replacement,
    /// It has other files, and nothing of the folder.
    Stranger,
    /// Nothing is there, as when a drive is not mounted.
    Absent,
}

impl Sighting {
    /// What it is, at the folder's own path.
    pub fn identity(self, born_ns: Option<i64>) -> Identity {
        let is_familiar = self.hits > 0 || self.is_marked;
        if self.born_ns == born_ns && (born_ns.is_some() || is_familiar || self.probes == 0) {
            Identity::Same
        } else if is_familiar {
            Identity::Replacement
        } else if self.is_empty {
            Identity::Absent
        } else {
            Identity::Stranger
        }
    }

    /// Whether it is the folder, on a drive with another name. That takes more: a backup of it must not be written to.
    pub fn is_moved(self, born_ns: Option<i64>) -> bool {
        self.born_ns == born_ns
            && (2 * self.hits > self.probes || (born_ns.is_some() && (self.hits > 0 || self.is_marked)))
    }
}
