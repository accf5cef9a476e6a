//! `lost`: a node or a whole place is gone for good.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Explain, Failure, Notice, Outcome, Reporter, Step, Verdict, notice};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_engine::resolve::{LostSubject, nodes_named, resolve_nodes};
use safelight_engine::rights::studio_only;
use safelight_library::journal::lineage;
use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Key, Lost};
use safelight_proto::vocabulary::Role;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::overview::document::StatusDoc;
use crate::overview::nodes::{NodeDoc, NodeState};
use crate::overview::orphans;
use crate::status::{Shoots, snapshot};
use crate::takeover::folders::FormerFolder;
use crate::takeover::others::{Other, recall_stale};
use crate::takeover::survey::reserve_room;

/// Declares a node or a site lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeclareLost {
    /// Which.
    pub what: LostSubject,
}

impl Action for DeclareLost {
    type Document = LostDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<LostDoc>, Failure> {
        studio_only(&app.engine, "report another computer as lost")?;
        if let LostSubject::Node(name) = &self.what
            && orphans::give_up(&app.engine, name).await?
        {
            reporter.notice(notice!(
                "Safelight no longer uses the bucket {}. Nothing in it was deleted.",
                public(&plain(name))
            ));
            let verdict = snapshot(app, Shoots::All).await?.verdict;
            return Ok(Outcome::done(LostDoc { lost: Vec::new(), verdict }));
        }
        let mut found = app.engine.core.ask(move |node| meant(node, &self.what)).await??;
        // A new studio often stands at the place that burned.
        found.retain(|node| *node != app.engine.me);
        if found.is_empty() {
            return Err(LostError::ItIsThisOne.into());
        }
        let StatusDoc { nodes, buckets, not_backed_up_elsewhere: backlogs, .. } =
            snapshot(app, Shoots::None).await?;
        let is_found = |node: &NodeDoc| found.iter().any(|id| id.to_string() == node.id);
        if let Some(online) = nodes.iter().find(|node| node.state == NodeState::Online && is_found(node)) {
            return Err(LostError::IsOnline { name: online.name.clone() }.into());
        }
        reserve_room(&app.library).await?;
        let gone = Vec::from_iter(found.iter().copied());
        if let Some(warning) = app.engine.core.ask(move |node| fewer_drives(node, &gone)).await? {
            reporter.notice(warning);
        }
        let bodies = found.iter().map(|node| Body::Lost(Lost { node: *node, lost: true })).collect();
        app.engine.core.settle(Event::Say(bodies)).await?;
        for backlog in backlogs.iter().filter(|backlog| found.iter().any(|id| id.to_string() == backlog.node))
        {
            reporter.notice(notice!(
                "{} had {} not backed up. If you still have its cards and drives, keep them and import those \
                 files here.",
                public(&plain(&backlog.name)),
                public(&counted(backlog.files, "file", "files"))
            ));
        }
        for bucket in
            buckets.into_iter().filter(|bucket| found.iter().any(|id| id.to_string() == bucket.node))
        {
            reporter.notice(notice!(
                "If the bucket {} still exists, do not delete it: it may hold work that your library does \
                 not have. Add it again: {}",
                public(&bucket.name),
                Step::TakeBucket { address: bucket.address }
            ));
        }
        let own = lineage(&app.engine.store, app.engine.me);
        for other in Other::all(&app.engine).await? {
            let has_folders = !FormerFolder::in_setup(&other.parts).is_empty();
            if let Some(node) =
                nodes.iter().find(|node| is_found(node) && node.id == other.studio.to_string())
                && has_folders
                && !own.contains(&other.studio)
            {
                reporter.notice(folders_left(other.studio, &node.name));
            }
        }
        recall_stale(&app.engine, &Vec::from_iter(found.iter().copied())).await?;
        let after = snapshot(app, Shoots::All).await?;
        let lost = after.nodes.into_iter().filter(is_found).collect();
        Ok(Outcome::done(LostDoc { lost, verdict: after.verdict }))
    }
}

/// A new computer often gets the name of the one that it replaces. That name then means the one that can still be given up.
fn meant(node: &Node, what: &LostSubject) -> Result<Vec<NodeId>, Failure> {
    if let LostSubject::Node(name) = what {
        let mut others = nodes_named(node, name);
        others.retain(|id| *id != node.id() && !node.manifest().is_lost(id));
        if others.len() == 1 {
            return Ok(others);
        }
    }
    let mut found = resolve_nodes(node, what)?;
    if matches!(what, LostSubject::Site(_)) {
        // Computers that were set up there after the others fell silent are replacements.
        let silent = found.iter().filter(|id| !node.is_near(id));
        let last_sign_of_life =
            silent.filter_map(|id| node.manifest().get(&Key::Node(*id))).map(|entry| entry.hlc).max();
        let is_replacement = |id: &NodeId| {
            let admitted = node.manifest().members().admission(id).map(|record| record.hlc);
            node.is_near(id) && last_sign_of_life.is_some() && admitted > last_sign_of_life
        };
        found.retain(|id| !is_replacement(id));
    }
    Ok(found)
}

/// Warns that the other places have to make up for drives that the `gone` studios had, and this computer lacks.
pub(crate) fn fewer_drives(node: &Node, gone: &[NodeId]) -> Option<Notice> {
    let drives = |computer: &NodeId| {
        let all = node
            .manifest()
            .each_volume()
            .filter(|(host, info)| host == computer && !node.is_leaving(&info.volume));
        all.count()
    };
    let is_studio =
        |id: &&NodeId| node.manifest().members().get(id).is_some_and(|member| member.role == Role::Studio);
    let had_more = gone.iter().filter(is_studio).any(|studio| drives(studio) > 1);
    (had_more && drives(&node.id()) == 1).then(|| {
        notice!(
            "one-drive",
            "This computer has one backup drive, and the old one had more. Your other places may then need up to twice the room. \
             If you can, add a second drive first: {}",
            Step::AddVolume
        )
    })
}

/// Tells how to get the folders of a studio that is gone.
pub(crate) fn folders_left(studio: NodeId, name: &str) -> Notice {
    notice!(
        "folders-left",
        "The folders of {} are in your backup, and on no computer. To restore them here: {}",
        public(&plain(name)),
        Step::Replace { node: studio.short() }
    )
}

/// `lost`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LostDoc {
    /// The nodes now declared lost.
    pub lost: Vec<NodeDoc>,
    /// The library's verdict without them.
    pub verdict: Verdict,
}

/// Why a computer is not given up.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum LostError {
    #[error("you cannot report the computer that you are using as lost")]
    ItIsThisOne,
    #[error("{name} is online, so it is not lost")]
    IsOnline { name: String },
}

impl Explain for LostError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::IsOnline { name } => Some(public(&name)),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        matches!(self, Self::IsOnline { .. })
            .then(|| "turn it off first if you want to report it as lost".into())
    }
}
