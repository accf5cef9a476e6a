//! Whole shard files that nobody counts: on a drive that comes from another node, or of a disk that came late.

use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;

use safelight_platform::fs::file::PositionedIo;
use safelight_proto::id::Hash;
use safelight_proto::shard::{BLOCK, Footer, ShardId};

use super::condition::shard_files;
use super::volume::{FsVolume, Inner};
use crate::error::{DriveError, Result};

/// A shard file that the ledger does not list. Trust its header only once the whole file is verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Uncounted {
    /// The hash in the file's name.
    pub hash: Hash,
    /// Length in bytes.
    pub bytes: u64,
    /// The shard's identity according to its header, or else its footer.
    pub id: ShardId,
}

impl FsVolume {
    /// The shard files that are on the volume and are not counted, but for those that were given up.
    /// Files that cannot be read are left out, and noted as [unreadable](FsVolume::unreadable). [`FsVolume::adopt`] verifies one and gives the proof for a row of the ledger.
    pub async fn uncounted(&self) -> Result<Vec<Uncounted>> {
        let list = |inner: &Arc<Inner>| {
            shard_files(&inner.folders)
                .map_err(|error| inner.judge(DriveError::io(&inner.folders.shards(), error)))
        };
        let mut files = self.0.work(list).await?;
        {
            // A new shard has its name before it is held. Taken for a find, a staged one would stay as surplus.
            let _placed = self.0.placing.lock().await;
            let mut state = self.0.state();
            state.unreadable.retain(|hash, _| files.contains_key(hash));
            files.retain(|hash, _| !state.held.contains_key(hash) && !state.released.contains(hash));
        }
        let volume = self.clone();
        let look = move |_: &Arc<Inner>| {
            let mut found = Vec::new();
            for (hash, bytes) in files {
                volume.0.goes_on()?;
                match volume.header(hash).or_else(|error| volume.id_in_footer(hash, bytes).ok_or(error)) {
                    Ok(id) => found.push(Uncounted { hash, bytes, id }),
                    Err(error) if error.is_failed_read() && bytes >= BLOCK as u64 => {
                        volume.0.note_failed_read(hash, &error);
                    }
                    // No shard of ours, or too damaged to identify.
                    Err(_) => volume.forget_unreadable([hash]),
                }
            }
            Ok(found)
        };
        self.0.work(look).await
    }

    fn id_in_footer(&self, hash: Hash, bytes: u64) -> Option<ShardId> {
        let mut block = [0; BLOCK];
        File::open(self.shard_path(hash))
            .ok()?
            .read_exact_at(&mut block, bytes.checked_sub(BLOCK as u64)?)
            .ok()?;
        Footer::from_block(&block).ok().map(|footer| footer.id)
    }

    /// Where the file of a shard lies, if it is there.
    pub fn shard_path(&self, hash: Hash) -> PathBuf {
        self.0.folders.shard(hash)
    }

    /// Whether a shard was given up or withdrawn, and has not come back since.
    pub fn is_released(&self, hash: &Hash) -> bool {
        self.0.state().released.contains(hash)
    }
}
