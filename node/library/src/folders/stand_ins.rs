//! Paths in the working folder that got an earlier version, since the newest could not be read. Every restore tries that again.

use safelight_common::{Content, Failure};
use safelight_platform::fs::times::Times;
use safelight_proto::id::Hash;
use safelight_store::db::working::{Presence, WorkingFile};
use serde::{Deserialize, Serialize};

use super::look::record_of;
use super::refill::Wish;
use crate::context::Library;
use crate::store::with_store;

const KEY: &str = "stand-ins";

#[derive(Serialize, Deserialize)]
struct StandIn {
    path: Vec<u8>,
    /// The hash of what lies there.
    hash: [u8; 32],
    /// Length, head, hash and date of the newest version.
    newest: (u64, [u8; 16], [u8; 32], i64),
}

impl StandIn {
    /// Nothing once it has been replaced, edited or removed.
    fn wish(&self, there: &[WorkingFile]) -> Option<Wish> {
        let record = record_of(there, &self.path).filter(|record| record.content.hash.0 == self.hash)?;
        let (bytes, head, hash, modified_ns) = self.newest;
        let content = Content { bytes, head, hash: Hash(hash) };
        let newest = WorkingFile { content, times: Times { modified_ns, ..record.times }, ..record.clone() };
        Some((newest, Some(record.content.hash)))
    }
}

/// Notes the `wanted` files at whose paths another content stands in.
pub(super) async fn note(library: &Library, wanted: Vec<(WorkingFile, Hash)>) -> Result<(), Failure> {
    if wanted.is_empty() {
        return Ok(());
    }
    with_store(&library.engine, move |store| {
        let there = store.working_files(|file| file.presence == Presence::There)?;
        let mut all: Vec<StandIn> = store.document(KEY);
        all.retain(|stand_in| stand_in.wish(&there).is_some());
        all.extend(wanted.into_iter().map(|(WorkingFile { path, content, times, .. }, hash)| StandIn {
            path,
            hash: hash.0,
            newest: (content.bytes, content.head, content.hash.0, times.modified_ns),
        }));
        store.keep_document(KEY, &all)
    })
    .await
}

/// The newest versions, each with the content that it may replace.
pub(super) async fn wishes(library: &Library) -> Result<Vec<Wish>, Failure> {
    with_store(&library.engine, |store| {
        let there = store.working_files(|file| file.presence == Presence::There)?;
        Ok(store.document::<Vec<StandIn>>(KEY).iter().filter_map(|stand_in| stand_in.wish(&there)).collect())
    })
    .await
}

/// Settles for the earlier versions.
pub async fn forget(library: &Library) -> Result<(), Failure> {
    with_store(&library.engine, |store| store.keep_document(KEY, &Vec::<StandIn>::new())).await
}
