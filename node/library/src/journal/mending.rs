//! Histories that have lost a page are begun anew, from what the index has. A page is lost with its drives, or when somebody deletes
//! it on an earlier release.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Failure, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_folders::history::{History, changes, latest_at};
use safelight_folders::tree::Tree;
use safelight_proto::id::RollId;
use safelight_proto::journal::{HISTORY_SHOOT, SETUP_SHOOT};

use super::{PAGE_BYTES, WRITING, time_after, write};
use crate::store::with_store;

/// Begins each broken history of this computer anew.
pub async fn mend(engine: &Arc<Engine>) -> Result<(), Failure> {
    let lost = engine.core.ask(lost_pages).await?;
    if lost.is_empty() {
        return Ok(());
    }
    let _alone = WRITING.lock().await;
    for (history, last) in broken_histories(engine, &lost).await? {
        let History { id, subject, .. } = history;
        let tree = with_store(engine, move |store| store.tree(id, last)).await?;
        let new = History::begin(engine.me, subject, history.folder.clone(), time_after(&history));
        let new = History { follows: Some((id, last)), has_jobs: history.has_jobs, ..new };
        let time_ms = if subject.is_folder() { wall_millis() } else { new.began_ms };
        write(engine, &new, new.next(0, changes(Tree::new(), tree), time_ms, 0, PAGE_BYTES)).await?;
    }
    Ok(())
}

/// Whether the history of a folder waits for [`mend`]. Until then, only this computer knows the changes on its lost page.
pub async fn is_due_for_a_folder(engine: &Engine) -> Result<bool, Failure> {
    let lost = engine.core.ask(lost_pages).await?;
    if lost.is_empty() {
        return Ok(false);
    }
    Ok(broken_histories(engine, &lost).await?.iter().any(|(history, _)| history.subject.is_folder()))
}

fn lost_pages(node: &Node) -> BTreeSet<RollId> {
    let joined = node.manifest().joined_away();
    let rolls = [HISTORY_SHOOT, SETUP_SHOOT].into_iter().flat_map(|shoot| node.manifest().rolls_of(shoot));
    rolls
        .filter(|roll| !joined.contains(&roll.roll))
        .filter(|roll| node.manifest().is_trashed(roll) || node.is_beyond_repair(&roll.roll))
        .map(|roll| roll.roll)
        .collect()
}

/// This computer's current histories that have one of the `lost` pages, each with the id of its last moment.
async fn broken_histories(engine: &Engine, lost: &BTreeSet<RollId>) -> Result<Vec<(History, u64)>, Failure> {
    let me = engine.me;
    let own =
        with_store(engine, move |store| store.histories(|history| history.studio == me, usize::MAX)).await?;
    let mut broken = Vec::new();
    for history in &own {
        let kin = own.iter().filter(|other| {
            other.folder == history.folder
                && (other.subject == history.subject || history.subject.is_folder())
        });
        let id = history.id;
        let Some((_, last)) = latest_at(kin, u64::MAX).filter(|(current, _)| current.id == id) else {
            continue;
        };
        let pages = with_store(engine, move |store| store.pages_of(id, usize::MAX)).await?;
        if pages.iter().any(|roll| lost.contains(roll)) {
            broken.push((history.clone(), last.id));
        }
    }
    Ok(broken)
}
