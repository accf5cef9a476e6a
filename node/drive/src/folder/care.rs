//! Scrub, quarantine and removal.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use safelight_platform::fs::direct::{drop_cache, is_fault_of_medium};
use safelight_platform::fs::durable::sync_dir;
use safelight_platform::fs::file;
use safelight_proto::id::Hash;

use super::condition::{Reconciled, shard_files};
use super::durable::Durable;
use super::volume::{FsVolume, Inner};
use crate::bao::tree::read_tree;
use crate::error::{Damage, DriveError, Result};

impl FsVolume {
    /// Reads every group of a held shard from the medium. Unreadable sectors count as damage while the volume
    /// itself answers. A bad outboard beside good data is made again and is no damage. Nothing is moved: see
    /// [`FsVolume::quarantine`].
    pub async fn verify(&self, hash: Hash) -> Result<Durable> {
        self.verify_stepwise(hash, |_| true).await
    }

    /// Verifies like [`FsVolume::verify`], and calls `step` on a blocking thread with the bytes read since its last call.
    /// Fails with `Refused` if `step` returns false.
    pub async fn verify_stepwise(
        &self,
        hash: Hash,
        mut step: impl FnMut(u64) -> bool + Send + 'static,
    ) -> Result<Durable> {
        let len = self.0.held(hash)?;
        let reader = self.open_reader(hash, len).await?;
        let mut read = move |inner: &Arc<Inner>| {
            let path = inner.folders.shard(hash);
            let there = reader.data().metadata()?.len();
            drop_cache(reader.data())?;
            let Some(bad) = reader.damaged(&mut step) else { return Ok(None) };
            // The outboard may be what is bad: then the bytes alone still give the hash.
            let whole = there == len && (bad.is_empty() || has_hash(&path, hash)?);
            Ok(Some((bad, whole)))
        };
        let read = move |inner: &Arc<Inner>| read(inner).map_err(|error: io::Error| inner.fail(hash, error));
        let Some((bad, whole)) = self.0.work(read).await? else {
            return Err(DriveError::Refused("the verification was stopped"));
        };
        if whole && bad.is_empty() {
            return Ok(Durable::new(hash, len));
        }
        self.0.work(|inner| inner.check()).await?;
        if whole {
            tracing::warn!(shard = %hash.short(), "the outboard of a good shard was bad; it is made again");
            return self.adopt(hash).await;
        }
        match bad.is_empty() {
            true => Err(self.0.all_bad(hash, len)),
            false => Err(Damage { hash, bad }.into()),
        }
    }

    /// When a shard's file last came or went; `None` if one of the volume's folders is gone. Blocks.
    pub fn shards_modified(&self) -> Option<SystemTime> {
        self.0.folders.shards_modified().filter(|_| self.0.folders.are_there())
    }

    /// Whether the shards' folder is older than it was at the last call or write. Then the drive may have been swapped for an older
    /// clone, or rolled back to a snapshot, between two checks. Blocks.
    pub fn has_gone_back(&self) -> bool {
        let Some(now) = self.0.folders.shards_modified() else { return false };
        self.0.state().modified.replace(now).is_some_and(|before| now < before)
    }

    /// Whether a folder is gone, or the file of a held shard is gone or too short. Costs one listing, and reads no shard.
    pub async fn has_lost_files(&self) -> Result<bool> {
        if !self.0.work(|inner| Ok(inner.folders.are_there())).await? {
            return Ok(true);
        }
        let suspects = self.0.work(|inner| Ok(inner.unlisted_shards())).await?;
        if suspects.is_empty() {
            return Ok(false);
        }
        // They may have been removed in order meanwhile, or the listing was stale or failed.
        let _one = self.0.placing.lock().await;
        let confirm = move |inner: &Arc<Inner>| {
            let is_whole =
                |hash, len| inner.folders.shard(hash).metadata().is_ok_and(|file| file.len() >= len);
            Ok(suspects.into_iter().any(|(hash, len)| !is_whole(hash, len) && inner.held(hash).is_ok()))
        };
        self.0.work(confirm).await
    }

