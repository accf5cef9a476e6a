//! What a recovery has left undone: its last steps, if it was interrupted, and work that only a surviving drive has.

use safelight_common::{Advice, Failure, Step, advice, units, wall_millis};
use safelight_engine::Engine;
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

/// For `status`, in the month after a recovery, and later of drives that leave.
pub(crate) async fn warnings(engine: &Engine) -> Result<Vec<Advice>, Failure> {
    let Some(last) = engine.store.document::<Option<LastRecovery>>(KEY) else { return Ok(Vec::new()) };
    let is_recent = wall_millis().abs_diff(last.at_ms) < TOLD_FOR_MS;
    let mut warnings = Vec::new();
    if is_recent && !last.is_finished && TakeoverDoc::last(&engine.store).is_none() {
        warnings.push(advice!(
            "The recovery was interrupted, so the folders of your old studio are not backed up here yet. Take over its set-up with \
             `{}`, and bring your photos back with `{}`",
            Step::Takeover,
            Step::RestoreAll
        ));
    }
    for volume in engine.volumes.open() {
        let id = volume.id();
        let bytes = engine.volumes.intake(&id).map_or(0, |intake| intake.unknown_bytes());
        if bytes > 0 && (is_recent || engine.core.ask(move |node| node.is_leaving(&id)).await?) {
            warnings.push(advice!(
                "The drive at {} holds {} that your library does not know. That may be the only copy of your old studio's last work. \
                 Keep the drive until you have got it out with `{}`, and taken it in",
                volume.dir().display().to_string(),
                units::bytes(bytes),
                Step::SalvageDrives
            ));
        }
    }
    Ok(warnings)
}
