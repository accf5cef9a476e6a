//! Shard files that are present but cannot be read, for example for lack of permission.
//!
//! Their bytes are probably sound, so they stay where they are. They are not held, and [`FsVolume::adopt`] takes them back.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::Notice;
use safelight_proto::id::Hash;
use safelight_proto::record::VolumeFault;

use super::volume::{FsVolume, Inner};
use crate::error::{DriveError, Result};

/// Files that are opened to learn whether permissions have changed. Such a change usually affects all of them.
const SAMPLE_FILES: usize = 32;

/// The last failed read of a shard.
#[derive(Debug, Clone)]
pub(super) struct FailedRead {
    reason: Notice,
    is_denied: bool,
    /// The file could be opened, so only reading it again shows whether the cause is gone.
    opens: bool,
    at: Instant,
}

/// Summary of a volume's unreadable shards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unreadable {
    pub shards: usize,
    /// Some of them lack permission.
    pub is_denied: bool,
    /// The system's error for one of them.
    pub reason: Notice,
}

impl FsVolume {
    /// Stops holding a shard that failed with `error`, and returns the shards that this affects. If permission was denied, these
    /// are all that cannot be opened: it could take the scrub a month to find the others.
    pub async fn mark_unreadable(&self, hash: Hash, error: &DriveError) -> Result<Vec<Hash>> {
        let failure = FailedRead::of(error);
        let find = move |inner: &Arc<Inner>| {
            let mut failed = BTreeMap::new();
            if failure.is_denied {
                failed = inner.denied(inner.held_hashes());
            }
            failed.insert(hash, FailedRead { opens: inner.open_shard(hash).is_ok(), ..failure });
            Ok(failed)
        };
        Ok(self.0.stop_holding(self.0.work(find).await?))
    }

    /// Opens a sample of the held shards. If permission is denied for one, does the same as [`Self::mark_unreadable`].
    pub async fn check_permissions(&self) -> Result<Vec<Hash>> {
        let find = |inner: &Arc<Inner>| {
            let held = inner.held_hashes();
            let is_sample_fine = inner.denied(sample(held.iter().copied())).is_empty();
            Ok(if is_sample_fine { BTreeMap::new() } else { inner.denied(held) })
        };
        Ok(self.0.stop_holding(self.0.work(find).await?))
    }

    /// Whether the unreadable shards are worth another try: one that could not be opened now opens, or one that failed later on
    /// did so at least `interval` ago. Blocks.
    pub fn may_be_readable_again(&self, interval: Duration) -> bool {
        let failures =
            sample(self.0.state().unreadable.iter().map(|(hash, read)| (*hash, read.opens, read.at)));
        failures.into_iter().any(|(hash, opened, at)| {
            if opened {
                return at.elapsed() >= interval;
            }
            // A file that is gone is due as well, so that the next scan forgets it.
            self.0.open_shard(hash).err().is_none_or(|error| error.kind() == io::ErrorKind::NotFound)
        })
    }

    /// Forgets that these shards could not be read, because they are no longer needed.
    pub fn forget_unreadable(&self, hashes: impl IntoIterator<Item = Hash>) {
        let mut state = self.0.state();
        for hash in hashes {
            state.unreadable.remove(&hash);
        }
    }

    /// Whether a new copy has already failed to replace this unreadable shard, so that another download would be wasted.
    pub fn is_irreplaceable(&self, hash: &Hash) -> bool {
        let state = self.0.state();
        state.replaced.contains(hash) && state.unreadable.contains_key(hash)
    }

    pub fn unreadable(&self) -> Option<Unreadable> {
        let state = self.0.state();
        let failure = state.unreadable.values().max_by_key(|failure| failure.is_denied)?;
        Some(Unreadable {
            shards: state.unreadable.len(),
            is_denied: failure.is_denied,
            reason: failure.reason.clone(),
        })
    }

    /// The fault to publish in the volume's record.
    pub fn fault(&self) -> Option<VolumeFault> {
        match self.unreadable() {
            Some(Unreadable { is_denied: true, .. }) => Some(VolumeFault::ReadDenied),
            Some(_) => Some(VolumeFault::ReadFailed),
            None => self.is_write_denied().then_some(VolumeFault::WriteDenied),
        }
    }
}

impl Inner {
    /// Records the failed read of a shard that is not held. Blocks.
    pub(super) fn note_failed_read(&self, hash: Hash, error: &DriveError) {
        if !error.is_failed_read() {
            return;
        }
        let failure = FailedRead { opens: self.open_shard(hash).is_ok(), ..FailedRead::of(error) };
        let mut state = self.state();
        if !state.held.contains_key(&hash) {
            state.unreadable.insert(hash, failure);
        }
    }

    fn open_shard(&self, hash: Hash) -> io::Result<File> {
        File::open(self.folders.shard(hash))
    }

    fn held_hashes(&self) -> Vec<Hash> {
        self.state().held.keys().copied().collect()
    }

    /// Tries to open each shard, and returns those for which permission is denied. Blocks.
    fn denied(&self, hashes: Vec<Hash>) -> BTreeMap<Hash, FailedRead> {
        let failure = |hash| {
            let error = DriveError::io(&self.folders.shard(hash), self.open_shard(hash).err()?);
            error.is_denied().then(|| (hash, FailedRead::of(&error)))
        };
        hashes.into_iter().filter_map(failure).collect()
    }

    /// Returns the shards that were still held: others were given up in the meantime.
    fn stop_holding(&self, mut failed: BTreeMap<Hash, FailedRead>) -> Vec<Hash> {
        let mut state = self.state();
        failed.retain(|hash, _| state.held.remove(hash).is_some());
        let hashes = failed.keys().copied().collect();
        state.unreadable.extend(failed);
        hashes
    }
}

impl FailedRead {
    fn of(error: &DriveError) -> Self {
        let reason = match error {
            DriveError::Io { source, .. } => Notice::of_error(source),
            other => Notice::of_error(other),
        };
        Self { reason, is_denied: error.is_denied(), opens: false, at: Instant::now() }
    }
}

/// Picks up to [`SAMPLE_FILES`] items, evenly spread.
fn sample<T>(all: impl ExactSizeIterator<Item = T>) -> Vec<T> {
    let step = all.len().div_ceil(SAMPLE_FILES).max(1);
    all.step_by(step).collect()
}
