//! The note of an unfinished upload: its id, and the block hashes of each part, one JSON line each. The server knows which parts
//! have arrived. It is not fsynced: a line that a power cut takes only has its part sent again.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use safelight_common::blocking;
use safelight_platform::fs::file;
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::Bucket;
use crate::error::{BucketError, Result};

/// An upload that has not moved for so long is abandoned.
const MAX_AGE: Duration = Duration::from_secs(7 * 86_400);

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Begun {
    pub id: String,
    pub locked_until: u64,
}

pub(super) struct Note(PathBuf);

impl Bucket {
    pub(super) fn note(&self, hash: Hash) -> Note {
        Note(self.notes.join(hash.to_string()))
    }
}

impl Note {
    /// The upload, and the hashes by the index of their part.
    pub(super) async fn read(self) -> Option<(Begun, BTreeMap<u64, Vec<u8>>)> {
        blocking(move || {
            if fs::metadata(&self.0).ok()?.modified().ok()?.elapsed().is_ok_and(|age| age > MAX_AGE) {
                // If it stays, it is passed over again for its age.
                let _ = file::remove(&self.0);
                return None;
            }
            let bytes = fs::read(&self.0).ok()?;
            let mut lines = bytes.split(|byte| *byte == b'\n').skip(1);
            Some((
                serde_json::from_slice(lines.next()?).ok()?,
                lines.filter_map(|line| serde_json::from_slice(line).ok()).collect(),
            ))
        })
        .await
    }

    /// The line break comes first, so that a torn line spoils no other.
    pub(super) async fn append(self, line: &(impl Serialize + Sync)) -> Result<()> {
        let line = format!("\n{}", serde_json::to_string(line).expect("plain JSON"));
        blocking(move || File::options().create(true).append(true).open(self.0)?.write_all(line.as_bytes()))
            .await
            .map_err(BucketError::interrupted)
    }

    /// A note that stays names an upload that the server does not know, which does no harm.
    pub(super) async fn remove(self) {
        let _ = blocking(move || file::remove(self.0)).await;
    }
}
