//! What `restore` answers with.

use safelight_common::Notice;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Stands above [`RestoreDoc::earlier_versions`].
pub const EARLIER_VERSIONS: &str = "Restored from an earlier version, because the newest cannot be read";

/// `restore` and `salvage`, and the greater part of `recover`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RestoreDoc {
    /// Files that came back, those that were there already included.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files that did not come back.
    pub files_failed: Vec<FailedFileDoc>,
    /// Where the bytes came from.
    pub sources: Vec<SourceDoc>,
    /// How long it took.
    pub seconds: f64,
    /// Files written under another name than asked: a differing file stood there, or the name was not safe.
    #[serde(default)]
    pub renamed: Vec<RenamedDoc>,
    /// Files that stood in the target already, equal.
    #[serde(default)]
    pub files_kept: u64,
    /// One of the files that only their owner can open, because nobody knew their rights: its path under the target.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_file: Option<String>,
    /// What to do where their owner is another user than the one who asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_over: Option<String>,
    /// Of folders that came back: caches and litter that they had, and that were never kept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// Paths that got the newest version that can be read, each with its date. The wanted one is among the files that failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_versions: Vec<String>,
    /// Where a working folder came back, when everything did. Edits there are not backed up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub working_copy: Option<String>,
}

impl RestoreDoc {
    /// Whether files are missing for another reason than a full disk.
    pub fn lacks_pieces(&self) -> bool {
        self.files_failed.iter().any(|file| !file.error.to_string().starts_with(TARGET_FULL))
    }
}

/// How the error of a file begins that found no room.
pub(super) const TARGET_FULL: &str = "the disk of the target folder is full";

/// A file that could not be dealt with.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FailedFileDoc {
    /// Its path.
    pub path: String,
    /// Why.
    pub error: Notice,
}

/// Bytes read from one site.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SourceDoc {
    /// The site.
    pub site: String,
    /// Shard bytes read there.
    pub bytes: u64,
}

/// A file written under another name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RenamedDoc {
    /// Its path in the library.
    pub path: String,
    /// Its path under the target.
    pub written_as: String,
}
