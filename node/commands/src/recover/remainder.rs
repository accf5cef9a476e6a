//! What an interrupted recovery has left undone.

use safelight_common::{Notice, Step, notice, wall_millis};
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

/// For `status`, in the month after a recovery.
pub(crate) fn warning(store: &Store) -> Option<Notice> {
    let last = store.document::<Option<LastRecovery>>(KEY)?;
    let is_recent = wall_millis().abs_diff(last.at_ms) < TOLD_FOR_MS;
    (is_recent && !last.is_finished && TakeoverDoc::last(store).is_none()).then(|| {
        notice!(
            "recovery-interrupted",
            "The recovery was interrupted, so the folders of your old studio are not backed up here yet. \
             Take over its set-up with `{}`, and bring your photos back with `{}`",
            Step::Takeover,
            Step::RestoreAll
        )
    })
}
