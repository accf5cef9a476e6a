//! Shoots that were opened lately.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use safelight_proto::catalog::Entry;
use safelight_proto::id::{FileId, RollId};

use super::recent::Recent;
use super::sheets::Sheet;
use crate::restore::files::Part;
use crate::shoots::ShootView;

/// Files of all albums that are kept; each takes nearly a kilobyte.
pub const KEPT_FILES: usize = 16_000;

/// The albums that were opened last, by what they were asked for.
#[derive(Default)]
pub struct Albums {
    pub(crate) kept: Recent<String, Album, KEPT_FILES>,
    /// One is made at a time, and once for all who wait for it.
    pub(crate) making: tokio::sync::Mutex<()>,
}

pub struct Album {
    pub shoot: ShootView,
    /// By name.
    pub files: Vec<AlbumFile>,
    pub(crate) sheets: Vec<Sheet>,
    /// Counts the wholly deleted rolls, too. `shoot` lacks them, but they bear on names.
    pub(crate) roll_count: usize,
    /// Of its files in folders.
    pub(crate) revision: u64,
    /// The version of the records that it was last found to agree with.
    pub(crate) version: AtomicU64,
}

#[derive(Debug, Clone)]
pub struct AlbumFile {
    /// Its path, as `files` lists it.
    pub name: String,
    pub entry: Entry,
    /// A later version has the name that it came in under.
    pub is_earlier: bool,
    /// Its name, or that of the version which has the name of its file.
    pub file_name: String,
    /// Its path in the folder of its job now.
    pub today: Option<String>,
    /// It was removed from that folder.
    pub is_culled: bool,
    pub file: FileId,
    pub ingested_ms: u64,
    /// Which of the album's files is the photo that it belongs to; itself where it is that photo.
    pub photo: usize,
    /// Where its bytes lie, for each time that it was taken in.
    pub(crate) places: Arc<[Vec<Part>]>,
    pub(crate) thumbnail: Option<(RollId, u64)>,
}

impl Album {
    /// Whether `file` is an earlier version that her folders have in place of the latest, because that is damaged or was undone.
    pub fn stands_in(&self, file: &AlbumFile) -> bool {
        file.is_earlier
            && file.today.is_some()
            && self.file(&file.file_name).is_some_and(|latest| latest.is_culled)
    }
}

impl AlbumFile {
    /// Whether it belongs to the shoot as that is now.
    pub fn is_current(&self) -> bool {
        !self.is_earlier && !self.is_culled
    }

    pub fn has_thumbnail(&self) -> bool {
        self.thumbnail.is_some()
    }

    /// Its name today, without its folders.
    pub fn short_name(&self) -> &str {
        self.today.as_ref().unwrap_or(&self.name).rsplit('/').next().unwrap_or_default()
    }
}
