//! What an interrupted recovery has left undone.

use safelight_common::{Notice, Step, notice, wall_millis};
use safelight_engine::Engine;
use safelight_library::store::with_store;
use safelight_store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use crate::takeover::TakeoverDoc;

const KEY: &str = "last-recovery";
const TOLD_FOR_MS: u64 = 30 * 86_400_000;

#[derive(Serialize, Deserialize)]
struct LastRecovery {
    at_ms: u64,
    is_finished: bool,
}

/// Blocks.
pub(super) fn note(store: &Store, is_finished: bool) -> Result<(), StoreError> {
    store.keep_document(KEY, &LastRecovery { at_ms: wall_millis(), is_finished })
}

pub(super) async fn finish(engine: &Engine) {
    if let Err(failure) = with_store(engine, |store| note(store, true)).await {
        tracing::warn!(%failure, "`status` may say that the recovery was interrupted");
    }
}

/// Whether a recovery has made this home.
pub(crate) fn is_recovered(store: &Store) -> bool {
    store.document::<Option<LastRecovery>>(KEY).is_some()
}

/// Whether a recovery has made this home within the last month.
pub(crate) fn is_recent(store: &Store) -> bool {
    store
        .document::<Option<LastRecovery>>(KEY)
        .is_some_and(|last| wall_millis().abs_diff(last.at_ms) < TOLD_FOR_MS)
}

/// For `status`, in the month after a recovery.
pub(crate) fn warning(store: &Store) -> Option<Notice> {
    let last = store.document::<Option<LastRecovery>>(KEY)?;
    (is_recent(store) && !last.is_finished && TakeoverDoc::last(store).is_none()).then(|| {
        notice!(
            "recovery-interrupted",
            "The recovery was interrupted, so your old studio's folders are not backed up here yet. Take over \
             its settings: {}. Then restore your photos: {}",
            Step::Takeover,
            Step::RestoreAll
        )
    })
}
