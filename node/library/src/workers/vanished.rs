//! Photos that left a protected folder before they were stored. Most were culled. The library does not know the others, so only
//! this list lets the search outside the folders recognise them. All of this blocks.

use std::path::Path;

use parking_lot::Mutex;
use safelight_folders::tree::{is_frame, last_name};
use safelight_platform::path::portable;
use safelight_store::db::backlog::Sample;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

const KEY: &str = "vanished-photos";
/// Beyond this, the oldest are forgotten.
const MAX_PHOTOS: usize = 512;
const KEEP_MS: u64 = 30 * 86_400 * 1000;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Photo {
    name: String,
    bytes: u64,
    vanished_ms: u64,
}

pub fn remember_vanished(store: &Store, files: &[Sample], now_ms: u64) -> Result<(), StoreError> {
    // Each folder has its own watcher.
    static CHANGING: Mutex<()> = Mutex::new(());
    let _alone = CHANGING.lock();
    let before: Vec<Photo> = store.document(KEY);
    let new = files.iter().filter(|file| is_frame(&file.path)).map(|file| Photo {
        name: name_of(&file.path),
        bytes: file.bytes,
        vanished_ms: now_ms,
    });
    let all = Vec::from_iter(new.chain(before.iter().cloned()).take(MAX_PHOTOS));
    if all == before { Ok(()) } else { store.keep_document(KEY, &all) }
}

pub struct VanishedPhotos(Vec<Photo>);

impl VanishedPhotos {
    pub fn recent(store: &Store, now_ms: u64) -> Self {
        let mut photos: Vec<Photo> = store.document(KEY);
        photos.retain(|photo| photo.vanished_ms.abs_diff(now_ms) < KEEP_MS);
        photos.sort_by(|one, other| one.name.cmp(&other.name));
        Self(photos)
    }

    /// Whether the file at `path` has the name and length of one of them.
    pub fn include(&self, path: &Path) -> bool {
        let name = name_of(&portable(path));
        let first = self.0.partition_point(|photo| photo.name < name);
        let mut namesakes = self.0[first..].iter().take_while(|photo| photo.name == name);
        namesakes.any(|photo| path.symlink_metadata().is_ok_and(|meta| meta.len() == photo.bytes))
    }
}

fn name_of(path: &[u8]) -> String {
    String::from_utf8_lossy(last_name(path)).into_owned()
}
