//! Samples of the files that wait to be stored in each folder. They show after a restart which of that work has left.

use redb::TableDefinition;
use serde::{Deserialize, Serialize};

use super::backlog::Sample;
use super::folders::FolderId;
use super::{Result, Store, StoreError, optional};

/// A list of [`PendingFile`]s as JSON, by the folder's id. It is long during a first backup, so it is kept apart from the folder's state.
const PENDING: TableDefinition<&[u8], &str> = TableDefinition::new("pending work");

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

    /// Replaces the list, durably.
    pub fn keep_pending_work(&self, id: FolderId, files: &[PendingFile]) -> Result<()> {
        let json = serde_json::json!(files).to_string();
        self.db.write(|write| {
            write.open_table(PENDING)?.insert(&id.0[..], &*json)?;
            super::folders::change_state(write, id, &|state| state.pending_samples.clear())
        })
    }
}
