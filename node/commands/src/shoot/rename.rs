//! A rename is one line in the journal, where every studio can read that. Else it is a move like any other.

use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Reporter};
use safelight_library::journal::{self};
use safelight_library::shoots::rolls_named;
use safelight_library::store::with_store;
use safelight_proto::vocabulary::Role;
use safelight_store::Store;

use super::ROUND;
use crate::app::App;
use crate::overview::local::local_state;
use crate::overview::nodes::nodes;
use crate::overview::versions::numbers;

/// The first version that reads the journal.
const READS_JOURNAL: [u64; 3] = [0, 3, 0];
/// So long a rename waits for its line to reach the other places.
const SPREAD: Duration = Duration::from_secs(5);

/// Renames a shoot in the journal; whether that could be done. Both names are normal ones.
pub async fn by_journal(
    app: &Arc<App>,
    from: &str,
    into: &str,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    let writers = with_store(&app.engine, Store::journal_writers).await?;
    let local = local_state(&app.engine);
    let (engine, old, new) = (Arc::clone(&app.engine), from.to_owned(), into.to_owned());
    let (is_plain, behind) = app
        .engine
        .core
        .ask(move |node| {
            let is_new = |id: String| {
                nodes(node, &local).iter().any(|one| {
                    one.id == id && one.version.as_deref().and_then(numbers) >= Some(READS_JOURNAL)
                })
            };
            let studios = node
                .manifest()
                .members()
                .iter()
                .filter(|(id, member)| member.role == Role::Studio && **id != node.id());
            let behind: Vec<String> = studios
                .filter(|(id, _)| !writers.contains(id) && !is_new(id.to_string()))
                .map(|(id, _)| node.name_of(id))
                .collect();
            let has_parcels = rolls_named(node, &engine, &old)
                .any(|roll| node.manifest().unaccepted_from(&roll.roll).is_some());
            (!has_parcels && rolls_named(node, &engine, &new).next().is_none(), behind)
        })
        .await?;
    if !behind.is_empty() {
        reporter.notice(format!(
            "Renaming takes longer while {} is offline or runs an older Safelight.",
            behind.join(" or ")
        ));
    }
    if !is_plain || !behind.is_empty() {
        return Ok(false);
    }
    journal::names::rename(&app.engine, from, into).await?;
    let (since, is_on_its_way) = (Instant::now(), |node: &safelight_core::node::Node| {
        safelight_library::moments::are_spreading(node, |_| true)
            && node.answering().volumes().len() == node.manifest().volumes().len()
    });
    while since.elapsed() < SPREAD && !reporter.is_cancelled() && app.engine.core.ask(is_on_its_way).await? {
        tokio::time::sleep(ROUND / 5).await;
    }
    Ok(true)
}
