//! The evidence for one assessment, as `status` has gathered it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use safelight_common::Notice;
use safelight_core::safety::Computer;
use safelight_library::backlog::BacklogDoc;
use safelight_library::folders::alarm::Alarm;
use safelight_library::originals::evidence::Folders;
use safelight_proto::id::VolumeId;

use super::buckets::LiveBuckets;

/// The evidence, and the names and details that put concerns into words. Each fact is read once, so that a document cannot
/// contradict its verdict.
pub struct Gathered {
    pub computer: Computer,
    pub folders: Folders,
    pub backlog: BacklogDoc,
    /// In the order of [`Computer::guests`].
    pub guest_names: Vec<String>,
    pub guest_warnings: Vec<Notice>,
    pub buckets: LiveBuckets,
    /// One warning for each bucket that left with a removed computer.
    pub orphaned_buckets: Vec<Notice>,
    pub alarms: Vec<Alarm>,
    pub unreadable: Vec<Notice>,
    /// Why the journal cannot be written.
    pub history_problem: Option<Notice>,
    /// The folders of [`Computer::unread_drives`].
    pub unread_drives: BTreeMap<VolumeId, PathBuf>,
}
