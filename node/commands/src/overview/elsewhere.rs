//! Files that other studios have and the library lacks, by the counts in their node records.

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Notice, Step, Verdict, notice};
use safelight_core::node::{Condition, Node};
use safelight_proto::id::NodeId;
use safelight_proto::record::Key;
use safelight_proto::vocabulary::Role;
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
    pub fn verdict(&self) -> Verdict {
        if self.files > self.under_way { Verdict::AtRisk } else { Verdict::CatchingUp }
    }

    pub(crate) fn warning(&self) -> Notice {
        let (name, files) = (plain(&self.name), counted(self.files, "file", "files"));
        match (self.online, self.verdict()) {
            (false, _) => notice!(
                "backlog-last-heard",
                "{} had {} not backed up when it was last heard from. Turn it on. If it is gone for good: {}",
                public(&name),
                public(&files),
                Step::LostNode { node: self.name.clone() }
            ),
            (true, Verdict::CatchingUp) => notice!(
                "backlog-under-way",
                "{} is still backing up {}. Keep it on",
                public(&name),
                public(&files)
            ),
            (true, _) => notice!(
                "backlog-elsewhere",
                "{} has {} not backed up. Keep the originals, and look on that computer: {}",
                public(&name),
                public(&files),
                Step::Status.there()
            ),
        }
    }
}

/// Absence alone ends no backlog, however long it lasts.
pub(crate) fn backlogs(node: &Node) -> Vec<OtherBacklogDoc> {
    let manifest = node.manifest();
    let studios = manifest.members().iter().filter(|(_, member)| member.role == Role::Studio);
    let studios: Vec<_> = studios.filter_map(|(id, _)| Some((*id, manifest.node(id)?))).collect();
    // One that has turned up again speaks for itself.
    let is_replaced = |id: &NodeId| {
        let spoke = manifest.get(&Key::Node(*id)).map_or(0, |entry| entry.hlc.millis());
        let mut replaced = studios.iter().flat_map(|(_, info)| &info.predecessors);
        !node.is_near(id) && replaced.any(|(former, since)| former == id && spoke <= *since)
    };
    let is_gone = |id: &NodeId| {
        manifest.is_lost(id) || matches!(node.condition(id), Some(Condition::Retired)) || is_replaced(id)
    };
    studios
        .iter()
        .filter(|(id, info)| *id != node.id() && info.backlog.files > 0 && !is_gone(id))
        .map(|(id, info)| OtherBacklogDoc {
            node: id.to_string(),
            name: info.name.clone(),
            files: info.backlog.files,
            under_way: info.backlog.under_way,
            online: node.is_near(id),
        })
        .collect()
}
