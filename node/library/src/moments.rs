//! A file is not safe before the record of where it lies is.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Reporter, Verdict};
use safelight_core::node::Node;
use safelight_proto::id::RollId;
use safelight_proto::journal::{HISTORY_SHOOT, SETUP_SHOOT};
use safelight_store::Store;

use crate::context::Library;
use crate::store::with_store;

/// A command waits so long for its moment. After that, `status` tells of it.
const PATIENCE: Duration = Duration::from_secs(30);
const GLANCE: Duration = Duration::from_millis(50);
/// Of each folder, so many of the latest moments count in the verdict. Earlier ones are told of with the rest of the journal.
const JUDGED_MOMENTS: usize = 64;

/// How well the pages of the journal that `count` meet the library's rule. Those that are lost for good are written anew.
pub fn verdict_of_pages(node: &Node, counts: impl Fn(&RollId) -> bool) -> Verdict {
    let mut rolls = node.rolls_with_references(&[HISTORY_SHOOT, SETUP_SHOOT].into());
    rolls.retain(|roll| counts(&roll.roll) && !node.is_beyond_repair(&roll.roll));
    if rolls.is_empty() {
        return Verdict::Safe;
    }
    node.find(&node.visible_drives(), &node.manifest().rule(None), None, &node.assuming_audits_pass(rolls))
        .judgement
        .verdict
        .into()
}

/// Whether changes of this computer's folders are not written yet, or on their way to other places.
pub async fn are_under_way(library: &Library) -> Result<bool, Failure> {
    let (engine, me) = (&library.engine, library.engine.me);
    if with_store(engine, Store::has_unpublished).await? {
        return Ok(true);
    }
    let pages = with_store(engine, move |store| {
        let mut pages = BTreeSet::new();
        for history in store.histories(|history| history.studio == me && history.subject.is_folder(), 0)? {
            pages.extend(store.pages_of(history.id, JUDGED_MOMENTS)?);
        }
        Ok(pages)
    })
    .await?;
    Ok(!pages.is_empty()
        && engine.core.ask(move |node| verdict_of_pages(node, |roll| pages.contains(roll))).await?
            == Verdict::CatchingUp)
}

/// Waits until the journal has what was recorded, or cannot take it.
pub async fn written(library: &Library) {
    let end = Instant::now() + PATIENCE;
    while may_come(library, end) && with_store(&library.engine, Store::has_unpublished).await.unwrap_or(false)
    {
        tokio::time::sleep(GLANCE).await;
    }
}

/// Waits until other places have it, too.
pub async fn spread(library: &Library, reporter: &Reporter) -> Result<(), Failure> {
    let end = Instant::now() + PATIENCE;
    while may_come(library, end) && !reporter.is_cancelled() && are_under_way(library).await? {
        tokio::time::sleep(4 * GLANCE).await;
    }
    Ok(())
}

fn may_come(library: &Library, end: Instant) -> bool {
    Instant::now() < end && library.watches.unwritten.lock().is_none()
}
