//! Keeps records and catalogs in the bucket, so that the library comes back with no computer left.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use safelight_common::blocking;
use safelight_core::seal::ReadingPublic;
use safelight_proto::id::{Hash, RecordId};
use safelight_proto::limit::RECORD_BYTES;
use safelight_store::catalogs::Catalogs;

use super::inventory::Role;
use super::{Bucket, DAY_MS, REQUESTS_AT_ONCE};
use crate::error::Result;
use crate::names::Name;
use crate::records::{BATCH_BYTES, seal};

/// All records are written anew when there are more batches than this, or when most of what those hold is superseded.
const MAX_BATCHES: usize = 1000;
/// Fewer superseded records than this are not worth it.
const MIN_SUPERSEDED: usize = 1000;

fn short(id: &RecordId) -> u64 {
    u64::from_le_bytes(id.0.as_chunks().0[0])
}

impl Bucket {
    /// Those of `ids` that are in no batch.
    pub fn unwritten(&self, ids: &[RecordId]) -> Vec<RecordId> {
        let written: HashSet<u64> =
            self.inventory.lock().all_kept().flat_map(|(_, version)| &version.records).copied().collect();
        ids.iter().filter(|id| !written.contains(&short(id))).copied().collect()
    }

    /// Sees to it that the `standing` records of the store are in the bucket. One call at a time.
    pub async fn write_records(&self, reader: ReadingPublic, standing: &[RecordId]) -> Result<()> {
        let batches: Vec<(Name, usize)> = self
            .inventory
            .lock()
            .all_kept()
            .map(|(name, version)| (name, version.records.len()))
            .filter(|(_, records)| *records > 0)
            .collect();
        let written: usize = batches.iter().map(|(_, records)| records).sum();
        if batches.len() <= MAX_BATCHES && written <= 2 * standing.len() + MIN_SUPERSEDED {
            return self.write_batches(reader, self.unwritten(standing)).await;
        }
        self.write_batches(reader, standing.to_vec()).await?;
        // They stay for a day: a record that was superseded just now is in no new batch, and neither is its successor yet.
        let after = self.client.now() + DAY_MS;
        batches.into_iter().for_each(|(name, _)| self.inventory.lock().release(name, after));
        self.save().await
    }

    /// Has all records written again. The batches that are there stay until the next time that all are replaced.
    pub fn distrust_records(&self) {
        for (name, id) in self.versions_where(|version| !version.records.is_empty()) {
            self.inventory.lock().change(name, &id, |version| version.records.fill(0));
        }
    }

    async fn write_batches(&self, reader: ReadingPublic, mut rest: Vec<RecordId>) -> Result<()> {
        while !rest.is_empty() {
            let (store, library) = (Arc::clone(&self.store), self.marker().library);
            let sealed = blocking(move || {
                let (mut records, mut ids) = (Vec::<Vec<u8>>::new(), Vec::new());
                while !rest.is_empty() && records.iter().map(Vec::len).sum::<usize>() < BATCH_BYTES {
                    let next = rest.split_off(rest.len().saturating_sub(BATCH_BYTES / 2 / RECORD_BYTES));
                    records.extend(store.record_bytes(&next, usize::MAX)?);
                    ids.extend(next.iter().map(short));
                }
                seal(&reader, library, &records).map(|sealed| (sealed, ids, rest))
            });
            let (batch, ids);
            (batch, ids, rest) = sealed.await?;
            self.put(Name::Records(Hash::of(&batch)), batch.into(), ids).await?;
        }
        Ok(())
    }

    /// Keeps the `named` catalogs as far as they have come, and lets go of all others.
    pub async fn write_catalogs(&self, catalogs: &Catalogs, mut named: BTreeSet<Hash>) -> Result<()> {
        {
            let mut inventory = self.inventory.lock();
            let unnamed: Vec<Name> = inventory
                .all_kept()
                .map(|(name, _)| name)
                .filter(|name| matches!(name, Name::Catalog(hash) if !named.remove(hash)))
                .collect();
            unnamed.into_iter().for_each(|name| inventory.release(name, 0));
        }
        stream::iter(named)
            .map(|hash| self.write_catalog(catalogs, hash))
            .buffer_unordered(REQUESTS_AT_ONCE)
            .try_collect::<Vec<bool>>()
            .await?;
        self.save().await
    }

    /// Returns whether the catalog is in the bucket. It is not if this node does not have it either.
    pub async fn write_catalog(&self, catalogs: &Catalogs, hash: Hash) -> Result<bool> {
        let (name, catalogs) = (Name::Catalog(hash), catalogs.clone());
        let _lease = self.lease(name).await;
        let versions = self.inventory.lock().versions(name).to_vec();
        if versions.iter().any(|version| version.role == Role::Kept) {
            return Ok(true);
        }
        let Ok(blob) = blocking(move || catalogs.read(&hash)).await else { return Ok(false) };
        match &versions[..] {
            [only] if only.role == Role::Found && only.bytes == blob.len() as u64 => {
                self.inventory.lock().keep(name, only.clone())
            }
            _ => self.put(name, blob.into(), Vec::new()).await?,
        }
        Ok(true)
    }
}
