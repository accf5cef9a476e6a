//! What `ingest` answers with.

use safelight_common::{Content, Notice, Verdict};
use safelight_proto::catalog::Entry;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::checkout::account::CopiedDoc;
use crate::restore::document::FailedFileDoc;
use crate::tally::FileTally;

/// `ingest`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct IngestDoc {
    /// The shoot, by name.
    pub shoot: String,
    /// Files stored now.
    pub files_new: u64,
    /// Files the library had already.
    pub files_known: u64,
    /// Files that were not taken in.
    pub files_failed: Vec<FailedFileDoc>,
    /// Files that are stored as they were read, but look damaged. Those that the owner has accepted are not listed.
    #[serde(default)]
    pub files_damaged: Vec<FailedFileDoc>,
    /// Every file that was found.
    #[serde(default)]
    pub tally: FileTally,
    /// Bytes of the files stored now.
    pub bytes: u64,
    /// The rolls written.
    pub rolls: Vec<RollDoc>,
    /// Every file that did not fail is stored here and was read back.
    pub stored: bool,
    /// The verdict of these files at the end, or that of the whole shoot if it is worse.
    pub verdict: Verdict,
    /// The card may be formatted: nothing failed and its files are safe.
    pub safe_to_format: bool,
    /// What each of the named files and folders gave, in their order.
    #[serde(default)]
    pub sources: Vec<IngestSourceDoc>,
    /// Names of system litter that was left out, such as `.DS_Store`.
    #[serde(default)]
    pub left_out: Vec<String>,
    /// What came into the working folder; null where no copy was to be made.
    #[serde(default)]
    pub working_copy: Option<CopiedDoc>,
}

/// One of the files and folders that were to be taken in.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct IngestSourceDoc {
    /// Its path, as the node sees it.
    pub path: String,
    /// Files of it that the library has now.
    pub files: u64,
    /// Why it has to be kept, whatever the verdict; null when the library has all of it.
    pub problem: Option<Notice>,
    /// The first light: all of it is stored and verified.
    #[serde(default)]
    pub copied: bool,
    /// The second light: all of it is protected by the rule.
    #[serde(default)]
    pub safe_to_format: bool,
    /// Photos and films that no other of these cards has; null unless it has some in common with another.
    #[serde(default)]
    pub only_here: Option<u64>,
    /// Its files that the library has now, where their list was asked for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taken: Vec<TakenDoc>,
}

/// A file as it was read from its card.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TakenDoc {
    /// Its path on the card.
    pub path: String,
    /// Its size.
    pub bytes: u64,
    /// BLAKE3, in hex.
    pub hash: String,
    /// XXH64, in hex.
    pub xxh64: String,
    /// For the node's own records: the bytes of its path, and its content.
    #[serde(skip)]
    pub exact: Option<(Vec<u8>, Content)>,
}

impl TakenDoc {
    pub fn of(file: &Entry) -> Self {
        let xxh64 = file.details.sums.map(|sums| format!("{:016x}", sums.xxh64)).unwrap_or_default();
        let exact = Some((file.path_bytes().to_vec(), Content::of(file)));
        Self { path: file.path.clone(), bytes: file.bytes, hash: file.hash.to_string(), xxh64, exact }
    }
}

/// One roll and its coding: any `k` of its `n` shards rebuild it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RollDoc {
    /// Roll id.
    pub id: String,
    /// Shards needed.
    pub k: u32,
    /// Shards wanted.
    pub n: u32,
}
