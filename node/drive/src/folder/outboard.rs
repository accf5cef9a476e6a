//! Outboards: the BLAKE3 tree of each shard, in a file beside it. A shard of one group has none.
//!
//! An outboard is derived data. It is only ever used together with the shard's hash, and is rebuilt from the shard when
//! it is missing or damaged.

use std::{fs, io};

use safelight_core::code::HashedTree;
use safelight_platform::fs::durable::{sync_dir, sync_file};
use safelight_platform::fs::file;
use safelight_proto::id::Hash;

use super::marker::Folders;
use super::volume::Inner;
use crate::error::{DriveError, Result};

impl Inner {
    /// Replaces a shard's outboard atomically, without an fsync. Blocks.
    pub(super) fn write_outboard(&self, tree: &HashedTree) -> Result<()> {
        self.goes_on()?;
        let (hash, outboard) = (tree.hash(), tree.outboard());
        if outboard.is_empty() {
            return Ok(());
        }
        let (draft, path) =
            (self.folders.drafts().join(format!("{hash}.outboard")), self.folders.outboard(hash));
        // A shard can then be adopted on a drive that takes no writes.
        if fs::read(&path).is_ok_and(|present| present[..] == outboard[..]) {
            return Ok(());
        }
        fs::write(&draft, outboard).and_then(|()| file::rename(&draft, &path)).map_err(|error| {
            // A draft that stays is removed when the volume is next opened.
            let _ = file::remove(&draft);
            self.judge(DriveError::io(&path, error))
        })
    }

    /// Fsyncs the outboards of `shards` and their directory. Blocks.
    pub(super) fn sync_outboards(&self, shards: &[Hash]) -> io::Result<()> {
        for hash in shards {
            match sync_file(&self.folders.outboard(*hash)) {
                // A shard of one group has none.
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        sync_dir(&self.folders.outboards())
    }
}

/// Removes the iroh-blobs database that versions up to 0.2 keep beside the outboards, and create again if it is missing.
/// Best effort: leftovers only take space.
pub(super) fn remove_legacy_database(folders: &Folders) {
    for name in ["blobs.db", "blobs.new", "blobs.aside"] {
        let _ = file::remove(folders.store().join(name));
    }
    let _ = fs::remove_dir_all(folders.store().join("temp"));
}
