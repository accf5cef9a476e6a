//! Which file a record is, and which saves it descends from.
//!
//! A run of saves is extended only by the process that began it. So a data folder from a backup, or a second studio, makes a
//! branch, and never passes for a descendant.

use safelight_proto::journal::{FileItem, Saves};

/// Runs of saves that a file remembers. A copy that is further behind counts as another edit, and both are kept.
const MAX_RUNS: usize = 64;

/// Where new ids come from.
#[derive(Debug, Clone, Copy)]
pub struct Author {
    /// Random for each process, and not 0.
    pub run: u64,
    /// Random for each decision.
    pub nonce: u64,
}

impl Author {
    /// Makes `file` at `path` the next save of `parent`, or a new file.
    pub fn sign(self, path: &[u8], file: FileItem, parent: Option<&FileItem>) -> FileItem {
        let mut lineage = parent.map(runs).unwrap_or_default();
        match lineage.last_mut().filter(|_| parent.is_some_and(|parent| parent.saved_in == self.run)) {
            Some(saves) => saves.count += 1,
            None => lineage.push(Saves { id: digest(&self.nonce.to_le_bytes(), path), count: 0 }),
        }
        if lineage.len() > MAX_RUNS {
            lineage.remove(1);
        }
        FileItem { lineage, saved_in: self.run, ..file }
    }
}

/// It follows a move, and is the same on every studio that has the file.
pub fn id(file: &FileItem) -> u64 {
    file.lineage.first().map_or_else(|| digest(&file.hash.0, &file.name), |first| first.id)
}

/// Whether `later` is `earlier`, or was saved over it, directly or not.
pub fn includes(later: &FileItem, earlier: &FileItem) -> bool {
    runs(earlier)
        .pop()
        .is_some_and(|last| runs(later).iter().any(|saves| saves.id == last.id && saves.count >= last.count))
}

fn runs(file: &FileItem) -> Vec<Saves> {
    if file.lineage.is_empty() { vec![Saves { id: id(file), count: 0 }] } else { file.lineage.clone() }
}

fn digest(first: &[u8], second: &[u8]) -> u64 {
    let hash = blake3::Hasher::new().update(first).update(second).finalize();
    u64::from_le_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}
