//! The rows of the backlog.

use std::path::Path;

use redb::TableDefinition;
use safelight_common::Notice;
use serde::{Deserialize, Serialize};

use super::{Result, Store, StoreError, collect, optional};

/// A [`Gap`] by its [`Inlet`] and path; the former two as JSON.
const BACKLOG: TableDefinition<(&str, &str), &str> = TableDefinition::new("backlog");

/// A way by which files come in. Paths are as people are shown them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Inlet {
    /// A watched or working folder. Its gaps stay with it when it becomes the other kind.
    #[serde(rename = "Watched")]
    Folder(String),
    /// The working folder, as earlier versions wrote it. Only read.
    Working,
    /// One folder of an archive; or a named file, or folder without photos.
    Import(String),
    /// A card or folder that is taken in as a whole, by its fingerprint.
    Card(String),
    /// Files from phones and browsers that wait on this computer.
    Uploads,
    /// Such a file that was damaged while it waited, by shoot and name.
    DamagedUpload(String),
    /// Work that a drive brought along from another computer, by the id of its volume. Unwatched work on photo drives has other names.
    Drive(String),
    /// Ended links and sign-ins that the journal lacks.
    Withdrawals,
    /// One file that is stored but looked damaged when it was read, by a digest of its name. It counts in no verdict but its card's.
    Suspect(u64),
}

impl Inlet {
    pub fn of_folder(path: &Path) -> Self {
        Self::Folder(path.display().to_string())
    }
}

/// A file or folder that should be in the library, and is not.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Gap {
    /// One for a folder that cannot be looked into.
    pub files: u64,
    /// Why, and what to do about it.
    pub reason: Notice,
    /// The shoot that it belongs to, where that is known.
    pub shoot: Option<String>,
    /// Nothing has failed: it closes by itself.
    pub is_under_way: bool,
    /// The owner has said that it need not be backed up.
    pub is_left_out: bool,
    /// Changes with each write to the file, where that is known.
    #[serde(default)]
    pub mark: Option<u64>,
    /// For a folder that was moved away, some files by which it is recognised.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub samples: Vec<Sample>,
    /// For a suspect file of a card, the number of the import that last read it. Later imports have higher numbers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_import: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// Begins with the name of the folder.
    pub path: Vec<u8>,
    pub bytes: u64,
    pub modified_ns: i64,
}

impl Store {
    pub fn gaps(&self) -> Result<Vec<(Inlet, String, Gap)>> {
        self.db.read(|read| {
            let Some(table) = optional(read, BACKLOG)? else { return Ok(Vec::new()) };
            let damaged = |_| StoreError::Damaged("list of files that are not backed up");
            collect(&table, |(inlet, path), gap| {
                let inlet = serde_json::from_str(inlet).map_err(damaged)?;
                let row: serde_json::Value = serde_json::from_str(gap).map_err(damaged)?;
                let mut gap = Gap::deserialize(&row).map_err(damaged)?;
                gap.reason.restore(&row["notice"]);
                Ok((inlet, path.to_owned(), gap))
            })
        })
    }

    /// Writes these rows, and removes those without a gap: all or none, durably.
    pub fn change_gaps(&self, rows: &[(Inlet, String, Option<Gap>)]) -> Result<()> {
        self.db.write(|write| {
            let mut table = write.open_table(BACKLOG)?;
            for (inlet, path, gap) in rows {
                let inlet = serde_json::json!(inlet).to_string();
                let key = (inlet.as_str(), path.as_str());
                match gap {
                    Some(gap) => {
                        let mut row = serde_json::json!(gap);
                        row["notice"] = gap.reason.to_stored();
                        table.insert(key, row.to_string().as_str())?
                    }
                    None => table.remove(key)?,
                };
            }
            Ok(())
        })
    }
}
