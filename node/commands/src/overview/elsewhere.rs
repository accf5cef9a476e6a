//! Files that other studios have and the library lacks, by the counts in their node records.

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Notice, Step, notice};
use safelight_core::node::Node;
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Another studio with files that are not backed up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OtherBacklogDoc {
    /// Node id.
    pub node: String,
    /// Its name.
    pub name: String,
    /// So many files; a folder that cannot be read counts as one.
    pub files: u64,
    /// Of these, so many will come in by themselves while it runs.
    pub under_way: u64,
    /// It answers now. Otherwise the counts are as last heard.
    pub online: bool,
}

impl OtherBacklogDoc {
    pub fn needs_owner(&self) -> bool {
        self.files > self.under_way
    }

    pub(crate) fn warning(&self) -> Notice {
        let (name, files) = (plain(&self.name), counted(self.files, "file", "files"));
        match (self.online, self.needs_owner()) {
            (false, _) => notice!(
                "backlog-last-heard",
                "{} had {} not backed up when it was last online. Turn it on. If it is gone for good: {}",
                public(&name),
                public(&files),
                Step::LostNode { node: self.name.clone() }
            ),
            (true, false) => notice!(
                "backlog-under-way",
                "{} is still backing up {}. Keep it on",
                public(&name),
                public(&files)
            ),
            (true, true) => notice!(
                "backlog-elsewhere",
                "{} has {} not backed up. Keep the originals, and open Safelight on that computer. It shows the reason: {}",
                public(&name),
                public(&files),
                Step::Status.there()
            ),
        }
    }
}

/// The backlog that `studio` last reported.
pub(crate) fn backlog_of(node: &Node, studio: &NodeId) -> OtherBacklogDoc {
    let info = node.manifest().node(studio);
    OtherBacklogDoc {
        node: studio.to_string(),
        name: node.name_of(studio),
        files: info.map_or(0, |info| info.backlog.files),
        under_way: info.map_or(0, |info| info.backlog.under_way),
        online: node.is_near(studio),
    }
}
