//! Tells whether the card in the reader is still the one that an import read.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use safelight_common::blocking;
use safelight_library::ingest::Ingest;
use safelight_library::ingest::survey::{Found, sources};
use safelight_platform::device::removable;

/// An import and the cards that it reads. All cards of one camera are mounted under the same name.
///
/// Cards are formatted in the camera, so a change that was seen must be remembered after the card is pulled out.
pub struct Card {
    pub request: Ingest,
    /// Whole cards are read, not folders.
    pub is_whole: bool,
    marks: BTreeSet<String>,
    /// The files of whole cards before the import began.
    files: HashSet<u64>,
    new_files: AtomicU64,
    has_seen_another: AtomicBool,
}

impl Card {
    pub async fn of(request: Ingest) -> Self {
        let mounted = mounts_of(&request).await;
        let is_whole =
            request.paths.iter().all(|path| mounted.iter().any(|(mount, _)| mount == path.as_path()));
        let files = if is_whole { files_of(&request).await } else { HashSet::new() };
        let marks = mounted.into_iter().map(|(_, mark)| mark).collect();
        Self { request, is_whole, marks, files, new_files: 0.into(), has_seen_another: false.into() }
    }

    /// Whether the reader now holds a card that was inserted after the import began.
    pub async fn was_swapped(&self) -> bool {
        let is_swapped = mounts_of(&self.request).await.iter().any(|(_, mark)| !self.marks.contains(mark));
        self.has_seen_another.fetch_or(is_swapped, Ordering::Relaxed);
        is_swapped
    }

    /// Whether whole cards were read and none of them is mounted now, so that later changes cannot be seen.
    pub async fn was_pulled(&self) -> bool {
        self.is_whole && mounts_of(&self.request).await.is_empty()
    }

    /// Whether [`Self::was_swapped`] has ever been true.
    pub fn has_seen_another(&self) -> bool {
        self.has_seen_another.load(Ordering::Relaxed)
    }

    /// Counts the files that were written to whole cards since the import began.
    pub async fn new_files(&self) -> u64 {
        if !self.is_whole {
            return 0;
        }
        let now = files_of(&self.request).await.difference(&self.files).count() as u64;
        self.new_files.fetch_max(now, Ordering::Relaxed).max(now)
    }
}

/// The removable drives that `request` reads from, each with its mark.
async fn mounts_of(request: &Ingest) -> Vec<(PathBuf, String)> {
    let is_read = |mount: &PathBuf| request.paths.iter().any(|path| path.as_path().starts_with(mount));
    blocking(removable).await.into_iter().filter(|(mount, _)| is_read(mount)).collect()
}

/// A digest of the path, size and modification time of each file that `request` would import now.
async fn files_of(request: &Ingest) -> HashSet<u64> {
    let paths = Vec::from_iter(request.paths.iter().map(|path| path.as_path().to_owned()));
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    let digest = move |(_, found)| {
        let Found::File(file) = found else { return None };
        // A card that was just pulled out can still be listed from memory. Its files must not look changed.
        let modified = file.path.metadata().ok()?.modified().ok();
        Some(hasher.hash_one((file.path, file.len, modified)))
    };
    blocking(move || sources(&paths).filter_map(digest).collect()).await
}
