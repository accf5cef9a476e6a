//! A file is not safe before the record of where it lies is.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Reporter};
use safelight_core::node::Node;
use safelight_core::place::Verdict;
use safelight_core::safety::find_pages;
use safelight_engine::Engine;
use safelight_proto::id::RollId;

use crate::checkout::folder::Folder;
use crate::context::Library;
use crate::store::with_store;

/// A command waits so long for its moment. After that, `status` tells of it.
const PATIENCE: Duration = Duration::from_secs(30);
const GLANCE: Duration = Duration::from_millis(50);
/// Of each folder, so many of the latest moments count in the verdict. Earlier ones are told of with the rest of the journal.
const JUDGED_MOMENTS: usize = 64;

/// The rolls with the latest snapshots of this computer's folders.
pub async fn recent_pages(engine: &Engine) -> Result<BTreeSet<RollId>, Failure> {
    let me = engine.me;
    with_store(engine, move |store| {
        let mut pages = BTreeSet::new();
        for history in store.histories(|history| history.studio == me && history.subject.is_folder(), 0)? {
            pages.extend(store.pages_of(history.id, JUDGED_MOMENTS)?);
        }
        Ok(pages)
    })
    .await
}

/// Whether some of the `chosen` pages of the journal are still on their way to other places.
pub fn are_spreading(node: &Node, chosen: impl Fn(&RollId) -> bool) -> bool {
    find_pages(node, chosen).is_some_and(|found| found.judgement.verdict == Verdict::CatchingUp)
}

/// Whether changes of this computer's folders are due to be written.
pub async fn has_unwritten(library: &Arc<Library>) -> Result<bool, Failure> {
    let shared = Arc::clone(library);
    with_store(&library.engine, move |store| {
        if !store.has_unpublished()? {
            return Ok(false);
        }
        for state in store.folders()? {
            let folder = Folder::at(&shared, state.path.as_path());
            if !folder.is_snapshot_deferred() && store.has_unpublished_in(folder.id)? {
                return Ok(true);
            }
        }
        Ok(false)
    })
    .await
}

/// Whether changes of this computer's folders are not written yet, or on their way to other places.
async fn are_under_way(library: &Arc<Library>) -> Result<bool, Failure> {
    let engine = &library.engine;
    if has_unwritten(library).await? {
        return Ok(true);
    }
    let pages = recent_pages(engine).await?;
    Ok(!pages.is_empty()
        && engine.core.ask(move |node| are_spreading(node, |roll| pages.contains(roll))).await?)
}

/// Waits until the journal has what was recorded, or cannot take it.
pub async fn written(library: &Arc<Library>) {
    let end = Instant::now() + PATIENCE;
    while may_come(library, end) && has_unwritten(library).await.unwrap_or(false) {
        tokio::time::sleep(GLANCE).await;
    }
}

/// Waits until other places have it, too.
pub async fn spread(library: &Arc<Library>, reporter: &Reporter) -> Result<(), Failure> {
    let end = Instant::now() + PATIENCE;
    while may_come(library, end) && !reporter.is_cancelled() && are_under_way(library).await? {
        tokio::time::sleep(4 * GLANCE).await;
    }
    Ok(())
}

fn may_come(library: &Library, end: Instant) -> bool {
    Instant::now() < end && library.watches.unwritten.lock().is_none()
}
