//! Opens the catalogs of rolls, and waits for those that are on their way.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Explain, Failure, Notice, Reporter, Step, blocking, notice};
use safelight_engine::Engine;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::record::Roll;
use safelight_store::catalogs::CatalogError;
use schemars::JsonSchema;
use serde::Serialize;

/// The catalogs of these rolls that are here.
pub async fn local_catalogs_by_id(
    engine: &Arc<Engine>,
    ids: BTreeSet<RollId>,
) -> Result<BTreeMap<RollId, Catalog>, Failure> {
    let rolls = engine.core.ask(move |node| {
        ids.iter().filter_map(|id| Some(node.manifest().roll(id)?.0.clone())).collect::<Vec<_>>()
    });
    Ok(local_catalogs(engine, &rolls.await?).await?.into_iter().collect())
}

/// The catalogs that are here.
pub async fn local_catalogs(engine: &Arc<Engine>, rolls: &[Roll]) -> Result<Vec<(RollId, Catalog)>, Failure> {
    let (worker, rolls) = (Arc::clone(engine), rolls.to_vec());
    let read = move || {
        let key = worker.reading_key.as_ref();
        let catalog =
            |roll: Roll| Some((worker.catalogs.catalog(worker.library_id, &roll, key?).ok()?, roll));
        rolls.into_iter().filter_map(catalog).map(|(catalog, roll)| (roll.roll, catalog)).collect()
    };
    Ok(blocking(read).await)
}

/// Between two looks for a catalog that is on its way.
const CATALOG_PAUSE: Duration = Duration::from_secs(1);

/// The catalogs of `rolls`; those that are on their way are waited for as long as the caller has patience.
pub async fn wait_for_catalogs(
    engine: &Arc<Engine>,
    rolls: &[Roll],
    reporter: &Reporter,
) -> Result<Vec<(RollId, Catalog)>, Failure> {
    let deadline = tokio::time::Instant::now() + reporter.patience();
    loop {
        let (worker, rolls) = (Arc::clone(engine), rolls.to_vec());
        match blocking(move || read(&worker, rolls)).await {
            Ok(catalogs) => return Ok(catalogs),
            // The list may still be on its way from the node that took the files in.
            Err(_) if tokio::time::Instant::now() < deadline && !reporter.is_cancelled() => {
                reporter.notice("waiting for a list of files from your other computers");
                tokio::time::sleep(CATALOG_PAUSE).await;
            }
            Err(error) => return Err(Failure::caused(error, |reason| ListsError::Incomplete { reason })),
        }
    }
}

fn read(engine: &Engine, rolls: Vec<Roll>) -> Result<Vec<(RollId, Catalog)>, CatalogError> {
    let mut catalogs = Vec::with_capacity(rolls.len());
    for roll in rolls {
        let Some(key) = &engine.reading_key else { break };
        let catalog = engine.catalogs.catalog(engine.library_id, &roll, key)?;
        catalogs.push((roll.roll, catalog));
    }
    Ok(catalogs)
}

/// Reads how large the files are that rolls do not show, so that shoots can be told without them. What cannot
/// be read yet is counted in, and read the next time.
pub async fn measure_deleted(engine: &Arc<Engine>) -> Result<(), Failure> {
    if !engine.has_reading_key() {
        return Ok(());
    }
    let asked = Arc::clone(engine);
    let unread = engine.core.ask(move |node| {
        let manifest = node.manifest();
        let unread = asked.names.unread(manifest).into_iter();
        let with_roll = unread.filter_map(|(id, mark)| {
            let (roll, _) = manifest.roll(&id)?;
            Some((roll.clone(), mark, manifest.hidden(roll)))
        });
        with_roll.collect::<Vec<_>>()
    });
    let unread = unread.await?;
    if unread.is_empty() {
        return Ok(());
    }
    let worker = Arc::clone(engine);
    let work = move || {
        for (roll, mark, hidden) in unread {
            let Some(key) = &worker.reading_key else { return };
            let Ok(catalog) = worker.catalogs.catalog(worker.library_id, &roll, key) else { continue };
            let entries = hidden.iter().filter_map(|place| catalog.entries.get(*place as usize));
            worker.names.read(roll.roll, mark, entries.map(|entry| entry.bytes).sum());
        }
    };
    blocking(work).await;
    Ok(())
}

/// Why the files of a shoot cannot be listed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum ListsError {
    #[error("the list of files is not complete on this computer: {reason}")]
    Incomplete { reason: String },
}

impl Explain for ListsError {
    fn next(&self) -> Option<Notice> {
        let Self::Incomplete { .. } = self;
        Some(notice!(
            "`{}` shows which computers are offline. A restore works without the list",
            Step::Status
        ))
    }
}
