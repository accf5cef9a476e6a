//! `archive`: what there is in the folders of past years, before each of them is taken in as a shoot of its own.

pub mod import;
mod outlook;
mod survey;

use std::collections::BTreeMap;
use std::sync::Arc;

use safelight_common::{Failure, Hours, Notice, Outcome, RawPath, Reporter};
use safelight_core::node::Node;
use safelight_core::place::{LossRates, room_for};
use safelight_engine::Engine;
use safelight_library::remedy::advise;
use safelight_library::restore::document::FailedFileDoc;
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::survey::{Surveyed, survey};
use crate::action::Action;
use crate::app::App;
use crate::overview::links::Speeds;
use crate::overview::local::local_state;

const DAY: f64 = 86_400.0;

/// Looks through folders of past years. Each folder in them is a shoot; those that are only years or months are looked into.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Archive {
    /// Folders on the node's machine, absolute.
    pub paths: Vec<RawPath>,
}

impl Action for Archive {
    type Document = ArchiveDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ArchiveDoc>, Failure> {
        let found = ArchiveDoc::of(&app.engine, &survey(&app.engine, &self.paths, reporter).await?).await?;
        Ok(Outcome::judged(found.files_failed.is_empty(), found))
    }
}

impl ArchiveDoc {
    async fn of(engine: &Arc<Engine>, surveyed: &[Surveyed]) -> Result<Self, Failure> {
        let [folders, loose] = [true, false].map(|is_whole| {
            let alike = surveyed.iter().filter(|one| one.folder.except.is_empty() == is_whole);
            alike.filter_map(Surveyed::document).collect::<Vec<_>>()
        });
        let bytes =
            folders.iter().chain(&loose).filter(|folder| !folder.taken_in).map(|folder| folder.bytes).sum();
        let speeds = local_state(engine).speeds;
        let (needs, remedy) = engine.core.ask(move |node| needs(node, &speeds, bytes)).await?;
        let files_failed = surveyed.iter().flat_map(|one| one.failed.clone()).collect();
        let beside = loose.iter().map(|folder| folder.files).sum();
        Ok(Self { folders, beside, loose, files_failed, needs, remedy })
    }

    /// All that becomes a shoot.
    pub fn shoots(&self) -> impl Iterator<Item = &FolderDoc> {
        self.folders.iter().chain(&self.loose)
    }
}

/// `archive`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ArchiveDoc {
    /// The folders that are shoots, newest first.
    pub folders: Vec<FolderDoc>,
    /// Files that lie in none of them.
    pub beside: u64,
    /// The folders that those files lie in. Each becomes a shoot, too, without the folders in it.
    pub loose: Vec<FolderDoc>,
    /// Files and folders that cannot be looked at.
    pub files_failed: Vec<FailedFileDoc>,
    /// Where the pieces of what is new would go; empty where there is no room for all of it.
    pub needs: Vec<NeedDoc>,
    /// What would make room for all of it; null where there is enough, or nothing helps.
    pub remedy: Option<Notice>,
}

/// One folder of an archive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FolderDoc {
    /// Where it is.
    pub path: RawPath,
    /// The shoot that it becomes.
    pub shoot: String,
    /// Its files.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// By names, sizes and dates the library has all of it, and can read it.
    pub taken_in: bool,
}

/// What the new photos take on the drives of one computer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NeedDoc {
    /// The computer, by name.
    pub node: String,
    /// Bytes.
    pub bytes: u64,
    /// Days until they are there, at the speed that was measured; null for this computer, and where none was.
    pub days: Option<f64>,
}

/// What so many new bytes take on each computer, or what would make room for them.
pub(crate) fn needs(node: &Node, speeds: &Speeds, bytes: u64) -> (Vec<NeedDoc>, Option<Notice>) {
    let topology = node.staying();
    let used = match room_for(&topology, &node.manifest().rule(None), &LossRates::default(), bytes) {
        Ok(used) => used,
        Err(remedy) => return (Vec::new(), remedy.as_ref().map(advise)),
    };
    let mut by_node: BTreeMap<NodeId, u64> = BTreeMap::new();
    for (volume, bytes) in used {
        let host = topology.volume(volume).map(|view| view.node);
        host.into_iter().for_each(|host| *by_node.entry(host).or_default() += bytes);
    }
    let share = speeds.hours.as_ref().map_or(1.0, Hours::share);
    let need = |(host, bytes): (NodeId, u64)| {
        let up = speeds.of.get(&host).and_then(|speed| speed.up);
        NeedDoc { node: node.name_of(&host), bytes, days: up.map(|up| bytes as f64 / up / share / DAY) }
    };
    (by_node.into_iter().map(need).collect(), None)
}
