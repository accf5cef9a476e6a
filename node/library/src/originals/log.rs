//! When the originals of each folder were last read and compared. All of it blocks.

use std::collections::BTreeMap;
use std::path::Path;

use safelight_common::wall_millis;
use safelight_engine::Engine;
use safelight_store::StoreError;
use serde::{Deserialize, Serialize};

use crate::checkout::origins::own_history;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CheckLog {
    /// When the last whole check began. Before the first, when the folder was taken in, which read every file.
    pub checked_ms: u64,
    /// A check under way: when it began, and the last path that it has read.
    pub under_way: Option<(u64, Vec<u8>)>,
    /// For each shoot with files that could not be read, the first of them.
    pub unread: BTreeMap<String, Vec<u8>>,
}

impl CheckLog {
    pub fn of(engine: &Engine, folder: &Path) -> Result<Self, StoreError> {
        if let Some(log) = engine.store.document(&key(folder)) {
            return Ok(log);
        }
        let checked_ms = own_history(&engine.store, engine.me, folder)?
            .map_or_else(wall_millis, |history| history.began_ms);
        Ok(Self { checked_ms, ..Self::default() })
    }

    pub fn keep(&self, engine: &Engine, folder: &Path) -> Result<(), StoreError> {
        let is_kept = engine.store.document::<Option<Self>>(&key(folder)).as_ref() == Some(self);
        if is_kept { Ok(()) } else { engine.store.keep_document(&key(folder), self) }
    }

    /// A time to come is a wrong clock, and no proof.
    pub fn age_ms(&self) -> u64 {
        self.checked_ms.abs_diff(wall_millis())
    }
}

/// Keys show in reports, which name no folder.
fn key(folder: &Path) -> String {
    format!("originals {}", &blake3::hash(folder.as_os_str().as_encoded_bytes()).to_hex()[..16])
}
