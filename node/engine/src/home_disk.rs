//! The disk that the node's home is on. A node refuses what makes its home grow long before that disk is full, so that it
//! can always write down the little that reading and recovering take.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::bytes;
use safelight_common::{Explain, Failure, Notice, Step, notice};
use safelight_drive::DriveError;
use safelight_drive::volumes::mounts::drive_of;
use safelight_platform::device::Space;
use safelight_platform::fs::reserve::Reserve;
use safelight_platform::path::real;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Where less is free, `status` warns. Shards leave twice as much free on their disk, so a small machine whose one disk is
/// full of them is neither warned of nor stopped.
pub(crate) const LOW: u64 = 1_000_000_000;
/// On a small disk it is this part of it.
pub(crate) const LOW_PART: u64 = 100;
/// Where less is free, nothing is taken in.
const FULL: u64 = LOW / 2;
/// On a small disk it is this part of it.
const FULL_PART: u64 = 2 * LOW_PART;
#[derive(Debug)]
pub struct HomeDisk {
    home: PathBuf,
    mount: PathBuf,
    pub(crate) reserve: Arc<Reserve>,
}

impl HomeDisk {
    /// The disk of `home`, with the room that is kept there.
    pub fn new(home: PathBuf, reserve: Arc<Reserve>) -> Self {
        // A person may stand in another folder than the node.
        let home = std::path::absolute(&home).unwrap_or(home);
        Self { mount: drive_of(&real(&home)).to_owned(), home, reserve }
    }

    /// The mount point of the disk.
    pub fn mount(&self) -> &Path {
        &self.mount
    }

    /// How it stands; nothing when it does not say. `held_up`: something could not be written down.
    pub fn look(&self, held_up: bool) -> Option<HomeDoc> {
        self.reserve.space().ok().map(|space| describe(&self.home, space, held_up))
    }

    /// Whether nothing is taken in that makes the home grow.
    pub fn is_full(&self) -> bool {
        self.look(false).is_some_and(|home| home.state >= HomeState::Full)
    }

    /// Refuses to take photos in while there is no room to remember them.
    pub fn take_photos(&self) -> Result<(), Failure> {
        match self.look(false).filter(|home| home.state >= HomeState::Full) {
            Some(home) => Err(refusal(&home)),
            None => Ok(()),
        }
    }

    /// Refuses another's shard in the same way. One of a roll in danger is worth the few bytes.
    pub fn take_shard(&self, urgent: bool) -> Result<(), DriveError> {
        if !urgent && self.is_full() { Err(DriveError::DiskFull(self.home.clone())) } else { Ok(()) }
    }
}

fn describe(home: &Path, space: Space, held_up: bool) -> HomeDoc {
    let low = LOW.min(space.total / LOW_PART);
    let state = match space.free {
        _ if held_up => HomeState::HeldUp,
        free if free < FULL.min(space.total / FULL_PART) => HomeState::Full,
        free if free < low => HomeState::Low,
        _ => HomeState::Ok,
    };
    let refused: &[&str] = match state {
        HomeState::Ok | HomeState::Low => &[],
        HomeState::Full => &["ingest", "shards", "catalogs"],
        HomeState::HeldUp => &["ingest", "shards", "catalogs", "changes"],
    };
    HomeDoc {
        path: home.display().to_string(),
        free_bytes: space.free,
        total_bytes: space.total,
        state,
        refused: refused.iter().map(|what| (*what).to_owned()).collect(),
        needed_bytes: low.saturating_sub(space.free),
    }
}

fn refusal(home: &HomeDoc) -> Failure {
    HomeDiskError::HomeFull {
        path: home.path.clone(),
        free: bytes(home.free_bytes),
        total: bytes(home.total_bytes),
        needed: bytes(home.needed_bytes),
    }
    .into()
}

/// How much room the disk of the home has, and what the node does without some.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HomeDoc {
    /// The home.
    pub path: String,
    /// Bytes that are free on its disk.
    pub free_bytes: u64,
    /// Bytes of that disk.
    pub total_bytes: u64,
    /// What that comes to.
    pub state: HomeState,
    /// What this node refuses until there is room again: `ingest`, `shards` and `catalogs` (of others), `changes`.
    #[serde(default)]
    pub refused: Vec<String>,
    /// Bytes to be freed on that disk until nothing is refused and nothing is to be warned of.
    #[serde(default)]
    pub needed_bytes: u64,
}

/// How the disk of the home stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HomeState {
    /// There is room.
    Ok,
    /// There will soon be too little.
    Low,
    /// The node takes in nothing that makes its home grow.
    Full,
    /// Nothing at all can be written down: what happens waits for room.
    HeldUp,
}

/// Returns the warning for the owner; `None` while there is room.
pub fn warning(home: &HomeDoc) -> Option<Notice> {
    let (path, free, total) = (&home.path, bytes(home.free_bytes), bytes(home.total_bytes));
    let needed = match home.needed_bytes {
        0 => "some room".to_owned(),
        needed => bytes(needed),
    };
    match home.state {
        HomeState::Ok => None,
        HomeState::Low => Some(notice!(
            "home-low",
            "The disk with Safelight's data folder ({}) is nearly full. {} of {} are free. Free {} there, or \
             this computer will stop importing photos",
            public(&path),
            public(&free),
            public(&total),
            public(&needed)
        )),
        HomeState::Full => Some(notice!(
            "home-full",
            "The disk with Safelight's data folder is full ({}). {} of {} are free. Free {} there. Until then, \
             this computer cannot import photos. Stored photos are not affected, and you can still restore \
             them: {}",
            public(&path),
            public(&free),
            public(&total),
            public(&needed),
            Step::Restore
        )),
        HomeState::HeldUp => Some(notice!(
            "home-full",
            "The disk with Safelight's data folder is full ({}). {} of {} are free. Free {} there. Until then, \
             this computer cannot back up or confirm that a shoot is safe, so keep your cards. Stored photos \
             are not affected, and you can still restore them: {}",
            public(&path),
            public(&free),
            public(&total),
            public(&needed),
            Step::Restore
        )),
    }
}

/// Refusal to take photos in while the disk of the data folder is full.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum HomeDiskError {
    #[error(
        "the disk with Safelight's data folder ({path}) is full: {free} of {total} are free. No photos were \
         imported, so keep the card. Stored photos are not affected"
    )]
    HomeFull { path: String, free: String, total: String, needed: String },
}

impl Explain for HomeDiskError {
    fn next(&self) -> Option<Notice> {
        let Self::HomeFull { needed, .. } = self;
        let advice =
            format!("free {needed} on that disk and try again, or import the card on another computer");
        Some(advice.into())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn marks_suit_the_disk() {
        const GB: u64 = 1_000_000_000;
        let state = |free, total| describe(Path::new("/home"), Space { free, total }, false).state;
        // Shards leave 2 GB free, or a fiftieth of a small disk.
        for (total, left) in [(4_000 * GB, 2 * GB), (10 * GB, GB / 5)] {
            assert_eq!(state(left, total), HomeState::Ok);
            assert_eq!(state(left / 2 - 1, total), HomeState::Low);
            assert_eq!(state(left / 4 - 1, total), HomeState::Full);
        }
        let stuck = describe(Path::new("/home"), Space { free: GB, total: 10 * GB }, true);
        assert_eq!((stuck.state, stuck.needed_bytes), (HomeState::HeldUp, 0));
    }
}
