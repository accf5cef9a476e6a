//! What a thief at a studio may have done, and what a recovery does about it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::notice::{public, terminal};
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Progress, Reporter, Step, notice};
use safelight_core::event::Event;
use safelight_core::node::Node;
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::Engine;
use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::{Admit, Body};
use safelight_proto::vocabulary::{Role, Site};

use super::{GATHER, LOOK};
use crate::trash::moved::moved;

/// Who had been shut out and is let in again is waited for so long.
const RETURN: Duration = Duration::from_secs(30);

pub(super) fn before_the_theft() -> Notice {
    notice!(
        "A locked bucket also has the library as it was before a theft: recover again, with a new data folder and {}.",
        terminal("--as-of TIME", "a time just before it")
    )
}

/// Counts the deleted files that can still be rebuilt, if they are a large part of the library.
pub async fn much_deleted(engine: &Arc<Engine>) -> Result<Option<u64>, Failure> {
    let moved = moved(engine).await?;
    let count = move |roll: &RollId| moved.get(roll).map_or(0, |places| places.len() as u64);
    Ok(engine.core.ask(move |node| deleted(node, count)).await?)
}

/// Files that were deleted and can still be rebuilt, where that is much of the library. Those `moved` to another shoot are not.
fn deleted(node: &Node, moved: impl Fn(&RollId) -> u64) -> Option<u64> {
    let manifest = node.manifest();
    let (mut all, mut deleted) = (0u64, 0u64);
    for (roll, _) in manifest.rolls().filter(|(roll, _)| manifest.is_held(&roll.roll)) {
        let files = roll.files.saturating_sub(moved(&roll.roll));
        all = all.saturating_add(files);
        deleted = deleted.saturating_add(if manifest.is_trashed(roll) { files } else { 0 });
    }
    (deleted > 0 && deleted.saturating_mul(3) >= all).then_some(deleted)
}

/// What brings back the rest. Unless much was `deleted`, a computer that is off is likelier than a thief.
pub(super) fn for_the_rest(deleted: Option<u64>) -> Notice {
    let what = match deleted {
        Some(files) => {
            notice!("{} had been deleted, and were not restored", public(&counted(files, "file", "files")))
        }
        None => notice!(
            "Some files were not restored. Turn on your other computers and plug in their drives. Then run `{}` \
             and `{}`",
            Step::Run,
            Step::RestoreAll
        ),
    };
    notice!(
        "{}. If a thief may have used one of your studios, start this computer with `{}`. Remove that studio \
         with `{}`, which undoes its deletions and changes. Then restore the rest with `{}`",
        what,
        Step::Run,
        Step::RemoveStudio,
        Step::RestoreAll
    )
}

pub(super) fn has_heard_all_vaults(node: &Node) -> bool {
    let is_vault =
        |id: &NodeId| node.manifest().members().get(id).is_some_and(|member| member.role == Role::Vault);
    let is_bucket = |id: &NodeId| node.computer_of(*id) != *id;
    node.has_synced_with_all() && !node.silent().any(|id| is_vault(&id) && !is_bucket(&id))
}

/// Lets in again the vaults that studios had removed, by the authority's word, if a thief may have removed them or photos may lie
/// there alone.
pub(super) struct Readmission<'a> {
    engine: &'a Arc<Engine>,
    phrase: &'a RecoveryPhrase,
    stolen: bool,
    decided: BTreeSet<NodeId>,
}

impl<'a> Readmission<'a> {
    pub(super) fn new(engine: &'a Arc<Engine>, phrase: &'a RecoveryPhrase, stolen: bool) -> Self {
        Self { engine, phrase, stolen, decided: BTreeSet::new() }
    }

    /// Decides on the removals that are new since the last run. Returns whether it let any vault in.
    pub(super) async fn run(&mut self, reporter: &Reporter) -> Result<bool, Failure> {
        let removed = self.engine.core.ask(|node| {
            let members = node.manifest().members();
            let by_studio =
                |node: &&NodeId| members.removed_by(node).is_some_and(|by| !members.is_authority(&by));
            let removed = members.removed().filter(by_studio);
            removed.filter_map(|node| Some((*node, members.ever(node)?.site.clone()))).collect::<Vec<_>>()
        });
        let mut removed = removed.await?;
        removed.retain(|(node, _)| self.decided.insert(*node));
        bring_back(self.engine, self.phrase, removed, self.stolen, reporter).await
    }

    /// A removal can become known at any time, when a computer that was off connects. Returns only if the node fails.
    pub(super) async fn continue_in_background(&mut self, reporter: &Reporter) -> Failure {
        loop {
            tokio::time::sleep(5 * LOOK).await;
            if let Err(failure) = self.run(reporter).await {
                return failure;
            }
        }
    }
}

async fn bring_back(
    engine: &Arc<Engine>,
    phrase: &RecoveryPhrase,
    removed: Vec<(NodeId, Site)>,
    stolen: bool,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    if removed.is_empty() {
        return Ok(false);
    }
    if !stolen && members_have_everything(engine).await? {
        for (node, site) in &removed {
            reporter.notice(notice!(
                "The computer {} at {} was removed. No photo needs it, so it stays removed. If a thief at your \
                 studio removed it, remove the thief's computer to undo that: {}",
                public(&node.short()),
                public(&site),
                Step::RemoveStudio
            ));
        }
        return Ok(false);
    }
    for (node, site) in &removed {
        reporter.notice(notice!(
            "A studio had removed the computer {} at {}. It belongs to your library again, because it may have \
             the only copy of some photos. If it was stolen, remove it next: {}",
            public(&node.short()),
            public(&site),
            Step::RemoveStolen { id: node.short() }
        ));
    }
    let nodes: Vec<NodeId> = removed.iter().map(|(node, _)| *node).collect();
    let admit = |(node, site)| Body::Admit(Admit { node, role: Role::Vault, site });
    let admissions = removed.into_iter().map(admit).collect();
    engine.core.settle(Event::SayAs(Box::new(phrase.authority()), admissions)).await?;
    let deadline = Instant::now() + RETURN.min(reporter.patience());
    while Instant::now() < deadline && !reporter.is_cancelled() {
        let nodes = nodes.clone();
        if engine.core.ask(move |node| nodes.iter().all(|id| node.has_synced_with(id))).await? {
            break;
        }
        let phase = "contacting the computers that had been removed".into();
        reporter.progress(Progress { phase, ..Progress::default() });
        tokio::time::sleep(LOOK).await;
    }
    Ok(true)
}

/// Whether the members that answer in time can rebuild every roll, those in the trash included.
async fn members_have_everything(engine: &Engine) -> Result<bool, Failure> {
    let is_whole = |node: &Node| {
        let manifest = node.manifest();
        let members = manifest.members();
        // A thief may have those studios, and switch them off.
        let removers: Vec<NodeId> = members.removed().filter_map(|node| members.removed_by(node)).collect();
        let is_erased = |roll: &RollId| node.is_dead(roll) && !manifest.is_held(roll);
        manifest
            .rolls()
            .all(|(roll, _)| is_erased(&roll.roll) || node.is_readable_without(&roll.roll, &removers))
    };
    let deadline = Instant::now() + 3 * GATHER;
    while !engine.core.ask(is_whole).await? {
        if Instant::now() >= deadline {
            return Ok(false);
        }
        tokio::time::sleep(LOOK).await;
    }
    Ok(true)
}
