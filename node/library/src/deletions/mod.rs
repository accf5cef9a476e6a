//! Changes to what is deleted, which are made one at a time.

pub mod pending;

use std::collections::BTreeSet;

use safelight_common::Failure;
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_proto::id::RollId;
use safelight_proto::record::{Body, Trash};
use tokio::sync::Mutex;

/// One at a time: each reads what is deleted of a roll, and says it anew.
pub static CHANGE_LOCK: Mutex<()> = Mutex::const_new(());

/// The word that deletes a roll with all its files.
pub fn trash_whole_roll(roll: RollId) -> Body {
    Body::Trash(Trash { roll, all: true, hidden: BTreeSet::new() })
}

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
