//! Notices a card that was swapped, or used again, during the wait for its photos to become safe. The answer names only its path.

use std::collections::HashSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, ErrorKind};
use std::path::PathBuf;

use safelight_common::{blocking, notice};
use safelight_platform::path::real;

use super::batch::Tally;
use crate::camera_folders;
use crate::walk::{Entry, Kind, walk};

/// The files on some cards at one time.
pub(super) struct Snapshot {
    /// For each named path, the folders that were listed: that path, or the card that it is a part of.
    folders: Vec<Vec<PathBuf>>,
    files: HashSet<u64>,
}

impl Snapshot {
    pub async fn take(paths: Vec<PathBuf>) -> Self {
        blocking(move || {
            let paths = Vec::from_iter(paths.iter().map(|path| real(path)));
            let cards = camera_folders::around(&paths);
            let or_path = |(card, path): (Vec<_>, _)| if card.is_empty() { vec![path] } else { card };
            let folders = Vec::from_iter(cards.into_iter().zip(paths).map(or_path));
            let files = HashSet::<_>::from_iter(&folders).into_iter().flat_map(|card| files(card)).collect();
            Self { folders, files }
        })
        .await
    }

    /// Gives a problem to each card that has other files by now, and returns whether there is one. A card that is out has none.
    pub async fn mark_changed(self, taken: &mut Tally) -> bool {
        let compare = move || {
            let mut changed = HashSet::<_>::from_iter(&self.folders);
            changed.retain(|card| files(card).any(|file| !self.files.contains(&file)));
            Vec::from_iter(self.folders.iter().map(|card| changed.contains(card)))
        };
        let changed = blocking(compare).await;
        for (source, _) in taken.sources.iter_mut().zip(&changed).filter(|(_, has_changed)| **has_changed) {
            source.problem.get_or_insert_with(|| {
                notice!(
                    "card-changed",
                    "it has new files now, or is another card. Import it before you format it"
                )
            });
        }
        changed.contains(&true)
    }
}

/// Hashes the path, length and date of each file, and the path of each entry that cannot be read. Blocks.
fn files(folders: &[PathBuf]) -> impl Iterator<Item = u64> {
    walk(folders).filter_map(|entry| {
        let version = match (&entry.kind, entry.path.metadata()) {
            (Kind::Skipped(_), _) => return None,
            (_, Err(error)) if has_left(&entry, &error) => return None,
            (Kind::File { len }, Ok(meta)) => Some((*len, meta.modified().ok())),
            _ => None,
        };
        let mut hasher = DefaultHasher::new();
        (&entry.path, version).hash(&mut hasher);
        Some(hasher.finish())
    })
}

/// Whether an entry failed because the card was pulled. An empty reader has its own error codes, such as "not ready" on Windows.
fn has_left(entry: &Entry, error: &io::Error) -> bool {
    error.kind() == ErrorKind::NotFound || (entry.is_root && error.kind() != ErrorKind::PermissionDenied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::walk::MAX_DEPTH;

    #[test]
    fn an_entry_that_cannot_be_listed_counts_and_a_pulled_card_has_none() {
        let card = tempfile::tempdir().expect("a folder");
        assert_eq!(files(&[card.path().join("pulled")]).count(), 0);
        // Permissions do not stop root, but the walk's depth limit does.
        std::fs::create_dir_all(card.path().join("a/".repeat(MAX_DEPTH))).expect("made");
        assert_eq!(files(&[card.path().to_owned()]).count(), 1);
    }
}
