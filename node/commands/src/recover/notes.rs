//! What a recovery in the browser said. The node that follows shows it for a week.

use safelight_common::{Notice, wall_millis};
use safelight_engine::Engine;
use safelight_store::{Store, StoreError};
use serde_json::Value;

/// The code of the notice about a computer that does not answer.
pub(super) const SILENT: &str = "silent-at-recovery";

const TEXTS: &str = "recovery-notes";
const TYPES: &str = "recovery-notices";
const SHOWN_MS: u64 = 7 * 86_400_000;

/// Leaves out who is silent: pages tell that as it is by then.
pub(crate) fn keep(store: &Store, mut notes: Vec<Notice>) -> Result<(), StoreError> {
    notes.retain(|note| note.code() != SILENT);
    store.keep_document(TYPES, &Value::from_iter(notes.iter().map(Notice::to_stored)))?;
    store.keep_document(TEXTS, &(wall_millis(), notes))
}

pub fn recent(engine: &Engine) -> Vec<Notice> {
    let (at_ms, mut notes): (u64, Vec<Notice>) = engine.store.document(TEXTS);
    let types: Value = engine.store.document(TYPES);
    notes.iter_mut().enumerate().for_each(|(at, note)| note.restore(&types[at]));
    if wall_millis() < at_ms + SHOWN_MS { notes } else { Vec::new() }
}
