//! Reconciliation of a volume's files with the ledger, and its space usage.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use safelight_platform::device::Space;
use safelight_platform::fs::file;
use safelight_proto::id::Hash;

use super::durable::LedgerRow;
use super::marker::{Folders, hash_of};
use super::volume::State;

/// Differences between a volume's files and the ledger, found on opening.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Reconciled {
    /// Recorded as good, and no file is there. Missing, not deleted: repair it from elsewhere.
    pub missing: Vec<Hash>,
    /// Recorded as good, and the file has another length: damaged.
    pub damaged: Vec<Hash>,
    /// A file is there that the ledger does not count: [`crate::FsVolume::adopt`] verifies it and gives the proof
    /// for a row.
    pub unrecorded: Vec<Hash>,
    /// Shards being received when the volume was last closed; they go on where they stopped.
    pub partial: Vec<Hash>,
    /// Damaged shards that were moved aside, and that no good one has replaced.
    pub aside: Vec<Hash>,
}

/// Used and free space of a volume, in bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Usage {
    /// Finished shards.
    pub shards: u64,
    /// Damaged shards, moved aside.
    pub bad: u64,
    /// Set aside for shards being written or received.
    pub reserved: u64,
    /// Bytes that may still be written, within both the capacity limit and the file system.
    pub room: u64,
    /// The file system.
    pub space: Space,
}

/// Compares rows and files, and clears the drafts away.
pub(super) fn reconcile(folders: &Folders, rows: &[LedgerRow]) -> io::Result<(State, Reconciled)> {
    let mut files = shard_files(folders)?;
    let (mut state, mut found) = (State::default(), Reconciled::default());
    for row in rows {
        match files.remove(&row.hash) {
            None => found.missing.push(row.hash),
            Some(len) => {
                state.held.insert(row.hash, row.len);
                if len != row.len {
                    found.damaged.push(row.hash);
                }
            }
        }
    }
    found.unrecorded.extend(files.keys());
    for entry in fs::read_dir(folders.drafts())? {
        let path = entry?.path();
        match hash_of(&path, ".part") {
            Some(hash) if state.held.contains_key(&hash) => drop(file::remove(path)),
            Some(hash) => found.partial.push(hash),
            None if hash_of(&path, ".tree").is_some_and(|hash| folders.partial(hash).exists()) => {}
            // One that cannot be removed is in nobody's way.
            None => drop(file::remove(path)),
        }
    }
    found.partial.sort();
    // A damaged shard goes when a good one has taken its place. Until then some of it may be all there is.
    for (path, hash) in aside(folders)? {
        if state.held.contains_key(&hash) && !found.damaged.contains(&hash) {
            // One that cannot be removed only takes room, and is tried again at the next opening.
            let _ = file::remove(path);
        } else {
            found.aside.push(hash);
        }
    }
    Ok((state, found))
}

/// The finished shards by their names, with their lengths.
pub(super) fn shard_files(folders: &Folders) -> io::Result<BTreeMap<Hash, u64>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folders.shards())? {
        let entry = entry?;
        match hash_of(&entry.path(), ".shard") {
            Some(hash) => match entry.metadata() {
                // Given up since its name was read.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                other => drop(files.insert(hash, other?.len())),
            },
            None => tracing::debug!("a file that is no shard lies among the shards; it is left alone"),
        }
    }
    Ok(files)
}

/// Damaged shards that were moved aside. A shard may go bad again and again, so their names have numbers.
pub(super) fn aside(folders: &Folders) -> io::Result<Vec<(PathBuf, Hash)>> {
    let paths = fs::read_dir(folders.bad())?.map(|entry| entry.map(|entry| entry.path()));
    let named = |path: PathBuf| {
        let hash = hash_of(&path.with_extension("").with_extension("shard"), ".shard")?;
        Some((path, hash))
    };
    paths.filter_map(|path| path.map(named).transpose()).collect()
}

/// Bytes of the files in a folder whose names end so.
pub(super) fn size_of(dir: &Path, ending: &str) -> u64 {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let ours = entries.filter(|entry| entry.file_name().to_string_lossy().ends_with(ending));
    ours.filter_map(|entry| entry.metadata().ok()).map(|meta| meta.len()).sum()
}
