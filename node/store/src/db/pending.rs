//! The state of each folder's pending files that has to outlast a restart: samples, which show the work that has left meanwhile, and
//! the files that were stored but not recorded yet.

use redb::TableDefinition;
use safelight_folders::tree::Tree;
use serde::{Deserialize, Serialize};

use super::backlog::Sample;
use super::folders::FolderId;
use super::journal::item;
use super::{Result, Store, StoreError, optional};

/// A list of [`PendingFile`]s as JSON, by the folder's id. It is long during a first backup, so it is kept apart from the folder's state.
const PENDING: TableDefinition<&[u8], &str> = TableDefinition::new("pending work");

/// Items, by the folder's id followed by their path.
const UNRECORDED: TableDefinition<&[u8], &[u8]> = TableDefinition::new("stored and not recorded");

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PendingFile {
    /// Its path is the whole path in the folder.
    pub sample: Sample,
    /// If false, the file may have been half written.
    pub is_settled: bool,
}

impl Store {
    pub fn pending_work(&self, id: FolderId) -> Result<Vec<PendingFile>> {
        let mut files: Vec<PendingFile> = self.db.read(|read| {
            let Some(table) = optional(read, PENDING)? else { return Ok(Vec::new()) };
            let Some(row) = table.get(&id.0[..])? else { return Ok(Vec::new()) };
            serde_json::from_str(row.value()).map_err(|_| StoreError::Damaged("list of waiting files"))
        })?;
        let released = self.folder(id)?.into_iter().flat_map(|state| state.pending_samples);
        files.extend(released.map(|sample| PendingFile { sample, is_settled: false }));
        Ok(files)
    }

    /// The new files that an unfinished round has stored, as they would be recorded.
    pub fn unrecorded_files(&self, id: FolderId) -> Result<Tree> {
        self.db.read(|read| {
            let mut files = Tree::new();
            let Some(table) = optional(read, UNRECORDED)? else { return Ok(files) };
            for row in table.range(&id.0[..]..)? {
                let (key, value) = row?;
                let Some(path) = key.value().strip_prefix(&id.0) else { break };
                files.extend(item(value.value())?.map(|item| (path.to_vec(), item)));
            }
            Ok(files)
        })
    }

    pub fn add_unrecorded_files(&self, id: FolderId, files: &Tree) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(UNRECORDED)?;
            for (path, item) in files {
                table.insert(&id.row(path)[..], &item.encode()[..])?;
            }
            Ok(())
        })
    }

    pub fn clear_unrecorded_files(&self, id: FolderId) -> Result<()> {
        self.db.write(|write| {
            Ok(write.open_table(UNRECORDED)?.retain_in(&id.0[..].., |key, _| !key.starts_with(&id.0))?)
        })
    }

    /// Replaces the samples, durably.
    pub fn keep_pending_work(&self, id: FolderId, files: &[PendingFile]) -> Result<()> {
        let json = serde_json::json!(files).to_string();
        self.db.write(|write| {
            write.open_table(PENDING)?.insert(&id.0[..], &*json)?;
            super::folders::change_state(write, id, &|state| state.pending_samples.clear())
        })
    }
}
