//! Changes to what is deleted, which are made one at a time.

pub mod pending;

use safelight_common::{Failure, Places};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_proto::record::Body;
use tokio::sync::Mutex;

/// One at a time: each reads what is deleted of a roll, and says it anew.
pub static CHANGE_LOCK: Mutex<()> = Mutex::const_new(());

/// Accepts a vault's roll, because this studio takes in a file that it lists. False if it was refused a moment ago.
pub(crate) async fn accept_roll(engine: &Engine, roll: RollId) -> Result<bool, Failure> {
    let _one = CHANGE_LOCK.lock().await;
    let asked = engine.core.ask(move |node| {
        let (list, _) = node.manifest().roll(&roll).filter(|(list, _)| !node.manifest().is_trashed(list))?;
        Some(node.acceptance_records(list.references.iter().copied().chain([roll])))
    });
    let Some(records) = asked.await? else { return Ok(false) };
    if !records.is_empty() {
        engine.core.settle(Event::Say(records)).await?;
    }
    Ok(true)
}

/// Keeps the files that a card repeats against deletions that this studio has not heard of, since the card is about to be formatted.
/// Even a member that seems connected may know of one, because a broken connection takes a while to time out.
pub(crate) async fn keep_files(engine: &Engine, files: Places) -> Result<(), Failure> {
    if files.0.is_empty() || !engine.has_reading_key() {
        return Ok(());
    }
    let _one = CHANGE_LOCK.lock().await;
    let records = engine.core.ask(move |node| node.manifest().keeping(&files.0)).await?;
    Ok(engine.core.settle(Event::Say(records.into_iter().map(Body::Trash).collect())).await?)
}