    /// Finds the held shards whose file is missing or too short. Fails if the drive was unplugged during the search.
    pub async fn lost_shards(&self) -> Result<Reconciled> {
        let _one = self.0.placing.lock().await;
        let search = |inner: &Arc<Inner>| {
            let mut lost = Reconciled::default();
            for (hash, len) in inner.unlisted_shards() {
                match inner.folders.shard(hash).metadata() {
                    Ok(file) if file.len() < len => lost.damaged.push(hash),
                    Err(error) if error.kind() == io::ErrorKind::NotFound => lost.missing.push(hash),
                    _ => {}
                }
            }
            inner.check().map(|()| lost)
        };
        self.0.work(search).await
    }

    /// Moves a bad shard that was released to `bad/`, durably, unless a good one has taken its place. Its room stays used
    /// until the volume is opened with a good one in its place, or the shard is removed.
    pub async fn quarantine(&self, hash: Hash) -> Result<()> {
        let _one = self.0.placing.lock().await;
        let anew = self.0.state().held.contains_key(&hash);
        if anew { Ok(()) } else { self.0.work(move |inner| inner.move_aside(hash)).await }
    }

    /// Durably deletes a shard, its quarantined copies, and its partial download unless that is in progress.
    pub async fn remove(&self, hash: Hash) -> Result<()> {
        let _one = self.0.placing.lock().await;
        let removed = self.unlink(hash).await;
        if matches!(removed, Ok(()) | Err(DriveError::NotHere(_))) {
            self.0.state().held.remove(&hash);
        }
        removed
    }

    /// Holds a shard no longer; its file is still there. Quick, so that whoever gives a shard up, or finds it bad, can say so
    /// before anything that comes later wants it anew.
    pub fn release(&self, hash: Hash) {
        let mut state = self.0.state();
        state.held.remove(&hash);
        state.released.insert(hash);
    }

    /// Deletes a shard that was released, as [`FsVolume::remove`] does; one that was taken on anew since then stays.
    pub async fn remove_released(&self, hash: Hash) -> Result<()> {
        let _one = self.0.placing.lock().await;
        let anew = self.0.state().held.contains_key(&hash);
        if anew { Ok(()) } else { self.unlink(hash).await }
    }

    async fn unlink(&self, hash: Hash) -> Result<()> {
        let unlink = move |inner: &Arc<Inner>| {
            let path = inner.folders.shard(hash);
            let parts = inner.forget_partial(hash)? | inner.forget_aside(hash)?;
            match file::remove(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    inner.check()?;
                    return if parts { Ok(()) } else { Err(DriveError::NotHere(hash)) };
                }
                other => other.map_err(|e| inner.judge(DriveError::io(&path, e)))?,
            }
            // An outboard without its shard is only room; it is made anew, never trusted, should the hash come again.
            let _ = file::remove(inner.folders.outboard(hash));
            sync_dir(&inner.folders.shards()).map_err(|e| inner.judge(DriveError::io(&path, e)))
        };
        let unlinked = self.0.work(unlink).await;
        if matches!(unlinked, Ok(()) | Err(DriveError::NotHere(_))) {
            let mut state = self.0.state();
            state.released.remove(&hash);
            state.unreadable.remove(&hash);
        }
        unlinked
    }
}

impl Inner {
    /// The held shards, with their lengths, that a listing does not show whole. Blocks.
    fn unlisted_shards(&self) -> BTreeMap<Hash, u64> {
        let mut unlisted = self.state().held.clone();
        let files = shard_files(&self.folders).unwrap_or_default();
        unlisted.retain(|hash, len| files.get(hash).is_none_or(|found| found < len));
        unlisted
    }
}

/// Whether a file has this hash. A bad sector means that it does not. Any other error, such as a lock, says nothing of its bytes.
fn has_hash(path: &Path, hash: Hash) -> io::Result<bool> {
    match read_tree(path) {
        Ok(read) => Ok(read.hash() == hash),
        Err(error) if is_fault_of_medium(&error) => Ok(false),
        Err(error) => Err(error),
    }
}
